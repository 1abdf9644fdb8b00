"""An ensemble with tokens files moves to replicated access."""

import hashlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.access import admin_token, bearer, token_of, write_tokens
from harness.managed import refused, succeeded
from harness.waiting import eventually


def access(member, *arguments):
    options = ("-e", f"127.0.0.1:{member.seat.http}", "--token", admin_token(member))
    return aviary.run("access", *arguments, *options)


def ask(member, token, target="/v1/znodes/", method="GET"):
    with member.client(headers=bearer(token)) as client:
        return client.request(method, target)


@pytest.fixture
def ensemble(make_ensemble, tmp_path):
    write_tokens(tmp_path / "tokens", old="write")
    settings = {"http.tokens": tmp_path / "tokens", "http.anonymous": "read"}
    settings |= {"clients.insecure": "true", "clientPortAddress": "127.0.0.1"}
    made = make_ensemble(settings=settings, client_ports=True)
    eventually(lambda: access(made[1], "enable", "--dry-run").returncode == 0, "all are known")
    return made


def test_a_revocation_reaches_a_node_that_was_down(ensemble):
    one, two, three = ensemble
    assert "http.tokens" in refused(access(one, "revoke", "old"))
    assert "access enable" in refused(access(one, "add", "new", "read"))
    three.stop()
    eventually(
        lambda: "do not answer: 3" in access(one, "enable", "--dry-run").stderr, "it is down"
    )
    three.start().wait_ready()
    assert "can no longer be members" in succeeded(access(one, "enable", "-y"))
    succeeded(access(three, "add", "later", "read"))
    three.stop()
    new = succeeded(access(one, "add", "new", "write"))
    assert ask(two, new).status == ask(two, token_of("old")).status == 200
    assert "member 3 has not confirmed" in access(one, "revoke", "old").stderr
    one.stop()
    two.stop()
    two.start()
    eventually(lambda: ask(two, new, "/v1/node").status == 503, "a known token must wait")
    two.stop()
    three.start()
    eventually(lambda: ask(three, new).status == 503, "an unknown token must wait")
    ask(three, admin_token(three), "/v1/node").expect(200)
    ask(three, token_of("old"), "/v1/whoami").expect(503)
    two.start().wait_ready()
    three.wait_ready()
    ask(three, token_of("old")).expect(401)


def test_a_waiting_write_does_not_outlast_its_token(ensemble, tmp_path):
    one, two, three = ensemble
    one.stop()
    two.stop()
    eventually(lambda: not three.ready(), "there is no leader")
    with ThreadPoolExecutor() as pool:
        write = pool.submit(ask, three, token_of("old"), "/v1/znodes/late", "PUT")
        eventually(lambda: three.metric("aviary_writes_parked") == 1, "the write waits")
        write_tokens(tmp_path / "tokens")
        eventually(lambda: ask(three, token_of("old")).status == 401, "the token is revoked")
        two.start()
        assert write.result().status == 401
    three.http.get("/v1/znodes/late?consistency=linearizable").expect(404)


def test_tokens_end_and_their_hashes_stay_hidden(ensemble):
    one, two, _ = ensemble
    succeeded(access(one, "enable", "-y"))
    short = succeeded(access(one, "add", "short", "read", "--expires", "2s"))
    ask(two, short, "/v1/events?path=/never&wait=15s").expect(401)
    assert "expired" in ask(two, short).text and "(expired)" in succeeded(access(two, "list"))
    new = succeeded(access(one, "add", "old", "--replace", "--overlap", "1h"))
    assert ask(two, new).status == ask(two, token_of("old")).status == 200
    zxid = ask(one, new).headers["Aviary-Zxid"]
    for target in (
        "/v1/znodes/aviary/access",
        f"/v1/znodes/aviary/access?at={zxid}",
        "/v1/children/aviary?include=data",
        f"/v1/children/aviary?include=data&at={zxid}",
        "/v1/events?path=/aviary&scope=subtree&since=oldest&include=value,previous",
        "/v1/history?path=/aviary&scope=subtree",
        "/v1/tree/aviary",
        "/v1/tree",
        "/v1/documents/aviary",
    ):
        answer = ask(one, admin_token(one), target).expect(200, 403)
        assert hashlib.sha256(new.encode()).hexdigest() not in answer.text, target
    ask(one, admin_token(one), "/v1/znodes/aviary/access", "DELETE").expect(403)


def test_zookeeper_is_refused(make_ensemble):
    mixed = make_ensemble(["aviary", "aviary", "java"], {"reconfigEnabled": "true"}, start=False)
    one, two, java = mixed
    for member in (one, two):
        (member.data / "initialize").touch()
    mixed.start().wait_ready()
    assert "needs-upgrade" in refused(access(one, "enable", "-y"))
    java.stop()
    succeeded(aviary.run("members", "remove", "3", "-e", f"127.0.0.1:{one.seat.http}"))
    eventually(lambda: access(one, "enable", "-y").returncode == 0, "access is replicated")
    java.start()
    eventually(lambda: "server 3 is refused" in one.process.output(), "it is refused")
    assert not java.ready()
