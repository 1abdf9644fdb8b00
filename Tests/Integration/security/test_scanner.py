"""An outside scanner, testssl.sh, looks at the default settings of HTTPS."""

import json

import pytest
from harness import tls

# Protocols, categories of ciphers, forward secrecy, the server's preference, the server's defaults
# with its certificate, and all vulnerabilities.
CHECKS = ["--protocols", "--standard", "--fs", "--server-preference", "--server-defaults", "-U"]

# Results from each of the checks. They show that the scanner has not stopped early.
MUST_BE_OK = {
    *("SSLv3", "TLS1_2", "TLS1_3", "cipherlist_NULL", "cipherlist_STRONG", "cipher_order"),
    *("cert_trust", "cert_chain_of_trust", "heartbleed", "RC4"),
}

EXCEPTIONS = {
    # This is about the scanner itself: Debian's openssl has no GOST ciphers.
    "engine_problem",
    # The scanner sees that the dashboard's page is compressed. That page is a constant file, without
    # a secret and without any part of the request.
    "BREACH",
    # A certificate of `aviary certificates` names no revocation list and no OCSP server, because a
    # private authority runs no service. See docs/reference/limits.md.
    "cert_revocation",
    # The scanner sometimes takes the closed connection for a renegotiation, because its own input
    # ends at the same moment. `test_https.py` checks that a node never renegotiates.
    "secure_client_renego",
}


@pytest.mark.long
def test_testssl_finds_nothing_wrong_with_the_default_settings(make_ensemble, tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    (node,) = tls.secure(make_ensemble(["aviary"], start=False), authority).start().wait_ready()
    report = tmp_path / "report.json"
    options = ["--quiet", "--color", "0", "--warnings", "off", "--jsonfile", report]
    options += ["--nodns", "none", "--ip", "127.0.0.1", "--add-ca", authority.ca]
    print(tls.tool("testssl", *options, *CHECKS, f"localhost:{node.seat.http}", timeout=600))
    findings = json.loads(report.read_text())
    above_info = [finding for finding in findings if finding["severity"] not in ("OK", "INFO")]
    assert [finding for finding in above_info if finding["id"] not in EXCEPTIONS] == []
    are_ok = {finding["id"] for finding in findings if finding["severity"] == "OK"}
    assert MUST_BE_OK <= are_ok
    # Newer versions of testssl.sh call it FS.
    assert are_ok & {"PFS", "FS"}
    assert node.ready()
