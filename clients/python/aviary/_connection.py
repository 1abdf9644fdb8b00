"""The nodes' addresses, the credentials, and one request to one node."""

import logging
import os
import re
import ssl
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, Literal, NamedTuple, TypedDict, cast, get_args
from urllib.parse import quote, urlsplit

from ._http import MAX_UNANNOUNCED_BYTES, exchange
from ._json import dumps
from ._key import Key
from ._loop import Loop
from ._nodes import KnownNodes
from ._pools import Pools
from ._response import Response
from ._socket_link import SocketLink
from ._token import Token
from ._token_function import GetToken
from ._values import AviaryError, Outcome
from ._waiting import SilenceError, require_same_process

log = logging.getLogger("aviary")

_HEADERS = {"Accept": "*/*", "User-Agent": "aviary-client (Python)"}
_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_PLAIN_PATH = re.compile(r"(/[\w~-][\w.~-]*)+", re.ASCII)

# With "exact", every value comes back with its type. "text" is a view with strings, for reading.
Values = Literal["text", "exact"]


class Options(TypedDict, total=False):
    token: str | GetToken | None
    """A token, @FILE, or a function that returns a token; by default AVIARY_TOKEN."""
    token_file: str | os.PathLike[str] | None
    """Replaces `token`. Like @FILE, it is read again for each request."""
    cacert: str | os.PathLike[str] | None
    """The file of the nodes' authority; by default AVIARY_CACERT."""
    tls: ssl.SSLContext
    """Replaces `cacert`, for example to add a client's certificate."""
    timeout: float | None
    """For how long a request looks for a node; 10 s by default, and no limit if None."""
    keep_order: bool
    """Subscriptions and registrations begin at the first node too; by default AVIARY_KEEP_ORDER."""
    values: Values | None
    """The default of `values` for documents; by default AVIARY_VALUES, or else "exact"."""


@dataclass(frozen=True)
class Shortcut:
    """Lets a linearizable read do without the leader, at the node that has just sent a change."""

    node: str
    zxid: str
    writes: int
    """How many of the client's writes that state certainly includes."""


@dataclass(slots=True)
class Request:
    """It is never changed. A frozen class would take three times as long to make."""

    method: str
    target: str
    query: Mapping[str, Any] = field(default_factory=dict)
    headers: Mapping[str, str | None] = field(default_factory=dict)
    body: Any = None
    repeatable: bool = False
    """Whether a second copy does no harm, as for each GET."""
    wait: float = 0
    """For how long the node may wait for a change."""
    first_wait: float = 0
    """Replaces `wait` in the first attempt."""
    patience: float | None = None
    """For how long one node may be silent besides."""
    urgent: bool = False
    """Whether it skips the queue of short requests."""
    key: Key | None = None
    """The idempotency key that it sends, cancels or asks about."""
    shortcut: Shortcut | None = None
    subscribes: bool = False
    """Whether it may poll slowly if a node has no room for its wait. A lock never does."""
    is_applied: bool = False
    """Whether an earlier copy of this write is known to be applied."""

    @property
    def is_renewal(self) -> bool:
        """The opening counts as the first renewal, so that its connection serves later ones."""
        return self.method == "POST" and self.target.startswith("/v1/sessions")

    @property
    def is_expired(self) -> bool:
        return bool(self.key and self.key.left <= 0)


def escape(path: str) -> str:
    """A path as a part of a URL. A URL would resolve `..`, and so name another znode."""
    if _PLAIN_PATH.fullmatch(path):
        return path
    if path != "/" and (path[:1] != "/" or {"", ".", ".."} & set(path.split("/")[1:])):
        rule = "A path begins with a slash, and no name in it is empty, . or .."
        raise AviaryError("bad-path", f"{rule}: {path!r}")
    return quote(path)


class Connection:
    def __init__(self, nodes: Sequence[str] | str | None, options: Options, loop: Loop) -> None:
        nodes = nodes or os.environ.get("AVIARY_ENDPOINTS") or "127.0.0.1"
        cacert = options.get("cacert", os.environ.get("AVIARY_CACERT")) or None
        token = options.get("token", os.environ.get("AVIARY_TOKEN")) or ""
        file = options.get("token_file")
        self.token = Token(f"@{os.fspath(file)}" if file else token, loop)
        listed = nodes.split(",") if isinstance(nodes, str) else nodes
        self.nodes = [_url(node, prefers_tls=bool(cacert) or "tls" in options) for node in listed]
        self.keeps_order = options.get("keep_order", os.environ.get("AVIARY_KEEP_ORDER") == "1")
        values = options.get("values") or os.environ.get("AVIARY_VALUES", "").strip().lower()
        if values and values not in get_args(Values):
            raise ValueError(f"values and AVIARY_VALUES are exact or text, not {values!r}")
        self.values = cast(Values | None, values or None)
        self._tls = options.get("tls")
        # Loading the system's authorities is slow, and plain HTTP learns no other nodes.
        if not self._tls and (cacert or any(_address(each).has_tls for each in self.nodes)):
            try:
                self._tls = ssl.create_default_context(cafile=cacert)
            except OSError as error:
                raise AviaryError("certificate", f"{cacert}: {error}") from None
        # Checking the name implies checking the certificate.
        self.known = KnownNodes(
            self.nodes, is_verified=bool(self._tls and self._tls.check_hostname)
        )
        self.pools = Pools()

    async def exchange(
        self, node: str, request: Request, patience: float, limit: float
    ) -> Response:
        """The node may be silent for `patience` seconds, and take `limit` seconds in all."""
        require_same_process()
        end, patience, address = time.monotonic() + limit, min(patience, limit), _address(node)
        head, body = self._message(node, request, patience)
        pool, is_renewal = self.pools.current(), request.is_renewal
        link = pool.take(node, is_renewal, only_reads=request.method == "GET")
        outcome: Outcome = "not-applied"
        try:
            tls = self._tls if address.has_tls else None
            link = link or await SocketLink.open(address.host, address.port, tls, min(patience, 3))
            # The machine may have slept while it was connecting.
            if request.is_expired:
                raise SilenceError("the idempotency key is too old")
            outcome = "unknown"
            answer, stays_open = await exchange(link, head, body, patience + request.wait, end)
            if stays_open:
                pool.give_back(link, node, is_renewal)
                link = None
        except OSError as error:
            # This one comes from a signal's handler.
            if isinstance(error, TimeoutError) and not (
                isinstance(error, SilenceError) or error.errno
            ):
                raise
            if "CERTIFICATE" in str(error):
                raise AviaryError("certificate", f"{error}; check cacert", retryable=True) from None
            reason = str(error) or type(error).__name__
            raise AviaryError("unavailable", reason, outcome=outcome, retryable=True) from None
        finally:
            if link:
                link.close()
        if "Aviary-Node" not in answer.headers:
            raise _of_proxy(answer)
        for warning in self.known.note(node, answer.status_code, answer.headers):
            log.warning("%s", warning)
        if request.key and answer.status_code != 421:
            request.key.note_answer(answer.headers)
        if answer.status_code >= 400 or answer.status_code == 307:
            raise _refusal(answer)
        return answer

    def _message(self, node: str, request: Request, patience: float) -> tuple[bytes, bytes]:
        """The head and the body."""
        credentials, address = self.token.headers(), _address(node)
        if request.key:
            credentials = request.key.credentials(newest=credentials)
        headers = {"Host": address.authority, **_HEADERS, **credentials, **self.known.headers(node)}
        if not isinstance(body := request.body, str | bytes | None):
            headers["Content-Type"], body = "application/json", dumps(body)
        content = body.encode() if isinstance(body, str) else body or b""
        if content or request.method not in ("GET", "HEAD"):
            headers["Content-Length"] = str(len(content))
        if len(content) > MAX_UNANNOUNCED_BYTES:
            headers["Expect"] = "100-continue"
        # A node compresses a document once for all its readers, and anything else for each.
        if request.target.startswith("/v1/documents"):
            headers["Accept-Encoding"] = "gzip"
        # The node answers before the client gives up. It can then say that nothing has changed.
        if patience <= 10:
            headers["Request-Timeout"] = f"{1000 * max(patience - 1, patience / 2, 0.01):.0f}ms"
        if request.wait:
            headers["Prefer"] = f"wait={request.wait:.0f}"
        if request.headers:
            headers = _overridden(headers, by=request.headers)
        query = "&".join(
            [_parameter(*each) for each in request.query.items() if each[1] is not None]
        )
        lines = [f"{request.method} {address.path}{request.target}{query and '?'}{query} HTTP/1.1"]
        lines += [f"{name}: {value}" for name, value in headers.items()]
        if _CONTROL.search("".join(lines)):
            raise AviaryError("bad-request", "A header must be one line.")
        return ("\r\n".join(lines) + "\r\n\r\n").encode(), content


class _Address(NamedTuple):
    has_tls: bool
    host: str
    port: int
    authority: str
    path: str


@lru_cache(maxsize=256)
def _address(node: str) -> _Address:
    url = urlsplit(node)
    has_tls, host = url.scheme == "https", (url.hostname or "").encode("idna").decode()
    port = url.port or (443 if has_tls else 80)
    return _Address(has_tls, host, port, url.netloc.encode("idna").decode(), url.path)


def _parameter(name: str, value: object) -> str:
    text = str(value).lower() if isinstance(value, bool) else str(value)
    return f"{name}={text if text.isascii() and text.isalnum() else quote(text, safe='')}"


def _overridden(headers: dict[str, str], *, by: Mapping[str, str | None]) -> dict[str, str]:
    """Ignores the case of names."""
    given = {name: value for name, value in by.items() if value is not None}
    names = {name.lower() for name in given}
    return {name: value for name, value in headers.items() if name.lower() not in names} | given


def finite(seconds: float) -> float | None:
    return None if seconds == float("inf") else seconds


def _refusal(answer: Response) -> AviaryError:
    status = answer.status_code
    if status == 307:
        return AviaryError("unavailable", "another node has this history", retryable=True)
    if status == 421 and "Aviary-Ensemble" in answer.headers:
        return AviaryError("other-ensemble", "it belongs to another ensemble", retryable=True)
    with suppress(ValueError, KeyError, TypeError):
        problem = answer.json()
        return AviaryError(problem["code"], problem["detail"], **problem)
    if status < 500:
        return AviaryError("not-aviary", f"The answer {status} has no problem code.")
    return _of_proxy(answer)


def _of_proxy(answer: Response) -> AviaryError:
    """A proxy may have passed the request on, whatever it answers."""
    detail = f"the answer {answer.status_code} is not from an Aviary node"
    return AviaryError("unavailable", detail, outcome="unknown", status=answer.status_code)


def _url(text: str, prefers_tls: bool) -> str:
    """Without a scheme, only loopback is used without TLS."""
    if "@" in text:
        raise ValueError("the address of a node must have no user or password; use token")
    address = text.strip().removesuffix("/").removesuffix("/v1")
    if re.match(r"https?://.", address):
        return address
    if not address or "/" in address:
        raise ValueError(f"{text!r} is neither host:port nor an HTTP URL")
    is_plain = re.match(r"(localhost|127(\.\d+){3}|\[::1\])(:|$)", address) and not prefers_tls
    port = "" if re.search(r":\d+$", address) else ":7181"
    return f"{'http' if is_plain else 'https'}://{address}{port}"
