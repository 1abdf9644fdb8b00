"""Credentials, clients from other addresses, and the audit log."""

import base64
import hashlib
import json

from .waiting import eventually


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def only_for(user, password):
    """An ACL that gives all permissions to one user, and none to others."""
    hashed = base64.b64encode(hashlib.sha1(f"{user}:{password}".encode()).digest()).decode()
    perms = ["read", "write", "create", "delete", "admin"]
    return [{"scheme": "digest", "id": f"{user}:{hashed}", "perms": perms}]


def admin_token(member):
    """The token that the first start of a member has written."""
    return (member.data / "admin-token").read_text().strip()


def token_of(name):
    """The token that `write_tokens` gives to this name. The limit for guesses applies to it."""
    return f"token-of-{name}-0123456789"


def write_tokens(file, **roles):
    """Writes a file for `http.tokens`: `alice="write /subtree"`. Returns its path."""
    lines = []
    for name, rights in roles.items():
        role, _, subtree = rights.partition(" ")
        proof = hashlib.sha256(token_of(name).encode()).hexdigest()
        lines.append(f"{name} {role} {proof} {subtree}\n")
    return replace_file(file, "".join(lines))


def replace_file(file, text):
    """Changes a file in one step, so that a node never reads half of it."""
    new = file.with_suffix(".new")
    new.write_text(text)
    return new.replace(file)


def client_from(address, member, **options):
    """A client whose connections come from another loopback address, such as 127.0.0.2."""
    client = member.client(**options)
    client._connection.source_address = (address, 0)
    return client


def audit_lines(member, name):
    """The complete lines of one file of the audit log, such as `refusals.log`."""
    file = member.data / "audit" / name
    return [json.loads(line) for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def audit_line(member, name, answer):
    """Waits for the line about the request that had this answer. There must be only one."""
    request = answer.headers["Request-Id"]
    (line,) = eventually(
        lambda: [line for line in audit_lines(member, name) if line.get("request") == request],
        f"{name} has a line for the request {request}",
        timeout=10,
    )
    return line
