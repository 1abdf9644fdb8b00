"""Sends the requests of a row in batches, and counts their cost."""

import re
import select
import socket
import sys
from collections import defaultdict
from contextlib import ExitStack

from .callgrind import Counts, read_dump
from .lockstep import Servers
from .workloads import HOST, KEYS, OPEN_SESSION, Work


def exchange(servers: Servers, clients: list[socket.socket], requests: list[bytes]) -> list[bytes]:
    def is_answered() -> bool:
        servers.run()
        return len(select.select(clients, [], [], 0)[0]) == len(clients)

    for client, request in zip(clients, requests, strict=True):
        client.sendall(request)
    servers.wait_until("answers", is_answered)
    return [client.recv(65536) for client in clients]


def connect(servers: Servers, work: Work, stack: ExitStack) -> list[socket.socket]:
    ports = [servers.ports[process.pid] + work.zookeeper for process in servers.processes]
    addresses = [(HOST, ports[i % 3 if work.writes else 0]) for i in range(work.connections)]
    clients = [stack.enter_context(socket.create_connection(each)) for each in addresses]
    if work.zookeeper:
        exchange(servers, clients, [OPEN_SESSION] * len(clients))
    return clients


def poll(servers: Servers, work: Work, clients: list[socket.socket], batches: int) -> None:
    requests = [work.request(key) for key in range(len(clients))]
    for key, answer in enumerate(exchange(servers, clients, requests)):
        tag = re.findall(rb"ETag: (.*)\r", answer)[0]
        requests[key] = requests[key][:-2] + b"If-None-Match: " + tag + b"\r\n\r\n"
    for _ in range(batches):
        for answer in exchange(servers, clients, requests):
            if answer[9:12] != b"304":
                sys.exit(f"{work.title}: the answer is {answer!r}")


def send(servers: Servers, work: Work, clients: list[socket.socket], batches: int) -> None:
    for first in range(0, batches * len(clients), len(clients)):
        requests = [work.request((first + i) % KEYS) for i in range(len(clients))]
        for answer in exchange(servers, clients, requests):
            if answer[16:20] != bytes(4) if work.zookeeper else answer[9:10] != b"2":
                sys.exit(f"{work.title}: the answer is {answer!r}")
    if work.writes:
        servers.jump()


def measure(servers: Servers, work: Work) -> Counts:
    counts: Counts = defaultdict(float)
    with ExitStack() as stack:
        clients = connect(servers, work, stack)
        # The first run only warms up.
        for batches, sign in ((4, 0), (2, -1), (2 + work.batches, 1)):
            (poll if work.polls else send)(servers, work, clients, batches)
            for path in servers.dump():
                if sign:
                    read_dump(path, counts, sign / (work.batches * work.connections))
    return counts
