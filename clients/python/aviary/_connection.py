"""The nodes' addresses, the credentials, and one request to one node."""

import os
import re
import ssl
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypedDict
from urllib.parse import quote

import httpx

from ._values import AviaryError


class Options(TypedDict, total=False):
    token: str | None
    """A token, or @FILE; by default AVIARY_TOKEN."""
    cacert: str | os.PathLike[str] | None
    """The file of the nodes' authority; by default AVIARY_CACERT."""
    tls: ssl.SSLContext
    """Replaces `cacert`, for example to add a client's certificate."""
    timeout: float
    """For how long a request looks for a node; 10 s by default."""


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
    patience: float | None = None
    """For how long one node may be silent besides."""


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
        token = _token(options.get("token", os.environ.get("AVIARY_TOKEN")) or "")
        listed = nodes.split(",") if isinstance(nodes, str) else nodes
        self.nodes = [_url(node, prefers_tls=bool(cacert) or "tls" in options) for node in listed]
        try:
            tls = options.get("tls") or ssl.create_default_context(cafile=cacert)
        except OSError as error:
            raise AviaryError("certificate", f"{cacert}: {error}") from None
        self._http = httpx.AsyncClient(
            headers={"Authorization": f"Bearer {token}"} if token else {},
            verify=tls,
            # A proxy for the internet must not get the token.
            trust_env=False,
            # The renewal of a session must never queue behind reads that wait.
            limits=httpx.Limits(max_connections=None),
        )

    async def close(self) -> None:
        await self._http.aclose()

    async def exchange(self, node: str, request: Request, patience: float) -> httpx.Response:
        is_raw = isinstance(request.body, str | bytes)
        headers = {name: value for name, value in request.headers.items() if value is not None}
        # The node answers before the client gives up. It can then say that nothing has changed.
        if patience <= 10:
            headers.setdefault("Request-Timeout", f"{1000 * max(patience - 1, patience / 2):.0f}ms")
        if request.wait:
            headers["Prefer"] = f"wait={request.wait:.0f}"
        try:
            answer = await self._http.request(
                request.method,
                node + request.target,
                params={k: v for k, v in request.query.items() if v is not None} or None,
                headers=headers,
                content=request.body if is_raw else None,
                json=None if is_raw else request.body,
                timeout=httpx.Timeout(patience + request.wait, connect=min(patience, 3)),
            )
        except httpx.LocalProtocolError as error:
            raise AviaryError("bad-request", str(error)) from None
        except httpx.TransportError as error:
            if "CERTIFICATE" in str(error):
                raise AviaryError("certificate", f"{node}: {error}; check cacert.") from None
            is_unsent = isinstance(error, httpx.ConnectError | httpx.ConnectTimeout)
            outcome = "not-applied" if is_unsent else "unknown"
            reason = str(error) or type(error).__name__
            raise AviaryError("unavailable", reason, outcome=outcome, retryable=True) from None
        return _checked(node, answer)


def _checked(node: str, answer: httpx.Response) -> httpx.Response:
    status = answer.status_code
    if status == 307:
        raise AviaryError("unavailable", "another node has this history", retryable=True)
    if "Aviary-Node" in answer.headers and status < 400:
        return answer
    if "problem+json" in answer.headers.get("Content-Type", "") and b'"code"' in answer.content:
        problem = answer.json()
        raise AviaryError(problem["code"], problem["detail"], **problem)
    if status >= 500:
        # A proxy does not know what the node has done.
        raise AviaryError("unavailable", f"a proxy has answered {status}", outcome="unknown")
    detail = f"{node} has answered {status}. Is it an Aviary node?"
    raise AviaryError("not-aviary", detail, retryable=status == 429)


def _url(text: str, prefers_tls: bool) -> str:
    """Without a scheme, only loopback is used without TLS."""
    address = text.strip().removesuffix("/").removesuffix("/v1")
    if re.match(r"https?://.", address):
        return address
    if not address or "/" in address:
        raise ValueError(f"{text!r} is neither host:port nor an HTTP URL")
    is_plain = re.match(r"(localhost|127(\.\d+){3}|\[::1\])(:|$)", address) and not prefers_tls
    port = "" if re.search(r":\d+$", address) else ":7181"
    return f"{'http' if is_plain else 'https'}://{address}{port}"


def _token(text: str) -> str:
    if text.startswith("@"):
        saved = Path(text[1:]).read_bytes()
        is_wide = saved.startswith((b"\xff\xfe", b"\xfe\xff"))
        text = saved.decode("utf-16" if is_wide else "utf-8", errors="replace")
    text = text.removeprefix("\ufeff").strip()
    if not (text.isascii() and text.isprintable()):
        raise AviaryError("unauthenticated", "A token is one line of ASCII.")
    return text
