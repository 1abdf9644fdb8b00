"""Who gets the login. The table of the rule is in Tests/Unit/Program/ProxyTests."""

import json
import os
import socket

import pytest
from harness import CANNOT, aviary, tls
from harness.access import bearer
from harness.client import Client, znode
from harness.ports import free_port
from harness.proxy import RunningProxy, name_at
from harness.waiting import eventually

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason=f"{CANNOT} act as another user")


def test_its_own_user_gets_the_login(ensemble, proxy):
    eventually(lambda: "rights" in proxy.process.output(), "the proxy has greeted")
    assert all(word in proxy.process.output() for word in ("prod at https://", "alice", "admin"))
    assert name_at(proxy.http) == "alice"
    with proxy.client(headers=bearer(ensemble.run("access", "add", "bob", "read"))) as http:
        assert name_at(http) == "bob"
        http.put(znode("/a")).problem(403, "forbidden")


def test_a_socket_for_both_ip_versions_is_found(proxy):
    with socket.socket(socket.AF_INET6) as dual:
        dual.connect(("::ffff:127.0.0.1", proxy.port))
        dual.sendall(b"GET /v1/whoami HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        assert b'"name":"alice"' in dual.makefile("rb").read()


@needs_root
@pytest.mark.parametrize("user", [1234, 65534])
def test_another_user_gets_nothing(proxy, user):
    reason = "only to its own Unix user."
    for options in ([], ["-X", "PUT"]):
        problem = json.loads(proxy.curl(znode("/theirs"), *options, user=user).communicate()[0])
        assert problem["status"] == 401 and reason in problem["detail"]
    upload = proxy.curl("/v1/tree/theirs", "-T", "/dev/zero", user=user)
    assert reason in json.loads(upload.communicate(timeout=20)[0])["detail"]
    assert "has not named its user" not in proxy.process.output()


@needs_root
def test_another_user_cannot_fill_the_disk(ensemble, proxy, tmp_path):
    def upload(token, *options, **how):
        own = ("-H", f"Authorization: Bearer {token}", "-X", "PUT")
        curl = proxy.curl("/v1/tree/copy", *own, *options, user=1234, **how)
        return json.loads(curl.communicate(timeout=20)[0])

    assert upload("any", "-T", "/dev/zero")["status"] == 413
    with (tmp_path / "zeros").open("w+b") as zeros:
        zeros.truncate(5_000_000)
        chunked = ("-H", "Transfer-Encoding: chunked", "--data-binary", "@-")
        assert upload("any", *chunked, stdin=zeros)["status"] == 413
    large = ("-H", "Content-Length: 5000000", "-H", "Expect: 100-continue", "-d", "")
    assert "own Unix user" in upload("any", *large)["detail"]
    proxy.http.put(znode("/copy"), "small").expect(201)
    exported = proxy.http.get("/v1/tree/copy").expect(200).text
    proxy.http.delete(znode("/copy"))
    assert "status" not in upload(ensemble.token, "--data-binary", exported)
    assert proxy.http.get(znode("/copy", raw=True)).text == "small"


@needs_root
def test_a_proxy_of_nobody_lends_its_login(make_ensemble, tmp_path):
    node = make_ensemble(["aviary"], {"http.token": "a-token-of-the-test"})[1]
    variables = {
        "AVIARY_ENDPOINTS": f"127.0.0.1:{node.seat.http}",
        "AVIARY_TOKEN": "a-token-of-the-test",
    }
    wrapper = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--pdeathsig=KILL"]
    if aviary.run("--version", wrapper=wrapper).returncode != 0:
        pytest.skip(f"{CANNOT} run the executable as another user")
    with RunningProxy(tmp_path, variables, wrapper=wrapper) as proxy:
        roles = [
            json.loads(proxy.curl("/v1/whoami", user=user).communicate()[0])["role"]
            for user in (65534, 0)
        ]
    assert roles == ["admin", "none"]


@pytest.mark.parametrize("value", ["Bearer placeholder", "Bearer"])
def test_a_header_of_the_client_is_named(proxy, value):
    refused = proxy.http.get(znode("/"), Authorization=value).problem(401, "unauthenticated")
    assert "has not lent its login, because the request has its own" in refused["detail"]


def test_the_file_of_a_refused_token_is_named(ensemble, tmp_path):
    file = tmp_path / 'the "token"'
    file.write_text(ensemble.run("access", "add", "dora", "read"))
    with RunningProxy(tmp_path, ensemble.login_variables, "--token", f"@{file}") as proxy:
        eventually(lambda: name_at(proxy.http) == "dora", "the token works")
        file.unlink()
        ensemble.run("access", "revoke", "dora")
        refused = eventually(lambda: proxy.http.get(znode("/")).expect(401), "it is revoked")
        assert f"{file}, which is missing" in refused.json["detail"]
        file.write_text(ensemble.token)
        assert name_at(proxy.http) == "alice"


def test_a_certificate_that_is_not_lent_is_named(make_ensemble, tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    ensemble = make_ensemble(["aviary"], start=False)
    tls.secure(ensemble, authority, settings={"http.tls.clientAuth": "need"}).start().wait_ready()
    options = ["-e", f"127.0.0.1:{ensemble[1].seat.http}", "--cacert", authority.ca]
    with RunningProxy(tmp_path, {}, *options, "--cert", authority.folder / "admin.pem") as proxy:
        proxy.http.put(znode("/a")).expect(201)
        for method in ("GET", "PUT"):
            refused = proxy.http.request(method, znode("/a"), None, {"Via": "1.1 other"})
            detail = refused.problem(401, "unauthenticated")["detail"]
            assert "require a certificate" in detail and "another proxy" in detail


def test_a_socket_that_is_closed_already_gets_nothing(proxy):
    proxy.process.pause()
    with socket.create_connection(("127.0.0.1", proxy.port)) as early:
        early.sendall(b"PUT /v1/znodes/early HTTP/1.1\r\nHost: localhost\r\n\r\n")
    proxy.process.resume()
    eventually(lambda: "has not named its user" in proxy.process.output(), "it has no owner")
    proxy.http.get(znode("/early", consistency="linearizable")).expect(404)


def test_a_foreign_host_or_a_further_proxy_gets_nothing(proxy):
    proxy.http.get("/v1/whoami", Host=f"remote.test:{proxy.port}").problem(421, "misdirected")
    refused = proxy.http.get(znode("/"), X_Forwarded_For="10.0.0.1").problem(401, "unauthenticated")
    assert "has passed another proxy" in refused["detail"]
    assert name_at(proxy.http) == "alice"


def test_a_members_own_token_is_never_lent(ensemble, tmp_path):
    with RunningProxy(tmp_path, {}, "--dir", ensemble.members[0].folder) as proxy:
        assert (
            "has no login" in proxy.http.get(znode("/")).problem(401, "unauthenticated")["detail"]
        )
        assert name_at(proxy.http, **{"Authorization": f"Bearer {ensemble.token}"}) == "alice"


def test_nobody_else_can_serve_its_port_as_localhost(proxy):
    with pytest.raises(OSError, match="in use"):
        socket.create_server(("::1", proxy.port), family=socket.AF_INET6)
    with socket.create_server(("::1", free_port()), family=socket.AF_INET6) as other:
        ended = aviary.run("proxy", "--port", str(other.getsockname()[1]))
    assert ended.returncode == 70 and "[::1]" in ended.stderr


def test_it_refuses_to_be_its_own_node():
    port = str(free_port())
    ended = aviary.run("proxy", "--port", port, "-e", f"localhost:{port}")
    assert ended.returncode == 64 and "the proxy's own address" in ended.stderr


def test_plain_http_at_a_node_is_told_the_way(ensemble):
    node = ensemble.members[0]
    with Client(node.port) as http:
        for answer in (http.get("/v1/cluster"), http.put(znode("/a"), "b" * 2_000)):
            assert answer.expect(400).headers["Connection"] == "close"
            assert "Aviary-Node" not in answer.headers
            assert "https" in answer.text and "`aviary proxy`" in answer.text
    plain = f"http://127.0.0.1:{node.port}"
    ended = ensemble.attempt("set", "/a", "b", "-e", f"{plain},{plain}", "--timeout", "0s")
    assert ended.returncode == 69 and "this port has TLS" in ended.stderr
