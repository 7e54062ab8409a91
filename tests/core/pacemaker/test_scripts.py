"""Scripts that change the configuration, and wait for the cluster, on programs that stand for Pacemaker's."""

from pathlib import Path
from subprocess import CompletedProcess

import pytest

from fabfile.core.pacemaker.formation import configure_script, until_script
from tests.programs import run_with

# The configuration is a line with its version, then a line a thing.  Another process changes it behind each
# question for the version, as often as the file `busy` says.  A patch of another version is refused, any is
# while the file `broken` exists, and nothing comes of the next one where `deaf` does.
CIBADMIN = r"""cd FOLDER
version() { head -n 1 cib; }
bump() {
  epoch=$(sed -n '1s/.* epoch="\([0-9]*\)".*/\1/p' cib)
  sed -i "1s/ epoch=\"[0-9]*\"/ epoch=\"$((epoch + 1))\"/" cib
}
case $* in
  *--no-children*)
    version
    read -r left <busy
    if [ "$left" -gt 0 ]; then echo $((left - 1)) >busy; bump; echo "theirs $left" >>cib; fi ;;
  *--patch*)
    echo try >>tries
    if [ -e broken ]; then echo "no such schema" >&2; exit 1; fi
    if [ -e deaf ]; then rm deaf; exit 0; fi
    if [ "$(version)" != "$(sed -n 's/source/cib/p' "$4")" ]; then echo "Update was older" >&2; exit 103; fi
    bump; sed 1,2d "$4" >>cib ;;
esac"""
CRM_DIFF = """cmp -s "$3" "$5" && exit 0
sed 's/cib/source/;1q' "$5"; sed 's/cib/target/;1q' "$5"; sed 1d "$5"; exit 1"""
FIRST = '<cib admin_epoch="0" epoch="0" num_updates="0"/>'
# What crm_mon printed on clusters of Debian 12 (2.1) and 13 (3.0), where `web` runs and `bad` does not.
GOLDEN = Path(__file__).parent / "golden"
SETTLED = "case $* in *dc_lookup*) echo node0 ;; *) echo S_IDLE ;; esac"


class Pacemaker:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "cib").write_text(f"{FIRST}\n")

    def change(self, busy: int = 0) -> CompletedProcess[str]:
        (self.folder / "busy").write_text(f"{busy}\n")
        programs = {"cibadmin": CIBADMIN.replace("FOLDER", str(self.folder)), "crm_diff": CRM_DIFF}
        programs |= {"crm_mon": "echo status", "crmadmin": SETTLED}
        script = configure_script("MARK", seconds=0)
        given = f"{FIRST}\nMARK\n{FIRST}\nweb\n"
        return run_with(programs, f"{script}", self.folder, given)

    @property
    def holds(self) -> list[str]:
        return (self.folder / "cib").read_text().splitlines()[1:]

    @property
    def tries(self) -> int:
        return (self.folder / "tries").read_text().count("try")


@pytest.fixture
def pacemaker(tmp_path: Path) -> Pacemaker:
    return Pacemaker(tmp_path)


def test_what_others_change_meanwhile_stays(pacemaker: Pacemaker) -> None:
    done = pacemaker.change(busy=3)
    assert (done.stdout.splitlines()[0], done.stderr) == ("changed", "")
    assert pacemaker.holds == ["theirs 3", "theirs 2", "theirs 1", "web"]


def test_a_patch_of_which_nothing_comes_is_tried_again(pacemaker: Pacemaker) -> None:
    (pacemaker.folder / "deaf").touch()
    assert pacemaker.change().stdout.startswith("changed\n")
    assert (pacemaker.holds, pacemaker.tries) == (["web"], 2)


def test_a_change_that_is_refused_says_why(pacemaker: Pacemaker) -> None:
    (pacemaker.folder / "broken").touch()
    done = pacemaker.change()
    assert (done.returncode, pacemaker.tries) == (1, 20)
    assert done.stderr == "the cluster refuses the change: no such schema\n"


def test_a_change_that_does_not_fit_what_others_have_made_is_a_conflict(pacemaker: Pacemaker) -> None:
    (pacemaker.folder / "broken").touch()
    done = pacemaker.change(busy=1)
    assert (done.returncode, done.stdout) == (0, "conflict\n")


@pytest.mark.parametrize("version", ["2.1", "3.0"])
@pytest.mark.parametrize(
    ("running", "stopped", "said"),
    [
        ("web", "", "reached"),
        ("web bad", "", "settled"),
        ("", "bad", "reached"),
        ("", "web", "settled"),
        ("", "", "settled"),
    ],
)
def test_what_is_waited_for_is_seen(
    version: str, running: str, stopped: str, said: str, tmp_path: Path
) -> None:
    status = f"cat {GOLDEN}/pacemaker-{version}-failed-resource.xml"
    programs = {"cibadmin": "", "crm_mon": status, "crmadmin": SETTLED}
    script = until_script(running=running.split(), stopped=stopped.split()).replace("seconds=2", "seconds=60")
    done = run_with(programs, script, tmp_path)
    assert (done.stdout.partition("\n")[0], done.stderr) == (said, "")


def test_a_change_that_the_coordinator_has_not_noticed_yet_is_waited_for(tmp_path: Path) -> None:
    status = f"cat {GOLDEN}/pacemaker-3.0-failed-resource.xml"
    # Idle, and yet a start is planned, the first two times.
    plan = f"""cd {tmp_path} && echo look >>looks && printf 'Current cluster status:\n\nTransition Summary:\n'
[ "$(wc -l <looks)" -gt 2 ] || echo '  * Start      bad     ( node0 )'"""
    programs = {"cibadmin": "", "crm_mon": status, "crmadmin": SETTLED, "crm_simulate": plan}
    script = until_script(running=["bad"]).replace("seconds=2", "seconds=60")
    done = run_with(programs, script, tmp_path)
    assert (done.stdout.partition("\n")[0], done.stderr) == ("settled", "")
    assert (tmp_path / "looks").read_text().count("look") == 3
