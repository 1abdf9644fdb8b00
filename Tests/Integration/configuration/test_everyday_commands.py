"""`edit`, `cp`, `mv`, `diff` of two subtrees, `find --value`, and the filters of `history`."""

import contextlib
import itertools
import json
import re
import shlex
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import aviary
from harness.client import document, znode
from harness.managed import refused, succeeded
from harness.single import running as running
from harness.terminal import converse
from harness.waiting import eventually

CONFIG = {
    "color": "blue",
    "db": {"host": "a", "pin": "1234", "pool": 20},
    "a/b": [1, 2],
    "none": None,
    "empty": {},
}
PROTECTED = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read", "write", "create", "delete"]}]


@pytest.fixture
def top(running, request):
    """A folder of the test's own, with the document `config`."""
    path = "/" + re.sub(r"\W", "_", request.node.name)
    running.http.put(document(f"{path}/config", values="exact"), CONFIG).expect(200)
    return path


def read(node, path):
    return node.http.get(document(path)).expect(200).json


def protect(node, path):
    admin = [PROTECTED[0] | {"perms": [*PROTECTED[0]["perms"], "admin"]}]
    node.http.put(f"/v1/acl{path}", admin).expect(200)


def is_protected(node, path):
    return node.http.get(f"/v1/acl{path}").expect(200).json[0]["scheme"] == "ip"


def hold(node, lock, value=""):
    session = node.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    node.http.post(f"/v1/locks{lock}", {"value": value}, Aviary_Session=session["token"])
    return session


class TestEdit:
    @pytest.fixture
    def edit(self, running, tmp_path):
        """Edits with a program that replaces texts, while a colleague runs `meanwhile`."""

        def run(path, *replacements, meanwhile=(), options=(), status=0):
            script = tmp_path / "my editor.py"
            script.write_text(f"""
import pathlib, subprocess, sys
file = pathlib.Path(sys.argv[1])
text = file.read_text()
for old, new in {replacements!r}:
    assert old in text, text
    text = text.replace(old, new)
file.write_text(text if text.endswith("\\n") else text + "\\n")
for words in {meanwhile!r}:
    subprocess.run([{str(aviary.binary())!r}, *words], check=True)
sys.exit({status})
""")
            editor = shlex.join([sys.executable, str(script)])
            return running.command("edit", path, *options, EDITOR=editor, TMPDIR=str(tmp_path))

        return run

    def test_writes_only_what_the_person_has_changed(self, running, top, edit, tmp_path):
        config = f"{top}/config"
        colleague = [("set", f"{config}/color", "red"), ("set", f"{config}/db/port", "5432")]
        changes = [("host: a", "host: b"), ("  pool: 20\n", "")]
        succeeded(edit(config, *changes, meanwhile=colleague))
        db = {"host": "b", "pin": "1234", "port": 5432}
        assert read(running, config) == CONFIG | {"color": "red", "db": db}
        assert not list(tmp_path.glob("aviary-edit-*"))

    @pytest.mark.parametrize(
        ("change", "colleague"),
        [
            (("host: a", "host: mine"), ("set", "db/host", "theirs")),
            (("host: a", "host: mine"), ("rm", "db/host")),
            (("host: a", "host: a\n  mine: x"), ("rm", "db", "-r")),
            (("color: blue", "mine: x"), ("set", "color", "red")),
        ],
    )
    def test_keeps_the_text_after_a_conflict(self, running, top, edit, change, colleague):
        words = (colleague[0], f"{top}/config/{colleague[1]}", *colleague[2:])
        ended = edit(f"{top}/config", change, meanwhile=[words])
        assert ended.returncode == 65 and "another client" in ended.stderr, ended.stderr
        assert "mine" not in json.dumps(read(running, f"{top}/config"))
        kept = Path(re.search(r"Your text is in (.*)\.$", ended.stderr)[1])
        assert "mine" in kept.read_text() and kept.stat().st_mode & 0o077 == 0

    @pytest.mark.parametrize(
        ("change", "cause"),
        [(("pool: 20", "pool: many"), "--retype"), (("pool: 20", "pool: [20"), "line")],
    )
    def test_refuses_a_mistake(self, running, top, edit, change, cause):
        message = refused(edit(f"{top}/config", change))
        assert cause in message and "Your text is in" in message
        assert read(running, f"{top}/config") == CONFIG

    def test_an_untouched_file_and_a_failed_editor_change_nothing(self, running, top, edit):
        assert "nothing to change" in succeeded(edit(f"{top}/config"))
        assert "status 1" in refused(edit(f"{top}/config", ("blue", "red"), status=1))
        assert read(running, f"{top}/config") == CONFIG

    def test_a_value_keeps_its_type_and_gets_no_newline(self, running, top, edit):
        pin = f"{top}/config/db/pin"
        succeeded(edit(pin, ("1234", "5678")))
        assert read(running, f"{top}/config/db")["pin"] == "5678"
        assert edit(pin, ("5678", "1"), meanwhile=[("set", pin, "2")]).returncode == 65
        assert read(running, f"{top}/config/db")["pin"] == "2"

    @pytest.mark.parametrize(
        ("saved", "value"),
        [(r"\357\273\277b\r\n", "b"), (r"\377\376b\000\n\000", "b"), ("", "a"), (r"\n", "")],
    )
    def test_a_value_is_read_as_editors_save_it(self, running, top, saved, value):
        succeeded(running.command("edit", f"{top}/config/db/host", EDITOR=f"printf '{saved}' >"))
        assert read(running, f"{top}/config/db")["host"] == value

    def test_a_renamed_secret_does_not_become_open(self, running, top, edit, tmp_path):
        protect(running, f"{top}/config/db/pin")
        assert "aviary mv" in refused(edit(f"{top}/config", ("pin:", "code:"), ("1234", "5")))
        source = tmp_path / "db.json"
        source.write_text('{"code":"1234"}')
        applied = running.command("apply", f"{top}/config/db", source, "--prune", "-y")
        assert "aviary mv" in refused(applied)
        assert read(running, f"{top}/config") == CONFIG

    def test_null_is_a_value(self, running, top, edit):
        succeeded(edit(f"{top}/config", ("color: blue", "color: null")))
        assert read(running, f"{top}/config") == CONFIG | {"color": None}
        succeeded(edit(f"{top}/config/color", ("", "red")))
        succeeded(edit(f"{top}/config", ("color: red", "color: {x: null}"), options=["--retype"]))
        assert read(running, f"{top}/config") == CONFIG | {"color": {"x": None}}


class TestCopyAndMove:
    @pytest.mark.parametrize("command", ["cp", "mv"])
    def test_keeps_types_and_acls_in_one_transaction(self, running, top, command):
        protect(running, f"{top}/config/db/pin")
        running.http.put(znode(f"{top}/config/emptied/key", parents=True), "x").expect(201)
        running.http.delete(znode(f"{top}/config/emptied/key")).expect(204)
        before = read(running, f"{top}/config")
        done = succeeded(running.command(command, f"{top}/config", f"{top}/new/place", "--json"))
        assert read(running, f"{top}/new/place") == before
        assert is_protected(running, f"{top}/new/place/db/pin")
        assert running.http.get(znode(f"{top}/config")).status == {"cp": 200, "mv": 404}[command]
        succeeded(running.command("undo", json.loads(done)["zxid"], "-y"))
        assert read(running, top) == {"config": before}

    def test_a_key_takes_its_type_along(self, running, top):
        succeeded(running.command("mv", f"{top}/config/db/pin", f"{top}/config/pin"))
        succeeded(running.command("cp", f"{top}/config/pin", f"{top}/config/db/code"))
        succeeded(running.command("mv", f"{top}/config/none", f"{top}/config/nothing"))
        now = read(running, f"{top}/config")
        assert (now["pin"], now["db"]["code"], now["nothing"]) == ("1234", "1234", None)

    def test_a_moved_queue_uses_no_number_again(self, running, top):
        def add(queue):
            return succeeded(running.command("create", f"{top}/{queue}/job-", "x", "-s"))

        jobs = [add("queue") for _ in range(3)]
        succeeded(running.command("rm", jobs[2]))
        succeeded(running.command("mv", f"{top}/queue", f"{top}/jobs"))
        assert int(add("jobs")[-10:]) >= 3

    @pytest.mark.parametrize(("rule", "is_closed"), [("inherit", True), ("keep", False)])
    def test_a_protected_folder_needs_a_decision(self, running, top, rule, is_closed):
        running.http.put(znode(f"{top}/secrets"), "").expect(201)
        protect(running, f"{top}/secrets")
        words = ("mv", f"{top}/config/db", f"{top}/secrets/db")
        assert "--acl inherit" in refused(running.command(*words))
        succeeded(running.command(*words, "--acl", rule))
        assert is_protected(running, f"{top}/secrets/db/pin") == is_closed

    def test_what_cannot_be_done_changes_nothing(self, running, top):
        hold(running, f"{top}/config/lock")
        before = read(running, top)
        for words, cause in [
            (("mv", f"{top}/config", f"{top}/other"), "ephemeral"),
            (("cp", f"{top}/config", f"{top}/config/db/inside"), "at or below"),
            (("cp", f"{top}/config/db", f"{top}/config/color"), "exists"),
            (("cp", f"{top}/missing", f"{top}/other"), "missing"),
            (("cp", "/aviary/secret", f"{top}/other"), "system"),
            (("cp", "/", f"{top}/other"), "at or below"),
        ]:
            assert cause in refused(running.command(*words)), words
        assert read(running, top) == before
        assert "not copied" in running.command("cp", "-r", f"{top}/config", f"{top}/other").stderr


@contextlib.contextmanager
def writing(node, path):
    """Counts up in a znode, as fast as the node allows."""
    is_done = threading.Event()

    def count():
        with node.client() as http:
            for number in itertools.takewhile(lambda _: not is_done.is_set(), itertools.count()):
                http.put(znode(path), str(number)).expect(200, 201)

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(count)
        try:
            eventually(lambda: node.http.get(znode(path)).expect(200), "it writes")
            yield
        finally:
            is_done.set()
        writer.result()


def test_a_copy_names_the_state_of_its_busy_source(running, top):
    running.http.put(document(f"{top}/busy"), {f"k{n}": n for n in range(500)}).expect(200)
    with writing(running, f"{top}/busy/k0"):
        for number in range(10):
            copy = f"{top}/copy{number}"
            done = running.http.post("/v1/copies", {"from": f"{top}/busy", "to": copy}).expect(200)
            source = document(f"{top}/busy", at=done.json["sourceZxid"])
            assert running.http.get(source).json == read(running, copy)


@pytest.mark.parametrize(
    ("old", "new", "busy"), [("/old", "/new", "/busy"), ("/m/a/old", "/m/b/c/new", "/m/busy")]
)
def test_a_large_move_is_undone_beside_a_writer(running, old, new, busy):
    """With these names, a guard for each child does not fit into the transaction."""
    creations = [{"op": "create", "path": f"{old}/child-{n:015}"} for n in range(10_000)]
    operations = [{"op": "create", "path": old, "parents": True}, *creations]
    running.http.post("/v1/transactions", {"operations": operations}).expect(200)
    moved = json.loads(succeeded(running.command("mv", old, new, "--json")))["zxid"]
    with writing(running, busy):
        running.http.post("/v1/undo", {"zxid": moved}).expect(200)
    assert running.http.get(znode(old)).json["stat"]["numChildren"] == 10_000
    running.http.get(znode(new)).expect(404)


def test_a_copy_needs_the_rights_at_both_places(recommended):
    token = recommended.run("access", "add", "web", "write:/web", "read:/shared")
    for path in ("/web/a", "/shared/a", "/theirs/a"):
        recommended.run("set", path, "x")
    with recommended.members[1].client(token) as http:
        for source, target, move, status in [
            ("/shared/a", "/web/b", False, 200),
            ("/web/a", "/web/c", True, 200),
            ("/shared/a", "/web/d", True, 403),
            ("/theirs/a", "/web/d", False, 403),
            ("/theirs/missing", "/web/d", False, 403),
            ("/web/b", "/shared/b", False, 403),
        ]:
            http.post("/v1/copies", {"from": source, "to": target, "move": move}).expect(status)


def test_forget_names_the_other_end_of_a_move(running, top):
    succeeded(running.command("mv", f"{top}/config/db", f"{top}/db"))
    for path, other in [(f"{top}/db", f"{top}/config/db"), (f"{top}/config", f"{top}/db")]:
        assert f"covers {other} too" in succeeded(running.command("forget", path, "--dry-run"))
    assert "covers" not in succeeded(running.command("forget", top, "--dry-run"))


def test_two_subtrees_are_compared(running, top):
    other = CONFIG | {"db": {"host": "b", "pin": "9", "pool": "20"}, "a/b": [1], "new": {"k": 1}}
    del other["color"]
    running.http.put(document(f"{top}/other", values="exact"), other).expect(200)
    protect(running, f"{top}/other/db/pin")
    ended = running.command("diff", f"{top}/config", f"{top}/other")
    assert ended.returncode == 1, ended.stderr
    assert ended.stdout.replace(f"{top}/config", "").splitlines() == [
        '~ /"a/b": [1, 2] -> [1]',
        "- /color = blue",
        "~ /db/host: a -> b",
        "~ /db/pin (protected)",
        "~ /db/pool: 20 -> 20 (number -> string)",
        "+ /new/k = 1",
    ]
    assert succeeded(running.command("diff", f"{top}/config", f"{top}/config")) == ""
    assert "no such znode" in refused(running.command("diff", f"{top}/config", f"{top}/typo"))


def test_values_are_found(running, top):
    running.http.put(znode(f"{top}/url"), "postgres://PG-prod:5432").expect(201)
    closed = [{"scheme": "ip", "id": "10.0.0.1", "perms": ["read"]}]
    running.http.put(znode(f"{top}/hidden"), "pg-prod").expect(201)
    running.http.put(f"/v1/acl{top}/hidden", closed).expect(200)
    assert "--value pg-prod" in running.command("find", top, "pg-prod").stderr
    found = running.command("find", top, "--value", "pg-prod")
    assert found.stdout == f"{top}/url\n" and "ACLs hide" in found.stderr
    assert succeeded(running.command("find", f"{top}/url", "--value", "5432")) == f"{top}/url"
    running.http.put(znode(f"{top}/echo"), "aabaabaac").expect(201)
    assert succeeded(running.command("find", top, "--value", "aabaac")) == f"{top}/echo"
    # The types of keys are noted in their folder, but are not its value.
    assert succeeded(running.command("find", top, "--value", "string")) == ""


def test_the_system_keeps_its_secrets_from_a_search(recommended):
    for letter in "aeiou0123456789":
        found = recommended.run("find", "/aviary", "--value", letter).split()
        assert not {"/aviary/secret", "/aviary/access"} & set(found)


def test_the_history_is_filtered_and_holders_have_names(recommended):
    token = recommended.run("access", "add", "worker", "write:/shop")
    recommended.run("set", "/shop/config/color", "blue")
    node = recommended.members[1]
    with node.client(token) as http:
        for number in range(60):
            http.put(znode(f"/shop/queue/{number}", parents=True), "x").expect(201)
        http.put(znode("/shop/config/color"), "red").expect(200)
        session = http.post("/v1/sessions", {}).expect(201).json
        http.post("/v1/locks/shop/queue/turn", {"value": "w1"}, Aviary_Session=session["token"])

    def history(*options):
        lines = recommended.run("history", "/shop", "--json", *options).splitlines()
        return [(each["author"], each["path"]) for each in map(json.loads, lines)]

    by_alice = [("alice", path) for path in ("/shop/config/color", "/shop/config", "/shop")]
    assert history("--author", "alice") == by_alice
    assert history("--except", "/shop/queue") == [("worker", "/shop/config/color"), *by_alice]
    assert history("--except", "/shop/queue", "--author", "worker", "-n", "1") != []
    (lock,) = recommended.run("locks", "--token", token).splitlines()[1:]
    assert re.fullmatch(rf"/shop/queue/turn +exclusive .* 0 +{session['id']} +w1", lock)
    (listed,) = recommended.run("sessions").splitlines()[1:]
    assert re.match(rf"{session['id']} +{node.number} +worker +40 s +/shop/queue/turn/", listed)


def test_a_deletion_on_a_terminal_names_its_undo(running, top):
    before = read(running, top)
    variables = {"AVIARY_ENDPOINTS": f"127.0.0.1:{running.seat.http}"}
    text = converse("rm", "-r", top, env=variables).succeeded().text
    undo = re.search(r"Deleted 10 znodes\. To go back: aviary (.*)", text)[1]
    succeeded(running.command(*undo.split(), "-y"))
    assert read(running, top) == before


def test_a_quota_keeps_the_limit_that_is_left_out(running, top):
    succeeded(running.command("quota", top, "--max-bytes", "1000"))
    quota = json.loads(succeeded(running.command("quota", top, "--max-znodes", "50", "--json")))
    assert (quota["maxZnodes"], quota["maxBytes"]) == (50, 1000)
