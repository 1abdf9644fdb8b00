"""The types of a document's keys do not change by accident."""

import json

import pytest
from harness.client import document, znode

from .test_sources import save

CONTENT = {"beta": False, "db": {"password": "abc", "pin": "12", "pool": 5}}


@pytest.fixture(autouse=True)
def _content(http, top):
    http.put(document(top), CONTENT).expect(200)


def test_set_keeps_the_type_of_a_key(cli, http, top):
    assert "true or false" in cli.run("set", f"{top}/beta", "False", status=65).stderr
    cli.run("set", f"{top}/db/pool", "5O", status=65)
    assert http.get(document(top)).json == CONTENT
    cli.run("set", f"{top}/db/password", "123456", "--if-version", "7", status=65)
    written = cli.run("set", f"{top}/db/password", "123456", "--if-version", "0", "--json")
    assert json.loads(written.stdout)["stat"]["version"] == 1
    for key, text in {"db/pool": "6\n", "new/version": "1.10", "new/port": "80"}.items():
        cli.run("set", f"{top}/{key}", text)
    cli.run("set", f"{top}/beta", "False", "--retype")
    cli.run("set", f"{top}/db/pin", "34", "--retype")
    assert http.get(document(top)).json == {
        "beta": "False",
        "db": {"password": "123456", "pin": 34, "pool": 6},
        "new": {"version": "1.10", "port": 80},
    }


def test_plain_keys_stay_free(cli, http, top):
    for text in ("hello", "20", "1.10", "False"):
        cli.run("set", f"{top}-plain/x", text)
    assert http.get(znode(f"{top}-plain", raw=True)).body == b""


@pytest.mark.parametrize(
    "source",
    [
        {"a_yaml": "db: {pool: 5O}"},
        {"a_env": "BETA=False"},
        {"a_json": '{"db": {"pin": 12}}'},
        {"a_json": '{"beta": {"web": true}}'},
    ],
)
def test_apply_changes_a_type_only_on_request(cli, http, top, source):
    names = save(cli, **source)
    assert "--retype" in cli.run("apply", top, *names, "-y", status=65).stderr
    assert http.get(document(top)).json == CONTENT
    cli.run("apply", top, *names, "-y", "--retype")
    cli.run("diff", top, *names)


def test_empty_values_and_texts_need_no_request(cli, http, top):
    cli.run("apply", top, *save(cli, a_yaml="beta:\ndb: {pool: ''}"), "-y")
    cli.run("apply", top, *save(cli, a_env="BETA=true\nDB_PASSWORD=123"), "-y")
    found = http.get(document(top)).json
    assert found == {"beta": True, "db": {"password": "123", "pin": "12", "pool": ""}}
