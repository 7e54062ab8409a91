"""The resource agent refuses a wrong parameter on all nodes, and a missing thing only on this one."""

import pytest

from fabfile.node import ocf
from fabfile.node.service.parameters import Service
from fabfile.node.service.validation import validate


@pytest.mark.parametrize(
    ("name", "value", "code", "said"),
    [
        ("command", "", ocf.ERR_CONFIGURED, "command"),
        ("command", "  \n ", ocf.ERR_CONFIGURED, "command"),
        ("command", "sleep 1000", ocf.ERR_CONFIGURED, "absolute"),
        ("command", "./sleep 1000", ocf.ERR_CONFIGURED, "absolute"),
        ("command", "/bin/sleep '1000", ocf.ERR_CONFIGURED, "quote"),
        ("command", '/bin/sleep "1000', ocf.ERR_CONFIGURED, "quote"),
        ("command", "/bin/sleep 1000\\", ocf.ERR_CONFIGURED, "backslash"),
        ("command", "'/opt/a$b' 1", ocf.ERR_CONFIGURED, "dollar"),
        ("command", "/bin/sleep $'1000", ocf.ERR_CONFIGURED, "quote"),
        ("command", "/bin/sleep $'\\q'", ocf.ERR_CONFIGURED, "escape"),
        ("command", "/bin/sleep $'\\x4'", ocf.ERR_CONFIGURED, "escape"),
        ("command", "/bin/sleep $'\\x00'", ocf.ERR_CONFIGURED, "escape"),
        ("env", "A=1 2B=2", ocf.ERR_CONFIGURED, "word 2"),
        ("env", "A=1 secret", ocf.ERR_CONFIGURED, "word 2"),
        ("env", "A='1", ocf.ERR_CONFIGURED, "quote"),
        ("ready", 'test "', ocf.ERR_CONFIGURED, "quote"),
        ("cwd", "tmp", ocf.ERR_CONFIGURED, "cwd"),
        ("pidfile", "pid", ocf.ERR_CONFIGURED, "pidfile"),
        ("log", "log", ocf.ERR_CONFIGURED, "log"),
        ("kill_mode", "none", ocf.ERR_CONFIGURED, "kill_mode"),
        ("stop_signal", "SIGNOTHING", ocf.ERR_CONFIGURED, "stop_signal"),
        ("start_timeout", "soon", ocf.ERR_CONFIGURED, "start_timeout"),
        ("open_files", "many", ocf.ERR_CONFIGURED, "not a number: many"),
        ("port", "65536", ocf.ERR_CONFIGURED, "not a port"),
        ("memory", "much", ocf.ERR_CONFIGURED, "memory"),
        ("cpu", "all", ocf.ERR_CONFIGURED, "cpu"),
        ("cpu", "0", ocf.ERR_CONFIGURED, "cpu"),
        ("ready", "tcp:http", ocf.ERR_CONFIGURED, "tcp:http"),
        ("health", "tcp::0", ocf.ERR_CONFIGURED, "tcp::0"),
        ("health", "http://:80/", ocf.ERR_CONFIGURED, "http://:80/"),
        ("health", "http://host:99999/", ocf.ERR_CONFIGURED, "99999"),
        ("stop_timeout", "soon", ocf.ERR_CONFIGURED, "stop_timeout"),
        ("stop_timeout", "0", ocf.ERR_CONFIGURED, "stop_timeout"),
        ("command", "/opt/absent/program", ocf.ERR_INSTALLED, "/opt/absent/program"),
        ("command", "/etc/passwd", ocf.ERR_INSTALLED, "/etc/passwd"),
        ("command", "/tmp", ocf.ERR_INSTALLED, "/tmp"),
        ("user", "nobody-of-that-name", ocf.ERR_INSTALLED, "nobody-of-that-name"),
        ("cwd", "/absent", ocf.ERR_INSTALLED, "/absent"),
        ("log", "/absent/log", ocf.ERR_INSTALLED, "/absent/"),
        ("ready", "no-such-program --now", ocf.ERR_INSTALLED, "no-such-program"),
        ("env", "A=PIDFILE", ocf.ERR_CONFIGURED, "PIDFILE"),
        ("memory", "1.2.3G", ocf.ERR_CONFIGURED, "1.2.3G"),
        ("health", "no-program", ocf.ERR_INSTALLED, "no-program"),
    ],
)
def test_the_reason_names_the_parameter_and_no_value_of_a_variable(
    monkeypatch: pytest.MonkeyPatch, name: str, value: str, code: int, said: str
) -> None:
    monkeypatch.setenv("OCF_RESKEY_command", "/bin/sleep 1")
    monkeypatch.setenv(f"OCF_RESKEY_{name}", value)
    with pytest.raises(ocf.Failed, match=f"^{name}: ") as error:
        validate(Service("web"))
    assert error.value.code == code
    assert said in str(error.value)
    assert "secret" not in str(error.value)
