"""Who may use a node: tokens, anonymous clients, proxies and guessing. See docs/operations/security.md."""

import itertools
import json
import socket
import stat
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import CANNOT, documents
from harness.access import (
    admin_token,
    basic,
    bearer,
    client_from,
    only_for,
    replace_file,
    token_of,
    write_tokens,
)
from harness.aviary import binary
from harness.client import Client, acl, children, znode
from harness.events import Held, Stream, events
from harness.faults.disk import falsify
from harness.nginx import nginx
from harness.waiting import eventually

ALONE = ("aviary",)
PAGE = "docs/reference/proxies.md"
# A resource for administrators.
SNAPSHOTS = "/v1/snapshots"


def role(client, **headers):
    return client.get("/v1/whoami", **headers).expect(200).json["role"]


def of(name):
    return bearer(token_of(name))


def test_the_first_start_writes_a_token_for_the_administrator_and_later_starts_keep_it(
    make_ensemble,
):
    node, other = (make_ensemble(ALONE, {"http.anonymous": "none"})[1] for _ in range(2))
    token = admin_token(node)
    assert len(token) == 64 and token != admin_token(other)
    assert stat.S_IMODE((node.data / "admin-token").stat().st_mode) == 0o600
    for end in (node.stop, node.kill):
        end()
        node.start().wait_ready()
        assert admin_token(node) == token
        node.http.get(SNAPSHOTS, **bearer(token)).expect(200)
        node.http.get(SNAPSHOTS, **bearer(admin_token(other))).problem(401, "unauthenticated")
    assert token not in node.process.output()


@pytest.fixture(scope="module")
def reachable(make_shared_ensemble):
    """A node that other machines can reach, with the defaults for such a node."""
    return make_shared_ensemble(ALONE, {"http.address": "0.0.0.0", "http.insecure": "true"})[1]


class TestBeyondLoopback:
    def test_an_anonymous_client_gets_only_health_checks(self, reachable):
        http, admin = reachable.http, bearer(admin_token(reachable))
        assert role(http) == "none"
        for target in ("/livez", "/readyz"):
            http.get(target).expect(200)
        for target in (znode("/"), events("/"), "/metrics", "/v1/cluster", "/v1/node", SNAPSHOTS):
            refused = http.get(target)
            refused.problem(401, "unauthenticated")
            assert refused.headers["WWW-Authenticate"]
            http.get(target, **admin).expect(200)
        http.put(znode("/x"), b"x").problem(401, "unauthenticated", outcome="not-applied")
        http.post("/v1/sessions", {}).problem(401, "unauthenticated")
        http.get(znode("/x"), **admin).problem(404, "no-node")

    def test_a_foreign_host_is_refused_even_with_a_token(self, reachable):
        http, admin = reachable.http, bearer(admin_token(reachable))
        for host in ("evil.test", f"evil.test:{http.port}", "203.0.113.9", "localhost.evil.test"):
            http.get(znode("/"), Host=host, **admin).problem(421, "misdirected")
        for host in ("localhost", f"{socket.gethostname()}:{http.port}"):
            http.get(znode("/"), Host=host, **admin).expect(200)

    def test_the_address_of_the_machine_is_a_known_host(self, reachable):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            # This sends nothing. It only chooses the address for a route.
            if probe.connect_ex(("203.0.113.9", 9)) != 0:
                pytest.skip(f"{CANNOT} find an address of this machine beyond loopback")
            address = probe.getsockname()[0]
        with Client(reachable.seat.http, address) as client:
            client.get(znode("/"), **bearer(admin_token(reachable))).expect(200)
            client.get(znode("/")).problem(401, "unauthenticated")


def test_members_that_refuse_anonymous_clients_still_compare_their_states(make_ensemble):
    ensemble = make_ensemble(settings={"http.anonymous": "none"}, start=False)

    def ask(member, target):
        return member.http.get(target, **bearer(admin_token(member))).expect(200)

    def start():
        for member in ensemble.start():
            member.wait_ready()

    start()
    ensemble[1].http.get("/v1/node").problem(401, "unauthenticated")
    for member in ensemble:
        # A member learns about another member's disk only from `/v1/node`.
        eventually(
            lambda m=member: all(each["disk"] for each in ask(m, "/v1/cluster").json["members"]),
            "it has the status of all members",
        )
    victim, admin = ensemble[1], bearer(admin_token(ensemble[1]))
    victim.http.put(znode("/x"), "the right value", **admin).expect(201)
    for number in range(5):
        zxid = victim.http.put(znode(f"/y{number}"), **admin).expect(201).zxid
    for member in ensemble:
        eventually(lambda m=member: ask(m, "/v1/node").json["zxid"] >= zxid, "it has the writes")
    ensemble.stop()
    falsify(victim, b"the right value", b"the wrong value")
    start()
    eventually(
        lambda: "\naviary_repairs_total 1\n" in ask(victim, "/metrics").text,
        "the digests of the others show that its state is wrong",
    )
    eventually(lambda: ask(victim, znode("/x")).json["text"] == "the right value", "it is repaired")


class TestTheTokensFile:
    @pytest.fixture
    def file(self, tmp_path):
        return write_tokens(tmp_path / "tokens", alice="write", bob="read")

    @pytest.fixture
    def node(self, make_ensemble, file):
        return make_ensemble(ALONE, {"http.tokens": file, "http.anonymous": "none"})[1]

    def test_a_new_token_and_a_new_role_need_no_restart(self, node, file):
        node.http.get(znode("/"), **of("carol")).problem(401, "unauthenticated")
        node.http.put(znode("/b"), **of("bob")).problem(403, "forbidden")
        write_tokens(file, bob="write /b", carol="admin")
        eventually(lambda: role(node.http, **of("carol")) == "admin", "the file is read again", 10)
        node.http.put(znode("/b"), **of("bob")).expect(201)
        node.http.put(znode("/c"), **of("bob")).problem(403, "forbidden")

    def test_a_revoked_token_is_refused_and_its_stream_gets_no_more_events(self, node, file):
        with (
            Stream(node, events("/", scope="subtree"), timeout=10, **of("bob")) as revoked,
            Stream(node, "/v1/cluster", timeout=10, **of("bob")) as cluster,
            Stream(node, events("/", scope="subtree"), timeout=10, **of("alice")) as kept,
        ):
            node.http.put(znode("/before"), **of("alice")).expect(201)
            for stream in (revoked, kept):
                assert stream.next("created").data["path"] == "/before"
            write_tokens(file, alice="write")
            eventually(
                lambda: node.http.get(znode("/"), **of("bob")).status == 401, "it is refused", 10
            )
            node.http.put(znode("/after"), **of("alice")).expect(201)
            assert kept.next("created").data["path"] == "/after"
            rest = list(itertools.islice(revoked.messages(), 5))
            assert [message.name for message in rest if message.name != "bookmark"] == ["bye"]
            assert len(list(itertools.islice(cluster.messages(), 20))) < 20

    def test_a_revoked_client_loses_its_session_although_its_stream_is_not_finished(self, node, file):
        value = b"\1" * 1_000_000
        since = node.http.put(znode("/big"), value, **of("alice")).zxid
        node.http.put(znode("/big"), value, **of("alice")).expect(200)
        session = node.http.post("/v1/sessions", {"timeout": "4s"}, **of("alice")).json["token"]
        own = {"Aviary_Session": session, **of("alice")}
        node.http.put(znode("/mine") + "?mode=ephemeral", **own).expect(201)
        target = events("/big", since=since, include="value,previous")
        with Held(node, target, Accept="text/event-stream", **own) as slow:
            slow.read_some(1)
            write_tokens(file, bob="read")

            def is_gone():
                slow.read_some(16_384)
                time.sleep(0.1)
                return node.http.get(znode("/mine"), **of("bob")).status == 404

            eventually(is_gone, "the session expires", 20)

    @pytest.mark.long
    def test_a_stream_that_waits_in_a_queue_gets_nothing_after_its_revocation(self, node, file):
        node.http.put(znode("/s"), **of("alice")).expect(201)
        since = node.http.put(znode("/h"), **of("alice")).zxid
        operations = [{"op": "set", "path": "/h"}] * 40_000
        node.http.post("/v1/transactions", {"operations": operations}, **of("alice")).expect(200)
        slow = events("/h", since=since, types="acl")
        with Stream(node, events("/s", include="value"), timeout=120, **of("bob")) as stream:
            others = [Held(node, slow, Accept="application/x-ndjson", **of("alice")) for _ in range(700)]
            # A long value is sent by the thread that the others keep busy.
            node.http.put(znode("/s"), "x" * 70_000, **of("alice")).expect(200)
            write_tokens(file, alice="write")
            eventually(lambda: node.http.get(znode("/"), **of("bob")).status == 401, "it is refused")
            node.http.put(znode("/s"), "secret", **of("alice")).expect(200)
            assert "secret" not in [message.data.get("text") for message in stream.messages() if message.data]
        for other in others:
            other.close()

    def test_a_wrong_line_prevents_no_revocation_and_a_missing_file_revokes_nothing(
        self, node, file
    ):
        def errors():
            text = node.http.get("/metrics", **of("carol")).text
            return [n for n in (1, 2) if f"\naviary_reload_errors_total {n}\n" in text]

        # The second line has a token in the place of its hash.
        first = write_tokens(file.with_name("other"), carol="admin").read_text()
        replace_file(file, f"{first}dave read {token_of('dave')}\n")
        eventually(lambda: errors() == [1], "the node reports the mistake", 10)
        assert f"{file}: line 2" in node.process.output()
        assert token_of("dave") not in node.process.output()
        node.http.get("/v1/whoami", **of("alice")).problem(401, "unauthenticated")
        file.unlink()
        eventually(lambda: errors() == [2], "the node reports that the file is missing", 10)
        assert role(node.http, **of("carol")) == "admin"


def test_the_example_file_and_the_recipe_of_the_page_make_a_token(make_ensemble, tmp_path):
    (example,) = documents.blocks("docs/appendices/by-hand.md", "Tokens files and certificates", "text")
    (recipe,) = documents.blocks("docs/appendices/by-hand.md", "Tokens files and certificates", "sh")
    (tmp_path / "tls").mkdir()
    (tmp_path / "tls/tokens").write_text(example.text)
    script = ["sh", "-ec", f'PATH="{binary().parent}:$PATH"\n{recipe.text}printf %s "$token"']
    token = subprocess.run(script, cwd=tmp_path, capture_output=True, check=True, text=True).stdout
    http = make_ensemble(ALONE, {"http.tokens": tmp_path / "tls/tokens"})[1].http
    me = http.get("/v1/whoami", **bearer(token)).expect(200).json
    assert (me["name"], me["role"], me["subtrees"]) == ("dashboard", "read", [{"path": "/", "role": "read"}])
    http.put(znode("/x"), **bearer(token)).problem(403, "forbidden")
    # The file contains no secret: a hash does not work as a token.
    hashed = (tmp_path / "tls/tokens").read_text().split()[-1]
    http.get("/v1/whoami", **bearer(hashed)).problem(401, "unauthenticated")


def test_a_client_never_creates_the_parents_of_its_subtree(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", boss="admin", team="write /apps/team")
    ensemble = make_ensemble(settings={"http.tokens": tokens, "http.anonymous": "read"})
    leader, behind = ensemble.leader(), ensemble.followers()[0]
    target = znode("/apps/team/x", parents=True)
    behind.http.put(target, **of("team")).problem(404, "no-parent")
    with ThreadPoolExecutor() as threads:
        for _ in range(10):
            behind.http.put(znode("/apps"), **of("boss")).expect(201)
            # When it continues, this node has not applied the deletion yet.
            behind.process.pause()
            try:
                written = threads.submit(behind.http.put, target, **of("team"))
                leader.http.delete(znode("/apps"), **of("boss")).expect(204)
            finally:
                behind.process.resume()
            written.result().problem(404, "no-parent")


class TestBehindNginx:
    def test_a_bare_proxy_makes_nobody_an_administrator(self, make_ensemble, tmp_path):
        node = make_ensemble(ALONE)[1]
        assert role(node.http) == "admin"
        location = f"location / {{ proxy_pass http://127.0.0.1:{node.seat.http}; }}"
        with nginx(tmp_path / "nginx", location) as proxy, proxy.client() as client:
            assert role(client) == "none"
            client.post(SNAPSHOTS).problem(401, "unauthenticated")
            client.post(SNAPSHOTS, **bearer(admin_token(node))).expect(201)

    @pytest.fixture
    def set_up(self, make_ensemble, tmp_path):
        """The node and the proxy, as the page shows them."""
        properties, location = documents.blocks(PAGE, "Behind nginx")
        settings = dict(line.split("=", 1) for line in properties.text.splitlines())
        assert "http.tokens" in settings
        settings["http.tokens"] = write_tokens(tmp_path / "tokens", alice="write", bob="read")
        ensemble = make_ensemble(ALONE, settings)
        with nginx(tmp_path / "nginx", documents.on(ensemble, location.text)) as proxy:
            yield ensemble[1], proxy, {"Host": settings["http.hosts"]}

    def test_the_set_up_of_the_page_asks_for_tokens(self, set_up):
        node, proxy, host = set_up
        with client_from("127.0.0.2", proxy, headers=host) as client:
            client.get("/readyz").expect(200)
            client.get(znode("/")).problem(401, "unauthenticated")
            client.put(znode("/x"), **of("bob")).problem(403, "forbidden")
            client.put(znode("/x"), **of("alice")).expect(201)
            client.get(SNAPSHOTS, **of("alice")).problem(403, "forbidden")
            client.get(SNAPSHOTS, **bearer(admin_token(node))).expect(200)
            client.get(znode("/"), Host="evil.test", **of("alice")).problem(421, "misdirected")
            # By default, nginx refuses a body above 1 MiB.
            body = b'{"operations":[{"op":"check","path":"/x"}]}' + b" " * (2 << 20)
            client.post("/v1/transactions", body, **of("alice")).expect(200)
            # The node does not believe `X-Forwarded-For`.
            identities = client.get("/v1/whoami").expect(200).json["identities"]
            assert identities == [{"scheme": "ip", "id": "127.0.0.1"}]

    def test_the_set_up_of_the_page_passes_held_reads_and_streams(self, set_up):
        node, proxy, host = set_up
        reader, admin = {**host, **of("bob")}, bearer(admin_token(node))
        with (
            Held(proxy, znode("/x", until="exists", wait="30s"), **reader) as held,
            Stream(proxy, events("/x"), timeout=10, **reader) as stream,
            proxy.client(headers={**host, **of("alice")}) as writer,
        ):
            eventually(
                lambda: len(node.http.get("/v1/watchers", **admin).json["watchers"]) == 2,
                "both wait",
            )
            writer.put(znode("/x"), "one").expect(201)
            assert held.answer().expect(200).json["text"] == "one"
            assert stream.next("created").data["path"] == "/x"
            zxid = writer.put(znode("/x"), "two").expect(200).zxid
            assert stream.next("changed").data["zxid"] == zxid


class TestGuessing:
    @pytest.fixture
    def node(self, make_ensemble, tmp_path):
        tokens = write_tokens(tmp_path / "tokens", alice="write", bob="read")
        node = make_ensemble(ALONE, {"http.tokens": tokens, "http.anonymous": "write"})[1]
        node.http.put(znode("/guarded")).expect(201)
        node.http.put(acl("/guarded"), only_for("carol", "right")).expect(200)
        return node

    @staticmethod
    def guess(attempt, refusal):
        """Makes 100 attempts. Checks that the node has checked about 20, and then one each second.

        A right password that the test has sent before counts as one of the 20.
        """
        began = time.monotonic()
        statuses = [attempt(number) for number in range(100)]
        checked = statuses.count(refusal)
        assert statuses[:19] == [refusal] * 19
        assert checked <= 20 + time.monotonic() - began, f"{checked} of 100 were checked"
        assert set(statuses) == {refusal, 429}
        return checked

    def test_wrong_tokens_are_slowed_down_and_counted(self, node):
        http = node.http
        http.get(znode("/"), **of("alice")).expect(200)
        checked = self.guess(lambda n: http.get(znode("/"), **of(f"guess{n}")).status, 401)
        assert node.metric("aviary_wrong_credentials_total") >= checked
        # A token that has worked still works, and other addresses are not affected.
        http.get(znode("/"), **of("alice")).expect(200)
        with client_from("127.0.0.2", node) as other:
            other.get(znode("/"), **of("bob")).expect(200)
            other.get(znode("/"), **of("guess")).problem(401, "unauthenticated")
        eventually(lambda: http.get(znode("/"), **of("bob")).status == 200, "it may try again", 10)

    def test_the_metric_counts_all_attempts(self, node):
        self.guess(lambda n: node.http.get(znode("/"), **of(f"guess{n}")).status, 401)
        assert node.metric("aviary_wrong_credentials_total") == 100

    @pytest.mark.timing
    def test_a_right_guess_above_the_limit_looks_like_a_wrong_one(self, node):
        for number in range(1_000):
            if node.http.get(znode("/"), **of(f"guess{number}")).status == 429:
                break
        refused = node.http.get(znode("/"), **of("bob"))
        refused.problem(429, "throttled")
        assert refused.headers["Retry-After"]

    def test_a_client_that_repeats_an_old_token_locks_nobody_out(self, node):
        for _ in range(50):
            node.http.get(znode("/"), **of("old")).problem(401, "unauthenticated")
        node.http.get(znode("/"), **of("bob")).expect(200)
        assert node.metric("aviary_wrong_credentials_total") == 50

    def test_wrong_passwords_are_slowed_down(self, node):
        self.guess(lambda n: node.http.get(znode("/guarded"), **basic("carol", n)).status, 403)

    @pytest.mark.parametrize("resource", ["reads", "children", "events"])
    def test_wrong_passwords_are_slowed_down_if_the_answer_only_leaves_out_a_value(
        self, node, resource
    ):
        """Such an answer has the status 200, but it shows whether the password is right."""
        since = node.http.get(znode("/")).zxid
        node.http.put(znode("/guarded"), "hidden", **basic("carol", "right")).expect(200)
        reads = json.dumps({"operations": [{"op": "get", "path": "/guarded"}]})
        request = {
            "reads": ("POST", "/v1/reads", reads),
            "children": ("GET", children("/", include="data")),
            "events": ("GET", events("/guarded", include="value", since=since)),
        }[resource]

        def attempt(password):
            answer = node.http.request(*request, headers=basic("carol", password))
            return answer.status if answer.status != 200 else "hidden" in answer.text

        assert attempt("right") is True
        self.guess(attempt, refusal=False)
