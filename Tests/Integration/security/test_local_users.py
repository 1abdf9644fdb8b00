"""A node on loopback trusts its own Unix user, and no other user of the machine."""

import json
import os
import re
import socket
import subprocess
import tempfile
from pathlib import Path

import pytest
from harness import CANNOT, aviary
from harness.access import bearer
from harness.client import znode
from harness.ensemble import Ensemble
from harness.nginx import nginx
from harness.port_ranges import ports_in_a_row
from harness.processes import Process
from harness.proxy import RunningProxy
from harness.relay import Relay
from harness.waiting import eventually

NOBODY, DAEMON = 65_534, 1

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason=f"{CANNOT} act as another user")


def as_user(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "--pdeathsig=KILL"]


def curl(user, url, *options):
    command = [*as_user(user), "curl", "-sg", *options, url]
    return json.loads(subprocess.check_output(command, cwd="/"))


def role_at(port, user, *options, host="127.0.0.1"):
    return curl(user, f"http://{host}:{port}/v1/whoami", *options)["role"]


@pytest.fixture
def shared_folder():
    """Only root may enter pytest's folders."""
    if aviary.run("--version", wrapper=as_user(DAEMON)).returncode != 0:
        pytest.skip(f"{CANNOT} run the executable as another user")
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Path(folder)


def run_as(member, user):
    subprocess.run(["chown", "-R", f"{user}:{user}", member.folder], check=True)
    member.process.command = [*as_user(user), *member.process.command]


def test_only_the_own_user_is_an_administrator(shared_folder):
    ensemble = Ensemble(shared_folder / "one", ["aviary"], {"http.hosts": "aviary.example.org"})
    node = ensemble[1]
    run_as(node, DAEMON)
    try:
        ensemble.start().wait_ready()
        roles = [role_at(node.seat.http, user) for user in (0, DAEMON, NOBODY, 4_321)]
        assert roles == ["none", "admin", "none", "none"]
        # A tunnel of root's, which leaves no sign in the requests.
        with Relay(node.seat.http) as tunnel:
            assert role_at(tunnel.port, NOBODY) == "none"
        url = f"http://127.0.0.1:{node.seat.http}"
        refusal = curl(NOBODY, url + znode("/theirs"), "-X", "PUT")
        assert refusal["status"] == 401 and "admin-token" in refusal["detail"]
        assert curl(NOBODY, url + "/metrics")["status"] == 401
        assert curl(NOBODY, url + "/readyz", "-o", "/dev/null", "-w", "%{http_code}") == 200
        token = (node.data / "admin-token").read_text().strip()
        header = f"Authorization: {bearer(token)['Authorization']}"
        assert role_at(node.seat.http, NOBODY, "-H", header) == "admin"
    finally:
        ensemble.close()


def test_the_user_is_known_over_ipv6(make_ensemble):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip(f"{CANNOT} use IPv6")
    node = make_ensemble(["aviary"], {"http.address": "::1"}, start=False)[1].start()
    assert eventually(lambda: role_at(node.seat.http, 0, host="[::1]"), "it answers") == "admin"
    assert role_at(node.seat.http, NOBODY, host="[::1]") == "none"


def test_a_client_may_close_its_direction_first(make_ensemble):
    node = make_ensemble(["aviary"])[1]
    node.process.pause()
    with socket.create_connection(("127.0.0.1", node.seat.http)) as connection:
        connection.sendall(b"GET /v1/whoami HTTP/1.1\r\nHost: localhost\r\n\r\n")
        connection.shutdown(socket.SHUT_WR)
        node.process.resume()
        assert b'"role":"admin"' in connection.makefile("rb").read()


def test_a_token_alone_leaves_anonymous_clients_no_role(make_ensemble):
    node = make_ensemble(["aviary"], {"http.token": "t" * 32}, start=False)[1].start().wait_ready()
    node.http.put(znode("/a")).expect(401)


def test_the_clients_of_nginx_get_no_role(make_ensemble, tmp_path):
    node = make_ensemble(["aviary"])[1]
    with nginx(
        tmp_path / "nginx", f"location / {{ proxy_pass http://127.0.0.1:{node.seat.http}; }}"
    ) as proxy:
        assert role_at(proxy.seat.http, NOBODY) == "none"


def test_the_proxy_lends_its_user_to_nobody(make_ensemble, tmp_path):
    node = make_ensemble(["aviary"])[1]
    with RunningProxy(tmp_path, {}, "-e", f"127.0.0.1:{node.seat.http}") as proxy:
        assert role_at(proxy.port, 0) == "admin"
        assert role_at(proxy.port, NOBODY) == "none"
        assert role_at(proxy.port, NOBODY, "-u", "ann:secret") == "none"
        assert (
            role_at(
                proxy.port, 0, "-H", "Sec-Fetch-Site: cross-site", "-H", "Sec-Fetch-Dest: document"
            )
            == "none"
        )


@pytest.mark.parametrize("number", [1, 3])
def test_another_user_cannot_be_a_member(shared_folder, number):
    """The member with the higher number opens the connection, so both directions are tried."""
    ensemble = Ensemble(shared_folder / "three", ["aviary"] * 3)
    stranger = ensemble[number]
    others = [member for member in ensemble if member is not stranger]
    run_as(stranger, DAEMON)
    try:
        for member in others:
            (member.data / "initialize").touch()
        ensemble.start()
        others[0].wait_ready().http.put(znode("/secret")).expect(201)
        eventually(
            lambda: any("quorum.insecure" in each.process.output() for each in others),
            "it is refused",
        )
        assert not stranger.ready()

        ensemble.stop()
        for member in ensemble:
            member.configure({"quorum.insecure": "true"})
        ensemble.start().wait_ready()
        assert curl(DAEMON, f"http://127.0.0.1:{stranger.seat.http}/v1/znodes/secret")["stat"]
    finally:
        ensemble.close()


def local_as_overflow_user(nodes):
    """In a user namespace, every unmapped user looks like this one, so no node trusts it."""
    http, quorum, election = (str(ports_in_a_row(nodes)) for _ in range(3))
    namespace = ["unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
    ports = ["--http-port", http, "--quorum-port", quorum, "--election-port", election]
    return [*namespace, aviary.binary(), "local", "--nodes", str(nodes), *ports]


def test_a_local_ensemble_that_knows_no_users_ends_at_once(tmp_path):
    command = local_as_overflow_user(3)
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=30)
    assert ended.returncode == 1 and "which Unix user" in ended.stderr
    assert "--tls tls" in ended.stderr and "AVIARY_QUORUM_INSECURE=true" in ended.stderr
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(("nodes", "variables"), [(1, {}), (3, {"AVIARY_QUORUM_INSECURE": "true"})])
def test_it_prints_commands_with_the_token(tmp_path, nodes, variables):
    variables = aviary.environment() | variables
    command = local_as_overflow_user(nodes)
    local = Process("local", command, tmp_path / "log", variables, tmp_path).start()
    try:
        eventually(lambda: "Ctrl-C stops" in local.output(), "it is up")
        *commands, status = re.findall(r"(?m)^  ((?:curl|export|\S+ status).*)", local.output())
        script = "\n".join([*commands, status.replace("status", "get /greeting")])
        printed = subprocess.check_output(["sh", "-ec", script], cwd=tmp_path, text=True)
        assert printed.count("hello, world") == 2
    finally:
        local.terminate()
