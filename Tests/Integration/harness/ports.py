"""Ports and connections on loopback."""

import os
import random
import socket
from pathlib import Path

# Below the range from which the system takes the ports of outgoing connections, so that nobody
# can take one between this check and its use.
_PORTS = range(10_000, 30_000)

# Workers that run tests in parallel (pytest-xdist) use different ports.
_worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
_workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
_size = len(_PORTS) // _workers
_own = _PORTS[_worker % _workers * _size :][:_size]
_candidates = iter(random.sample(_own, len(_own)))


def free_port():
    """A port that nothing listens on, handed out once in this run."""
    for port in _candidates:
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            return port
    raise RuntimeError("no free port is left")


def queued_at_server(connection):
    """The bytes in the kernel's queues at the other end of a connection: to send, and to read."""
    ports = [f"{end[1]:04X}" for end in (connection.getpeername(), connection.getsockname())]
    lines = "".join(table.read_text() for table in Path("/proc/net").glob("tcp*")).splitlines()
    (queues,) = (row[4] for row in map(str.split, lines) if [row[1][-4:], row[2][-4:]] == ports)
    return [int(size, 16) for size in queues.split(":")]
