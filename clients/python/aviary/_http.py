"""One exchange of HTTP/1.1 on a connection."""

import time
import zlib
from typing import Any

import httptools

from ._response import Headers, Response
from ._socket_link import SocketLink
from ._waiting import SilenceError

# A node that refuses a larger body closes the connection, and its answer can get lost with it. So
# the node is asked first.
MAX_UNANNOUNCED_BYTES = 1_000_000
# Not every proxy answers that question.
_CONTINUE_WAIT = 1


class _Parts:
    """Gets the calls of the parser."""

    def __init__(self) -> None:
        self.fields: list[tuple[bytes, bytes]] = []
        self.body: list[bytes] = []
        self.on_body = self.body.append
        self.status = 0
        self.stays_open = self.is_complete = False
        # It looks for the callbacks now.
        self.parser: Any = httptools.HttpResponseParser(self)

    def on_header(self, name: bytes, value: bytes) -> None:
        self.fields.append((name, value))

    def on_headers_complete(self) -> None:
        # Anything after the answer makes the connection useless.
        self.stays_open = not self.is_complete and self.parser.should_keep_alive()
        if not self.is_complete:
            self.status = self.parser.get_status_code()

    def on_message_complete(self) -> None:
        if self.status < 200:
            self.fields.clear()
        else:
            self.is_complete = True

    def headers(self) -> Headers:
        pairs = [
            (name.decode().lower(), value.decode(errors="replace")) for name, value in self.fields
        ]
        headers = Headers(pairs)
        if len(headers) < len(pairs):
            headers = Headers(
                {name: ", ".join(v for n, v in pairs if n == name) for name in headers}
            )
        return headers


async def exchange(
    link: SocketLink, head: bytes, body: bytes, patience: float, end: float
) -> tuple[Response, bool]:
    """Returns the answer, and whether the connection can serve another request.

    The node may be silent for `patience` seconds, until the time `end` of `time.monotonic`.
    `head` must have `Expect` if the body has more than `MAX_UNANNOUNCED_BYTES`.
    """
    parts, is_head = _Parts(), head.startswith(b"HEAD ")

    async def receive(longest: float) -> bool:
        data = await link.receive(min(longest, end - time.monotonic()))
        parts.parser.feed_data(data)
        return bool(data)

    try:
        is_sent = len(body) <= MAX_UNANNOUNCED_BYTES
        await link.send(head + body if is_sent else head, min(patience, end - time.monotonic()))
        if not is_sent:
            try:
                while not parts.status and await receive(min(patience, _CONTINUE_WAIT)):
                    pass
            except SilenceError:
                pass
            if is_sent := parts.status < 200:
                await link.send(body, min(patience, end - time.monotonic()))
        while not (parts.is_complete or is_head and parts.status >= 200):
            if not await receive(patience):
                is_framed = parts.headers().keys() & {"content-length", "transfer-encoding"}
                if parts.status < 200 or is_framed:
                    raise ConnectionError("the connection was closed")
                break
        headers, content = parts.headers(), b"".join(parts.body)
        if content and headers.get("content-encoding") == "gzip":
            content = zlib.decompress(content, wbits=31)
    except httptools.HttpParserCallbackError as error:
        # The callbacks do not fail, but Ctrl-C can interrupt one.
        raise error.__context__ or error from None
    except (httptools.HttpParserError, httptools.HttpParserUpgrade, zlib.error) as error:
        raise ConnectionError(f"the answer cannot be read: {error}") from None
    finally:
        # The two refer to each other.
        parts.parser = None
    return Response(parts.status, headers, content), parts.stays_open and is_sent
