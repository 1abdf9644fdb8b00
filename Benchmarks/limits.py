#!/usr/bin/env python3
"""Shows what limits Aviary's speed, in two tables.

  cpu         how busy the cores are, and where the CPU time of a request goes
  snapshots   whether the cores or the disk delay the writes while a snapshot is written

    Benchmarks/limits.py [--only TABLE] [--rounds N] [--seconds S]

Needs `perf` (Debian's linux-perf), and the permission to profile the kernel. Each figure is the
median of the rounds.
"""

import argparse
import contextlib
import multiprocessing
import os
import resource
import statistics
import subprocess
import tempfile
import time
from collections import Counter
from pathlib import Path

from client_port import AviaryPort
from bench import KEYS
from results import number
from systems import AVIARY, Aviary, ZooKeeper, load

PLACES = ("kernel", "libraries", "Aviary")
PERCENTILES = ("p50", "p99")


def shares(profile):
    """The share of the samples in each of `PLACES`, in the busiest thread, and in the most
    expensive function of the executable."""
    fields = ["perf", "script", "-i", profile, "-F", "tid,ip,sym,dso"]
    samples = subprocess.run(fields, capture_output=True, text=True, check=True).stdout.splitlines()
    places, threads, functions = Counter(), Counter(), Counter()
    for sample in samples:
        thread, _, function = sample.split(maxsplit=2)
        threads[thread] += 1
        is_own = f"({AVIARY.resolve()})" in sample
        places["kernel" if "[kernel" in sample else "Aviary" if is_own else "libraries"] += 1
        functions[function] += is_own
    counts = [*(places[place] for place in PLACES), max(threads.values()), max(functions.values())]
    return [count / len(samples) for count in counts]


def measure(system, servers, request, options, profile):
    """Returns the cells of a row."""

    def clocks():
        return system.cpu(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]), time.monotonic()

    pids = ",".join(map(str, system.pids))
    with subprocess.Popen(["perf", "record", "-q", "-F", "999", "-o", profile, "-p", pids]) as perf:
        time.sleep(0.5)
        before = clocks()
        found = load(servers, request, "--keys", str(KEYS - 10), *options)
        nodes, generator, seconds = (now - then for now, then in zip(clocks(), before))
        perf.terminate()
    *places, busiest, function = shares(profile)
    each = 1e6 / found["all"]
    return [
        found["rate"],
        100 * (nodes + generator) / seconds / os.cpu_count(),
        100 * busiest * nodes / seconds,
        *(share * nodes * each for share in places),
        generator * each,
        function * nodes * each,
    ]


def rows(system):
    """For each row: its title, the servers, the request and the number of connections."""
    one, every = system.servers[:1], system.servers
    if isinstance(system, AviaryPort):
        yield "setData, 1 connection", every, system.write(), 1
        yield "setData, 64 connections", every, system.write(), 64
        return
    yield "GET, 64 connections", one, system.read(), 64
    yield "GET, linearizable", one, system.read(linearizable=True), 64
    for connections in (64, 256, 1):
        title = f"PUT, {connections} connection{'s' if connections > 1 else ''}"
        yield title, every, system.write(), connections
    yield "transactions of 10", every, system.transaction(10), 64


def print_head(titles):
    print("\n| " + " | ".join(titles) + " |\n|" + "---|" * len(titles))


def print_row(title, rounds):
    cells = [number(statistics.median(column)) for column in zip(*rounds)]
    print("| " + " | ".join([title, *cells]) + " |", flush=True)


@contextlib.contextmanager
def warmed_up(kind):
    """Three nodes with `KEYS` znodes. The leader is the last of the servers."""
    with tempfile.TemporaryDirectory(prefix="aviary-limits-") as folder:
        system = kind(Path(folder))
        try:
            system.servers = system.leader_last()
            load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
            load(system.servers, system.write(), "--seconds", "15", "--keys", str(KEYS))
            yield system
        finally:
            system.end()


def cpu(options):
    parts = (*PLACES, "load generator", "Aviary's largest function")
    print_head(
        ["work", "/s", "all cores busy, %", "busiest thread, %", *(f"{p}, µs" for p in parts)]
    )
    for kind in Aviary, AviaryPort:
        with warmed_up(kind) as system:
            for title, servers, request, connections in rows(system):
                shape = ["--connections", str(connections), "--seconds", options.seconds]
                profile = system.folder / "profile"
                rounds = range(options.rounds)
                print_row(title, [measure(system, servers, request, shape, profile) for _ in rounds])


@contextlib.contextmanager
def running(function, *arguments):
    """Runs a function in another process, and ends this process afterwards."""
    process = multiprocessing.Process(target=function, args=arguments, daemon=True)
    process.start()
    try:
        yield
    finally:
        process.kill()
        process.join()
        # The work that the process has left to the disk must not delay the next measurement.
        os.sync()


def keep_core_busy():
    while True:
        pass


def keep_disk_busy(folder, size, seconds, removes):
    """Writes files of this size, each in this time. Syncs as often as `SnapshotWriter` does."""
    piece = os.urandom(2 << 20)
    due = time.monotonic()
    while True:
        with tempfile.NamedTemporaryFile(dir=folder, buffering=0, delete=removes) as file:
            for _ in range(size // len(piece)):
                file.write(piece)
                os.fdatasync(file)
                due += seconds * len(piece) / size
                time.sleep(max(0, due - time.monotonic()))


def snapshots(options):
    """Writes at a fixed rate. Both systems get the same disturbances."""
    with warmed_up(Aviary) as aviary, warmed_up(ZooKeeper) as zookeeper:
        aviary.create_many(1_000_000)
        # An automatic snapshot may still be under way.
        with aviary.writing_snapshots(aviary.servers[0]):
            time.sleep(10)
        aviary.transact([{"op": "set", "path": "/bench", "text": "new"}])
        os.sync()
        begin = time.monotonic()
        aviary.snapshot()
        seconds = time.monotonic() - begin
        size = max(each.stat().st_size for each in aviary.folder.glob("data-0/*/snapshot.*"))
        files = (keep_disk_busy, aviary.folder, size, seconds)
        # Removed files keep the disk busy for some time. So the rows that remove files come last.
        others = {
            "nothing": contextlib.nullcontext(),
            "a process keeps one core busy": running(keep_core_busy),
            f"a process writes a file of {size / 1e6:.0f} MB every {seconds:.1f} s": (
                running(*files, False)
            ),
            "the same, and it removes each file": running(*files, True),
            "an Aviary node writes snapshots": aviary.writing_snapshots(aviary.servers[0]),
        }
        shape = ["--connections", "64", "--rate", str(options.rate), "--seconds", options.seconds]

        def one_round():
            results = [
                load(system.servers, system.write(), *shape, "--keys", str(KEYS))
                for system in (aviary, zookeeper)
            ]
            return [each[key] for key in PERCENTILES for each in results]

        found = {}
        for title, other in others.items():
            with other:
                found[title] = [one_round() for _ in range(options.rounds)]
    titles = [f"{key}, {kind.name}, µs" for key in PERCENTILES for kind in (Aviary, ZooKeeper)]
    print_head([f"during {options.rate:,} writes a second", *titles])
    for title, rounds in found.items():
        print_row(title, rounds)
        print_row("… in the worst round", [[max(column) for column in zip(*rounds)]])


def main():
    tables = {"cpu": cpu, "snapshots": snapshots}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", choices=tables, help="measure only this table")
    parser.add_argument("--seconds", default="3", help="the length of each measurement")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--rate", type=int, default=1000, help="writes a second, for snapshots")
    options = parser.parse_args()
    for name in [options.only] if options.only else tables:
        tables[name](options)


if __name__ == "__main__":
    main()
