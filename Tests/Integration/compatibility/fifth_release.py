"""What 0.5 has added to a managed ensemble: public subtrees, issuers, rules, messages and marks."""

import json
import time

from harness import aviary, tls
from harness.client import Client
from harness.lasting_authority import make_lasting_authority
from harness.managed import succeeded
from harness.waiting import eventually

from .issuer import URL

_BANNER = "/v1/znodes/flags/banner"
_MESSAGE = "Grüße: 50% off"
_ANN = {"login": "ann", "groups": ["staff", "shop"]}
_PIPELINE = {"iss": f"{URL}/ci", "repository": "42", "ref": "main"}
_PERIOD = 30 * 86_400


def fill(node, issuer):
    """Returns what the checks need."""
    make_lasting_authority(issuer.folder)
    with issuer.serving():
        options = ("--issuer-ca", issuer.ca, "--name-claim=login", "--sign-in")
        node.run("access", "trust", "corp", URL, "--audience=prod", *options)
    node.run("access", "add", "shop", "owner:/flags", "--issuer=corp", "--claim=groups=shop")
    keys = issuer.folder / "keys.json"
    keys.write_text(json.dumps(issuer.key_set()))
    node.run("access", "trust", "ci", _PIPELINE["iss"], "--audience=prod", "--keys", keys)
    claims = ("--claim=repository=42", "--claim=ref=main")
    node.run("access", "add", "deploy", "read:/app", "--issuer=ci", *claims)
    node.run("access", "public", "/flags")
    node.run("access", "public", "/app")
    node.run("access", "public", "/app", "--withdraw")
    node.run("set", "/flags/banner", "sale", "-m", _MESSAGE, "--token", issuer.token(**_ANN))
    assert _runs_job(node)
    (sign_in,) = node.get("/v1/sign-in").expect(200).json["issuers"]
    return {"signIn": sign_in, "jobTime": time.time()}


def check(node, issuer, expected, has_history):
    """Changes nothing. The issuer is down, so only the stored keys can verify its tokens."""
    with _stranger(node) as http:
        answer = http.get(_BANNER, Origin="https://shop.example").expect(200)
        assert answer.json["text"] == "sale" and answer.headers["Access-Control-Allow-Origin"]
        http.put(_BANNER, "defaced").expect(401)
        http.get("/v1/znodes/app").expect(401)
        (sign_in,) = http.get("/v1/sign-in").expect(200).json["issuers"]
        assert sign_in.items() >= expected["signIn"].items()
    with node.client(issuer.token(**_ANN)) as http:
        assert http.get("/v1/whoami").expect(200).json["name"] == "corp:ann"
        http.patch("/v1/documents/flags?dryRun", {"banner": "none"}).expect(200)
        http.get("/v1/znodes/app").expect(403)
    for other, status in [({}, 200), ({"ref": "fork"}, 403), ({"aud": "test"}, 401)]:
        node.get("/v1/znodes/app", issuer.token(**_PIPELINE | other)).expect(status)
    if has_history:
        (line,) = node.get("/v1/history?path=/flags/banner").expect(200).json["transactions"]
        assert (line["author"], line["message"]) == ("corp:ann", _MESSAGE)


def check_mark(node, expected, faults):
    """The recorded period has passed, so the library `faults` sets the command's clock."""
    clock = node.folder / "clock"
    for later, runs in [(0, False), (_PERIOD, True), (_PERIOD, False)]:
        clock.write_text(str(int(1000 * (expected["jobTime"] + later - time.time()))))
        assert _runs_job(node, LD_PRELOAD=str(faults), TEST_FAULT_CLOCK=str(clock)) == runs


def check_changes(node, issuer):
    """The stored address and CA bring a new key, and each stored entry can be ended."""
    token = issuer.token("second", **_ANN)
    with issuer.serving("second"):
        eventually(lambda: node.get("/v1/whoami", token).expect(200), "the new key works")
    with node.client(token) as http:
        http.put(_BANNER, "over").expect(200)
        node.run("access", "revoke", "shop")
        http.put(_BANNER, "again").expect(403)
    node.run("access", "distrust", "ci")
    node.get("/v1/znodes/app", issuer.token(**_PIPELINE)).expect(401)
    node.run("access", "public", "/flags", "--withdraw")
    with _stranger(node) as http:
        http.get(_BANNER).expect(401)


def _stranger(node):
    return Client(node.port, tls=tls.client_context(node.folder / "ca.pem"))


def _runs_job(node, **variables):
    words = ("lock", "/job", f"--once-per={_PERIOD}s", "--dir", node.folder, "--", "echo", "ran")
    return succeeded(aviary.run(*words, env=variables, executable=node.process.command[0])) == "ran"
