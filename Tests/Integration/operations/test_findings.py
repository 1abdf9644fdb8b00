"""Mistakes in the set-up, as `aviary status` and the metrics show them."""

import shutil

from harness import aviary, tls
from harness.access import replace_file
from harness.joining import CHANGEABLE, join, members_command, newcomer
from harness.managed import NO_DISK_ALARM
from harness.tls import Authority
from harness.waiting import eventually


def wait_for(member, kind, count=1):
    sample = f'aviary_findings{{kind="{kind}"}} {count}\n'
    eventually(lambda: sample in member.http.get("/metrics").text, f"{count} of {kind}")


def status(member, *options):
    return aviary.run("status", "-e", f"127.0.0.1:{member.seat.http}", *options)


def test_a_founder_that_starts_again_with_an_empty_disk(make_ensemble):
    ensemble = make_ensemble(["aviary"], CHANGEABLE, start=False)
    first = ensemble[1]
    line = first.seat.server_line(False)
    first.write_config([line])
    first.start().wait_ready()
    wait_for(first, "starts-alone", 0)
    second, third = (join(newcomer(ensemble, number, CHANGEABLE), first) for number in (2, 3))
    wait_for(second, "starts-alone")
    assert "NOTICE: Node 1 would begin a new" in status(second).stdout

    # The notice's advice works.
    first.stop()
    first.write_config([])
    first.start().wait_ready()
    assert first.http.get("/v1/node").json["setUp"]["faults"] == []
    ensemble.wait_ready()
    members_command(second, "lead", 2)
    first.stop()
    shutil.rmtree(first.data)
    first.data.mkdir()
    assert "aviary join" in aviary.run("serve", "--config", first.config).stderr

    first.write_config([line])
    # Until it has named its own ensemble, a call of the others would bring it back into theirs.
    for other in (second, third):
        other.process.pause()
    first.start().wait_ready()
    eventually(lambda: first.cluster()["name"], "it has begun an ensemble")
    for other in (second, third):
        other.process.resume()
    wait_for(second, "other-ensemble")
    eventually(lambda: second.cluster()["healthy"], "the others have a quorum")
    shown = status(second)
    assert shown.returncode == 1 and "CRITICAL: Node 1 belongs to another ensemble" in shown.stdout
    assert "foreign" in shown.stdout and second.cluster()["failureTolerance"] == 0
    shown = aviary.run("status", "-e", ",".join(f"127.0.0.1:{node.seat.http}" for node in ensemble))
    assert shown.returncode == 1 and "another ensemble" in shown.stderr


def test_files_of_another_member(make_ensemble, tmp_path):
    authority = Authority(tmp_path / "tls", "--clients", "billing")
    ensemble = tls.secure(make_ensemble(settings=NO_DISK_ALARM, start=False), authority, authority)
    asked, other = ensemble[1], ensemble[2]
    lines = authority.tokens.read_text()
    tokens = replace_file(tmp_path / "tokens", "admin admin CN=admin\n")
    other.configure({"http.tokens": tokens})
    ensemble.start().wait_ready()
    wait_for(asked, "tokens-differ")
    options = ("--cacert", authority.ca, "--cert", authority.pem("billing"))
    eventually(lambda: status(asked, *options).returncode == 0, "a notice leaves the status at 0")
    with asked.client(tls=authority.context("billing")) as billing:
        assert billing.get("/v1/node").json["setUp"]["tokensDigest"] is None

    good = tls.certificate_in(authority.pem("node2"))
    replace_file(tokens, lines + "p11 wirte CN=p11\n")
    tls.replace(
        authority.pem("node2"),
        authority.issue("stranger", "subjectAltName=DNS:stranger").read_bytes(),
    )
    wait_for(asked, "tokens-wrong")
    wait_for(asked, "tokens-differ", 0)
    wait_for(asked, "certificate-unused")
    for port in (other.seat.http, other.seat.election):
        assert tls.shown_certificate(port, authority.context("node1")) == good

    tokens.unlink()
    authority.run("--nodes", "node2", "--clients", "billing", "--renew", "--days", "7")
    wait_for(asked, "tokens-unreadable")
    wait_for(asked, "certificate-expires")
    wait_for(asked, "certificate-unused", 0)
    shown = status(asked, *options)
    assert "Node 2 has a certificate that ends within 7 days" in shown.stdout
    assert "billing.pem expires on" in shown.stderr

    replace_file(tokens, lines)
    authority.run("--renew")
    eventually(lambda: asked.cluster()["notices"] == [], "all is mended")
    assert status(asked, *options).stderr == ""


def test_lines_that_no_longer_count_are_named(make_ensemble):
    ensemble = make_ensemble(settings=CHANGEABLE)
    node = ensemble[1]
    members_command(node, "demote", 3)
    ensemble.wait_equal()
    ensemble.stop()
    text = node.config.read_text()
    node.config.write_text(text.replace("server.2=127.0.0.1", "server.2=127.0.0.2"))
    checked = aviary.run("config", "check", node.config)
    assert checked.returncode == 0 and "does not change the members" in checked.stderr
    wait_for(node.start(), "lines-ignored")
