"""The HTTP port with TLS: versions, certificates of clients, new certificates, waiting clients.

`AVIARY_HELD_READS` is the number of reads that wait at the same time: 2,000 unless it is set.
"""

import concurrent.futures
import contextlib
import hashlib
import json
import os
import random
import resource
import signal
import ssl
import time
from pathlib import Path

import pytest
from harness import CANNOT, aviary, tls
from harness.client import acl, tree, znode
from harness.events import events, wait_held
from harness.tls import REFUSED, Authority, SecureHeld, SecureStream
from harness.waiting import eventually

HELD_READS = int(os.environ.get("AVIARY_HELD_READS", 2_000))
MOST_KIB_FOR_A_HELD_READ = 40

OLD, NEW = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
both_versions = pytest.mark.parametrize("version", [OLD, NEW], ids=["1.2", "1.3"])


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    made = Authority(tmp_path_factory.mktemp("tls") / "own", "--clients", "billing,sales")
    made.issue("viewer", subject="/O=Example/CN=Alice Smith")
    made.issue("unlisted")
    with made.tokens.open("a") as tokens:
        tokens.write('viewer read "CN=Alice Smith,O=Example"\n')
    return made


@pytest.fixture(scope="module")
def node(make_shared_ensemble, authority):
    ensemble = tls.secure(make_shared_ensemble(["aviary"], start=False), authority)
    return ensemble.start().wait_ready().wait_sessions()[1]


@pytest.fixture
def make_node(make_ensemble, authority):
    def make(settings=None, authority=authority):
        ensemble = tls.secure(make_ensemble(["aviary"], start=False), authority, settings=settings)
        return ensemble.start().wait_ready()[1]

    return make


def whoami(node, context):
    with node.client(tls=context) as client:
        return client.get("/v1/whoami").expect(200).json


def subjects(answer):
    return [identity["id"] for identity in answer["identities"] if identity["scheme"] == "x509"]


class TestAlgorithms:
    @both_versions
    def test_a_client_writes_and_reads_with_tls_1_2_and_1_3(self, node, authority, version):
        with node.client(tls=authority.context("admin", version=version)) as client:
            client.put(znode("/version"), version.name).expect(200, 201)
            assert client.get(znode("/version")).expect(200).json["text"] == version.name

    @pytest.mark.filterwarnings("ignore:ssl.TLSVersion:DeprecationWarning")
    @pytest.mark.parametrize("version", ["TLSv1", "TLSv1_1"])
    def test_older_versions_are_refused(self, node, authority, version):
        # A client that cannot even offer the version fails with another text.
        with pytest.raises(REFUSED, match="EOF|ALERT|reset"):
            tls.connect(node.seat.http, authority.context(version=ssl.TLSVersion[version]))

    def test_plain_http_is_not_served(self, node):
        with node.client(tls=None) as client:
            refusal = client.get("/livez").expect(400)
        assert "Aviary-Node" not in refusal.headers

    def test_an_rsa_key_in_its_own_file_allows_only_ecdhe_and_aead(self, make_node, authority):
        pem = authority.issue("rsa", "subjectAltName=IP:127.0.0.1", key="rsa:2048")
        files = {"certificate": pem.with_suffix(".crt"), "key": pem.with_suffix(".key")}
        port = make_node({f"http.tls.{key}": file for key, file in files.items()}).seat.http
        good = ["ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-RSA-AES256-GCM-SHA384"]
        good += ["ECDHE-RSA-CHACHA20-POLY1305"]
        for cipher in good:
            with tls.connect(port, authority.context(version=OLD, ciphers=cipher)) as connection:
                assert connection.cipher()[0] == cipher
        others = "ALL:eNULL:" + ":".join(f"!{cipher}" for cipher in good)
        with pytest.raises(REFUSED, match="EOF|ALERT|reset"):
            tls.connect(port, authority.context(version=OLD, ciphers=others))

    def test_a_node_does_not_start_with_an_rsa_key_of_1024_bits(self, make_ensemble, authority):
        pem = authority.issue("weak-node", "subjectAltName=IP:127.0.0.1", key="rsa:1024")
        (member,) = make_ensemble(["aviary"], {"http.tls.certificate": pem}, start=False)
        ended = aviary.run("serve", "--config", member.config, timeout=10)
        assert ended.returncode > 0 and str(pem) in ended.stderr

    @both_versions
    def test_a_session_is_not_resumed(self, node, authority, version):
        context, session = authority.context("admin", version=version), None
        for _ in range(2):
            with tls.connect(node.seat.http, context, session=session) as connection:
                # With TLS 1.3, a ticket would arrive before the answer.
                connection.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert connection.recv(4_096).startswith(b"HTTP/1.1 200")
                assert not connection.session_reused
                session = connection.session
        assert not session.has_ticket

    def test_a_client_cannot_begin_a_second_handshake(self, node):
        # The input R makes openssl renegotiate. It ends when its input ends.
        client = f"openssl s_client -tls1_2 -state -connect 127.0.0.1:{node.seat.http} 2>&1"
        tls.tool("openssl", "version")
        output = tls.tool("sh", "-c", f"(echo R; sleep 1) | {client}; true")
        _, mark, after = output.partition("RENEGOTIATING")
        assert mark and "write client hello" in after and "read server hello" not in after


class TestClientCertificates:
    def test_with_none_a_certificate_gives_no_role(self, make_node, authority):
        node = make_node({"http.tls.clientAuth": "none"})
        answer = whoami(node, authority.context("admin"))
        assert (answer["role"], subjects(answer)) == ("none", [])

    @both_versions
    def test_with_want_a_client_without_a_certificate_is_anonymous(self, node, authority, version):
        with node.client(tls=authority.context(version=version)) as client:
            assert client.get("/v1/whoami").expect(200).json["role"] == "none"
            client.get(znode("/")).problem(401, "unauthenticated")

    def test_with_need_a_client_without_a_certificate_gets_no_answer(self, make_node, authority):
        node = make_node({"http.tls.clientAuth": "need"})
        for version in (OLD, NEW):
            assert whoami(node, authority.context("billing", version=version))["role"] == "write"
            # The server name for members must not be a way around the check.
            for as_member in (False, True):
                context = authority.context(version=version, as_member=as_member)
                with node.client(tls=context) as client, pytest.raises(REFUSED):
                    client.get("/livez")

    @pytest.mark.parametrize(
        ("name", "subject", "role", "statuses"),
        [
            ("admin", "CN=admin", "admin", [200, 201, 200]),
            ("billing", "CN=billing", "write", [200, 201, 403]),
            ("viewer", "CN=Alice Smith,O=Example", "read", [200, 403, 403]),
            ("unlisted", "CN=unlisted", "none", [403, 403, 403]),
        ],
    )
    def test_a_certificate_has_the_role_of_its_line(
        self, node, authority, name, subject, role, statuses
    ):
        answer = whoami(node, authority.context(name))
        assert (answer["role"], subjects(answer)) == (role, [subject])
        with node.client(tls=authority.context(name)) as client:
            answers = [client.get(znode("/")), client.put(znode(f"/{name}")), client.get(tree("/"))]
        assert [each.status for each in answers] == statuses

    def test_an_acl_names_the_subject_of_a_certificate(self, node, authority):
        node.http.put(znode("/invoice"), "42").expect(201)
        entry = {"scheme": "x509", "id": "CN=billing", "perms": ["read", "write"]}
        node.http.put(acl("/invoice"), [entry]).expect(200)
        for name, status in [("billing", 200), ("sales", 403), ("admin", 200)]:
            with node.client(tls=authority.context(name)) as client:
                client.get(znode("/invoice")).expect(status)
                client.put(znode("/invoice"), name).expect(status)

    @both_versions
    @pytest.mark.parametrize("flaw", ["foreign", "expired", "weak", "for servers"])
    def test_a_bad_certificate_is_refused_counted_and_logged(
        self, node, authority, tmp_path, flaw, version
    ):
        if flaw == "foreign":
            pem = Authority(tmp_path / "foreign").pem("admin")
        elif flaw == "expired":
            pem = authority.issue("bad", subject="/CN=admin", days=0)
            expiry = tls.expiry_of(pem)
            eventually(lambda: time.time() > expiry + 1.1, "the certificate has expired")
        elif flaw == "weak":
            pem = authority.issue("bad", subject="/CN=admin", key="rsa:1024")
        else:
            pem = authority.issue("bad", "extendedKeyUsage=serverAuth", subject="/CN=admin")

        def lines():
            found = tls.audit_lines(node, "refusals")
            return [line for line in found if line.get("outcome") == "bad-certificate"]

        count, logged = node.metric("aviary_wrong_credentials_total"), len(lines())
        with pytest.raises(REFUSED):
            whoami(node, tls.client_context(authority.ca, pem, version))
        (line,) = eventually(lambda: lines()[logged:], "the refusal is in the audit log")
        assert line["from"] == "127.0.0.1" and "CN=admin" in line["detail"]
        assert node.metric("aviary_wrong_credentials_total") == count + 1


class TestNewCertificates:
    @pytest.fixture
    def own(self, tmp_path):
        """An authority whose files the test may change."""
        return Authority(tmp_path / "tls")

    @staticmethod
    def wait_shown(node, pem):
        wanted = tls.certificate_in(pem)
        eventually(lambda: tls.shown_certificate(node.seat.http, node.tls) == wanted, "it is used")

    @pytest.mark.parametrize("sighup", [False, True], ids=["file", "SIGHUP"])
    def test_a_new_certificate_is_used_and_open_connections_stay(self, make_node, own, sighup):
        node = make_node(authority=own)
        etag = node.http.put(znode("/a"), "before").expect(201).etag
        with (
            SecureHeld(node, znode("/a"), If_None_Match=etag, Prefer="wait=60") as held,
            SecureStream(node, events("/a")) as stream,
        ):
            wait_held(node, 2)
            own.run("--nodes", "node1", "--renew", "--days", "20")
            if sighup:
                os.kill(node.process.pid, signal.SIGHUP)
                eventually(lambda: "SIGHUP" in node.process.output(), "it has got the signal")
            self.wait_shown(node, own.pem("node1"))
            # This client does not connect again by itself: it fails if its connection was closed.
            node.http.put(znode("/a"), "after").expect(200)
            assert held.answer().expect(200).json["text"] == "after"
            assert stream.next("changed").data["path"] == "/a"
        expiry = node.metric("aviary_certificate_expiry_timestamp_seconds")
        assert expiry == tls.expiry_of(own.pem("node1"))
        eventually(
            lambda: "certificates" in tls.audit_lines(node, "administration")[-1]["detail"],
            "the change is in the audit log",
        )

    @pytest.mark.timing
    def test_sighup_does_not_wait_for_the_next_second(self, make_node, own):
        node = make_node(authority=own)
        began = time.monotonic()
        for name in ["node2", "node3"] * 3:
            tls.replace(own.pem("node1"), own.pem(name).read_bytes())
            os.kill(node.process.pid, signal.SIGHUP)
            self.wait_shown(node, own.pem(name))
        # Without the signal, six changes need more than five seconds.
        assert time.monotonic() - began < 4

    def test_a_broken_file_leaves_the_earlier_certificate_in_use(self, make_node, own):
        node = make_node(authority=own)
        pem, earlier = own.pem("node1"), tls.certificate_in(own.pem("node1"))
        certificate, mark, _ = own.pem("node2").read_bytes().partition(b"-----BEGIN PRIVATE")
        other_key = mark + own.pem("node3").read_bytes().partition(mark)[2]
        for count, content in enumerate([b"", certificate[:300], certificate + other_key, None], 1):
            if content is None:
                pem.unlink()
            else:
                tls.replace(pem, content)
            os.kill(node.process.pid, signal.SIGHUP)
            eventually(
                lambda count=count: node.process.output().count("stay in use") == count,
                "it prints an error",
            )
            assert tls.shown_certificate(node.seat.http, node.tls) == earlier
            assert whoami(node, node.tls)["role"] == "admin"
        tls.replace(pem, own.pem("node2").read_bytes())
        self.wait_shown(node, pem)


class TestWaitsAndLargeMessages:
    def test_a_held_read_is_answered_when_its_time_is_over(self, node):
        etag = node.http.put(znode("/quiet")).expect(201).etag
        began = time.monotonic()
        node.http.get(znode("/quiet"), If_None_Match=etag, Prefer="wait=1").expect(304)
        assert time.monotonic() - began > 0.9
        node.http.get(znode("/quiet")).expect(200)

    @pytest.mark.timing
    def test_a_stalled_handshake_is_closed_but_a_held_read_and_a_stream_are_not(self, node):
        etag = node.http.put(znode("/slow")).expect(201).etag
        with contextlib.ExitStack() as stack:
            keep = stack.enter_context
            held = keep(SecureHeld(node, znode("/slow"), If_None_Match=etag, Prefer="wait=60"))
            stream = keep(SecureStream(node, events("/slow")))
            began = time.monotonic()
            silent, dripping, without_request = (
                keep(tls.connect(node.seat.http, context)) for context in (None, None, node.tls)
            )
            # The head of a record with 4,096 bytes. They arrive too slowly ever to be complete.
            dripping.sendall(bytes.fromhex("1603011000"))
            with pytest.raises(ConnectionError):
                while time.monotonic() - began < 20:
                    dripping.sendall(b"\x01")
                    time.sleep(0.2)
            assert time.monotonic() - began > 9
            tls.wait_closed(silent)
            tls.wait_closed(without_request)
            assert time.monotonic() - began < 20
            assert not held.is_answered
            node.http.put(znode("/slow"), "late").expect(200)
            assert held.answer().expect(200).json["text"] == "late"
            assert stream.next("changed").data["path"] == "/slow"

    def test_a_stream_brings_small_and_large_events_in_order(self, node):
        values = ["a" * size for size in (1, 16_384, 500_000, 2, 16_000, 3)]
        node.http.put(znode("/stream")).expect(201)
        with SecureStream(node, events("/stream", include="value")) as stream:
            for value in values:
                node.http.put(znode("/stream"), value).expect(200)
            assert [stream.next("changed").data["text"] for _ in values] == values

    @both_versions
    def test_a_large_tree_goes_up_and_a_snapshot_comes_down(self, make_node, authority, version):
        node = make_node()
        values = {f"/n{n}": random.Random(n).randbytes(100_000).hex() for n in range(10)}
        lines = [{"path": "/", "text": ""}] + [{"path": p, "text": v} for p, v in values.items()]
        with node.client(tls=authority.context("admin", version=version), timeout=60) as client:
            done = client.put(tree("/large"), "\n".join(map(json.dumps, lines))).expect(200)
            assert done.json["created"] == 11
            exported = map(json.loads, client.get(tree("/large")).expect(200).body.splitlines()[1:])
            assert {line["path"]: line["text"] for line in exported} == values
            taken = client.post("/v1/snapshots").expect(201)
            file = client.get(taken.headers["Location"]).expect(200).body
        assert len(file) == taken.json["bytes"] > 1_000_000
        assert hashlib.sha256(file).hexdigest() == taken.json["sha256"]

    @pytest.mark.parametrize("hang_up", ["close", "reset", "notify-close", "notify"])
    def test_a_client_that_hangs_up_loses_its_place_at_a_lock(self, node, hang_up):
        """Python's asyncio only notifies. It then waits 30 s for the server, before it closes."""
        lock = f"/v1/locks/{hang_up}"
        holder, waiter = (
            node.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]
            for _ in range(2)
        )
        token = node.http.post(lock, Aviary_Session=holder).expect(201).json["token"]
        with SecureHeld(node, lock, "POST", Aviary_Session=waiter, Prefer="wait=60") as waiting:
            eventually(lambda: node.http.get(lock).json["queue"], "it is in the queue")
            for step in hang_up.split("-"):
                getattr(waiting, step)()
            eventually(lambda: node.http.get(lock).json["queue"] == [], "it has left", timeout=10)
        node.http.delete(f"{lock}/{token}", Aviary_Session=holder).expect(204)
        assert node.http.get(lock).json["holders"] == []

    @pytest.mark.long
    def test_each_held_read_needs_one_descriptor_and_little_memory(self, make_node):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard < HELD_READS + 1_500:
            pytest.skip(f"{CANNOT} open {HELD_READS} connections: the limit is {hard} files")
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        limits = {"http.connections.max": HELD_READS + 100, "http.waits.max": HELD_READS}
        # On a slow machine, all these handshakes take more than a minute.
        node = make_node({**limits, "http.wait.max": "600s"})
        etag = node.http.put(znode("/a")).expect(201).etag
        process = Path(f"/proc/{node.process.pid}")

        def descriptors():
            return len(os.listdir(process / "fd"))

        def kib():
            return int((process / "status").read_text().partition("VmRSS:")[2].split()[0])

        def hold(_):
            return SecureHeld(node, znode("/a"), If_None_Match=etag, Prefer="wait=600")

        descriptors_before, kib_before = descriptors(), kib()
        with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(4) as pool:
            held = [stack.enter_context(each) for each in pool.map(hold, range(HELD_READS))]
            eventually(lambda: node.metric("aviary_http_waiting") == HELD_READS, "all wait")
            more, each_kib = descriptors() - descriptors_before, (kib() - kib_before) / HELD_READS
            print(f"{HELD_READS} held reads: {more} descriptors, {each_kib:.1f} KiB each")
            assert abs(more - HELD_READS) < 10
            assert each_kib < MOST_KIB_FOR_A_HELD_READ
            with node.client() as client:
                client.put(znode("/a"), "new").expect(200)
            assert all(each.answer().expect(200).json["text"] == "new" for each in held)
        eventually(lambda: descriptors() < descriptors_before + 10, "the descriptors are closed")
