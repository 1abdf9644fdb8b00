"""Subtrees are exported, and brought to the state of an export or of a snapshot."""

import base64
import json
import random
import threading

import pytest
from harness.client import acl, children, tree, znode
from harness.waiting import eventually

OPEN = [
    {
        "scheme": "world",
        "id": "anyone",
        "perms": ["read", "write", "create", "delete", "admin"],
    }
]
READ_ONLY = [{"scheme": "world", "id": "anyone", "perms": ["read", "delete", "admin"]}]


def export(http, path="/", **query):
    """The lines of an export, by path."""
    answer = http.get(tree(path, **query)).expect(200)
    assert answer.headers["Content-Type"] == "application/x-ndjson"
    lines = [json.loads(line) for line in answer.body.splitlines()]
    assert lines[0].pop("znodes") == len(lines)
    found = {line.pop("path"): line for line in lines}
    assert len(found) == len(lines) and next(iter(found)) == "/"
    return found


def lines(state):
    return "\n".join(json.dumps({"path": path, **rest}) for path, rest in state.items())


def persistent(state):
    return {path: rest for path, rest in state.items() if rest["mode"] != "ephemeral"}


def fill(http, top="/app", seed=1, count=300):
    """Some of every mode, with values and access control lists of every kind."""
    chance = random.Random(seed)
    http.put(znode(top, parents=True), b"first").expect(200, 201)
    paths = [top]
    for number in range(count):
        path = f"{chance.choice(paths)}/{chance.choice(['n', 'ü', 'a b', '%2F'])}{number}"
        value = chance.choice([b"", b"text \n\"\x01", bytes(range(256)), "ä€".encode()])
        mode = chance.choice(
            [{}, {}, {"mode": "container"}, {"mode": "persistent-with-ttl", "ttl": "7d"}]
        )
        http.put(znode(path, **mode), value).expect(201)
        paths.append(path)
    for path in chance.sample(paths[1:], 20):
        http.put(acl(path), READ_ONLY).expect(200)


def snapshot(member):
    taken = member.take_snapshot()
    return member.http.get(taken.headers["Location"]).expect(200).body


BACK = {"onConflict": "replace", "prune": "true"}


class TestExports:
    def test_one_is_the_same_elsewhere_and_on_every_member(self, make_ensemble):
        first = make_ensemble()
        fill(first[1].http)
        zxid = first[1].http.get(znode("/app")).zxid
        state = export(first[1].http, "/app")
        assert len(state) == 301
        assert any("base64" in rest for rest in state.values())
        for member in first:
            member.http.get(znode("/app"), Aviary_Min_Zxid=zxid).expect(200)
            assert export(member.http, "/app") == state
        second = make_ensemble(["aviary"])[1].http
        body = first[1].http.get(tree("/app")).body
        done = second.put(tree("/copy"), body).expect(200).json
        assert done["created"] == 301
        assert export(second, "/copy") == state
        assert export(second)["/copy"] == state["/"]
        # And again there is nothing to do.
        again = second.put(tree("/copy", prune=True), body).expect(200).json
        assert [again[name] for name in ("created", "changed", "deleted", "acl")] == [0] * 4

    def test_depth_and_moments(self, make_ensemble):
        ensemble = make_ensemble()
        http = ensemble[1].http
        fill(http)
        state = export(http, "/app")
        moment = http.get(znode("/app")).zxid
        assert set(export(http, "/app", depth=0)) == {"/"}
        assert set(export(http, "/app", depth=1)) == {p for p in state if p.count("/") == 1}
        for path in list(state)[:0:-1]:
            if random.random() < 0.5:
                http.delete(znode("/app" + path)).expect(204, 409)
        http.put(znode("/app/new/below", parents=True), b"x").expect(201)
        assert export(http, "/app") != state
        for member in ensemble:
            assert export(member.http, "/app", at=moment) == state
        http.get(tree("/none")).problem(404, "no-node")
        http.get(tree("/app", at="0000ffff00000001")).problem(503, "node-behind")

    def test_ephemerals_are_told_and_not_brought_back(self, make_ensemble):
        http = make_ensemble(["aviary"])[1].http
        http.put(znode("/app")).expect(201)
        session = http.post("/v1/sessions", {"timeout": "30s"}).expect(201).json["token"]
        http.put(znode("/app/mine", mode="ephemeral"), b"1", Aviary_Session=session).expect(201)
        body = http.get(tree("/app")).body
        assert export(http, "/app")["/mine"]["mode"] == "ephemeral"
        done = http.put(tree("/copy"), body).expect(200).json
        assert done["created"] == 1 and done["kept"] == 1
        http.get(znode("/copy/mine")).problem(404, "no-node")
        # A live one stays, whatever the body says.
        http.put(tree("/app", **BACK), b'{"path":"/","text":"new"}').expect(200)
        assert http.get(znode("/app/mine", raw=True)).expect(200).body == b"1"


class TestSnapshots:
    def test_a_running_ensemble_goes_back_to_one(self, make_ensemble):
        ensemble = make_ensemble().wait_sessions()
        http = ensemble[1].http
        fill(http)
        http.put(znode("/zookeeper/quota/app/zookeeper_limits", parents=True), b"count=900").expect(
            201
        )
        http.put(znode("/zookeeper/quota/app/zookeeper_stats"), b"").expect(201)
        state = export(http)
        file = snapshot(ensemble[1])
        chance = random.Random(2)
        for path in [path for path in list(state)[:0:-1] if chance.random() < 0.5]:
            http.delete(znode(path, recursive=True)).expect(204, 404)
        http.put(znode("/app", parents=True), b"other").expect(200, 201)
        http.put(znode("/new/below", parents=True), b"new").expect(201)
        http.delete(znode("/zookeeper/quota/app", recursive=True)).expect(204)
        assert export(http) != state
        seen = http.get("/v1/events?path=/new").expect(200).json["next"]
        counters = {path: line.pop("counter", 0) for path, line in state.items()}

        # A dry run compares with the node's own state, which may be behind.
        ensemble.wait_equal()
        other = ensemble[2].http
        dry = other.put(tree("/", dryRun=True, **BACK), file).expect(200)
        assert {entry["path"] for entry in dry.json["delete"]} >= {"/new", "/new/below"}
        done = other.put(tree("/", **BACK), file, If_Match=dry.etag).expect(200).json
        for name, counted in [("create", "created"), ("change", "changed"), ("delete", "deleted")]:
            assert done[counted] == dry.json["counts"][name]
        for member in ensemble:
            member.http.get(znode("/"), Aviary_Min_Zxid=done["zxid"]).expect(200)
            restored = export(member.http)
            # A counter never goes back.
            for path, line in restored.items():
                assert line.pop("counter", 0) >= counters[path]
            assert restored == state
            assert member.digest_mismatches() == 0
        # It is a change like any other.
        events = http.get(f"/v1/events?path=/new&since={seen}&types=deleted").expect(200).json
        assert [event["path"] for event in events["events"]] == ["/new"]
        quota = other.put(tree("/zookeeper/quota", atomic="false", **BACK), file).expect(200)
        assert quota.json["created"] == 3
        limits = znode("/zookeeper/quota/app/zookeeper_limits", raw=True)
        assert other.get(limits).expect(200).body == b"count=900"

    def test_only_what_is_whole(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], {"http.import.max": "1MiB"})
        http = ensemble[1].http
        http.put(znode("/a"), b"1").expect(201)
        file = snapshot(ensemble[1])
        broken = bytearray(file)
        broken[len(file) // 2] ^= 1
        for bad in (bytes(broken), file[:-1], file + b"x", b"ZKSN"):
            http.put(tree("/"), bad).problem(400, "bad-snapshot", outcome="not-applied")
        for bad in (b"", b"nonsense", b"{}"):
            http.put(tree("/"), bad).problem(400, "bad-request", outcome="not-applied")
        http.put(tree("/"), b"x" * (2 << 20)).problem(413, "too-large")
        with ensemble[1].client() as client:
            chunks = iter([b"x" * 200_000] * 10)
            client.request("PUT", tree("/"), chunks).problem(413, "too-large")
        eventually(
            lambda: not list((ensemble[1].data / "aviary-uploads").glob("*")), "no file is left"
        )

    def test_what_an_earlier_version_left_does_no_harm(self, make_ensemble):
        node = make_ensemble(["aviary"])[1]
        node.http.put(znode("/a"), b"1").expect(201)
        node.stop()
        (node.data / "aviary-uploads").mkdir(exist_ok=True)
        (node.data / "aviary-uploads" / "1.tmp").write_bytes(b"ZKSN")
        node.start()
        eventually(lambda: node.ready(), "it serves")
        assert not list((node.data / "aviary-uploads").glob("*"))


@pytest.mark.long
class TestLargeOnes:
    COUNT = 100_000

    def body(self):
        yield b'{"path":"/"}\n'
        for folder in range(100):
            names = [f"/d{folder}"] + [f"/d{folder}/n{n}" for n in range(self.COUNT // 100 - 1)]
            text = "v" * 100
            yield "".join(f'{{"path":"{name}","text":"{text}"}}\n' for name in names).encode()

    def test_a_hundred_thousand_znodes_go_in_several_transactions(self, make_ensemble):
        ensemble = make_ensemble()
        body = b"".join(self.body())
        with ensemble.followers()[0].client(timeout=300) as client:
            too_large = client.put(tree("/big"), body).problem(413, "transaction-too-large")
            assert too_large["operations"] == self.COUNT + 1
            client.get(znode("/big")).problem(404, "no-node")
            done = client.put(tree("/big", atomic="false"), body).expect(200)
            assert done.json["created"] == self.COUNT + 1
            assert len(export(client, "/big")) == self.COUNT + 1
            emptied = client.put(
                tree("/big", atomic="false", **BACK), b'{"path":"/"}'
            ).expect(200)
            assert emptied.json["deleted"] == self.COUNT
        for member in ensemble:
            member.http.get(znode("/"), Aviary_Min_Zxid=emptied.zxid).expect(200)
            assert member.http.get(children("/big")).expect(200).json["children"] == []
            assert member.digest_mismatches() == 0

    def test_what_was_cut_off_in_the_middle_is_told_and_goes_on(self, make_ensemble):
        """Without a quorum the request ends with what it has done, and again it does the rest."""
        ensemble = make_ensemble(settings={"http.request.timeout": "2s"})
        leader = ensemble.leader()
        body = b"".join(self.body())
        answers = []

        def send():
            with leader.client(timeout=120) as client:
                answers.append(client.put(tree("/big", atomic="false"), body))

        sending = threading.Thread(target=send)
        sending.start()
        eventually(lambda: leader.http.get(znode("/big")).status == 200, "it has begun", 120)
        for follower in ensemble.followers():
            follower.kill()
        sending.join(120)
        (answer,) = answers
        problem = answer.problem(
            answer.status, "electing", "no-quorum", "outcome-unknown", "internal"
        )
        assert answer.status in (503, 504)
        assert problem["outcome"] in ("applied", "unknown")
        assert 0 < problem["created"] < self.COUNT
        for member in ensemble:
            if member is not leader:
                member.start()
        ensemble.wait_ready()
        with ensemble[1].client(timeout=300) as client:
            done = client.put(tree("/big", atomic="false"), body).expect(200).json
            # One transaction may have been applied without an answer.
            assert 0 <= self.COUNT + 1 - problem["created"] - done["created"] <= 1_000
            assert len(export(client, "/big")) == self.COUNT + 1

    def test_a_tree_of_thousands_of_levels(self, make_ensemble):
        node = make_ensemble(["aviary"])[1]
        with node.client(timeout=300) as client:
            depth = 3_000
            paths = ["/" + "/".join(["x"] * level) for level in range(depth)]
            body = "\n".join(f'{{"path":"{path}"}}' for path in paths)
            done = client.put(tree("/deep", atomic="false"), body).expect(200).json
            assert done["created"] == depth
            assert len(export(client, "/deep")) == depth
            gone = client.put(tree("/deep", atomic="false", **BACK), b'{"path":"/"}').expect(200)
            assert gone.json["deleted"] == depth - 1


def test_imports_among_writers(make_ensemble):
    """Whoever writes inside meanwhile loses nothing that was not to be replaced."""
    ensemble = make_ensemble()
    http = ensemble[1].http
    fill(http, count=100)
    state = export(http, "/app")
    writing = threading.Event()
    writing.set()
    written = []

    def write():
        with ensemble[2].client() as client:
            while writing.is_set():
                path = f"/app/own{len(written)}"
                client.put(znode(path), b"mine").expect(201)
                written.append(path)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        eventually(lambda: len(written) > 10, "somebody writes")
        for round_number in range(10):
            for path in list(state)[1:20]:
                http.put(znode("/app" + path), f"{round_number}").expect(200, 403)
            # Znodes that expire belong to programs, so the import needs a decision.
            answer = http.put(
                tree("/app", atomic="false", onConflict="replace"), lines(state), If_Match="*"
            ).expect(200)
            assert answer.json["deleted"] == 0
    finally:
        writing.clear()
        writer.join(30)
    http.get(znode("/"), Aviary_Min_Zxid=ensemble[2].http.get(znode("/")).zxid)
    now = export(http, "/app")
    for path in written:
        assert now[path.removeprefix("/app")]["text"] == "mine"
    assert {path: now.get(path) for path in state} == state


def test_for_administrators(make_ensemble):
    node = make_ensemble(["aviary"], {"http.token": "secret-token"})[1]
    node.http.get(tree("/")).problem(401, "unauthenticated")
    node.http.put(tree("/"), b'{"path":"/"}').problem(401, "unauthenticated")
    with node.client(headers={"Authorization": "Bearer secret-token"}) as client:
        client.put(tree("/x"), b'{"path":"/"}').expect(200)
        # Nobody else may read it, and it is there all the same.
        client.put(
            acl("/x"), [{"scheme": "digest", "id": "a:b", "perms": ["read"]}]
        ).expect(200)
        assert export(client, "/x")["/"]["acl"][0]["scheme"] == "digest"
