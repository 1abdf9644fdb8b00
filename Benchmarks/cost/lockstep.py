"""Runs servers under callgrind, one thread at a time. turns.c is the other side."""

import os
import select
import socket
import ssl
import struct
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from .deployment import HOST

PATIENCE = 120


class Servers:
    """Processes under callgrind, whose threads take turns after `freeze`."""

    def __init__(self, folder: Path, name: str) -> None:
        self.folder = folder
        self.processes: list[subprocess.Popen[bytes]] = []
        self.ports: dict[int, int] = {}
        # By process and thread. Thread 0 takes the orders for its process.
        self.links: dict[int, dict[int, socket.socket]] = defaultdict(dict)
        self.listener = socket.create_server(str(folder / f"{name}.socket"), family=socket.AF_UNIX)
        self.dumps = 0
        # For their clients.
        self.tls: ssl.SSLContext | None = None
        # Threads that sleep where turns.c does not see it. They take part when they report again.
        self.absent: set[socket.socket] = set()

    def start(self, command: list[str], port: int) -> None:
        # Fails if the port is taken, so that no request goes to another server.
        socket.create_server((HOST, port)).close()
        environment = os.environ | {
            "LD_PRELOAD": str(self.folder / "turns.so"),
            "COST_SOCKET": self.listener.getsockname(),
            "SWIFT_DETERMINISTIC_HASHING": "1",
            # Valgrind would count each byte of `rep stosb` and `rep movsb` as an instruction.
            "GLIBC_TUNABLES": ":".join(
                f"glibc.cpu.x86_rep_{kind}_threshold={1 << 30}" for kind in ("stosb", "movsb")
            ),
        }
        valgrind = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--collect-systime=yes"]
        valgrind += ["--quiet", "--compress-pos=no", "--vgdb=no"]
        valgrind += [f"--callgrind-out-file={self.folder}/%p"]
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen(valgrind + command, env=environment, stdout=log, stderr=log)
        self.processes.append(process)
        self.ports[process.pid] = port

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        end = time.monotonic() + PATIENCE
        while not condition():
            if time.monotonic() > end or any(p.poll() is not None for p in self.processes):
                sys.exit(f"{(self.folder / 'log').read_text()[-3000:]}\ngave up waiting for {what}")
            time.sleep(0.05)

    def admit(self) -> None:
        while select.select([self.listener], [], [], 0)[0]:
            link, _ = self.listener.accept()
            pid, thread, _ = struct.unpack("iic", link.recv(9, socket.MSG_WAITALL))
            link.settimeout(PATIENCE)
            self.links[pid][thread] = link

    def order(self, order: bytes) -> None:
        """Tells all processes to (f)reeze their clocks, (j)ump, (i)nstrument or (d)ump."""
        self.admit()
        for process in self.processes:
            self.links[process.pid][0].send(order)
        for process in self.processes:
            self.links[process.pid][0].recv(1)

    def round(self) -> bool:
        """Gives each thread one turn. Returns whether any thread had work."""
        self.admit()
        had_work = False
        for process in self.processes:
            for thread, link in sorted(self.links[process.pid].items()):
                if thread:
                    had_work |= self.turn(link)
        return had_work

    def turn(self, link: socket.socket) -> bool:
        """One of Dispatch's workers may wait for a condition once, and never again."""
        if link not in self.absent:
            link.send(b"t")
            for _ in range(PATIENCE):
                if select.select([link], [], [], 1)[0] or self.is_asleep():
                    break
        if not select.select([link], [], [], 0)[0]:
            self.absent.add(link)
            return False
        self.absent.discard(link)
        return link.recv(1) == b"w"

    def run(self) -> None:
        if all(self.round() for _ in range(10_000)):
            sys.exit("the servers never come to rest")

    def is_asleep(self) -> bool:
        """Dispatch's workers take no turns, so this asks the kernel."""
        files = [f for p in self.processes for f in Path(f"/proc/{p.pid}/task").glob("*/stat")]
        with suppress(OSError):
            return all(file.read_text().rpartition(") ")[2][0] == "S" for file in files)
        return False

    def jump(self) -> None:
        """Lets each timer except `Beat` fire once, and waits for the end of that work."""
        self.order(b"j")
        quiet = 0
        for _ in range(1000):
            self.wait_until("the end of the periodic work", self.is_asleep)
            quiet = 0 if self.round() else quiet + 1
            if quiet == 3:
                return
        sys.exit("the periodic work never ends")

    def dump(self) -> list[Path]:
        """The files with the counts since the last dump."""
        self.order(b"d")
        self.dumps += 1
        return [self.folder / f"{process.pid}.{self.dumps}" for process in self.processes]
