"""The types of a document's keys do not change by accident."""

import json

import pytest
from harness.client import document, znode

from .support import save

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
    cli.run("apply", top, *save(cli, a_yaml="beta:\ndb: {pool: null}"), "-y")
    cli.run("apply", top, *save(cli, a_env="BETA=true\nDB_PASSWORD=123"), "-y")
    found = http.get(document(top)).json
    assert found == {"beta": True, "db": {"password": "123", "pin": "12", "pool": None}}


def test_a_blank_does_not_make_a_string(cli, http, top, tmp_path):
    blank = tmp_path / "blank.env"
    blank.write_text("BETA=\n")
    assert "--retype" in cli.run("apply", top, str(blank), "-y", status=65).stderr
    assert http.get(document(top)).json == CONTENT


def test_a_lock_does_not_switch_off_the_check(cli, http, top):
    locked = ["lock", f"{top}/beta", "--", "aviary"]
    cli.run(*locked, "set", f"{top}/beta", "False", status=65)
    cli.run(*locked, "set", f"{top}/beta", "true")
    assert http.get(document(top)).json["beta"] is True


def test_a_new_key_does_not_get_the_type_of_a_deleted_one(cli, http, top):
    cli.run("rm", f"{top}/db/pin")
    cli.run("set", f"{top}/db/pin", "false")
    assert http.get(document(top)).json["db"]["pin"] is False


def test_set_gives_a_folder_no_value_by_accident(cli, http, top):
    http.patch(document(top), {"web": {"host": "x"}}).expect(200)
    assert "folder" in cli.run("set", f"{top}/web", "other", status=65).stderr
    assert http.get(document(top)).json["web"] == {"host": "x"}


def test_a_text_view_is_not_written_back(http, top):
    text = http.get(document(top) + "?values=text")
    refusal = http.put(document(top), text.json, If_Match=text.etag)
    assert "values=exact" in refusal.expect(400).json["detail"]
    assert http.get(document(top)).json == CONTENT


def test_a_folder_is_rolled_back_to_an_empty_text(cli, http, top):
    before = http.patch(document(top), {"k": ""}).expect(200).zxid
    http.patch(document(top), {"k": {"b": 1}}).expect(200)
    cli.run("rollback", top, "--to", before, "-y")
    assert http.get(document(top)).json["k"] == ""
