"""ZooKeeper's client protocol, byte for byte. It works with both kinds of server."""

import re
import socket
import struct
from collections import namedtuple

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = range(1, 10)
PING, GET_CHILDREN2, CHECK, MULTI, CREATE2, RECONFIG, CHECK_WATCHES = range(11, 18)
REMOVE_WATCHES, CREATE_CONTAINER, DELETE_CONTAINER, CREATE_TTL, MULTI_READ = range(18, 23)
AUTH, SET_WATCHES, SASL, GET_EPHEMERALS, COUNT_DESCENDANTS, SET_WATCHES2 = range(100, 106)
ADD_WATCH, WHO_AM_I, CREATE_SESSION, CLOSE_SESSION = 106, 107, -10, -11

CREATED, DELETED, DATA_CHANGED, CHILDREN_CHANGED = range(1, 5)
OPEN = [(31, "world", "anyone")]

Stat = namedtuple(
    "Stat",
    "czxid mzxid ctime mtime version cversion aversion owner data_length children pzxid",
)
Reply = namedtuple("Reply", "xid zxid error body")
Event = namedtuple("Event", "kind path")


class Long(int):
    """A number that is written in eight bytes."""


def encode(*fields):
    """Jute. A list is a vector, a tuple is a record, and None is a null buffer."""
    out = bytearray()
    for field in fields:
        match field:
            case bool():
                out.append(field)
            case Long():
                out += struct.pack(">q", field)
            case int():
                out += struct.pack(">i", field)
            case None:
                out += encode(-1)
            case str():
                out += encode(field.encode())
            case bytes():
                out += encode(len(field)) + field
            case list():
                out += encode(len(field), *field)
            case tuple():
                out += encode(*field)
    return bytes(out)


def multi(*operations):
    """The fields of a multi. Each operation is a code and its fields."""
    return *((code, False, -1, *fields) for code, *fields in operations), (-1, True, -1)


def framed(payload):
    return encode(bytes(payload))


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def unpack(self, form):
        values = struct.unpack_from(form, self.data, self.at)
        self.at += struct.calcsize(form)
        return values

    def int(self):
        return self.unpack(">i")[0]

    def buffer(self):
        length = self.int()
        return None if length == -1 else self.unpack(f"{length}s")[0]

    def text(self):
        return self.buffer().decode()

    def vector(self, element):
        return [element() for _ in range(self.int())]

    def stat(self):
        return Stat(*self.unpack(">qqqqiiiqiiq"))

    def result(self, code):
        """The body of a successful reply. Lists whose order has no meaning are sorted."""
        match code:
            case 1 | 9:
                return self.text()
            case 15 | 19 | 21:
                return self.text(), self.stat()
            case 3 | 5 | 7:
                return self.stat()
            case 4 | 16:
                return self.buffer(), self.stat()
            case 6:
                return self.vector(lambda: (self.int(), self.text(), self.text())), self.stat()
            case 8 | 103:
                return sorted(self.vector(self.text))
            case 12:
                return sorted(self.vector(self.text)), self.stat()
            case 102:
                return self.buffer()
            case -1 | 104 | 106:
                return self.int()
            case 107:
                return sorted(self.vector(lambda: (self.text(), self.text())))
            case 14 | 22:
                results = []
                while not (header := self.unpack(">i?i"))[1]:
                    results.append((header[0], header[2], self.result(header[0])))
                return results
        return None


class Closed(ConnectionError):
    """The server has closed the connection."""


class Connection:
    """One connection. After the handshake, `timeout_ms` is 0 if the session has expired."""

    def __init__(self, port, tls=None, handshake=True, **options):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self._file = self.socket.makefile("rb")
        self._xid, self._codes = 0, {}
        self.events = []
        self.last_zxid = 0
        if handshake:
            self.send_handshake(**options)
            self.read_handshake()

    def send_handshake(self, timeout_ms=30_000, resume=None, zxid=0, read_only=False):
        """`resume` is the id and the password of a session."""
        session, password = resume or (0, bytes(16))
        fields = (0, Long(zxid), timeout_ms, Long(session), password, read_only)
        self.socket.sendall(framed(encode(*fields)))

    def read_handshake(self):
        reader = Reader(self.packet())
        _, self.timeout_ms, self.session = reader.unpack(">iiq")
        self.credentials = (self.session, reader.buffer())
        self.is_read_only = reader.unpack("?")[0]

    def packet(self):
        try:
            head = self._file.read(4)
            payload = self._file.read(int.from_bytes(head, "big"))
        except ConnectionResetError:
            raise Closed from None
        if len(head) < 4 or len(payload) < int.from_bytes(head, "big"):
            raise Closed
        return payload

    def request(self, code, *fields, raw=b""):
        """The bytes of the next request. The caller sends them."""
        self._xid += 1
        self._codes[self._xid] = code
        return framed(encode(self._xid, code, *fields) + raw)

    def send(self, code, *fields, raw=b""):
        self.socket.sendall(self.request(code, *fields, raw=raw))

    def receive(self):
        """The next reply or event."""
        reader = Reader(self.packet())
        xid, zxid, error = reader.unpack(">iqi")
        if xid == -1:
            kind, state, path = reader.int(), reader.int(), reader.text()
            assert state == 3
            return Event(kind, path)
        self.last_zxid = max(self.last_zxid, zxid)
        code = self._codes.pop(xid, None)
        if error:
            return Reply(xid, zxid, error, None)
        body = reader.result(code)
        assert reader.at == len(reader.data), f"the reply to operation {code} has further bytes"
        return Reply(xid, zxid, 0, body)

    def reply(self):
        """The next reply. Events before it are added to `events`."""
        while isinstance(received := self.receive(), Event):
            self.events.append(received)
        return received

    def call(self, code, *fields):
        self.send(code, *fields)
        return self.reply()

    def ok(self, code, *fields):
        """The body of a reply that must have no error."""
        reply = self.call(code, *fields)
        assert reply.error == 0, f"operation {code}: {reply}"
        return reply.body

    def create(self, path, data=b"", acl=OPEN, flags=0):
        return self.ok(CREATE, path, data, acl, flags)

    def take_events(self):
        """The events of all writes that were acknowledged so far."""
        self.ok(SYNC, "/")
        events, self.events = self.events, []
        return events

    def wait_closed(self):
        """Fails if another reply comes first."""
        try:
            reply = self.reply()
        except Closed:
            return
        raise AssertionError(f"the connection is open: {reply}")

    def close(self):
        self._file.close()
        self.socket.close()


class ClientPort:
    """What a member with a `seat` offers on its port for ZooKeeper's clients."""

    def connect(self, **options):
        return Connection(self.seat.client, **options)

    def kazoo(self, **options):
        """A started client of its own; the caller stops it."""
        from kazoo.client import KazooClient

        client = KazooClient(hosts=f"127.0.0.1:{self.seat.client}", timeout=10, **options)
        client.start(timeout=30)
        return client

    def four_letter_word(self, word):
        """The answer to a four-letter word."""
        with socket.create_connection(("127.0.0.1", self.seat.client), timeout=5) as connection:
            connection.sendall(word.encode())
            answer = b""
            while chunk := connection.recv(65_536):
                answer += chunk
            return answer.decode()

    def monitor(self):
        """`mntr` as a dictionary of texts."""
        lines = self.four_letter_word("mntr").splitlines()
        return dict(line.split("\t", 1) for line in lines if "\t" in line)

    def last_zxid(self):
        """The last transaction that it has applied, as a number."""
        found = re.search(r"^Zxid: 0x([0-9a-f]+)$", self.four_letter_word("srvr"), re.MULTILINE)
        return int(found.group(1), 16)

    def digests(self):
        """Digests of its tree by zxid, of the transactions 128, 256, … of an epoch."""
        found = re.findall(
            r"^([0-9a-f]+): (-?[0-9]+)$", self.four_letter_word("hash"), re.MULTILINE
        )
        return {int(zxid, 16): int(digest) % (1 << 64) for zxid, digest in found}
