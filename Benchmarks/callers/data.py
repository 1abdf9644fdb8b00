"""The same values in each system."""

import base64
import json
import random

from systems import Aviary, Etcd, ZooKeeper, http

Values = dict[str, bytes]

FLAT_COUNT = 100_000
NESTED_COUNT = 19_000
_PER_TRANSACTION = 100


def values() -> tuple[Values, Values]:
    """Single values, and those of two large folders."""
    dice = random.Random(1)

    def url() -> bytes:
        return f"https://{dice.randbytes(32).hex()}.example.org:8443/v1/service".encode()

    single = {
        "/small": url(),
        "/text": json.dumps([url().decode() for _ in range(9_500)], indent=0).encode(),
        "/bytes": dice.randbytes(1_000_000),
    }
    folders = {f"/flat/item-{n:06}": url() for n in range(FLAT_COUNT)}
    folders |= {f"/nested/{n // 20:04}/item-{n % 20:02}": url() for n in range(NESTED_COUNT)}
    return single, folders


def _digits(data: bytes) -> str:
    return base64.b64encode(data).decode()


def _portions(items: Values) -> list[list[tuple[str, bytes]]]:
    pairs = list(items.items())
    step = _PER_TRANSACTION if len(pairs) > _PER_TRANSACTION else 1
    return [pairs[first : first + step] for first in range(0, len(pairs), step)]


def fill_aviary(system: Aviary, items: Values) -> str:
    """Returns the cursor before these writes."""
    before = json.loads(http("GET", f"{system.urls[0]}/v1/events?path=/"))["next"]
    for portion in _portions(items):
        system.transact(
            [{"op": "put", "path": p, "base64": _digits(v), "parents": True} for p, v in portion]
        )
    return str(before)


def fill_etcd(system: Etcd, items: Values) -> str:
    """Returns the revision of the first of these writes."""
    revisions = []
    for portion in _portions(items):
        puts = [
            {"request_put": {"key": _digits(p.encode()), "value": _digits(v)}} for p, v in portion
        ]
        body = json.dumps({"success": puts}).encode()
        answer = json.loads(http("POST", f"http://{system.servers[0]}/v3/kv/txn", body))
        revisions.append(str(answer["header"]["revision"]))
    return revisions[0]


def fill_zookeeper(system: ZooKeeper, items: Values) -> None:
    from kazoo.client import KazooClient  # type: ignore[import-not-found]

    client = KazooClient(system.servers[0])
    client.start()
    for path, value in items.items():
        client.create(path, value)
    client.stop()
