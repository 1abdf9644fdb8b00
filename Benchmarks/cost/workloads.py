"""The requests of each row."""

import itertools
import json
import random
import struct
from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

from .deployment import CLIENT_FIELDS, GET_QUERY, HOST, PUT_QUERY, TOKEN, message
from .issuer import issued

VALUE = b"x" * 100
KEYS = 256
# The retention in the setup "keys". A jump of the clocks takes 2 s.
KEY_SECONDS = 4
ZNODE = "/v1/znodes/bench/%08d"
LOCAL = ZNODE + "?consistency=local"
DOCUMENT = "/v1/documents/large"
CHANCE = random.Random(0)
BEARER = f"Authorization: Bearer {TOKEN}\r\n"


def get(target: str, fields: str = "") -> Callable[[int], bytes]:
    return lambda key: f"GET {target % key} HTTP/1.1\r\nHost: {HOST}:7181\r\n{fields}\r\n".encode()


def put(key: int, fields: str = "") -> bytes:
    head = f"PUT /v1/znodes/bench/{key:08} HTTP/1.1\r\nHost: {HOST}:7181\r\n{fields}"
    return f"{head}Content-Length: {len(VALUE)}\r\n\r\n".encode() + VALUE


def keyed() -> dict[str, str]:
    return CLIENT_FIELDS | {"Idempotency-Key": CHANCE.randbytes(16).hex()}


def through_slots(count: int) -> Callable[[int], bytes]:
    """The client's PUT. Each of `count` connections has a slot, and they send in turn."""
    keys = [CHANCE.randbytes(16).hex() for _ in range(count)]
    sent = itertools.count()

    def request(key: int) -> bytes:
        number, slot = divmod(next(sent), count)
        text = f"{keys[slot]} {number} {CHANCE.randbytes(8).hex()}" if number else keys[slot]
        fields = CLIENT_FIELDS | {"Idempotency-Key": text}
        return message("PUT", ZNODE % key + PUT_QUERY, fields, VALUE)

    return request


def client_get(key: int) -> bytes:
    return message("GET", ZNODE % key + GET_QUERY, CLIENT_FIELDS)


def put_with_new_key(key: int) -> bytes:
    return message("PUT", ZNODE % key + PUT_QUERY, keyed(), VALUE)


def read_document(_: int) -> bytes:
    return message(
        "GET",
        DOCUMENT + "?consistency=linearizable&values=exact",
        CLIENT_FIELDS | {"Accept-Encoding": "gzip"},
    )


def patch(values: int, *, if_match: bool = False) -> Callable[[int], bytes]:
    def request(first: int) -> bytes:
        changes = {f"setting_{first + i:05}": CHANCE.randbytes(8).hex() for i in range(values)}
        fields = keyed() | {"Content-Type": "application/json"}
        fields |= {"If-Match": "{tag}"} if if_match else {}
        return message("PATCH", DOCUMENT + "?values=exact", fields, json.dumps(changes).encode())

    return request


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
    # Rows with the same setup share their servers. Those after "tls" have TLS too.
    # With "keys", each idempotency key is deleted before the count ends.
    setup: Literal["bare", "plain", "tls", "keys", "document", "issuer"] = "plain"
    # Precedes each request, and is not counted. Its ETag replaces `{tag}` in the request.
    after: Callable[[int], bytes] | None = None
    # Whether each connection asks for one znode again and again, with the tag that it has got.
    polls: bool = False


def on_document(title: str, request: Callable[[int], bytes], after: Callable[[int], bytes]) -> Work:
    return Work(f"10,000 values: {title}", request, 1, 4, setup="document", after=after)


def with_long_token(*, is_jwt: bool, varies: bool) -> Work:
    """If the header fields vary, a node looks the token up for each request."""

    def request(key: int) -> bytes:
        token = issued().token if is_jwt else issued().ordinary
        fields = CLIENT_FIELDS | {"Authorization": f"Bearer {token}"}
        fields |= {"Request-Id": CHANCE.randbytes(8).hex()} if varies else {}
        return message("GET", ZNODE % key + GET_QUERY, fields)

    title = f"the client's GET with a {'JWT' if is_jwt else 'token as long as the JWT'}"
    return Work(title + (", varying fields" if varies else ""), request, setup="issuer")


WORKS = {
    "bare": Work("bare libmicrohttpd, prepared answer", get("/ready/the/bench/%08d"), setup="bare"),
    "bare9": Work("bare libmicrohttpd, Aviary's answer", get(ZNODE), setup="bare"),
    "get": Work("local GET, 64 connections", get(LOCAL)),
    "token": Work("local GET with a token, 64", get(LOCAL, BEARER)),
    "poll": Work("unchanged conditional local GET, 64", get(LOCAL), polls=True),
    "linear": Work("plain GET, which is linearizable, 64", get(ZNODE)),
    "put64": Work("PUT, 64 connections", put, writes=True),
    "author": Work(
        "PUT with a token and its author, 64", lambda key: put(key, BEARER), writes=True
    ),
    "put1": Work("PUT, 1 connection", put, connections=1, batches=192, writes=True),
    "getdata": Work("getData, 64 connections", get_data, zookeeper=True),
    "setdata": Work("setData, 64 connections", set_data, writes=True, zookeeper=True),
    "client-get": Work("the client's GET with TLS, 64", client_get, setup="tls"),
    "client-put": Work(
        "the client's PUT with TLS, 64", through_slots(64), writes=True, setup="tls"
    ),
    "key-life": Work(
        "the same with a new key, and its end", put_with_new_key, writes=True, setup="keys"
    ),
    "long-token": with_long_token(is_jwt=False, varies=False),
    "jwt": with_long_token(is_jwt=True, varies=False),
    "long-token-varying": with_long_token(is_jwt=False, varies=True),
    "jwt-varying": with_long_token(is_jwt=True, varies=True),
    "document-patch": on_document("PATCH of two", patch(2), after=patch(1)),
    "document-match": on_document(
        "PATCH of one with If-Match, after a read", patch(1, if_match=True), after=read_document
    ),
    "document-read": on_document("read with gzip, after a change", read_document, after=patch(1)),
}
# The others run only if they are named, and need no baseline.
USUAL = [name for name, work in WORKS.items() if work.setup not in ("document", "issuer")]
