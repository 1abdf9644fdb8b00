"""Measures how long writes fail after a leader has failed, and how long a start takes."""

import base64
import signal
import socket
import struct
import sys
import threading
import time
from pathlib import Path

from systems import VALUE, Aviary, Etcd, ZooKeeper, load

# After this many seconds without an answer, a client connects again. It is short, because etcd
# does not answer a write that it has forwarded to a failed leader.
TIMEOUT = 0.2


class Writer:
    """Sets one znode through one server as often as it can; connects again after a failure."""

    def __init__(self, system, server):
        self.system = system
        host, _, port = server.partition(":")
        self.address = (host, int(port))
        self.done = []
        self.ended = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.ended:
            try:
                with socket.create_connection(self.address, timeout=TIMEOUT) as connection:
                    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    self.write_on(connection)
            except (OSError, ValueError):
                time.sleep(0.002)

    def write_on(self, connection):
        once = self.zookeeper(connection) if isinstance(self.system, ZooKeeper) else self.http
        while not self.ended:
            if once(connection):
                self.done.append(time.monotonic())
            else:
                time.sleep(0.002)

    def http(self, connection):
        request, body = "PUT /v1/znodes/bench/00000000", VALUE
        if isinstance(self.system, Etcd):
            value = base64.b64encode(VALUE.encode()).decode()
            request, body = "POST /v3/kv/put", Etcd.body(value=value).replace("{}", "0" * 8)
        head = f"{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}"
        connection.sendall(f"{head}\r\n\r\n{body}".encode())
        answer = b""
        while b"\r\n\r\n" not in answer:
            part = connection.recv(65_536)
            if not part:
                raise ValueError("hung up")
            answer += part
        head, _, rest = answer.partition(b"\r\n\r\n")
        length = next(
            int(line.split(b":")[1])
            for line in head.split(b"\r\n")
            if line.lower().startswith(b"content-length:")
        )
        while len(rest) < length:
            rest += connection.recv(65_536)
        return head.startswith(b"HTTP/1.1 2")

    def zookeeper(self, connection):
        """Opens a session, and returns the function that sends one request."""
        connection.sendall(
            struct.pack(">iiqiqi16s?", 45, 0, 0, 10_000, 0, 16, bytes(16), False)
        )
        self.frame(connection)
        path = b"/bench/00000000"
        count = 0

        def once(connection):
            nonlocal count
            count += 1
            request = struct.pack(
                f">iii{len(path)}si{len(VALUE)}si",
                count, 5, len(path), path, len(VALUE), VALUE.encode(), -1,
            )
            connection.sendall(struct.pack(">i", len(request)) + request)
            return struct.unpack(">i", self.frame(connection)[12:16])[0] == 0

        return once

    def frame(self, connection):
        data = b""
        while len(data) < 4 or len(data) < 4 + struct.unpack(">i", data[:4])[0]:
            part = connection.recv(65_536)
            if not part:
                raise ValueError("hung up")
            data += part
        return data[4:]

    def end(self):
        self.ended = True
        self.thread.join()


def kill(system, leader):
    system.kill(leader)


def stop(system, leader):
    system.processes[leader].send_signal(signal.SIGTERM)


def freeze(system, leader):
    system.processes[leader].send_signal(signal.SIGSTOP)


def cut(system, leader):
    system.network.unplug(leader + 1)


def after(fault, system):
    """Lets the leader fail, and returns the longest time without a write, in seconds. Then starts
    the leader again."""
    leader = system.leader()
    writers = [
        Writer(system, server)
        for index, server in enumerate(system.servers)
        if index != leader
        for _ in range(3)
    ]
    time.sleep(1)
    began = time.monotonic()
    fault(system, leader)
    if fault is stop:
        system.processes[leader].wait()
    failed = time.monotonic() + 0.1
    while sum(done > failed for writer in writers for done in writer.done[-50:]) < 100:
        if time.monotonic() > failed + 60:
            break
        time.sleep(0.05)
    ended = time.monotonic()
    for writer in writers:
        writer.end()
    if ended > failed + 60:
        sys.exit(f"{system.name} has not recovered from {fault.__name__}")
    times = sorted([ended, *(t for writer in writers for t in writer.done if t > began - 0.5)])
    if system.processes[leader].poll() is None:
        system.kill(leader)
    if fault is cut:
        system.network.plug(leader + 1)
    system.start(leader)
    system.wait_served(leader)
    time.sleep(1)
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def newest_snapshot(folder):
    files = list(Path(folder).glob("version-2/snapshot.*"))
    return max((int(file.name.split(".")[1], 16) for file in files), default=0)


def starts(system, rounds, tail):
    """Kills and starts a follower in each round; returns the seconds and the CPU seconds from each
    start until it serves. It has a snapshot, and `tail` transactions in the log after that."""
    follower = next(index for index in range(3) if index != system.leader())
    folder = system.folder / f"data-{follower}"
    # Writes a snapshot first, and then `tail` transactions.
    if isinstance(system, Aviary):
        before = newest_snapshot(folder)
        system.snapshot(follower)
        assert newest_snapshot(folder) > before
    else:
        before = newest_snapshot(folder)
        while newest_snapshot(folder) == before:
            load(system.servers, system.write(), "--seconds", "1", "--keys", "1000")
    one_each = ["--sequential", "--keys", "1000", "--connections", "64"]
    for _ in range(tail // 1000):
        load(system.servers, system.write(), *one_each)
    times = []
    for _ in rounds:
        system.kill(follower)
        time.sleep(0.5)
        begin = time.monotonic()
        system.start(follower)
        system.wait_served(follower)
        times.append((time.monotonic() - begin, system.cpu(follower)))
    return times
