"""Hard quotas refuse the writes that would exceed them, and no others."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.access import bearer, token_of, write_tokens
from harness.client import children, znode
from harness.waiting import eventually

_numbers = itertools.count()


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    return make_shared_ensemble().wait_sessions()


@pytest.fixture
def http(ensemble):
    return ensemble.followers()[0].http


@pytest.fixture
def base(http):
    path = f"/team-{next(_numbers)}/app"
    http.put(znode(path, parents=True), "12345").expect(201)
    return path


def test_a_quota_counts_what_is_there_and_can_be_changed_and_removed(http, base):
    quota = f"/v1/quotas{base}"
    http.get(quota).problem(404, "no-quota")
    assert http.put(quota, {"maxZnodes": 2}).expect(200).json == {
        "path": base, "maxZnodes": 2, "maxBytes": None, "znodes": 1, "bytes": 5,
    }
    http.put(znode(base + "/a")).expect(201)
    refusal = http.put(znode(base + "/b")).problem(507, "quota", outcome="not-applied")
    assert f"quota of {base}, which uses 2 of 2 znodes" in refusal["detail"]
    assert base in http.get(quota + "/a").problem(404, "no-quota")["detail"]
    http.put(znode(base + "-beside")).expect(201)
    http.put(quota, {"maxZnodes": 3}).expect(200)
    http.put(znode(base + "/b")).expect(201)
    assert http.get(quota).json["znodes"] == 3
    http.delete(quota).expect(204)
    http.delete(quota).problem(404, "no-quota")
    http.put(znode(base + "/c")).expect(201)
    assert base.split("/")[1] not in http.get(children("/zookeeper/quota")).json["children"]


def test_a_subtree_above_its_quota_can_shrink(http, base):
    http.put(f"/v1/quotas{base}", {"maxBytes": 2}).expect(200)
    http.put(znode(base), "123456").problem(507, "quota")
    http.put(znode(base), "1234").expect(200)
    http.put(znode(base), "1").expect(200)
    http.put(znode(base), "12").expect(200)
    http.put(znode(base), "123").problem(507, "quota")


def test_the_operations_of_a_transaction_count_together(http, base):
    http.put(f"/v1/quotas{base}", {"maxZnodes": 3}).expect(200)

    def transact(*operations):
        listed = [{"op": op, "path": f"{base}/{name}"} for op, name in operations]
        return http.post("/v1/transactions", {"operations": listed})

    refusal = transact(("create", "a"), ("create", "b"), ("create", "c")).problem(507, "quota")
    assert refusal["operationIndex"] == 2
    transact(("create", "a"), ("create", "b")).expect(200)
    transact(("delete", "a"), ("create", "c")).expect(200)


def test_concurrent_writes_fill_a_quota_exactly(ensemble, http, base):
    http.put(f"/v1/quotas{base}", {"maxZnodes": 101}).expect(200)

    def fill(member):
        with member.client() as client:
            while client.post(znode(base, name="n", sequential=True)).expect(201, 507).status == 201:
                pass

    with ThreadPoolExecutor(24) as threads:
        list(threads.map(fill, list(ensemble) * 8))
    assert http.get(f"/v1/quotas{base}?consistency=linearizable").json["znodes"] == 101


def test_quotas_cannot_contain_each_other(http, base):
    http.put(f"/v1/quotas{base}", {"maxZnodes": 5}).expect(200)
    for path in (base + "/below", base.removesuffix("/app")):
        http.put(f"/v1/quotas{path}", {"maxZnodes": 5}).problem(409, "quota-overlap")


@pytest.mark.parametrize(
    ("path", "body"),
    [
        ("/a", {}), ("/a", {"maxZnodes": -1}), ("/a", {"maxBytes": "x"}), ("/a", {"bytes": 1}),
        ("/", {"maxZnodes": 1}), ("/aviary", {"maxZnodes": 1}), ("/zookeeper/quota", {"maxZnodes": 1}),
        ("/a/zookeeper_limits", {"maxZnodes": 1}),
    ],
)
def test_a_senseless_quota_is_refused(http, path, body):
    http.put(f"/v1/quotas{path}", body).problem(400, "bad-request")


def test_only_administrators_change_quotas_and_a_restart_keeps_them(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", boss="admin", team="write")
    member = make_ensemble(["aviary"], {"http.tokens": tokens, "http.anonymous": "read"})[1]
    boss, team = bearer(token_of("boss")), bearer(token_of("team"))
    member.http.put("/v1/quotas/team", {"maxZnodes": 1}, **boss).expect(200)
    member.http.put(znode("/team"), **team).expect(201)
    member.http.put("/v1/quotas/team", {"maxZnodes": 9}, **team).problem(403, "forbidden")
    member.http.delete("/v1/quotas/team", **team).problem(403, "forbidden")
    limits = "/zookeeper/quota/team/zookeeper_limits"
    member.http.delete(znode(limits), **team).problem(403, "forbidden")
    operations = [{"op": "set", "path": limits, "text": ""}]
    member.http.post("/v1/transactions", {"operations": operations}, **team).problem(403, "forbidden")
    member.kill()
    member.start().wait_ready().http.put(znode("/team/a"), **team).problem(507, "quota")


def test_a_java_leader_enforces_the_same_quota(java, make_ensemble):
    ensemble = make_ensemble(["aviary", "java", "java"], start=False)
    for server in ensemble.javas:
        server.configure({"enforceQuota": "true"})
    http = ensemble.start().wait_ready()[1].http
    assert ensemble.leader().kind == "java"
    http.put("/v1/quotas/team", {"maxZnodes": 2}).expect(200)
    for path in ("/team", "/team/a"):
        http.put(znode(path)).expect(201)
    # A ZooKeeper leader counts only what it has applied, and a follower can be ahead of it.
    leader = ensemble.leader().kazoo()
    try:
        eventually(lambda: leader.exists("/team/a"), "the leader has applied the writes")
    finally:
        leader.stop()
    http.put(znode("/team/b")).problem(507, "quota")
