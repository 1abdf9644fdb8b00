"""Invitations that are cancelled, or whose maker is revoked."""

import json
import re

from harness.managed import refused


def test_invitations_end(founded):
    a, b, *_ = founded
    alice = a.run("access", "add", "alice", "admin")
    hers = a.invitation("--token", alice)
    own = json.loads(a.run("invite", "--json"))
    assert re.search(rf"{own['id']} +admin-token", a.run("access", "list"))
    a.run("access", "revoke", "alice")
    assert [each["id"] for each in a.get("/v1/access").json["invitations"]] == [own["id"]]
    a.run("invite", "--cancel", own["id"])
    for code in (hers, own["invitation"]):
        assert "cancelled" in refused(b.attempt("join", code, *b.place))
