"""What a balancer and `aviary status` learn about members that run, but cannot serve."""

import http.client
import os
import re
import shutil
import threading
import time
from contextlib import ExitStack, closing

import pytest
from harness import aviary, documents, tls
from harness.access import bearer
from harness.client import Client, znode
from harness.faults import gradual
from harness.networked import ManagedEnsemble
from harness.ports import free_port
from harness.processes import Process
from harness.recommended import RecommendedEnsemble
from harness.waiting import eventually

pytestmark = pytest.mark.long


class Writers:
    """Clients that keep their connections, and note which node has answered each write."""

    def __init__(self, connect, count, size=1, pause=0.1):
        self.answers = []
        self._stopped = threading.Event()
        self._threads = [
            threading.Thread(target=self._write, args=(connect, f"/w{number}", size, pause))
            for number in range(count)
        ]
        for thread in self._threads:
            thread.start()

    def _write(self, connect, path, size, pause):
        client = connect()
        while not self._stopped.wait(pause):
            try:
                answer = client.put(znode(path), os.urandom(size))
            except (OSError, http.client.HTTPException):
                client.close()
                client = connect()
            else:
                node = int(answer.headers["Aviary-Node"])
                self.answers.append((time.monotonic(), node, answer.status))
        client.close()

    def nodes(self, since):
        return {node for moment, node, _ in self.answers if moment > since}

    def successes(self, since):
        return sum(moment > since and status < 300 for moment, _, status in self.answers)

    def close(self):
        self._stopped.set()
        for thread in self._threads:
            thread.join()


@pytest.fixture
def cleanup():
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def slowable(nodes, faults, tmp_path):
    def prepare(node):
        node.process._env["LD_PRELOAD"] = str(faults)
        node.process._env["TEST_FAULT_SYNC"] = str(node.folder / "sync")

    return RecommendedEnsemble(nodes[:3], tmp_path / "alice").found(prepare)


def delay_syncs(node, milliseconds):
    (node.folder / "sync").write_text(str(milliseconds))


def is_ready(node):
    return node.get("/readyz").status == 200


def balance(ensemble, folder, cleanup):
    """Starts HAProxy as in the manual, and returns a function that connects to it."""
    block = documents.blocks("docs/reference/proxies.md", "HAProxy with TLS", "haproxy")[0]
    port, ca = free_port(), ensemble.members[0].folder / "ca.pem"
    text = block.text.replace(":7190", f"127.0.0.1:{port}").replace("/etc/aviary/ca.pem", str(ca))
    for name, node in zip("abc", ensemble.members, strict=True):
        text = text.replace(f"{name}.example.org:7181", f"127.0.0.1:{node.port}")
    (folder / "haproxy.cfg").write_text(text)
    program = shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin")
    command = [program, "-n", "100", "-f", folder / "haproxy.cfg"]
    cleanup.callback(Process("haproxy", command, folder / "haproxy.log").start().kill)
    context = tls.client_context(ca)
    return lambda: Client(port, headers=bearer(ensemble.token), tls=context, timeout=30)


def test_haproxy_leaves_out_a_slow_follower_but_never_a_majority(slowable, tmp_path, cleanup):
    leader = slowable.leader()
    first, second = (node for node in slowable.members if node is not leader)
    writers = cleanup.enter_context(closing(Writers(balance(slowable, tmp_path, cleanup), 9)))
    eventually(lambda: writers.nodes(since=0) == {1, 2, 3}, "all nodes get requests")

    # Two followers lag in turn.
    for slow, other in ((first, second), (second, first)):
        delay_syncs(slow, 4000)
        delay_syncs(other, 0)
        began = time.monotonic()
        eventually(lambda n=slow: not is_ready(n), "the slow follower is not ready", pause=0.1)
        print(f"not ready after {time.monotonic() - began:.1f} s")
        while time.monotonic() < began + 25:
            assert not is_ready(slow) and is_ready(leader)
            time.sleep(0.1)
        assert is_ready(other)
        assert slow.number not in writers.nodes(since=began + 10)
        assert writers.successes(since=began + 10)

    second.get("/readyz").problem(503, "node-behind")
    assert "[-] current" in second.get("/readyz?verbose").expect(503).text
    assert aviary.run("health", "--config", str(second.folder / "aviary.cfg")).returncode == 0
    status = slowable.attempt("status")
    assert f"Node {second.number} is far behind" in status.stdout and status.returncode == 1
    assert "if a node fails, writes stop" in status.stdout

    # Now the quorum needs the slow follower.
    first.process.kill()
    eventually(lambda: is_ready(second), "the needed follower is ready", timeout=2, pause=0.05)
    delay_syncs(second, 0)
    first.start()

    for node in slowable.members:
        delay_syncs(node, 4000)
    began = time.monotonic()
    while time.monotonic() < began + 40:
        reports = [node.get("/v1/node").json for node in slowable.members]
        assert sum(report["behind"] for report in reports) <= 1
        time.sleep(0.1)
    print(f"{writers.successes(since=began + 10)} writes with all disks slow")
    assert writers.successes(since=began + 10)
    for node in slowable.members:
        delay_syncs(node, 0)


def test_overload_leaves_a_ready_majority(slowable, tmp_path, cleanup):
    connect = balance(slowable, tmp_path, cleanup)
    writers = cleanup.enter_context(closing(Writers(connect, 60, size=500_000, pause=0)))
    began = time.monotonic()
    while time.monotonic() < began + 20:
        assert sum(node.get("/v1/node").json["behind"] for node in slowable.members) <= 1
    assert writers.successes(since=began + 10)


@pytest.fixture
def networked(make_networked_ensemble, tmp_path):
    with closing(ManagedEnsemble(tmp_path)) as ensemble:
        yield ensemble.found(3)


def status_at(ensemble, member):
    with ensemble.network.at(member.id):
        return member.node.attempt("status").stdout


def lasting_advice(ensemble, member, text):
    """The advice must stay, and never be to wait."""
    eventually(lambda: re.search(text, status_at(ensemble, member)), text, pause=0.5)
    for _ in range(10):
        time.sleep(1)
        status = status_at(ensemble, member)
        assert "What to do" in status and "What to do: Wait" not in status
    print(status)


def test_a_follower_behind_a_slow_link_is_not_ready(networked, cleanup):
    leader = networked.leader()
    slow, other = networked.followers()
    route = gradual.SlowRoute(networked.network, leader.id, [slow.id], rate=100_000)
    writers = cleanup.enter_context(closing(Writers(leader.client, 1, size=25_000)))
    began = time.monotonic()
    eventually(lambda: slow.http.get("/readyz").status == 503, "it is not ready", pause=0.1)
    print(f"not ready after {time.monotonic() - began:.1f} s")
    assert slow.metric("aviary_lag_seconds") < 5
    for _ in range(100):
        assert slow.http.get("/readyz").status == 503 and other.ready() and leader.ready()
        time.sleep(0.1)
    assert f"Node {slow.id} is far behind" in status_at(networked, other)
    writers.close()
    route.remove_limit()
    eventually(slow.ready, "it has caught up", timeout=60)


def test_status_names_a_cut_link_to_the_leader(networked):
    leader = networked.leader()
    cut, other = networked.followers()
    networked.cut(leader, cut)
    lasting_advice(networked, other, f"Node {cut.id} cannot reach the leader")
    lasting_advice(networked, cut, "Other members still follow")
    lasting_advice(networked, leader, "firewalls")


def test_status_names_the_mtu(networked, cleanup):
    leader = networked.leader()
    small, other = networked.followers()
    gradual.lose_large_packets(networked.network, small.id)
    cleanup.enter_context(closing(Writers(leader.client, 1, size=5_000)))
    for member in (other, leader, small):
        lasting_advice(networked, member, "MTU")
