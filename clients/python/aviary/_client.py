"""The client for asyncio."""

import json
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Any, Literal, Self, TypedDict, Unpack

import httpx

from ._connection import Connection, Options, Request, escape
from ._coordination import Lock, hold, register
from ._sender import Sender
from ._session import Session, opened
from ._values import (
    ACLEntry,
    AviaryError,
    Document,
    Event,
    Operation,
    Written,
    Znode,
    bytes_of,
    enveloped,
    expecting,
)

# With "json", numbers, booleans and arrays are not strings. With "exact" on the write and the read,
# every value comes back with its type.
Values = Literal["text", "json", "exact"]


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

    A read with `local` needs no quorum, but may be a moment old.
    """

    def __init__(self, nodes: Sequence[str] | str | None = None, **options: Unpack[Options]):
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"unknown arguments: {sorted(unknown)}")
        self._connection = Connection(nodes, options)
        self._sender = Sender(self._connection, options.get("timeout", 10))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        await self._connection.close()

    async def request(
        self, method: str, target: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> httpx.Response:
        """Any request of the HTTP interface, such as GET `/v1/cluster`."""
        return await self._sender.send(Request(method, target, {}, headers or {}, body))

    async def get(self, path: str, *, local: bool = False) -> Znode | None:
        """None if the znode does not exist."""
        if answer := await self._read("znodes", path, local):
            found = answer.json()
            return Znode(path, bytes_of(found), found["stat"], answer.headers.get("ETag", ""))
        return None

    async def children(self, path: str, *, local: bool = False) -> list[str]:
        """All names, sorted; none if the znode does not exist."""
        names: list[str] = []
        cursor = None
        while answer := await self._read("children", path, local, limit=10_000, cursor=cursor):
            page = answer.json()
            names += page["children"]
            if not (cursor := page["next"]):
                break
        return names

    async def set(self, path: str, value: str | bytes, **how: Unpack[Writing]) -> Written:
        """Creates or replaces a znode, and creates its parents."""
        if not isinstance(value, str | bytes):
            raise TypeError(f"a value is str or bytes, not {type(value).__name__}")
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
        parent, name = escape(path).rpartition("/")[0], path.rpartition("/")[2]
        query = {"name": name, "sequential": sequential, "mode": how.get("session") and "ephemeral"}
        return await self._write("POST", "znodes" + parent, value, how, parents=True, **query)

    async def delete(
        self, path: str, *, recursive: bool = False, **how: Unpack[Writing]
    ) -> Written:
        return await self._write("DELETE", "znodes" + escape(path), None, how, recursive=recursive)

    async def transaction(self, operations: Sequence[Operation], **how: Unpack[Writing]) -> Written:
        """Applies all operations, or none."""
        return await self._write("POST", "transactions", {"operations": operations}, how)

    async def get_document(
        self, path: str, *, values: Values = "text", local: bool = False
    ) -> Document | None:
        """A subtree as one object; None if it does not exist."""
        answer = await self._read("documents", path, local, values=values)
        if not answer:
            return None
        return Document(
            answer.json(), answer.headers.get("ETag", ""), answer.headers["Aviary-Zxid"]
        )

    async def put_document(
        self, path: str, value: dict[str, Any], *, values: Values = "text", **how: Unpack[Writing]
    ) -> Written:
        """Replaces a subtree. To delete znodes, it needs `if_match`."""
        return await self._write("PUT", "documents" + escape(path), value, how, values=values)

    async def patch_document(
        self, path: str, changes: dict[str, Any], *, values: Values = "text", **how: Unpack[Writing]
    ) -> Written:
        """Merges changes into a subtree; None deletes."""
        return await self._write("PATCH", "documents" + escape(path), changes, how, values=values)

    async def live(
        self, path: str, *, values: Values = "text"
    ) -> AsyncGenerator[dict[str, Any] | None, None]:
        """A document now and after each change, and None while it does not exist."""
        target, tag = "/v1/documents" + escape(path), None
        query = {"consistency": "linearizable", "values": values}
        while True:
            answer = None
            with expecting("no-node"):
                read = Request("GET", target, query, {"If-None-Match": tag}, wait=10 if tag else 0)
                answer = await self._sender.persist(read)
            if answer.status_code == 304 if answer else tag == '"0"':
                continue
            tag = answer.headers.get("ETag") if answer else '"0"'
            if tag is None:
                raise AviaryError("not-aviary", "A proxy has removed the ETag of the document.")
            yield answer.json() if answer else None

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
        wait = 0
        while True:
            query = {"path": path, "scope": scope, "since": since, "include": "value"}
            page = (
                await self._sender.persist(Request("GET", "/v1/events", query, wait=wait))
            ).json()
            since, wait = page["next"], 10
            for each in page["events"]:
                yield Event(
                    each["path"],
                    bytes_of(each),
                    each["type"],
                    each["zxid"],
                    each.get("stat"),
                    "forgotten" in each,
                )

    def session(self, timeout: float = 20) -> AbstractAsyncContextManager[Session]:
        return opened(self._sender, timeout)

    def lock(
        self,
        path: str,
        *,
        wait: float | None = None,
        shared: bool = False,
        value: str = "",
        session_timeout: float = 20,
    ) -> AbstractAsyncContextManager[Lock]:
        """Holds a lock during a block. Fails with `held` after `wait` seconds.

        If the lock is lost, the block ends with `lock-lost`. With asyncio, it is cancelled.
        """
        body = {"mode": "shared" if shared else "exclusive", "queue": wait != 0, "value": value}
        request = Request("POST", "/v1/locks" + escape(path), body=body)
        return hold(self._sender, request, path, wait, session_timeout)

    def elect(
        self, path: str, value: str, *, session_timeout: float = 20
    ) -> AbstractAsyncContextManager[Lock]:
        """Like `lock`, for an election."""
        request = Request("POST", "/v1/elections" + escape(path), body={"value": value})
        return hold(self._sender, request, path, None, session_timeout)

    async def leader(self, path: str, *, local: bool = False) -> str | None:
        """The value of an election's leader."""
        answer = await self._read("elections", path, local)
        leader = answer.json()["leader"] if answer else None
        return bytes_of(leader).decode() if leader else None

    def register(
        self,
        path: str,
        value: str | bytes = "",
        *,
        session_timeout: float = 20,
        acl: list[ACLEntry] | None = None,
    ) -> AbstractAsyncContextManager[None]:
        """Keeps an ephemeral znode during a block, and creates it again after an expiry."""
        return register(self._sender, path, value, session_timeout, acl)

    async def _read(self, kind: str, path: str, local: bool, **query: Any) -> httpx.Response | None:
        query["consistency"] = None if local else "linearizable"
        with expecting("no-node"):
            return await self._sender.send(Request("GET", f"/v1/{kind}{escape(path)}", query))
        return None

    async def _write(
        self, method: str, target: str, body: Any, how: Writing, **query: Any
    ) -> Written:
        # A misspelt condition must not give a write without one.
        if unknown := how.keys() - Writing.__optional_keys__:
            raise TypeError(f"unknown arguments: {sorted(unknown)}")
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
        found = answer.json() if answer.content else {}
        return Written(answer.headers["Aviary-Zxid"], found.get("path"), found.get("results", []))
