"""A leader stops while one member runs an earlier release. Round trips decide who takes over."""

import os
import time

import pytest
from harness import earlier
from harness.handover import Logs
from harness.waiting import eventually

from .users import DenseLoad, check_writes

pytestmark = pytest.mark.old_binary


@pytest.mark.parametrize("old", [2, 3], ids=["successor", "follower"])
def test_an_old_member_takes_part_in_a_handover(managed, old):
    executable = os.environ["AVIARY_OLD_BINARY"]
    ensemble = managed.found_in_regions("abc")
    leader, nearest, distant = ensemble
    ensemble[old].stop()
    earlier.runs(ensemble[old], executable)
    ensemble[old].start().wait_ready()
    eventually(lambda: leader.cluster()["failureTolerance"] == 1, "all members follow")
    with DenseLoad([nearest, distant]) as load:
        load.wait_for_writes()
        logs = Logs([nearest.process, distant.process])
        began = time.monotonic()
        leader.stop()
        load.wait_for_writes()
        print(f"no writes for {load.outage(began):.2f} s")
    check_writes(load)
    assert logs.successor() == ensemble.leader().id == nearest.id
