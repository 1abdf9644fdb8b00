"""A leader serves only its members, and each only with a certificate for its host."""

import pytest
from harness import tls
from harness.aviary import AviaryMember
from harness.client import znode
from harness.ensemble import Seat
from harness.waiting import eventually


@pytest.fixture
def authority(tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    authority.issue(
        "wiki", "subjectAltName=DNS:wiki.example.org", "extendedKeyUsage=serverAuth,clientAuth"
    )
    return authority


def expect_refusal(ensemble, server, reason):
    leader = ensemble.leader()
    leader.http.put(znode("/secret")).expect(201)
    server.start()
    eventually(lambda: reason in leader.process.output(), "the leader refuses it")
    assert not server.ready()


@pytest.mark.parametrize("has_tls", [True, False])
@pytest.mark.parametrize("may_change", ["true", "false"])
def test_a_server_that_lists_itself_is_refused(make_ensemble, authority, has_tls, may_change):
    settings = {"reconfigEnabled": may_change}
    ensemble = make_ensemble(settings=settings, start=False)
    seat = Seat.take(9, "observer")
    lines = [*ensemble[1]._server_lines, seat.server_line(False)]
    stranger = AviaryMember(seat, ensemble.folder / "9", lines, settings)
    if has_tls:
        tls.secure(ensemble, quorum=authority)
        stranger.configure({"sslQuorum": "true", **tls.store_settings(authority, "node3")})
    ensemble.start().wait_ready()
    try:
        expect_refusal(ensemble, stranger, "server 9 is refused: it is no member")
    finally:
        stranger.kill()


def test_a_member_needs_a_certificate_for_its_own_host(make_ensemble, authority):
    ensemble = make_ensemble(
        ["aviary"] * 4, {"reconfigEnabled": "true"}, observers=[4], start=False
    )
    for member in ensemble:
        name = "wiki" if member.id == 4 else f"node{member.id}"
        member.configure({"sslQuorum": "true", **tls.store_settings(authority, name)})
    ensemble.start(1, 2, 3)
    expect_refusal(ensemble, ensemble[4], "server 4 is refused: the certificate of CN=wiki")
