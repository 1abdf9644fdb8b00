"""One node alone: `aviary serve`."""

import socket
import subprocess
import time

import pytest
from harness import aviary
from harness.client import Client, children, raw_exchange, znode
from harness.faults.memory import rot
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually


@pytest.fixture
def node(tmp_path):
    """A node that was given no file, only a port of its own."""
    port = free_port()
    process = Process(
        "aviary alone",
        [aviary.binary(), "serve", "--http-port", port],
        tmp_path / "log",
        env=aviary.environment(),
        cwd=tmp_path,
    )
    process.port = port
    _start(process)
    yield process
    process.kill()
    print(process.tail())


def _start(process):
    process.start()

    def ready():
        assert process.alive, process.tail()
        with Client(process.port, timeout=2) as client:
            return client.get("/readyz").status == 200

    eventually(ready, "the node is ready")


def test_it_serves_at_once_and_keeps_its_data_beside_it(node, tmp_path):
    with Client(node.port) as client:
        created = client.put(znode("/greeting"), b"hello").expect(201)
        assert created.headers["Location"] == "/v1/znodes/greeting"
        read = client.get(znode("/greeting")).expect(200)
        assert read.json["text"] == "hello"
        assert read.headers["Aviary-Role"] == "leader"
    assert (tmp_path / "aviary-data" / "version-2").is_dir()


def test_a_waiting_read_of_a_closed_connection_gets_no_long_answer(node):
    """Half of the connection is enough: more cannot be told from outside."""
    with Client(node.port) as client:
        for size, status in [(10, b" 304 "), (100_000, b" 400 ")]:
            client.put(znode("/value"), b"x" * size)
            tag = client.get(znode("/value")).expect(200).headers["ETag"]
            request = (
                "GET /v1/znodes/value HTTP/1.1\r\nHost: localhost\r\n"
                f"If-None-Match: {tag}\r\nPrefer: wait=60\r\n\r\n"
            )
            assert status in raw_exchange(node.port, request.encode()).splitlines()[0]


@pytest.mark.parametrize("end", ["terminate", "kill"])
def test_what_was_acknowledged_is_there_after_a_restart(node, end):
    with Client(node.port) as client:
        zxids = [
            client.put(znode(f"/n{number}"), str(number)).expect(201).json["zxid"]
            for number in range(200)
        ]
        client.delete(znode("/n7")).expect(204)
        assert zxids == sorted(zxids)
    getattr(node, end)()
    _start(node)
    with Client(node.port) as client:
        for number in range(200):
            answer = client.get(znode(f"/n{number}"))
            if number == 7:
                answer.problem(404, "no-node")
            else:
                assert answer.expect(200).json["text"] == str(number)
                assert answer.json["stat"]["czxid"] == zxids[number]
        next_zxid = client.put(znode("/after")).expect(201).json["zxid"]
        assert next_zxid > zxids[-1]


def test_children_survive_restarts_and_come_in_byte_order(node):
    names = ["b", "a", "B", "ä", "10", "9", "a b", "z+"]
    with Client(node.port) as client:
        client.put(znode("/folder")).expect(201)
        for name in names:
            client.put(znode(f"/folder/{name}")).expect(201)
    node.kill()
    _start(node)
    with Client(node.port) as client:
        answer = client.get(children("/folder")).expect(200)
        assert answer.json["children"] == sorted(names, key=str.encode)
        assert answer.json["stat"]["numChildren"] == len(names)


def test_it_stops_cleanly_and_soon(node):
    with Client(node.port) as client:
        client.put(znode("/x")).expect(201)
        assert node.terminate(timeout=5) == 0


def test_memory_that_rots_is_not_saved(node):
    """A restart then finds the right state."""
    right, wrong = b"the right value of this test", b"the wrong value of this test"
    with Client(node.port) as client:
        client.put(znode("/x"), right).expect(201)
        rot(node, right, wrong)
        assert client.get(znode("/x", raw=True)).expect(200).body == wrong
        assert client.post("/v1/snapshots").status >= 500
    node.kill()
    _start(node)
    with Client(node.port) as client:
        assert client.get(znode("/x", raw=True)).expect(200).body == right


@pytest.mark.timing
def test_the_head_of_a_chunk_that_never_ends_does_not_keep_the_node_busy(node):
    head = b"PUT /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    with socket.create_connection(("127.0.0.1", node.port)) as connection:
        connection.sendall(head + b"1;" + 40_000 * b"a")
        time.sleep(0.5)
        before = node.cpu_seconds()
        time.sleep(1)
        assert node.cpu_seconds() - before < 0.5


def test_a_member_whose_quorum_port_is_in_use_does_not_start(tmp_path):
    """Otherwise it could be elected, and would end again and again."""
    with socket.create_server(("127.0.0.1", 0)) as other:
        members = {1: other.getsockname()[1], 2: free_port(), 3: free_port()}
        flags = [
            f"--server-{number}=127.0.0.1:{port}:{free_port()}" for number, port in members.items()
        ]
        ended = subprocess.run(
            [aviary.binary(), "serve", "--myid=1", f"--http-port={free_port()}", *flags],
            cwd=tmp_path,
            env=aviary.environment(),
            capture_output=True,
            text=True,
            timeout=30,
            check=False,
        )
    assert ended.returncode != 0
    assert f"cannot listen on 127.0.0.1:{members[1]}" in ended.stderr + ended.stdout
