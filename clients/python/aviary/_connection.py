"""The nodes' addresses, the credentials, and one request to one node."""

import asyncio
import logging
import os
import re
import ssl
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Literal, TypedDict, cast, get_args
from urllib.parse import quote

import httpx

from ._json import dumps
from ._key import Key
from ._nodes import KnownNodes
from ._oversize import is_too_large
from ._pools import Pools
from ._time import Stopwatch
from ._token import Token
from ._token_function import GetToken
from ._values import AviaryError

log = logging.getLogger("aviary")

_HEADERS = {"Accept": "*/*", "Accept-Encoding": "gzip", "User-Agent": "aviary-client (Python)"}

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


@dataclass(frozen=True)
class Request:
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

    @property
    def is_renewal(self) -> bool:
        """The opening counts as the first renewal, so that its connection serves later ones."""
        return self.method == "POST" and self.target.startswith("/v1/sessions")

    @property
    def is_expired(self) -> bool:
        return bool(self.key and self.key.left <= 0)


def escape(path: str) -> str:
    """A path as a part of a URL. A URL would resolve `..`, and so name another znode."""
    if path != "/" and (path[:1] != "/" or {"", ".", ".."} & set(path.split("/")[1:])):
        rule = "A path begins with a slash, and no name in it is empty, . or .."
        raise AviaryError("bad-path", f"{rule}: {path!r}")
    return quote(path)


class Connection:
    def __init__(self, nodes: Sequence[str] | str | None, options: Options) -> None:
        nodes = nodes or os.environ.get("AVIARY_ENDPOINTS") or "127.0.0.1"
        cacert = options.get("cacert", os.environ.get("AVIARY_CACERT")) or None
        token = options.get("token", os.environ.get("AVIARY_TOKEN")) or ""
        file = options.get("token_file")
        self.token = Token(f"@{os.fspath(file)}" if file else token)
        listed = nodes.split(",") if isinstance(nodes, str) else nodes
        self.nodes = [_url(node, prefers_tls=bool(cacert) or "tls" in options) for node in listed]
        self.keeps_order = options.get("keep_order", os.environ.get("AVIARY_KEEP_ORDER") == "1")
        values = options.get("values") or os.environ.get("AVIARY_VALUES", "").strip().lower()
        if values and values not in get_args(Values):
            raise ValueError(f"values and AVIARY_VALUES are exact or text, not {values!r}")
        self.values = cast(Values | None, values or None)
        try:
            tls = options.get("tls") or ssl.create_default_context(cafile=cacert)
        except OSError as error:
            raise AviaryError("certificate", f"{cacert}: {error}") from None
        self._tls = tls
        # Checking the name implies checking the certificate.
        self.known = KnownNodes(self.nodes, is_verified=tls.check_hostname)
        self.pools = Pools(tls)

    async def exchange(
        self, node: str, request: Request, patience: float, limit: float
    ) -> httpx.Response:
        """The node may be silent for `patience` seconds, and take `limit` seconds in all."""
        message, outcome = self._message(node, request, min(patience, limit)), "not-applied"

        async def trace(event: str, _: object) -> None:
            nonlocal outcome
            if event.endswith("send_request_headers.started"):
                # The machine may have slept while it was connecting.
                if request.is_expired:
                    raise TimeoutError("the idempotency key is too old")
                outcome = "unknown"

        message.extensions["trace"] = trace
        try:
            async with asyncio.timeout(finite(limit)):
                answer = await self._transfer(message, request.is_renewal)
        except httpx.LocalProtocolError as error:
            raise AviaryError("bad-request", str(error)) from None
        except (httpx.RequestError, OSError) as error:
            if "CERTIFICATE" in str(error):
                raise AviaryError("certificate", f"{error}; check cacert", retryable=True) from None
            reason = str(error) or type(error).__name__
            raise AviaryError("unavailable", reason, outcome=outcome, retryable=True) from None
        if "Aviary-Node" in answer.headers:
            for warning in self.known.note(node, answer.status_code, answer.headers):
                log.warning("%s", warning)
        if request.key and answer.status_code != 421:
            request.key.note_answer(answer.headers)
        return _checked(answer)

    def _message(self, node: str, request: Request, patience: float) -> httpx.Request:
        credentials = self.token.headers()
        if request.key:
            credentials = request.key.credentials(newest=credentials)
        headers, body = _HEADERS | credentials | self.known.headers(node), request.body
        if not isinstance(body, str | bytes | None):
            headers["Content-Type"], body = "application/json", dumps(body)
        # The node answers before the client gives up. It can then say that nothing has changed.
        if patience <= 10:
            headers["Request-Timeout"] = f"{1000 * max(patience - 1, patience / 2, 0.01):.0f}ms"
        if request.wait:
            headers["Prefer"] = f"wait={request.wait:.0f}"
        timeout = httpx.Timeout(finite(patience + request.wait), connect=min(patience, 3))
        message = httpx.Request(
            request.method,
            node + request.target,
            params={k: v for k, v in request.query.items() if v is not None} or None,
            headers=_overridden(headers, by=request.headers),
            content=body,
            extensions={"timeout": timeout.as_dict()},
        )
        if (url := message.url).userinfo:
            return next(httpx.BasicAuth(url.username, url.password).auth_flow(message))
        return message

    async def _transfer(self, message: httpx.Request, is_renewal: bool) -> httpx.Response:
        pool = await self.pools.current()
        await pool.close_expired()
        with pool.transport(message.url, is_renewal) as transport:
            return await self._transfer_by(transport, message)

    async def _transfer_by(
        self, transport: httpx.AsyncHTTPTransport, message: httpx.Request
    ) -> httpx.Response:
        watch = Stopwatch()
        try:
            answer = await transport.handle_async_request(message)
        except (httpx.ReadError, httpx.WriteError, httpx.RemoteProtocolError):
            if await is_too_large(message, self._tls):
                detail = f"A body of {len(message.content)} bytes is too large."
                raise AviaryError("too-large", detail, status=413) from None
            raise
        try:
            await answer.aread()
        finally:
            await answer.aclose()
        answer.request, answer.elapsed = message, timedelta(seconds=watch.elapsed)
        return answer


def _overridden(headers: dict[str, str], *, by: Mapping[str, str | None]) -> dict[str, str]:
    """Ignores the case of names, as `httpx.Headers` does. A request would parse those again."""
    given = {name: value for name, value in by.items() if value is not None}
    names = {name.lower() for name in given}
    return {name: value for name, value in headers.items() if name.lower() not in names} | given


def finite(seconds: float) -> float | None:
    return None if seconds == float("inf") else seconds


def _checked(answer: httpx.Response) -> httpx.Response:
    status = answer.status_code
    if "Aviary-Node" in answer.headers:
        if status == 307:
            raise AviaryError("unavailable", "another node has this history", retryable=True)
        if status < 400:
            return answer
        if status == 421 and "Aviary-Ensemble" in answer.headers:
            raise AviaryError("other-ensemble", "it belongs to another ensemble", retryable=True)
        with suppress(ValueError, KeyError, TypeError):
            problem = answer.json()
            raise AviaryError(problem["code"], problem["detail"], **problem)
        if status < 500:
            raise AviaryError("not-aviary", f"The answer {status} has no problem code.")
    # A proxy may have passed the request on, whatever it answers.
    detail = f"the answer {status} is not from an Aviary node"
    raise AviaryError("unavailable", detail, outcome="unknown", status=status)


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
