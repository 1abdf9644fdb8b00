"""Keeps the last good value of a document. See docs/guides/clients.md."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ._cache import Cache, State, best_first
from ._connection import Request, escape, log
from ._json import copied, is_same
from ._reader import Reader, document_of
from ._response import Response
from ._sender import Sender, source_of
from ._tasks import Lifetime
from ._threads import in_thread
from ._time import Stopwatch, pause
from ._values import AviaryError, ClosedError, expecting

_REFUSALS = ("unauthenticated", "forbidden")
# For how long a start waits for a quorum before it accepts a stale state.
# It outlasts one frozen node.
_PATIENCE = 3
# For how many seconds after its request an answer counts. The next one is due after two waits.
_CONFIRMATION_LIFETIME = 30


class Follower:
    """One task changes the attributes, and any thread may read them."""

    def __init__(
        self,
        sender: Sender,
        path: str,
        values: str,
        default: Any,
        decode: Callable[[Any], Any],
        cache: Cache | None,
    ) -> None:
        self.path, self.value = path, default
        self.trouble = "No node has answered."
        """The last reason why the value was not current."""
        self.is_current = self.is_loaded = False
        self.failure: AviaryError | None = None
        """Why waiting for the first value is useless for now."""
        self.callbacks: dict[object, Callable[[Any], object]] = {}
        self.lifetime = Lifetime()
        self._sender, self._default, self._decode, self._cache = sender, default, decode, cache
        self._local = Request(
            "GET", "/v1/documents" + escape(path), {"values": values, "consistency": "local"}
        )
        self._document: Any = None
        self._warning = ""
        self._has_heard_quorum = False
        self._confirmed = Stopwatch()
        self._last: State | None = None
        if cache:
            cache.remove_old_drafts()
        self._cached = cache.load() if cache else None
        if self._cached and not self._take(self._cached):
            self._cached = None

    @property
    def is_closed(self) -> bool:
        return self.lifetime.is_over or self._sender.lifetime.is_over

    @property
    def is_overdue(self) -> bool:
        """A task that is blocked, or whose thread does not run, cannot clear `is_current`."""
        return self._confirmed.elapsed > _CONFIRMATION_LIFETIME

    async def run(self) -> None:
        # A forked process runs this again, and so chooses its own node.
        reader = Reader(self._sender, self._local.target, **self._local.query)
        waits, failures = False, 0
        with suppress(ClosedError):
            async with self.lifetime.during():
                while not self.is_closed:
                    try:
                        await self._step(reader, waits)
                        waits, failures = not self.is_overdue, 0
                    except AviaryError as error:
                        self.is_current = False
                        if not self.is_closed:
                            await in_thread(self._fail, error)
                        await asyncio.sleep(pause(failures))
                        waits, failures = False, failures + 1
                    except Exception as error:
                        # Nothing would start this task again.
                        self.is_current = waits = False
                        await asyncio.sleep(2)
                        self._warn(repr(error))

    async def _step(self, reader: Reader, waits: bool) -> None:
        """Takes the present state, or waits a while for a new one."""
        answer = await self._ask(reader, waits)
        if answer and reader.document is not None:
            self._has_heard_quorum, self.failure = True, None
            if answer.headers.get("Aviary-Role") == "looking":
                raise AviaryError("unavailable", "There is no leader.")
            # An answer can lie unread for long, so its age counts from the request.
            self._confirmed = source_of(answer).age
            if not waits or answer.status_code != 304:
                earlier = self._last if waits else None
                self._last = await self._state(reader.sender, answer, reader.document, earlier)
                await in_thread(self._confirm, self._last)
            return
        self._has_heard_quorum, self.failure, self.is_current = True, None, False
        self._warn("It does not exist.")
        if not self.is_loaded:
            await in_thread(self._forget)

    async def _ask(self, reader: Reader, waits: bool) -> Response | None:
        if waits:
            return await reader.read(waits, timeout=0)
        if self.is_loaded or self._has_heard_quorum:
            return await reader.read(waits)
        with expecting("unavailable"):
            return await reader.read(waits, _PATIENCE)
        states = await asyncio.gather(*map(self._local_state, self._sender.for_each_node()))
        await in_thread(self._start_stale, [each for each in states if each])
        return await reader.read(waits, self._sender.timeout)

    async def _local_state(self, node: Sender) -> State | None:
        try:
            answer = await node.send(self._local, timeout=0)
            return await self._state(node, answer, document_of(answer))
        except AviaryError as error:
            if error.code in _REFUSALS:
                raise
            return None

    async def _state(
        self,
        sender: Sender,
        answer: Response,
        document: Any,
        earlier: State | None = None,
    ) -> State:
        """Reads the ensemble's name, unless an `earlier` state of the same epoch has it."""
        name = None
        zxid = answer.headers.get("Aviary-Zxid", "")
        if earlier and earlier.zxid[:8] == zxid[:8] and earlier.zxid <= zxid:
            name = earlier.ensemble
        elif self._cache:
            # A token for a few folders may not read this. The nodes then identify the ensemble.
            with suppress(AviaryError):
                name = (await sender.send(Request("GET", "/v1/node"), 2)).json().get("ensemble")
        if not zxid:
            raise AviaryError("not-aviary", "A proxy has removed the zxid of the answer.")
        return State(document, zxid, name)

    # The following methods run the program's code or use the disk, so they run outside the loop.

    def _start_stale(self, local: list[State]) -> None:
        for state in best_first(self._cached, local):
            if self._take(state, is_loaded=True):
                return self._warn(f"No quorum answers. Starting with the state at {state.zxid}.")

    def _confirm(self, state: State) -> None:
        if self._take(state, is_loaded=True, is_current=True):
            self._warning = ""
        elif self._cached and not self.is_loaded:
            self._take(self._cached, is_loaded=True)

    def _take(self, state: State, is_loaded: bool = False, is_current: bool = False) -> bool:
        """Returns whether the decoder accepts the state."""
        value = self.value
        is_new = not is_same(state.document, self._document)
        if is_new:
            try:
                value = self._decode(copied(state.document))
            except (Exception, SystemExit) as error:
                self.is_current = False
                self._warn(f"The decoder refuses it: {error!r}")
                return False
        if self._cache and is_loaded:
            self._cache.save(state)
        self.value, self._document = value, state.document
        # The cache was taken before a callback could exist.
        is_first = is_loaded and not self.is_loaded
        self.is_current, self.is_loaded = is_current, is_loaded
        if is_new or is_first:
            self._announce()
        return True

    def _fail(self, error: AviaryError) -> None:
        # An issuer's outage lets a JWT expire, or a token function fail. That is no revocation.
        is_refused = error.problem.get("status") == 401 and error.problem.get("check") != "expired"
        # A new protected child also gives `forbidden`, and does not spoil the last good value.
        if is_refused or error.code == "forbidden" and not self.is_loaded:
            self._forget()
        self.failure = None if error.code == "unavailable" else error
        self._warn(error.detail, topic=error.code)

    def _forget(self) -> None:
        """Deletes the cache, and withdraws a value that has come only from there."""
        if self._cache and (self._document is not None or not self.failure):
            self._cache.discard()
        self._cached = None
        if not self.is_loaded and self._document is not None:
            self.value, self._document = self._default, None
            self._announce()

    def _announce(self) -> None:
        for callback in self.callbacks.copy().values():
            try:
                if not self.is_closed:
                    callback(self.value)
            except (Exception, SystemExit):
                log.exception("A callback for %s has failed", self.path)

    def _warn(self, text: str, topic: str = "") -> None:
        if self._warning != (topic or text):
            log.warning("The configuration %s is not current. %s", self.path, text)
        self._warning, self.trouble = topic or text, text
