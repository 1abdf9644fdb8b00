"""Several sources, the default view, and what `apply` and `render` say before harm is done."""

import json

import pytest

from .support import save


def test_sources_merge_in_one_exact_transaction(cli, top):
    names = save(
        cli,
        base_yaml="db: {host: localhost, pool: 1}\ntls: {cert: c}\nhosts: [a, b]\nproxy:\n",
        prod_json='{"db": {"host": "db1"}, "tls": false, "hosts": ["c"]}',
        last_env="DB_POOL=20\nPIN=12\nPROXY=\n",
    )
    assert cli.run("apply", top, *names, "-y").stderr == ""
    cli.run("diff", top, *names)
    wanted = {"db": {"host": "db1", "pool": 20}, "tls": False, "hosts": ["c"], "PIN": 12}
    assert json.loads(cli.run("get", top, "-r").stdout) == wanted | {"proxy": None}
    assert cli.run("get", f"{top}/PIN").stdout == "12\n"
    assert len(cli.run("history", f"{top}/db/host").stdout.splitlines()) == 2


def test_a_context_has_a_view(cli, top):
    cli.run("set", f"{top}/on", "false")
    cli.variables["XDG_CONFIG_HOME"] = str(cli.folder)
    cli.run("context", "save", "c", "-e", cli.variables["AVIARY_ENDPOINTS"], "--values", "text")
    assert cli.run("get", top, "-r", "--json", "--context", "c").stdout == '{"on":"false"}\n'
    # 0.8 could store this view.
    (file,) = (each for each in (cli.folder / "aviary").iterdir() if '"text"' in each.read_text())
    file.write_text(file.read_text().replace('"text"', '"json"'))
    assert cli.run("get", top, "-r", "--json", "--context", "c").stdout == '{"on":false}\n'


@pytest.mark.parametrize(
    ("name", "text", "warning"),
    [
        ("a_yaml", "r:\n  /admin/**: a\n  /**: b\n", "changes /admin/**, /**"),
        ("a_yaml", "codes:\n  404: gone\n", "changes 404"),
        ("a_env", "http_proxy=x\n", "exec --keep-case"),
    ],
)
def test_a_warning(cli, top, name, text, warning):
    cli.run("apply", top, *save(cli, old_yaml="proxy: old\ntls: {cert: c}\n"), "-y")
    assert warning in cli.run("diff", top, *save(cli, **{name: text}), status=1).stderr


def test_sources_of_texts_take_names_and_types_from_all_others(cli, top):
    names = save(
        cli,
        a_env="DB_POOL=2",
        b_yaml="db: {pool: 1}\na: true\nb: true",
        c_properties="a=false\nb=False",
    )
    cli.run("apply", top, *names, "-y")
    assert json.loads(cli.run("get", top, "-r").stdout) == {
        "db": {"pool": 1},
        "a": False,
        "b": "False",
    }


def test_a_long_list_shows_its_changed_line(cli, top):
    text = json.dumps({"rules": [{"alert": f"a{n}", "for": f"{n}h"} for n in range(9)]})
    cli.run("apply", top, *save(cli, a_json=text), "-y")
    lines = cli.run("diff", top, *save(cli, a_json=text.replace("5h", "2h")), status=1).stdout
    assert [line.split()[::2] for line in lines.splitlines()[1:]] == [["-", '"5h"'], ["+", '"2h"']]


@pytest.mark.parametrize("tag", ["db", "db.key", "uppercased(db.key)"])
def test_rendering_refuses_damaged_text(cli, http, top, tag):
    http.put(f"/v1/znodes{top}/db/key?parents", b"\xff").expect(201)
    cli.run("render", top, *save(cli, t="{{" + tag + "}}"), "-", "--once", status=66)
