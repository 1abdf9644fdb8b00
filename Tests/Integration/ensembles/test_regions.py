"""Members from `init` and `join` in three regions, with round trips of 30, 80 and 150 ms.

`AVIARY_RUNS=5` runs each test five times, and `-rP` shows the measured times.
"""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import znode
from harness.handover import Logs
from harness.waiting import eventually

from .test_failover import epochs
from .users import AFTER_ANY_FAULT, DenseLoad, Users, check_writes, expect_line

pytestmark = [pytest.mark.long, pytest.mark.timing, pytest.mark.usefixtures("run_number")]

# Member 1 is in the most distant region, together with member 5.
FIVE = "cbbac"

# In seconds.
AFTER_A_STOP = 0.5
UNTIL_EXIT = 2
UNTIL_RETURN = 90


def settle(users):
    """Waits until TCP and the members have learned the delays, and starts the clock."""
    began = time.monotonic()
    wanted = users.load.acknowledged + 150
    eventually(lambda: users.load.acknowledged >= wanted, "writes work")
    print(f"before the fault, no writes for {users.load.outage(began):.2f} s")
    users.start_clock()


def seconds_for(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def median_seconds(request):
    return statistics.median(seconds_for(request) for _ in range(21))


@pytest.mark.parametrize("leader", [1, 2, 3])
def test_a_write_goes_to_the_leader_and_its_nearest_voter(managed, leader):
    ensemble = managed.found_in_regions("abc", leader)
    round_trip = ensemble.regions.round_trip
    to_quorum = min(round_trip(leader, follower.id) for follower in ensemble.followers())
    for member in ensemble:
        http = member.http
        write = median_seconds(lambda http=http: http.put(znode("/a")).expect(200, 201))
        read, local_read = (
            median_seconds(lambda http=http, target=target: http.get(target).expect(200))
            for target in (znode("/a"), znode("/a", consistency="local"))
        )
        print(f"at {member.id}: write {write:.3f} s, read {read:.3f} s, local {local_read:.4f} s")
        expected = round_trip(member.id, leader) + to_quorum
        assert 0.9 * expected <= write <= expected + 0.025
        # A follower and the leader are a quorum, so the leader asks no other voter.
        assert read <= (round_trip(member.id, leader) if member.id != leader else to_quorum) + 0.025
        assert local_read <= 0.01


def test_a_short_cut_at_the_leader_costs_at_most_one_election(managed):
    ensemble = managed.found_in_regions(FIVE)
    others = ensemble.followers()
    with Users(ensemble, others) as users:
        settle(users)
        (first_epoch,) = epochs(ensemble)
        logs = Logs(member.process for member in others)
        ensemble.regions.interrupt(1, seconds=0.8)
        users.check(AFTER_ANY_FAULT)
    new_epochs = max(epochs(ensemble)) - first_epoch
    # A follower that leaves the winner and finds it again causes no epoch, but its clients wait.
    elections = [log.count("electing, epoch") for log in logs.new()]
    print(f"{new_epochs} new epochs; elections at each follower: {elections}")
    assert new_epochs <= 1
    assert max(elections) <= 1


class TestStop:
    @pytest.mark.parametrize("leader", [1, 2, 3])
    def test_the_leader_hands_over(self, managed, leader):
        ensemble = managed.found_in_regions("abc", leader)
        others = ensemble.followers()
        with Users(ensemble, others) as users:
            settle(users)
            logs = Logs(member.process for member in others)
            until_exit = seconds_for(ensemble[leader].stop)
            print(f"the leader has exited after {until_exit:.2f} s")
            users.check(AFTER_A_STOP)
        assert until_exit <= UNTIL_EXIT
        assert logs.successor() == ensemble.leader().id

    @pytest.mark.parametrize("moment", ["before_the_stop", "after_its_nomination"])
    def test_the_nearest_voter_freezes(self, managed, moment):
        ensemble = managed.found_in_regions(FIVE)
        leader, *healthy, nearest = ensemble
        with Users(ensemble, healthy) as users, ThreadPoolExecutor() as pool:
            settle(users)
            wait_for_nomination = expect_line(nearest, f"server {nearest.id} takes over")
            if moment == "before_the_stop":
                nearest.process.pause()
            stopping = pool.submit(seconds_for, leader.stop)
            if moment == "after_its_nomination":
                wait_for_nomination()
                nearest.process.pause()
            print(f"the leader has exited after {stopping.result():.2f} s")
            users.check(AFTER_ANY_FAULT)
        assert stopping.result() <= UNTIL_EXIT

    @pytest.mark.parametrize("layout", ["abc", FIVE])
    def test_all_members_stop_together(self, managed, layout):
        ensemble = managed.found_in_regions(layout)
        with DenseLoad(ensemble) as load, ThreadPoolExecutor(len(layout)) as pool:
            load.wait_for_writes()
            until_exit = max(pool.map(seconds_for, [member.stop for member in ensemble]))
            print(f"the last member has exited after {until_exit:.2f} s")
            ensemble.start().wait_ready()
            load.wait_for_writes()
        check_writes(load)
        assert until_exit <= UNTIL_EXIT


def test_the_leadership_returns_to_the_preferred_region(managed):
    ensemble = managed.found_in_regions("abc", leader=2)
    preferred, *others = ensemble
    preferred.stop()
    preferred.node.configure({"cluster.preferredLeader": "true"})
    preferred.start().wait_ready()
    ensemble.lead(preferred)
    with Users(ensemble, others) as users:
        settle(users)
        began = time.monotonic()
        preferred.stop()
        preferred.start().wait_ready()
        assert preferred.role() == "follower"
        logs = Logs(member.process for member in others)

        def has_returned():
            return preferred.role() == "leader" and preferred.ready()

        eventually(has_returned, "the preferred member leads", UNTIL_RETURN, pause=0.2)
        until_return = time.monotonic() - began
        print(f"the preferred member leads {until_return:.1f} s after SIGTERM")
        users.check(AFTER_ANY_FAULT)
    assert until_return <= UNTIL_RETURN
    assert logs.successor() == preferred.id
