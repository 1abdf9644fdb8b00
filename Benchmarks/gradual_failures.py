"""The time without writes when a leader fails gradually, or at a bad moment.

Each round has a new ensemble, because a server becomes more patient after a failure.
"""

import base64
import itertools
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import NamedTuple

import outages
from bench import Bench
from systems import ROOT, VALUE, Aviary, Etcd, http, wait_until

sys.path.append(str(ROOT / "Tests/Integration"))
from harness.faults import gradual  # noqa: E402
from harness.faults.networks import Network, why_no_networks  # noqa: E402


class LoggingEtcd(Etcd):
    """Its log tells when it has won an election."""

    def configure(self) -> list[list[str | Path]]:
        return [[*command, "--log-level", "info"] for command in super().configure()]


class Trial:
    """One ensemble and its writers, which end with `stack`.

    Servers are named by their index. A server's place on the network is one more.
    """

    def __init__(self, system: Aviary | Etcd, stack: ExitStack) -> None:
        self.system = system
        self.leader: int = system.leader()
        self.followers = [index for index in range(system.count) if index != self.leader]
        self._stack = stack
        self._is_over = threading.Event()
        self._acknowledged_at: list[float] = []
        self._began = 0.0

    def start_writers(self) -> None:
        """The measured time begins here."""
        self._began = time.monotonic()
        writing = threading.Thread(target=self._write_steadily)
        writing.start()
        self._stack.callback(writing.join)
        self._stack.callback(self._is_over.set)

    def wait_for_writes(self) -> None:
        """Answers that were already on their way do not count."""
        later = time.monotonic() + 1
        wait_until("writes", lambda: max(self._acknowledged_at, default=0) > later)

    def longest_outage(self) -> float:
        moments = sorted([self._began, *self._acknowledged_at])
        return max(later - earlier for earlier, later in itertools.pairwise(moments))

    def delay_syncs(self, index: int, milliseconds: int) -> None:
        """With strace, because etcd does not use the C library."""
        # Lets the last syncs end, because Aviary does not vote during one.
        time.sleep(0.5)
        log = self.system.folder / "strace"
        calls = "fsync,fdatasync"
        command = ["strace", "-f", "-p", str(self.system.pids[index]), f"--trace={calls}"]
        command.append(f"--inject={calls}:delay_enter={milliseconds}ms")
        with log.open("w") as output:
            tracer = self._stack.enter_context(subprocess.Popen(command, stderr=output))
        self._stack.callback(tracer.kill)
        wait_until("strace", lambda: "attached" in log.read_text())

    def victories(self, index: int) -> int:
        line = "became leader" if isinstance(self.system, Etcd) else "leading in discovery"
        log: Path = self.system.folder / f"log-{index}"
        return log.read_text().count(line)

    def write(self, index: int, value: bytes, timeout: float = 60) -> None:
        url = f"http://{self.system.servers[index]}"
        if isinstance(self.system, Etcd):
            body = {"key": "0000", "value": base64.b64encode(value).decode()}
            http("POST", f"{url}/v3/kv/put", json.dumps(body).encode(), timeout)
        else:
            http("PUT", f"{url}/v1/znodes/bench", value, timeout)

    def _write_steadily(self) -> None:
        """No write waits for another, because etcd does not answer one that its leader has lost."""
        servers = itertools.cycle(self.followers[:2])
        with ThreadPoolExecutor(max_workers=50) as pool:
            while not self._is_over.wait(0.05):
                pool.submit(self._attempt_write, next(servers))

    def _attempt_write(self, index: int) -> None:
        with suppress(OSError):
            self.write(index, VALUE.encode(), timeout=2)
            self._acknowledged_at.append(time.monotonic())


def lose_packets(trial: Trial) -> None:
    trial.start_writers()
    trial.wait_for_writes()
    gradual.fail_network_card(trial.system.network, trial.leader + 1)


def kill_beside_dead_disk(trial: Trial) -> None:
    """Without writes, all have the same history, so Aviary elects the last follower."""
    trial.delay_syncs(trial.followers[-1], 600_000)
    trial.system.kill(trial.leader)
    trial.start_writers()


def kill_and_freeze_winner(trial: Trial) -> None:
    before = {index: trial.victories(index) for index in trial.followers}

    def winners() -> list[int]:
        return [index for index in before if trial.victories(index) > before[index]]

    if isinstance(trial.system, Aviary):
        # Otherwise its winner would be established before the signal comes.
        trial.delay_syncs(trial.followers[-1], 300)
    trial.system.kill(trial.leader)
    trial.start_writers()
    winner = wait_until("a winner", winners)[0]
    if isinstance(trial.system, Aviary):
        # It logs its victory before it listens, and a refused connection is easier to notice.
        time.sleep(0.1)
    outages.freeze(trial.system, winner)


def freeze_during_transfer(trial: Trial) -> None:
    system = trial.system
    joiner = trial.followers[-1]
    system.kill(joiner)
    for _ in range(100):
        trial.write(trial.leader, os.urandom(20_000))
    route = gradual.SlowRoute(system.network, trial.leader + 1, [joiner + 1], rate=200_000)
    trial.start_writers()
    system.start(joiner)
    wait_until("the transfer", lambda: route.passed_bytes() > 100_000)
    outages.freeze(system, trial.leader)


def pause_for_longer_and_longer(trial: Trial) -> None:
    trial.start_writers()
    trial.wait_for_writes()
    gradual.pause_for_longer_and_longer(trial.system.pids[trial.leader])


class Failure(NamedTuple):
    what: str
    members: int
    cause: Callable[[Trial], None]


FAILURES = (
    Failure("loses 30 % of its packets for 6 s, then all", 3, lose_packets),
    Failure("is killed, and the winner freezes", 5, kill_and_freeze_winner),
    Failure("is killed, and a follower has a dead disk", 5, kill_beside_dead_disk),
    Failure("freezes while a member joins", 5, freeze_during_transfer),
    Failure("pauses for longer and longer", 3, pause_for_longer_and_longer),
)


def one_round(bench: Bench, kind: type[Aviary | Etcd], failure: Failure) -> float:
    """Returns the longest time without a write, in seconds."""
    with ExitStack() as stack:
        network = Network()
        stack.callback(network.remove)
        for index in range(failure.members):
            network.add(index + 1)
        stack.enter_context(network.at())
        system = bench.start(kind, voters=failure.members, network=network)
        stack.callback(bench.end, system)
        for index in range(failure.members):
            system.wait_served(index)
        if isinstance(system, Aviary):
            wait_for_first_records(system)
        trial = Trial(system, stack)
        failure.cause(trial)
        trial.wait_for_writes()
        return trial.longest_outage()


def wait_for_first_records(system: Aviary) -> None:
    """Each member writes a record about itself. After that, only clients write."""

    def has_all(index: int) -> bool:
        token = (system.folder / f"data-{index}/admin-token").read_text().strip()
        url = f"{system.urls[index]}/v1/children/aviary/members"
        answer = json.loads(http("GET", url, Authorization=f"Bearer {token}"))
        return bool(len(answer["children"]) == system.count)

    wait_until("the members' records", lambda: all(map(has_all, range(system.count))))


def section(bench: Bench) -> None:
    if reason := why_no_networks():
        bench.note(f"The rows about gradual failures are missing: {reason}.")
        return
    for failure in FAILURES:
        figures = {
            kind.name: [1e3 * one_round(bench, kind, failure) for _ in bench.slow_rounds()]
            for kind in (Aviary, LoggingEtcd)
        }
        what = f"time without writes when the leader {failure.what} ({failure.members} members)"
        bench.add(what, "ms", figures, (None, "<=", 3500))
