"""A plugin for kazoo's own tests. It replaces the module with which they start their servers.

`AVIARY_KAZOO_SERVERS=java` runs the same tests against ZooKeeper.
"""

import itertools
import os
import sys
import time
import types

import pytest
from harness.ensemble import Ensemble
from harness.ports import free_port
from harness.processes import kill_all, take_faults
from harness.tls import Authority
from harness.waiting import eventually
from harness.zookeeper import SUPER_DIGEST
from kazoo.protocol.connection import ConnectionHandler

KIND = os.environ.get("AVIARY_KAZOO_SERVERS", "aviary")
_numbers = itertools.count()
_folder = None


class _Server:
    def __init__(self, cluster, number):
        self._cluster, self._number = cluster, number

    @property
    def _member(self):
        return self._cluster.ensemble[self._number]

    @property
    def address(self):
        return f"127.0.0.1:{self._member.seat.client}"

    @property
    def secure_address(self):
        return f"127.0.0.1:{self._cluster.secure_ports[self._number]}"

    @property
    def running(self):
        return self._member.process.alive

    def run(self):
        if not self.running:
            self._member.start()
            eventually(lambda: self._member.four_letter_word("ruok"), "it listens")

    def stop(self):
        if self.running:
            self._member.stop()


class ZookeeperCluster:
    def __init__(self, jaas_config=None, **_):
        self._login = jaas_config
        self._servers = [_Server(self, number) for number in (1, 2, 3)]
        self._authority = Authority(_folder / f"tls-{next(_numbers)}")
        self._prepare()

    def _prepare(self):
        folder = _folder / f"ensemble-{next(_numbers)}"
        self.ensemble = Ensemble(folder, [KIND] * 3, client_ports=True)
        self.secure_ports = {member.id: free_port() for member in self.ensemble}
        properties = {"readonlymode.enabled": "true"}
        if self._login:
            (folder / "jaas.conf").write_text(self._login)
            properties["java.security.auth.login.config"] = folder / "jaas.conf"
        for member in self.ensemble:
            settings = {
                "4lw.commands.whitelist": "*",
                "maxClientCnxns": 0,
                "reconfigEnabled": "true",
                "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
                "secureClientPort": self.secure_ports[member.id],
                "secureClientPortAddress": "127.0.0.1",
                "ssl.keyStore.location": self._authority.pem(f"node{member.id}"),
                "ssl.trustStore.location": self._authority.ca,
            }
            if KIND == "aviary":
                member.configure(settings | properties)
                continue
            settings |= {
                "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                "localSessionsEnabled": os.environ.get("ZOOKEEPER_LOCAL_SESSION_RO", "false"),
                "localSessionsUpgradingEnabled": "true",
            }
            member.configure(settings)
            properties["file.encoding"] = "UTF-8"
            member.process.command[1:1] = [f"-D{key}={v}" for key, v in properties.items()]

    def __iter__(self):
        return iter(self._servers)

    def __getitem__(self, index):
        return self._servers[index]

    def start(self):
        for server in self:
            server.run()
        self.ensemble.wait_ready()

    def terminate(self):
        """Ends the servers. Their next start has no data."""
        if _folder.exists():
            assert not self.ensemble.differences()
            self.ensemble.kill()
            self._prepare()

    def get_logs(self):
        return [self.ensemble.tails()]

    def get_ssl_client_configuration(self):
        client = self._authority.pem("admin").read_bytes()
        authority = self._authority.ca.read_bytes()
        return {"client_key": client, "client_cert": client, "ca_cert": authority}


sys.modules["kazoo.testing.common"] = types.SimpleNamespace(ZookeeperCluster=ZookeeperCluster)
os.environ["ZOOKEEPER_VERSION"] = "3.8.0"


@pytest.fixture(scope="session", autouse=True)
def _servers_end(tmp_path_factory):
    global _folder
    _folder = tmp_path_factory.mktemp("servers")
    yield
    kill_all()


@pytest.fixture(autouse=True)
def _no_server_fails():
    yield
    faults = take_faults()
    assert not faults, "\n".join(faults)


@pytest.fixture(autouse=True)
def _no_races_within_kazoo(request, monkeypatch):
    """In two tests, one thread waits for an event that another thread sets and soon clears. If the
    first thread is too slow, the test fails with any server. So the second thread begins later."""

    def delay(owner, name):
        method = getattr(owner, name)

        def later(*arguments):
            time.sleep(1)
            return method(*arguments)

        monkeypatch.setattr(owner, name, later)

    if request.node.name == "test_handle_session_loss":
        delay(request.instance, "expire_session")
    elif request.node.name == "test_invalid_sasl_auth":
        delay(ConnectionHandler, "_authenticate_with_sasl")
