"""A file never gets the value of one of its secrets by a variable."""

from typing import Any

import pytest

from fabfile.core.errors import UsageError

from .files import parsed

WEB = {"command": "/bin/true", "source": "app", "secret": "API_KEY"}
BACKUP = {"backup": {"to": "/srv/backups", "key": "BACKUP_KEY"}}


@pytest.mark.parametrize(
    ("options", "name"),
    [
        ({"migrate": 'seed --key "$API_KEY"'}, "API_KEY"),
        ({"command": ["/bin/serve", "${API_KEY:-none}"]}, "API_KEY"),
        ({"env": {"URL": "https://user:${API_KEY}@example.org"}}, "API_KEY"),
        ({"env": {"KEY": "$BACKUP_KEY"}}, "BACKUP_KEY"),
    ],
)
def test_a_secret_as_a_variable_is_refused(options: dict[str, Any], name: str) -> None:
    with pytest.raises(UsageError, match=rf"on the nodes, write \$\${name}") as refused:
        parsed({"name": "demo", **BACKUP, "services": {"web": WEB | options}})
    assert len(refused.value.problems) == 1


@pytest.mark.parametrize(
    ("text", "saved"), [("seed $$API_KEY", "seed $API_KEY"), ("seed${API_KEY:+ -k}", "seed")]
)
def test_a_value_may_name_a_secret_without_containing_it(text: str, saved: str) -> None:
    [web] = parsed({"name": "demo", "services": {"web": WEB | {"migrate": text}}}).spec.services
    assert web.migrate == saved
