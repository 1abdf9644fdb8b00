"""Sends requests to whichever node can serve them."""

import asyncio
import copy
import itertools
import math
import os
import random
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace

from ._connection import Connection, Request, finite, log
from ._key import USUAL_RETENTION, Key
from ._response import Response
from ._slots import Slots
from ._tasks import Lifetime
from ._time import Stopwatch, pause
from ._token import LONGEST_TOKEN_WAIT
from ._values import AviaryError, ClosedError, Outcome, expecting
from ._waiting import Interrupted, is_blocking, sleep

# For how long a write is repeated at most.
_LONGEST_WRITE = USUAL_RETENTION / 2
# How much longer than its limit a call may take, to learn an outcome or to leave a queue.
ALLOWANCE = 3
# Another node would say the same, and the caller must learn the cause.
_LASTING = ("held", "no-space", "too-many-keys")


@dataclass(slots=True)
class Source:
    node: str
    is_first_attempt: bool
    age: Stopwatch
    """The time since the attempt was sent."""


def source_of(answer: Response) -> Source:
    source: Source = answer._source
    return source


@dataclass
class _Tally:
    """A sender shares this with its copies."""

    writes: int = 0
    has_reported_crowd: bool = False


@dataclass(slots=True)
class _Call:
    """What the attempts at one request have shown so far."""

    request: Request
    limit: float
    watch: Stopwatch = field(default_factory=Stopwatch)
    outcome: Outcome = "not-applied"
    failures: dict[str, AviaryError] = field(default_factory=dict)
    nodes: list[str] = field(default_factory=list)
    """Those of the latest round."""

    @property
    def left(self) -> float:
        key = self.request.key
        return min(self.limit - self.watch.elapsed, key.left if key else math.inf)

    @property
    def has_met_stranger(self) -> bool:
        return any(each.code == "other-ensemble" for each in self.failures.values())

    @property
    def has_met_member(self) -> bool:
        others = ("unavailable", "not-aviary", "certificate", "other-ensemble")
        return any(each.code not in others for each in self.failures.values())

    def error(self, code: str = "unavailable") -> AviaryError:
        summary = "No certificate is accepted" if code == "certificate" else "No node answers"
        if any(each.code in ("electing", "no-quorum") for each in self.failures.values()):
            summary = "There is no leader"
        reasons = "; ".join(f"{node}: {each.detail}" for node, each in self.failures.items())
        detail = f"{summary} ({reasons or 'the time was over before the first attempt'})."
        return AviaryError(code, detail, outcome=self.outcome)


class Sender:
    def __init__(self, connection: Connection, timeout: float | None) -> None:
        self.lifetime = Lifetime()
        self.sessions: dict[Callable[[], Awaitable[None]], int] = {}
        """The function that closes each open session, and the process that owns the session."""
        self._connection = connection
        self.timeout = math.inf if timeout is None else timeout
        self.known = connection.known
        # The first one is asked first.
        self._nodes = self.known.all
        # That of the list of members which `_nodes` fits.
        self._tag = self.known.tag
        self._is_random = False
        self._has_only_one = False
        self.token = connection.token
        self._heard: dict[str, Stopwatch] = {}
        self._tally = _Tally()
        self._key_slots = Slots()

    @property
    def writes(self) -> int:
        """How many writes of this client the nodes have confirmed."""
        return self._tally.writes

    @property
    def nodes(self) -> list[str]:
        """In the order in which they are asked."""
        if not self._has_only_one and self._tag != (tag := self.known.tag):
            self._nodes, self._tag = self.known.arranged(self._nodes), tag
        return self._nodes[:1] + self.known.ranked(self._nodes[1:])

    def spread(self) -> "Sender":
        """A sender with its own random order of the nodes, unless the client keeps the order."""
        if self._connection.keeps_order:
            return self
        sender = copy.copy(self)
        sender._nodes = self.known.ranked(_shuffled(self.nodes))
        sender._is_random = True
        return sender

    def only(self, node: str) -> "Sender":
        sender = copy.copy(self)
        sender._nodes, sender._has_only_one = [node], True
        return sender

    def for_each_node(self) -> list["Sender"]:
        return [self.only(node) for node in self.nodes]

    async def close(self) -> None:
        self.lifetime.end()
        own = [close for close, pid in self.sessions.copy().items() if pid == os.getpid()]
        await asyncio.gather(*(close() for close in own))
        self._connection.pools.close()

    async def send(self, request: Request, timeout: float | None = None) -> Response:
        """Asks the nodes in turn for `timeout` seconds, or each one once if that is 0."""
        limit = self.timeout if timeout is None else timeout
        perform = self._wait_or_poll if request.subscribes else self.deliver
        try:
            if not is_blocking():
                async with self.lifetime.during():
                    return await perform(request, limit)
            if self.lifetime.is_over:
                raise ClosedError.make()
            try:
                return await perform(request, limit)
            except Interrupted:
                raise ClosedError.make("unknown") from None
        except AviaryError as error:
            error._fence = request.headers.get("Aviary-Fence")
            if isinstance(error, ClosedError) and request.method == "GET":
                error.outcome = "not-applied"
            raise

    async def _wait_or_poll(self, request: Request, timeout: float) -> Response:
        """If a node has no room for the wait, waits here instead, and then asks without a wait."""
        while True:
            with expecting("busy"):
                return await self.deliver(request, timeout)
            if not self._tally.has_reported_crowd:
                log.warning(
                    "A node has no room for more waiting requests, so changes may arrive 10 s late."
                )
                self._tally.has_reported_crowd = True
            await sleep(random.SystemRandom().uniform(8, 10))
            request = replace(request, wait=0)

    async def persist(self, request: Request) -> Response:
        """Like `send`, but waits for the end of an outage."""
        return await self.send(request, math.inf)

    async def deliver(self, request: Request, timeout: float) -> Response:
        """Like `send`, but goes on while the client closes."""
        if (own_key := request.headers.get("Idempotency-Key")) and not request.key:
            key = Key(own_key)
            # A caller's key is never cancelled.
            key.use_reserve()
            request = replace(request, key=key)
        call, has_warned = _Call(request, timeout or math.inf), False
        for turn in itertools.count():
            try:
                answer = await self._round_with_new_tokens(call, turn, timeout == math.inf)
            except AviaryError as error:
                # An earlier round may have sent a copy.
                if error.outcome == "not-applied":
                    error.outcome = call.outcome
                raise
            if answer:
                if request.key and request.key.may_have_doubled(answer.headers):
                    detail = "A retry has outlasted its idempotency key."
                    raise AviaryError("unavailable", detail, outcome="unknown")
                return answer
            refused = {node for node, each in call.failures.items() if each.code == "certificate"}
            if refused.issuperset(call.nodes):
                raise call.error("certificate")
            if timeout == 0:
                break
            is_long = call.watch.elapsed >= min(self.timeout, 10)
            if timeout == math.inf and is_long and not has_warned:
                log.warning("Aviary keeps trying: %s", call.error().detail)
                has_warned = True
            # A long pause must leave time for a last round.
            await sleep(min(pause(turn), call.left - 0.5 if call.left > 1 else call.left))
            if call.left <= 0.01:
                break
        raise call.error()

    async def once(self, request: Request) -> Response:
        """Sends a write with an idempotency key, and finds out its outcome if that is possible."""
        slot = self._key_slots.take(owner=(os.getpid(), self.token.headers()))
        text = slot.new_header()
        answer = await self._send_keyed(request, text, Key(text))
        self._key_slots.keep_if_offered(slot, answer.headers)
        return answer

    async def _send_keyed(self, request: Request, text: str, key: Key) -> Response:
        age = Stopwatch()
        request = replace(request, headers={**request.headers, "Idempotency-Key": text}, key=key)
        timeout = min(self.timeout, _LONGEST_WRITE)
        try:
            return await self.send(request, timeout)
        except AviaryError as error:
            if error.code == "slot-lost":
                raise
            key.note_lost_copy(age)
            key.use_reserve()
            # The last attempt may have used a second of the allowance.
            end = max(min(timeout, age.elapsed), age.elapsed - 1) + ALLOWANCE
            if error.outcome == "unknown":
                error.outcome = await self._cancel(key, end - age.elapsed)
            if error.outcome == "unknown":
                error.detail += f" The write may or may not have happened; {key.advice}."
            if error.outcome == "applied":
                error.detail += " The write has happened, but its response is lost."
                with suppress(AviaryError):
                    left = max(end - age.elapsed, 0.01)
                    return await self.send(replace(request, is_applied=True), left)
            raise

    async def _cancel(self, key: Key, timeout: float) -> Outcome:
        """Makes sure that no copy of a write is applied later."""
        request = Request("DELETE", key.target, repeatable=True, urgent=True, key=key)
        try:
            await self.send(request, timeout)
        except AviaryError as error:
            return "applied" if error.code == "already-committed" else "unknown"
        return "unknown" if request.is_expired else "not-applied"

    async def _take_turn(self, call: _Call) -> Callable[[], None] | None:
        """Queues a short request. Returns the function that ends its turn."""
        may_wait = call.request.wait or call.request.first_wait and not call.failures
        if may_wait or call.request.urgent:
            return None
        pool = self._connection.pools.current()
        if is_blocking():
            if not pool.blocking_semaphore.acquire(call.left):
                raise call.error()
            return pool.blocking_semaphore.release
        try:
            async with asyncio.timeout(finite(call.left) if pool.semaphore.locked() else None):
                await pool.semaphore.acquire()
        except TimeoutError:
            raise call.error() from None
        return pool.semaphore.release

    async def _round_with_new_tokens(
        self, call: _Call, turn: int, is_patient: bool
    ) -> Response | None:
        """After a 401, repeats the round if there is a new token."""
        await self.token.prepare()
        refused_for: Stopwatch | None = None
        while True:
            sent = self.token.headers()
            try:
                return await self._round_in_turn(call, turn)
            except AviaryError as error:
                self.token.has_worked |= error.code == "no-node"
                if error.code != "unauthenticated" or error.outcome != call.outcome:
                    raise
                if call.request.key and call.request.key.may_be_used:
                    raise
                wait = LONGEST_TOKEN_WAIT if is_patient and self.token.has_worked else 0
                if not refused_for or self.token.restarts_wait(error):
                    refused_for = Stopwatch()
                if not await self.token.changes(sent, wait - refused_for.elapsed):
                    raise

    async def _round_in_turn(self, call: _Call, turn: int) -> Response | None:
        release = await self._take_turn(call)
        try:
            ensemble = self.known.ensemble
            answer = await self._round(call, turn)
            if answer or self.known.ensemble == ensemble or not call.has_met_stranger:
                return answer
            # The nodes have refused only the name of the ensemble.
            return await self._round(call, turn)
        finally:
            if release:
                release()

    async def _round(self, call: _Call, turn: int) -> Response | None:
        request = call.request
        is_keyed = "Idempotency-Key" in request.headers
        repeatable = request.repeatable or is_keyed or request.method == "GET"
        is_write = is_keyed or not repeatable
        patience = request.patience or (2 + 4 * min(turn, 2) if repeatable else self.timeout + 5)
        if self._is_random:
            # If a failed node stayed last, a rolling restart would drive most clients to one node.
            self._nodes = self._nodes[:1] + _shuffled(self._nodes[1:])
        call.nodes = [each for each in self.nodes if self.known.may_ask(each, request.target)]
        for node in call.nodes:
            age = Stopwatch()
            try:
                if is_write and call.left > 0:
                    await self._probe(node, min(1 + turn, 3, call.left), request.key)
                if request.key and request.key.needs_retention and call.left > 0:
                    await self._ask_retention(node, request.key, min(2 + turn, call.left))
                if (left := call.left) <= 0:
                    break
                age = Stopwatch()
                # Cutting a write short would make its outcome unknown.
                limit = max(left, 1) if is_write and not request.is_applied else left
                answer = await self._attempt(node, call, patience, limit)
                answer._source = Source(node, not call.failures, age)
                self.token.has_worked = True
                if request.method != "GET" and not request.is_renewal:
                    self._tally.writes += 1
                return answer
            except AviaryError as error:
                is_temporary = _is_temporary(error, repeatable)
                if is_temporary or error.code == "unavailable":
                    self._leave(node)
                if not is_temporary or request.subscribes and error.code == "busy":
                    if error.outcome == "not-applied":
                        error.outcome = call.outcome
                    raise
                if error.outcome != "not-applied" and request.method != "GET":
                    call.outcome = "unknown"
                    if request.key:
                        request.key.note_lost_copy(age)
                # An attempt that the deadline has cut short says less than the one before.
                if call.left > 0 or node not in call.failures:
                    call.failures[node] = error
        else:
            if not self._has_only_one:
                self.known.note_failed_round(has_met_member=call.has_met_member)
        return None

    async def _attempt(self, node: str, call: _Call, patience: float, limit: float) -> Response:
        request, shortcut = call.request, call.request.shortcut
        if request.first_wait and not call.failures:
            request = replace(request, wait=request.first_wait)
        if (
            shortcut
            and not call.failures
            and (shortcut.node, shortcut.writes) == (node, self.writes)
        ):
            query = {**request.query, "consistency": "local"}
            headers = {**request.headers, "Aviary-Min-Zxid": shortcut.zxid}
            local = replace(request, query=query, headers=headers)
            with expecting("zxid-diverged"):
                return await self._ask(node, local, patience, limit)
        return await self._ask(node, request, patience, limit)

    async def _ask_retention(self, node: str, key: Key, patience: float) -> None:
        """Any answer of a node states the retention, also a refusal."""
        try:
            await self._ask(node, Request("GET", key.target, key=key), patience, patience)
        except AviaryError:
            if key.needs_retention:
                raise

    async def _probe(self, node: str, patience: float, key: Key | None) -> None:
        """The outcome of a write to a node that hangs is unknown. So check a silent node first."""
        heard = self._heard.get(node)
        if self._has_only_one or self.known.configured == [node] or heard and heard.elapsed < 1:
            return
        try:
            await self._ask(node, Request("GET", "/readyz", key=key), patience, patience)
        except AviaryError as error:
            # A proxy may pass on only /v1, so its page says nothing about the write.
            is_page = error.code == "unavailable" and error.problem.get("status", 500) < 500
            if _is_temporary(error, repeatable=True) and not is_page:
                raise AviaryError(error.code, error.detail, retryable=True) from None

    async def _ask(self, node: str, request: Request, patience: float, limit: float) -> Response:
        answer = await self._connection.exchange(node, request, patience, limit)
        self._heard[node] = Stopwatch()
        # A node without a leader learns of no changes.
        if answer.headers.get("Aviary-Role") == "looking":
            self._leave(node)
        return answer

    def _leave(self, node: str) -> None:
        self._heard.pop(node, None)
        # Other tasks and threads may be going through the old list.
        self._nodes = sorted(self.nodes, key=lambda each: each == node)


def _shuffled(nodes: list[str]) -> list[str]:
    # Programs that seed `random` alike must not all choose the same node.
    return random.SystemRandom().sample(nodes, len(nodes))


def _is_temporary(error: AviaryError, repeatable: bool) -> bool:
    if error.outcome == "not-applied":
        return bool(error.problem.get("retryable")) and error.code not in _LASTING
    if error.code == "slot-lost":
        return False
    return repeatable and (error.outcome == "unknown" or error.code == "node-behind")
