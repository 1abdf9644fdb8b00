"""One ensemble meets each kind of outage, and the alerts, Grafana and the runbook must show it."""

import contextlib
import re
import shlex
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import CANNOT, aviary
from harness.client import znode
from harness.faults.disks import why_no_mounts
from harness.prometheus import Prometheus
from harness.recommended import RecommendedEnsemble, start
from harness.waiting import eventually

from .on_call import OnCall, configure_prometheus, instance

NO_LEADER = ("AviaryNoLeader", "critical")
HELD = ("AviaryCriticalAlarm", "critical", "held")
NO_SPACE = ("AviaryCriticalAlarm", "critical", "no-space")
TREE_NEARLY_FULL = ("AviaryTreeNearlyFull", "warning")
OLD_BACKUP = ("AviaryOldBackup", "warning")
BACKUP_FAILED = ("AviaryAlarm", "warning", "backup-failed")


def down(node):
    return ("AviaryNodeDown", "warning", instance(node))


@pytest.mark.long
def test_the_person_on_call(nodes, faults, tmp_path):
    if reason := why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    ensemble = RecommendedEnsemble(nodes[:3], tmp_path / "alice")
    ensemble.found(prepare=lambda node: give_small_machine(node, faults))
    configure_prometheus(tmp_path / "prometheus", ensemble.members)
    with Prometheus(tmp_path / "prometheus") as prometheus:
        person = OnCall(prometheus)
        person.wait_for_quiet()
        for chapter in (
            routine_raises_nothing,
            the_nodes_fail_one_by_one,
            a_follower_lags,
            a_node_is_held,
            the_tree_fills,
            backups_stop,
        ):
            print(chapter.__name__)
            chapter(ensemble, person)
            person.sees("Ensemble", 1, "green")
            person.sees("Synchronized nodes", 3, "text")
            person.sees("Nodes not ready", 0, "green")
            person.sees("Alarms", 0, "green")


def give_small_machine(node, faults):
    """The node sees 128 MiB of memory, and the file `sync` in its folder slows its disk."""
    meminfo, launcher = node.folder / "meminfo", node.folder / "launcher"
    meminfo.write_text(f"MemTotal: {128 << 10} kB\n")
    script = f"""
        mount --bind {meminfo} /proc/meminfo &&
        LD_PRELOAD={faults} TEST_FAULT_SYNC={node.folder}/sync exec {aviary.binary()} "$@"
    """
    launcher.write_text(f'#!/bin/sh\nexec unshare --mount sh -c {shlex.quote(script)} sh "$@"\n')
    launcher.chmod(0o755)
    node.process.command[0] = str(launcher)


def routine_raises_nothing(ensemble, person):
    for node in ensemble.members:
        node.process.terminate()
        person.sees_chart("Ready", lambda ready, node=node: ready[instance(node)] == 0)
        node.start()
    person.wait_for_quiet()
    leader = ensemble.leader()
    leader.process.kill()
    person.sees_chart("Ready", lambda ready: ready[instance(leader)] == 0)
    leader.start()
    person.wait_for_quiet()


def the_nodes_fail_one_by_one(ensemble, person):
    first, second, survivor = ensemble.members
    first.process.kill()
    person.wait_for_alerts(down(first))
    assert not person.prometheus.query('ALERTS{severity="critical",alertstate="firing"}')
    person.sees("Ensemble", 1, "green")
    person.sees("Nodes not ready", 1, "orange")
    person.looks_up("AviaryNodeDown", "is not running", lambda: ensemble.attempt("status"))

    second.process.kill()
    person.wait_for_alerts(NO_LEADER, down(first), down(second))
    person.sees("Ensemble", 0, "red")
    person.sees("Nodes not ready", 3, "orange")
    person.looks_up("AviaryNoLeader", "There is no leader", lambda: ensemble.attempt("status"))

    survivor.process.terminate()
    survivor.process.start()
    eventually(lambda: survivor.get("/metrics", ensemble.token).expect(503), "it refuses tokens")
    person.wait_for_alerts(NO_LEADER, *map(down, ensemble.members))
    sees_that_no_node_answers(person)
    person.looks_up("AviaryNoLeader", "There is no leader", lambda: survivor.attempt("status"))

    survivor.process.kill()
    eventually(lambda: has_only_refused_connections(person.prometheus), "all scrapes are refused")
    person.wait_for_alerts(NO_LEADER, *map(down, ensemble.members))
    sees_that_no_node_answers(person)
    person.looks_up("AviaryNoLeader", "no node can serve", lambda: ensemble.attempt("status"))

    start(*ensemble.members)
    person.wait_for_quiet()


def has_only_refused_connections(prometheus):
    targets = prometheus.get("targets")["activeTargets"]
    return all("connection refused" in target["lastError"] for target in targets)


def sees_that_no_node_answers(person):
    person.sees("Ensemble", 0, "red")
    person.sees("Synchronized nodes", 0, "red")
    person.sees("Nodes not ready", 3, "orange")
    for title in ("Alarms", "Fullest tree", "Age of the newest backup"):
        person.sees(title, None, "red")


def a_follower_lags(ensemble, person):
    leader = ensemble.leader()
    slow = next(node for node in ensemble.members if node is not leader)

    def only_the_slow_node_exceeds(limit):
        return lambda values: [key for key in values if values[key] > limit] == [instance(slow)]

    with steady_writes(leader):
        (slow.folder / "sync").write_text("4000")
        behind = ("AviaryNodeBehind", "warning", instance(slow))
        person.wait_for_alerts(behind)
        person.sees("Nodes not ready", 1, "orange")
        person.sees_chart("Lag behind the other members", only_the_slow_node_exceeds(3))
        person.sees_chart("Time of a sync, p99", only_the_slow_node_exceeds(2.5))
        person.looks_up("AviaryNodeBehind", "is far behind", lambda: ensemble.attempt("status"))
        person.wait_for_alerts(behind)
        (slow.folder / "sync").unlink()
    person.wait_for_quiet()


@contextlib.contextmanager
def steady_writes(node):
    done = threading.Event()

    def write():
        with node.client() as client:
            while not done.wait(0.2):
                client.put(znode("/steady"), "x").expect(200, 201)

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            yield
        finally:
            done.set()
        writer.result()


def a_node_is_held(ensemble, person):
    node = ensemble.members[2]
    ensemble.diverge(node, [f"/orders/{number}" for number in range(120)])
    person.wait_for_alerts(HELD, down(node))
    node.get("/metrics", ensemble.token).expect(503)
    person.sees("Alarms", 1, "red")
    person.looks_up("AviaryCriticalAlarm", "is held", lambda: ensemble.attempt("status"))

    node.process.kill()
    person.sees("Alarms", 0, "green")
    node.process.start()
    person.wait_for_alerts(HELD, down(node))

    eventually(lambda: node.get("/v1/recovery/report").expect(200), "the report is ready")
    node.run("recovery", "approve", "--reason", "a test", "--yes")
    notice = node.wait_for_notice("has set aside committed writes")
    shutil.rmtree(re.search(r"`rm -r (\S+)`", notice["action"])[1])
    # To diverge, the members were stopped and started several times.
    person.wait_for_quiet(
        may_have_fired=("AviaryNoLeader", "AviaryFrequentElections", "AviaryFrequentRestarts")
    )


def the_tree_fills(ensemble, person):
    leader = ensemble.leader()
    paths = (f"/big/{number}" for number in range(200))

    def add():
        with leader.client() as client:
            return client.put(znode(next(paths), parents=True), b"x" * 500_000).expect(201, 507)

    # That is 83 % of a quarter of the memory.
    for _ in range(56):
        add().expect(201)
    person.wait_for_alerts(TREE_NEARLY_FULL)
    share, color = person.prometheus.stat("Fullest tree")
    assert 0.8 <= share < 1 and color == "orange"
    person.looks_up(
        "AviaryTreeNearlyFull", "has a tree that is", lambda: ensemble.attempt("status")
    )

    while add().status == 201:
        pass
    person.wait_for_alerts(TREE_NEARLY_FULL, NO_SPACE)
    person.sees("Alarms", 3, "red")
    assert person.prometheus.stat("Fullest tree")[1] == "red"
    person.looks_up("AviaryCriticalAlarm", "has a full tree", lambda: ensemble.attempt("status"))

    ensemble.run("rm", "-r", "/big")
    person.wait_for_quiet()


def backups_stop(ensemble, person):
    def restart_in_turn():
        for node in ensemble.members:
            node.process.terminate()
            node.start()

    def age():
        return person.prometheus.stat("Age of the newest backup")[0]

    for node in ensemble.members:
        node.configure({"backup.interval": "5s"})
    restart_in_turn()
    person.wait_for_quiet()

    for node in ensemble.members:
        (node.folder / "backups").rename(node.folder / "unmounted")
    person.wait_for_alerts(OLD_BACKUP)
    assert age() > 10
    symptom = "could not make its last backup"
    person.looks_up("AviaryOldBackup", symptom, lambda: ensemble.attempt("status"))

    # The nodes now know of no backup, as if the first one had never come.
    restart_in_turn()
    person.sees("Age of the newest backup", None, "red")
    person.wait_for_alerts(OLD_BACKUP, BACKUP_FAILED)

    for node in ensemble.members:
        (node.folder / "unmounted").rename(node.folder / "backups")
    person.wait_for_quiet()
    eventually(lambda: age() < 10, "the newest backup is young")
