"""What the client takes, returns and raises."""

import base64
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, Required, TypedDict

if TYPE_CHECKING:
    from ._response import Response

Outcome = Literal["not-applied", "applied", "unknown"]


class AviaryError(Exception):
    """A node's refusal, or the reason why no node has answered.

    `code` is a node's problem code, or `unavailable`, `certificate`, `not-aviary`, `lock-lost`
    or `closed`.
    `outcome` says whether the request has changed anything. `problem` is the node's whole answer.
    """

    def __init__(self, code: str, detail: str, /, **problem: Any) -> None:
        super().__init__(code, detail)
        self.code = code
        self.detail = detail
        self.problem = problem
        self.outcome: Outcome = problem.get("outcome", "not-applied")
        # The fence of the failed request.
        self._fence: str | None = None

    def __str__(self) -> str:
        return f"{self.detail} ({self.code}, {self.outcome})"


class ClosedError(AviaryError, RuntimeError):
    """It is also a RuntimeError, as Python's own errors about closed objects are."""

    @staticmethod
    def make(outcome: Outcome = "not-applied") -> "ClosedError":
        return ClosedError("closed", "The client is closed.", outcome=outcome)


@contextmanager
def expecting(*codes: str) -> Iterator[None]:
    """Suppresses the errors with these codes."""
    try:
        yield
    except AviaryError as error:
        if error.code not in codes:
            raise


class Stat(TypedDict):
    czxid: str
    mzxid: str
    pzxid: str
    ctime: int
    mtime: int
    version: int
    cversion: int
    aversion: int
    dataLength: int
    numChildren: int
    mode: str
    ephemeralOwner: str | None
    ttlMs: int | None


class ACLEntry(TypedDict):
    """Gives one identity permissions on a znode. An ACL is a list of such entries."""

    scheme: str
    id: str
    perms: list[Literal["read", "write", "create", "delete", "admin"]]


def enveloped(value: str | bytes, acl: list[ACLEntry] | None) -> tuple[dict[str, str], Any]:
    """The headers and the body of a write to `/v1/znodes`."""
    if acl is None:
        return {}, value
    digits = base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
    return {"Content-Type": "application/vnd.aviary.znode+json"}, {"base64": digits, "acl": acl}


class Operation(TypedDict, total=False):
    op: Required[Literal["check", "create", "set", "put", "delete"]]
    path: Required[str]
    text: str
    base64: str
    version: int
    ifMatch: str
    parents: bool
    sequential: bool
    mode: str
    ttl: str
    acl: list[ACLEntry]


def with_parents(operation: Operation) -> Operation:
    """Lets an operation that can create a znode create its parents, unless it says otherwise."""
    if operation.get("op") in ("create", "put") and not operation.keys() & {"ifMatch", "version"}:
        return {"parents": True, **operation}
    return operation


def check_value(value: object) -> None:
    if not isinstance(value, str | bytes):
        raise TypeError(f"a value is str or bytes, not {type(value).__name__}")


def tag_of(answer: "Response") -> str:
    if "ETag" not in answer.headers:
        raise AviaryError("not-aviary", "A proxy has removed the ETag of the answer.")
    return answer.headers["ETag"]


def bytes_of(value: dict[str, Any]) -> bytes:
    # A document's note is no value.
    text: str = "" if value.get("note") else value.get("text") or ""
    return base64.b64decode(value["base64"]) if "base64" in value else text.encode()


@dataclass(frozen=True)
class _Value:
    path: str
    data: bytes

    @property
    def text(self) -> str:
        return self.data.decode()


@dataclass(frozen=True)
class Znode(_Value):
    stat: Stat
    tag: str


def znode_of(path: str, answer: "Response") -> Znode:
    """Reads an answer to `?raw`, whose headers have the stat."""
    # A plain dictionary is faster.
    fields = dict(answer.headers.items())
    try:
        ttl = fields.get("aviary-stat-ttl-ms")
        stat: Stat = {
            "czxid": fields["aviary-stat-czxid"],
            "mzxid": fields["aviary-stat-mzxid"],
            "pzxid": fields["aviary-stat-pzxid"],
            "ctime": int(fields["aviary-stat-ctime"]),
            "mtime": int(fields["aviary-stat-mtime"]),
            "version": int(fields["aviary-stat-version"]),
            "cversion": int(fields["aviary-stat-cversion"]),
            "aversion": int(fields["aviary-stat-aversion"]),
            "ephemeralOwner": fields.get("aviary-stat-ephemeral-owner"),
            "dataLength": int(fields["aviary-stat-data-length"]),
            "numChildren": int(fields["aviary-stat-num-children"]),
            "mode": fields["aviary-stat-mode"],
            "ttlMs": int(ttl) if ttl else None,
        }
    except (KeyError, ValueError):
        raise AviaryError("not-aviary", "A proxy has removed the stat of the answer.") from None
    if stat["dataLength"] != len(answer.content):
        raise AviaryError("not-aviary", "A proxy has changed the value.")
    # The tag of the whole znode, as JSON has it. That of the bytes has only the first part.
    whole = f"{stat['mzxid']}.{stat['pzxid']}.{stat['aversion']}"
    return Znode(path, answer.content, stat, fields.get("etag", "").replace(stat["mzxid"], whole))


@dataclass(frozen=True)
class Event(_Value):
    type: Literal["created", "changed", "deleted", "children", "acl"]
    zxid: str
    stat: Stat | None
    forgotten: bool = False
    """Whether an administrator has withdrawn the value. `data` is then empty."""


@dataclass(frozen=True)
class Document:
    value: dict[str, Any]
    tag: str
    zxid: str


@dataclass(frozen=True)
class Written:
    zxid: str
    path: str | None
    results: list[dict[str, Any]]
