"""Access control lists."""

import base64
import json

import pytest
from harness.access import only_for
from harness.client import acl, znode


class TestACL:
    def test_read_and_written_with_its_tag(self, http, base):
        answer = http.get(acl(base)).expect(200)
        (entry,) = answer.json
        assert (entry["scheme"], entry["id"]) == ("world", "anyone")
        assert set(entry["perms"]) == {"read", "write", "create", "delete", "admin"}
        assert answer.etag.startswith('"a')
        wanted = [{"scheme": "world", "id": "anyone", "perms": ["read", "admin"]}]
        http.put(acl(base), wanted, If_Match=answer.etag).expect(200)
        http.put(acl(base), wanted, If_Match=answer.etag).problem(412, "precondition-failed")
        # Versions below zero mean any version elsewhere.
        made_up = answer.etag.rsplit(".")[0] + '.-1"'
        http.put(acl(base), wanted, If_Match=made_up).problem(412, "precondition-failed")
        http.put(znode(base), b"x").problem(403, "forbidden", outcome="not-applied")
        http.get(znode(base)).expect(200)

    def test_without_read_permission_a_lock_tells_nothing(self, http, base):
        http.put(acl(base), [{"scheme": "world", "id": "anyone", "perms": ["create"]}]).expect(200)
        session = http.post("/v1/sessions").expect(201).json["token"]
        answer = http.post(f"/v1/locks{base}", {"queue": False}, Aviary_Session=session)
        answer.problem(403, "forbidden")

    def test_a_user_and_a_password_are_the_digest_identity(self, http, base):
        mine = {"Authorization": "Basic " + base64.b64encode(b"bob:secret").decode()}
        others = {"Authorization": "Basic " + base64.b64encode(b"eve:secret").decode()}
        path = base + "/private"
        http.put(znode(path), b"mine").expect(201)
        owner = [
            {"scheme": "auth", "id": "", "perms": ["read", "write", "create", "delete", "admin"]}
        ]
        http.request("PUT", acl(path), json.dumps(owner).encode(), mine).expect(200)
        http.request("GET", znode(path), headers=mine).expect(200)
        assert http.get(znode(path)).status == 401
        http.request("GET", znode(path), headers=others).problem(403, "forbidden")
        http.request("PUT", znode(path), b"x", others).problem(403, "forbidden")
        stored = http.request("GET", acl(path), headers=mine).expect(200).json
        assert stored[0]["scheme"] == "digest"
        assert stored[0]["id"].startswith("bob:")

    @pytest.mark.parametrize(
        "body",
        [
            b"[]",
            b"{}",
            b'[{"scheme":"none","id":"","perms":["read"]}]',
            b'[{"scheme":"ip","id":"300.1.1.1","perms":["read"]}]',
            b'[{"scheme":"world","id":"anyone","perms":["fly"]}]',
            b'[{"scheme":"auth","id":"","perms":["read"]}]',
        ],
    )
    def test_bad_ones(self, http, base, body):
        assert http.put(acl(base), body).status == 400


@pytest.mark.parametrize("for_anyone", [[], ["read", "write"]])
def test_a_write_does_not_show_whether_it_has_guessed_a_password(http, base, for_anyone):
    def put(password):
        entries = only_for("owner", password) + [{"scheme": "world", "id": "anyone", "perms": for_anyone}]
        envelope = {"text": "x", "acl": entries}
        return http.put(znode(f"{base}/s"), envelope, Content_Type="application/vnd.aviary.znode+json")

    put("right").expect(201)
    assert put("right").status == put("wrong").status == 401
