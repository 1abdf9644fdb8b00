"""Signs requests as a member does, see PeerProof.swift."""

import hmac
import secrets
import time

HISTORY = "/v1/peer/history?after=0000000000000000&through=0000000100000001"


def code(secret, message):
    return hmac.new(secret, b"aviary peer " + message, "sha256").hexdigest()


def sign(secret, member, target=HISTORY, age_seconds=0):
    """The value of `Aviary-Peer` for a request to a member."""
    start = f"{int((time.time() - age_seconds) * 1_000)}.1{secrets.token_hex(15)}"
    return f"{start}.{code(secret, f'request {start} {member.id} {target}'.encode())}"
