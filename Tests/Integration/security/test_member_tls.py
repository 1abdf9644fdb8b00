"""TLS between members: who is refused, signed requests, and changes under load."""

import contextlib
import hashlib
import re
import shutil
import socket
import ssl
import struct

import pytest
from harness import peers, tls
from harness.client import znode
from harness.joining import CHANGEABLE, join, members_command, newcomer
from harness.load import Load
from harness.peers import HISTORY
from harness.tls import REFUSED, Authority
from harness.waiting import eventually

STRANGERS = ["no certificate", "client", "foreign member", "other host"]


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    made = Authority(tmp_path_factory.mktemp("tls") / "own")
    # Each of these two differs from a member's certificate in only one way.
    made.issue("client", "extendedKeyUsage=clientAuth", "subjectAltName=IP:127.0.0.1")
    made.issue("other", "extendedKeyUsage=clientAuth,serverAuth", "subjectAltName=IP:10.9.9.9")
    return made


@pytest.fixture(scope="module")
def foreign(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("tls") / "foreign")


@pytest.fixture(scope="module")
def pems(authority, foreign):
    return {
        "member": authority.pem("node3"),
        "no certificate": None,
        "admin": authority.pem("admin"),
        "client": authority.pem("client"),
        "foreign member": foreign.pem("node3"),
        "other host": authority.pem("other"),
    }


def start_without_member_3(ensemble):
    """A test can then take the place of member 3."""
    ensemble.start().wait_ready().wait_sessions()
    eventually(lambda: len(members_that_answer(ensemble[1])) == 3, "all addresses are known")
    ensemble[3].stop()
    return ensemble.wait_ready()


@pytest.fixture(scope="module")
def two(make_shared_ensemble, authority):
    ensemble = make_shared_ensemble(start=False)
    return start_without_member_3(tls.secure(ensemble, authority, authority))


def members_that_answer(member):
    """The members whose HTTP ports have answered this member."""
    with member.client() as client:
        listed = client.get("/v1/cluster").expect(200).json["members"]
    return [each["id"] for each in listed if each["up"] and each["disk"]]


def is_answered(ensemble, port, context):
    """Sends the first messages of member 3 to the leader. Returns whether the leader answers."""
    if port == "quorum":
        # FOLLOWERINFO.
        message = struct.pack(">iqiqiqi", 11, 0, 20, 3, 0x10000, 0, -1)
    else:
        # The hello, and the vote of a server that looks for a leader.
        address = f"127.0.0.1:{ensemble[3].seat.election}".encode()
        message = struct.pack(">qqi", -65_536, 3, len(address)) + address
        message += struct.pack(">iiqqqqii", 44, 0, 3, 0, 0, 0, 2, 0)
    number = getattr(ensemble.leader().seat, port)
    try:
        with tls.connect(number, context) as connection:
            connection.sendall(message)
            # Both answers begin with a small number. An alert of TLS begins with 0x15.
            return connection.recv(1) == b"\0"
    except REFUSED:
        return False


def wait_for_writes(load):
    before = load.acknowledged
    eventually(lambda: load.acknowledged > before + 20, "more writes are acknowledged")


def check_everywhere(ensemble, load):
    ensemble.wait_equal()
    for member in ensemble:
        with member.client() as client:
            load.check(client)


class TestStrangers:
    @pytest.mark.parametrize("port", ["election", "quorum"])
    @pytest.mark.parametrize("version", ["TLSv1_2", "TLSv1_3"])
    def test_only_a_member_gets_an_answer(self, two, authority, pems, port, version):
        for name, pem in pems.items():
            context = tls.client_context(authority.ca, pem, ssl.TLSVersion[version])
            assert is_answered(two, port, context) == (name == "member"), name

    @pytest.mark.parametrize("port", ["election", "quorum"])
    def test_a_connection_without_tls_gets_no_answer(self, two, port):
        assert not is_answered(two, port, None)

    def test_stalled_handshakes_are_closed_and_do_not_keep_a_member_out(self, two, authority):
        seat = two.leader().seat
        with contextlib.ExitStack() as stack:
            ports = [seat.election, seat.quorum] * 150
            stalled = [stack.enter_context(tls.connect(port, None)) for port in ports]
            for connection in stalled[-2:]:
                connection.sendall(bytes.fromhex("160301100001"))
            for port in ("election", "quorum"):
                assert is_answered(two, port, authority.context("node3"))
            for connection in stalled:
                tls.wait_closed(connection)

    @pytest.mark.parametrize("port", ["election", "http"])
    def test_a_member_sends_nothing_to_an_impostor(self, make_ensemble, two, authority, pems, port):
        if port == "election":
            # Only a member that looks for a leader connects to the election ports again and again.
            ensemble = tls.secure(make_ensemble(start=False), quorum=authority).start(2)
            number = ensemble[1].seat.election
        else:
            number = two[3].seat.http

        def sends_to(pem, listener):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pem)
            raw, _ = listener.accept()
            raw.settimeout(20)
            with contextlib.suppress(*REFUSED), context.wrap_socket(raw, True) as connection:
                return bool(connection.recv(1))
            return False

        with socket.create_server(("127.0.0.1", number)) as listener:
            listener.settimeout(30)
            for name in STRANGERS[1:]:
                assert not sends_to(pems[name], listener), name
            eventually(lambda: sends_to(pems["member"], listener), "it sends to a real member")

    def test_the_settings_for_host_names_and_versions_apply(self, make_ensemble, authority):
        settings = {"ssl.quorum.hostnameVerification": "false"}
        settings["ssl.quorum.enabledProtocols"] = "TLSv1.2"
        ensemble = make_ensemble(settings=settings, start=False)
        start_without_member_3(tls.secure(ensemble, quorum=authority))
        assert is_answered(ensemble, "quorum", authority.context("other"))
        assert not is_answered(ensemble, "quorum", authority.context("client"))
        newest = authority.context("node3", version=ssl.TLSVersion.TLSv1_3)
        assert not is_answered(ensemble, "quorum", newest)


class TestSignedRequests:
    """The tests read the ensemble's secret from a member's log."""

    @staticmethod
    def secret(member):
        log = b"".join(file.read_bytes() for file in member.log_files())
        return re.search(rb"/aviary/secret\0\0\0\x20(.{32})", log, re.DOTALL)[1]

    def sign(self, member, target=HISTORY, age_seconds=0):
        return peers.sign(self.secret(member), member, target, age_seconds)

    @staticmethod
    def ask(member, context, proof):
        with member.client(tls=context) as client:
            return client.request("GET", HISTORY, headers={"Aviary-Peer": proof} if proof else {})

    @pytest.fixture
    def as_member(self, authority):
        return authority.context("node3", as_member=True)

    def test_a_request_is_accepted_once_and_its_answer_is_signed(self, two, as_member):
        proof = self.sign(two[1])
        answer = self.ask(two[1], as_member, proof).expect(200)
        when, code = answer.headers["Aviary-Peer"].split(".")
        start = f"answer {int(proof.split('.')[1], 16)} {when} 200 ".encode()
        assert code == peers.code(self.secret(two[1]), start + hashlib.sha256(answer.body).digest())
        self.ask(two[1], as_member, proof).problem(403, "forbidden")

    def test_a_request_is_not_accepted_again_after_a_restart(
        self, make_ensemble, authority, as_member
    ):
        ensemble = tls.secure(make_ensemble(["aviary"], start=False), authority, authority)
        (member,) = ensemble.start().wait_ready().wait_sessions()
        proof = self.sign(member)
        self.ask(member, as_member, proof).expect(200)
        member.stop()
        member.start().wait_ready()
        self.ask(member, as_member, self.sign(member)).expect(200)
        self.ask(member, as_member, proof).problem(403, "forbidden")

    def test_a_signature_is_for_one_target_one_receiver_and_30_seconds(self, two, as_member):
        # A node refuses signatures from before its start, and it may have started a moment ago.
        eventually(
            lambda: self.ask(two[1], as_member, self.sign(two[1], age_seconds=10)).status == 200,
            "a signature of ten seconds ago is accepted",
        )
        for proof in [
            None,
            self.sign(two[2]),
            self.sign(two[1], "/v1/node"),
            self.sign(two[1], age_seconds=31),
            self.sign(two[1], age_seconds=-50),
        ]:
            self.ask(two[1], as_member, proof).problem(403, "forbidden")

    @pytest.mark.parametrize("name", [*STRANGERS, "admin"])
    def test_a_stranger_cannot_use_the_server_name_of_members(self, two, authority, pems, name):
        context = tls.client_context(authority.ca, pems[name], as_member=True)
        with pytest.raises(REFUSED):
            self.ask(two[1], context, self.sign(two[1]))

    @pytest.mark.parametrize("name", [None, "client", "admin"])
    def test_a_client_gets_no_history_even_with_the_secret(self, two, authority, name):
        for proof in (None, self.sign(two[1])):
            self.ask(two[1], authority.context(name), proof).expect(401, 403)

    def test_a_members_certificate_gives_no_role(self, two, as_member):
        with two[1].client(tls=as_member) as client:
            client.get(znode("/")).expect(401, 403)


def test_an_ensemble_with_tls_everywhere_survives_the_loss_of_its_leader(make_ensemble, authority):
    ensemble = tls.secure(make_ensemble(start=False), authority, authority).start().wait_ready()
    with Load(ensemble, count=3) as load:
        wait_for_writes(load)
        first = ensemble.leader()
        first.kill()
        ensemble.wait_ready()
        wait_for_writes(load)
        first.start().wait_ready()
        wait_for_writes(load)
    check_everywhere(ensemble, load)


@pytest.mark.parametrize("is_separate", [False, True], ids=["one authority", "two and need"])
def test_an_emptied_member_gets_the_state_and_the_history_back(
    make_ensemble, authority, foreign, is_separate
):
    https = foreign if is_separate else authority
    settings = {"http.tls.clientAuth": "need" if is_separate else "want"}
    ensemble = tls.secure(make_ensemble(start=False), https, authority, settings)
    leader = ensemble.start().wait_ready().wait_sessions().leader()
    victim = ensemble.followers()[0]
    # The state and the history each need many records of TLS.
    values = [f"{number:03}" * 2_000 for number in range(20)]
    for number, value in enumerate(values):
        leader.http.put(znode(f"/a/{number}", parents=True), value).expect(201)
    victim.kill()
    shutil.rmtree(victim.data / "version-2")
    shutil.rmtree(victim.data / "aviary-history")
    victim.start().wait_ready()
    assert victim.synchronizations()[-1] == "SNAP"
    oldest = leader.cluster()["history"]["oldest"]
    eventually(lambda: victim.cluster()["history"]["oldest"] == oldest, "it has the history")
    target = "/v1/events?path=/a&scope=subtree&include=value&since=oldest"
    events = victim.http.get(target).expect(200).json["events"]
    assert [event["text"] for event in events if event["path"] != "/a"] == values
    ensemble.wait_equal()


def test_tls_is_turned_on_under_load_without_a_stop(make_ensemble, authority):
    ensemble = make_ensemble(settings={"quorum.insecure": "true"})
    steps = [
        lambda node: {"portUnification": "true", **tls.store_settings(authority, node)},
        lambda node: {"sslQuorum": "true"},
        lambda node: {"portUnification": None, "quorum.insecure": None},
    ]
    with Load(ensemble, count=3) as load:
        for step in steps:
            for member in ensemble:
                member.stop()
                # The other two are a quorum, even if only one of them has the new settings.
                wait_for_writes(load)
                member.configure(step(f"node{member.id}"))
                member.start()
                ensemble.wait_ready()
                wait_for_writes(load)
    check_everywhere(ensemble, load)
    eventually(lambda: len(members_that_answer(ensemble[1])) == 3, "the members ask each other")
    ensemble[3].stop()
    ensemble.wait_ready()
    for port in ("election", "quorum"):
        assert is_answered(ensemble, port, authority.context("node3"))
        assert not is_answered(ensemble, port, None)


def test_the_authority_is_replaced_under_load_without_a_restart(make_ensemble, tmp_path):
    used, new = Authority(tmp_path / "tls"), Authority(tmp_path / "new")
    old = shutil.copytree(used.folder, tmp_path / "old")
    ensemble = tls.secure(make_ensemble(start=False), used, used).start().wait_ready()
    epoch = ensemble.wait_sessions()[1].cluster()["epoch"]

    def put_in_use(files):
        """Replaces files, and waits until all members have read them."""

        def counts():
            logs = [member.process.output() for member in ensemble]
            uses = ("http", "quorum")
            return [log.count(f"{use} certificates were read") for log in logs for use in uses]

        before = counts()
        for name, content in files.items():
            tls.replace(used.pem(name), content)
        eventually(lambda: all(a > b for a, b in zip(counts(), before)), "all have read the files")
        for member in ensemble:
            member.tls = used.context("admin")
        wait_for_writes(load)

    with Load(ensemble, count=3) as load:
        put_in_use({"ca": used.ca.read_bytes() + new.ca.read_bytes()})
        names = ["admin", "node1", "node2", "node3"]
        put_in_use({name: new.pem(name).read_bytes() for name in names})
        put_in_use({"ca": new.ca.read_bytes()})
    assert not any(promises.unknown for promises in load.promises), "a connection was closed"
    assert ensemble[1].cluster()["epoch"] == epoch
    ensemble[3].stop()
    ensemble.wait_ready()
    for port in ("election", "quorum"):
        assert is_answered(ensemble, port, new.context("node3"))
        assert not is_answered(ensemble, port, tls.client_context(new.ca, old / "node3.pem"))
    with ensemble[1].client(tls=tls.client_context(new.ca, old / "admin.pem")) as client:
        with pytest.raises(REFUSED):
            client.get("/v1/whoami")
    ensemble[3].start().wait_ready()
    eventually(lambda: len(members_that_answer(ensemble[3])) == 3, "the members ask each other")
    check_everywhere(ensemble, load)


def test_a_member_that_missed_a_change_accepts_the_host_of_the_new_member(make_ensemble, authority):
    ensemble = make_ensemble(settings=CHANGEABLE, start=False)
    tls.secure(ensemble, quorum=authority).start().wait_ready()
    ensemble[3].kill()
    authority.issue("node4", "extendedKeyUsage=clientAuth,serverAuth", "subjectAltName=IP:127.0.0.4")
    member = newcomer(ensemble, 4, {"sslQuorum": "true", **tls.store_settings(authority, "node4")})
    join(member, ensemble[1], "--observer", host="127.0.0.4")
    members_command(member, "replace", 1, 4)
    ensemble[1].kill()
    ensemble[2].kill()
    ensemble[3].start().wait_ready()
    ensemble[3].http.put(znode("/after")).expect(201)
