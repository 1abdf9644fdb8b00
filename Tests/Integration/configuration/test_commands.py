"""The commands that keep a configuration in files, and give it to programs."""

import json
import subprocess

import pytest
from harness.client import document, znode
from harness.waiting import eventually

WANTED = {"db": {"host": "bücher", "tls": "no"}, "mask": "010", "version": "1.10"}
SOURCES = {
    "a.json": '{"db": {"host": "bücher", "tls": "no"},\n"mask": "010", "version": "1.10"}\n',
    "a.yml": "---\ndb:\n  <<: {host: a, tls: 'no'}\n  host: bücher # own\n"
    "mask: '010'\nversion: '1.10'\n",
    ".env": "# note\nexport DB_HOST='bücher'\nDB_TLS=no # off\n\nMASK = 010\nVERSION=\"1.10\"",
}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("name", [*SOURCES, "folder"])
def test_each_source_as_windows_saves_it(cli, http, top, name, encoding):
    files = {
        "db/host": "bücher\n",
        "db/tls": "no",
        "mask": "010\n",
        "version": "1.10\n",
        ".git/HEAD": "x",
    }
    for path, text in (SOURCES | {f"folder/{path}": text for path, text in files.items()}).items():
        (cli.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (cli.folder / path).write_bytes(text.replace("\n", "\r\n").encode(encoding))
    http.put(document(top), WANTED | {"db": {"host": "old", "tls": ""}, "extra": "1"}).expect(200)
    assert f"{top}/db/host: old -> bücher" in cli.run("diff", top, name, status=1).stdout
    cli.run("apply", top, name, "-y")
    assert http.get(document(top)).json == WANTED | {"extra": "1"}
    cli.run("diff", top, name)
    assert f'- {top}/extra = "1"' in cli.run("apply", top, name, "--prune", "-y").stdout
    assert http.get(document(top)).json == WANTED


@pytest.mark.parametrize("form", ["json", "yaml", "env"])
def test_what_get_prints_is_no_difference(cli, http, top, form):
    texts = [
        "",
        " a ",
        "a: b #c",
        "it's `x` $(touch ran) \\n \"",
        "1\r\n2\n",
        "null",
        "[1]",
        "\x85\ufeff\x1b",
        "😀",
    ]
    content = {f"v{number}": text for number, text in enumerate(texts)}
    content |= {".": "top", "<<": "x", "in": {".": "own", "a": "-"}}
    content |= {} if form == "env" else {"bytes": {"/base64": "/wA="}}
    http.put(document(top), content).expect(200)
    (cli.folder / f"a.{form}").write_text(cli.run("get", top, "-r", "--format", form).stdout)
    cli.run("diff", top, f"a.{form}", "--prune")
    if form == "env":
        script = '. ./a.env; printf %s "$V3"'
        assert subprocess.check_output(["sh", "-c", script], cwd=cli.folder, text=True) == texts[3]


BOMB = "a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} {{b: *a{n}, c: *a{n}}}\n" for n in range(28))


@pytest.mark.parametrize(
    ("name", "content", "cause"),
    [
        ("empty.yaml", "\n", "is empty"),
        ("twice.yaml", "a: 1\na: 2", "duplicate"),
        ("deep.yaml", "a: " + "[" * 100_000, "too deeply"),
        ("bomb.yaml", BOMB, "at most"),
        ("tag.yaml", "a: !vault b", "!vault"),
        ("latin.yaml", "a: ü", "UTF-8"),
        ("open.env", 'A=1\nB="2\n', "line 2"),
        ("comma.json", '{"a": 1,,}', "comma.json"),
        ("a.toml", "a = 1", "--format"),
    ],
    ids=lambda value: value[:12],
)
def test_a_bad_source_names_the_cause(cli, http, top, name, content, cause):
    (cli.folder / name).write_bytes(content.encode("latin-1"))
    assert cause in cli.run("apply", top, name, "--prune", "-y", status=64).stderr
    http.get(document(top)).problem(404, "no-node")


def test_exec_restarts_and_keeps_the_last_good_state(cli, http, top):
    http.put(document(top), {"db": {"host": "a"}}).expect(200)
    script = 'echo "$DB_HOST$LD_PRELOAD" >>seen; exec sleep 600'
    running = cli.start("aviary", "exec", top, "--", "sh", "-c", script)
    eventually(lambda: cli.text("seen") == "a\n", "it runs")
    http.patch(document(top), {"ld": {"preload": "x.so"}}).expect(200)
    eventually(lambda: "--allow LD_PRELOAD" in running.output(), "the variable is refused")
    http.put(znode(top + "/db-host"), "b").expect(201)
    eventually(lambda: "would both be" in running.output(), "the collision is reported")
    cli.run("exec", top, "--", "true", status=65)
    http.delete(znode(top, recursive=True)).expect(204)
    eventually(lambda: "no-node" in running.output(), "the deletion is reported")
    http.put(document(top), {"db_host": "c"}).expect(200)
    eventually(lambda: cli.text("seen") == "a\nc\n", "it has restarted once")
    http.put(znode(top + "/path"), "/x").expect(201)
    ended = cli.run(
        "exec", top, "--allow", "PATH", "--", "/bin/sh", "-c", "echo $PATH; exit 3", status=3
    )
    assert ended.stdout == "/x\n"


def test_exec_signals_and_watch_follows(cli, http, top):
    http.put(document(top), {"a": {"b": "1"}}).expect(200)
    script = "trap 'echo hup >>seen' HUP; echo up >>seen; while sleep 0.05; do :; done"
    cli.start("aviary", "exec", top, "--signal", "HUP", "--", "sh", "-c", script)
    watching = cli.start("aviary", "watch", top, "-r", "--json")
    eventually(lambda: cli.text("seen") and '{"a":{"b":"1"}}' in watching.output(), "both run")
    http.put(znode(top + "/a/b"), "2").expect(200)
    eventually(lambda: cli.text("seen") == "up\nhup\n", "it gets the signal")
    eventually(lambda: watching.output().endswith('{"a":{"b":"2"}}\n'), "the change is printed")


def test_templates(cli, http, top):
    content = {
        "a": "<&{{b}}>",
        "b": False,
        "list": ["x", 2],
        "web": {"1": '{"port":8}', "2": {"port": 9}},
    }
    http.put(document(top), content).expect(200)
    (cli.folder / "t").write_text(
        "{{a}} {{^b}}off{{/b}} {{#list._children}}{{.}}{{^last()}},{{/last()}}{{/list._children}}\n"
        "{{#web._children}}\n{{_name}}:{{port}}\n{{/web._children}}\n{{json(web.2)}}{{none}}"
    )
    assert (
        cli.run("render", top, "t", "-", "--once", "--no-strict").stdout
        == '<&{{b}}> off x,2\n1:8\n2:9\n{"port":9}'
    )
    (cli.folder / "t").write_text("\n{{#a}}")
    assert "line 2" in cli.run("render", top, "t", "out", status=64).stderr


def test_render_checks_joins_bursts_and_repeats_a_reload(cli, http, top):
    http.put(document(top), {"a": "first"}).expect(200)
    (cli.folder / "t").write_text("{{a}}\n")
    (cli.folder / "out").touch(0o640)
    command = [
        "render",
        top,
        "t",
        "out",
        "--check",
        'grep -qv bad "$AVIARY_FILE"',
        "--settle",
        "1s",
    ]
    reload = ["--", "sh", "-c", "test -e ready && cat out >>loaded"]
    cli.run(*command, "--once", *reload, status=70)
    running = cli.start("aviary", *command, *reload)
    eventually(lambda: "trying again" in running.output(), "the reload fails again")
    (cli.folder / "ready").touch()
    eventually(lambda: cli.text("loaded") == "first\n", "the reload is repeated")
    http.put(znode(top + "/a"), "bad").expect(200)
    eventually(lambda: "check has failed" in running.output(), "the file is refused")
    assert cli.text("out") == "first\n"
    for number in range(20):
        http.put(znode(top + "/a"), str(number)).expect(200)
    eventually(lambda: cli.text("loaded").endswith("19\n"), "the last value is loaded")
    assert len(cli.text("loaded").split()) <= 4
    assert (cli.folder / "out").stat().st_mode & 0o777 == 0o640


def test_register_lists_a_service_while_it_is_healthy(cli, node, http, top):
    checks = ["--check-command", "test -e well", "--check", f"tcp://127.0.0.1:{node.seat.http}"]
    cli.run("register", "/shared/a", *checks, status=77)
    running = cli.start(
        "aviary", "register", top, "a:1", *checks, "--check-interval", "50ms", "--", "sleep", "600"
    )
    eventually(lambda: "waiting for the service" in running.output(), "checks have failed")
    http.get(znode(top)).expect(404)
    file = cli.folder / "well"
    for act, status in (
        (file.touch, 200),
        (file.unlink, 404),
        (file.touch, 200),
        (running.terminate, 404),
    ):
        act()
        eventually(
            lambda status=status: http.get(znode(top)).status == status, f"status {status}", 10
        )


def test_a_snapshot_can_be_imported(cli, node, http, top):
    http.put(document(top), {"a": "1"}).expect(200)
    (cli.folder / "backup").write_text("earlier")
    cli.run("snapshot", "backup", status=77)
    assert [(file.name, file.read_text()) for file in cli.folder.iterdir()] == [
        ("backup", "earlier")
    ]
    cli.use([node], "root").run("snapshot", "backup")
    cli.run("rm", "-r", top)
    cli.run("import", top, "backup")
    assert http.get(document(top)).json == {"a": "1"}


def test_token_refuses_lines_that_a_node_would_not_read(shell):
    made = json.loads(shell.run("token", "a b", "read", "write:/c d", "--json").stdout)
    assert made["line"].startswith('"a b" read ')
    assert made["line"].endswith(' "write:/c d"')
    for rights in (
        ["admin:/a"],
        ["write", "/a", "/b"],
        ["write:/a/"],
        ["read", "none:/a"],
        ["boss"],
    ):
        shell.run("token", "a", *rights, status=64)


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("a.json", '{"a": 1 // note\n"b": 2}', "is missing, in line 2"),
        ("a.yaml", "a: [!vault x]", "the tag !vault"),
    ],
)
def test_a_mistake_in_a_file_is_named(cli, top, name, text, cause):
    (cli.folder / name).write_text(text)
    assert cause in cli.run("apply", top, name, "-y", status=64).stderr


def test_slips_lose_nothing(cli, http, top):
    http.put(document(top), '{"db": {"host": "a"}, "list": [1]\n}').expect(200)
    (cli.folder / ".env").write_text("db_host=b")
    assert "slash" in cli.run("apply", top + "/", ".env", "--prune", "-y", status=64).stderr
    cli.run("apply", top, ".env", "-y")
    (cli.folder / "link").symlink_to(".env")
    assert "hidden" in cli.run("apply", top, ".", "-y", status=64).stderr
    (cli.folder / "blank").touch()
    assert "is empty" in cli.run("render", top, "blank", ".env", "--once", status=64).stderr
    assert http.get(document(top)).json == {"db": {"host": "b"}, "list": [1]}
