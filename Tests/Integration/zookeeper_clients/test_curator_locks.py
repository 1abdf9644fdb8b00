"""Curator and HTTP in one queue."""

import pytest
from harness import aviary
from harness.waiting import eventually

KINDS = pytest.mark.parametrize(("command", "route"), [("lock", "locks"), ("elect", "elections")])


def _contend(node, target, **body):
    session = node.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    return node.http.post(target, body, Aviary_Session=session["token"]), session


@KINDS
def test_http_joins_curator_only_with_its_names(shared, base, curator, command, route):
    node, target = shared[1], f"/v1/{route}{base}"
    eventually(lambda: curator(command, node, base) == "true", "Curator holds it")
    assert "two holders" in _contend(node, target)[0].problem(409, "mixed-queue")["detail"]
    answer, session = _contend(node, target, names="curator")
    answer.expect(202)
    curator("close", node, base)
    body = {"names": "curator"}
    node.http.post(f"{target}?wait=15s", body, Aviary_Session=session["token"]).expect(200, 201)


@KINDS
def test_a_queue_that_curator_has_mixed_gets_a_warning(shared, base, curator, command, route):
    node, target = shared[1], f"/v1/{route}{base}"
    _contend(node, target)[0].expect(201)
    curator(command, node, base)
    assert "two holders" in node.http.get(target).json["warning"]
    eventually(lambda: "two holders" in node.process.output(), "the log warns")


@KINDS
def test_curator_waits_for_an_entry_with_its_names(shared, base, curator, command, route):
    node, target = shared[1], f"/v1/{route}{base}"
    answer, session = _contend(node, target, names="curator")
    answer.expect(201)
    assert curator(command, node, base) == "false"
    assert "warning" not in node.http.get(target).json
    node.http.delete(f"/v1/sessions/{session['id']}", Aviary_Session=session["token"]).expect(204)
    eventually(lambda: curator(command, node, base) == "true", "Curator holds it")


def test_the_command_does_not_run_while_curator_holds_the_lock(shared, base, curator):
    def lock(*options):
        server = f"127.0.0.1:{shared[1].seat.http}"
        return aviary.run("lock", "--endpoints", server, *options, base, "--", "echo", "ran").stdout

    eventually(lambda: curator("lock", shared[1], base) == "true", "Curator holds it")
    assert lock("--no-wait") == lock("--no-wait", "--names", "curator") == ""
    curator("close", shared[1], base)
    assert lock("--names", "curator") == "ran\n"
