"""What anybody who reaches the port may send, and what a node must make of it."""

import base64
import json
import os
import random
import re
import socket
import stat
import struct
import threading
import time

import pytest
from harness.aviary import ROOT
from harness.client import acl, children, raw_exchange, znode
from harness.events import Held, Stream, wait_held
from harness.waiting import eventually

# Node alone: nobody helps it.
ALONE = ("aviary",)


@pytest.fixture
def node(make_ensemble):
    return make_ensemble(ALONE).wait_sessions()[1]


def session(node, timeout="20s"):
    return node.http.post("/v1/sessions", {"timeout": timeout}).expect(201).json["token"]


def transaction(node, operations):
    return node.http.post("/v1/transactions", {"operations": operations})


def restart(node, end="stop"):
    getattr(node, end)()
    node.start().wait_ready(120)


def oldest(node):
    return node.cluster()["history"]["oldest"]


def test_a_page_of_children_ends_even_if_no_name_fits_into_a_cursor(node):
    node.http.put(znode("/p")).expect(201)
    for number in range(10):
        node.http.put(znode(f"/p/{number}" + "n" * 4_100), b"\1" * 1_000_000).expect(201)
    page = node.http.get(children("/p", limit=1, include="data")).expect(200).json
    assert len(page["children"]) == 3 and page["next"]


@pytest.mark.timing
def test_closing_streams_that_filter_much_delays_no_other_request(node):
    """Otherwise a stranger could keep the holder of a lock from renewing its session."""
    for start in range(1, 2_000, 250):
        creates = [{"op": "create", "path": "/a" * depth} for depth in range(start, start + 250)]
        since = transaction(node, creates).expect(200).json["zxid"]
    deep = "/a" * 2_000 + "/x"
    for _ in range(14):
        changes = [{"op": op, "path": deep} for op in ("create", "delete")]
        transaction(node, 240 * changes).expect(200)
    target = f"/v1/events?scope=subtree&types=created,deleted,children&since={since}"
    target += "".join(f"&path=/other{number}" for number in range(9))
    request = f"GET {target} HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n"
    connections = [socket.create_connection(("127.0.0.1", node.seat.http)) for _ in range(8)]
    for connection in connections:
        connection.sendall(request.encode())
    for connection in connections:
        received = b""
        while b"bookmark" not in received:
            received += connection.recv(4_096)
    began = time.monotonic()
    for connection in connections:
        connection.close()
    for _ in range(20):
        node.http.get(znode("/a")).expect(200)
    assert time.monotonic() - began < 0.5


def test_zxids_that_cannot_exist_are_refused(make_ensemble):
    # A request for a zxid of the future waits until its deadline.
    node = make_ensemble(ALONE, {"http.request.timeout": "2s"}).wait_sessions()[1]
    cursor = node.http.get("/v1/events?path=/&since=now").expect(200).json["next"]
    history = cursor.split(".")[2]
    for zxid in ["8000000000000000", "ffffffffffffffff"]:
        for position in ["0", "z"]:
            since = f"{zxid}.{position}.{history}"
            node.http.get(f"/v1/events?path=/&since={since}").problem(400, "bad-parameter")
            request = (
                f"GET /v1/events?path=/ HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n"
                f"Last-Event-ID: {since}\r\nConnection: close\r\n\r\n"
            )
            assert b" 400 " in raw_exchange(node.seat.http, request.encode())
        node.http.get(f"/v1/events?path=/&since={zxid}").problem(400, "bad-parameter")
        node.http.get(znode("/", at=zxid)).expect(400, 410)
        node.http.get(f"/v1/history?path=/&until={zxid}").expect(200, 400)
        node.http.get(znode("/"), Aviary_Min_Zxid=zxid).expect(200, 400, 503)
    largest = "7fffffffffffffff"
    for target in [
        f"/v1/events?path=/&since={largest}.0.{history}",
        f"/v1/events?path=/&since={largest}",
        znode("/", at=largest),
    ]:
        with node.client(timeout=15) as client:
            assert client.get(target).status >= 400


@pytest.mark.long
def test_a_subtree_of_any_depth_can_be_deleted(node):
    depth, batch, size, path = 17_000, [], 0, ""
    for _ in range(depth):
        path += "/d"
        batch.append({"op": "create", "path": path})
        size += len(path)
        if size > 1_000_000:
            transaction(node, batch).expect(200)
            batch, size = [], 0
    transaction(node, batch).expect(200)
    with node.client(timeout=60) as client:
        client.delete("/v1/znodes/d?recursive=true").problem(413, "transaction-too-large")
    restart(node, "kill")
    with node.client(timeout=60) as client:
        client.delete("/v1/znodes/d?recursive=true").problem(413, "transaction-too-large")
        assert client.get("/v1/znodes/d").expect(200).json["stat"]["numChildren"] == 1


@pytest.mark.parametrize("condition", ["tag", "any", "version"])
@pytest.mark.long
def test_a_conditional_delete_of_a_busy_subtree_never_says_that_it_is_gone(
    make_ensemble, condition
):
    ensemble = make_ensemble()
    follower, *_ = ensemble.followers()
    is_over = threading.Event()

    def churn(number):
        with ensemble[1 + number % 3].client(timeout=20) as client:
            while not is_over.is_set():
                client.put(znode(f"/top/{number}"), b"")
                client.delete(znode(f"/top/{number}"))

    writers = [threading.Thread(target=churn, args=(number,)) for number in range(6)]
    for writer in writers:
        writer.start()
    try:
        outcomes = set()
        for _ in range(60):
            made = follower.http.put(znode("/top"), b"").expect(200, 201)
            query, headers = {
                "tag": ({}, {"If_Match": made.headers["ETag"]}),
                "any": ({}, {"If_Match": "*"}),
                "version": ({"version": made.json["stat"]["version"]}, {}),
            }[condition]
            deleted = follower.http.delete(znode("/top", recursive="true", **query), **headers)
            outcomes.add((deleted.status, deleted.json["code"] if deleted.body else None))
    finally:
        is_over.set()
        for writer in writers:
            writer.join()
    assert outcomes <= {(204, None), (409, "contended")}, outcomes


def test_a_service_that_restarts_keeps_its_registration(node):
    before, after = session(node), session(node)
    node.http.put(znode("/db", mode="ephemeral"), b"a", Aviary_Session=before).expect(201)
    first = node.http.get(znode("/db")).expect(200)
    tag = first.headers["ETag"]
    node.http.put(
        znode("/db", mode="ephemeral"), b"b", Aviary_Session=after, If_Match=tag
    ).problem(409, "owned", outcome="not-applied")
    node.http.put(znode("/db", mode="ephemeral"), b"b", Aviary_Session=after).expect(200, 201)
    node.http.delete(f"/v1/sessions/{before.split('.')[0]}", Aviary_Session=before).expect(204)
    now = node.http.get(znode("/db")).expect(200).json
    assert now["stat"]["ephemeralOwner"] == after.split(".")[0]
    assert now["text"] == "b"


def test_permissions_are_checked_before_a_subtree_is_listed(node):
    node.http.put(znode("/p")).expect(201)
    for batch in range(3):
        names = (f"/p/{batch}-{number}-" + "x" * 10_000 for number in range(100))
        transaction(node, [{"op": "create", "path": name} for name in names]).expect(200)
    node.http.delete("/v1/znodes/p?recursive=true").problem(413, "transaction-too-large")
    node.http.put(acl("/p"), [{"scheme": "world", "id": "anyone", "perms": ["read"]}]).expect(200)
    node.http.delete("/v1/znodes/p?recursive=true").problem(403, "forbidden")


def test_a_long_identity_in_many_acls_needs_little_memory(node):
    """Each `auth` entry becomes the client's identity. Together, they would have 500 MB."""
    user = "Basic " + base64.b64encode(b"u" * 11_800 + b":x").decode()
    auth = [{"scheme": "auth", "id": "", "perms": ["read"]}]
    body = {"operations": [{"op": "create", "path": "/a", "sequential": True, "acl": auth}] * 36_000}
    with node.client(timeout=60) as client:
        answer = client.post("/v1/transactions", body, Authorization=user)
    answer.problem(413, "transaction-too-large")
    assert node.process.peak_memory_bytes() < 300 << 20


def test_data_are_for_their_owner_only(node):
    # The folder itself and `myid` are the user's.
    for folder, _, files in os.walk(node.data):
        if folder != str(node.data):
            assert stat.S_IMODE(os.stat(folder).st_mode) == 0o700, folder
        for name in set(files) - {"myid"}:
            path = os.path.join(folder, name)
            assert stat.S_IMODE(os.stat(path).st_mode) == 0o600, path


def test_a_long_acl_with_many_children_loses_no_history(node):
    """16 KB at most, and 2,200 children of its znode in one transaction."""
    node.http.put(znode("/a")).expect(201)
    everybody = {"scheme": "world", "id": "anyone", "perms": ["read", "write", "create", "delete"]}
    long = {"scheme": "digest", "id": "u:" + "x" * 1_000_000, "perms": ["read"]}
    node.http.put(acl("/a"), [everybody, long]).problem(400, "bad-acl")
    long["id"] = long["id"][:16_000]
    node.http.put(acl("/a"), [everybody, long]).expect(200)
    operations = [{"op": "create", "path": f"/a/{n}", "acl": [everybody]} for n in range(2_200)]
    with node.client(timeout=60) as client:
        client.post("/v1/transactions", {"operations": operations}).expect(200)
    restart(node)
    restart(node, "kill")
    assert node.http.get(znode("/a")).expect(200).json["stat"]["numChildren"] == 2_200
    assert oldest(node) == "0" * 16


def put_all(node, paths, value, threads=8):
    """Writes one value to many paths, side by side."""
    failures = []

    def write(own):
        with node.client(timeout=120) as client:
            for path in own:
                answer = client.put(znode(path), value)
                if answer.status not in (200, 201):
                    failures.append((path, answer.status, answer.body[:300]))

    workers = [threading.Thread(target=write, args=(paths[n::threads],)) for n in range(threads)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    assert not failures, failures[:3]


def test_large_writes_and_deletes_leave_the_history_whole(node):
    value = b"x" * 1_000_000
    node.http.put(znode("/a")).expect(201)
    paths = [f"/a/{number}" for number in range(161)]
    put_all(node, paths, value)
    beside = threading.Thread(target=put_all, args=(node, ["/b"], b"beside", 1))
    beside.start()
    with node.client(timeout=60) as client:
        client.delete("/v1/znodes/a?recursive=true").expect(204)
    beside.join()
    assert "history-lost" not in json.dumps(node.http.get("/v1/node").json)

    def told():
        since, found, size = "oldest", [], 0
        while True:
            with node.client(timeout=120) as client:
                batch = client.get(f"/v1/events?path=/a&scope=children&include=value&limit=20&since={since}").expect(200)
            found += [(event["type"], event["path"]) for event in batch.json["events"]]
            size += sum(len(event.get("text", "")) for event in batch.json["events"])
            since = batch.json["next"]
            if not batch.json["more"]:
                return found, size

    expected = {(kind, path) for path in paths for kind in ("created", "deleted")}
    for _ in range(2):
        assert oldest(node) == "0" * 16
        found, size = told()
        assert expected <= set(found)
        assert size >= 161 * len(value)
        restart(node)


@pytest.mark.timing
@pytest.mark.parametrize("is_hard", [False, True])
@pytest.mark.parametrize("wait", ["", "?wait=20s"])
def test_a_client_that_disconnects_before_the_answer_holds_no_lock(make_ensemble, is_hard, wait):
    ensemble = make_ensemble().wait_sessions()
    node, *others = ensemble.followers()[:1] + [
        member for member in ensemble if member is not ensemble.followers()[0]
    ]
    node.http.put(znode("/locks/l", parents=True)).expect(201)
    token = session(node)
    began = time.monotonic()
    entry = node.http.post("/v1/locks/locks/l", {}, Aviary_Session=token).expect(201).json
    node.http.delete(f"/v1/locks/locks/l/{entry['token']}", Aviary_Session=token).expect(204)
    usual = time.monotonic() - began
    request = (
        f"POST /v1/locks/locks/l{wait} HTTP/1.1\r\nHost: localhost\r\n"
        f"Aviary-Session: {token}\r\nContent-Length: 0\r\n\r\n"
    )

    def entries():
        with node.client() as client:
            contention = client.get("/v1/locks/locks/l").expect(200).json
        return contention["holders"] + contention["queue"]

    def changes():
        target = "/v1/events?path=/locks/l&scope=children&since=oldest"
        return len(node.http.get(target).expect(200).json["events"])

    for _ in range(400):
        before = changes()
        connection = socket.create_connection(("127.0.0.1", node.seat.http))
        if is_hard:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.sendall(request.encode())
        # Somewhere on its way it cannot be confirmed any more.
        time.sleep(random.uniform(0, usual))
        for other in others:
            other.process.pause()
        connection.settimeout(0.1)
        try:
            is_told = connection.recv(65536) != b""
        except TimeoutError:
            is_told = False
        connection.close()
        for other in others:
            other.process.resume()
        ensemble.wait_ready()
        # Behind it, so that it has been confirmed.
        with node.client() as client:
            client.put(znode("/behind")).expect(200, 201)
        if is_told:
            for own in entries():
                address = f"/v1/locks/locks/l/{own['token']}"
                node.http.delete(address, Aviary_Session=token).expect(204)
            continue
        eventually(lambda: not entries(), "nobody holds, though the session lives", 5)
        if changes() > before:
            return
    raise AssertionError("no entry was made for a client that was not told")


@pytest.mark.timing
def test_whoever_leaves_a_long_queue_wakes_one(node):
    """The work of a release grows with the queue, not with its square."""
    count = 1_500
    holder = session(node)
    entry = node.http.post("/v1/locks/l", {}, Aviary_Session=holder).expect(201).json
    waiting = []
    for _ in range(count):
        token = session(node, "40s")
        connection = socket.create_connection(("127.0.0.1", node.seat.http))
        connection.sendall(
            f"POST /v1/locks/l?wait=60s HTTP/1.1\r\nHost: localhost\r\n"
            f"Aviary-Session: {token}\r\nContent-Length: 0\r\n\r\n".encode()
        )
        waiting.append(connection)
    wait_held(node, count, timeout=90)
    before = node.process.cpu_seconds()
    node.http.delete(f"/v1/locks/l/{entry['token']}", Aviary_Session=holder).expect(204)
    assert waiting[0].recv(1_000).startswith(b"HTTP/1.1 201 ")
    # Everybody who was woken has looked by then.
    for _ in range(20):
        node.http.get(znode("/")).expect(200)
        time.sleep(0.02)
    used = node.process.cpu_seconds() - before
    print(f"{used:.2f} s of CPU")
    assert used < 0.3
    for connection in waiting:
        connection.close()


@pytest.mark.timing
def test_a_stream_reads_a_long_transaction_in_linear_time(node):
    node.http.put(znode("/a")).expect(201)
    count = 20_000
    operations = [{"op": "create", "path": f"/a/{number}"} for number in range(count)]
    with node.client(timeout=60) as client:
        client.post("/v1/transactions", {"operations": operations}).expect(200)
    before = node.process.cpu_seconds()
    with Stream(node, "/v1/events?path=/a&scope=subtree&since=oldest", timeout=60) as stream:
        created = (m.data["path"] for m in stream.messages() if m.name == "created")
        assert [next(created) for _ in range(count + 1)][-1] == f"/a/{count - 1}"
    used = node.process.cpu_seconds() - before
    print(f"{used:.2f} s of CPU")
    assert used < 1


def cost(node, request):
    """Its answer, and how long the node computed for it."""
    before = node.process.cpu_seconds()
    with node.client(timeout=120) as client:
        answer = request(client)
    return answer, node.process.cpu_seconds() - before


@pytest.mark.timing
def test_no_request_costs_the_square_of_its_length(node):
    checks = [{"op": "check", "path": "/"}] * 40_000 + [{"op": "check", "path": "/missing"}]
    answer, used = cost(node, lambda c: c.post("/v1/transactions", {"operations": checks}))
    answer.expect(404, 409, 412, 424)
    assert used < 2
    entries = [{"scheme": "digest", "id": f"u{n}:x", "perms": ["read"]} for n in range(999)]
    node.http.put(znode("/a")).expect(201)
    world = {"scheme": "world", "id": "anyone", "perms": ["read", "write", "create", "delete"]}
    answer, used = cost(node, lambda c: c.put(acl("/a"), [*entries, world]))
    answer.expect(200)
    assert used < 0.1
    node.http.put(acl("/a"), [*entries, world, world | {"perms": ["read"]}]).problem(400, "bad-acl")
    mixed = [{"op": op, "path": "/a"} for _ in range(10_000) for op in ("check", "set")]
    answer, used = cost(node, lambda c: c.post("/v1/transactions", {"operations": mixed}))
    answer.expect(200)
    assert used < 2
    answer, used = cost(node, lambda c: c.get("/v1/events?path=/a&limit=10000&since=oldest"))
    assert len(answer.expect(200).json["events"]) > 10_000
    assert used < 2
    reads = [{"op": "get", "path": "/a"}] * 5_000
    answer, used = cost(node, lambda c: c.post("/v1/reads", {"operations": reads}))
    answer.expect(200)
    assert used < 2
    text = "count=1," * 100_000 + "x"
    stats = "/zookeeper/quota/a/zookeeper_stats"
    node.http.put(znode("/zookeeper/quota/a/zookeeper_limits", parents=True), b"count=5").expect(201)
    node.http.put(znode(stats), text).expect(200, 201)
    sets = [{"op": "set", "path": "/a", "text": "x"}] * 500
    answer, used = cost(node, lambda c: c.post("/v1/transactions", {"operations": sets}))
    answer.expect(200)
    assert used < 2
    entries = "".join(f'{{"path":"/x__lock__{n:010}"}}\n' for n in range(15_000))
    answer, used = cost(node, lambda c: c.put("/v1/tree/l", '{"path":"/"}\n' + entries))
    answer.expect(200)
    assert used < 2
    answer, used = cost(node, lambda c: c.get("/v1/locks/l"))
    # No more are listed.
    assert len(answer.expect(200).json["queue"]) == 9_999
    assert used < 1
    count = "/zookeeper/quota/zookeeper_stats"
    counts = [{"op": op, "path": count} for _ in range(400) for op in ("create", "delete")]
    answer, used = cost(node, lambda c: c.post("/v1/transactions", {"operations": counts}))
    assert answer.json["code"] == "throttled"
    assert used < 1


def test_a_client_refused_because_of_too_many_waits_is_not_queued(make_ensemble):
    node = make_ensemble(ALONE, settings={"http.waits.max": 1}).wait_sessions()[1]
    one, two = session(node), session(node)
    node.http.post("/v1/locks/l", {}, Aviary_Session=one).expect(201)
    with Held(node, "/v1/znodes/l?wait=30s&until=deleted"):
        wait_held(node, 1)
        node.http.post("/v1/locks/l?wait=20s", {}, Aviary_Session=two).problem(429, "busy")
        eventually(
            lambda: not node.http.get("/v1/locks/l").json["queue"], "it has no place in the queue"
        )


@pytest.mark.timing
def test_long_reads_do_not_end_a_leader(make_ensemble):
    settings = {"tickTime": 500, "initLimit": 10, "syncLimit": 4}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    leader, other = ensemble.leader(), ensemble.followers()[0]
    epoch = leader.http.get("/v1/node").json["epoch"]
    leader.http.put(znode("/large"), b"\x01" * 200_000).expect(201)
    body = json.dumps({"operations": [{"op": "get", "path": "/large"}] * 16})
    request = (
        "POST /v1/reads?consistency=linearizable HTTP/1.1\r\nHost: localhost\r\n"
        f"Content-Length: {len(body)}\r\n\r\n{body}"
    )
    clients = []
    for _ in range(200):
        clients.append(socket.create_connection(("127.0.0.1", leader.seat.http)))
        clients[-1].sendall(request.encode())
    for number in range(10):
        with other.client(timeout=15) as client:
            client.put(znode("/small"), str(number)).expect(200, 201)
        time.sleep(0.5)
    for client in clients:
        client.close()
    assert ensemble.leader() is leader
    assert leader.http.get("/v1/node").json["epoch"] == epoch


def test_a_configuration_shared_with_zookeeper_servers_starts_with_one_warning(make_ensemble):
    node = make_ensemble(ALONE, settings={"maxClientCnxns": 60}, start=False)[1]
    node.configure({"clientPort": node.seat.client})
    node.start().wait_ready()
    warnings = [line for line in node.process.output().splitlines() if "warning" in line]
    assert len(warnings) == 1, warnings
    assert f"clientPort: listening only on 127.0.0.1:{node.seat.client}" in warnings[0]
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.2", node.seat.client))


def test_no_header_is_slow_because_of_combining_marks(make_ensemble):
    """Swift needs 0.1 s to compare such a text, on the thread that serves all clients."""
    member = make_ensemble(["aviary"])[1]
    code = "".join(file.read_text() for file in (ROOT / "Sources").rglob("*.swift"))
    names = set(re.findall(r'"([A-Z][a-z]+(?:-[A-Z][A-Za-z]*)*)"', code)) - {"Content-Length", "Cookie"}
    assert {"Aviary-Peer", "Idempotency-Key", "Accept"} <= names
    marks = ("a" + "\u0344" * 3_500 + "\u0316" * 3_500).encode()

    def cost(name, value):
        before = member.process.cpu_seconds()
        for method in ("GET", "PUT") * 4:
            with member.client() as client:
                client.request(method, "/v1/znodes/a", headers={name: value})
        return member.process.cpu_seconds() - before

    assert [name for name in sorted(names) if cost(name, marks) > 0.25 + cost(name, b"a" * len(marks))] == []
