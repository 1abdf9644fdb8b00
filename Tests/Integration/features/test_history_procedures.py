"""The procedures of docs/guides/history.md."""

import re

import pytest
from harness.application import CONFIG, COUNTER, HEARTBEAT, IN_USE, QUEUE, SETTINGS
from harness.client import znode
from harness.managed import refused
from harness.procedures import (
    excepting,
    fill_large,
    moment,
    read,
    spoil_configuration,
    warnings_in,
    write,
)
from harness.waiting import eventually


def wait_for_many_writes(ensemble):
    count = ensemble.app.count
    eventually(lambda: ensemble.app.count > count + 40, "the counter grows")


def test_rollbacks_leave_the_application_alone(busy):
    busy.run("rollback", CONFIG, "--to", spoil_configuration(busy), "--yes")
    assert read(busy) == SETTINGS

    good = spoil_configuration(busy)
    busy.converse("rollback", "/app", "--to", good, *excepting(*IN_USE), answers="y").succeeded()
    assert read(busy) == SETTINGS


@pytest.mark.long
def test_changes_are_listed_and_earlier_values_are_read(shared):
    good = spoil_configuration(shared)
    wait_for_many_writes(shared)
    assert re.search(rf"{CONFIG}/color +alice +Try red", shared.run("history", CONFIG))
    assert "blue -> red" in shared.run("history", CONFIG, "--diff")
    assert shared.run("get", f"{CONFIG}/color", "--at", good) == "blue"
    assert shared.run("get", f"{CONFIG}/db/pool", "--at", good) == "20"
    assert int(shared.run("get", COUNTER, "--at", "2s")) < shared.app.count


@pytest.mark.long
def test_an_undo_keeps_later_changes(shared, agree):
    bad = write(shared, "set", f"{CONFIG}/color", "red")
    shared.run("set", f"{CONFIG}/shape", "round")
    assert "red -> blue" in agree(shared, "undo", bad).text
    assert read(shared) == SETTINGS | {"shape": "round"}


@pytest.mark.long
def test_the_undo_of_a_deleted_subtree_skips_its_ephemerals(shared, agree):
    registration = f"{CONFIG}/db/client"
    with shared.client() as http:
        session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]
        http.put(znode(registration, mode="ephemeral"), "x", Aviary_Session=session).expect(201)
    bad = write(shared, "rm", "-r", CONFIG)
    assert registration in agree(shared, "undo", bad).text
    assert read(shared) == SETTINGS


@pytest.mark.long
@pytest.mark.parametrize(
    "scope", [[CONFIG], ["/app", *excepting(*IN_USE)]], ids=["narrow", "except"]
)
def test_a_rollback_and_its_rollback(shared, agree, scope):
    good = spoil_configuration(shared)
    bad = moment(shared)
    spoiled = read(shared)
    wait_for_many_writes(shared)
    assert not warnings_in(agree(shared, "rollback", *scope, "--to", good).text)
    assert read(shared) == SETTINGS
    agree(shared, "rollback", *scope, "--to", bad)
    assert read(shared) == spoiled


@pytest.mark.long
def test_a_rollback_offers_to_leave_out_what_has_changed_meanwhile(shared):
    good = spoil_configuration(shared)
    conversation = shared.converse("rollback", "/app", "--to", good, answers="yy").succeeded()
    _, offer = conversation.questions
    assert all(path in offer for path in IN_USE), offer
    assert read(shared) == SETTINGS


@pytest.mark.long
def test_a_declined_offer_changes_nothing(shared):
    good = spoil_configuration(shared)
    spoiled = read(shared)
    conversation = shared.converse("rollback", "/app", "--to", good, answers="yn")
    assert len(conversation.questions) == 2, conversation.text
    assert conversation.returncode != 0
    assert read(shared) == spoiled


@pytest.mark.long
def test_a_preview_warns_of_what_is_in_use(shared):
    good = spoil_configuration(shared)
    wait_for_many_writes(shared)
    preview = shared.converse("rollback", "/app", "--to", good, "--dry-run", answers="").succeeded()
    warnings = warnings_in(preview.text)
    assert COUNTER in warnings and QUEUE in warnings, preview.text
    assert CONFIG not in warnings


@pytest.mark.long
def test_a_script_rewinds_nothing_that_is_in_use(busy):
    good = moment(busy)
    wait_for_many_writes(busy)
    ended = busy.attempt("rollback", "/app", "--to", good, "--yes")
    assert ended.returncode == 65 and "--except" in ended.stderr
    assert COUNTER in ended.stderr and QUEUE in ended.stderr, ended.stderr


@pytest.mark.long
def test_a_large_rollback_goes_through_beside_a_writer(busy):
    values = fill_large(busy, "/app/large", "a")
    good = moment(busy)
    fill_large(busy, "/app/large", "b")
    assert "--in-steps" in refused(busy.attempt("rollback", "/app/large", "--to", good, "--yes"))

    spared = excepting(*(path for path in IN_USE if path != HEARTBEAT))
    rollback = ("rollback", "/app", "--to", good, *spared, "--yes")
    assert "needs --in-steps" in busy.run(*rollback, "--dry-run")
    busy.run(*rollback, "--in-steps", "--force")
    assert read(busy, "/app/large") == values


@pytest.mark.long
def test_an_old_state_is_imported_beside_the_current_one(shared, tmp_path):
    good = spoil_configuration(shared)
    export = tmp_path / "app.ndjson"
    export.write_text(shared.run("export", "/app", "--at", good) + "\n")
    shared.run("import", "/app-copy", export)
    assert read(shared, "/app-copy/config") == SETTINGS
    assert shared.run("get", "/app-copy/counter") == shared.run("get", COUNTER, "--at", good)
