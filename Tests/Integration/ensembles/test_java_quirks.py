"""What ZooKeeper servers and their clients do that could harm a mixed ensemble."""

import os
import shutil

import pytest
from harness import peers, wire
from harness.aviary import AviaryMember
from harness.client import children, znode
from harness.waiting import eventually
from harness.zookeeper import SUPER_USER
from kazoo.exceptions import NoAuthError

pytestmark = pytest.mark.usefixtures("java")


def _run(ensemble, *groups):
    """Kills all members. Then starts the groups in turn, each when the earlier ones are ready."""
    ensemble.kill()
    for group in groups:
        ensemble.start(*group).wait_ready(120)


def _create(server, prefix, count, value=b""):
    client = server.kazoo()
    for result in [client.create_async(f"/{prefix}{n}", value) for n in range(count)]:
        result.get()
    client.stop()
    client.close()


def _count(node, prefix):
    with node.client() as client:
        answer = client.get(children("/", prefix=prefix, consistency="linearizable"))
    return len(answer.json["children"]) if answer.status == 200 else None


@pytest.fixture
def java_leads(make_ensemble):
    ensemble = make_ensemble(("aviary", "java", "java"), start=False)
    _run(ensemble, (2, 3), (1,))
    return ensemble.wait_sessions()


def test_a_failed_multi_in_a_diff_is_understood(java_leads):
    node, client = java_leads[1], java_leads[3].kazoo()
    node.kill()
    transaction = client.transaction()
    transaction.create("/new")
    transaction.create("/zookeeper")
    assert all(isinstance(result, Exception) for result in transaction.commit())
    client.stop()
    client.close()
    for _ in range(2):
        node.start().wait_ready()
        assert node.synchronizations()[-1] == "DIFF"
        node.http.get(znode("/new")).problem(404, "no-node")
        node.kill()


def test_a_secret_that_replaces_a_deleted_one_does_not_open_the_history(java_leads):
    """The super user does here what any client can do under a leader with ZooKeeper 3.9.3."""
    node, client = java_leads[1], java_leads[3].kazoo()
    client.add_auth("digest", SUPER_USER)
    planted = bytes(32)

    def ask(secret):
        node.http.get(znode("/", consistency="linearizable")).expect(200)
        return node.http.get(peers.HISTORY, Aviary_Peer=peers.sign(secret, node))

    try:
        ask(client.get("/aviary/secret")[0]).expect(200, 410)
        transaction = client.transaction()
        transaction.delete("/aviary/secret")
        transaction.create("/aviary/secret", planted)
        assert transaction.commit() == [True, "/aviary/secret"]
    finally:
        client.stop()
        client.close()
    assert "deleted" in ask(planted).problem(403, "forbidden")["detail"]
    eventually(lambda: "has deleted the ensemble's secret" in node.process.output(), "it warns")


def test_no_acl_grows_in_the_log_of_a_java_leader(java_leads):
    acl = [{"scheme": "digest", "id": "🐦" * 4_000 + ":x", "perms": ["read"]}]
    operations = [{"op": "create", "path": "/bird", "acl": acl}]
    java_leads[1].http.post("/v1/transactions", {"operations": operations}).problem(400, "bad-acl")


def test_zookeeper_clients_cannot_publish_addresses(java_leads):
    eventually(lambda: java_leads[1].http.get(znode("/aviary/nodes/1")).status == 200, "it is there")
    client = java_leads[3].kazoo()
    try:
        with pytest.raises(NoAuthError):
            client.create("/aviary/nodes/0", b'{"http":"elsewhere:1"}')
        with pytest.raises(NoAuthError):
            client.set("/aviary/nodes/1", b'{"http":"elsewhere:1"}')
    finally:
        client.stop()
        client.close()


@pytest.mark.long
def test_a_missing_log_is_noticed_after_a_snapshot_without_a_digest(make_ensemble):
    """A follower that has joined by SNAP has such a snapshot."""
    ensemble = make_ensemble(("java",) * 3, {"preAllocSize": 64}, start=False)
    _run(ensemble, (1, 2))
    _create(ensemble[1], "early", 600)
    ensemble.start(3).wait_ready()
    for prefix, count in (("paid", 100), ("late", 5)):
        _run(ensemble, (1, 2), (3,))
        _create(ensemble[3], prefix, count)
    java = ensemble[3]
    java.kill()
    node = AviaryMember(java.seat, ensemble.folder / "3-aviary", java._server_lines, {})
    shutil.rmtree(node.data)
    node.data.symlink_to(java.data)
    ensemble.members[3] = node.start().wait_ready()
    node.kill()
    (log,) = [log for log in node.log_files() if b"/paid0" in log.read_bytes()]
    log.unlink()
    node.start().wait_ready()
    assert _count(node, "paid") == 100


@pytest.mark.long
def test_a_diff_that_lacks_an_epoch_is_replaced_by_the_whole_state(make_ensemble):
    """Server 5 gets an epoch by SNAP, and later sends a DIFF from its log files."""
    kinds = ("aviary", "aviary", "java", "java", "java")
    ensemble = make_ensemble(kinds, {"preAllocSize": 64}, start=False)
    _run(ensemble, (3, 4, 5), (1, 2))
    _create(ensemble[3], "large", 20, os.urandom(100_000))
    _run(ensemble, (3, 4, 5), (1, 2))
    _create(ensemble[3], "a", 5)
    _count(ensemble[1], "a")
    ensemble[1].kill()
    _create(ensemble[3], "b", 5)
    _run(ensemble, (2, 3, 4))
    _create(ensemble[3], "paid", 700, b"x" * 3_000)
    ensemble.start(5).wait_ready()
    _run(ensemble, (3, 4, 5))
    _create(ensemble[3], "c", 5)
    ensemble.start(1).wait_ready()
    eventually(lambda: _count(ensemble[1], "paid") is not None, "it answers")
    assert _count(ensemble[1], "paid") == 700


def test_a_vote_that_arrives_before_the_election_is_not_lost(make_ensemble):
    """ZooKeeper does not repeat its vote while it receives votes."""
    ensemble = make_ensemble(("aviary", "java", "aviary"), start=False)
    for member in ensemble.aviaries:
        (member.data / "initialize").touch()
    _run(ensemble, (1, 3), (2,))
    assert ensemble.wait_sessions().leader().id == 3
    ensemble[1].process.pause()
    ensemble[3].kill()
    # ZooKeeper's pauses grow to 3.2 s meanwhile, which is longer than Aviary's longest pause.
    eventually(lambda: "time out: 6400" in ensemble[2].process.output(), "Java has voted", 30)
    ensemble[1].process.resume()
    ensemble.wait_ready(30)


def test_a_follower_gets_its_commits_in_order_while_large_sessions_end(make_ensemble):
    """Otherwise it would never answer a write again."""
    ensemble = make_ensemble(("java", "aviary", "aviary"), start=False, client_ports=True)
    for member in ensemble.aviaries:
        (member.data / "initialize").touch()
    _run(ensemble, (2, 3), (1,))

    def owner(member, parent, count):
        connection = member.connect()
        connection.create(parent)
        for first in range(0, count, 10_000):
            numbers = range(first, min(count, first + 10_000))
            creates = [(wire.CREATE, f"{parent}/{number}", b"", wire.OPEN, 1) for number in numbers]
            connection.ok(wire.MULTI, *wire.multi(*creates))
        return connection

    # The large one comes first, because the others send no pings while they wait.
    large = owner(ensemble.leader(), "/large", 30_000)
    writer, small = owner(ensemble[1], "/writer", 0), owner(ensemble[1], "/small", 11)
    # While the leader ends the large session, the end of the small one and a write arrive.
    large.send(wire.CLOSE_SESSION)
    small.send(wire.CLOSE_SESSION)
    for _ in range(20):
        writer.ok(wire.SET_DATA, "/writer", b"", -1)
    eventually(lambda: not ensemble[2].http.get(children("/small")).json["children"], "it has ended")
    writer.ok(wire.SET_DATA, "/writer", b"", -1)
