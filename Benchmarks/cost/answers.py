"""Reads an HTTP answer that arrives in pieces."""

from typing import NamedTuple


class Answer(NamedTuple):
    status: int
    # By their names in lower case.
    fields: dict[str, str]
    body: bytes
    # With the head.
    size: int


def parse(data: bytes) -> Answer | None:
    """None if the answer is not complete."""
    head, separator, body = data.partition(b"\r\n\r\n")
    if not separator:
        return None
    status, fields = int(head[9:12]), {}
    for line in head.decode().split("\r\n")[1:]:
        name, _, value = line.partition(": ")
        fields[name.lower()] = value
    if "transfer-encoding" in fields:
        if not data.endswith(b"\r\n0\r\n\r\n"):
            return None
        chunks, position = [], 0
        while size := int(body[position : (end := body.index(b"\n", position) + 1)], 16):
            chunks.append(body[end : end + size])
            position = end + size + 2
        body = b"".join(chunks)
    elif status != 304 and len(body) < int(fields.get("content-length", 0)):
        return None
    return Answer(status, fields, body, len(data))
