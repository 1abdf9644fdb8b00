"""IPv6, and names that resolve late."""

import socket

import pytest
from harness import CANNOT
from harness.client import Client
from harness.hosts import use_hosts
from harness.single import node as node
from harness.waiting import eventually


def test_wildcards_serve_both_families(make_ensemble, tmp_path):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip(f"{CANNOT} use IPv6")
    keys = ["quorumListenOnAllIPs", "quorum.insecure", "clients.insecure", "http.insecure"]
    settings = {**dict.fromkeys(keys, "true"), "http.address": "0.0.0.0", "http.anonymous": "read"}
    ensemble = make_ensemble(settings=settings | {"http.token": "long-enough"}, start=False)
    (tmp_path / "hosts").write_text("::1 six.test\n")
    seats = [member.seat for member in ensemble]
    lines = [f"server.{s.id}=six.test:{s.quorum}:{s.election};{s.client}" for s in seats]
    for member in ensemble:
        member.write_config(lines)
        use_hosts(member, tmp_path / "hosts")
    ensemble.start().wait_ready()
    for host in ("::1", "127.0.0.1"):
        with Client(seats[0].http, host) as http:
            assert {"scheme": "ip", "id": host} in http.get("/v1/whoami").json["identities"]
        with socket.create_connection((host, seats[0].client)) as connection:
            connection.sendall(b"srvr")
            assert b"Mode: " in connection.makefile("rb").read()


@pytest.mark.parametrize("resolves", [True, False])
def test_a_node_waits_for_its_own_name(node, tmp_path, resolves):
    (tmp_path / "hosts").write_text("")
    use_hosts(node, tmp_path / "hosts")
    node.save("myid=1\nquorum.insecure=true\nserver.1=late.test:{seat.quorum}:{seat.election}")
    node.start()
    eventually(lambda: "waiting for this node's own name" in node.process.output(), "it waits")
    if resolves:
        (tmp_path / "hosts").write_text("127.0.0.1 late.test\n")
        node.wait_ready()
    node.stop()
