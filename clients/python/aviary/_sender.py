"""Sends requests to whichever node can serve them."""

import asyncio
import itertools
import logging
import secrets
import time
from dataclasses import replace

import httpx

from ._connection import Connection, Request
from ._values import AviaryError, Outcome

log = logging.getLogger("aviary")

# Nodes keep an idempotency key for twice as long.
_KEY_LIFETIME = 300


class Stopwatch:
    """One clock stops while the machine sleeps, and the other can be set back."""

    def __init__(self) -> None:
        self._steady, self._wall = time.monotonic(), time.time()

    @property
    def elapsed(self) -> float:
        return max(time.monotonic() - self._steady, time.time() - self._wall)


class Sender:
    def __init__(self, connection: Connection, timeout: float) -> None:
        self._connection = connection
        self._timeout = timeout
        # The first one is asked first.
        self._nodes = list(connection.nodes)
        self._heard: dict[str, Stopwatch] = {}

    async def send(self, request: Request, timeout: float | None = None) -> httpx.Response:
        """Asks the nodes in turn, each at least once."""
        is_keyed = "Idempotency-Key" in request.headers
        repeatable = request.repeatable or is_keyed or request.method == "GET"
        watch, reasons = Stopwatch(), {}
        outcome: Outcome = "not-applied"
        summary = "No node answers"
        for turn in itertools.count():
            usual = 2 + 4 * min(turn, 2) if repeatable else self._timeout + 5
            for node in list(self._nodes):
                try:
                    if is_keyed or not repeatable:
                        await self._probe(node, patience=min(1 + turn, 3))
                    if is_keyed and watch.elapsed > 1.5 * _KEY_LIFETIME:
                        break
                    return await self._ask(node, request, request.patience or usual)
                except AviaryError as error:
                    if not _is_temporary(error, repeatable):
                        if error.outcome == "not-applied":
                            error.outcome = outcome
                        raise
                    if error.outcome != "not-applied" and request.method != "GET":
                        outcome = "unknown"
                    if error.code in ("electing", "no-quorum"):
                        summary = "There is no leader"
                    reasons[node] = f"{node}: {error.detail}"
                    self._leave(node)
            await asyncio.sleep(0.2)
            if watch.elapsed >= (self._timeout if timeout is None else timeout):
                break
        detail = f"{summary} ({'; '.join(reasons.values())})."
        raise AviaryError("unavailable", detail, outcome=outcome)

    async def persist(self, request: Request) -> httpx.Response:
        """Like `send`, but waits for the end of an outage."""
        has_warned = False
        while True:
            try:
                return await self.send(request)
            except AviaryError as error:
                if error.code != "unavailable":
                    raise
                if not has_warned:
                    log.warning("Aviary keeps trying: %s", error.detail)
                has_warned = True

    async def once(self, request: Request) -> httpx.Response:
        """Sends a write with an idempotency key, and finds out its outcome if that is possible."""
        key, watch = secrets.token_hex(16), Stopwatch()
        request = replace(request, headers={**request.headers, "Idempotency-Key": key})
        timeout = min(self._timeout, _KEY_LIFETIME)
        try:
            return await self.send(request, timeout)
        except AviaryError as error:
            if error.outcome == "unknown" and watch.elapsed < 1.5 * _KEY_LIFETIME:
                error.outcome = await self._cancel(key)
            if error.outcome == "unknown":
                error.detail += f" The write may or may not have happened; see /v1/outcomes/{key}."
            if error.outcome != "applied":
                raise
        try:
            return await self.send(request, timeout)
        except AviaryError as error:
            error.outcome = "applied"
            raise

    async def _cancel(self, key: str) -> Outcome:
        """Makes sure that no copy of a write is applied later."""
        request = Request("DELETE", f"/v1/outcomes/{key}", repeatable=True)
        try:
            await self.send(request, min(self._timeout, 5))
        except AviaryError as error:
            return "applied" if error.code == "already-committed" else "unknown"
        return "not-applied"

    async def _probe(self, node: str, patience: float) -> None:
        """The outcome of a write to a node that hangs is unknown. So check a silent node first."""
        if len(self._nodes) == 1 or node in self._heard and self._heard[node].elapsed < 1:
            return
        try:
            await self._ask(node, Request("GET", "/readyz"), patience)
        except AviaryError as error:
            if _is_temporary(error, repeatable=True):
                raise AviaryError(error.code, error.detail, retryable=True) from None

    async def _ask(self, node: str, request: Request, patience: float) -> httpx.Response:
        answer = await self._connection.exchange(node, request, patience)
        self._heard[node] = Stopwatch()
        # A node without a leader learns of no changes.
        if answer.headers.get("Aviary-Role") == "looking":
            self._leave(node)
        return answer

    def _leave(self, node: str) -> None:
        self._heard.pop(node, None)
        self._nodes.sort(key=lambda each: each == node)


def _is_temporary(error: AviaryError, repeatable: bool) -> bool:
    if error.outcome == "not-applied":
        return bool(error.problem.get("retryable")) and error.code not in ("held", "no-space")
    return repeatable and (error.outcome == "unknown" or error.code == "node-behind")
