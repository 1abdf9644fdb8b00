"""What is acknowledged is on the disks of a quorum: seen from outside, by disks that take long."""

import itertools
import time

import pytest
from harness.client import znode
from harness.waiting import eventually

SLOW = 2

# How soon the others answer, on a busy machine.
SOON = SLOW / 2


@pytest.fixture
def ensemble(make_faulty_ensemble):
    return make_faulty_ensemble({"fsync.warningthresholdms": 60_000})


_numbers = itertools.count()


def put_takes(member):
    """Seconds until it is acknowledged."""
    began = time.monotonic()
    member.http.put(znode(f"/{next(_numbers)}"), "x").expect(201)
    return time.monotonic() - began


def slow_down(members, seconds=SLOW):
    for member in members:
        (member.folder / "sync").write_text(str(seconds * 1000))


@pytest.mark.timing
def test_a_write_waits_for_the_disks_of_a_quorum_and_no_more(ensemble):
    for slow in itertools.combinations(ensemble, 2):
        slow_down(slow)
        names = " and ".join(str(member.id) for member in slow)
        # Through the one that is quick, and through one that is not.
        for member in (next(m for m in ensemble if m not in slow), slow[0]):
            took = put_takes(member)
            assert took >= SLOW, f"{took:.2f} s through {member.id} while {names} are slow"
        slow_down(slow, 0)
    for slow in ensemble:
        slow_down([slow])
        for member in ensemble:
            if member is not slow:
                # Another one may still be at a sync that had begun while it was slow.
                eventually(
                    lambda member=member: put_takes(member) < SOON,
                    f"{member.id} does not wait for {slow.id}",
                )
        slow_down([slow], 0)
