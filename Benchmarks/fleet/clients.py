"""Sends what `live` and `register` of the Python client send, with their timeouts and pauses."""

import asyncio
import base64
import functools
import gzip
import json
import random
import sys
import time
from collections.abc import Mapping
from contextlib import closing, suppress

from cost.answers import Answer
from cost.deployment import CLIENT_FIELDS, message

from .link import Link

WAIT = 10
SESSION_TIMEOUT = 20
PATCH_TYPE = "application/merge-patch+json"


def pause(turn: int, chance: float) -> float:
    return min(0.1 * 2.0 ** min(turn, 5), 2) * (1 - chance / 2)


def state_of(values: Mapping[str, str]) -> str:
    """Equal documents give the same object, so comparing them costs nothing."""
    return sys.intern(json.dumps(values, sort_keys=True))


@functools.lru_cache(64)
def decoded(base: str, body: bytes, encoding: str | None) -> str:
    """The state after a whole document, a flat patch, or Consul's list."""
    values = json.loads(gzip.decompress(body) if encoding else body)
    if isinstance(values, list):
        values = {v["Key"].partition("/")[2]: base64.b64decode(v["Value"]).decode() for v in values}
    return state_of(json.loads(base) | values)


class Client:
    def __init__(self, ports: list[int], chance: random.Random) -> None:
        # The first one is asked first.
        self.ports = chance.sample(ports, len(ports))
        self.chance = chance
        self.failures = 0
        self.has_begun = False

    async def run(self) -> None:
        raise NotImplementedError

    async def attempt(
        self, link: Link, line: str, fields: dict[str, str], patience: float, body: bytes = b""
    ) -> Answer | None:
        """Asks one node. If that cannot serve now, the next attempt goes to another one."""
        port, (method, target) = self.ports[0], line.split()
        limit = {"Request-Timeout": f"{1000 * max(patience - 1, patience / 2):.0f}ms"}
        request = message(method, target, CLIENT_FIELDS | limit | fields, body)
        with suppress(OSError):
            silence = patience + WAIT * ("Prefer" in fields)
            answer = await link.ask(port, request, min(patience, 3), silence)
            if answer.status < 500 and answer.status != 429:
                return answer
        self.failures += 1
        self.ports.sort(key=lambda each: each == port)
        return None

    async def persist(
        self,
        link: Link,
        line: str,
        fields: dict[str, str],
        body: bytes = b"",
        again: tuple[str, dict[str, str]] | None = None,
    ) -> Answer:
        """Asks the nodes in turn until one answers. `again` is the request after a failure."""
        turn = 0
        while True:
            for _ in range(len(self.ports)):
                if answer := await self.attempt(link, line, fields, 2 + 4 * min(turn, 2), body):
                    return answer
                line, fields = again or (line, fields)
            await asyncio.sleep(pause(turn, self.chance.random()))
            turn += 1


def checked(answer: Answer) -> Answer:
    if answer.status >= 400:
        raise RuntimeError(f"a client has got status {answer.status}: {answer.body[:300]!r}")
    return answer


class Subscriber(Client):
    # Its document, when that has arrived, and the bytes of that answer.
    state, since, size = "{}", 0.0, 0

    def accept(self, answer: Answer) -> None:
        base = self.state if answer.fields["content-type"].startswith(PATCH_TYPE) else "{}"
        self.state = decoded(base, answer.body, answer.fields.get("content-encoding"))
        self.since, self.size = time.monotonic(), answer.size

    async def run(self) -> None:
        local = "GET /v1/documents/fleet?values=text"
        linearizable = local + "&consistency=linearizable"
        fields: dict[str, str] = {}
        read = linearizable, fields
        with closing(Link()) as link:
            while True:
                answer = checked(await self.persist(link, *read, again=(linearizable, fields)))
                if answer.status == 304:
                    read = linearizable, fields
                    continue
                self.accept(answer)
                self.has_begun = True
                fields = {"If-None-Match": answer.fields["etag"], "Prefer": f"wait={WAIT}"}
                fields["Accept"] = f"{PATCH_TYPE}, application/json"
                read = local, fields | {"Aviary-Min-Zxid": answer.fields["aviary-zxid"]}


class ConsulSubscriber(Subscriber):
    """Accepts gzip, as Consul's own client does, and does not give up on a slow server."""

    async def run(self) -> None:
        with closing(Link()) as link:

            async def get(target: str) -> Answer:
                request = message("GET", target, {"Accept-Encoding": "gzip"})
                return checked(await link.ask(self.ports[0], request, 60, 900))

            # The start is not measured, so it reads only the key that was written last.
            answer = await get("/v1/kv/fleet/setting_00000?consistent")
            self.has_begun = True
            while True:
                index = answer.fields["x-consul-index"]
                answer = await get(f"/v1/kv/fleet/?recurse&stale&wait=10m&index={index}")
                self.accept(answer)


class Registration(Client):
    """Renews a session, and watches its ephemeral znode. Ends if they are lost."""

    async def run(self) -> None:
        with closing(Link()) as link, closing(Link()) as second:
            body = json.dumps({"timeout": f"{SESSION_TIMEOUT}s"}).encode()
            kind = {"Content-Type": "application/json"}
            opened = checked(await self.persist(link, "POST /v1/sessions", kind, body))
            session = json.loads(opened.body)
            own = {"Aviary-Session": session["token"]}
            znode = f"/v1/znodes/services/{session['id']}"
            put = f"PUT {znode}?mode=ephemeral&parents=true"
            zxid = checked(await self.persist(link, put, own, b"address")).fields["aviary-zxid"]
            self.has_begun = True
            await asyncio.gather(
                self.renew(link, f"POST /v1/sessions/{session['id']}/keepalive", own),
                self.watch(second, znode, zxid),
            )

    async def watch(self, link: Link, znode: str, zxid: str) -> None:
        fields = {"Aviary-Min-Zxid": zxid, "Prefer": f"wait={WAIT}"}
        while True:
            answer = await self.persist(link, f"GET {znode}?until=deleted", fields)
            if answer.status == 404:
                return
            checked(answer)

    async def renew(self, link: Link, line: str, own: dict[str, str]) -> None:
        confirmed, turn = time.monotonic(), 0
        while True:
            await asyncio.sleep(confirmed + SESSION_TIMEOUT / 6 - time.monotonic())
            sent = time.monotonic()
            for _ in range(len(self.ports)):
                if answer := await self.attempt(link, line, own, SESSION_TIMEOUT / 8):
                    if b"session-expired" in answer.body:
                        return
                    checked(answer)
                    confirmed, turn = sent, 0
                    break
            else:
                await asyncio.sleep(min(pause(turn, self.chance.random()), SESSION_TIMEOUT / 12))
                turn += 1
