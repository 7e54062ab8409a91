"""Scripts that restart and move services, on programs that stand for Pacemaker's."""

from pathlib import Path

from fabfile.core.pacemaker import formation
from tests.programs import run_with


def test_hostile_values_stay_values() -> None:
    assert "node='$(reboot)'\n" in formation.move_script("web", "$(reboot)")
    assert "id='a;reboot'\n" in formation.cleanup_script("a;reboot")


GOLDEN = Path(__file__).parents[1] / "pacemaker" / "golden"


def test_a_restart_takes_no_longer_than_the_service(tmp_path: Path) -> None:
    """What it cleans up in the end is gone already, which crm_resource calls an error."""
    golden = f"{GOLDEN}/pacemaker-3.0"
    role = f"{tmp_path}/role"
    programs = {
        "cibadmin": "exit 0",
        "crm_mon": (
            f"case $* in *xml*) cat {golden}-failed-resource.xml ;; *) cat {golden}-resources.txt ;; esac"
        ),
        "crmadmin": "case $* in *dc_lookup*) echo node0 ;; *) echo S_IDLE ;; esac",
        "crm_resource": (
            f"case $* in *--set-parameter*) : >{role} ;;"
            f" *--delete-parameter*) echo asked >>{tmp_path}/asked; [ -e {role} ] || exit 105; rm {role} ;;"
            " *--locate*) ;; esac"
        ),
    }
    done = run_with(programs, formation.restart_script("web", seconds=60), tmp_path)
    assert (done.returncode, done.stderr) == (0, "")
    # Its own role and a former one, before the start and in the end.
    assert (tmp_path / "asked").read_text().count("asked") == 4
