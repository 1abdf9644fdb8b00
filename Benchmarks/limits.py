#!/usr/bin/env python3
"""Shows what limits Aviary's speed: how busy the cores are, and where the CPU time goes.

    Benchmarks/limits.py [--rounds N] [--seconds S]

Needs `perf` (Debian's linux-perf), and the permission to profile the kernel. Each figure is the
median of the rounds.
"""

import argparse
import os
import resource
import shutil
import statistics
import subprocess
import tempfile
import time
from collections import Counter
from pathlib import Path

from client_port import AviaryPort
from run import KEYS, number
from systems import AVIARY, Aviary, load

PLACES = ("kernel", "libraries", "Aviary")


def shares(profile):
    """The share of the samples in each of `PLACES`, and the share of the busiest thread."""
    fields = ["perf", "script", "-i", profile, "-F", "tid,ip,dso"]
    samples = subprocess.run(fields, capture_output=True, text=True, check=True).stdout.splitlines()
    places, threads = Counter(), Counter()
    for sample in samples:
        threads[sample.split()[0]] += 1
        is_own = f"({AVIARY.resolve()})" in sample
        places["kernel" if "[kernel" in sample else "Aviary" if is_own else "libraries"] += 1
    return [places[place] / len(samples) for place in PLACES], max(threads.values()) / len(samples)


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
    places, busiest = shares(profile)
    each = 1e6 / found["all"]
    return [
        found["rate"],
        100 * (nodes + generator) / seconds / os.cpu_count(),
        100 * busiest * nodes / seconds,
        *(share * nodes * each for share in places),
        generator * each,
    ]


def rows(system):
    """For each row: its title, the servers, the request and the number of connections."""
    one, every = system.servers[:1], system.servers
    if isinstance(system, AviaryPort):
        yield "setData, 1 connection", every, system.write(), 1
        return
    yield "GET, 64 connections", one, system.read(), 64
    yield "GET, linearizable", one, system.read(linearizable=True), 64
    for connections in (64, 256, 1):
        title = f"PUT, {connections} connection{'s' if connections > 1 else ''}"
        yield title, every, system.write(), connections
    yield "transactions of 10", every, system.transaction(10), 64


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seconds", default="3", help="the length of each measurement")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    titles = ["work", "/s", "all cores busy, %", "busiest thread, %"]
    titles += [f"{place}, µs" for place in (*PLACES, "load generator")]
    print("| " + " | ".join(titles) + " |\n|" + "---|" * len(titles))
    for kind in Aviary, AviaryPort:
        folder = Path(tempfile.mkdtemp(prefix="aviary-limits-"))
        system = kind(folder)
        try:
            system.servers = system.leader_last()
            load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
            load(system.servers, system.write(), "--seconds", "5", "--keys", str(KEYS))
            for title, servers, request, connections in rows(system):
                shape = ["--connections", str(connections), "--seconds", options.seconds]
                rounds = [
                    measure(system, servers, request, shape, folder / "profile")
                    for _ in range(options.rounds)
                ]
                cells = [number(statistics.median(column)) for column in zip(*rounds)]
                print("| " + " | ".join([title, *cells]) + " |", flush=True)
        finally:
            system.end()
            shutil.rmtree(folder)


if __name__ == "__main__":
    main()
