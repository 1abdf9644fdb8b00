"""A service gets its secret, while a developer and a pipeline work beside it without it."""

import json
import re
import shlex
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary, documents
from harness.managed import succeeded
from harness.waiting import eventually

GUIDE = "docs/guides/secrets.md"


class Team:
    def __init__(self, node, folder):
        self.node, self.folder, self.tokens = node, folder, {}
        node.run("protect", "/app/secrets", "--yes")
        node.run("set", "/app/secrets/pw", "hunter2-secret")
        node.run("set", "/app/host", "db1")
        (block,) = documents.blocks(GUIDE, "Protecting a secret", "sh")
        for line in block.text.splitlines():
            words = [word for word in shlex.split(line, comments=True)[2:] if word != "--login"]
            self.tokens[words[2]] = re.search(r"avy_\w+", node.run(*words))[0]

    def attempt(self, name, *words, **variables):
        variables |= {
            "AVIARY_ENDPOINTS": f"https://127.0.0.1:{self.node.port}",
            "AVIARY_CACERT": str(self.node.folder / "ca.pem"),
            "AVIARY_TOKEN": self.tokens[name],
        }
        return aviary.run(*words, env=variables, cwd=self.folder)

    def run(self, name, *words, **variables):
        return succeeded(self.attempt(name, *words, **variables))

    def refusal(self, name, *words):
        ended = self.attempt(name, *words)
        assert ended.returncode == 77 and "hunter2" not in ended.stdout + ended.stderr, ended
        return ended.stderr

    def acl(self, path):
        return [entry["id"] for entry in self.node.get(f"/v1/acl{path}").json]


@pytest.fixture
def team(founded, tmp_path):
    return Team(founded[0], tmp_path)


def test_the_guide(team, tmp_path):
    program = ("exec", "/app", "--", "sh", "-c", 'echo "$HOST $SECRETS_PW"')
    assert team.run("app", *program) == "db1 hunter2-secret"
    refusal = team.refusal("ann", *program)
    assert "the right read:/app/secrets" in refusal and "Hidden: /app/secrets" in refusal
    assert "--omit-protected" in team.refusal("ann", "get", "/app", "-r")
    assert json.loads(team.run("ann", "get", "/app", "-r", "--omit-protected")) == {"host": "db1"}
    before = team.node.get("/v1/znodes/app").zxid

    (tmp_path / "app.yaml").write_text("host: db2\npool: 5\n")
    previews = [team.attempt(name, "diff", "/app", "app.yaml", "--prune") for name in ("ci", "ops")]
    assert len({(each.returncode, each.stdout, each.stderr) for each in previews}) == 1
    assert "/app/secrets is protected, so it stays" in previews[0].stderr
    team.run("ci", "apply", "/app", "app.yaml", "--prune", "-y")
    team.run("ann", "edit", "/app", EDITOR="sed -i s/db2/db3/")
    team.run("ops", "set", "/app/secrets/pw", "hunter2-rotated")
    assert team.run("app", *program) == "db3 hunter2-rotated"

    rollback = ("rollback", "/app", "--to", before, "-y")
    assert "add --except /app/secrets" in team.refusal("ann", *rollback)
    team.run("ann", *rollback, "--except", "/app/secrets")
    assert team.run("app", *program) == "db1 hunter2-rotated"

    for top in ("/app", "/app/secrets/pw"):
        for form in ((), ("--json",), ("--at", before)):
            assert "hunter2" not in team.run("ops", "tree", top, *form)
            assert "hunter2" in team.run("ops", "tree", top, *form, "--show-protected")
    assert team.run("ops", "tree", "/app/host") == "/app/host = db1"


def test_two_subtrees_are_compared_without_their_secrets(team):
    team.node.run("cp", "/app", "/staging")
    team.tokens["reader"] = re.search(r"avy_\w+", team.node.run("access", "add", "r", "read"))[0]
    compare = ("reader", "diff", "/app", "/staging")
    assert "/app/secrets, /staging/secrets" in team.refusal(*compare).replace(" and", ",")
    team.node.run("protect", "/staging/host", "-y")
    different = team.attempt(*compare)
    assert (different.returncode, different.stdout) == (1, "- /app/host = db1\n")


def test_protections_nest_and_end(team):
    node, rights = team.node, ["read:/app/secrets", "write:/app/secrets"]
    assert "write:/app/db" in team.refusal("ann", "protect", "/app/db", "-y")
    assert node.attempt("protect", "/", "-y").returncode == 64
    assert node.attempt("protect", "/app/db").returncode == 64
    node.get("/v1/znodes/app/db").expect(404)

    node.run("create", "/app/secrets/db/old", "x", "--user", "bob:pw", "--acl", "auth::cdrwa")
    assert "no longer for digest:bob" in node.run("protect", "/app/secrets/db", "-y")
    own = ["read:/app/secrets/db", "write:/app/secrets/db"]
    assert team.acl("/app/secrets/db") == rights + own
    assert "now also for read:/app/secrets" in node.run("protect", "/app/secrets", "-y")
    assert sorted(team.acl("/app/secrets/db/old")) == sorted(rights + own)
    assert team.run("ops", "protect", "/app/secrets") == "There is nothing to change."

    node.run("cp", "/app/secrets", "/app/copy")
    node.run("protect", "/app/copy", "-y")
    assert team.acl("/app/copy/db/old") == ["read:/app/copy", "write:/app/copy"]
    assert "protection of /app/copy has ended" in node.attempt("rm", "-r", "/app/copy").stderr

    before = node.get("/v1/znodes/app").zxid
    team.run("ops", "set", "/app/secrets/pw", "harmless")
    team.run("ops", "protect", "/app/secrets", "--withdraw", "-y")
    assert team.run("ann", "get", "/app/secrets/pw") == "harmless"
    team.refusal("ann", "get", "/app/secrets/pw", "--at", before)
    assert team.acl("/app/secrets/db/old") == own


@pytest.mark.parametrize("named", ["/first/pw", "/third/pw", "/third"])
def test_forget_covers_both_ends_of_a_move(founded, tmp_path, named):
    node = founded[0]
    (tmp_path / "old.json").write_text('{"pw": "hunter2", "gone": 1}')
    node.run("apply", "/first", tmp_path / "old.json", "-y")
    stored = node.get("/v1/znodes/first").zxid
    node.run("mv", "/first/pw", "/second/pw")
    node.run("mv", "/second", "/third")
    moved = node.get("/v1/znodes/third").zxid
    node.run("set", "/third/pw", "rotated")
    assert "It covers /second" in node.run("forget", named, "-y")
    node.get(f"/v1/znodes/first/pw?at={stored}").problem(410, "forgotten")
    node.get(f"/v1/znodes/third/pw?at={moved}").problem(410, "forgotten")

    # One deployment deletes a key and adds another, which is no move.
    (tmp_path / "new.json").write_text('{"added": 2}')
    node.run("apply", "/first", tmp_path / "new.json", "-y", "--prune")
    assert "It covers" not in node.run("forget", "/first/gone", "-y")


def test_a_move_gives_up_while_a_producer_fills_its_source(team):
    node = team.node
    with node.client() as producer, node.client() as mover, ThreadPoolExecutor() as pool:
        for _ in range(200):
            producer.post("/v1/znodes/app/q?name=job-&sequential&parents", "x").expect(201)
        move = {"from": "/app/q", "to": "/app/secrets/q", "move": True, "acl": "inherit"}
        answer = pool.submit(mover.post, "/v1/copies", move)

        def produce():
            producer.post("/v1/znodes/app/q?name=job-&sequential", "x").expect(201, 404)
            return answer.done()

        eventually(produce, "the move ends", pause=0)
    assert answer.result().status == 200 or answer.result().json["code"] == "contended"
