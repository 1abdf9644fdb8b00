"""Clients of an Aviary node, while a ZooKeeper server leads."""

import time

import pytest
from harness.wire import *  # noqa: F403

QUOTA = "/zookeeper/quota"
EPHEMERAL = 1


@pytest.fixture
def nodes(make_served, java):
    nodes = make_served(["aviary", "aviary", "java"], start=False)
    (nodes[1].data / "initialize").touch()
    nodes.start(1, 3).wait_ready()
    nodes.start(2).wait_ready()
    assert nodes.leader() is nodes[3]
    return nodes.wait_sessions()


@pytest.mark.timing
def test_a_pause_of_the_earlier_node_does_not_end_a_session_that_has_moved(nodes):
    client = nodes[1].connect(timeout_ms=20_000)
    client.create("/lock", flags=EPHEMERAL)
    start = time.monotonic()
    client.close()
    client = nodes[2].connect(timeout_ms=20_000, resume=client.credentials)
    time.sleep(start + 16 - time.monotonic())
    client.ok(PING)
    time.sleep(2)
    nodes[1].process.pause()
    time.sleep(1.5)
    nodes[1].process.resume()
    time.sleep(start + 27 - time.monotonic())
    client.ok(EXISTS, "/lock", False)


def test_writes_that_would_stop_zookeeper_for_good_are_refused(nodes):
    client = nodes[1].connect()
    limit = b"count=1,bytes=1"
    assert client.call(CREATE, f"{QUOTA}/zookeeper_limits", limit, OPEN, 0).error == -8
    client.create("/q")
    client.create(f"{QUOTA}/q")
    client.create(f"{QUOTA}/q/zookeeper_limits", limit)
    client.create(f"{QUOTA}/q/zookeeper_stats", limit)
    for text in b"x", b"count=", b",count=1", b"count=x", None:
        assert client.call(SET_DATA, f"{QUOTA}/q/zookeeper_stats", text, -1).error == -8
    client.create("/q/child")

    many = [(31, "digest", f"user{number}:hash") for number in range(30_000)]
    assert client.call(CREATE, "/many", b"", many, 0).error == -114
    client.call(AUTH, 0, "digest", "u" * 3_900 + ":password")
    creates = [(CREATE, f"/m{number}", b"", [(31, "auth", "")], 0) for number in range(600)]
    assert client.call(MULTI, *multi(*creates)).error == -5

    nodes[3].kill()
    nodes[3].start().wait_ready().connect().ok(EXISTS, "/q/child", False)
