"""Small requests must not cost a node much memory, or much time on a thread that others need."""

import contextlib
import http.client
import json
import os
import resource
import shutil
import socket
import struct
import time
from pathlib import Path

import pytest
from harness.access import basic
from harness.client import children, znode
from harness.waiting import eventually

pytestmark = pytest.mark.long

MIB = 1 << 20


@pytest.fixture
def node(make_ensemble):
    return make_ensemble(("aviary",)).wait_sessions()[1]


def create(node, *paths, **members):
    operations = [{"op": "create", "path": path, **members} for path in paths]
    return node.http.post("/v1/transactions", {"operations": operations}).expect(200)


def send(node, request):
    connection = socket.create_connection(("127.0.0.1", node.seat.http), timeout=120)
    connection.sendall(request.encode())
    return connection


def message(method, target, headers="", body=""):
    head = f"{method} {target} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n"
    return f"{head}{headers}\r\n{body}"


def status(connection):
    """The status of the answer; None if there is none. Closes the connection."""
    with connection:
        line = connection.recv(12)
    return int(line[9:]) if line else None


def test_recursive_deletes_with_long_paths_share_a_limit(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    long = "/d/" + "n" * 20_000
    create(follower, "/d", long, *(f"{long}/{number}" for number in range(95)))
    before = follower.process.peak_memory_bytes()
    leader.process.pause()
    try:
        waiting = [send(follower, message("DELETE", "/v1/znodes/d?recursive")) for _ in range(200)]
        assert status(waiting.pop()) == 429
    finally:
        leader.process.resume()
    assert [status(connection) for connection in waiting].count(204) == 1
    assert follower.process.peak_memory_bytes() - before < 200 * MIB


def test_a_dry_run_does_not_list_all_znodes_below_a_long_name(node):
    long = "/d/" + "n" * 500_000
    create(node, "/d", long)
    for number in range(20):
        create(node, f"{long}/{number}")
    plan = node.http.put("/v1/tree/d?dryRun&prune", b'{"path":"/"}').expect(200).json
    assert (plan["counts"]["delete"], len(plan["delete"]), plan["truncated"]) == (21, 8, True)


def test_reads_of_the_past_do_not_copy_the_tree_while_they_wait(node):
    at = node.http.put(znode("/t")).zxid
    for start in range(0, 100_000, 20_000):
        create(node, *(f"/t/{number}" for number in range(start, start + 20_000)))
    node.http.get(children("/t", at=at, limit=1)).expect(200)
    everywhere = [{"op": "set", "path": f"/t/{number}"} for number in range(0, 100_000, 130)]
    before, waiting = node.process.peak_memory_bytes(), []
    for _ in range(60):
        waiting.append(send(node, message("GET", children("/t", at=at, limit=1))))
        node.http.post("/v1/transactions", {"operations": everywhere}).expect(200)
    assert node.process.peak_memory_bytes() - before < 200 * MIB
    for connection in waiting:
        connection.close()


def thread_seconds(node, prefix):
    """The CPU time of the threads whose names begin with `prefix`."""
    seconds = []
    for task in Path(f"/proc/{node.process.pid}/task").iterdir():
        # Other threads may end at any time.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, _, rest = (task / "stat").read_text().partition(") ")
            if f"({prefix}" in name:
                seconds.append(sum(map(int, rest.split()[11:13])) / 100)
    assert seconds, f"there is no thread {prefix}"
    return sum(seconds)


def http_thread_seconds(node):
    return thread_seconds(node, "aviary-http")


@pytest.mark.timing
def test_reads_that_one_write_releases_leave_the_replicas_thread_free(node):
    node.http.put(znode("/value"), os.urandom(60_000)).expect(201)
    eventually(lambda: node.http.get(children("/aviary/nodes")).json["children"], "it is at rest")
    next_zxid = int(node.http.put(znode("/a")).expect(201).zxid, 16) + 1
    headers = f"Aviary-Min-Zxid: {next_zxid:016x}\r\nAccept-Encoding: gzip\r\n"
    before = thread_seconds(node, "NIO-ELT")
    waiting = [send(node, message("GET", znode("/value"), headers)) for _ in range(700)]
    eventually(lambda: node.view()["queues"]["requestsWaiting"] >= 700, "all have arrived")
    node.http.put(znode("/a")).expect(200)
    assert 200 in [status(connection) for connection in waiting]
    assert thread_seconds(node, "NIO-ELT") - before < 0.3


@pytest.mark.timing
def test_streams_that_search_a_large_transaction_do_not_delay_other_waits(node):
    create(node, "/a", "/0")
    target = "/v1/events?" + "&".join(f"path=/{number}" for number in range(8))
    request = message("GET", target, "Accept: text/event-stream\r\n")
    streams = [send(node, request) for _ in range(700)]
    other = send(node, message("GET", "/v1/events?path=/other&wait=50s"))
    eventually(lambda: len(node.http.get("/v1/watchers").json["watchers"]) == 701, "all wait")
    operations = [{"op": "set", "path": "/a"}] * 50_000 + [{"op": "set", "path": "/0"}]
    before = node.process.cpu_seconds()
    node.http.post("/v1/transactions", {"operations": operations}).expect(200)
    create(node, "/other")
    assert status(other) == 200
    assert node.process.cpu_seconds() - before < 3
    for connection in streams:
        connection.close()


@pytest.mark.timing
def test_large_acls_are_not_checked_on_the_thread_that_serves_all_clients(node):
    for number in range(100):
        entries = [
            {"scheme": "ip", "id": f"1:2:3::{number:x}:{entry:x}", "perms": ["read"]}
            for entry in range(1_000)
        ]
        create(node, f"/{number}", acl=entries)
    reads = {"operations": [{"op": "get", "path": f"/{number}"} for number in range(100)]}
    before = http_thread_seconds(node)
    for _ in range(30):
        node.http.post("/v1/reads", reads).expect(200)
    assert http_thread_seconds(node) - before < 0.3


def test_a_start_keeps_neither_a_long_log_nor_its_history_in_memory(make_ensemble):
    ensemble = make_ensemble(("aviary",), settings={"snapSizeLimitInKb": 0})
    node = ensemble.wait_sessions()[1]
    zxids = []
    for number in range(400):
        answer = node.http.put(znode("/v"), f"{number:04}" * 250_000).expect(200, 201)
        zxids.append(answer.json["zxid"])
    node.kill()
    shutil.rmtree(node.data / "aviary-history")
    node.start().wait_ready(120)
    assert node.process.peak_memory_bytes() < 300 * MIB
    for number in (0, 399):
        answer = node.http.get(znode("/v", raw=True, at=zxids[number])).expect(200)
        assert answer.body == b"%04d" % number * 250_000


@pytest.mark.parametrize("accept", ["application/json", "text/event-stream"])
def test_waiting_clients_do_not_each_keep_a_copy_of_a_long_path(node, accept):
    long = "/e/" + "n" * 900_000
    create(node, "/e", long)
    target = "/v1/events?path=/e&scope=subtree&types=children,changed&include=value&wait=50s"
    waiting = [send(node, message("GET", target, f"Accept: {accept}\r\n")) for _ in range(900)]
    eventually(lambda: len(node.http.get("/v1/watchers").json["watchers"]) == 900, "all wait")
    before = node.process.peak_memory_bytes()
    operations = [
        {"op": "create", "path": long + "/a"},
        {"op": "set", "path": "/e", "text": "\1" * 250_000},
    ]
    with node.client(timeout=120) as writer:
        writer.post("/v1/transactions", {"operations": operations}).expect(200)
    for connection in waiting:
        with connection:
            received = b""
            while len(received) < 2_000 and (piece := connection.recv(2_000)):
                received += piece
                if b"overloaded" in received or b"bye" in received:
                    break
    assert node.process.peak_memory_bytes() - before < 450 * MIB


def test_the_list_of_sessions_has_a_limit_in_bytes(node):
    long = "/" + "n" * 1_000_000
    create(node, long)
    paths = [f"{long}/{number}" for number in range(20)] + ["/short"]
    for path in paths:
        session = node.http.post("/v1/sessions", {"timeout": "300s"}).expect(201).json
        body = {"operations": [{"op": "create", "path": path, "mode": "ephemeral"}]}
        node.http.post("/v1/transactions", body, Aviary_Session=session["token"]).expect(200)
    sessions = node.http.get("/v1/sessions").expect(200).json["sessions"]
    omitted = [session["id"] for session in sessions if session.get("ephemeralsOmitted")]
    assert len(omitted) == 4 and ["/short"] in [session["ephemerals"] for session in sessions]
    assert node.http.get(f"/v1/sessions/{omitted[0]}").expect(200).json["ephemerals"][0] in paths


def test_a_page_of_the_history_has_a_limit_in_bytes(node):
    long = "/h/" + "n" * 1_000_000
    create(node, "/h", long)
    for _ in range(10):
        change = {"op": "set", "path": long, "text": ""}
        node.http.post("/v1/transactions", {"operations": [change]}).expect(200)
    target = "/v1/history?path=/h&scope=children"
    first = node.http.get(target).expect(200).json
    second = node.http.get(f"{target}&cursor={first['next']}").expect(200).json
    assert [len(page["transactions"]) for page in (first, second)] == [9, 2]


def test_a_page_of_earlier_children_has_a_limit_in_bytes(node):
    node.http.put(znode("/p")).expect(201)
    for number in range(30):
        at = create(node, f"/p/{number:02}" + "n" * 1_000_000).zxid
    page = node.http.get(children("/p", at=at, limit=1000)).expect(200).json
    assert len(page["children"]) == 17 and page["next"]


def test_a_lock_is_not_held_if_there_was_no_memory_for_the_answer(node):
    session = node.http.post("/v1/sessions", {"timeout": "40s"}).json["token"]
    lock = "/v1/locks/" + "x" * 7_900
    headers = f"Aviary-Session: {session}\r\nRequest-Id: {'r' * 128}\r\n"
    headers += "".join(f"X{number}: y\r\n" for number in range(94))
    headers += f"Pad: {'p' * (16_350 - len(message('POST', lock, headers)))}\r\n"
    # The second request uses up the memory that libmicrohttpd has for the connection.
    second = message("PUT", "/v1/znodes/a", body="x" * 9_000)
    answer = status(send(node, message("POST", lock + "?wait=1", headers) + second))
    expected = 1 if answer == 201 else 0
    eventually(
        lambda: len(node.http.get(lock).json.get("holders", [])) == expected,
        f"there are {expected} holders after the answer {answer}",
        5,
    )


def test_acls_count_for_the_size_of_a_write(make_ensemble):
    # The paused leader must stay the leader, although a busy machine needs long for the requests.
    ensemble = make_ensemble(settings={"syncLimit": 30, "cluster.silenceLimit": "60s"})
    ensemble.wait_sessions()
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    entry = '{"op":"create","path":"/none/%d","acl":[{"scheme":"auth","id":"","perms":["read"]}]}'
    body = '{"operations":[' + ",".join(entry % number for number in range(60)) + "]}"
    user = "".join(f"{name}: {value}\r\n" for name, value in basic("u" * 11_000, "p").items())
    before = follower.process.peak_memory_bytes()
    leader.process.pause()
    try:
        request = message("POST", "/v1/transactions", user, body)
        waiting = [send(follower, request) for _ in range(400)]
        assert status(waiting.pop()) == 429
    finally:
        leader.process.resume()
    assert follower.process.peak_memory_bytes() - before < 150 * MIB
    for connection in waiting:
        connection.close()


def test_only_a_few_deletions_in_steps_run_at_once(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    leader, follower = ensemble.leader(), ensemble.followers()[0]
    long = "/d/" + "n" * 20_000
    create(follower, "/d", long, *(f"{long}/{number}" for number in range(50)))
    before = follower.process.peak_memory_bytes()
    leader.process.pause()
    try:
        request = message("DELETE", "/v1/znodes/d?recursive&atomic=false")
        waiting = [send(follower, request) for _ in range(500)]
        assert status(waiting.pop()) == 429
    finally:
        leader.process.resume()
    assert follower.process.peak_memory_bytes() - before < 150 * MIB
    for connection in waiting:
        connection.close()


def test_requests_count_after_their_clients_have_left(make_ensemble):
    settings = {"http.memory.max": "32MiB", "http.request.timeout": "15s"}
    node = make_ensemble(("aviary",), settings).wait_sessions()[1]
    session = node.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    target = "/v1/znodes/" + "n" * 15_000
    for _ in range(200):
        with send(node, message("GET", target, "Aviary-Min-Zxid: 0000000100ffffff\r\n")) as leaving:
            node.http.get("/livez").expect(200)
            leaving.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    node.http.get(target).problem(429, "busy")
    node.http.put(znode("/small"), "x").expect(201)
    keepalive = f"/v1/sessions/{session['id']}/keepalive"
    node.http.post(keepalive, Aviary_Session=session["token"]).expect(200)
    eventually(lambda: node.http.get(target).status == 404, "there is room again")


def test_closed_streams_free_their_connections_beside_an_idle_one(node):
    node.http.get(znode("/")).expect(200)
    descriptors = Path(f"/proc/{node.process.pid}/fd")
    before = len(list(descriptors.iterdir()))
    for _ in range(40):
        assert status(send(node, message("GET", "/v1/events?path=/q", "Accept: text/event-stream\r\n"))) == 200
    eventually(lambda: len(list(descriptors.iterdir())) < before + 10, "they are closed", timeout=8)


def test_streams_that_leave_the_library_keep_one_descriptor_beside_an_idle_connection(node):
    def descriptors():
        return os.listdir(f"/proc/{node.process.pid}/fd")

    with contextlib.ExitStack() as connections:
        connections.enter_context(send(node, message("GET", "/livez"))).recv(1)
        before = descriptors()
        request = message("GET", "/v1/events?path=/q", "Accept: text/event-stream\r\n")
        for _ in range(40):
            connections.enter_context(send(node, request)).recv(1)
        # Nothing shows that a stream has left. It leaves at its second or third inspection, and
        # there is one each second.
        time.sleep(4)
        eventually(lambda: len(descriptors()) < len(before) + 50, "the old ones are closed", 8)


def test_a_node_outlives_a_moment_without_a_free_descriptor(node):
    with send(node, message("GET", "/livez")) as connection:
        assert connection.recv(4_096).startswith(b"HTTP/1.1 200")
        limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        connection.sendall(message("POST", "/v1/snapshots").encode())
        # This is the duration of the fault, not a wait.
        time.sleep(1)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)
        assert connection.recv(4_096).startswith(b"HTTP/1.1 201")


def test_a_busy_node_outlives_a_moment_without_a_free_descriptor(node):
    if "libdispatch.so" in Path(f"/proc/{node.process.pid}/maps").read_text():
        pytest.skip("this needs the executable of `make release`, which contains libdispatch")
    create(node, *(f"/{number}" for number in range(3_000)))
    with contextlib.ExitStack() as stack:
        address = ("127.0.0.1", node.seat.http)
        clients = [http.client.HTTPConnection(*address, timeout=60) for _ in range(30)]

        def export_with_each_client():
            for client in clients:
                client.request("GET", "/v1/tree/")
            for client in clients:
                response = client.getresponse()
                assert (response.status, b"2999" in response.read()) == (200, True)

        for client in clients:
            stack.callback(client.close)
        export_with_each_client()
        limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        # This is the duration of the fault. libdispatch looks at its threads once a second.
        end = time.monotonic() + 4
        while time.monotonic() < end:
            export_with_each_client()
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)


def test_closed_streams_leave_no_work_in_the_queue(node):
    since = node.http.put(znode("/h")).zxid
    node.http.post("/v1/transactions", {"operations": [{"op": "set", "path": "/h"}] * 40_000}).expect(200)
    lines = "Accept: application/x-ndjson\r\n"
    target = f"/v1/events?since={since}&scope=subtree&path=/h&types=acl"

    def catch_up():
        before = node.process.cpu_seconds()
        node.http.get(target, Accept="application/x-ndjson").expect(200)
        return node.process.cpu_seconds() - before

    one = sum(catch_up() for _ in range(10)) / 10
    waiting = [send(node, message("GET", target, lines)) for _ in range(600)]
    assert {status(connection) for connection in waiting} == {200}
    assert catch_up() < 0.3 + 100 * one


def test_an_import_in_tiny_chunks_needs_little_memory(node):
    before = node.process.peak_memory_bytes()
    head = "PUT /v1/tree/x HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    assert status(send(node, head + "1\r\n \r\n" * 600_000 + "0\r\n\r\n")) in (200, 400)
    assert node.process.peak_memory_bytes() - before < 30 * MIB


@pytest.mark.parametrize("kind", ["export", "snapshot"])
def test_only_a_few_downloads_run_at_once(node, kind):
    for number in range(12):
        node.http.put(znode(f"/{number}"), b"x" * 1_000_000).expect(201)
    small = "/v1/tree/0"
    large = "/v1/tree/"
    if kind == "snapshot":
        large = node.take_snapshot().headers["Location"]
    # Finished downloads do not count.
    for _ in range(40):
        node.http.get(large if kind == "snapshot" else small).expect(200)
    with contextlib.ExitStack() as connections:
        unread = [connections.enter_context(send(node, message("GET", large))) for _ in range(40)]
        statuses = [int(each.recv(12)[9:]) for each in unread]
        assert set(statuses) == {200, 429} and statuses.count(200) <= 32
    eventually(lambda: node.http.get(small).status == 200, "the closed ones do not count")


def test_outcomes_from_the_disk_do_not_wait_in_memory(node):
    many = [{"op": "set", "path": "/"}] * 40_000
    first = node.http.post("/v1/transactions", {"operations": many}, Idempotency_Key="many").expect(200)
    for key in ("one", "two"):
        for number in range(9):
            node.http.put(znode(f"/{number}"), b"x" * 1_000_000).expect(201)
        deletes = [{"op": "delete", "path": f"/{number}"} for number in range(9)]
        node.http.post("/v1/transactions", {"operations": deletes}, Idempotency_Key=key).expect(200)
    for _ in range(40):
        node.http.put(znode("/later"), b"x" * 1_000_000).expect(200, 201)
    assert node.http.get("/v1/outcomes/many").json["response"]["body"] == first.json
    before = node.process.peak_memory_bytes()
    for key in ["many"] * 60 + ["one", "two"] * 60:
        send(node, message("GET", f"/v1/outcomes/{key}")).close()
    assert len(node.http.get("/v1/outcomes/two").json["response"]["body"]["results"]) == 9
    assert node.process.peak_memory_bytes() - before < 150 * MIB


def test_answers_in_a_queue_do_not_keep_what_their_transactions_deleted(node):
    node.http.put(znode("/large"), b"\1" * 1_000_000).expect(201)
    read = message("POST", "/v1/reads", body=json.dumps({"operations": [{"op": "get", "path": "/large"}] * 3}))
    deletes = json.dumps({"operations": [{"op": "delete", "path": f"/{number}"} for number in range(20)]})

    def churn(rounds):
        for _ in range(rounds):
            for number in range(20):
                node.http.put(znode(f"/{number}"), b"x" * 1_000_000).expect(201)
            with send(node, message("POST", "/v1/transactions", body=deletes + " " * 70_000)):
                eventually(lambda: "19" not in node.http.get(children("/")).json["children"], "they are deleted")
        return node.process.peak_memory_bytes()

    before = churn(8)
    # These keep the queue busy in which the answers to long transactions wait.
    for _ in range(400):
        send(node, read).close()
    assert churn(15) - before < 150 * MIB


def new_session(node):
    return node.http.post("/v1/sessions", {"timeout": "1h"}).expect(201).json["token"]


@pytest.mark.timing
def test_a_request_for_a_lock_does_not_build_the_paths_of_its_sessions_ephemerals(node):
    own, deep = {"Aviary_Session": new_session(node)}, ""
    for _ in range(8):
        deep += "/a" * 250
        node.http.put(znode(deep, parents=True)).expect(201)
    node.http.post("/v1/locks/lock", **own).expect(201)
    create(node, *(f"/lock/{number}" for number in range(495)))
    operations = [{"op": "create", "path": f"{deep}/{n}", "mode": "ephemeral"} for n in range(490)]
    node.http.post("/v1/transactions", {"operations": operations}, **own).expect(200)
    before = http_thread_seconds(node)
    for _ in range(100):
        node.http.post("/v1/locks/lock", **own).expect(201)
    assert http_thread_seconds(node) - before < 0.4


@pytest.mark.timing
def test_new_znodes_look_for_an_acl_only_up_to_their_nearest_ancestor(node):
    deep = ""
    for _ in range(8):
        deep += "/a" * 250
        node.http.put(znode(deep, parents=True)).expect(201)
    before = node.process.cpu_seconds()
    operations = [{"op": "create", "path": f"{deep}/{n}"} for n in range(490)]
    node.http.post("/v1/transactions", {"operations": operations}).expect(200)
    assert node.process.cpu_seconds() - before < 1


def share_an_entry(node, count):
    """Lets many requests of one session wait for `/lock`. Returns their connections."""
    session = new_session(node)
    name = node.http.post("/v1/locks/lock", Aviary_Session=session).expect(202).json["token"]
    request = message("POST", "/v1/locks/lock?wait=60s", f"Aviary-Session: {session}\r\n")
    waiting = []
    for number in range(1, count + 1):
        waiting.append(send(node, request))
        eventually(lambda: versions(node, name)[0] == number, "it has joined", pause=0.001)
    return name, waiting


def versions(node, name):
    stat = node.http.get(znode(f"/lock/{name}")).json["stat"]
    return stat["version"], stat["aversion"]


def test_each_abandoned_wait_for_a_lock_costs_one_write(node):
    node.http.post("/v1/locks/lock", Aviary_Session=new_session(node)).expect(201)
    name, waiting = share_an_entry(node, 200)
    before = int(node.http.get("/livez").zxid, 16)
    for connection in waiting:
        connection.close()
    eventually(lambda: versions(node, name) == (200, 200), "all have withdrawn")
    assert int(node.http.get("/livez").zxid, 16) - before == 200


@pytest.mark.timing
def test_waiters_of_a_crowded_lock_do_not_delay_other_waits(node):
    ahead = [node.http.post("/v1/locks/lock", Aviary_Session=new_session(node)) for _ in range(2)]
    _, waiting = share_an_entry(node, 200)
    for start in range(0, 100_000, 25_000):
        create(node, *(f"/lock/{number}" for number in range(start, start + 25_000)))
    other = send(node, message("GET", "/v1/events?path=/other&wait=50s"))
    eventually(lambda: len(node.http.get("/v1/watchers").json["watchers"]) == 201, "all wait")
    before = node.process.cpu_seconds()
    node.http.delete(ahead[1].headers["Location"]).expect(204)
    create(node, "/other")
    assert status(other) == 200
    assert node.process.cpu_seconds() - before < 0.5
    for connection in waiting:
        connection.close()


def test_earlier_children_do_not_each_keep_a_copy_of_their_acl(make_ensemble):
    ensemble = make_ensemble(("aviary",))
    node = ensemble[1]
    acl = [{"scheme": "world", "id": "anyone", "perms": ["read", "write"]}]
    acl += [{"scheme": "digest", "id": f"u{n:04}:0123456789", "perms": ["read"]} for n in range(999)]
    create(node, "/p")
    for start in range(0, 1_500, 50):
        at = create(node, *(f"/p/{n}" for n in range(start, start + 50)), acl=acl).zxid
    for number in range(1_500):
        node.http.put(znode(f"/p/{number}"), "x").expect(200)
    node.take_snapshot()
    # After a restart, the history is only on the disk.
    node.stop()
    before = node.start().wait_ready().process.peak_memory_bytes()
    node.http.get(children("/p", at=at, include="stat", limit=10_000)).expect(200)
    assert node.process.peak_memory_bytes() - before < 70 * MIB


def test_a_page_of_earlier_children_does_not_need_all_their_names(node):
    create(node, "/p")
    paths = [f"/p/{number:03}" + "x" * 500_000 for number in reversed(range(280))]
    for path in paths:
        then = create(node, path).zxid
    for path in paths:
        node.http.post("/v1/transactions", {"operations": [{"op": "delete", "path": path}]}).expect(200)
    node.stop()
    node.start().wait_ready()
    eventually(lambda: node.process.allocated_memory_bytes() < 40 * MIB, "the start's memory is returned", 60)
    before = node.process.reset_peak_memory()
    page = node.http.get(children("/p", at=then, limit=1)).expect(200).json
    assert page["children"] == [paths[-1].removeprefix("/p/")] and page["next"]
    assert node.process.peak_memory_bytes() - before < 90 * MIB


def unread(node, request):
    """A connection whose system takes only the beginning of the answer."""
    slow = socket.socket()
    slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1_024)
    slow.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 256)
    slow.connect(("127.0.0.1", node.seat.http))
    slow.sendall(request.encode())
    return slow


def test_unread_answers_below_128_kib_have_a_limit_too(make_ensemble):
    node = make_ensemble(("aviary",), settings={"http.memory.max": "32MiB"})[1]
    node.http.put(znode("/a"), b"x" * 128_000).expect(201)
    with contextlib.ExitStack() as stack:
        request = message("GET", znode("/a"))
        statuses = {stack.enter_context(unread(node, request)).recv(12) for _ in range(400)}
        assert statuses == {b"HTTP/1.1 200", b"HTTP/1.1 503"}
        node.http.get(znode("/")).expect(200)
        eventually(lambda: node.http.get(znode("/a")).status == 200, "slow readers are disconnected")


def test_a_short_answer_that_is_not_read_keeps_no_large_buffer(node):
    def reads(path, headers=""):
        operations = [{"op": "get", "path": path}] * 2_900
        return message("POST", "/v1/reads", headers, json.dumps({"operations": operations}))

    before = node.process.reset_peak_memory()
    with contextlib.ExitStack() as stack:
        for _ in range(150):
            # This answer fills a buffer, which the next one gets.
            assert status(send(node, reads("/" + "b" * 440, "Accept-Encoding: gzip\r\n"))) == 200
            assert stack.enter_context(unread(node, reads("/a"))).recv(12) == b"HTTP/1.1 200"
        assert node.process.peak_memory_bytes() - before < 100 * MIB


def test_a_body_that_is_only_announced_needs_little_memory(node):
    body = json.dumps({"operations": [{"op": "get", "path": "/"}]}).ljust(128 << 10)
    request = message("POST", "/v1/reads", body=body)
    before = node.process.reset_peak_memory()
    with contextlib.ExitStack() as stack:
        for _ in range(800):
            # This body fills a buffer, which the next one gets.
            assert status(send(node, request)) == 200
            stack.enter_context(send(node, request[: 1 - len(body)]))
        assert node.process.peak_memory_bytes() - before < 70 * MIB
