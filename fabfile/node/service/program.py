"""A program of the user's as a transient unit: a service, a job, a command, a build or a migration."""

from .. import slices

# systemd counts an end by these signals as a success.  A shell that stays reports them in its exit code.
REPORTING = ["/bin/sh", "-c", 'trap : HUP INT TERM PIPE; "$@"; exit $?', "sh"]

# Before a script that is to end at its first failure.
STRICT = "set -e; "


class Program:
    """The command of a unit, its settings (systemd.exec(5)), and the variables for its EnvironmentFile=."""

    def __init__(self, command: list[str], properties: dict[str, str], variables: dict[str, str]) -> None:
        self.command = command
        self.properties = properties
        self.variables = variables

    def request(self, unit: str, defaults: dict[str, str], *options: str) -> list[str]:
        """The command of systemd-run(1).  The program's own settings win over the `defaults`."""
        request = ["systemd-run", "--quiet", "--no-ask-password", f"--unit={unit}", *options]
        properties = {"Slice": slices.SERVICES} | defaults | self.properties
        request += [f"--property={name}={value}" for name, value in properties.items()]
        program, *arguments = self.command
        # systemd expands variables in arguments.
        return [*request, "--", program, *(word.replace("$", "$$") for word in arguments)]
