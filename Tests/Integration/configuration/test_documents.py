"""A subtree as one JSON document."""

import gzip
import json
import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.access import basic, only_for
from harness.client import acl, document, znode
from harness.events import Held
from harness.seed import SEED
from harness.waiting import eventually

from .support import as_user, hide, random_document


def changes(answer):
    return [
        (each["op"], each["path"].split("/", 3)[-1]) for each in answer.expect(200).json["results"]
    ]


VALUES = [
    *(b"", b"1.10", b"-0", b"010", b"1e400", b" 1", b"true", b"null", b'"q"', b"{}", b'{"a":1}'),
    *(b"[1,  2]", b'[{"a":1,"a":2}]', b"[", b"[" * 32 + b"]" * 32, b"[" * 99 + b"]" * 99),
    *(b"\xff\x00", b"\xef\xbb\xbf\r\n", "ä\u2028".encode(), b'{"/base64":"AA=="}'),
]


@pytest.mark.parametrize("method", ["PUT", "PATCH"])
def test_writing_back_changes_nothing(http, top, method):
    for number, value in enumerate(VALUES):
        http.put(znode(f"{top}/{number}/leaf", parents=True), value).expect(201)
        http.put(znode(f"{top}/{number}"), value).expect(200)
    read = http.get(document(top)).expect(200)
    assert changes(http.request(method, document(top), read.body, {"If-Match": read.etag})) == []
    http.put(document(top + "-copy"), read.body).expect(200)
    for number, value in enumerate(VALUES):
        assert http.get(znode(f"{top}-copy/{number}/leaf", raw=True)).body == value


def test_literals_keep_their_text(http, top):
    http.put(document(top), '{"a": 1.10, "b": [1,  2], "c": {}, "d": null, "e": "2"}').expect(200)
    assert http.get(document(top)).text == '{"a":1.10,"b":[1,  2],"c":{},"d":null,"e":"2"}\n'
    texts = http.get(document(top, values="text"))
    assert texts.text == '{"a":"1.10","b":"[1,  2]","c":"","d":"","e":"2"}\n'
    assert http.get(document(top + "/a")).text == '{".":1.10}\n'
    # The other view has another tag, but it names the same state.
    http.get(document(top), If_None_Match=texts.etag).expect(200)
    http.patch(document(top), {"f": 1}, If_Match=texts.etag).expect(200)
    for values in ("text", "json"):
        refusal = http.patch(document(top, values=values), {}).problem(400, "bad-parameter")
        assert "exact" in refusal["detail"]


def test_a_put_that_deletes_needs_a_condition(http, top):
    http.put(document(top), {"a": 1, "b": 2}, If_None_Match="*").expect(200)
    http.put(document(top), {"a": 1}).problem(428, "precondition-required")
    http.put(document(top), {}, If_None_Match="*").problem(412, "precondition-failed")
    http.put(document(top) + "/", {}, If_Match="*").problem(400, "bad-path")
    preview = http.put(document(top, dryRun=True), {"a": 3}).expect(200)
    assert preview.json["results"] == [
        {"op": "delete", "path": f"{top}/b", "old": "2"},
        {"op": "set", "path": f"{top}/a", "old": "1", "new": "3"},
    ]
    http.put(znode(top + "/c")).expect(201)
    http.put(document(top), {"a": 3}, If_Match=preview.etag).problem(412, "precondition-failed")
    assert len(changes(http.put(document(top), {"a": 1}, If_Match="*"))) == 2


@pytest.mark.parametrize(
    "body",
    ["", "[]", "null", '"a"', '{"a":{".":1}}'],
)
def test_a_bad_body_changes_nothing(http, top, body):
    http.patch(document(top), body).problem(400, "bad-request", "bad-path")
    http.get(document(top)).problem(404, "no-node")


def test_tags_waits_the_past_and_gzip(ensemble, node, http, top):
    with Held(node, document(top, wait="20s"), If_None_Match='"0"') as held:
        first = http.put(document(top), {"a": {"b": "x" * 100_000}}).expect(200).json["zxid"]
        tag = held.answer().expect(200).etag
    for member in ensemble:
        member.http.get(document(top), Aviary_Min_Zxid=first, If_None_Match=tag).expect(304)
    for _ in range(2):
        packed = http.get(document(top), Accept_Encoding="gzip")
        assert gzip.decompress(packed.body) == http.get(document(top)).body
    with Held(node, document(top, wait="20s"), If_None_Match=tag) as held:
        eventually(lambda: node.metric("aviary_http_waiting") == 1, "the read waits")
        http.put(znode(top + "/a/b"), "x" * 100_000).expect(200)
        http.put(znode(top + "/a/b"), "y").expect(200)
        assert held.answer().expect(200).json == {"a": {"b": "y"}}
    assert http.get(document(top, at=first)).expect(200).etag == tag


def test_an_acl_hides_the_whole_document(node, http, root, top):
    written = http.put(document(top), {"open": "1", "keys": {"k": "2"}}).json["zxid"]
    tag = http.get(document(top)).expect(200).etag
    hide(root, top + "/keys")
    assert root.get(document(top)).expect(200).etag == tag
    for answer in (
        http.get(document(top), If_None_Match=tag),
        http.get(document(top, at=written)),
        http.patch(document(top, dryRun=True), {"keys": None}),
        http.patch(document(top), {"keys": {"k": "2", "l": "3"}}),
        http.get(f"/v1/targets{top}/keys"),
    ):
        answer.problem(403, "forbidden")
    # A right guess of the whole document's tag fails like a wrong one.
    refusal = http.patch(document(top), {"open": "2"}, If_Match=tag).expect(412)
    assert refusal.etag == http.get(document(top, protected="omit")).etag
    with node.client(headers=basic("ann", "secret")) as ann:
        ann.patch(document(top), {"keys": {"new": {"er": "3"}}}).expect(200)
    assert root.get(acl(top + "/keys/new/er")).json == only_for("ann", "secret")


def test_ephemerals_stay(http, top):
    session = http.post("/v1/sessions", {}).expect(201).json["token"]
    http.put(document(top), {"web": {"old": "1"}, "other": "2"}).expect(200)
    http.put(znode(top + "/web/one", mode="ephemeral"), "up", Aviary_Session=session).expect(201)
    http.patch(document(top), {"web": {"one": "down"}}).problem(409, "owned")
    http.patch(document(top), {"web": {"one": {".": "up", "a": ""}}}).problem(
        409, "ephemeral-parent"
    )
    http.put(document(top), {}, If_Match="*").expect(200)
    assert http.get(document(top)).json == {"web": {"one": "up"}}


def test_keys_and_fences(http, top):
    for key, body in (("new", {"a": "1"}), ("same", {"a": "2"})):
        first = http.patch(document(top), body, Idempotency_Key=top + key).expect(200)
        http.put(znode(top + "/a"), "2" if key == "new" else "3").expect(200)
        again = http.patch(document(top), body, Idempotency_Key=top + key).expect(200)
        assert (again.body, again.headers["Idempotency-Replayed"]) == (first.body, "true")
    assert http.get(document(top)).json == {"a": "3"}
    session = http.post("/v1/sessions", {}).expect(201).json
    held = http.post(f"/v1/locks{top}-lock", {}, Aviary_Session=session["token"]).json
    fence = f"{top}-lock;{held['token']}"
    http.patch(document(top), {"a": "4"}, Aviary_Fence=fence).expect(200)
    http.delete(f"/v1/sessions/{session['id']}", Aviary_Session=session["token"]).expect(204)
    assert http.patch(document(top), {"a": "5"}, Aviary_Fence=fence).json["code"] == "fence-lost"


def test_the_system_is_left_out(make_ensemble):
    http = make_ensemble(["aviary"])[1].http
    assert changes(http.put(document("/"), {}, If_Match="*")) == []
    assert http.get(document("/")).json == {}
    http.get(document("/aviary")).problem(403, "forbidden")
    for name in ("aviary", "zookeeper"):
        http.patch(document("/"), {name: None}).problem(403, "forbidden")


def test_limits(http, top):
    deep = '{"a":' * 30 + '{"/base64":"/w=="}' + "}" * 30
    http.put(document(top), deep).expect(200)
    assert http.get(document(top)).text == deep + "\n"
    http.put(document(top), '{"a":' + deep + "}").problem(413, "document-too-large")
    assert "/v1/tree" in http.get(document("/teams")).expect(413).json["detail"]
    large = dict.fromkeys("bcd", "x" * 1_000_000)
    assert "/v1/tree" in http.patch(document(top), large).expect(413).json["detail"]
    for part in range(9):
        http.put(document(f"{top}/{part}"), dict.fromkeys("ab", "x" * 1_000_000)).expect(200)
    http.get(document(top)).problem(413, "document-too-large")


def _merged(target, patch):
    """RFC 7396."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        result[name] = _merged(result.get(name), value)
        if value is None:
            del result[name]
    return result


def test_concurrent_writers_agree_with_the_model(ensemble, http, top):
    http.put(document(top), {}).expect(200)

    def work(number):
        rng, steps = random.Random(f"{SEED} {number}"), []
        with as_user(ensemble[number % 3 + 1], "will") as client:
            for _ in range(50):
                method, body = rng.choice(["PUT", "PATCH", "PATCH", "PATCH"]), random_document(rng)
                headers = {"If-Match": "*"} if method == "PUT" else {}
                target = document(top, values="exact")
                done = client.request(method, target, json.dumps(body), headers).expect(200, 409)
                if done.status == 409:
                    done.problem(409, "has-own-value")
                    continue
                steps.append((done.json["zxid"], not done.json["results"], method, body))
                read = client.get(document(top)).expect(200)
                assert read.headers["Aviary-Zxid"] >= done.json["zxid"]
                steps.append((read.headers["Aviary-Zxid"], True, "GET", read))
        return steps

    with ThreadPoolExecutor(6) as pool:
        steps = [step for some in pool.map(work, range(6)) for step in some]
    state, tags = {}, {}
    for zxid, is_idle, method, content in sorted(steps, key=lambda step: step[:2]):
        if method == "GET":
            assert content.json == state, zxid
            assert tags.setdefault(content.etag, state) == state
            continue
        before, state = state, _merged(state, content) if method == "PATCH" else content
        assert (before == state) == is_idle, zxid
    assert len(tags) == len({json.dumps(each, sort_keys=True) for each in tags.values()}) > 50


def test_upserts_parents_and_values_in_a_transaction(http, root, top):
    def transact(*operations):
        steps = [{"op": op, "path": top + path} | more for op, path, more in operations]
        return http.post("/v1/transactions", {"operations": steps})

    done = transact(
        ("put", "/a/b", {"text": "1", "parents": True}),
        ("create", "/a/c/d", {"parents": True}),
        ("check", "/a/b", {"text": "1"}),
        ("put", "/a/b", {"text": "2", "parents": True}),
    )
    assert changes(done) == [
        ("create", "a/b"),
        ("create", "a/c/d"),
        ("check", "a/b"),
        ("set", "a/b"),
    ]
    failed = transact(("put", "/x/y", {"parents": True}), ("check", "/a/b", {"text": "1"}))
    assert failed.expect(412).json["operationIndex"] == 1
    transact(("put", "/x/y", {})).problem(404, "no-parent")
    hide(root, top + "/a/b")
    for guess in "12":
        transact(("check", "/a/b", {"text": guess})).problem(403, "forbidden")


def test_checks_of_values_make_a_counter(ensemble, http, top):
    http.put(znode(top), "0").expect(201)

    def count(member):
        successes = 0
        with member.client() as client:
            for _ in range(40):
                seen = client.get(znode(top, consistency="linearizable")).json["text"]
                steps = [("check", seen), ("put", str(int(seen) + 1))]
                body = {"operations": [{"op": op, "path": top, "text": text} for op, text in steps]}
                successes += client.post("/v1/transactions", body).expect(200, 412).status == 200
        return successes

    with ThreadPoolExecutor(3) as pool:
        total = sum(pool.map(count, ensemble))
    assert int(http.get(znode(top, consistency="linearizable")).json["text"]) == total >= 40


def test_search_and_sizes(http, root, top):
    many = {f"Key{number:03}": 12 for number in range(600)}
    http.put(document(top), {"a": many, "key": {"key": 1}, "z": {"key": 123}}).expect(200)
    hide(root, top + "/key")
    found, cursor = [], top
    while cursor:
        page = http.get(f"/v1/search{top}?name=key&limit=7&cursor={cursor}").expect(200).json
        found, cursor = found + page["paths"], page["next"]
    assert found == [*(f"{top}/a/{name}" for name in many), f"{top}/key", f"{top}/z/key"]
    assert http.get(f"/v1/search{top}?name=k*y&cursor={top}/key/a").json["paths"] == [
        f"{top}/z/key"
    ]
    sizes = http.get(f"/v1/sizes{top}?limit=1").expect(200).json
    # The mark of the document has 24 bytes.
    assert (sizes["znodes"], sizes["bytes"], sizes["hidden"]) == (605, 1203 + 24, 1)
    assert sizes["children"] == [{"name": "a", "znodes": 601, "bytes": 1200}]


def test_targets(http, top):
    assert http.get("/v1/targets" + top).expect(200).json == []
    nerve = json.dumps({"host": "::1", "port": 9, "labels": {"a-b": "c"}})
    http.put(document(top), {"1": "a:1\n", "2": "https://b/x", "3": nerve, "4": "up"}).expect(200)
    groups = http.get("/v1/targets" + top).json
    assert [each["targets"] for each in groups] == [["a:1"], ["b:443"], ["[::1]:9"]]
    assert groups[2]["labels"]["__meta_aviary_label_a_b"] == "c"


def test_a_candidate_is_a_target_only_of_its_own_election(http, top):
    def targets(path):
        return [each["targets"] for each in http.get("/v1/targets" + path).expect(200).json]

    session = http.post("/v1/sessions", {}).json["token"]
    http.put(znode(f"{top}/web/a", parents=True), "a:1").expect(201)
    http.post(f"/v1/elections{top}/leader", {"value": "a:1"}, Aviary_Session=session).expect(201)
    assert targets(top) == [["a:1"]]
    assert targets(f"{top}/leader") == [["a:1"]]
