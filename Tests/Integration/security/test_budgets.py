"""No client can use up a node's memory or connections. See docs/reference/limits.md, "Budgets"."""

import contextlib
import http.client
import itertools
import json
import select
import socket
import statistics
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import CANNOT
from harness.access import bearer, client_from, token_of, write_tokens
from harness.client import Answer, znode
from harness.events import Stream, events, wait_held
from harness.faults import disks
from harness.ports import queued_at_server
from harness.waiting import eventually

ALONE = ("aviary",)
MIB = 1 << 20
# A little below the largest value of a znode.
LARGE = 1_047_000
ESSENTIAL = ("/livez", "/readyz", "/metrics")
HELD = znode("/absent", until="exists", wait="60s")


@pytest.fixture
def send():
    """Opens a connection and sends the head of a request. Closes it at the end of the test."""
    with contextlib.ExitStack() as stack:

        def send(node, request=None, length=0, source="127.0.0.1", fields=""):
            connection = stack.enter_context(socket.socket())
            # Otherwise the buffers of loopback would take megabytes of an answer.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8_192)
            if not length:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)
            connection.settimeout(30)
            connection.bind((source, 0))
            connection.connect(("127.0.0.1", node.seat.http))
            if request:
                fields += f"Host: localhost\r\nContent-Length: {length}\r\n"
                connection.sendall(f"{request} HTTP/1.1\r\n{fields}\r\n".encode())
            return connection

        yield send


def begin_answer(connection):
    """Reads only the head of the answer."""
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response


def answer(connection):
    response = begin_answer(connection)
    return Answer(response.status, response.headers, response.read())


def answered(connections):
    return select.select(connections, [], [], 0)[0]


def wait_received(node):
    """Waits until the node has read everything that was sent to it."""
    port = f":{node.seat.http:04X}"

    def is_read(row):
        _, local, remote, _, queues, *_ = row.split()
        unsent, unread = (int(size, 16) for size in queues.split(":"))
        return not (local.endswith(port) and unread or remote.endswith(port) and unsent)

    eventually(
        lambda: all(map(is_read, Path("/proc/net/tcp").read_text().splitlines()[1:])),
        "the node has read everything",
    )


def check_essentials(node):
    for target in ESSENTIAL:
        with node.client() as client:
            client.get(target).expect(200)


class Observer:
    """Measures a node's resident memory, and how long `/livez` takes."""

    def __init__(self, node):
        self._node = node
        self._times = []
        self._before = self._memory()

    def ask(self):
        began = time.monotonic()
        with self._node.client() as client:
            client.get("/livez").expect(200)
        self._times.append(time.monotonic() - began)

    def check(self, growth):
        """Memory has never grown by more than `growth` bytes, and returns to where it was."""
        peak = self._node.process.peak_memory_bytes()
        eventually(lambda: self._memory() < self._before + 16 * MIB, "the memory is free again")
        median, longest = statistics.median(self._times), max(self._times)
        print(
            f"MiB: {self._before / MIB:.0f} before, {peak / MIB:.0f} at most, "
            f"{self._memory() / MIB:.0f} after; /livez: {median * 1_000:.1f} ms (median), "
            f"{longest * 1_000:.0f} ms (longest)"
        )
        assert peak - self._before < growth
        assert median < 0.05 and longest < 1

    def _memory(self):
        status = Path(f"/proc/{self._node.process.pid}/status").read_text()
        return int(status.partition("VmRSS:")[2].split()[0]) << 10


def drip(connections):
    """Sends one byte on each connection that has no answer yet. Returns whether all have one."""
    waiting = set(connections) - set(answered(connections))
    for connection in waiting:
        with contextlib.suppress(ConnectionError):
            connection.send(b" ")
    return not waiting


@pytest.mark.timing
def test_100_bodies_that_arrive_a_byte_at_a_time_need_no_memory(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.slow.time": "2s"})[1]
    observer = Observer(node)
    senders = [send(node, "POST /v1/transactions", 4 * MIB) for _ in range(100)]
    eventually(lambda: observer.ask() or drip(senders), "all are refused", 15, pause=0.1)
    for sender in senders:
        assert begin_answer(sender).status == 408
    observer.check(growth=16 * MIB)


@pytest.mark.timing
def test_100_large_bodies_that_never_end_stay_within_the_budget(make_ensemble, send):
    """Together they have 400 MiB. The budget for bodies is 64 MiB."""
    node = make_ensemble(ALONE, {"http.memory.max": "128MiB"})[1]
    observer = Observer(node)
    senders = []
    for _ in range(100):
        senders.append(send(node, "POST /v1/transactions", 4 * MIB))
        senders[-1].sendall(b" " * (4 * MIB - 1_000))
        drip(senders)
        observer.ask()
    wait_received(node)
    for sender in senders:
        sender.close()
    observer.check(growth=(64 + 32) * MIB)


@pytest.mark.timing
def test_100_answers_of_56_mb_that_nobody_reads_stay_within_the_budget(make_ensemble, send):
    """The budget for answers is 64 MiB. An answer is counted only after it was made."""
    node = make_ensemble(ALONE, {"http.memory.max": "128MiB"})[1]
    # Only a single transaction makes a batch this large. JSON needs six bytes for each of these bytes.
    paths = [f"/a/{number}" for number in range(8)]
    for path in paths:
        since = node.http.put(znode(path, parents=True), b"\1" * LARGE).expect(201).zxid
    operations = [{"op": "delete", "path": path} for path in paths]
    operations.append({"op": "set", "path": "/a", "base64": "AQEB" * 340_000})
    node.http.post("/v1/transactions", {"operations": operations}).expect(200)
    observer = Observer(node)
    target = events("/a", scope="subtree", include="value,previous", since=since)
    readers = [send(node, f"GET {target}") for _ in range(100)]
    eventually(lambda: observer.ask() or len(answered(readers)) == 100, "all are answered", 60, 0.1)
    # The clients stay connected, so the node must free the memory by itself.
    observer.check(growth=(64 + 2 * 54) * MIB)
    heads = [begin_answer(reader) for reader in readers]
    print({status: [head.status for head in heads].count(status) for status in (200, 429, 503)})
    assert {head.status for head in heads} <= {200, 429, 503}
    assert min(head.length for head in heads if head.status == 200) > 56_000_000


@pytest.mark.timing
@pytest.mark.parametrize(
    ("resource", "operation"), [("reads", "get"), ("transactions", "set")]
)
def test_unread_refusals_that_repeat_a_long_path_stay_within_the_budget(
    make_ensemble, send, tmp_path, resource, operation
):
    """The budget for answers is 16 MiB."""
    tokens = write_tokens(tmp_path / "tokens", alice="write /alice")
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB", "http.tokens": tokens})[1]
    body = json.dumps({"operations": [{"op": operation, "path": "/" + "a" * 3 * MIB}]})
    head = f"POST /v1/{resource} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n"
    lengths = []
    for _ in range(20):
        sender = send(node)
        sender.sendall(f"{head}Authorization: Bearer {token_of('alice')}\r\n\r\n{body}".encode())
        lengths.append(begin_answer(sender).length)
    assert lengths[0] > 3 * MIB and sum(lengths) < 32 * MIB


def test_a_batch_of_events_that_is_larger_than_the_budget_can_be_read(make_ensemble):
    """The budget for answers is 16 MiB. A refusal would keep the reader at its cursor for ever."""
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    for number in range(4):
        since = node.http.put(znode(f"/a/{number}", parents=True), b"\1" * LARGE).expect(201).zxid
    node.http.delete(znode("/a", recursive=True)).expect(200, 204)
    batch = node.http.get(events("/a", scope="subtree", include="previous", since=since)).expect(200)
    assert len(batch.body) > 16 * MIB


@pytest.mark.parametrize("byte", [b"a", b'"', b"\1", b"\xff"])
def test_a_batch_of_small_transactions_leaves_room_for_a_slow_reader(make_ensemble, byte):
    """Above 8 MiB of unread answers, this node disconnects the clients that need more than 5 s."""
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    since = node.http.put(znode("/a")).expect(201).zxid
    for _ in range(90):
        node.http.put(znode("/a"), byte * 100_000).expect(200)
    batch = node.http.get(events("/a", include="value", since=since)).expect(200)
    assert 4 * MIB < len(batch.body) < 5 * MIB and batch.json["more"]


def test_control_characters_count_with_their_size_in_json(make_ensemble):
    node = make_ensemble(ALONE)[1]
    since = node.http.put(znode("/a")).expect(201).zxid
    for _ in range(8):
        node.http.put(znode("/a"), b"\1" * 1_000_000).expect(200)
    batch = node.http.get(events("/a", include="value", since=since)).expect(200).json
    assert len(batch["events"]) == 2 and batch["more"]


@pytest.mark.timing
def test_bodies_above_the_budget_get_503_until_the_old_ones_are_disconnected(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    senders = [send(node, "POST /v1/transactions", 4 * MIB) for _ in range(4)]
    began = time.monotonic()
    for sender in senders:
        sender.sendall(b" " * (4 * MIB - 1))
    wait_received(node)
    refused = node.http.put(znode("/large"), b"x" * 500_000)
    assert refused.problem(503, "overloaded", outcome="not-applied")["retryable"]
    assert refused.headers["Retry-After"]
    node.http.get(znode("/large")).problem(404, "no-node")
    node.http.put(znode("/small"), b"x" * 10_000).expect(201)
    check_essentials(node)
    first, *_ = eventually(lambda: answered(senders), "a sender is disconnected", 15)
    assert time.monotonic() - began > 5
    answer(first).problem(408, "request-timeout")
    eventually(lambda: node.http.put(znode("/large"), b"x" * 500_000).status == 201, "it has room")


@pytest.mark.timing
def test_answers_above_the_budget_get_503_but_the_answer_to_a_write_is_sent(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    target = znode("/large", raw=True)
    node.http.put(znode("/large"), b"x" * LARGE).expect(201)
    readers = [begin_answer(send(node, f"GET {target}")) for _ in range(20)]
    assert [reader.status for reader in readers] == [200] * 16 + [503] * 4
    assert node.http.get(target).problem(503, "overloaded")["retryable"]
    reads = {"operations": [{"op": "get", "path": "/large"}]}
    node.http.post("/v1/reads", reads).problem(503, "overloaded")
    node.http.get(znode("/")).expect(200)
    check_essentials(node)
    creates = [{"op": "create", "path": f"/{number}" + "n" * 2_000} for number in range(100)]
    written = node.http.post("/v1/transactions", {"operations": creates}).expect(200)
    assert len(written.body) > 200_000
    assert len(readers[0].read()) == LARGE
    eventually(lambda: node.http.get(target).status == 200, "it has room again", 3)


@pytest.mark.parametrize("key", ["", "Idempotency-Key: same\r\n"], ids=["new", "repeated"])
def test_a_transaction_gets_503_while_unread_answers_exceed_the_budget(make_ensemble, send, key):
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    node.http.put(znode("/a")).expect(201)
    # Each answer has about 12 MB, so the second one exceeds the limit.
    body = json.dumps({"operations": [{"op": "set", "path": "/a"}] * 40_000}).encode()
    heads = []
    while not heads or heads[-1].status != 503:
        assert len(heads) < 8, "unread answers have no limit"
        sender = send(node, "POST /v1/transactions", len(body), fields=key)
        sender.sendall(body)
        heads.append(begin_answer(sender))
    assert [head.status for head in heads[:2]] == [200, 200]
    assert json.loads(heads[-1].read())["outcome"] == ("applied" if key else "not-applied")
    applied = 1 if key else len(heads) - 1
    assert node.http.get(znode("/a")).json["stat"]["version"] == 40_000 * applied
    node.http.post("/v1/transactions", {"operations": [{"op": "set", "path": "/a"}]}).expect(200)


@pytest.mark.long
def test_a_transaction_in_progress_does_not_keep_large_reads_out(make_ensemble):
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB"})[1]
    node.http.put(znode("/large"), b"x" * 200_000).expect(201)
    checks = {"operations": [{"op": "check", "path": "/large"}] * 40_000}
    with node.client() as writer, ThreadPoolExecutor(1) as pool:
        writes = pool.submit(
            lambda: [writer.post("/v1/transactions", checks).status for _ in range(20)]
        )
        while not writes.done():
            node.http.get(znode("/large", raw=True)).expect(200)
    assert 200 in writes.result()


@pytest.mark.parametrize("line", ["GET /livez", "OPTIONS /v1/reads", "POST /v1/reads", "PUT /v1/znodes/a"])
def test_a_stranger_cannot_keep_the_server_busy_with_an_endless_chunk_size(make_ensemble, send, line):
    node = make_ensemble(ALONE, {"http.anonymous": "read"})[1]
    # With `Via`, the client is no administrator.
    head = f"{line} HTTP/1.1\r\nHost: localhost\r\nVia: 1.1 a\r\nTransfer-Encoding: chunked\r\n\r\n"
    connections = [send(node) for _ in range(50)]
    for connection in connections:
        connection.sendall(head.encode() + b"0" * 33_000)
    for connection in connections:
        # A body that only stalls is refused after 30 s.
        connection.settimeout(10)
        with contextlib.suppress(ConnectionResetError):
            assert connection.recv(10) == b"HTTP/1.1 4"


def test_a_slow_chunked_read_is_served_while_a_writer_keeps_the_server_busy(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.loops": 1})[1]
    fields = b" HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    honest, writer, stranger = send(node), send(node), send(node)
    honest.sendall(b"GET /livez" + fields)
    writer.sendall(b"PUT /v1/znodes/a" + fields + b"0" * 33_000)
    stranger.sendall(b"GET /livez" + fields + b"0" * 33_000)
    with contextlib.suppress(ConnectionResetError):
        stranger.recv(1)
    honest.sendall(b"0\r\n\r\n")
    assert honest.recv(12) == b"HTTP/1.1 200"


@pytest.mark.parametrize("large", ["value", "path"])
@pytest.mark.long
def test_a_rollback_does_not_load_znodes_that_came_and_went(make_ensemble, large):
    node = make_ensemble(ALONE)[1]
    before = node.http.put(znode("/app")).expect(201).json["zxid"]
    name, text = ("", "x" * 1_000_000) if large == "value" else ("x" * 300_000, "")
    for path in (f"/app/{number}{name}" for number in range(300 if text else 600)):
        create = {"op": "create", "path": path, "text": text}
        delete = {"op": "delete", "path": path}
        for operations in [[create, delete]] if text else [[create], [delete]]:
            node.http.post("/v1/transactions", {"operations": operations}).expect(200)

    def peak():
        status = Path(f"/proc/{node.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) << 10

    usual = peak()
    node.http.get(f"/v1/tree/app?at={before}").expect(200)
    assert peak() - usual < 100 * MIB


SLOW = {"http.slow.time": "1s", "http.slow.rate": 30_000}


@pytest.mark.timing
def test_a_slow_sender_is_disconnected_and_a_steady_one_is_not(make_ensemble, send):
    node = make_ensemble(ALONE, SLOW)[1]

    def upload(path, piece):
        """Sends 20 pieces a second, for 4 seconds."""
        connection = send(node, f"PUT {znode(path)}", 80 * piece)
        for _ in range(80):
            if select.select([connection], [], [], 0.05)[0]:
                break
            connection.sendall(b"x" * piece)
        return answer(connection)

    with ThreadPoolExecutor(2) as pool:
        # The slow one is above the default rate.
        slow, steady = pool.map(upload, ("/slow", "/steady"), (500, 10_000))
    slow.problem(408, "request-timeout")
    steady.expect(201)
    node.http.get(znode("/slow")).problem(404, "no-node")


@pytest.mark.timing
def test_a_slow_reader_is_disconnected_and_a_steady_one_is_not(make_ensemble, send):
    node = make_ensemble(ALONE, SLOW)[1]
    node.http.put(znode("/large"), b"x" * LARGE).expect(201)

    def download(piece):
        """Reads 20 pieces a second for 4 seconds, and then the rest. Returns the size."""
        response, size = begin_answer(send(node, f"GET {znode('/large', raw=True)}")), 0
        with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
            for _ in range(80):
                time.sleep(0.05)
                size += len(response.read(piece))
            size += len(response.read())
        return size

    with ThreadPoolExecutor(2) as pool:
        slow, steady = pool.map(download, (500, 8_000))
    assert slow < steady == LARGE


def test_a_client_that_reads_nothing_cannot_fill_the_buffers_of_the_kernel(make_ensemble):
    (node,) = make_ensemble(ALONE)
    node.http.put(znode("/value"), bytes(12_000)).expect(201)
    put = b"PUT /v1/znodes/large HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % LARGE
    get = b"GET /v1/znodes/value HTTP/1.1\r\nHost: localhost\r\n\r\n"
    with socket.create_connection(("127.0.0.1", node.seat.http)) as connection:
        # Large requests make the kernel enlarge a receive buffer that has no limit.
        for _ in range(8):
            connection.sendall(put + bytes(LARGE))
            answer(connection).expect(200, 201)
        connection.settimeout(1)
        with pytest.raises(TimeoutError):
            while True:
                connection.sendall(get * 1_000)
        assert max(queued_at_server(connection)) <= 512 << 10


def test_the_connections_of_one_address_are_limited(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.connections.perAddress": 5})[1]
    held = [send(node, f"GET {HELD}", source="127.0.0.2") for _ in range(5)]
    wait_held(node, 5)

    def get(address, target):
        with client_from(address, node) as client:
            return client.get(target)

    get("127.0.0.2", znode("/")).problem(429, "busy")
    get("127.0.0.3", znode("/")).expect(200)
    for target in ESSENTIAL:
        get("127.0.0.2", target).expect(200)
    assert not answered(held)
    held[0].close()
    eventually(lambda: get("127.0.0.2", znode("/")).status == 200, "the address has room again")


def test_the_waits_of_one_address_are_limited(make_ensemble, send):
    node = make_ensemble(ALONE, {"http.waits.perAddress": 2})[1]
    with Stream(node, events("/")) as stream:
        assert stream.status == 200
        first = send(node, f"GET {HELD}")
        wait_held(node, 2)
        node.http.get(HELD).problem(429, "busy")
        node.http.get(events("/"), Accept="text/event-stream").problem(429, "busy")
        node.http.get(znode("/")).expect(200)
        other = send(node, f"GET {HELD}", source="127.0.0.2")
        wait_held(node, 3)
    wait_held(node, 2)
    second = send(node, f"GET {HELD}")
    wait_held(node, 3)
    node.http.put(znode("/absent")).expect(201)
    for connection in (first, other, second):
        answer(connection).expect(200)


def test_each_name_and_each_address_has_its_own_request_rate(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", alice="read", bob="read")
    settings = {"http.rate.max": 5, "http.tokens": tokens, "http.anonymous": "read"}
    node = make_ensemble(ALONE, settings)[1]
    alice, bob = bearer(token_of("alice")), bearer(token_of("bob"))

    def use_up(clients, **headers):
        began = time.monotonic()
        answers = [client.get(znode("/"), **headers) for client in clients * 30]
        served = [each for each in answers if each.status == 200]
        assert answers[:5] == served[:5]
        assert 5 <= len(served) <= 5 + 5 * (time.monotonic() - began)
        refused = next(each for each in answers if each.status != 200)
        refused.problem(429, "throttled", outcome="not-applied")
        assert refused.headers["Retry-After"]

    with client_from("127.0.0.2", node) as one, client_from("127.0.0.3", node) as two:
        use_up([one, two], **alice)
        use_up([one], **bob)
        use_up([two])
        use_up([one])
        for target in ESSENTIAL * 10:
            one.get(target).expect(200)
        eventually(lambda: one.get(znode("/"), **alice).status == 200, "it is served again", 5)


@pytest.mark.parametrize("size", [0, 2_000])
def test_refused_requests_count_for_the_rate(make_ensemble, size):
    node = make_ensemble(ALONE, {"http.rate.max": 5, "http.anonymous": "none"})[1]
    with client_from("127.0.0.2", node) as stranger:
        assert {stranger.put(znode("/a"), "x" * size).status for _ in range(60)} == {401, 429}


def test_a_health_check_never_waits_for_a_session(make_ensemble):
    node = make_ensemble(ALONE)[1]
    node.http.get("/livez", Aviary_Session="0100000000000001." + "0" * 32).expect(200)


def leave_after(node, request):
    with socket.create_connection(("127.0.0.1", node.seat.http)) as connection:
        connection.sendall(request.encode())
        wait_received(node)
        node.http.get("/livez").expect(200)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


@pytest.mark.long
def test_one_client_cannot_use_up_the_number_of_unfinished_requests(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", reader="read", writer="write")
    settings = {"http.connections.max": 100, "http.waits.max": 50, "http.request.timeout": "120s"}
    node = make_ensemble(ALONE, {"http.tokens": tokens, **settings})[1]
    reader = f"Authorization: Bearer {token_of('reader')}\r\nAviary-Min-Zxid: 00000001ffffff00"
    for _ in range(220):
        leave_after(node, f"GET /v1/znodes/ HTTP/1.1\r\nHost: localhost\r\n{reader}\r\n\r\n")
    node.http.put(znode("/a"), **bearer(token_of("writer"))).expect(201)


def test_long_queries_of_strangers_count_while_they_wait(make_ensemble):
    node = make_ensemble(ALONE, {"http.memory.max": "32MiB", "http.anonymous": "none"})[1]
    before = node.process.peak_memory_bytes()
    request = f"GET /livez?{'a&' * 7_900} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
    for _ in range(6_000):
        with socket.create_connection(("127.0.0.1", node.seat.http)) as connection:
            connection.sendall(request)
            time.sleep(0.0002)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    assert node.process.peak_memory_bytes() - before < 40 * MIB


@pytest.mark.long
def test_requests_with_a_forged_session_count_while_they_wait(make_ensemble):
    settings = {"http.memory.max": "32MiB", "http.request.timeout": "120s", "syncLimit": 1_000}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    node, target = ensemble.leader(), "/v1/znodes/" + "n" * 15_000
    for follower in ensemble.followers():
        follower.process.pause()
    forged = "Aviary-Session: 0100000000000001." + "0" * 32
    for _ in range(200):
        leave_after(node, f"GET {target} HTTP/1.1\r\nHost: localhost\r\n{forged}\r\n\r\n")
    node.http.get(target).problem(429, "busy")
    ensemble.kill()


def test_repeated_requests_for_a_lock_count_the_value_that_they_copy(make_ensemble, send):
    settings = {"http.memory.max": "32MiB", "http.request.timeout": "120s", "syncLimit": 1_000}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    node = ensemble.leader()
    session = node.http.post("/v1/sessions", {"timeout": "120s"}).expect(201).json["token"]
    node.http.post("/v1/locks/l", {"value": "x" * 65_000}, Aviary_Session=session).expect(201)
    for follower in ensemble.followers():
        follower.process.pause()
    request = f"POST /v1/locks/l HTTP/1.1\r\nHost: localhost\r\nAviary-Session: {session}\r\n\r\n"
    connections = [send(node) for _ in range(100)]
    for connection in connections:
        connection.sendall(request.encode())
    answered, _, _ = select.select(connections, [], [], 5)
    assert answered and begin_answer(answered[0]).status == 429
    ensemble.kill()


def test_the_bodies_of_strangers_use_no_memory(make_ensemble, send, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", writer="write")
    node = make_ensemble(ALONE, {"http.tokens": tokens, "http.memory.max": "32MiB"})[1]
    for _ in range(260):
        send(node, "PUT /v1/znodes/a", 65_536).sendall(b"x" * 65_535)
    wait_received(node)
    node.http.put(znode("/a"), "x" * 200_000, **bearer(token_of("writer"))).expect(201)


def test_one_client_cannot_use_up_the_memory_for_unfinished_requests(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", reader="read", writer="write")
    node = make_ensemble(ALONE, {"http.tokens": tokens, "http.memory.max": "32MiB"})[1]
    body = '{"operations":[{"op":"get","path":"/"}]}'.ljust(MIB)
    head = (
        f"POST /v1/reads HTTP/1.1\r\nHost: localhost\r\nContent-Length: {MIB}\r\n"
        f"Authorization: Bearer {token_of('reader')}\r\nAviary-Min-Zxid: 00000001ffffff00\r\n\r\n"
    )
    for _ in range(20):
        leave_after(node, head + body)
    node.http.put(znode("/a"), "x" * 100_000, **bearer(token_of("writer"))).expect(201)


def test_health_metrics_and_members_are_served_at_the_limit_of_connections(make_ensemble, send):
    ensemble = make_ensemble(settings={"http.connections.max": 10, "http.waits.max": 10})
    node, streams = ensemble.wait_sessions()[1], []
    session = node.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json

    def is_full():
        connection = send(node)
        connection.sendall(
            b"GET /v1/events?path=/ HTTP/1.1\r\nHost: localhost\r\n"
            b"Accept: text/event-stream\r\n\r\n"
        )
        if begin_answer(connection).status == 200:
            streams.append(connection)
            return False
        # Each of the other two members may keep a connection.
        return len(streams) >= 8

    def reports():
        """How often other members have got this node's status."""
        with node.client() as client:
            lines = client.get("/metrics").expect(200).text.splitlines()
        wanted = ("aviary_http_requests_total", '"node"', '"200"')
        return sum(int(line.split()[-1]) for line in lines if all(w in line for w in wanted))

    eventually(is_full, "streams use all connections")
    # These connections must not occupy the room above the limit.
    for _ in range(200):
        send(node)
    with node.client() as client:
        client.get(znode("/")).problem(429, "busy")
    check_essentials(node)
    with node.client() as client:
        client.post(f"/v1/sessions/{session['id']}/keepalive", Aviary_Session=session["token"]).expect(200)
    before = reports()
    eventually(lambda: reports() >= before + 4, "the other members still get its status", 15, 0.1)
    for stream in streams:
        stream.close()
    eventually(lambda: node.http.get(znode("/")).status == 200, "it has room again")


def test_a_batch_of_events_ends_after_8_mib_of_values(make_ensemble):
    node = make_ensemble(ALONE)[1]
    since = node.http.put(znode("/a")).expect(201).zxid
    written = [node.http.put(znode("/a"), b"x" * 1_000_000).expect(200).zxid for _ in range(12)]
    first = node.http.get(events("/a", include="value", limit=10_000, since=since)).expect(200).json
    # The ninth value reaches the limit.
    assert [event["zxid"] for event in first["events"]] == written[:9] and first["more"]
    rest = node.http.get(events("/a", include="value", since=first["next"])).expect(200).json
    assert [event["zxid"] for event in rest["events"]] == written[9:] and not rest["more"]


@pytest.mark.skipif(disks.why_no_mounts() is not None, reason=f"{CANNOT} mount")
@pytest.mark.long
def test_memory_between_small_acls_counts_like_the_tree(make_ensemble):
    """Of every 31 ids of one size, one stays, and keeps its slab of the allocator in use."""
    (node,) = ensemble = make_ensemble(ALONE, start=False)
    meminfo = node.folder / "meminfo"
    meminfo.write_text(f"MemTotal: {128 << 10} kB\n")
    bind = f'mount --bind {meminfo} /proc/meminfo && exec "$@"'
    node.process.command = ["unshare", "--mount", "sh", "-c", bind, "sh", *node.process.command]
    ensemble.start().wait_ready()
    numbers = itertools.count()

    def create(size, count):
        ids = [str(next(numbers)).ljust(size - 42, "x") for _ in range(count)]
        acl = [{"scheme": "sasl", "id": id, "perms": ["read"]} for id in ids]
        return {"op": "create", "path": f"/{next(numbers)}", "acl": acl}

    def commit(operations):
        return node.http.post("/v1/transactions", {"operations": operations})

    for size in [896, 640, 448, 384, 320, 224, 192, 160, 112, 96]:
        fillers = []
        for _ in range(12):
            groups = [[create(size, n) for n in (1, 15, 15)] for _ in range(16_000 // (size + 40))]
            if commit([*itertools.chain(*groups)]).expect(200, 507).status == 200:
                fillers += [filler["path"] for group in groups for filler in group[1:]]
        if fillers:
            commit([{"op": "delete", "path": path} for path in fillers]).expect(200)
        eventually(lambda: commit([create(0, 1)]).status == 200, "there is room again")
    # The tree alone would have room for 23 of these values.
    for number in range(18):
        node.http.put(znode(f"/value{number}"), bytes(1_000_000)).expect(201, 507)
    eventually(lambda: node.http.put(znode("/more")).status == 507, "the memory is full")
