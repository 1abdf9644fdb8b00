"""A member of this build keeps its safe defaults while a member of the last release leads."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.client import acl, document, tree, znode
from harness.earlier import runs
from harness.trees import add_job, lines

pytestmark = pytest.mark.old_binary


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    """The last release has created it, and only its leader is not upgraded yet."""
    ensemble = make_shared_ensemble(start=False)
    for member in ensemble:
        runs(member, os.environ["AVIARY_OLD_BINARY"])
    leader = ensemble.start().wait_ready().wait_announced().leader()
    for member in ensemble.followers():
        member.stop()
        runs(member, aviary.binary())
        member.start().wait_ready()
    assert ensemble.wait_sessions().leader() is leader
    return ensemble


def test_tags_stay_as_they_are(ensemble):
    ensemble.leader().http.put(znode("/tagged")).expect(201)
    assert len({member.http.get(znode("/tagged")).etag for member in ensemble}) == 1


def test_two_imports_do_not_mix(ensemble):
    clients = [member.client() for member in ensemble.followers()]
    bodies = [lines(a="1", b="0"), lines(a="0", b="1")]
    with ThreadPoolExecutor(2) as pool:
        for number in range(20):
            clients[0].put(tree(f"/race{number}"), lines(a="0", b="0")).expect(200)
            target = tree(f"/race{number}", onConflict="replace")
            for sent in [pool.submit(clients[n].put, target, bodies[n]) for n in range(2)]:
                sent.result().expect(200)
            assert sum(clients[0].get(document(f"/race{number}")).json.values()) == 1


def test_an_undo_keeps_the_counter(ensemble):
    http = ensemble.followers()[0].http
    http.delete(znode(add_job(http, "/queue"))).expect(204)
    http.post("/v1/undo", {"zxid": http.delete(znode("/queue")).zxid}).expect(200)
    assert add_job(http, "/queue") == "/queue/j-0000000001"


def test_a_new_znode_gets_the_acl_of_its_parent(ensemble):
    entries = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read", "create"]}]
    ensemble.leader().http.put(znode("/vault")).expect(201)
    ensemble.leader().http.put(acl("/vault"), entries).expect(200)
    http = ensemble.followers()[0].http
    http.put(znode("/vault/secret")).expect(201)
    assert http.get(acl("/vault/secret")).json == entries
