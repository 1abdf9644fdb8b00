"""With the default settings, a healthy quorum never waits long, and slow members are not given up.

The tests mostly wait, so several can run at once. `AVIARY_RUNS=5` runs each five times, and `-rP`
shows the measured times.
"""

import contextlib
import itertools
import os
import random
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.client import znode
from harness.faults import gradual
from harness.load import Load
from harness.processes import Process
from harness.waiting import eventually
from operations.networked import ManagedEnsemble

from .test_failover import create_many, epochs

pytestmark = pytest.mark.timing

DEFAULTS = dict.fromkeys(["cluster.silenceLimit", "tickTime", "initLimit", "syncLimit"])

# The most seconds without an acknowledged write.
AFTER_A_CLEAN_FAULT = 1
AFTER_ANY_FAULT = 3.5

# Of `aviary lock`, which has given up after this many seconds without a renewal.
SESSION_TIMEOUT = 20

also_managed = pytest.mark.parametrize("is_managed", [False, True], ids=["plain", "managed"])


@pytest.fixture(autouse=True, params=range(int(os.environ.get("AVIARY_RUNS", "1"))))
def _run_number():
    """Each run is a test of its own, which must pass."""


@pytest.fixture
def start(make_networked_ensemble, faults, tmp_path):
    """Starts an ensemble on its own network. Unless it is managed, it obeys `delay_syncs`."""
    managed = ManagedEnsemble(tmp_path)

    def start(count, is_managed=False):
        if is_managed:
            return managed.found(count)
        ensemble = make_networked_ensemble(["aviary"] * count, DEFAULTS, start=False)
        for member in ensemble:
            member.process._env["LD_PRELOAD"] = str(faults)
            member.process._env["TEST_FAULT_SYNC"] = str(member.folder / "sync")
        return ensemble.start().wait_ready().wait_announced()

    with contextlib.closing(managed):
        yield start
        assert not managed.differences()


class SteadyLoad(Load):
    """Two writers, each with up to 20 writes a second."""

    def __init__(self, members):
        super().__init__(members, count=2)
        self._turns = {promises.folder: threading.Lock() for promises in self.promises}

    @contextlib.contextmanager
    def interrupted(self):
        """No write is on its way while the block runs."""
        with contextlib.ExitStack() as stack:
            for turn in self._turns.values():
                stack.enter_context(turn)
            yield

    def wait_for_writes(self):
        wanted = self.acknowledged + 10
        eventually(lambda: self.acknowledged >= wanted, "writes work", 60)

    def outage(self, since):
        """As `longest_gap`, but without any time before this moment, and up to the present."""
        times = [each for promises in self.promises for each in promises.times if each > since]
        moments = sorted([since, *times, time.monotonic()])
        return max(later - earlier for earlier, later in itertools.pairwise(moments))

    def _create(self, client, promises, number):
        time.sleep(0.05)
        with self._turns[promises.folder]:
            return super()._create(client, promises, number)


class Users:
    """Writers at the healthy members, and three `aviary lock` that know all members. A context."""

    def __init__(self, ensemble, healthy):
        self.load = SteadyLoad(healthy)
        self._ensemble = ensemble
        self._locks = []

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self._take_locks(stack)
            stack.enter_context(self.load)
            self.load.wait_for_writes()
            self._running = stack.pop_all()
        self.start_clock()
        return self

    def __exit__(self, *_):
        self._running.close()

    def start_clock(self):
        """Only the time from now on counts as an outage."""
        self._began = time.monotonic()

    def check(self, limit, has_lasting_fault=True):
        """Ends the users, and checks their locks, their writes, and their longest wait."""
        if has_lasting_fault:
            # Only then is it certain that each lock has been renewed in spite of the fault.
            time.sleep(SESSION_TIMEOUT)
        self.load.wait_for_writes()
        outage = self.load.outage(self._began)
        lost = [lock.output() for lock in self._locks if not lock.alive or "stopped" in lock.tail()]
        print(f"no writes for {outage:.2f} s, {len(lost)} locks lost")
        self._running.close()
        check_writes(self.load)
        assert outage <= limit
        assert not lost

    def _take_locks(self, stack):
        ensemble = self._ensemble
        is_managed = isinstance(ensemble, ManagedEnsemble)
        scheme = "https" if is_managed else "http"
        urls = [f"{scheme}://{member.http.host}:{member.http.port}" for member in ensemble]
        options = ["--endpoints", ",".join(urls)]
        if is_managed:
            options += ensemble.connection_options()
        program = ["sh", "-c", "trap 'echo stopped; exit' TERM; echo running; sleep 300 & wait"]
        for name in ("lock1", "lock2", "lock3"):
            command = [aviary.binary(), "lock", f"/{name}", *options, "--", *program]
            lock = Process(name, command, ensemble.folder / f"{name}.log", aviary.environment())
            with ensemble.network.at():
                lock.start()
            stack.callback(lock.kill)
            self._locks.append(lock)
        eventually(lambda: all("running" in lock.tail() for lock in self._locks), "locks are held")


def check_writes(load):
    newest = max(zxid for promises in load.promises for zxid in promises.acknowledged.values())
    for member in load.members:
        with member.client() as client:
            load.check(client, min_zxid=newest)


def delay_syncs(member, milliseconds):
    (member.folder / "sync").write_text(str(milliseconds))


def wait_for_idle_disk(member):
    """A member does not vote while it syncs its log."""
    eventually(lambda: (view := member.view())["durable"] == view["logged"], "its log is synced")
    # It syncs the log's sidecar 20 ms later, which nothing shows.
    time.sleep(0.5)


def expect_line(member, text):
    """Returns a function that waits until the member has logged this text once more."""
    before = member.process.output().count(text)

    def is_logged():
        return member.process.output().count(text) > before

    return lambda: eventually(is_logged, f"member {member.id} logs '{text}'", pause=0.002)


def leave_behind(member, leader, kilobytes, way="DIFF"):
    """Kills a member, and makes it need a transfer of this size and way."""
    member.kill()
    if way == "SNAP":
        shutil.rmtree(member.data / "version-2")
    for number in range(kilobytes // 20):
        leader.http.put(znode(f"/missed{number}"), random.randbytes(20_000)).expect(201)


def begin_transfer(ensemble, leader, joiner):
    """Starts the joiner, and returns its route when it has about 100 KB of what it lacks."""
    route = gradual.SlowRoute(ensemble.network, leader.id, [joiner.id], rate=200_000)
    joiner.start()
    eventually(lambda: route.passed_bytes() > 100_000, "the transfer has begun", pause=0.05)
    return route


def connected_learners(member):
    """Counts the connections to a member's quorum port."""
    command = ["ss", "--tcp", "--numeric", "--no-header", f"sport = {member.seat.quorum}"]
    with member._network.at(member.id):
        return len(subprocess.check_output(command).splitlines())


class TestCleanFault:
    @pytest.mark.parametrize("fault", ["killed", "frozen", "unplugged"])
    def test_the_leader_is_replaced(self, start, fault):
        ensemble = start(3)
        leader = ensemble.leader()
        causes = {
            "killed": leader.kill,
            "frozen": leader.process.pause,
            "unplugged": lambda: ensemble.network.unplug(leader.id),
        }
        with Users(ensemble, ensemble.followers()) as users:
            causes[fault]()
            users.check(AFTER_A_CLEAN_FAULT)


class TestLostPackets:
    @also_managed
    def test_the_leader_loses_some_and_then_all(self, start, is_managed):
        ensemble = start(3, is_managed)
        leader = ensemble.leader()
        with Users(ensemble, ensemble.followers()) as users:
            gradual.fail_network_card(ensemble.network, leader.id)
            users.check(AFTER_ANY_FAULT)

    @also_managed
    def test_the_leader_is_cut_off_as_a_follower_returns(self, start, is_managed):
        """Random losses lead to this moment only in some runs."""
        ensemble = start(3, is_managed)
        leader = ensemble.leader()
        steady, returning = ensemble.followers()
        with Users(ensemble, [steady, returning]) as users:
            wait_for_return = expect_line(returning, "following in discovery")
            gradual.lose_answers(ensemble.network, leader.id, leader.seat.quorum, returning.id)
            wait_for_return()
            ensemble.network.unplug(leader.id)
            users.check(AFTER_ANY_FAULT)

    def test_a_leader_that_keeps_losing_them_lets_another_member_lead(self, start):
        ensemble = start(3)
        leader = ensemble.leader()
        others = ensemble.followers()

        def another_leads():
            return any(other.role() == "leader" and other.ready() for other in others)

        with Users(ensemble, others) as users:
            began = time.monotonic()
            gradual.lose_packets(ensemble.network, leader.id, 30)
            # The leader keeps its quorum until both followers happen to give it up together.
            eventually(another_leads, "another member leads", 180, pause=0.2)
            print(f"another member leads after {time.monotonic() - began:.1f} s")
            users.check(AFTER_ANY_FAULT)
        print(f"the first leader led {leader.process.output().count('leading in broadcast')} times")
        assert another_leads()


class TestFailingWinner:
    # A winner syncs before it leads. A short delay there leaves the time to freeze it.
    SYNC_DELAYS = {"frozen": 300, "dead_disk": 600_000, "slow_disk": 2_000}

    @pytest.mark.parametrize("end", ["SIGKILL", "SIGTERM"])
    @pytest.mark.parametrize("fault", SYNC_DELAYS)
    def test_a_third_member_takes_over(self, start, fault, end):
        ensemble = start(5)
        leader = ensemble.leader()
        # Among members with the same history, the highest number wins.
        *healthy, winner = ensemble.followers()
        end_leader = leader.kill if end == "SIGKILL" else leader.stop
        with Users(ensemble, healthy) as users, ThreadPoolExecutor() as pool:
            wait_for_victory = expect_line(winner, "leading in discovery")
            with users.load.interrupted():
                ensemble.wait_equal()
                wait_for_idle_disk(winner)
                delay_syncs(winner, self.SYNC_DELAYS[fault])
                users.start_clock()
                ending = pool.submit(end_leader)
                wait_for_victory()
            if fault == "frozen":
                # Until it listens, the others are refused, which is easier to notice.
                eventually(lambda: connected_learners(winner) >= 2, "a quorum has connected")
                winner.process.pause()
            ending.result()
            users.check(AFTER_ANY_FAULT)


@also_managed
class TestJoiningMember:
    @pytest.mark.parametrize("way", ["DIFF", "SNAP"])
    def test_the_leader_freezes_during_the_transfer(self, start, is_managed, way):
        ensemble = start(5, is_managed)
        leader = ensemble.leader()
        *healthy, joiner = ensemble.followers()
        with Users(ensemble, healthy) as users:
            leave_behind(joiner, leader, kilobytes=2_000, way=way)
            begin_transfer(ensemble, leader, joiner)
            assert not joiner.ready()
            leader.process.pause()
            users.check(AFTER_ANY_FAULT)

    def test_the_leader_freezes_just_after_the_transfer(self, start, is_managed):
        """Before its next heartbeat, unless this test is too slow for that."""
        ensemble = start(3, is_managed)
        leader = ensemble.leader()
        steady, joiner = ensemble.followers()
        with Users(ensemble, [steady]) as users:
            leave_behind(joiner, leader, kilobytes=1_000)
            wait_for_end = expect_line(joiner, "synchronized by")
            begin_transfer(ensemble, leader, joiner).remove_limit()
            wait_for_end()
            leader.process.pause()
            users.check(AFTER_ANY_FAULT)

    def test_the_leader_freezes_after_the_joiner_has_vanished(self, start, is_managed):
        ensemble = start(5, is_managed)
        leader = ensemble.leader()
        *healthy, joiner = ensemble.followers()
        with Users(ensemble, healthy) as users:
            leave_behind(joiner, leader, kilobytes=2_000)
            begin_transfer(ensemble, leader, joiner)
            assert not joiner.ready()
            ensemble.network.unplug(joiner.id)
            # The transfer stands still for longer than any outage may last.
            time.sleep(4)
            leader.process.pause()
            users.check(AFTER_ANY_FAULT)


class TestGrowingPauses:
    def test_the_leader_is_replaced(self, start):
        ensemble = start(3)
        leader = ensemble.leader()
        with Users(ensemble, ensemble.followers()) as users:
            gradual.pause_for_longer_and_longer(leader.process.pid)
            users.check(AFTER_ANY_FAULT, has_lasting_fault=False)


class TestSlowIsNotDead:
    @pytest.mark.parametrize("milliseconds", [300, 1_000])
    def test_a_killed_leader_is_replaced_when_all_disks_are_slow(self, start, milliseconds):
        ensemble = start(3)
        leader = ensemble.leader()
        others = ensemble.followers()
        (first_epoch,) = epochs(ensemble)
        with SteadyLoad(others) as load:
            for member in ensemble:
                delay_syncs(member, milliseconds)
            load.wait_for_writes()
            began = time.monotonic()
            leader.kill()
            load.wait_for_writes()
            outage = load.outage(began)
        print(f"no writes for {outage:.2f} s, {max(epochs(others)) - first_epoch} new epochs")
        check_writes(load)

    @pytest.mark.parametrize("way", ["DIFF", "SNAP"])
    @pytest.mark.parametrize("slow_side", ["joiner", "leader"])
    def test_a_slow_transfer_causes_no_election(self, start, slow_side, way):
        """On the leader's side, the heartbeats for the third member wait in the same queue."""
        ensemble = start(3)
        leader = ensemble.leader()
        steady, joiner = ensemble.followers()
        before = epochs(ensemble)
        leave_behind(joiner, leader, kilobytes=1_000, way=way)
        receivers = [joiner] if slow_side == "joiner" else [joiner, steady]
        with SteadyLoad([steady]) as load:
            load.wait_for_writes()
            self.transfer(ensemble, leader, joiner, receivers)
            load.wait_for_writes()
        assert joiner.synchronizations()[-1] == way
        assert epochs(ensemble) == before
        check_writes(load)

    @pytest.mark.parametrize("way", ["DIFF", "SNAP"])
    def test_a_leader_waits_for_the_slow_transfer_that_its_quorum_needs(self, start, way):
        ensemble = start(3)
        leader = ensemble.leader()
        third, joiner = ensemble.followers()
        (first_epoch,) = epochs(ensemble)
        leave_behind(joiner, leader, kilobytes=1_000)
        wait_for_resignation = expect_line(leader, "looking in")
        if way == "SNAP":
            # An empty joiner would not vote. Instead, the leader forgets its last transactions.
            leader.http.post("/v1/snapshots", **leader._authorization()).expect(201)
            ensemble.kill()
            leader.start()
        else:
            third.kill()
        wait_for_resignation()
        self.transfer(ensemble, leader, joiner, [joiner])
        joiner.http.put(znode("/after")).expect(201)
        assert joiner.synchronizations()[-1] == way
        assert epochs([leader, joiner]) == {first_epoch + 1}

    def test_a_transfer_of_a_million_znodes_causes_no_election(self, start):
        ensemble = start(3)
        leader = ensemble.leader()
        steady, joiner = ensemble.followers()
        leave_behind(joiner, leader, kilobytes=0, way="SNAP")
        create_many(leader, 1_000_000)
        before = epochs([leader, steady])
        with SteadyLoad([steady]) as load:
            began = time.monotonic()
            joiner.start().wait_ready(120)
            print(f"the transfer took {time.monotonic() - began:.1f} s")
            load.wait_for_writes()
        assert joiner.synchronizations()[-1] == "SNAP"
        assert epochs(ensemble) == before
        check_writes(load)

    @staticmethod
    def transfer(ensemble, leader, joiner, receivers):
        """Lets a member join while the leader's packets for `receivers` queue for up to 3 s."""
        numbers = [receiver.id for receiver in receivers]
        route = gradual.SlowRoute(ensemble.network, leader.id, numbers, rate=80_000, queue=3)
        delays = []

        def has_joined():
            delays.append(route.delay())
            return joiner.ready()

        began = time.monotonic()
        joiner.start()
        eventually(has_joined, "the transfer ends", 60, pause=0.25)
        print(f"the transfer took {time.monotonic() - began:.1f} s, queue {max(delays):.1f} s")
        assert max(delays) > 2, "the link was too fast for this test"
