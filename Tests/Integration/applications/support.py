"""Where the applications are, and the faults that they must survive."""

import json
import os
from pathlib import Path

import pytest
from harness.aviary import ROOT
from harness.client import Client
from harness.waiting import eventually
from harness.zookeeper import java_command

PROGRAMS = Path(__file__).parent / "programs"
# Seconds. Several JVMs may start at once on a busy machine.
TIMEOUT = 180


def installed(name):
    folder = Path(os.environ.get("AVIARY_APPLICATIONS") or ROOT / ".build/applications") / name
    if not folder.is_dir():
        pytest.skip(f"{folder} is missing: run scripts/install-applications")
    return folder.resolve()


def java_with(folder, *arguments, properties=None):
    """The command for a Java program that uses all jars of a folder."""
    return java_command(*arguments, properties=properties, class_path=f"{folder}/*")


def addresses(members):
    return ",".join(f"127.0.0.1:{member.seat.client}" for member in members)


def get_json(port, target):
    with Client(port) as client:
        return json.loads(client.get(target).body)


def wait_for(condition, what, *processes):
    """As `eventually`, but fails at once if one of the processes ends."""

    def ended():
        return [process.name for process in processes if not process.alive]

    result = eventually(lambda: ended() or condition(), what, TIMEOUT, pause=0.25)
    assert not ended(), f"{ended()} ended before: {what}"
    return result


def kill_leader(ensemble, work):
    """Calls `work` while the leader is dead, and then starts that member again."""
    leader = ensemble.leader()
    leader.kill()
    ensemble.wait_ready(TIMEOUT)
    work()
    leader.start()
    ensemble.wait_ready(TIMEOUT)


def pause_leader(ensemble, work):
    """Pauses the leader until the others have elected another one, and then calls `work`."""
    leader, others = ensemble.leader(), ensemble.followers()
    leader.process.pause()
    try:
        wait_for(
            lambda: any(other.role() == "leader" and other.ready() for other in others),
            "another member leads",
        )
    finally:
        leader.process.resume()
    wait_for(lambda: leader.role() == "follower" and leader.ready(), "the old leader follows")
    work()
