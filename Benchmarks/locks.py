"""Python programs take one lock in turn: Aviary's client with TLS, and kazoo on ZooKeeper."""

import multiprocessing
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial

from bench import Bench, Round, column
from cost.deployment import TOKEN
from secure import SecureAviary, certificates
from systems import ROOT, System, ZooKeeper, wait_until

Locker = Callable[[str], AbstractContextManager[object]]


def aviary_locker(bench: Bench, servers: list[str]) -> Locker:
    sys.path.insert(0, str(ROOT / "clients/python"))
    from aviary import Aviary

    nodes = [f"https://{server}" for server in servers]
    locker: Locker = Aviary(nodes, token=TOKEN, cacert=certificates(bench.folder) / "ca.pem").lock
    return locker


def kazoo_locker(servers: list[str]) -> Locker:
    from kazoo.client import KazooClient  # type: ignore[import-not-found]

    client = KazooClient(servers[0])
    client.start()
    locker: Locker = client.Lock
    return locker


def contend(system: System, connect: Callable[[], Locker], programs: int, seconds: float) -> Round:
    # The entries of an earlier round stay until their sessions expire.
    path = f"/lock-{time.monotonic_ns()}"
    context = multiprocessing.get_context("fork")
    turns = context.RawArray("q", programs)

    def take_turns(number: int) -> None:
        lock = connect()
        while True:
            with lock(path):
                turns[number] += 1

    processes = [context.Process(target=take_turns, args=(each,)) for each in range(programs)]
    for process in processes:
        process.start()
    try:
        wait_until("the first turns", lambda: min(turns) >= 3)
        earlier_turns = sum(turns)
        earlier_cpu = system.cpu()
        time.sleep(seconds)
        count = sum(turns) - earlier_turns
        if not all(process.is_alive() for process in processes):
            sys.exit("a program has lost its lock")
        return {"rate": count / seconds, "cpu": (system.cpu() - earlier_cpu) / count}
    finally:
        for process in processes:
            process.kill()
            process.join()


def contests(
    bench: Bench, aviary: SecureAviary, zookeeper: ZooKeeper
) -> dict[str, Callable[[int, float], Round]]:
    """For each system, a round with a number of programs and of seconds."""
    return {
        aviary.name: partial(contend, aviary, partial(aviary_locker, bench, aviary.leader_last())),
        zookeeper.name: partial(contend, zookeeper, partial(kazoo_locker, zookeeper.leader_last())),
    }


def section(bench: Bench) -> None:
    rounds = contests(bench, bench.start(SecureAviary), bench.start(ZooKeeper))
    rounds[ZooKeeper.name](10, bench.options.warm)
    for programs, what in (1, "a free lock, taken and released"), (10, "hand-overs, 10 programs"):
        seconds = bench.options.seconds
        found = bench.alternate(
            {name: partial(run, programs, seconds) for name, run in rounds.items()}
        )
        bench.add(what, "/s", column(found, "rate"))
        bench.add(f"{what}: CPU of the nodes for each", "ms", column(found, "cpu", 1e3))
