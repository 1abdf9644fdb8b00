"""The requests of each row."""

import struct
from collections.abc import Callable
from dataclasses import dataclass

HOST = "127.0.0.1"
VALUE = b"x" * 100
KEYS = 256
TOKEN = "0123456789abcdef" * 4
BEARER = f"Authorization: Bearer {TOKEN}\r\n"


def get(target: str, fields: str = "") -> Callable[[int], bytes]:
    return lambda key: f"GET {target % key} HTTP/1.1\r\nHost: {HOST}:7181\r\n{fields}\r\n".encode()


def put(key: int, fields: str = "") -> bytes:
    head = f"PUT /v1/znodes/bench/{key:08} HTTP/1.1\r\nHost: {HOST}:7181\r\n{fields}"
    return f"{head}Content-Length: {len(VALUE)}\r\n\r\n".encode() + VALUE


def sized(content: bytes) -> bytes:
    return struct.pack(">i", len(content)) + content


def get_data(key: int) -> bytes:
    return sized(struct.pack(">ii", key + 1, 4) + sized(b"/bench/%08d" % key) + b"\0")


def set_data(key: int) -> bytes:
    path = sized(b"/bench/%08d" % key)
    return sized(struct.pack(">ii", key + 1, 5) + path + sized(VALUE) + struct.pack(">i", -1))


OPEN_SESSION = sized(struct.pack(">iqiq", 0, 0, 3_600_000, 0) + sized(bytes(16)) + b"\0")


@dataclass(frozen=True)
class Work:
    """Reads go to one follower. Writes go to all nodes, beginning with that follower."""

    title: str
    request: Callable[[int], bytes]
    connections: int = 64
    batches: int = 16
    writes: bool = False
    zookeeper: bool = False
    bare: bool = False
    # Whether each connection asks for one znode again and again, with the tag that it has got.
    polls: bool = False


ZNODE = "/v1/znodes/bench/%08d"
WORKS = {
    "bare": Work("bare libmicrohttpd, prepared answer", get("/ready/the/bench/%08d"), bare=True),
    "bare9": Work("bare libmicrohttpd, Aviary's answer", get(ZNODE), bare=True),
    "get": Work("GET, 64 connections", get(ZNODE)),
    "token": Work("GET with a token, 64", get(ZNODE, BEARER)),
    "poll": Work("unchanged conditional GET, 64", get(ZNODE), polls=True),
    "linear": Work("linearizable GET, 64", get(ZNODE + "?consistency=linearizable")),
    "put64": Work("PUT, 64 connections", put, writes=True),
    "author": Work(
        "PUT with a token and its author, 64", lambda key: put(key, BEARER), writes=True
    ),
    "put1": Work("PUT, 1 connection", put, connections=1, batches=192, writes=True),
    "getdata": Work("getData, 64 connections", get_data, zookeeper=True),
    "setdata": Work("setData, 64 connections", set_data, writes=True, zookeeper=True),
}
