"""Finds out whether a connection has broken because a body is too large.

A node refuses such a request after its head, and disconnects. httpx is then still sending, and
loses the answer.
"""

import asyncio
import ssl

import httpx


async def is_too_large(request: httpx.Request, tls: ssl.SSLContext) -> bool:
    """Sends only the head again, which changes nothing."""
    if len(request.content) < 1_000_000:
        return False
    url, is_secure = request.url, request.url.scheme == "https"
    lines = [b"%s %s HTTP/1.1" % (request.method.encode(), url.raw_path), b"Expect: 100-continue"]
    lines += [b"%s: %s" % field for field in request.headers.raw]
    try:
        async with asyncio.timeout(2):
            reader, writer = await asyncio.open_connection(
                url.host, url.port or (443 if is_secure else 80), ssl=tls if is_secure else None
            )
            try:
                writer.write(b"\r\n".join(lines) + b"\r\n\r\n")
                head = await reader.readuntil(b"\r\n\r\n")
            finally:
                writer.transport.abort()
    except (OSError, EOFError, asyncio.LimitOverrunError):
        return False
    return head.startswith(b"HTTP/1.1 413") and b"\naviary-node:" in head.lower()
