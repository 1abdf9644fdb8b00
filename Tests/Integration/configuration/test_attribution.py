"""Messages, the list of clients, holders of locks, and hints."""

import json

import pytest
from harness.client import znode

from .support import as_user, settings_in

ANN = ("--user", "ann:password")
PRIVATE = (*ANN, "--acl", "auth::cdrwa")


def test_each_writing_command_stores_its_message(cli, http, top):
    def run(*arguments):
        cli.run(*arguments, "-m", f"{arguments[0]} 50%41 ü\nmore")
        line = json.loads(cli.run("history", top, "-n", "1", "--json").stdout)
        assert (line["author"], line["message"]) == ("olga", f"{arguments[0]} 50%41 ü")
        return line["zxid"]

    first = run("create", f"{top}/a", "1")
    (cli.folder / "export").write_bytes(http.get(f"/v1/tree{top}").body)
    (cli.folder / "a.yaml").write_text("a: x")
    run("undo", run("set", f"{top}/a", "2"), "-y")
    run("apply", top, "a.yaml", "-y", "--retype")
    shown = cli.run("history", top, "--diff").stdout
    assert f"olga  apply 50%41 ü\n~ {top}/a: 1 -> x (number -> string)\n" in shown
    run("rollback", top, "--to", first, "-y")
    run("rm", top, "-r")
    run("import", top, "export")
    assert "aviary apply" in cli.run("import", top, "a.yaml", status=64).stderr


def test_the_history_has_the_lines_of_the_preview(cli, top):
    def apply(document):
        (cli.folder / "a.json").write_text(json.dumps(document))
        return cli.run("apply", top, "a.json", "-y", "--retype").stdout

    def changes(text):
        return sorted(line for line in text.splitlines() if line[:2] in ("+ ", "- ", "~ "))

    apply({"debug": True})
    preview = changes(apply({"debug": "true", "none": None, "a.io/b": 1}))
    newest = cli.run("history", top, "--diff").stdout.split("\n\n")[0]
    assert len(preview) == 3
    assert changes(newest) == preview
    apply({f"key{number}": number for number in range(80)})
    assert "more changes" in cli.run("history", top, "--diff").stdout.splitlines()[-1]


def test_a_cut_history_names_the_paths_that_fill_it(cli, http, top):
    http.put(znode(f"{top}/color", parents=True), "red").expect(201)
    for beat in range(50):
        http.put(znode(f"{top}/heartbeat"), f"{beat}").expect(200, 201)
    cut = cli.run("history", top, "--since", "1h")
    assert len(cut.stdout.splitlines()) == 51
    assert f"more changes than these 50. Most frequent: {top}/heartbeat (50)" in cut.stderr
    assert cli.run("history", f"{top}/heartbeat").stderr == ""
    assert cli.run("history", top, "-n", "1").stderr == ""


def test_a_later_file_overrides_or_is_refused(cli, top):
    (cli.folder / "base.yaml").write_text("other: 1\n---\ndb: {host: a}\n")

    def apply(text, status=0):
        (cli.folder / "prod.yaml").write_text(text)
        return cli.run(
            "apply", top, "base.yaml", "prod.yaml", "--document", "2", "-y", status=status
        ).stderr

    assert "warning" not in apply("# nothing yet\n")
    assert "line 1: db.host does not override db/host" in apply("db.host: b\n", status=64)
    assert cli.run("get", f"{top}/db/host").stdout == "a\n"
    (cli.folder / "base.yaml").write_text("db: {host: dev}\n---\n# db: {host: a}\n")
    cli.run("apply", top, "base.yaml", "prod.yaml", "--document", "2", "-y", status=64)


def test_a_message_survives_a_restart_but_not_forget(make_ensemble, shell, tmp_path):
    (node,) = make_ensemble(["aviary"], settings=settings_in(tmp_path))
    cli = shell.use([node], "root")
    node.http.put("/v1/documents/app", {"a": "old", "b": ""}, Aviary_Message="why%1B").expect(200)
    cli.run("set", "/app/a", "new")
    cli.run("snapshot", "file")
    node.stop()
    node.start().wait_ready()
    shown = cli.run("history", "/app/b").stdout
    assert "why" in shown and "\x1b" not in shown
    cli.run("forget", "/app/a", "-y")
    assert "why" not in cli.run("history", "/app/b").stdout
    assert "/app/a: (forgotten) -> new" in cli.run("history", "/app", "--diff").stdout


def test_a_secret_is_as_protected_as_it_looks(cli, top):
    assert "any writer" in cli.run("create", f"{top}/pw", "hunter2", *PRIVATE).stderr
    assert cli.run("create", f"{top}/vault", *PRIVATE).stderr == ""
    assert cli.run("set", f"{top}/vault/pw", "hunter2", *PRIVATE).stderr == ""
    assert cli.run("set", f"{top}/vault/a/b", "hunter2", *ANN).stderr == ""
    assert "hunter2" not in cli.run("history", top, "--diff", *ANN).stdout
    assert "hunter2" in cli.run("history", top, "--diff", "--show-protected", *ANN).stdout


def test_clients_are_counted_on_all_members(ensemble, root, http):
    def counts():
        report = root.get("/v1/clients").json
        assert report["missing"] == []
        return next(
            (c["requests"], c["refusals"]) for c in report["clients"] if c["name"] == "olga"
        )

    http.get("/v1/clients").expect(403)
    requests, refusals = counts()
    for member in ensemble:
        with as_user(member, "olga") as client:
            client.get(znode("/teams")).expect(200)
            client.get(znode("/foreign")).expect(403)
    assert counts() == (requests + 6, refusals + 3)


def test_a_busy_lock_names_its_holder_and_a_job_runs_once(cli, top):
    busy = cli.run("lock", top, "--", "aviary", "lock", top, "-n", "--", "true", status=75)
    assert "held by" in busy.stderr and ", process " in busy.stderr
    job = ("lock", top, "--once-per", "365d", "--", "echo", "sent")
    assert [cli.run(*job).stdout for _ in range(2)] == ["sent\n", ""]
    cli.run("set", f"{top}/last-run", "0")
    assert cli.run(*job).stdout == "sent\n"


@pytest.mark.parametrize(
    ("method", "target", "status", "hint"),
    [
        ("GET", "/v1/locks", 200, "/v1/search"),
        ("GET", "/v1/events?path=/", 200, "scope=subtree"),
        ("GET", "/v1/history?path=/", 200, "scope=subtree"),
        ("GET", "/v1/znodes/teams?wait=30s", 200, "If-None-Match"),
        ("GET", "/health", 404, "/readyz"),
        ("GET", "/v1/events/app", 404, "?path="),
        ("DELETE", "/v1/documents/app", 405, "recursive"),
    ],
)
def test_a_natural_guess_gets_a_hint(root, method, target, status, hint):
    assert (
        hint
        in root.request(method, target).expect(status).json["hint" if status == 200 else "detail"]
    )
