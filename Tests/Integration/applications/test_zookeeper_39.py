"""Aviary and the ZooKeeper 3.9 of Debian 13 in one ensemble, each as leader and as follower."""

import pytest
from harness.aviary import ROOT
from harness.load import TransactionLoad
from harness.zookeeper import class_path_with

from .support import TIMEOUT, addresses, kill_leader, pause_leader, wait_for

pytestmark = pytest.mark.applications

JARS = ROOT / ".build/debian-13/libzookeeper-java/usr/share/java"


@pytest.mark.parametrize(("first", "others"), [("java", "aviary"), ("aviary", "java")])
def test_the_other_kind_takes_over_and_loses_nothing(make_served, connect, first, others):
    if not JARS.is_dir():
        pytest.skip(f"{JARS} is missing: run scripts/install-applications")
    ensemble = make_served([others, others, first], start=False)
    for server in ensemble.javas:
        server.use_class_path(class_path_with(JARS))
    # With this file, a member without data votes at once. The higher number then wins.
    for number in 2, 3:
        (ensemble[number].data / "initialize").touch()
    ensemble.start(3, 2).wait_ready(TIMEOUT).start(1).wait_ready(TIMEOUT)
    assert ensemble.leader().kind == first
    assert all(server.monitor()["zk_version"].startswith("3.9.") for server in ensemble.javas)
    client = connect(addresses(ensemble))
    client.create("/present", ephemeral=True)
    session = client.client_id[0]
    names = []

    def work():
        for _ in range(50):
            names.append(str(len(names)))
            client.retry(client.ensure_path, f"/written/{names[-1]}")
        if any(node.process.alive for node in ensemble.aviaries):
            wanted = load.acknowledged + 20
            wait_for(lambda: load.acknowledged >= wanted, "writes over HTTP succeed")

    with TransactionLoad(ensemble.aviaries, count=1) as load:
        work()
        kill_leader(ensemble, work)
        assert ensemble.leader().kind == others
        pause_leader(ensemble, work)

    for member in ensemble:
        reader = connect(addresses([member]))
        reader.sync("/")
        assert sorted(reader.get_children("/written"), key=int) == names
        assert reader.exists("/present").ephemeralOwner == session
        assert member.digest_mismatches() == 0
    for node in ensemble.aviaries:
        load.check(node.http)
