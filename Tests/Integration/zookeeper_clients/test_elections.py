"""A connection outlives an election, and ends before its session can."""

import itertools
import threading
import time
from collections import Counter

import pytest
from harness import wire
from harness.waiting import eventually
from kazoo.client import KazooClient

DEFAULT_SILENCE = {"cluster.silenceLimit": None}
COUNTS = ("writes", "disconnections", "wrong answers", "missed notifications")

_paths = (f"/writer-{number}" for number in itertools.count())


class KazooWriter:
    """Writes 125 times a second without waiting for the answers, and watches its own znode."""

    def __init__(self, member):
        self.client = KazooClient(f"127.0.0.1:{member.seat.client}", timeout=30)
        self.client.start(timeout=60)
        self.path = self.client.create(next(_paths))
        self.states, self.versions, self.answers = [], [], []
        self.client.add_listener(self.states.append)
        self.client.DataWatch(self.path, lambda _, stat: self.versions.append(stat.version))
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self._write, daemon=True)
        self.thread.start()

    def _write(self):
        start = time.monotonic()
        while not self.ends.wait(start + len(self.answers) / 125 - time.monotonic()):
            self.answers.append(self.client.set_async(self.path, b"x"))

    def finish(self):
        self.ends.set()
        self.thread.join()
        assert all(answer.wait(60) for answer in self.answers)
        wrong = sum(
            not answer.successful() or answer.value.version != number
            for number, answer in enumerate(self.answers, 1)
        )
        eventually(
            lambda: self.versions[-1] == self.client.exists(self.path).version, "the watch fires"
        )
        losses = sum(state != "CONNECTED" for state in self.states)
        self.client.stop()
        return len(self.answers), losses, wrong, 0


class Writers:
    """A client of kazoo and one of Curator on each member."""

    def __init__(self, curator):
        self.curator, self.running, self.counts = curator, {}, Counter()

    def start(self, member):
        path = next(_paths)
        self.curator("write", member, path)
        self.running[member] = KazooWriter(member), path

    def finish(self, member):
        kazoo, path = self.running.pop(member)
        for counts in kazoo.finish(), map(int, self.curator("finish", member, path).split()):
            self.counts.update(dict(zip(COUNTS, counts, strict=True)))
        self.curator("close", member, path)

    def wait_for_progress(self):
        for kazoo, _ in self.running.values():
            goal = kazoo.versions[-1] + 60
            eventually(lambda k=kazoo, goal=goal: k.versions[-1] > goal, "writes succeed", 60)


def _elected(members):
    return eventually(lambda: next(m for m in members if m.role() == "leader"), "one leads")


def _disturb(ensemble, curator, faults):
    writers = Writers(curator)
    for member in ensemble:
        writers.start(member)
    for fault in faults:
        writers.wait_for_progress()
        leader, others = ensemble.leader(), ensemble.followers()
        if fault == "pause":
            leader.process.pause()
            time.sleep(2)
            if leader.kind == "aviary":
                _elected(others)
            leader.process.resume()
        elif fault == "handover":
            leader.client().post("/v1/cluster/leadership", {"to": others[0].id}).expect(200)
        else:
            writers.finish(leader)
            getattr(leader, fault)()
            _elected(others)
            writers.start(leader.start().wait_ready())
        ensemble.wait_ready()
    writers.wait_for_progress()
    for member in ensemble:
        writers.finish(member)
    print(dict(writers.counts))
    return writers.counts


@pytest.mark.parametrize(
    "faults",
    [
        ["kill", "pause", "handover", "stop"],
        pytest.param(["kill", "pause", "handover"] * 10, marks=pytest.mark.long),
    ],
)
def test_no_client_notices(make_served, curator, faults):
    counts = _disturb(make_served(settings=DEFAULT_SILENCE), curator, faults)
    assert list(+counts) == ["writes"], counts


@pytest.mark.long
def test_zookeepers_clients_notice(make_served, curator):
    """ZooKeeper has no handover, so its leader is stopped."""
    counts = _disturb(make_served(["java"] * 3), curator, ["kill", "pause", "stop"] * 10)
    assert counts["disconnections"] >= 20


def test_reads_and_notifications_keep_their_places_among_lost_writes(make_served):
    ensemble = make_served()
    leader, client = ensemble.leader(), ensemble.followers()[0].connect()
    client.create("/a")
    leader.process.pause()
    for number in range(20):
        client.send(wire.GET_DATA, "/a", True)
        client.send(wire.SET_DATA, "/a", b"x", number)
    assert client.receive().body[1].version == 0
    leader.kill()
    for number in range(1, 20):
        assert client.receive() == (wire.DATA_CHANGED, "/a")
        assert client.receive().body.version == number
        assert client.receive().body[1].version == number


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_without_a_leader_nothing_is_answered_and_the_connection_ends(make_served, role):
    ensemble = make_served(settings=DEFAULT_SILENCE)
    node = ensemble.leader() if role == "leader" else ensemble.followers()[0]
    client = node.connect(timeout_ms=6_000)
    for other in ensemble:
        if other is not node:
            other.kill()
    eventually(lambda: node.role() == "looking", "it has no leader")
    client.socket.sendall(client.request(wire.PING) + client.request(wire.EXISTS, "/", False))
    client.wait_closed()
    eventually(lambda: "was without a leader" in node.process.output(), "it says why")


def test_a_leader_that_has_slept_too_long_answers_nothing(make_served):
    ensemble = make_served(settings=DEFAULT_SILENCE)
    leader, other = ensemble.leader(), ensemble.followers()[0]
    client, watcher = leader.connect(timeout_ms=4_000), other.connect()
    client.create("/lock", flags=1)
    watcher.ok(wire.SYNC, "/")
    watcher.ok(wire.EXISTS, "/lock", True)
    leader.process.pause()
    client.send(wire.EXISTS, "/lock", False)
    assert watcher.receive() == (wire.DELETED, "/lock")
    leader.process.resume()
    client.wait_closed()


def test_a_session_that_has_moved_is_not_taken_back(make_served):
    ensemble = make_served(settings=DEFAULT_SILENCE)
    leader, others = ensemble.leader(), ensemble.followers()
    old = leader.connect()
    old.create("/a")
    leader.process.pause()
    old.send(wire.SET_DATA, "/a", b"late", -1)
    second = _elected(others).wait_ready()
    third = next(member for member in others if member is not second).wait_ready()
    new = third.connect(resume=old.credentials)
    # The next leader does not know who owns the session.
    second.kill()
    _elected([second.start().wait_ready(), third])
    leader.process.resume()
    old.wait_closed()
    assert new.ok(wire.SET_DATA, "/a", b"new", -1).version == 1


def test_with_a_zookeeper_member_connections_end(make_mixed):
    ensemble = make_mixed()
    leader, node = ensemble.leader(), ensemble.followers()[1]
    client = node.connect()
    leader.kill()
    client.wait_closed()
    assert "was without a leader" not in node.process.output()
