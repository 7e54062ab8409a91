"""What messages about EC2 advise is done as it is typed there, after the fault that brings the message.

In the laboratory without machines: a step that needs a machine that responds (`up`, `power-on`) is only a
dry run here; on real machines it is in tests/integration/test_ec2.py.
"""

import ast
import json
import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.ec2.tags import TAG_HOME
from fabfile.effects.providers.ec2.api import Api
from fabfile.effects.providers.ec2.provider import Ec2Provider
from fabfile.effects.store.store import Store
from tests.ec2lab.laboratory import Laboratory
from tests.paths import ROOT

from .test_audit import lose_home
from .test_audit import web as web
from .test_ec2_cli import Fab
from .test_ec2_cli import fab as fab
from .test_ec2_cli import lab as lab

# Modules whose messages are about EC2 alone, or most of all.
MODULES = (
    "core/ec2",
    "effects/providers/ec2",
    "flows/audit.py",
    "flows/ec2.py",
    "flows/machines/adopt.py",
    "flows/nodes/charges.py",
    "flows/machines/contact.py",
    "flows/nodes/elsewhere.py",
    "flows/machines/imports.py",
    "flows/overview.py",
    "flows/session.py",
    "flows/status.py",
    "flows/watch.py",
)
# By module: the first word of each step that its messages name, and the test that takes the step.
SEEN = {
    "core/ec2/audit": {
        "down": "test_what_an_audit_names_ends_a_known_cluster",
        "ec2.security-delete": "test_what_an_audit_names_ends_a_known_cluster",
        "cluster.adopt": "test_what_an_audit_names_ends_a_cluster_whose_files_are_lost",
        "ec2.remove": "test_what_belongs_to_no_cluster_is_an_orphan_until_it_is_removed",
    },
    "effects/providers/ec2/checks": {
        "ec2.policy": "test_the_policy_is_printed",
        "ec2.profile-create": "test_a_profile_that_is_missing_is_created",
        "ec2.security-create": "test_a_group_that_lacks_rules_gets_them",
        "cluster.destroy": "test_a_cluster_in_a_default_group_that_lacks_rules_gets_another",
    },
    "effects/providers/ec2/errors": {"ec2.policy": "test_the_policy_is_printed"},
    "effects/providers/ec2/launch": {
        "cluster.nodes.terminate": "test_a_cluster_without_room_is_ended",
        "cluster.create": "test_a_cluster_without_room_is_ended",
        "up": "test_a_node_that_cannot_be_started_is_replaced",
    },
    "effects/providers/ec2/profiles": {
        "ec2.policy": "test_the_policy_for_a_profile_of_another_name_is_printed",
    },
    "effects/providers/ec2/provider": {
        "ec2.profile-create": "test_nodes_that_cannot_fence_get_a_profile",
        "up": "test_nodes_that_cannot_fence_get_a_profile",
        "ec2.security-create": "test_a_machine_that_does_not_respond_is_admitted",
        "cluster.nodes.reboot": "test_a_spot_instance_reboots_but_cannot_be_powered_off",
        "cluster.nodes.list": "test_machines_are_listed_with_what_ec2_says_of_them_and_what_they_cost",
        "cluster.nodes.terminate": "test_a_spot_instance_that_cannot_be_stopped_is_replaced",
        "cluster.destroy": "test_a_boot_under_the_name_of_a_cluster_that_runs_is_refused_with_the_way_to_it",
    },
    "effects/providers/ec2/security_groups": {
        "ec2.security-create": "test_a_group_that_is_missing_is_created",
        "cluster.nodes.terminate": "test_a_group_in_use_goes_after_its_cluster",
    },
    "flows/audit": {"ec2.audit": "test_what_is_no_remainder_is_looked_up"},
    "flows/ec2": {
        "puppet.master.config": "test_another_master_gets_its_files",
        "down": "test_machines_that_cannot_end_themselves_are_terminated",
    },
    "flows/machines/adopt": {
        "cluster.show": "test_the_cluster_that_has_the_name_is_shown",
        "cluster.adopt": "test_an_adoption_with_a_wrong_key_file_writes_nothing",
        "down": "test_what_an_audit_names_ends_a_cluster_whose_files_are_lost",
    },
    "flows/nodes/charges": {
        "cluster.nodes.terminate": "test_what_runs_and_costs_is_named_where_the_nodes_find_no_room",
    },
    "flows/machines/contact": {
        "cluster.nodes.boot": "test_a_machine_that_dies_at_boot_is_named_with_the_reason_of_ec2",
        "down": "test_machines_whose_host_keys_are_lost_everywhere_are_rebuilt",
    },
    "flows/nodes/elsewhere": {
        "cluster.adopt": "test_machines_that_a_home_with_other_keys_has_launched_are_adopted",
    },
    "flows/machines/imports": {
        "cluster.nodes.terminate": "test_a_node_that_was_not_imported_is_terminated",
        "cluster.nodes.power-on": "test_a_node_is_found_under_whatever_address_it_has_after_a_power_cycle",
    },
    "flows/overview": {
        "cluster.adopt": "test_a_cluster_that_the_list_finds_is_adopted",
        "up": "test_a_lost_puppet_master_is_booted",
    },
    "flows/session": {
        "cluster.nodes.boot": "test_a_cluster_of_which_nothing_runs_is_booted",
        "cluster.nodes.list": "test_a_node_that_does_not_run_is_brought_back",
        "cluster.nodes.power-on": "test_a_node_that_does_not_run_is_brought_back",
        "down": "test_nodes_beyond_the_size_are_replaced_with_the_others",
        "up": "test_a_node_that_does_not_run_is_brought_back",
    },
    "flows/status": {
        "cluster.nodes.boot": "test_a_puppet_master_without_nodes_gets_them_or_goes",
        "cluster.nodes.terminate": "test_a_puppet_master_without_nodes_gets_them_or_goes",
        "service.logs": "test_a_run_outlasts_a_deployment_and_a_move_and_a_time_limit_ends_one",
        "up": "test_what_the_status_misses_is_launched",
    },
    "flows/watch": {"up": "test_a_cluster_without_machines_is_booted_instead_of_watched"},
}


def steps(path: Path) -> set[str]:
    """The first task of each step that a module's messages name."""
    texts = [node.value for node in ast.walk(ast.parse(path.read_text())) if isinstance(node, ast.Constant)]
    said = "\n".join(text for text in texts if isinstance(text, str))
    return set(re.findall(r"\bfab ([a-z][a-z0-9.-]*[a-z])", said))


def test_each_step_that_a_message_about_ec2_names_is_taken_by_a_test() -> None:
    found = {}
    for place in MODULES:
        path = ROOT / "fabfile" / place
        for module in [path] if path.is_file() else sorted(path.rglob("*.py")):
            if named := steps(module):
                found[module.relative_to(ROOT / "fabfile").with_suffix("").as_posix()] = named
    assert found == {module: set(taken) for module, taken in SEEN.items()}
    tests = "".join(test.read_text() for test in (ROOT / "tests").rglob("test_*.py"))
    names = [name for taken in SEEN.values() for name in taken.values()]
    assert [name for name in names if f"def {name}(" not in tests] == []


def done(fab: Fab, said: str, begins: str, *more: str) -> tuple[int, str, str]:
    """Type the step that begins so, as the message says it, and `more` before it."""
    match = re.search(rf"\bfab ({re.escape(begins)}[^\n;()',]*)", said)
    assert match, said
    command = re.split(r"\.? (?:adds it|and create|\(|then\b|lets)|\.(?= |$)|:(?= |$)", match[1])[0]
    return fab(*more, *shlex.split(command))


def test_what_an_audit_names_ends_a_known_cluster(fab: Fab, lab: Laboratory, web: Store) -> None:
    machine, *_, group = json.loads(fab("ec2.audit", "--json")[1])["remainders"]
    assert done(fab, machine["end"], "down web cluster.destroy web")[0] == 0
    assert done(fab, group["end"], "ec2.security-delete web")[0] == 0
    assert fab("ec2.audit")[0] == 0
    assert lab.leaks() == []


def test_what_an_audit_names_ends_a_cluster_whose_files_are_lost(
    fab: Fab, lab: Laboratory, web: Store
) -> None:
    lose_home()
    machine, *_ = json.loads(fab("ec2.audit", "--json")[1])["remainders"]
    # Its machines do not respond here: adopted without their keys, which ends the chain.
    code, _, err = done(fab, machine["end"], "cluster.adopt web")
    assert code == 3
    assert done(fab, err, "down web cluster.destroy web")[0] == 0
    assert fab("ec2.security-delete", "web")[0] == 0
    assert lab.leaks() == []


def test_the_policy_is_printed(fab: Fab, lab: Laboratory) -> None:
    lab.fail("UnauthorizedOperation", "DescribeInstances", times=9)
    fab("cluster.create", "web", "1", "own", "lab-key")
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 2
    assert '"ec2:DescribeInstances"' in done(fab, err, "ec2.policy")[1]


def test_a_profile_that_is_missing_is_created(fab: Fab, lab: Laboratory) -> None:
    create = ("cluster.create", "db", "1", "own", "lab-key", "--group=db", "--instance-profile=db-nodes")
    fab("ec2.security-create", "db", *create)
    try:
        code, _, err = fab("ec2.check", "db")
        assert code == 2
        assert done(fab, err, "ec2.profile-create db")[0] == 0
        assert fab("ec2.check", "db")[0] == 0
    finally:
        fab("ec2.profile-delete", "db")
        lab.forget_calls()


def test_the_policy_for_a_profile_of_another_name_is_printed(fab: Fab, lab: Laboratory) -> None:
    Api().call("create_role", service="iam", RoleName="db-nodes", AssumeRolePolicyDocument="{}")
    code, _, err = fab("ec2.profile-create", "db")
    assert code == 1
    assert '"FenceTheNodes"' in done(fab, err, "ec2.policy --nodes=db")[1]
    lab.forget_calls()


def test_a_group_that_lacks_rules_gets_them(fab: Fab, lab: Laboratory) -> None:
    Api("eu-central-1").ec2.create_security_group(GroupName="bare", Description="-", VpcId=lab.account.vpc.id)
    fab("cluster.create", "web", "2", "own", "lab-key", "--group=bare")
    code, _, err = fab("ec2.check", "web")
    assert code == 2
    assert done(fab, err, "ec2.security-create bare")[0] == 0
    assert fab("ec2.check", "web")[0] == 0
    lab.forget_calls()


def test_a_cluster_in_a_default_group_that_lacks_rules_gets_another(fab: Fab, lab: Laboratory) -> None:
    ec2, default = Api("eu-central-1").ec2, lab.account.default_group.id
    (group,) = ec2.describe_security_groups(GroupIds=[default])["SecurityGroups"]
    ec2.revoke_security_group_ingress(GroupId=default, IpPermissions=group["IpPermissions"])  # type: ignore[arg-type]
    fab("cluster.create", "web", "2", "own", "lab-key")
    code, _, err = fab("ec2.check", "web")
    assert code == 2
    filled = err.replace("NAME", "web")
    assert done(fab, filled, "ec2.security-create web")[0] == 0
    assert done(fab, filled, "cluster.destroy web")[0] == 0
    assert fab("cluster.create", "web", "2", "own", "lab-key", "--group=web", "ec2.check", "web")[0] == 0


def test_a_group_that_is_missing_is_created(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key", "--group=nope")
    code, _, err = fab("ec2.check", "web")
    assert code == 2
    assert done(fab, err, "ec2.security-create nope")[0] == 0
    assert fab("ec2.check", "web")[0] == 0


def test_a_cluster_without_room_is_ended(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")
    for zone in "abc":
        lab.exhaust(f"eu-central-1{zone}")
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 1
    assert done(fab, err, "cluster.nodes.terminate web cluster.destroy web")[0] == 0
    assert fab("cluster.create", "web", "1", "own", "lab-key", "--group=web")[0] == 0


def test_nodes_that_cannot_fence_get_a_profile(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "db", "cluster.create", "db", "1", "own", "lab-key", "--group=db")
    assert fab("cluster.nodes.boot", "db", "--wait-timeout=0")[0] == 0
    store = Store("db")
    (problem,) = Ec2Provider(store.spec(), store).fencing("00").problems
    try:
        assert done(fab, problem, "ec2.profile-create db")[0] == 0
        code, out, err = done(fab, problem, "up db --provider=ec2", "--dry")
        assert code == 0, err
        assert "change instance-profile: (unset) -> db-nodes" in out
    finally:
        fab("ec2.profile-delete", "db")
        lab.forget_calls()


def test_a_machine_that_does_not_respond_is_admitted(fab: Fab, lab: Laboratory, web: Store) -> None:
    node = next(each for each in Ec2Provider(web.spec(), web).nodes() if each.role == "node")
    assert done(fab, Ec2Provider(web.spec(), web).explain(node), "ec2.security-create web")[0] == 0


def test_a_group_in_use_goes_after_its_cluster(fab: Fab, lab: Laboratory, web: Store) -> None:
    code, _, err = fab("ec2.security-delete", "web", "--wait-timeout=0")
    assert code == 1
    assert done(fab, err.replace("NAME", "web"), "cluster.nodes.terminate web")[0] == 0
    assert fab("ec2.security-delete", "web")[0] == 0


def test_a_cluster_whose_time_is_over_gets_another(fab: Fab, lab: Laboratory) -> None:
    create = ("cluster.create", "web", "1", "own", "lab-key", "--group=web", "--ttl=8h")
    fab("ec2.security-create", "web", *create)
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    store = Store("web")
    provider = Ec2Provider(store.spec(), store)
    ids = [node.id for node in provider.nodes()]
    over = [{"Key": "sirikata-cluster:ends", "Value": "2001-01-31T18:00Z"}]
    provider.api.ec2.create_tags(Resources=ids, Tags=over)  # type: ignore[arg-type]
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 2
    code, out, err = done(fab, err, "up web --provider=ec2 --ttl=8h", "--dry")
    assert code == 0, err
    assert out.count("expire at ") == 2
    fab("down", "web", "cluster.destroy", "web")


def test_what_is_no_remainder_is_looked_up(fab: Fab, lab: Laboratory) -> None:
    for ids in ("", "i-0123456789abcdef0"):
        code, _, err = fab("ec2.remove", ids)
        assert code == 2
        assert done(fab, err, "ec2.audit --region=all")[0] == 0


def test_another_master_gets_its_files(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "1", "puppet.example.edu", "lab-key")
    code, _, err = fab("ec2.puppet-master-boot", "web")
    assert code == 2
    # Once the nodes exist, as the message says.
    assert "Boot it first: fab up web" in done(fab, err, "puppet.master.config web")[2]


def test_machines_that_cannot_end_themselves_are_terminated(fab: Fab, lab: Laboratory, web: Store) -> None:
    code, _, err = fab("up", "web", "--ttl=8h")
    assert code == 2
    assert done(fab, err, "down web")[0] == 0
    assert lab.living() == []


def test_the_cluster_that_has_the_name_is_shown(fab: Fab, lab: Laboratory, web: Store) -> None:
    code, _, err = fab("cluster.adopt", "web", "--id=web-0000")
    assert code == 2
    assert web.spec().id in err
    assert done(fab, err, "cluster.show web")[0] == 0


def test_a_node_that_was_not_imported_is_terminated(fab: Fab, lab: Laboratory, web: Store) -> None:
    code, _, err = fab("cluster.nodes.release", "web", "0")
    assert code == 2
    assert done(fab, err, "cluster.nodes.terminate web")[0] == 0


@pytest.fixture
def three(fab: Fab, lab: Laboratory) -> Store:
    """A cluster of three nodes and a Puppet master, which run and were never contacted."""
    create = ("cluster.create", "web", "3", "own", "lab-key", "--group=web", "--ttl=8h")
    assert fab("ec2.security-create", "web", *create, "cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    return Store("web")


def named(lab: Laboratory, name: str) -> str:
    """The id of the machine of that name that lives."""
    return next(each.id for each in lab.living() if each.tags["Name"] == f"web-{name}")


def planned(done: tuple[int, str, str]) -> str:
    """What a dry run would do."""
    code, out, err = done
    assert code == 0, err
    return out


def test_a_node_that_cannot_be_started_is_replaced(fab: Fab, lab: Laboratory, three: Store) -> None:
    fab("cluster.nodes.power-off", "web", "1")
    lab.fail("InsufficientInstanceCapacity", "StartInstances")
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 1
    out = planned(done(fab, err, "cluster.nodes.terminate web --index=1 up web", "--dry"))
    assert "node1: terminate (i-" in out and "node1: launch a t3.small" in out


def test_a_spot_instance_that_cannot_be_stopped_is_replaced(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "3", "own", "lab-key", "--group=web", "--spot")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    code, _, err = fab("cluster.nodes.power-off", "web", "2")
    assert code == 2
    assert "node2: launch a t3.small" in planned(done(fab, err, "cluster.nodes.terminate web", "--dry"))


def test_machines_whose_host_keys_are_lost_everywhere_are_rebuilt(
    fab: Fab, lab: Laboratory, three: Store
) -> None:
    three.save_secret("authkey", b"secret")
    three.update_state(keyed={each.id: each.id for each in lab.living()})
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 1 and "its console does not show it" in err
    assert "node2: launch a t3.small" in planned(done(fab, err, "down web up web", "--dry"))


def test_a_cluster_that_the_list_finds_is_adopted(fab: Fab, lab: Laboratory, three: Store) -> None:
    lose_home()
    # Its machines do not respond here: adopted without their keys.
    assert done(fab, fab("cluster.list")[1], "cluster.adopt web")[0] == 3
    assert three.exists


def test_machines_that_a_home_with_other_keys_has_launched_are_adopted(
    fab: Fab, lab: Laboratory, three: Store
) -> None:
    three.save_secret("authkey", b"key")
    three.save_secret("bootstrap_key.pub", b"another key")
    instances = [named(lab, "node0")]
    Api("eu-central-1").ec2.create_tags(Resources=instances, Tags=[{"Key": TAG_HOME, "Value": "other"}])
    three.update_state(keyed={})
    code, _, err = fab("cluster.nodes.boot", "web")
    assert (code, "are not on this computer" in err) == (2, True), err
    # Its machines do not respond here: adopted without their keys.
    assert done(fab, err.partition("run here")[2], "cluster.adopt web")[0] == 3


def test_a_lost_puppet_master_is_booted(fab: Fab, lab: Laboratory, three: Store) -> None:
    lab.kill(named(lab, "puppet"))
    for look in (("cluster.list",), ("cluster.status", "web")):
        assert "puppet: launch a t3.small" in planned(done(fab, fab(*look)[1], "up web", "--dry"))


def test_a_cluster_of_which_nothing_runs_is_booted(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")
    code, _, err = fab("cluster.nodes.run", "web", "true")
    assert code == 1
    assert "node0: launch a t3.small" in planned(done(fab, err, "cluster.nodes.boot web", "--dry"))


def test_a_node_that_does_not_run_is_brought_back(fab: Fab, lab: Laboratory, three: Store) -> None:
    lab.kill(named(lab, "node1"))
    fab("cluster.nodes.power-off", "web", "2")
    gone, off = (fab("cluster.nodes.ssh", "web", index)[2] for index in "12")
    assert "node1: launch a t3.small" in planned(done(fab, gone, "up web", "--dry"))
    assert "node2: restore the power" in planned(done(fab, off, "cluster.nodes.power-on web 2", "--dry"))
    assert "node2: start (i-" in planned(done(fab, off, "up web", "--dry"))
    lab.timing.boot = 60
    Api("eu-central-1").ec2.start_instances(InstanceIds=[named(lab, "node2")])
    pending = fab("cluster.nodes.ssh", "web", "2")[2]
    assert "pending" in done(fab, pending, "cluster.nodes.list web")[1]


def test_nodes_beyond_the_size_are_replaced_with_the_others(fab: Fab, lab: Laboratory, three: Store) -> None:
    three.save_spec(replace(three.spec(), size=2))
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 2
    out = planned(done(fab, err, "down web up web", "--dry"))
    assert "node2: terminate" in out and "node2: launch" not in out


def test_a_puppet_master_without_nodes_gets_them_or_goes(fab: Fab, lab: Laboratory, three: Store) -> None:
    for index in range(3):
        lab.kill(named(lab, f"node{index}"))
    lab.forget_terminated()
    out = fab("cluster.status", "web")[1]
    assert "node0: launch a t3.small" in planned(done(fab, out, "cluster.nodes.boot web", "--dry"))
    assert done(fab, out, "cluster.nodes.terminate web")[0] == 0
    assert lab.living() == []


def test_what_the_status_misses_is_launched(fab: Fab, lab: Laboratory, three: Store) -> None:
    lab.kill(named(lab, "node1"))
    assert "To launch a new one" in (out := fab("cluster.status", "web")[1])
    assert "node1: launch a t3.small" in planned(done(fab, out, "up web", "--dry"))
    lab.forget_terminated()
    assert "1 of 3 nodes do not exist" in (out := fab("cluster.status", "web")[1])
    assert "node1: launch a t3.small" in planned(done(fab, out, "up web", "--dry"))


def test_a_cluster_without_machines_is_booted_instead_of_watched(
    fab: Fab, lab: Laboratory, three: Store
) -> None:
    fab("down", "web")
    code, _, err = fab("cluster.watch", "web")
    assert code == 1 and "no machine of 'web' exists" in err
    assert "node0: launch a t3.small" in planned(done(fab, err, "up web", "--dry"))
