"""Crowds of connections, and a slow link. `make bench` has the storms of whole fleets."""

import socket
import ssl
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress

import pytest
from harness import aviary, tls
from harness.client import znode
from harness.faults.networks import NetworkedEnsemble, why_no_networks
from harness.ports import free_port
from harness.waiting import eventually


@pytest.fixture
def authority(tmp_path):
    return tls.Authority(tmp_path / "tls")


@pytest.fixture
def greet(authority):
    """Opens connections, which then all send the first message of a handshake."""
    output = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        authority.context().wrap_bio(ssl.MemoryBIO(), output, server_hostname="x").do_handshake()
    hello = output.read()

    def greet(port, count):
        for _ in range(count):
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", port), 60))
            connection.sendall(hello)
            yield connection

    with ExitStack() as stack:
        yield lambda port, count: list(greet(port, count))


def test_only_the_clients_that_have_stayed_get_handshakes(make_ensemble, authority, greet):
    node = tls.secure(make_ensemble(["aviary"], start=False), authority).start().wait_ready()[1]
    node.process.pause()
    for each in greet(node.seat.http, 200):
        each.close()
    patient = greet(node.seat.http, 10)
    node.process.resume()
    assert all(each.recv(1) for each in patient)
    lines = b'{reason="abandoned"} 200\naviary_http_shed_total{reason="late"} 0\n'
    eventually(lambda: lines in node.http.get("/metrics").body, "they are counted")


@pytest.mark.long
def test_handshakes_on_zookeepers_port_cause_no_election(make_ensemble, authority, greet):
    ensemble = tls.secure(make_ensemble(start=False), authority, authority)
    ports = {member.id: free_port() for member in ensemble}
    for member in ensemble:
        stores = tls.store_settings(authority, f"node{member.id}")
        member.configure({key.replace(".quorum", ""): value for key, value in stores.items()})
        member.configure({"secureClientPort": ports[member.id], "ssl.clientAuth": "none"})
    leader = ensemble.start().wait_ready().leader()
    before = leader.http.put(znode("/mark")).json["zxid"]
    for each in greet(ports[leader.id], 1000):
        with suppress(ConnectionError):
            each.recv(1)
    assert leader.http.put(znode("/mark")).json["zxid"][:8] == before[:8]


@pytest.mark.long
def test_large_writes_over_a_slow_link_cost_no_lock(tmp_path):
    if reason := why_no_networks():
        pytest.skip(reason)
    with ExitStack() as stack:
        ensemble = stack.enter_context(closing(NetworkedEnsemble(tmp_path)))
        leader = ensemble.start().wait_ready().leader()
        network = ensemble.network
        shape = "qdisc add dev eth0 root tbf rate 50mbit burst 64k latency 100ms"
        subprocess.run(["tc", "-n", network.namespace(leader.id), *shape.split()], check=True)
        # The followers' renewals have to cross the slow link.
        urls = [f"http://{network.address(m.id)}:{m.seat.http}" for m in ensemble.followers()]
        locks = []
        for number, nodes in enumerate([*urls, ",".join(urls)]):
            command = ["ip", "netns", "exec", network.namespace("switch"), aviary.binary(), "lock"]
            command += [f"/lock{number}", "--", "sh", "-c", "echo held; sleep 45"]
            variables = aviary.environment() | {"AVIARY_ENDPOINTS": nodes}
            lock = subprocess.Popen(command, env=variables, stdout=subprocess.PIPE)
            locks.append(stack.enter_context(lock))
            assert lock.stdout.readline() == b"held\n"

        def write(number):
            written = 0
            with ensemble[number % 3 + 1].client(timeout=60) as http:
                while all(each.poll() is None for each in locks):
                    written += http.put(znode(f"/large{number}"), b"x" * 1_000_000).status < 300
            return written

        with ThreadPoolExecutor(12) as pool:
            written = sum(pool.map(write, range(12)))
        print(written, "MB written")
        assert written > 12
        assert [each.wait() for each in locks] == [0, 0, 0]
