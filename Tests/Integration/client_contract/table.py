"""What every client does after each answer, silence and pause: docs/guides/clients.md.

Each address of a row is a script in front of one real node. `a>b` acts as `a` once,
and as `b` from then on.

    node        passes the request on
    down        refuses the connection
    frozen      accepts it, and says nothing
    200 … 503   answers with a proxy's page of this status
    stranger    has a certificate of an unknown CA
    electing    is a node without a leader
    denied      is a node that refuses the token
    crowded     is a node without room for more idempotency keys
    full        is a node without room for another waiting request
    outage      is `electing` until it has refused for longer than the row's timeout
    lost        passes the write on, and loses its answer
    dropped     loses the write on its way
    asleep      is `lost`, while the client's machine sleeps for eleven minutes
    forgetful   keeps keys for 4 s, applies writes, and loses all answers for 10 s
    brief       is `node`, but keeps keys for 4 s
    judging     is `electing` for writes, and passes the cancellation of a key on
    slow        holds each renewal for a quarter of its session's timeout
    deaf        never answers a renewal
    prompt      releases the lock's holder while the first request for the lock waits
    unheard     is `prompt`, and loses the answer to that request
    emptied     is `prompt`, but deletes the client's entry first
    handing     releases the lock's holder when the client reads its entry
    cut         is `handing`, and cuts the first request off; the node learns that after the second
    stale       also deletes the client's entry, and calls it the first in local reads
    isolated    is `stale`, and has no leader for the next two linearizable reads
    rotated     puts a new token into the client's file, and refuses the old one
    lagging     refuses the old token, and puts the new one into the file 2 s later
    revoked     refuses the old token, and the file stays as it is

A probe of /readyz does not use up `crowded`, `lost`, `dropped` or `asleep`.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Row:
    call: str
    addresses: str
    # "ok", the code of the error, or the outcome of a write that is not `not-applied`.
    told: str
    # How many znodes a write has created in the end.
    writes: int = 0
    # None for the client's default.
    timeout: int | None = None
    # For all addresses together, without probes.
    most_requests: int = 1000
    # How many addresses get a renewal; None for any number.
    renewing: int | None = None
    # How often a lock is asked for, which is a write; None for any number.
    lock_requests: int | None = None
    # How often the client reads its place in the queue; None for any number.
    entry_reads: int | None = None

    def __str__(self):
        return f"{self.call}: {self.addresses}"


FAILURES = ["down", "frozen", "200", "302", "404", "503", "stranger", "electing"]

TABLE = [
    # Only a node's answer confirms anything, and the next address is tried.
    *(Row("get", f"{failure} node", "ok") for failure in FAILURES),
    *(Row("create", f"{failure} node", "ok", writes=1) for failure in ("frozen", "200", "404")),
    Row("live", "404 node", "ok"),
    Row("lock", "stranger 200 node", "ok"),
    # Only these fail at once.
    Row("get", "denied node", "unauthenticated", timeout=600, most_requests=1),
    Row("get", "stranger stranger", "certificate", timeout=600),
    # After a slow probe, the second address gets the one request.
    Row("create", "crowded crowded", "too-many-keys", timeout=600, most_requests=1),
    # The outcome of a write.
    Row("create", "lost>node", "ok", writes=1),
    Row("create", "dropped>node", "ok", writes=1),
    Row("create", "down", "unavailable", timeout=1),
    Row("create", "electing", "unavailable", timeout=3),
    Row("create", "dropped>judging", "unavailable", timeout=3),
    Row("create", "lost>judging", "applied", writes=1, timeout=3),
    Row("create", "lost>electing", "unknown", writes=1, timeout=3),
    Row("create", "200", "unknown", timeout=3),
    # No key is sent or cancelled after its time.
    Row("create", "asleep>node", "unknown", writes=1, most_requests=1),
    # With a short retention, also a client that has never had an answer stops in time.
    Row("create", "forgetful", "unknown", writes=1, timeout=30),
    # The time without a lost copy does not count.
    Row("create", "electing>" * 7 + "brief", "ok", writes=1, timeout=30),
    # Limits hold, however many addresses there are. Pauses grow.
    Row("get", "frozen " * 30, "unavailable", timeout=1),
    Row("lock-within-1s", "frozen " * 30, "unavailable", timeout=600),
    Row("get", "electing", "unavailable", timeout=4, most_requests=10),
    # A lock that does not queue has the time of an ordinary call.
    Row("lock-at-once", "frozen frozen node", "ok"),
    # Without a deadline, these wait through an outage at their start.
    *(Row(call, "outage", "ok", timeout=2) for call in ("live", "lock", "register")),
    # A short turn takes one request and the release.
    Row("lock", "prompt", "ok", lock_requests=1, entry_reads=0),
    Row("lock", "unheard", "ok", lock_requests=2, entry_reads=0),
    Row("lock", "emptied", "ok", lock_requests=2, entry_reads=0),
    Row("lock", "cut", "ok", lock_requests=3),
    Row("lock", "full", "ok", lock_requests=2),
    # A later hand-over needs no second write, but only a quorum grants a lock.
    Row("lock", "handing", "ok", lock_requests=1),
    Row("lock", "stale", "ok", lock_requests=2),
    Row("lock", "isolated", "ok", lock_requests=2),
    # The lock's entry is deleted while the work runs.
    Row("hold", "node", "lock-lost"),
    # Two nodes renew in turn. A slow answer counts, and no silent or refusing node is in the way.
    Row("outlast", "node node node", "ok", renewing=2),
    Row("outlast", "slow slow", "ok"),
    Row("outlast", "deaf deaf node", "ok"),
    Row("outlast", "node denied", "ok"),
    # After a 401, the token file is read again. Only what is running waits for a new token.
    Row("get", "rotated", "ok", most_requests=2),
    Row("live", "lagging", "unauthenticated"),
    Row("follow", "full full", "ok", most_requests=12),
    Row("follow", "node>node>node>lagging", "ok"),
    Row("outlast", "node>node>lagging", "ok"),
    Row("outlast", "node>node>revoked", "lock-lost"),
]
