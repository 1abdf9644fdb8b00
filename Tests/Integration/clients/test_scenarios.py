"""All clients go through the same scenarios, side by side, on three nodes with TLS and tokens."""

import json
import signal
import threading
import time
import tomllib
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from harness import access, aviary, tls
from harness.client import znode
from harness.nginx import nginx
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

from .installed import VERSION, Driver, install, run

LOST = "lock-lost unknown"
ODD = "a b+c?d#e%2F;ü<i>"


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    return install(tmp_path_factory.mktemp("clients"))


@pytest.fixture
def ensemble(make_ensemble, tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    line = access.write_tokens(tmp_path / "token", app="write /app").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    ensemble = tls.secure(make_ensemble(start=False, settings={"tickTime": 1000}), authority)
    ensemble.start().wait_ready().wait_sessions()[1].http.put(znode("/app")).expect(201)
    yield ensemble
    ensemble.kill()


@pytest.fixture
def variables(ensemble, tmp_path):
    """The clients begin with the leader."""
    members = [ensemble.leader(), *ensemble.followers()]
    return aviary.environment() | {
        "AVIARY_ENDPOINTS": ", ".join(f"127.0.0.1:{each.seat.http}" for each in members),
        "AVIARY_KEEP_ORDER": "1",
        "AVIARY_TOKEN": access.token_of("app") + "\r\n",
        "AVIARY_CACERT": str(tmp_path / "tls/ca.pem"),
        "NODE_EXTRA_CA_CERTS": str(tmp_path / "tls/ca.pem"),
    }


@pytest.fixture
def clients(installed, variables):
    """Starts all clients. Gives each one with a folder of its own."""
    started = []

    def start(timeout=40, session=30, **more):
        new = [
            Driver(name, [*command, str(timeout), str(session)], variables | more)
            for name, command in installed[0].items()
        ]
        started.extend(new)
        return [(each, f"/app/{each.name}") for each in new]

    yield start
    for each in started:
        each.process.kill()
        each.process.wait()


def read(member, target):
    return eventually(
        lambda: member.http.get(target + "?consistency=linearizable").expect(200).json, target
    )


def test_the_versions_and_the_types_are_current(tmp_path):
    folder = aviary.ROOT / "clients"
    assert json.loads((folder / "javascript/package.json").read_text())["version"] == VERSION
    assert (
        tomllib.loads((folder / "python/pyproject.toml").read_text())["project"]["version"]
        == VERSION
    )
    run(folder, "tsc", "-p", "javascript", "--outDir", tmp_path)
    run(folder, "diff", "-r", "javascript/types", tmp_path)


def test_the_examples_follow_a_configuration(installed, ensemble, variables, tmp_path):
    for file in (aviary.ROOT / "examples").glob("**/[lm][ia]*.*"):
        assert (
            ".build" in file.parts
            or file.suffix == ".pyc"
            or len(file.read_text().splitlines()) <= 5
        )
    programs = [
        Process(f"example{n}", command, tmp_path / f"{n}.log", variables).start()
        for n, command in enumerate(installed[1])
    ]
    try:
        for color in ("blue", "green"):
            ensemble[1].http.put(znode("/app/color"), color).expect(200, 201)
            eventually(lambda color=color: all(color in each.output() for each in programs), color)
    finally:
        for program in programs:
            program.kill()
            print(program.output())


def test_reads_writes_and_documents(clients, ensemble):
    for client, top in clients():
        odd = f"{top}/{ODD}"
        assert client("get", odd).ends() == [None]
        assert client("children", top).ends() == [[]]
        client("set", odd, "grün\r\n").ends()
        assert client("children", top).ends() == [[ODD]]
        client("move", odd, f"{top}/b", "other").ends("precondition-failed not-applied")
        client("move", odd, f"{top}/b", "grün\r\n").ends()
        assert client("get", f"{top}/b").ends() == ["grün\r\n"]
        for value in ("grün\r\n".encode()[::-1], "grün\r\n".encode()):
            assert client("swap", f"{top}/b").ends("precondition-failed not-applied") == [
                f"{top}/b"
            ]
            assert (
                ensemble[1].http.get(znode(f"{top}/b", raw=True, consistency="linearizable")).body
                == value
            )
        for path in (f"{top}/b/..", f"{top}/", "", "app"):
            client("delete", path).ends("bad-path not-applied")
        live = client("live", odd)
        assert live.says() is None
        written = client("document", odd, '{"a":"x","db":{"pool":1}}', '{"a":null,"db":{"pool":2}}')
        assert written.ends() == [{"db": {"pool": 2}}]
        eventually(lambda live=live: live.values[-1] == {"db": {"pool": 2}}, live)
        client("delete", top).ends()
        eventually(lambda live=live: live.values[-1] is None, live)
        # A missing document is waited for, and not asked for again and again.
        eventually(
            lambda odd=odd: any(
                odd in each["paths"]
                for member in ensemble
                for each in member.http.get("/v1/watchers").json["watchers"]
            ),
            "it waits",
        )


def test_sessions_locks_and_elections(clients, ensemble):
    for client, top in clients():
        assert client("session", f"{top}/mine").ends() == [True]
        assert client("register", f"{top}/listed", 0).ends() == [True]
        assert client("children", top).ends() == [[]]
        queue = f"{top}/{ODD}"
        assert client("attempt", queue).ends() == [True]
        first = client("elect", queue, "first")
        fence = first.says()
        second = client("elect", queue, "second")
        client("attempt", queue).ends("held not-applied")
        client("set", f"{top}/x", "1", fence).ends()
        assert (client("leader", queue).ends(), second.values) == (["first"], [])
        ensemble.leader().http.delete("/v1/locks" + fence.replace(";", "/")).expect(204)
        assert first.ends(LOST) == [fence, False]
        client("set", f"{top}/x", "2", fence).ends("fence-lost not-applied")
        client("set", f"{top}/x", "3", second.says()).ends()


@pytest.mark.long
def test_many_short_locks_hold_up_nothing(clients):
    for client, top in clients():
        live = client("live", f"{top}/config")
        live.says()
        locks = [client("attempt", f"{top}/{number}") for number in range(30)]
        client("set", f"{top}/config/a", "1").ends()
        assert live.says(2) == {"a": 1}
        assert [lock.ends() for lock in locks] == [[True]] * 30


MISTAKES_IN_NODE = """
import { rejects } from 'node:assert'
import { Aviary } from 'aviary-client'
const aviary = new Aviary()
await aviary.lock('/app/lock', () => 1)
await rejects(aviary.set('/app/x'), TypeError)
await rejects(aviary.set('/app/x', '1', { version: 9 }), TypeError)
await rejects(aviary.putDocument('/app/x', Promise.resolve({})), TypeError)
await rejects(aviary.patchDocument('/app/x', { a: NaN }), TypeError)
"""
MISTAKES_IN_PYTHON = """
from aviary import Aviary
from pytest import raises
aviary = Aviary()
raises(TypeError, aviary.set, "/app/x", None)
raises(TypeError, aviary.set, "/app/x", "1", version=9)
never_left = aviary.register("/app/up")
never_left.__enter__()
"""


def test_mistakes_write_nothing_and_programs_end(installed, ensemble, variables):
    for name, code in (("node", MISTAKES_IN_NODE), ("blocking", MISTAKES_IN_PYTHON)):
        interpreter, driver = installed[0][name]
        program = Path(driver).with_stem("mistakes")
        program.write_text(code)
        run(program.parent, "timeout", "90", interpreter, program, **variables)
    assert "x" not in read(ensemble[1], "/v1/documents/app")


def test_wrong_credentials_are_reported(clients, tmp_path):
    other = str(tls.Authority(tmp_path / "other").ca)
    for code, path, more in (
        ("forbidden", "/other", {}),
        ("certificate", "/app", {"AVIARY_CACERT": other, "NODE_EXTRA_CA_CERTS": other}),
        ("unauthenticated", "/app", {"AVIARY_TOKEN": "0123456789abcdef" * 4}),
    ):
        for client, _ in clients(timeout=600, **more):
            for name, *words in (["live"], ["set", "x"], ["lock"], ["register", 1]):
                client(name, path, *words).ends(f"{code} not-applied")


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_node_fails(clients, ensemble, fault):
    leader, work = ensemble.leader(), []
    for client, top in clients():
        since = client("set", f"{top}/jobs", "").says()
        lock, live = client("lock", f"{top}/lock"), client("live", f"{top}/jobs")
        lock.says()
        work.append((client, top, lock, live, client("events", f"{top}/jobs", since)))
    writers = [client("append", f"{top}/jobs/j", 60) for client, top, *_ in work]
    writers[0].says(5)
    getattr(leader.process, fault)()
    for (client, top, lock, live, events), writer in zip(work, writers, strict=True):
        paths = writer.ends() + client("append", f"{top}/jobs/j", 1).ends()
        assert paths == [f"{top}/jobs/j{n:010}" for n in range(61)]
        events.says(61)
        assert events.values == paths
        eventually(lambda live=live: len(live.values[-1]) == 61, live, 60)
        assert live.values == sorted(live.values, key=len)
        client("set", f"{top}/x", "", lock.says()).ends()
        assert lock.end is None


def test_the_quorum_is_lost(clients, ensemble):
    all_clients = clients(timeout=5, session=18)
    lives = [client("live", f"{top}/config") for client, top in all_clients]
    locks = [client("lock", f"{top}/lock") for client, top in all_clients]
    for job in lives + locks:
        job.says()
    dead = [ensemble.leader(), ensemble.followers()[0]]
    for member in dead:
        member.kill()
    begin = time.monotonic()
    assert [lock.says(2) for lock in locks] == [False] * 4
    assert time.monotonic() - begin < 18, "the sessions could have expired"
    for write in [client("set", f"{top}/config/a", "lost") for client, top in all_clients]:
        write.ends("unavailable not-applied")
    ensemble.start(*(member.id for member in dead)).wait_ready()
    for (client, top), live, lock in zip(all_clients, lives, locks, strict=True):
        lock.ends(LOST)
        client("set", f"{top}/config/b", "new").ends()
        assert live.says(2) == {"b": "new"}


def test_the_session_expires(clients, ensemble):
    all_clients = clients(session=8)
    locks = [client("lock", f"{top}/lock") for client, top in all_clients]
    for job in locks + [
        client("register", f"/app/up/{client.name}", 999) for client, _ in all_clients
    ]:
        job.says()
    waiters = [client("lock", f"{top}/lock") for client, top in all_clients]
    for client, top in all_clients:
        eventually(lambda top=top: read(ensemble[1], f"/v1/locks{top}/lock")["queue"], "it queues")
        client.process.send_signal(signal.SIGSTOP)
    eventually(
        lambda: not any(read(ensemble[1], "/v1/documents/app")["up"]), "registrations expire"
    )
    eventually(
        lambda: "__lock__" not in str(read(ensemble[1], "/v1/documents/app")), "locks expire"
    )
    for (client, _), lock, waiter in zip(all_clients, locks, waiters, strict=True):
        client.process.send_signal(signal.SIGCONT)
        assert lock.ends(LOST)[1] is False
        waiter.says()
    for _ in range(2):
        eventually(
            lambda: len(read(ensemble[1], "/v1/documents/app/up")) == 4, "all are listed again"
        )
        ensemble[1].http.delete(znode("/app/up", recursive=True)).expect(204)


@contextmanager
def forgetful_proxy(member, context):
    """Passes each request on, but answers 502 to each write."""

    class Handler(BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            names = ("authorization", "idempotency-key", "content-type")
            headers = {name: value for name, value in self.headers.items() if name.lower() in names}
            member.tls = context
            with member.client() as client:
                client.request(self.command, self.path, body or None, headers)
            self.send_response(200 if self.command == "GET" else 502)
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_GET = do_POST = do_DELETE = forward

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_a_proxy_answers_502(clients, ensemble, variables, tmp_path):
    nodes = variables["AVIARY_ENDPOINTS"]
    with nginx(
        tmp_path / "nginx", f"location / {{ proxy_pass http://127.0.0.1:{free_port()}; }}"
    ) as proxy:
        for client, top in clients(AVIARY_ENDPOINTS=f"http://127.0.0.1:{proxy.seat.http},{nodes}"):
            assert client("get", top).ends() == [None]
    with forgetful_proxy(ensemble[2], tls.client_context(variables["AVIARY_CACERT"])) as proxy:
        for client, top in clients(AVIARY_ENDPOINTS=f"{proxy},{nodes}"):
            assert client("append", f"{top}/j", 1).ends() == [f"{top}/j0000000000"]
        for write in [
            client("append", f"{top}/j", 1)
            for client, top in clients(timeout=5, AVIARY_ENDPOINTS=proxy)
        ]:
            write.ends("unavailable unknown")
    assert [len(each) for each in read(ensemble[1], "/v1/documents/app").values()] == [2] * 4


def test_each_way_to_create_takes_an_acl(clients, ensemble):
    values = {"set": {"/base64": "/w=="}, "create": "ü", "patch": "1", "put": "", "register": "up"}
    for client, top in clients():
        client("protect", top).says()
        assert read(ensemble[1], "/v1/documents" + top) == values
        for name in values:
            assert read(ensemble[1], f"/v1/acl{top}/{name}")[0]["scheme"] == "ip"
