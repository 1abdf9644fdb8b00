"""Earlier states fit into a node's memory, or are refused."""

import contextlib
import socket
from pathlib import Path

import pytest
from harness.faults import disks
from harness.waiting import eventually

pytestmark = pytest.mark.long

LIMIT_BYTES = 256 << 20


@pytest.fixture
def node(make_ensemble):
    """A node on a machine with 256 MiB. The test fails if the node has ever used more."""
    if reason := disks.why_no_mounts():
        pytest.skip(reason)
    (node,) = ensemble = make_ensemble(["aviary"], start=False)
    meminfo = node.folder / "meminfo"
    meminfo.write_text(f"MemTotal: {LIMIT_BYTES >> 10} kB\n")
    bind = f'mount --bind {meminfo} /proc/meminfo && exec "$@"'
    node.process.command = ["unshare", "--mount", "sh", "-c", bind, "sh", *node.process.command]
    ensemble.start().wait_ready()
    yield node
    # The kernel drops the pages of the executable before it ends a process.
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    file_bytes = int(status.partition("RssFile:")[2].split()[0]) << 10
    assert node.process.peak_memory_bytes() - file_bytes < LIMIT_BYTES


def write(node, operation, folder, count, text):
    """Writes children in many transactions, and returns the last zxid."""
    step = min(1000, 500_000 // len(text))
    for first in range(0, count, step):
        paths = [f"{folder}/{number:06}" for number in range(first, min(count, first + step))]
        operations = [{"op": operation, "path": path, "text": text} for path in paths]
        answer = node.http.post("/v1/transactions", {"operations": operations}).expect(200)
    return answer.headers["Aviary-Zxid"]


def preview(node, path, zxid):
    return node.client(timeout=120).post(
        "/v1/rollbacks", {"path": path, "to": zxid, "dryRun": True}
    )


def test_the_whole_of_a_large_tree_can_be_previewed_and_exported(node):
    count = 140_000
    node.http.put("/v1/znodes/a").expect(201)
    zxid = write(node, "create", "/a", count, "x" * 100)
    write(node, "set", "/a", count, "y" * 100)
    assert preview(node, "/a", zxid).expect(200).json["counts"]["change"] == count
    lines = node.client(timeout=120).get(f"/v1/tree/a?at={zxid}").expect(200).body
    assert lines.count(b"x" * 100) == count


def test_requests_share_one_budget(node):
    node.http.put("/v1/znodes/a").expect(201)
    node.http.put("/v1/znodes/a/old").expect(201)
    zxid = write(node, "create", "/a/old", 500, "x" * 100_000)
    write(node, "set", "/a/old", 500, "y")

    # An export keeps its memory until its client has read it.
    request = f"GET /v1/tree/a?at={zxid} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
    with contextlib.ExitStack() as exports:
        for _ in range(2):
            export = socket.create_connection(("127.0.0.1", node.seat.http), timeout=120)
            exports.enter_context(export).sendall(request)
            assert export.recv(12) == b"HTTP/1.1 200"
        assert preview(node, "/a", zxid).expect(429).json["code"] == "busy"
        node.http.get(f"/v1/znodes/a/old/000000?at={zxid}").expect(200)
    eventually(lambda: preview(node, "/a", zxid).status == 200, "the exports' memory is free")


def test_an_earlier_state_that_cannot_fit_is_refused(node):
    for folder in ("/a", "/a/old", "/a/new"):
        node.http.put(f"/v1/znodes{folder}").expect(201)
    zxid = write(node, "create", "/a/old", 480, "x" * 100_000)
    write(node, "set", "/a/old", 480, "y")
    # Removing these from the copy of the tree needs memory too.
    write(node, "create", "/a/new", 100_000, "y")
    assert "Go in parts" in preview(node, "/a", zxid).expect(413).json["detail"]
    assert preview(node, "/a/new", zxid).expect(200).json["counts"]["delete"] == 100_000
