"""A plain read is current, or refused."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import document, znode
from harness.events import Held, Stream, events, wait_held
from harness.openapi import OPERATIONS
from harness.waiting import eventually

ADMIN = {"Authorization": "Bearer of-the-administrator"}
# All other routes that read are about the tree.
ABOUT_NODES = (
    *("/livez", "/readyz", "/metrics", "/commands", "/v1/node", "/v1/cluster", "/v1/snapshots"),
    *("/v1/recovery", "/v1/clients", "/v1/watchers", "/v1/whoami", "/v1/sign-in", "/signed-in"),
    *("/v1/openapi.json", "/v1/problems", "/dashboard", "/client"),
)
READS = [
    each
    for each in OPERATIONS
    if (each.method == "GET" or each.address == "/v1/reads")
    and each.address != "/"
    and not each.address.startswith(ABOUT_NODES)
]


def open_session(member):
    session = member.http.post("/v1/sessions", {"timeout": "30s"}).expect(201).json
    return session["id"], {"Aviary-Session": session["token"]}


def wait_cut_off(member):
    def refuses_at_once():
        start = time.monotonic()
        status = member.http.get(znode("/"), Request_Timeout="2s").status
        return status == 503 and time.monotonic() - start < 1

    eventually(refuses_at_once, "it refuses reads at once")


def test_a_member_that_is_cut_off_refuses_every_route_of_the_tree(make_networked_ensemble):
    ensemble = make_networked_ensemble()
    leader, (alone, other) = ensemble.leader(), ensemble.followers()
    old_tag = leader.http.put(znode("/app/flag", parents=True), "old").expect(201).etag
    session, secret = open_session(leader)
    token = leader.http.post("/v1/locks/lock", **secret).expect(201).json["token"]
    alone.http.get(znode("/lock")).expect(200)
    ensemble.cut(alone, leader)
    ensemble.cut(alone, other)
    new_tag = leader.http.put(znode("/app/flag"), "new").expect(200).etag
    wait_cut_off(alone)

    def read(operation, *parameters, **headers):
        path = "lock" if "{token}" in operation.address else "app"
        target = operation.address.format(path=path, token=token, id=session, key="key")
        required = {"path": "path=/app", "name": "name=flag"}
        query = ["timeout=1s", *parameters]
        query += [text for name, text in required.items() if name in operation.names("query")]
        body = (
            b'{"operations":[{"op":"get","path":"/app"}]}' if operation.method == "POST" else None
        )
        return alone.http.request(
            operation.method, f"{target}?{'&'.join(query)}", body, ADMIN | headers
        )

    assert len(READS) >= 19
    for operation in READS:
        assert read(operation).status == 503, operation
        assert read(operation, **{"Aviary-Min-Zxid": "0x1"}).status == 503, operation
        if "consistency" in operation.names("query"):
            # /app has no quota.
            expected = 404 if "quotas" in operation.address else 200
            assert read(operation, "consistency=local").status == expected, operation
            # Only a quorum can say that an entry holds its lock.
            expected = 503 if "{token}" in operation.address else expected
            assert read(operation, "maxStale=1h").status == expected, operation
            read(operation, "maxStale=1s").problem(503, "too-stale")
    for target in ("/livez", "/metrics", "/v1/cluster", "/v1/cluster/members", "/v1/recovery"):
        alone.http.get(target, **ADMIN).expect(200)

    poll = znode("/app/flag", raw=True, consistency="local", wait="1s")
    assert alone.http.get(poll).text == "old"
    alone.http.get(poll, If_None_Match='"0"').problem(503, "electing")
    alone.http.get(poll, If_None_Match=old_tag).expect(304)
    alone.http.get(poll, If_None_Match=new_tag).problem(503, "electing")
    newer = leader.http.get(document("/app")).expect(200).etag
    alone.http.get(document("/app", consistency="local", wait="1s"), If_None_Match=newer).expect(
        503
    )


def test_what_waits_at_a_node_without_a_leader_ends(make_ensemble):
    ensemble = make_ensemble()
    alone = ensemble.followers()[0]
    known = {"If_None_Match": alone.http.put(znode("/a"), "1").expect(201).etag}
    alone.http.post("/v1/locks/lock", **open_session(alone)[1]).expect(201)
    _, waiter = open_session(alone)
    with (
        Held(alone, znode("/a", raw=True, wait="50s"), **known) as poll,
        Held(alone, znode("/a", raw=True, wait="50s", maxStale="1h"), **known) as bounded,
        Held(alone, znode("/a", raw=True, wait="50s", consistency="local"), **known) as local,
        Held(alone, events("/a", wait="50s")) as batch,
        Stream(alone, events("/a", wait="50s"), accept="application/x-ndjson") as lines,
        Stream(alone, events("/a")) as stream,
        alone.client() as client,
        ThreadPoolExecutor() as pool,
    ):
        queued = pool.submit(client.post, "/v1/locks/lock?wait=50s", **waiter)
        wait_held(alone, 7)
        others = [member for member in ensemble if member is not alone]
        for member in others:
            member.kill()
        for held in (poll, bounded, batch):
            held.answer().problem(503, "electing")
        assert [line["end"] for line in lines.objects()] == ["electing"]
        assert [message.name for message in stream.messages()] == ["bookmark", "bye"]
        assert queued.result().expect(202).json["position"] == 1

        alone.http.get(events("/a"), Accept="application/x-ndjson").problem(503, "electing")
        with Stream(alone, events("/a")) as again:
            assert again.status == 200
            assert [message.name for message in again.messages()] == ["bookmark", "bye"]

        assert not local.is_answered
        others[0].start().wait_ready().http.put(znode("/a"), "2").expect(200)
        assert local.answer().expect(200).text == "2"


@pytest.mark.parametrize("has_election", [False, True])
def test_a_read_sees_the_write_at_another_node(make_ensemble, has_election):
    ensemble = make_ensemble()
    leader, followers = ensemble.leader(), ensemble.followers()
    for number in range(100):
        followers[number % 2].http.put(znode("/a"), str(number)).expect(200, 201)
        if has_election and number == 50:
            leader.kill()
        assert followers[1 - number % 2].http.get(znode("/a", raw=True)).text == str(number)
