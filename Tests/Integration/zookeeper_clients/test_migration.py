"""The steps of docs/appendices/zookeeper.md: from three ZooKeeper servers to three nodes, and back."""

import os
import re
import threading

import pytest
from harness import aviary
from harness.client import Client, znode
from harness.processes import Process
from harness.waiting import eventually
from harness.zookeeper import SUPER_USER
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss
from kazoo.retry import KazooRetry

pytestmark = pytest.mark.usefixtures("java")


class Clients:
    """One client holds a lock all the time. Three others count under another lock, and watch."""

    def __init__(self, servers):
        self.lost, self.failures, self.acknowledged = [], [], []
        self.seen = {}
        self._stop, self._holders = threading.Event(), []
        self.all = [self._connect(servers) for _ in range(4)]
        self.sessions = [client.client_id[0] for client in self.all]
        self.all[0].create("/written")
        self.all[0].create("/count", b"0")
        self.all[0].Lock("/held", "first").acquire()
        self._threads = [threading.Thread(target=self._run, args=(n,)) for n in (1, 2, 3)]
        for thread in self._threads:
            thread.start()

    def _connect(self, servers):
        retry = {"max_tries": -1, "max_delay": 0.2}
        hosts = ",".join(f"127.0.0.1:{server.seat.client}" for server in servers)
        client = KazooClient(hosts, 30, connection_retry=retry, command_retry=KazooRetry(**retry))
        client.add_listener(lambda state: state == KazooState.LOST and self.lost.append(client))
        client.start(timeout=60)
        return client

    def _run(self, number):
        client = self.all[number]
        try:
            client.retry(client.sync, "/")
            client.DataWatch("/count", lambda data, _: self.seen.update({number: int(data)}))
            lock = client.Lock("/contended")
            while not self._stop.is_set():
                with lock:
                    self._holders.append(number)
                    self._count(client)
                    assert self._holders.pop() == number and not self._holders
        except Exception as failure:
            self.failures.append(failure)

    def _count(self, client):
        """Writes the next number to two znodes, in one transaction."""
        data, stat = client.retry(client.get, "/count")
        transaction, number = client.transaction(), int(data) + 1
        transaction.set_data("/count", b"%d" % number, stat.version)
        transaction.create(f"/written/{number}")
        try:
            if not isinstance(transaction.commit()[0], Exception):
                self.acknowledged.append(number)
        except ConnectionLoss:
            pass

    def progress(self):
        """Waits until more is written, and until all watches have shown it."""
        wanted = len(self.acknowledged) + 30
        eventually(lambda: self.failures or len(self.acknowledged) >= wanted, "they write", 60)
        assert not self.failures and not self.lost
        last = self.acknowledged[-1]
        eventually(lambda: all(self.seen[n] >= last for n in (1, 2, 3)), "all watches fire")

    def stop(self):
        self._stop.set()
        for thread in self._threads:
            thread.join(60)

    def check(self):
        assert not self.failures and not self.lost
        assert [client.client_id[0] for client in self.all] == self.sessions
        client = self.all[1]
        client.sync("/")
        assert client.Lock("/held").contenders() == ["first"]
        assert len(set(self.acknowledged)) == len(self.acknowledged)
        assert set(self.acknowledged) <= set(map(int, client.get_children("/written")))


def _mode(server):
    found = re.search(r"^Mode: (\w+)", server.four_letter_word("srvr"), re.MULTILINE)
    return found and found[1]


def _replace_all(servers, clients, replacement):
    """Stops each server, the leader last, and starts the other program with the same files."""
    for server in sorted(servers, key=lambda server: _mode(server) == "leader"):
        server.stop()
        server.process = replacement(server)
        server.start()
        eventually(lambda: all(map(_mode, servers)), "all members serve", 90)
        clients.progress()


def _as_aviary(server):
    command = [aviary.binary(), "serve", "--config", server.config, "--http-port", server.seat.http]
    log = server.folder / "aviary.log"
    return Process(f"aviary {server.id}", command, log, aviary.environment(), server.folder)


@pytest.mark.parametrize(
    "reconfig", ["false", pytest.param("true", marks=pytest.mark.long)], ids=["static", "dynamic"]
)
def test_from_zookeeper_to_aviary_and_back_under_load(make_served, reconfig):
    servers = make_served(["java"] * 3, {"reconfigEnabled": reconfig})
    javas = {server.id: server.process for server in servers}
    clients = Clients(servers)
    try:
        clients.progress()
        _replace_all(servers, clients, _as_aviary)
        for server in servers:
            assert "aviary" in server.monitor()["zk_version"]
            with Client(server.seat.http) as http:
                assert len(http.get("/v1/locks/held").expect(200).json["holders"]) == 1
                assert int(http.get(znode("/count")).expect(200).json["text"]) > 100
        _replace_all(servers, clients, lambda server: javas[server.id])
    finally:
        clients.stop()
    clients.check()
    assert [server.digest_mismatches() for server in servers] == [0, 0, 0]
    for client in clients.all:
        client.stop()


def test_zookeeper_follows_although_its_members_were_dynamic_once(make_served):
    servers = make_served(["java"] * 3, {"reconfigEnabled": "true"})
    client = servers[1].kazoo(auth_data=[("digest", SUPER_USER)])
    version = client.reconfig(None, "9", None)[1].mzxid
    client.stop()
    for server in servers:
        eventually(lambda s=server: f".{version:x}" in s.config.read_text(), "the file has it")
    servers.kill()
    for server in servers:
        server.config.write_text(server.config.read_text().replace("Enabled=true", "Enabled=false"))
    servers.start().wait_ready()
    leader = next(server for server in servers if _mode(server) == "leader")
    java, migrated = (server for server in servers if server is not leader)
    migrated.stop()
    migrated.process = _as_aviary(migrated)
    migrated.start()
    eventually(lambda: _mode(migrated), "it serves", 90)
    # With the newest transaction, the migrated member wins the next election.
    java.kill()
    migrated.connect().create("/newest")
    leader.kill()
    java.start()
    eventually(lambda: (_mode(migrated), _mode(java)) == ("leader", "follower"), "it leads", 60)
    java.connect().create("/newest/child")


def test_mistakes_at_the_first_start_change_no_file(make_served):
    (server,) = make_served(["java"], start=False)
    server.write_config([])
    server.start().wait_ready()
    folder = server.data / "version-2"
    start = ["serve", "--config", server.config, "--http-port", "0"]
    assert "is ZooKeeper still running?" in aviary.run(*start).stderr
    server.stop()
    if os.geteuid() == 0:
        os.chown(folder, 65_534, -1)
        assert "start Aviary as this user" in aviary.run(*start).stderr
    assert not list(folder.glob("aviary.*"))


@pytest.mark.long
def test_a_member_that_is_zookeeper_again_is_not_reported_as_down(make_served):
    servers = make_served(["java"] * 3)
    staying, returning = followers = [server for server in servers if _mode(server) != "leader"]
    java = returning.process

    def replace(server, process):
        server.stop()
        server.process = process
        server.start()
        eventually(lambda: all(map(_mode, servers)), "all members serve", 90)

    def seen():
        with Client(staying.seat.http) as http:
            members = http.get("/v1/cluster").expect(200).json["members"]
        return next(member for member in members if member["id"] == returning.id)

    for server in followers:
        replace(server, _as_aviary(server))
    eventually(lambda: seen().get("disk"), "it has answered over HTTP")
    replace(returning, java)
    eventually(lambda: not seen().get("version"), "its old report is dropped", 60)
    eventually(lambda: seen()["up"] and seen()["role"] == "follower", "it counts as a follower")
    returning.stop()
    eventually(lambda: seen()["role"] == "down", "its end is still noticed")
