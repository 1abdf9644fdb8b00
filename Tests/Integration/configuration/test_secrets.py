"""Protecting a secret, withdrawing it, and revoking a token."""

import json
from http.client import HTTPConnection, IncompleteRead

import pytest
from harness.access import bearer, only_for, token_of, write_tokens
from harness.client import acl, tree, znode
from harness.waiting import eventually

from .support import as_user, settings_in

EVENTS = "/v1/events?path=/pw&since=oldest&include=value,previous"


def test_each_command_that_creates_takes_an_acl(cli, root, top):
    cli.variables["AVIARY_USER"] = "ann:secret"
    own = ("--acl", "auth::cdrwa")
    (cli.folder / "a.yaml").write_text("apply: hunter2")
    cli.run("create", top + "/create", "hunter2", *own)
    cli.run("set", top + "/set", "hunter2", *own)
    assert f"+ {top}/apply (protected)\n" in cli.run("apply", top, "a.yaml", "-y", *own).stdout
    cli.start("aviary", "register", top + "/register", "hunter2", *own, "--", "sleep", "600")
    eventually(lambda: root.get(znode(top + "/register")).status == 200, "it is registered")
    for name in ("create", "set", "apply", "register"):
        assert root.get(acl(f"{top}/{name}")).json == only_for("ann", "secret")
        assert root.get(znode(f"{top}/{name}", raw=True)).text == "hunter2"
    assert (
        f"{top}/create is protected, so it stays"
        in cli.run("diff", top, "a.yaml", "--prune").stderr
    )


def test_slips_with_secrets_are_explained(cli, node, top):
    assert "--user" in cli.run("set", top, "hunter2", "--acl", "auth::cdrwa", status=64).stderr
    cli.use([node], "root").run("set", top, "hunter2")
    cli.run("rm", top)
    assert "was deleted" in cli.run("forget", top, "--dry-run").stdout
    assert "spelling" in cli.run("forget", top + "x", "--dry-run").stdout


def test_a_member_that_was_down_forgets_too(make_ensemble, tmp_path, shell):
    ensemble = make_ensemble(settings=settings_in(tmp_path))
    leader, (down, _) = ensemble.leader(), ensemble.followers()
    ensemble.wait_announced()
    stored = leader.http.put(znode("/pw"), "hunter2").zxid
    removed = leader.http.delete(znode("/pw")).expect(204).zxid
    assert (
        down.http.get(znode("/pw", at=stored, raw=True), Aviary_Min_Zxid=removed).text == "hunter2"
    )
    down.stop()
    shell.use([leader], "olga").run("forget", "/pw", "-y", status=77)
    shell.use([leader], "root").run("forget", "/pw", status=64)
    done = shell.run("forget", "/pw", "-y", "--json")
    assert down.id in json.loads(done.stdout)["unconfirmed"] and f"member {down.id}" in done.stderr

    ensemble.stop()
    down.start()
    eventually(lambda: down.http.get("/livez").status == 200, "it listens")
    for target in (EVENTS, znode("/pw", at=stored)):
        down.http.get(target + "&timeout=100ms").expect(503)
    ensemble.start(*(member.id for member in ensemble if member is not down)).wait_ready()
    for member in ensemble:
        member.http.get(znode("/pw", at=stored)).problem(410, "forgotten")
        created, deleted = member.http.get(EVENTS).json["events"]
        assert created["forgotten"] and "hunter2" not in json.dumps([created, deleted])


def test_a_member_that_was_never_seen_prevents_it(make_ensemble, shell, tmp_path):
    ensemble = make_ensemble(["aviary"] * 2, settings_in(tmp_path), observers=[2], start=False)
    ensemble[1].data.mkdir(exist_ok=True)
    (ensemble[1].data / "initialize").touch()
    ensemble.start(1).wait_ready()
    refused = shell.use([ensemble[1]], "root").run("forget", "/pw", "-y", status=65)
    assert "would not obey: 2" in refused.stderr


def test_a_stated_retention_holds_on_a_quiet_node(make_ensemble):
    ensemble = make_ensemble(["aviary"], {"history.retention.time": "2s"})
    # A later write of the node itself would expire too, and the cursor `last` with it.
    (node,) = ensemble.wait_announced().wait_sessions()
    stored = node.http.put(znode("/pw"), "hunter2").zxid
    last = node.http.put(znode("/pw"), "new").zxid

    def has_bytes():
        return any(b"hunter2" in file.read_bytes() for file in node.data.glob("aviary-history/*"))

    eventually(lambda: node.http.get(znode("/pw", at=stored)).status == 410, "it has expired")
    eventually(lambda: not has_bytes(), "its file is removed")
    eventually((node.data / "aviary-history/expired").exists, "the new beginning is saved")
    assert node.http.get(f"/v1/events?path=/pw&since={last}").expect(200).json["events"] == []
    for end in (node.kill, node.stop):
        end()
        node.start().wait_ready()
        eventually(lambda: node.http.get(znode("/pw", at=stored)).status == 410, "it stays expired")
        assert "hunter2" not in node.http.get(EVENTS).expect(200).text
        assert node.http.get(znode("/pw", at="1s", raw=True)).text == "new"


def test_a_revoked_export_breaks_off(make_ensemble, tmp_path):
    (node,) = make_ensemble(["aviary"], settings_in(tmp_path))
    for number in range(24):
        node.http.put(znode(f"/teams/{number}", parents=True), b"\xff" * 1_000_000).expect(201)
    connection = HTTPConnection("127.0.0.1", node.seat.http, timeout=30)
    connection.request("GET", tree("/teams"), headers=bearer(token_of("olga")))
    export = connection.getresponse()
    write_tokens(tmp_path / "tokens", root="admin")
    eventually(lambda: as_user(node, "olga").get("/v1/whoami").status == 401, "it is revoked")
    assert export.status == 200
    with pytest.raises((IncompleteRead, ConnectionError)):
        export.read()


def test_a_second_token_with_one_name_and_other_rights_gets_a_warning(shell):
    for subtree, is_warned in (("/a", False), ("/a", False), ("/b", True)):
        made = shell.run("token", "deploy", f"owner:{subtree}", "--add-to", "tokens")
        assert ("other rights" in made.stderr) == is_warned
