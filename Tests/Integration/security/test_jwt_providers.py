"""The manual's commands for each provider, with tokens of that provider's shape."""

import json
import re
import uuid

import pytest
from harness import aviary, tls
from harness.documents import blocks
from harness.issuer import issuer as issuer
from harness.issuer import node as node
from harness.managed import refused
from harness.waiting import eventually

PAGE = "docs/reference/sign-in.md"
SECURITY = "docs/operations/security.md"
COLOR = "/v1/znodes/app/color"
VERIFIED = {"email": "ann@example.org", "email_verified": True}
NAMED = {"email": "ann@example.org", "preferred_username": "ann"}
OTHER_GROUPS = [str(uuid.UUID(int=number)) for number in range(199)]
SHAPES = {
    "Auth0": VERIFIED | {"sub": "auth0|1", "https://example.org/groups": ["ops"]},
    "authentik": NAMED | {"email_verified": False, "groups": ["ops"]},
    "Cognito": VERIFIED | {"cognito:username": "ann", "cognito:groups": ["ops"], "token_use": "id"},
    "Dex": VERIFIED | {"groups": ["ops"]},
    "Entra": NAMED | {"ver": "2.0", "groups": [*OTHER_GROUPS, "GROUP_ID"]},
    "Google": VERIFIED | {"azp": "CLIENT_ID", "hd": "example.org"},
    "Keycloak": NAMED | {"typ": "ID", "azp": "CLIENT_ID", "groups": ["/ops"]},
    "Okta": NAMED | {"ver": 1, "groups": ["Everyone", "ops"]},
}


@pytest.fixture
def follow(founded, issuer, tmp_path):
    """Runs a recipe with the test's keys, so that the node calls no provider."""
    node = founded[0]
    node.run("access", "trust", "keys", *issuer.options)
    keys = node.get("/v1/access").json["issuers"][0]["keys"]
    (tmp_path / "keys.json").write_text(json.dumps({"keys": keys}))
    node.run("access", "distrust", "keys")

    def run(heading, replacements):
        (recipe,) = blocks(PAGE, heading, "sh") + blocks(SECURITY, heading, "sh")
        trust, rule = (
            [replacements.get(word, word) for word in line.split()[1:] if word != "--sign-in"]
            for line in recipe.text.splitlines()
        )
        node.run(*trust, "--keys", tmp_path / "keys.json")
        node.run(*rule)

    return run


def test_each_row_admits_only_the_group(founded, issuer, follow):
    node = founded[0]
    text = (aviary.ROOT / PAGE).read_text()
    rows = re.findall(r"^\| (\w+) \| `(https.*?)` \| `(.*?)` \| `(.*?)` \|", text, re.MULTILINE)
    assert [row[0] for row in rows] == list(SHAPES)
    for provider, url, name, rule in rows:
        follow(
            "A company login", {"https://id.example.org": url, "email": name, "groups=ops": rule}
        )
        claims = SHAPES[provider] | {"iss": url, "aud": "CLIENT_ID"}
        token = issuer.token(**claims)
        assert f"corp:{claims[name]}" in node.run("whoami", "--token", token)
        node.get("/v1/access", token).expect(200)
        outsider = claims | {rule.split("=")[0]: "others"}
        node.get("/v1/access", issuer.token(**outsider)).expect(403)
        node.run("access", "distrust", "corp")


def test_a_rule_for_gitlab_names_the_project(founded, issuer, follow):
    node = founded[0]
    node.run("set", "/app/color", "blue")
    follow("GitLab CI", {})
    job = {
        "iss": "https://gitlab.com",
        "aud": "aviary-prod",
        "ref": "main",
        "ref_protected": "true",
    }
    node.get(COLOR, issuer.token(**job, project_id="123456")).expect(200)
    node.get(COLOR, issuer.token(**job, project_id="7")).expect(403)

    broad = ("access", "add", "all", "read", "--claim", "ref=main", "--issuer")
    assert "project_id" in refused(node.attempt(*broad, "gitlab"))
    node.run("access", "trust", "ci", *issuer.options)
    assert "Any project" in node.attempt(*broad, "ci").stderr
    assert "Any project" in node.attempt("access", "list").stderr


def test_a_refused_name_leads_to_another_claim(node, issuer):
    changes = node.run("access", "trust", "corp", *issuer.options, "--name-claim", "email")
    assert "now come from email" in changes and "no longer signs in" in changes
    detail = node.get(COLOR, issuer.token(**NAMED)).expect(401).json["detail"]
    assert "email_verified" in detail and "preferred_username, sub" in detail
    (line,) = eventually(lambda: tls.audit_lines(node, "refusals"), "the refusal is logged")
    assert line["check"] == "name"


def trust_programs(node, issuer):
    (recipe,) = blocks(PAGE, "Programs at the same provider", "sh")
    own = f"{issuer.url} --issuer-ca {issuer.options[-1]}"
    for line in recipe.text.replace("https://id.example.org", own).splitlines():
        node.run(*line.split()[1:])


def test_each_name_of_a_provider_has_its_own_rules(node, issuer):
    program = issuer.token(aud=["aviary-api", "account"], azp="billing", sub="billing")
    node.get(COLOR, program).expect(401)
    trust_programs(node, issuer)
    node.process.terminate()
    issuer.add_key()
    node.start()
    # A new leader fetches the keys once. That fetch must not bring the third key, below.
    for name in "corp", "jobs":
        node.wait_for_log(f"the issuer {name} now has 2 keys")
    assert "jobs:billing" in node.run("whoami", "--token", program)
    node.get(COLOR, program).expect(200)
    node.get(COLOR, issuer.token()).expect(200)
    node.get(COLOR, issuer.token(aud="aviary-api")).expect(403)
    node.get(COLOR, issuer.token(sub="billing", groups=[])).expect(403)
    issuer.add_key()
    assert "jobs still trusts other keys" in node.run("access", "trust", "corp", *issuer.options)
    node.run("access", "distrust", "jobs")
    node.get(COLOR, program).expect(401)
