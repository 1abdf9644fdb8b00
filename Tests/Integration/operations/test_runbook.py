"""One ensemble meets each kind of damage, and an `Administrator` diagnoses and repairs it."""

import re
import shutil

import pytest
from harness import tls
from harness.client import Client
from harness.faults import disk
from harness.managed import code_in, commands_in
from harness.waiting import eventually

from .administrator import Administrator

FEW_ORDERS = [f"/few/{number}" for number in range(20)]
MANY_ORDERS = [f"/many/{number}" for number in range(120)]


def test_the_story_of_an_ensemble(recommended):
    alice = Administrator(recommended.login_variables)
    alice.wait_until_all_is_well()
    for chapter in (
        the_leader_dies,
        a_file_is_damaged,
        a_disk_is_emptied,
        a_few_writes_are_lost,
        a_node_is_held,
        a_mistake_is_rolled_back,
    ):
        chapter(recommended, alice)
        alice.wait_until_all_is_well()

    expected = dict.fromkeys(FEW_ORDERS + MANY_ORDERS, "paid")
    expected |= {"/app": "good", "/many/7": "refunded"}
    for node in recommended.members:
        node.wait_until_current()
        with node.client(recommended.token) as client:
            assert {path: client.get(f"/v1/znodes{path}?raw").text for path in expected} == expected


def the_leader_dies(ensemble, alice):
    leader = ensemble.leader()
    leader.process.kill()
    assert "Start it" in alice.wait_for_status(f"Node {leader.number} is not running", status=1)
    ensemble.run("set", "/app", "written without the first leader")
    alice.run("systemctl start aviary", on=leader)


def a_file_is_damaged(ensemble, alice):
    node = ensemble.members[0]
    for value in ("this will rot", "later", "good"):
        node.run("set", "/app", value)
    node.process.terminate()
    (log,) = [log for log in node.data.glob("version-2/log.*") if b"will rot" in log.read_bytes()]
    damaged = disk.flip(log, log.read_bytes().index(b"will rot"), 0)
    alice.wait_for_status("Node 1 is not running", status=1)
    alice.run("systemctl start aviary", on=node)
    node.wait_until_current()
    assert disk.kept_aside(node, log, damaged)


def a_disk_is_emptied(ensemble, alice):
    node = ensemble.members[1]
    node.process.kill()
    shutil.rmtree(node.data)
    node.process.start()
    alice.wait_for_status("`aviary status` on its machine", status=1)
    assert "--replace" in alice.run("aviary status", on=node, status=69)
    assert str(node.quorum) in alice.run("aviary members")
    invitation = code_in(alice.run("aviary invite"))
    # With the package, `join` stops and starts the service.
    node.process.terminate()
    alice.run(
        "aviary join INVITATION --address ADDRESS --replace NUMBER",
        on=node,
        INVITATION=invitation,
        ADDRESS=f"127.0.0.1:{node.quorum}:{node.election}",
        NUMBER=2,
    )
    node.start().wait_for_voters(*sorted(member.number for member in ensemble.members))


def a_few_writes_are_lost(ensemble, alice):
    node = ensemble.members[2]
    node.configure({"recovery.maxLostTransactions": 100})
    ensemble.diverge(node, FEW_ORDERS)
    bring_back, end_notice = commands_for_lost_writes(alice)
    place = end_notice.split()[-1]
    preview = alice.run("aviary import / PLACE --on-conflict skip --dry-run", on=node, PLACE=place)
    assert FEW_ORDERS[-1] in preview
    node.get("/v1/znodes/few").expect(404)
    alice.run(bring_back, on=node)
    alice.run(end_notice, on=node)


def a_node_is_held(ensemble, alice):
    node = ensemble.members[2]
    ensemble.diverge(node, MANY_ORDERS)
    (diagnose,) = commands_in(alice.wait_for_status("Node 3 is held", status=1))
    ensemble.run("set", "/many/7", "refunded")
    assert "Node 3 (127.0.0.1) is held" in alice.run(diagnose, status=1)
    healthy = ensemble.members[0]
    assert "Node 3 (127.0.0.1) is held" in alice.run(diagnose, on=healthy, status=1)
    for_script = healthy.attempt("recovery", "--json")
    assert (for_script.returncode, for_script.stdout) == (1, "") and "Node 3" in for_script.stderr
    eventually(lambda: node.get("/v1/recovery/report").expect(200), "the report is ready")
    check_that_it_refuses_others(node, ensemble.token)

    report = alice.run(diagnose, on=node)
    assert "would-lose" in report and "/many/*" in report
    rescue, approve = commands_in(report)
    for command in (rescue, approve):
        assert f"in its pod, run `{command}`" in alice.run(command, status=64)
    assert "/many/7 (conflict)" in alice.run(rescue, on=node)
    assert node.cluster()["recovery"]["state"] == "held"
    alice.run(approve, on=node)
    _, end_notice = commands_for_lost_writes(alice)
    assert "flag over HTTP" in (node.data / "recovery.audit").read_text()
    alice.run(end_notice, on=node)


def a_mistake_is_rolled_back(ensemble, alice):
    ensemble.run("set", "/app", "good")
    ensemble.run("set", "/app", "a mistake")
    history = alice.run("aviary history PATH", PATH="/app")
    last_good = sorted(set(re.findall(r"\b[0-9a-f]{16}\b", history)))[-2]
    alice.run("aviary rollback PATH --to MOMENT", PATH="/app", MOMENT=last_good)


def commands_for_lost_writes(alice):
    return commands_in(alice.wait_for_status("Node 3 has set aside committed writes", status=0))


def check_that_it_refuses_others(held, login_token):
    stranger = Client(held.port, tls=tls.client_context(held.folder / "ca.pem"))
    for client, status in ((held.client(login_token), 503), (stranger, 401)):
        with client:
            for route in ("recovery", "recovery/report", "recovery/tree", "cluster/timeline"):
                client.get(f"/v1/{route}").expect(status)
            cluster = client.get("/v1/cluster").expect(200 if status == 503 else 401).json
            assert not cluster.get("members") and "held" not in str(cluster)
            client.put("/v1/recovery/flag", {"reason": "none"}).expect(status)


def test_the_administrator_knows_no_other_commands():
    with pytest.raises(AssertionError, match="nothing has shown"):
        Administrator({}).run("aviary status --help")


def test_a_certificate_of_a_member_opens_only_the_import(founded):
    node = founded[0]
    own = node.data / "member.pem"
    lines = '{"path":"/","text":"rescued"}\n'

    def ask(method, target, body=None, certificate=own, as_member=True):
        context = tls.client_context(node.folder / "ca.pem", certificate, as_member=as_member)
        with Client(node.port, tls=context) as client:
            return client.request(method, target, body)

    ask("PUT", "/v1/tree/new", lines, as_member=False).expect(401, 403)
    with pytest.raises(OSError):
        ask("PUT", "/v1/tree/new", lines, certificate=None)
    node.get("/v1/znodes/new").expect(404)

    context = tls.client_context(node.folder / "ca.pem", own, as_member=True)
    with Client(node.port, tls=context) as member:
        member.put("/v1/tree/new", lines).expect(200)
        # The rights of the import must not stay with its connection.
        for route in ("tree/new", "znodes/kept", "access", "recovery", "snapshots"):
            member.get(f"/v1/{route}").expect(401, 403)
    ask("PUT", "/v1/znodes/kept", "two").expect(401, 403)
    ask("POST", "/v1/cluster/invitations", {}).expect(401, 403)
    assert "member:rescue" in node.run("history", "/new")
