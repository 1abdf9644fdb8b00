"""Whatever its clock shows, a node starts and serves, and its timeline outlasts the error."""

import random

import pytest
from harness.client import document, znode
from harness.clock import Clock
from harness.seed import SEED
from harness.waiting import eventually

MINUTE, DAY = 60_000, 86_400_000
PAGES = (
    "/v1/cluster",
    "/v1/cluster/timeline?since=7d",
    "/v1/node",
    "/metrics",
    "/v1/history?path=/app",
)


@pytest.fixture
def clock(tmp_path, faults):
    clock = Clock(tmp_path / "clock", faults)
    clock.set_ahead(0)
    return clock


def start(ensemble, clock):
    for member in ensemble:
        member.process._env |= clock.variables
    return ensemble.start().wait_ready().wait_announced()


def timeline(member):
    return member.http.get("/v1/cluster/timeline?since=7d").expect(200).json


def wait_for_view(member):
    """Until the timeline has got a view by the present clock."""

    def is_recorded():
        told = timeline(member)
        return told["now"] - 1_000 < told["from"] + 7 * DAY <= told["now"] + 1_000

    eventually(is_recorded, "the timeline follows the clock")


def test_members_start_and_serve_with_any_clock(make_ensemble, clock):
    chance = random.Random(SEED)
    ensemble = start(make_ensemble(start=False), clock)
    follower = ensemble.followers()[0]
    # A node's first views do not count.
    eventually(lambda: all(timeline(member)["lanes"] for member in ensemble), "they record")
    follower.kill()
    eventually(lambda: "has stopped" in str(timeline(ensemble.leader())), "it is missed")
    follower.start().wait_ready()
    eventually(lambda: "has stopped" in str(timeline(follower)), "it learns of its own failure")
    sizes = [MINUTE, 8 * DAY, 20_000 * DAY]
    behind = [-size for size in sizes]
    for number, ahead in enumerate([chance.choice(behind), *chance.sample(sizes + behind, 4)]):
        if number % 2 == 0:
            ensemble.stop()
        clock.set_ahead(ahead)
        if number % 2 == 0:
            ensemble.start().wait_ready()
        for member in ensemble:
            member.http.put(document("/app"), {"round": number, "by": member.id}).expect(200)
            wait_for_view(member)
            member.http.get(znode("/app", at="1s")).expect(200, 404, 409, 410)
            for page in PAGES:
                member.http.get(page).expect(200)


@pytest.mark.parametrize("ahead", [8 * DAY, -8 * DAY])
@pytest.mark.parametrize("restarts", [False, True])
def test_the_week_outlasts_a_clock_that_is_wrong_for_a_while(make_ensemble, clock, ahead, restarts):
    node = start(make_ensemble(["aviary"], start=False), clock)[1]
    node.http.put(document("/app"), {"a": 1}).expect(200)
    before = eventually(lambda: (told := timeline(node))["lanes"] and told, "it has a record")
    for shift in (ahead, 0):
        if restarts:
            node.stop()
        clock.set_ahead(shift)
        if restarts:
            node.start().wait_ready()
        wait_for_view(node)
    after = timeline(node)
    assert after["changes"] == before["changes"] != []
    assert after["lanes"][0]["spans"][0]["from"] == before["lanes"][0]["spans"][0]["from"]
