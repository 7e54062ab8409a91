"""A Redis on a cluster without fencing: who reaches it, and what faults do to its writes."""

import time
from collections.abc import Iterator

import pytest

from ..campaign.faults import black_out
from .lab import Home, eventually
from .prometheus import fetch
from .rules import await_metrics, metrics_of_the_rules
from .stores import FAULTS, Stores, stores

pytestmark = pytest.mark.usefixtures("real_machines")

HOME = "/var/lib/sirikata-redis/queue"
UNITS = "sirikata-redis-server@queue sirikata-redis-sentinel@queue"


@pytest.fixture(scope="module")
def site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("redis")
    with stores(home, folder, redis=True, suite=suite, fencing=False, metrics=True) as made:
        yield made


def problems(site: Stores) -> str:
    return "\n".join(site.cluster.status()["problems"])


def test_any_client_reaches_it_by_its_url_and_the_plan_is_empty(site: Stores) -> None:
    assert site.run("keys", 'redis-cli --no-auth-warning -u "$REDIS_URL/3" set greeting hello').out == "OK\n"
    assert site.run("queue", "redis-cli -n 3 get greeting").out == "hello\n"
    assert "Ready to accept connections" in site.cluster.ok("service.logs", "queue", "--lines=500").out
    assert site.steps() == []


def test_it_is_closed_to_strangers_and_a_service_cannot_reconfigure_it(site: Stores) -> None:
    node = site.machine("node1")
    assert "NOAUTH" in node.said("redis-cli -p 16379 get greeting")
    for port in (12450, 12460):
        assert node.sudo(f"redis-cli -h node0 -p {port} ping").exit == 1
        assert node.sudo(f"redis-cli -h node0 -p {port} --tls --insecure ping").exit == 1
    readable = node.said(f"find /etc/sirikata-cluster/redis {HOME} -type f -perm /044 -printf '%f\\n'")
    assert set(readable.split()) <= {"holders", "synced", "server.loaded", "sentinel.loaded"}
    for command in ("replicaof no one", "config set appendonly no", "shutdown", "acl list"):
        assert "NOPERM" in site.run("queue", f"redis-cli {command}").out
    shown = site.run("queue", "redis-cli config get masterauth").out.split()[1]
    assert "WRONGPASS" in site.run("queue", f"redis-cli auth cluster {shown}").out


def test_the_node_exporter_has_its_role_its_memory_and_all_that_the_rules_read(site: Stores) -> None:
    status = site.await_whole()
    [address] = [node["address"] for node in status["nodes"] if node["name"] == status["redis"][0]["primary"]]
    wanted = ('sirikata_redis_primary{redis="queue"} 1', 'sirikata_redis_memory_bytes{redis="queue"} ')
    url = f"http://{address}:9100/metrics"
    eventually(lambda: all(line in fetch(url) for line in wanted), within=30, what="the metrics are there")
    await_metrics(address, metrics_of_the_rules(site.cluster.home, "sirikata_redis"))


def test_up_gives_the_monitors_new_code_and_closes_no_connection(site: Stores) -> None:
    primary = site.primary()

    def connections() -> set[str]:
        clients = site.redis_cli(primary, "client", "list").out.splitlines()
        return {client.split()[0] for client in clients if "cmd=sadd user=default" in client}

    before = connections()
    assert len(before) == len(site.nodes)
    for node in site.nodes:
        site.machine(node).said("echo earlier >/run/sirikata-redis-queue.release")
    assert "reload its monitors" in site.up().err
    assert site.steps() == []
    assert connections() == before


def test_a_planned_switch_loses_nothing_and_raises_no_alert(site: Stores) -> None:
    former = site.primary()
    began = time.time()
    site.cluster.ok("cluster.nodes.standby", former.removeprefix("node"))
    site.cluster.ok("cluster.nodes.standby", former.removeprefix("node"), "--off")
    successor = site.primary()
    assert successor != former
    print(f"a planned switch: writes paused for {site.pause('keys', site.others(former), began):.1f} s")
    assert site.lost_keys(began) == []
    assert site.machine(successor).sudo("test -e /run/sirikata-redis-queue/promoted").exit == 1
    for node in site.nodes:
        assert "down-after-milliseconds queue 10000" in site.machine(node).said(
            f"grep down-after {HOME}/sentinel.conf"
        )


@pytest.mark.parametrize("seconds", [4, 9])
def test_a_command_of_some_seconds_causes_no_failover(site: Stores, seconds: int) -> None:
    primary = site.primary()
    began = time.time()
    script = (
        "local function now() local time = redis.call('time') return time[1] + time[2] / 1e6 end"
        " local count = redis.call('incr', KEYS[1])"
        f" local ending = now() + {seconds} while now() < ending do end return count"
    )
    assert site.run("queue", f'redis-cli eval "{script}" 1 slow{seconds}').out == "1\n"

    assert site.primary() == primary
    assert site.run("queue", f"redis-cli get slow{seconds}").out == "1\n"
    assert site.lost_keys(began) == []


def test_a_primary_that_is_cut_off_with_a_client_loses_none_of_its_writes(site: Stores) -> None:
    former = site.primary()
    assert FAULTS["cable pulled"].make(site.victim(former))
    site.await_writes(site.others(former))
    FAULTS["cable pulled"].lift(site.victim(former))

    assert site.primary() != former
    site.require_all_keys()


def test_a_blackout_loses_no_write(site: Stores) -> None:
    site.await_whole()
    victims = [site.victim(node) for node in site.nodes]
    black_out(victims)
    for victim in victims:
        assert FAULTS["power cut"].lift(victim)

    site.cluster.ok("up")
    site.await_whole()
    site.require_all_keys()


def test_after_a_blackout_two_nodes_go_on_without_the_primary(site: Stores) -> None:
    former = site.primary()
    black_out([site.victim(node) for node in site.nodes])
    for node in site.others(former):
        assert site.victim(node).switch_on()
    try:
        site.cluster.await_online(*site.others(former))
        site.await_writes(site.others(former))
    finally:
        assert site.victim(former).switch_on()

    site.cluster.await_online()
    assert site.primary() != former
    site.require_all_keys()


def test_clients_go_on_after_the_relay_is_killed(site: Stores) -> None:
    primary = site.primary()
    site.machine(primary).said("systemctl kill --signal=KILL sirikata-redis-relay@queue")

    assert site.primary() == primary
    site.require_all_keys()


def test_a_primary_that_is_lost_just_after_another_node_was_frozen_is_replaced(site: Stores) -> None:
    former = site.primary()
    woken = site.others(former)[0]
    assert FAULTS["machine frozen"].make(site.victim(woken))
    time.sleep(3)  # after a pause of 2 s, a Sentinel enters its TILT mode
    FAULTS["machine frozen"].lift(site.victim(woken))
    site.await_writes([woken])

    assert FAULTS["cable pulled"].make(site.victim(former))
    site.await_writes(site.others(former))
    FAULTS["cable pulled"].lift(site.victim(former))
    assert site.primary() != former


@pytest.mark.parametrize("fault", ["cable pulled", "machine frozen"])
def test_a_former_primary_that_returns_while_its_successor_is_lost_replaces_nothing(
    site: Stores, fault: str
) -> None:
    former = site.primary()
    assert FAULTS[fault].make(site.victim(former))
    site.await_writes(site.others(former))
    since = time.time()
    successor = site.cluster.status()["redis"][0]["primary"]
    [replica] = set(site.others(former)) - {successor}
    eventually(lambda: float(site.log(replica, "keys")[-1][-1]) > since + 4, within=5, what="more is written")

    assert FAULTS["power cut"].make(site.victim(successor))
    eventually(
        lambda: "slave_priority:0" in site.redis_cli(replica, "info", "replication").out,
        within=17,
        what="the replica no longer knows that it is current",
    )
    returned = time.time()
    FAULTS[fault].lift(site.victim(former))
    journal = f"journalctl -q --since=@{returned:.0f} -u sirikata-redis-sentinel@queue"
    choices = f"{journal} | grep -e no-good-slave -e selected-slave"
    eventually(
        lambda: any(site.machine(node).sudo(choices).exit == 0 for node in (former, replica)),
        within=30,
        what="Sentinel looks for a replica to promote",
    )

    FAULTS["power cut"].lift(site.victim(successor))
    primary = site.primary()
    site.require_all_keys()
    assert primary == successor


@pytest.mark.parametrize(
    "damage",
    ["truncate -s 0 appendonlydir/*.aof", "rm -r appendonlydir", "sed -i 1inoise appendonlydir/*.aof"],
)
def test_a_primary_that_restarts_at_once_with_less_data_replaces_nothing(site: Stores, damage: str) -> None:
    former = site.primary()
    site.machine(former).said(
        f"cd {HOME}; systemctl kill --signal=KILL sirikata-redis-server@queue; {damage}"
    )
    site.await_writes(site.nodes)
    assert site.primary() != former
    site.require_all_keys()


def test_a_restarted_primary_does_not_resume_while_its_only_eligible_replica_is_promoted(
    site: Stores,
) -> None:
    former = site.primary()
    restarted, successor = site.others(former)
    site.machine(restarted).said("systemctl stop sirikata-redis-server@queue")
    site.await_writes(site.nodes)
    began = time.time()
    site.machine(former).said("systemctl kill --signal=KILL sirikata-redis-server@queue")
    site.machine(restarted).said("systemctl start sirikata-redis-server@queue")

    assert site.primary() == successor
    journal = site.machine(former).said(f"journalctl --since=@{began} -u sirikata-redis-monitor@queue")
    assert "this server gets the clients" not in journal
    site.require_all_keys()


def test_a_restarted_replica_with_old_data_is_not_promoted(site: Stores) -> None:
    primary = site.primary()
    stale, current = site.others(primary)
    site.machine(stale).said("systemctl stop sirikata-redis-server@queue")
    began = time.time()
    site.await_writes(site.nodes)
    for node in (primary, current):
        site.machine(node).said("systemctl stop sirikata-redis-server@queue")
        if node == primary:
            site.machine(current).said("systemctl stop sirikata-redis-sentinel@queue")
            site.machine(stale).said("systemctl stop sirikata-redis-sentinel@queue")
    site.machine(stale).said(f"systemctl start {UNITS}")
    site.machine(current).said("systemctl start sirikata-redis-sentinel@queue")

    refusals = f"journalctl -q --since=@{began:.0f} -u sirikata-redis-sentinel@queue | grep no-good-slave"
    eventually(
        lambda: any(site.machine(node).sudo(refusals).exit == 0 for node in site.nodes),
        within=30,
        what="Sentinel finds no replica to promote",
    )
    assert "queue has no primary" in problems(site)
    site.cluster.ok("up")
    assert site.primary() == primary
    assert site.lost_keys(began - 5) == []


def test_after_a_blackout_in_which_the_primary_lost_its_disk_up_takes_the_latest_data(site: Stores) -> None:
    primary = site.primary()
    stale, current = site.others(primary)
    site.machine(stale).said(f"systemctl stop {UNITS}")
    since = time.time()
    eventually(lambda: float(site.log(current, "keys")[-1][-1]) > since + 4, within=5, what="more is written")
    site.machine(current).said(f"systemctl stop {UNITS}")
    site.machine(primary).said(f"systemctl stop {UNITS}; rm -r {HOME}")
    for node in site.nodes:
        site.machine(node).said(f"systemctl start {UNITS}")

    assert "make the server with the latest data its primary" in site.cluster.ok("up").err
    assert site.primary() == current
    site.require_all_keys()


def test_servers_whose_files_all_end_in_nuls_start_with_their_data(site: Stores) -> None:
    site.await_whole()
    began = time.time()
    for node in site.nodes:
        site.machine(node).said("systemctl stop sirikata-redis-sentinel@queue")
    for node in site.nodes:
        site.machine(node).said(f"systemctl stop {UNITS}; truncate -s +3000 {HOME}/appendonlydir/*.incr.aof")
    for node in site.nodes:
        site.machine(node).said(f"systemctl start {UNITS}")

    site.await_whole()
    assert site.lost_keys(began - 3) == []


def test_a_failing_disk_is_a_problem(site: Stores) -> None:
    replica = site.others(site.primary())[0]
    site.machine(replica).said(f"chmod 500 {HOME}")
    site.redis_cli(replica, "bgrewriteaof")
    eventually(
        lambda: f"queue cannot save its data on {replica}" in problems(site), within=10, what="it is named"
    )
    site.machine(replica).said(f"chmod 700 {HOME}")
    site.redis_cli(replica, "bgrewriteaof")
    eventually(lambda: "cannot save" not in problems(site), within=10, what="it is over")


def test_options_change_without_a_loss_and_a_second_redis_comes_and_goes(site: Stores) -> None:
    services = site.document["services"]
    site.await_whole()
    began = time.time()
    services["queue"] = {"redis": {"settings": {"databases": "many"}}}
    refused = site.fab("up")
    assert (refused.exit, "Redis refuses its settings: 'databases many'" in refused.err) == (2, True), refused

    services["queue"] = {"redis": {"memory": "300M", "settings": {"notify-keyspace-events": "Ex"}}}
    services["cache"] = {"redis": {"memory": "8M"}}
    site.up()
    assert site.steps() == []
    assert site.run("queue", "redis-cli config get maxmemory").out.split() == ["maxmemory", str(300 << 20)]
    assert site.lost_keys(began) == []

    fill = "for n in $(seq 100); do head -c 100000 /dev/zero | redis-cli -x set $n; done"
    assert "OOM" in site.run("cache", fill).out
    assert "MiB, and then refuses writes" in problems(site)
    assert site.run("queue", "redis-cli exists 1").out == "0\n"

    services["cache"]["redis"]["eviction"] = "allkeys-lru"
    site.up()
    assert site.run("cache", "redis-cli config get appendfsync").out.split() == ["appendfsync", "everysec"]
    assert site.machine("node0").sudo("systemctl is-active sirikata-redis-relay@cache").out == "inactive\n"

    del services["cache"]
    assert site.fab("up", "--yes").exit == 2
    site.up("--yes", "--delete-data")
    assert site.machine("node0").said("ls /var/lib/sirikata-redis") == "queue"
    assert site.steps() == []
