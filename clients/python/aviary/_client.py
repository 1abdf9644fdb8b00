"""The client for asyncio."""

import asyncio
import json
import os
import string
import weakref
from collections.abc import AsyncGenerator, Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, aclosing
from inspect import isawaitable
from pathlib import Path
from typing import Any, Literal, Self, TypedDict, Unpack
from urllib.parse import quote

from ._cache import Cache
from ._config import AsyncConfig
from ._connection import Connection, Options, Request, Values, escape
from ._coordination import Lock, hold
from ._defaults import Decoder
from ._follower import Follower
from ._idle_sessions import IdleSessions
from ._json import keeping_numbers, loads
from ._loop import Loop
from ._registration import AsyncRegistration
from ._response import Response
from ._reusable import AsyncReusable
from ._sender import Sender
from ._session import Session, opened
from ._subscriptions import changes, states
from ._tasks import finish
from ._time import pause
from ._values import (
    ACLEntry,
    AviaryError,
    Document,
    Event,
    Operation,
    Written,
    Znode,
    bytes_of,
    check_value,
    enveloped,
    with_parents,
    znode_of,
)
from ._waiting import sleep


class _NoFence(str):
    """The default of `fence`. An empty one that a caller states is a mistake."""


NO_FENCE = _NoFence()


class Writing(TypedDict, total=False):
    if_match: str
    """The tag that the znode or document must have, or `*`."""
    fence: str
    """That of a lock which must be held."""
    session: Session
    """Makes a znode ephemeral."""
    acl: list[ACLEntry]
    """The ACL of a new znode, or of the new znodes of a document."""


class AsyncAviary:
    """Talks to `nodes`, by default those in AVIARY_ENDPOINTS.

    A read with `local` needs no quorum, but may be a moment old. A write takes the
    options of `Writing`. Each call can raise `AviaryError`, with a node's problem code or with
    `unavailable`, `certificate` or `closed`. Several event loops may share a client.
    """

    def __init__(self, nodes: Sequence[str] | str | None = None, **options: Unpack[Options]):
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"unknown arguments: {sorted(unknown)}")
        self._loop = Loop()
        self._connection = Connection(nodes, options, self._loop)
        self._sender = Sender(self._connection, options.get("timeout", 10))
        self._idle = IdleSessions(self._sender)
        weakref.finalize(self, self._loop.stop).atexit = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Ends all calls, subscriptions and sessions. Blocks with a lock end with `lock-lost`."""
        try:
            await finish(self._sender.close())
        finally:
            self._loop.stop()
        while self._loop.has_thread:
            await asyncio.sleep(0.005)

    async def request(
        self, method: str, target: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> Response:
        """Sends any request, such as GET `/v1/cluster`, and returns the answer.

        `body` is text, bytes or a value for JSON. A write is not repeated if it may have arrived,
        unless `headers` has an `Idempotency-Key`. A status from 400 is an `AviaryError`.
        """
        _refuse_empty(headers or {}, "If-Match", "If-None-Match", "Aviary-Fence")
        target = quote(target, safe=string.punctuation)
        return await self._sender.send(Request(method.upper(), target, {}, headers or {}, body))

    async def get(self, path: str, *, local: bool = False) -> Znode | None:
        """Returns the znode `path`, or None if it does not exist. `local` needs no quorum."""
        answer = await self._read("znodes", path, local, raw=True)
        return znode_of(path, answer) if answer else None

    async def children(self, path: str, *, local: bool = False) -> list[str]:
        """Returns the sorted names below `path`; none if it is missing. `local` needs no quorum."""
        names: list[str] = []
        cursor = None
        while answer := await self._read("children", path, local, limit=10_000, cursor=cursor):
            page = answer.json()
            names += page["children"]
            if not (cursor := page["next"]):
                break
        return names

    async def set(self, path: str, value: str | bytes, **how: Unpack[Writing]) -> Written:
        """Gives `path` this `value`, and creates it and its parents if necessary.

        Returns the zxid and path. Fails with `precondition-failed`, `fence-lost` or `too-large`.
        """
        check_value(value)
        query = {"parents": not how.get("if_match"), "mode": how.get("session") and "ephemeral"}
        return await self._write("PUT", "znodes" + escape(path), value, how, **query)

    async def create(
        self,
        path: str,
        value: str | bytes = "",
        *,
        sequential: bool = False,
        **how: Unpack[Writing],
    ) -> Written:
        """Like `set`, but fails with `node-exists`. `sequential` appends a number to the name."""
        check_value(value)
        parent, name = escape(path).rpartition("/")[0], path.rpartition("/")[2]
        query = {"name": name, "sequential": sequential, "mode": how.get("session") and "ephemeral"}
        return await self._write("POST", "znodes" + parent, value, how, parents=True, **query)

    async def delete(
        self, path: str, *, recursive: bool = False, **how: Unpack[Writing]
    ) -> Written:
        """Deletes `path`. Fails with `no-node`, or with `not-empty` unless it is `recursive`."""
        return await self._write("DELETE", "znodes" + escape(path), None, how, recursive=recursive)

    async def transaction(self, operations: Sequence[Operation], **how: Unpack[Writing]) -> Written:
        """Applies all `operations` and returns their `results`, or fails and applies none.

        `create` and `put` create parents, unless their `parents` is false.
        """
        for each in operations:
            _refuse_empty(each, "ifMatch")
        operations = [with_parents(each) for each in operations]
        return await self._write("POST", "transactions", {"operations": operations}, how)

    async def get_document(
        self, path: str, *, values: Values | None = None, local: bool = False
    ) -> Document | None:
        """Returns the subtree `path` as one object, or None if it does not exist.

        With `values="text"`, all values are strings. `local` needs no quorum. Fails with
        `document-too-large`.
        """
        answer = await self._read("documents", path, local, values=self._mode(values))
        if not answer:
            return None
        return Document(
            loads(answer.content), answer.headers.get("ETag", ""), answer.headers["Aviary-Zxid"]
        )

    async def put_document(
        self,
        path: str,
        value: dict[str, Any],
        *,
        values: Values | None = None,
        **how: Unpack[Writing],
    ) -> Written:
        """Replaces the subtree `path` with `value`. To delete znodes, it needs `if_match`.

        The result and errors are those of `set`.
        """
        return await self._write(
            "PUT", "documents" + escape(path), value, how, values=self._mode_of_write(values)
        )

    async def patch_document(
        self,
        path: str,
        changes: dict[str, Any],
        *,
        values: Values | None = None,
        **how: Unpack[Writing],
    ) -> Written:
        """Like `put_document`, but merges `changes` into the subtree; None deletes."""
        return await self._write(
            "PATCH", "documents" + escape(path), changes, how, values=self._mode_of_write(values)
        )

    async def update(
        self,
        path: str,
        function: Callable[[Znode | None], str | bytes | Awaitable[str | bytes]],
        *,
        fence: str = NO_FENCE,
    ) -> Written:
        """Sets `path` to `function(znode)`, and begins again if another client was faster.

        The function gets None for a missing znode. If it raises an error, nothing is written.
        """
        turn = 0
        while True:
            old = await self.get(path)
            result = function(old)
            new = await result if isawaitable(result) else result
            if written := await self._swap(path, old, new, None, fence, turn):
                return written
            turn += 1

    async def update_document(
        self,
        path: str,
        function: Callable[[dict[str, Any] | None], dict[str, Any] | Awaitable[dict[str, Any]]],
        *,
        values: Values | None = None,
        fence: str = NO_FENCE,
    ) -> Written:
        """Like `update`. The function turns the document's value, or None, into a new one."""
        values, turn = self._mode_of_write(values), 0
        while True:
            old = await self.get_document(path, values=values)
            result = function(old.value if old else None)
            new = await result if isawaitable(result) else result
            if written := await self._swap(path, old, new, values, fence, turn):
                return written
            turn += 1

    def config(
        self,
        path: str,
        default: Any = None,
        *,
        values: Values | None = None,
        decode: Callable[[dict[str, Any]], Any] | None = None,
        cache: str | os.PathLike[str] | None = None,
        fill: bool = False,
    ) -> AsyncConfig[Any]:
        """Returns an object that follows the document `path`. It needs no running event loop.

        Its value is `default` until there is a document. `decode` turns each document into the
        value, or refuses it with an exception. The file `cache` keeps the last good document for
        the next start. With `fill`, missing keys come from `default`.
        Fails only with `bad-path` or `closed`.
        """
        return AsyncConfig(
            self._follower(path, default, values, decode, cache, fill), self._loop, self
        )

    async def live(
        self, path: str, *, values: Values | None = None
    ) -> AsyncGenerator[dict[str, Any] | None, None]:
        """Yields the document `path` now and after each change, and None while it is missing.

        It waits through an outage, ends with `close`, and fails with a refusal such as `forbidden`.
        """
        async for state in states(
            self._sender, "/v1/documents" + escape(path), values=self._mode(values)
        ):
            yield state

    async def events(
        self,
        path: str,
        *,
        since: str | None = None,
        scope: Literal["node", "children", "subtree"] = "subtree",
    ) -> AsyncGenerator[Event, None]:
        """Every change after the zxid `since`, or after the loop has begun, once and in order.

        Fails with `cursor-expired` if the history no longer has the next one.
        """
        async with aclosing(changes(self._sender, path, since, scope)) as pages:
            async for page in pages:
                for event in page:
                    if self._sender.lifetime.is_over:
                        return
                    yield event

    def session(self, timeout: float = 20) -> AbstractAsyncContextManager[Session]:
        """Gives a block a session for ephemerals. It expires `timeout` after its last renewal."""
        return AsyncReusable(lambda: opened(self._sender, timeout))

    def lock(
        self,
        path: str,
        *,
        wait: float | None = None,
        shared: bool = False,
        value: str = "",
        session_timeout: float = 20,
    ) -> AbstractAsyncContextManager[Lock]:
        """Holds a lock during a block. Fails with `held` or `unavailable` after `wait` seconds.

        Several clients can hold it if all are `shared`. Others can read `value`. If this program
        dies, the lock is free after `session_timeout`.
        If the lock is lost, the block ends with `lock-lost`. With asyncio, it is cancelled.
        Each `with` of the result is a new contender, so the lock is not reentrant.
        """
        body = {"mode": "shared" if shared else "exclusive", "queue": wait != 0, "value": value}
        # A node needs no body for its defaults.
        is_default = body == {"mode": "exclusive", "queue": True, "value": ""}
        request = Request("POST", "/v1/locks" + escape(path), body=None if is_default else body)
        return AsyncReusable(lambda: hold(self._idle, request, path, wait, session_timeout))

    def elect(
        self, path: str, value: str, *, session_timeout: float = 20
    ) -> AbstractAsyncContextManager[Lock]:
        """Like `lock` without `wait`, for an election. `leader` gives `value` to other clients."""
        request = Request("POST", "/v1/elections" + escape(path), body={"value": value})
        return AsyncReusable(lambda: hold(self._idle, request, path, None, session_timeout))

    async def leader(self, path: str, *, local: bool = False) -> str | None:
        """Returns the value of the leader of the election `path`, or None if it has none."""
        answer = await self._read("elections", path, local)
        return _leader_of(answer.json() if answer else None)

    async def leaders(self, path: str) -> AsyncGenerator[str | None, None]:
        """Yields the result of `leader` now and after each change. It waits through an outage."""
        last: object = object()
        async for election in states(self._sender, "/v1/elections" + escape(path)):
            if (leader := _leader_of(election)) != last:
                last = leader
                yield leader

    def register(
        self,
        path: str,
        value: str | bytes = "",
        *,
        session_timeout: float = 20,
        acl: list[ACLEntry] | None = None,
    ) -> AbstractAsyncContextManager[AsyncRegistration]:
        """Keeps an ephemeral znode during a block, and creates it again after an expiry.

        The block gets an object that can change `value`. If this program dies, `path` is deleted
        after `session_timeout`. It waits through an outage, and fails with a refusal at its start.
        """
        return AsyncReusable(
            lambda: AsyncRegistration(self._sender, path, value, acl)._kept(session_timeout),
            unused_warning=f"register({path!r}) does nothing without `with`",
        )

    def _mode(self, stated: Values | None) -> Values:
        return stated or self._connection.values or "exact"

    def _mode_of_write(self, stated: Values | None) -> Values:
        """A value that was read as text would lose its type."""
        if (mode := self._mode(stated)) != "exact":
            raise ValueError(f'a document is written with values="exact", not {mode!r}')
        return mode

    def _follower(
        self,
        path: str,
        default: Any,
        values: Values | None,
        decode: Callable[[Any], Any] | None,
        file: str | os.PathLike[str] | None,
        fill: bool,
    ) -> Follower:
        decode = Decoder(default, decode, fill)
        values = self._mode(values)
        nodes = self._connection.nodes
        cache = Cache(Path(os.path.realpath(file)), nodes, path, values) if file else None
        return Follower(self._sender, path, values, default, decode, cache)

    async def _swap(
        self,
        path: str,
        old: Znode | Document | None,
        new: Any,
        values: Values | None,
        fence: str,
        turn: int,
    ) -> Written | None:
        """Replaces `old`, a document if there are `values`. Gives None after a conflict."""
        if fence is not NO_FENCE:
            _refuse_empty({"fence": fence}, "fence")
        if old and not old.tag:
            raise AviaryError("not-aviary", "A proxy has removed the ETag of the answer.")
        if isinstance(old, Document):
            new = keeping_numbers(new, old.value)
        if not values:
            check_value(new)
        elif not isinstance(new, dict):
            raise TypeError(f"a document is a dict, not {type(new).__name__}")
        target = ("/v1/documents" if values else "/v1/znodes") + escape(path)
        query: dict[str, Any] = {"values": values} if values else {"parents": not old}
        condition = {"If-Match": old.tag} if old else {"If-None-Match": "*"}
        request = Request("PUT", target, query, {**condition, "Aviary-Fence": fence or None}, new)
        try:
            return _written(await self._sender.once(request))
        except AviaryError as error:
            is_conflict = error.code in ("precondition-failed", "node-exists", "no-node")
            if not is_conflict or error.outcome != "not-applied":
                raise
        await sleep(pause(turn) / 10)
        return None

    async def _read(self, kind: str, path: str, local: bool, **query: Any) -> Response | None:
        query["consistency"] = "local" if local else "linearizable"
        try:
            return await self._sender.send(Request("GET", f"/v1/{kind}{escape(path)}", query))
        except AviaryError as error:
            if error.code != "no-node":
                raise
        return None

    async def _write(
        self, method: str, target: str, body: Any, how: Writing, **query: Any
    ) -> Written:
        # A misspelt condition must not give a write without one.
        if unknown := how.keys() - Writing.__optional_keys__:
            raise TypeError(f"unknown arguments: {sorted(unknown)}")
        _refuse_empty(how, "if_match", "fence", "session", "acl")
        headers = {"If-Match": how.get("if_match"), "Aviary-Fence": how.get("fence")}
        if session := how.get("session"):
            headers |= session.headers
        if (acl := how.get("acl")) is not None:
            if target.startswith("znodes") and body is not None:
                kind, body = enveloped(body, acl)
                headers |= kind
            else:
                query["acl"] = json.dumps(acl)
        answer = await self._sender.once(Request(method, "/v1/" + target, query, headers, body))
        return _written(answer)


def _refuse_empty(options: Mapping[str, object], *names: str) -> None:
    for name in names:
        if name in options and not options[name]:
            raise ValueError(f"{name} is {options[name]!r}; leave it out to write without it")


def _written(answer: Response) -> Written:
    found = answer.json() if answer.content else {}
    return Written(answer.headers["Aviary-Zxid"], found.get("path"), found.get("results", []))


def _leader_of(election: dict[str, Any] | None) -> str | None:
    return bytes_of(election["leader"]).decode() if election and election["leader"] else None
