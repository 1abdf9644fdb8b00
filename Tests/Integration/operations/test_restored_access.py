"""A restore gives nobody access that was taken back."""

import re

from harness import aviary, tls
from harness.client import Client
from harness.managed import backups
from harness.waiting import eventually


def anonymous_status(node):
    with Client(node.port, tls=tls.client_context(node.folder / "ca.pem")) as client:
        return client.get("/v1/znodes/").status


def token_for(node, name):
    return re.search(r"avy_\w+", node.run("access", "add", name, "write"))[0]


def test_the_settings_of_a_snapshot_are_the_present_ones(nodes, tmp_path):
    a, b, c, d = nodes
    a.run(
        "init",
        *a.place,
        "--http-anonymous",
        "read",
        "--http-cors-origins",
        "https://old.example.org",
    )
    b.join(a.start()).wait_for_voters(1, 2)
    a.run("snapshot", tmp_path / "open")
    preview = c.run("restore", tmp_path / "open", "--new-ca", *c.place, "--dry-run")
    assert "anybody can read without a token" in preview

    def restored_settings():
        a.run("snapshot", tmp_path / "narrow")
        return d.run("restore", tmp_path / "narrow", "--new-ca", *d.place, "--dry-run")

    # Only one member is changed, so the narrower setting must count.
    b.configure({"http.anonymous": "none", "http.cors.origins": "https://new.example.org"})
    b.process.terminate()
    b.start()
    eventually(lambda: "anybody can" not in restored_settings(), "the change is stored")
    d.run("restore", tmp_path / "narrow", "--new-ca", *d.place, "--yes")
    assert "old.example.org" not in (d.folder / "aviary.cfg").read_text()
    assert anonymous_status(d.start()) == 401


def test_a_backup_brings_back_nothing_that_the_node_knows_to_be_revoked(founded, tmp_path):
    node = founded[0]
    kept, revoked = token_for(node, "kept"), token_for(node, "revoked")
    node.run("access", "public", "/kept")
    node.run("snapshot", tmp_path / "backup")
    node.run("access", "revoke", "revoked")
    node.run("access", "public", "/kept", "--withdraw")
    node.process.terminate()
    preview = node.run("restore", tmp_path / "backup", "--yes")
    assert "Access:    kept." in preview and "Public:" not in preview
    node.start().get("/v1/znodes/kept", kept).expect(200)
    node.get("/v1/znodes/kept", revoked).expect(401)


def test_an_earlier_moment_brings_back_nothing_that_its_log_has_revoked(founded, tmp_path):
    a, b, *_ = founded
    revoked, kept = token_for(a, "revoked"), token_for(a, "kept")
    a.run("access", "public", "/kept")
    moment = a.get("/v1/znodes/kept").zxid
    a.run("access", "revoke", "revoked")
    a.run("access", "public", "/kept", "--withdraw")
    a.process.terminate()
    ended = aviary.run("data", "restore", a.data, "--to", moment, "--output", tmp_path / "earlier")
    assert ended.returncode == 0 and "stays revoked" in ended.stderr, ended.stderr
    (snapshot,) = (tmp_path / "earlier").glob("version-2/snapshot.*")
    assert "Public:" not in b.run("restore", snapshot, "--new-ca", *b.place, "--yes")
    b.start()
    assert [b.get("/v1/znodes/kept", token).status for token in (revoked, kept)] == [401, 200]


def test_a_backup_brings_back_no_right_that_was_taken_away(founded, tmp_path):
    node = founded[0]
    token = node.run("access", "add", "web", "read")
    node.run("snapshot", tmp_path / "backup")
    node.run("access", "set", "web", "read:/other")
    node.process.terminate()
    node.run("restore", tmp_path / "backup", "--yes")
    node.start().get("/v1/znodes/kept", token).expect(403)
    node.get("/v1/znodes/other", token).expect(404)


def test_a_revocation_is_backed_up_at_once(founded):
    a, b, *_ = founded
    tokens = {name: token_for(a, name) for name in ("first", "second", "kept")}
    regular = eventually(lambda: backups(a), "the founder's first backup")
    # A node looks at the list twice a second, and at its start.
    a.process.terminate()
    a.start()
    for name in ("first", "second"):
        a.get("/v1/znodes/kept", tokens[name]).expect(200)
        with a.client() as http:
            revoked = int(http.delete(f"/v1/access/{name}").zxid, 16)
        eventually(lambda r=revoked: backups(a)[-1] >= r, "a backup follows")
        eventually(lambda: backups(a)[:-1] == regular, "it replaces the one before")
    a.process.kill()
    b.run("restore", a.folder / "backups", "--new-ca", *b.place, "--yes")
    b.start()
    assert [b.get("/v1/znodes/", token).status for token in tokens.values()] == [401, 401, 200]


def test_a_survivor_that_joins_repeats_its_revocations(founded, tmp_path):
    a, b, c, _ = founded
    b.join(a).wait_for_voters(1, 2)
    tokens = [token_for(a, name) for name in ("revoked", "kept")]
    for path in ("/kept", "/open"):
        a.run("access", "public", path)
    a.run("snapshot", tmp_path / "backup")
    b.run("access", "revoke", "revoked")
    b.run("access", "public", "/kept", "--withdraw")
    for node in (a, b):
        node.process.kill()
    c.run("restore", tmp_path / "backup", "--ca", a.data / "ca", *c.place, "--yes")
    tokens.append(token_for(c.start(), "new"))
    c.get("/v1/znodes/", tokens[0]).expect(200)

    b.join(c, "--yes").wait_for_log("are in force again")
    c.wait_until_current()
    assert [c.get("/v1/znodes/", token).status for token in tokens] == [401, 200, 200]
    listed = c.run("access", "list")
    assert "/open" in listed and "/kept" not in listed
    eventually(lambda: list(b.data.rglob("revocations-repeated")), "it is not done again")


def test_a_survivor_that_is_approved_repeats_its_revocations(recommended):
    a, _, survivor = recommended.members
    tokens = [token_for(a, name) for name in ("revoked", "kept")]
    recommended.diverge(survivor, ["/late"], lambda: survivor.run("access", "revoke", "revoked"))
    tokens.append(token_for(a, "new"))
    eventually(lambda: survivor.cluster()["recovery"]["state"] == "held", "it is held")
    survivor.run("recovery", "approve", "--reason", "test", "--yes")
    survivor.wait_for_log("are in force again")
    a.wait_until_current()
    assert [a.get("/v1/znodes/", token).status for token in tokens] == [401, 200, 200]


def test_a_member_of_a_restore_that_was_given_up_revokes_nothing(founded, tmp_path):
    a, b, *_ = founded
    a.run("snapshot", tmp_path / "backup")
    newer = token_for(a, "newer")
    a.process.kill()
    b.run("restore", tmp_path / "backup", "--ca", a.data / "ca", *b.place, "--yes")
    b.start().run("set", "/late", "1")
    b.process.kill()
    a.run("restore", "--yes")
    b.join(a.start(), "--yes")
    eventually(lambda: list(b.data.rglob("revocations-repeated")), "its files are read")
    a.get("/v1/znodes/kept", newer).expect(200)
