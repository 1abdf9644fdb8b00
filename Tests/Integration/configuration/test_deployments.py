"""A deployment takes back neither a fix by hand nor the state of a program."""

import json
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from harness import aviary
from harness.client import document, znode
from harness.managed import succeeded
from harness.single import running as running
from harness.trees import add_job
from harness.waiting import eventually
from kazoo.client import KazooClient

from .support import as_user, undo

DEPLOY = {"Aviary_Purpose": "deploy"}


class Pipeline:
    """Runs commands at one managed member, with the tokens of a team."""

    def __init__(self, node, folder):
        self.node, self.folder = node, folder
        rights = {"pipeline": "owner", "oncall": "write", "review": "read"}
        self.tokens = {name: node.run("access", "add", name, role) for name, role in rights.items()}

    def run(self, *words, by="pipeline", status=0):
        variables = {
            "AVIARY_ENDPOINTS": f"https://127.0.0.1:{self.node.port}",
            "AVIARY_CACERT": str(self.node.folder / "ca.pem"),
            "AVIARY_TOKEN": self.tokens[by],
        }
        ended = aviary.run(*map(str, words), env=variables, cwd=self.folder)
        assert ended.returncode == status, ended.stdout + ended.stderr
        return ended.stdout + ended.stderr

    def file(self, content):
        (self.folder / "app.json").write_text(json.dumps(content))
        return "app.json"

    def apply(self, path, content, *words, status=0):
        return self.run("apply", path, self.file(content), "-y", *words, status=status)

    def write_history(self):
        """The writes before the six cases of `check`."""
        self.apply("/prod", {"db": {"host": "primary", "port": 1}})
        self.run("set", "/prod/db/host", "standby", "-m", "INC-4711", by="oncall")
        for build in range(100, 112):
            self.apply("/build", {"build": build})
        self.apply("/ids", {"next": 1})
        (self.folder / "ids.ndjson").write_text(self.run("export", "/ids"))
        with self.node.client() as http:
            self.moment = http.get(znode("/ids")).zxid
            for version in range(5):
                self.run("set", "/ids/next", version + 2, "--if-version", version)
            http.put(document("/app"), {"port": 1, "servers": {}, "jobs": {}}).expect(200)
            session = http.post("/v1/sessions").expect(201).json["token"]
            server = znode("/app/servers/a", mode="ephemeral")
            http.put(server, "host", Aviary_Session=session).expect(201)
            job = add_job(http, "/app/jobs")
            self.saved = http.get(document("/app")).json
            for path in ("/app/servers/a", job):
                http.delete(znode(path)).expect(204)

    def check(self):
        """Leaves each case as it was, so that it can be checked again."""
        merged = {"db": {"host": "primary", "port": 2}}
        refusal = self.apply("/prod", merged, status=65)
        assert re.search(r"/prod/db/host +by oncall, 20\S+ \S+: INC-4711", refusal), refusal
        refusal = self.apply("/app", self.saved, status=65)
        assert "/app/servers/a  by a program" in refusal and "/app/jobs  by a program" in refusal
        assert "/ids/next" in self.apply("/ids", {"next": 1}, status=65)
        assert "/ids/next" in self.run("rollback", "/ids", "--to", self.moment, "-y", status=65)
        self.run("import", "/ids", "ids.ndjson", "--on-conflict", "replace", status=65)
        for build in (110, 111):
            assert f"-> {build}" in self.apply("/build", {"build": build})
        assert "the path is /" in self.apply("/", {"port": 1}, "--prune", status=65)
        assert "INC-4711" in self.run("diff", "/prod", self.file(merged), by="review", status=1)
        assert "INC-4711" in self.run("history", "/prod/db/host", by="review")
        self.run("apply", "/prod", "app.json", "-y", "--force", by="review", status=77)
        state = self.node.get("/v1/documents/").json
        assert state["prod"] == {"db": {"host": "standby", "port": 1}}
        assert (state["ids"], state["app"]["servers"], state["app"]["jobs"]) == (
            {"next": 6},
            {},
            {},
        )


@contextmanager
def writing(ensemble):
    """A program adds jobs, at any member that runs."""
    is_done = threading.Event()

    def count():
        while not is_done.wait(0.2):
            ensemble.attempt("create", "/noise/n-", "x", "--sequential")

    with ThreadPoolExecutor(1) as pool:
        counting = pool.submit(count)
        try:
            yield
        finally:
            is_done.set()
        counting.result()


def test_each_member_decides_alike(recommended, nodes, tmp_path):
    leader = recommended.leader()
    follower, replaced = (node for node in recommended.members if node is not leader)
    team = Pipeline(follower, tmp_path)
    with writing(recommended):
        team.write_history()
        team.check()
        follower.process.kill()
        follower.start().wait_until_current()
        team.check()
        team.node = nodes[3].join(leader, "--replace", replaced.number, "--yes")
        team.node.wait_for_voters(leader.number, *sorted({follower.number, 4}))
        earliest = znode("/ids/next", at=team.moment)
        eventually(lambda: team.node.get(earliest).expect(200), "it has the history")
        team.check()
    assert "/noise/n-0000000001" in recommended.run("find", "/noise", "n-0000000001")

    # Git follows the fix, and later returns to the primary.
    for host in ("standby", "primary"):
        team.apply("/prod", {"db": {"host": host, "port": 1}})
    assert team.run("get", "/prod/db/host").strip() == "primary"
    team.apply("/ids", {"next": 1}, "--force")
    assert team.run("get", "/ids/next").strip() == "1"


def deploy(http, top, content, **headers):
    return http.put(document(top), content, **DEPLOY, **({"If_Match": "*"} | headers))


def test_a_pipeline_with_curl_prunes_safely(http, top):
    http.put(document(top), {"a": 1, "b": 1}, **DEPLOY).expect(200)
    deploy(http, top, {"a": 1}).expect(200)
    added = http.put(znode(f"{top}/rescue"), "x").expect(201)
    (key,) = deploy(http, top, {"a": 2}).problem(409, "in-use")["inUse"]
    wanted = {"path": f"{top}/rescue", "by": "hand", "author": "olga", "zxid": added.zxid}
    assert key.items() >= wanted.items()
    preview = http.put(document(top, dryRun=True), {"a": 2}, **DEPLOY).expect(200).json
    assert preview["inUse"] == [key]
    deploy(http, top, {"a": 2}, If_Match=preview["plan"]).expect(200)
    assert http.get(document(top)).json == {"a": 2}


@pytest.mark.parametrize("purpose", ["deploy", "edits", "program"])
def test_other_purposes_are_refused(http, top, purpose):
    http.put(znode(top), "x", Aviary_Purpose=purpose).expect(400)


def test_an_adoption_keeps_the_tag_and_the_document(cli, http, top):
    content = {"a": 1, "empty": {}, "text": "", "none": None}
    http.put(document(top), content | {"empty": {"k": 1}}).expect(200)
    cli.run("set", f"{top}/a", "2")
    cli.run("rm", f"{top}/empty/k")
    before = http.get(document(top))
    (cli.folder / "a.json").write_text(json.dumps(content | {"a": 2}))
    cli.run("diff", top, "a.json")
    cli.run("apply", top, "a.json")
    after = http.get(document(top))
    assert (after.etag, after.json) == (before.etag, before.json)
    deploy(http, top, content | {"empty": {"k": 1}}).expect(200)


def test_a_rollback_outlasts_the_next_merge(cli, http, top):
    good = http.put(document(top), {"a": 1, "b": 1}).expect(200).zxid
    deploy(http, top, {"a": 2, "b": 1}).expect(200)
    cli.run("rollback", top, "--to", good, "-y", "-m", "INC-1")
    (key,) = deploy(http, top, {"a": 2, "b": 2}).problem(409, "in-use")["inUse"]
    assert (key["path"], key["message"]) == (f"{top}/a", "INC-1")


def test_a_deployment_under_a_lock_is_no_program(cli, http, top):
    for number in range(3):
        (cli.folder / "a.json").write_text(json.dumps({"a": number}))
        cli.run("lock", f"{top}-lock", "--", "aviary", "apply", top, "a.json", "-y")
    assert http.get(document(top)).json == {"a": 2}


@pytest.mark.parametrize(("version", "writer"), [(0, "program"), (-1, "hand")])
def test_a_client_of_zookeeper_with_a_version_is_a_program(running, top, version, writer):
    node, http, top = running, running.http, top.removeprefix("/teams")
    http.put(document(top), {"next": 1}).expect(200)
    client = KazooClient(f"127.0.0.1:{node.seat.client}")
    client.start()
    try:
        client.set(f"{top}/next", b"2", version)
    finally:
        client.stop()
        client.close()
    assert deploy(http, top, {"next": 1}).problem(409, "in-use")["inUse"][0]["by"] == writer


def test_a_rollback_of_the_root_deletes_nothing_unasked(shell, node, root, top):
    moment = root.get(znode("/")).zxid
    root.put(znode(top)).expect(201)
    ended = shell.use([node], "root").run("rollback", "/", "--to", moment, "-y", status=65)
    assert "--force" in ended.stderr
    root.get(znode(top)).expect(200)


def test_readers_get_names_and_the_public_gets_none(cli, node, http, root, top):
    since = http.put(document(top), {"a": 1}).expect(200).zxid
    cli.run("set", f"{top}/a", "2", "-m", "INC-2")
    events = f"/v1/events?path={top}&scope=subtree&since={since}&include=author"
    history, dry_run = f"/v1/history?path={top}/a", document(top, dryRun=True)
    with as_user(node, "rita") as rita:
        (event,) = rita.get(events).expect(200).json["events"]
        assert (event["author"], event["message"]) == ("olga", "INC-2")
        for answer in (rita.get(history), rita.put(dry_run, {"a": 1}, **DEPLOY)):
            assert "olga" in answer.expect(200).text and "INC-2" in answer.text
        rita.put(document(top), {"a": 1}, **DEPLOY).expect(403)
        rita.post("/v1/undo", {"zxid": since}).expect(403)
    stranger = node.http
    for answer in (stranger.get(events), stranger.get(history), deploy(stranger, top, {"a": 1})):
        assert "olga" not in answer.text and "INC-2" not in answer.text


def test_commands_above_the_own_subtrees_visit_them(shell, node, root, top):
    for path in (f"{top}/needle", "/shared/needle", "/elsewhere/needle"):
        root.put(znode(path, parents=True), "x").expect(201)
    cli = shell.use([node], "will")
    for words in (("find", "/", "needle"), ("tree", "/"), ("history", "/")):
        ended = cli.run(*words)
        assert ended.stdout.count("needle") == 2 and "elsewhere" not in ended.stdout, ended.stdout
        assert "/shared" in ended.stderr and "/teams" in ended.stderr


def test_rights_change_and_the_token_stays(founded):
    node = founded[0]
    token = node.run("access", "add", "web", "read:/other")
    node.get("/v1/znodes/kept", token).expect(403)
    assert node.run("access", "set", "web", "read:/kept") == "web: read:/other -> read:/kept"
    node.get("/v1/znodes/kept", token).expect(200)
    node.get("/v1/znodes/other", token).expect(403)
    with node.client() as http:
        http.put("/v1/access/unknown", {"rights": ["read"]}).expect(404)
        for rights in ([], ["boss"], ["read:/a/*"]):
            http.put("/v1/access/web", {"rights": rights}).expect(400)
    with node.client(token) as http:
        http.put("/v1/access/web", {"rights": ["admin"]}).expect(403)
    node.process.kill()
    node.start().get("/v1/znodes/kept", token).expect(200)
    assert "read:/kept" in succeeded(node.attempt("access", "list"))


def test_a_former_administrator_keeps_no_invitation(founded):
    node = founded[0]
    with node.client(node.run("access", "add", "ann", "admin")) as http:
        made = http.post("/v1/cluster/invitations", {}).expect(201).json["id"]
    assert made in node.attempt("access", "set", "ann", "read").stderr
    assert made not in node.get("/v1/access").expect(200).text


def apply(cli, top, content, *words, status=0):
    (cli.folder / "a.json").write_text(json.dumps(content))
    ended = cli.run("apply", top, "a.json", "-y", *words, status=status)
    return ended.stdout + ended.stderr


@pytest.mark.parametrize("name", ["tel-0301234567", "0000000007"])
def test_ten_digits_are_not_always_a_job(cli, http, top, name):
    apply(cli, top, {"a": 1})
    http.put(znode(f"{top}/{name}"), "1").expect(201)
    assert "Adopted" in apply(cli, top, {"a": 1, name: 1})
    apply(cli, top, {"a": 1, name: 2})


def test_an_emptied_value_is_a_fix_also_after_a_lock(cli, top):
    apply(cli, top, {"k": "v"})
    cli.run("set", f"{top}/k", "")
    cli.run("lock", f"{top}/k", "--", "true")
    assert f"{top}/k  by olga" in apply(cli, top, {"k": "v"}, "--retype", status=65)


def test_a_copy_of_the_dashboard_is_a_fix(http, top):
    http.put(document(top), {"a": 1}).expect(200)
    copy = {"from": f"{top}/a", "to": f"{top}/b"}
    http.post("/v1/copies", copy, Aviary_Purpose="edit").expect(200)
    deploy(http, top, {"a": 1}).problem(409, "in-use")


def test_force_does_not_excuse_a_mistyped_exception(cli, http, top):
    http.put(document(top), {"next": 1}).expect(200)
    (cli.folder / "old.ndjson").write_text(cli.run("export", top).stdout)
    cli.run("set", f"{top}/next", "2", "--if-version", "0")
    words = ("import", top, "old.ndjson", "--on-conflict", "replace", "--force")
    cli.run(*words, "--except", f"{top}/nxet", status=64)
    assert http.get(document(top)).json == {"next": 2}
    cli.run(*words)
    assert http.get(document(top)).json == {"next": 1}


def test_a_deletion_at_the_root_is_released(running):
    running.http.patch(document("/"), {"kept": 1, "feature": 1}, **DEPLOY).expect(200)
    running.http.delete(znode("/feature")).expect(204)
    running.http.patch(document("/"), {"feature": 1}, **DEPLOY).problem(409, "in-use")
    for content in ({"kept": 1}, {"feature": 1}):
        running.http.patch(document("/"), content, **DEPLOY).expect(200)


def test_the_first_key_of_an_empty_folder_is_one_row(cli, top):
    apply(cli, top, {"a": 1, "labels": {}})
    rows = apply(cli, top, {"a": 1, "labels": {"k": 1}}).splitlines()
    assert rows[:-1] == [f"+ {top}/labels/k = 1"]


def test_an_adopted_folder_can_become_null(cli, http, top):
    apply(cli, top, {"a": 1})
    http.patch(document(top), {"f": {"k": ""}}).expect(200)
    apply(cli, top, {"a": 1, "f": None}, "--prune", "--retype", "--force")
    assert http.get(document(top)).json == {"a": 1, "f": None}


@pytest.mark.parametrize("name", ["n", "😀"])
def test_the_undo_of_an_adoption_leaves_an_empty_folder(cli, http, top, name):
    apply(cli, top, {"f": {"k": 1}})
    http.post("/v1/copies", {"from": f"{top}/f/k", "to": f"{top}/k", "move": True}).expect(200)
    undo(http, http.patch(document(top), {"f": {name: 1}}, **DEPLOY).expect(200)).expect(200)
    assert http.get(document(top)).json == {"f": {}, "k": 1}
