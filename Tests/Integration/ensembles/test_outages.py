"""With the default settings, a healthy quorum never waits long, and slow members are not given up.

The tests mostly wait, so several can run at once. `AVIARY_RUNS=5` runs each five times, and `-rP`
shows the measured times.
"""

import contextlib
import random
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import znode
from harness.faults import gradual
from harness.waiting import eventually

from .test_failover import create_many, epochs
from .users import (
    AFTER_A_CLEAN_FAULT,
    AFTER_ANY_FAULT,
    SteadyLoad,
    Users,
    check_writes,
    expect_line,
)

pytestmark = [pytest.mark.timing, pytest.mark.usefixtures("run_number")]

DEFAULTS = dict.fromkeys(["cluster.silenceLimit", "tickTime", "initLimit", "syncLimit"])

also_managed = pytest.mark.parametrize("is_managed", [False, True], ids=["plain", "managed"])


@pytest.fixture
def start(make_networked_ensemble, faults, managed):
    """Starts an ensemble on its own network. Unless it is managed, it obeys `delay_syncs`."""

    def start(count, is_managed=False):
        if is_managed:
            return managed.found(count)
        ensemble = make_networked_ensemble(["aviary"] * count, DEFAULTS, start=False)
        for member in ensemble:
            member.process._env["LD_PRELOAD"] = str(faults)
            member.process._env["TEST_FAULT_SYNC"] = str(member.folder / "sync")
        return ensemble.start().wait_ready().wait_announced()

    return start


def delay_syncs(member, milliseconds):
    (member.folder / "sync").write_text(str(milliseconds))


def wait_for_idle_disk(member):
    """A member does not vote while it syncs its log."""
    eventually(lambda: (view := member.view())["durable"] == view["logged"], "its log is synced")
    # It syncs the log's sidecar 20 ms later, which nothing shows.
    time.sleep(0.5)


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


def one_leads(members):
    return any(member.role() == "leader" and member.ready() for member in members)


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
        with Users(ensemble, others) as users:
            began = time.monotonic()
            gradual.lose_packets(ensemble.network, leader.id, 30)
            eventually(lambda: one_leads(others), "another member leads", 180, pause=0.2)
            print(f"another member leads after {time.monotonic() - began:.1f} s")
            users.check(AFTER_ANY_FAULT)
        print(f"the first leader led {leader.process.output().count('leading in broadcast')} times")
        assert one_leads(others)

    @also_managed
    def test_one_leader_after_the_other_loses_half_of_them(self, start, is_managed):
        """Each does so until it is replaced, or for 14 s. The next begins when all are ready."""
        ensemble = start(3, is_managed)
        outages = []
        for episode in range(15):
            leader, others = ensemble.leader(), ensemble.followers()
            with SteadyLoad(others, base=f"/load{episode}") as load:
                load.wait_for_writes()
                began = time.monotonic()
                gradual.lose_packets(ensemble.network, leader.id, random.randint(45, 50))
                while time.monotonic() < began + 14 and not one_leads(others):
                    time.sleep(0.05)
                gradual.heal(ensemble.network)
                load.wait_for_writes()
                outages.append(load.outage(began))
            check_writes(load)
            ensemble.wait_ready()
        print("no writes for", ", ".join(f"{outage:.2f}" for outage in outages), "s")
        assert max(outages) <= AFTER_ANY_FAULT

    def test_a_leader_that_its_followers_leave_in_turns_is_not_elected_again(self, start):
        ensemble = start(3)
        leader = ensemble.leader()
        others = ensemble.followers()
        with Users(ensemble, others) as users:
            for other in random.sample(others, 2):
                gradual.lose_answers(ensemble.network, leader.id, leader.seat.quorum, other.id)
                # The logs get different lengths in this time.
                time.sleep(random.uniform(0.1, 0.6))
            with ensemble.network.at(leader.id):
                reset = [
                    "ss",
                    "--kill",
                    "--tcp",
                    "state",
                    "established",
                    f"sport = {leader.seat.quorum}",
                ]
                subprocess.run(reset, check=True, capture_output=True)
            users.check(AFTER_ANY_FAULT)
        assert leader.role() != "leader"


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
        with Users(ensemble, healthy) as users, ThreadPoolExecutor() as pool:
            wait_for_victory = expect_line(winner, "leading in discovery")
            with users.load.interrupted():
                ensemble.wait_equal()
                wait_for_idle_disk(winner)
                users.start_clock()
                if end == "SIGKILL":
                    delay_syncs(winner, self.SYNC_DELAYS[fault])
                    ending = pool.submit(leader.kill)
                else:
                    with self.acknowledging_first(winner, healthy):
                        ending = pool.submit(leader.stop)
                    delay_syncs(winner, self.SYNC_DELAYS[fault])
                wait_for_victory()
            if fault == "frozen":
                # Until it listens, the others are refused, which is easier to notice.
                eventually(lambda: connected_learners(winner) >= 2, "a quorum has connected")
                winner.process.pause()
            ending.result()
            users.check(AFTER_ANY_FAULT)

    @staticmethod
    @contextlib.contextmanager
    def acknowledging_first(winner, others):
        """A leader that stops hands over to the first voter that has its last transaction.

        Ends when `winner` has synced that transaction, and the others have not yet.
        """
        before = winner.view()["durable"]
        for other in others:
            delay_syncs(other, 400)
        yield
        eventually(lambda: winner.view()["durable"] != before, "it is synced", pause=0.005)
        # As in `wait_for_idle_disk`.
        time.sleep(0.1)
        for other in others:
            delay_syncs(other, 0)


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
        wait_for_resignation = expect_line(leader, "electing, epoch")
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
