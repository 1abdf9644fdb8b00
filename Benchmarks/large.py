#!/usr/bin/env python3
"""Tries a very large tree on three nodes: memory, snapshots, failovers and a start.

    Benchmarks/large.py [--znodes N]

Each node needs a quarter of its memory for the tree, so ten million znodes need 10 GiB.
Then past.py measures how the cost of reading the past grows.
"""

import argparse
import json
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

import outages
import past
from systems import Aviary, http, load


def epoch(system):
    return json.loads(http("GET", f"{system.urls[0]}/v1/node"))["epoch"]


def measure(system, count):
    load(system.servers[:1], system.preload(), "--sequential", "--keys", "1000")
    first = epoch(system)
    began = time.monotonic()
    system.create_many(count)
    yield "time to create them, in transactions of 1,000", f"{time.monotonic() - began:.0f} s"
    time.sleep(3)
    yield "memory of a node", f"{max(map(system.resident, range(3))) / 2**20:,.0f} MiB"
    leader = system.leader()
    writer = outages.Writer(system, system.servers[leader - 1])
    began = time.monotonic()
    system.snapshot(leader)
    yield "time for a snapshot of the leader", f"{time.monotonic() - began:.1f} s"
    writer.end()
    gap = max(later - earlier for earlier, later in zip(writer.done, writer.done[1:]))
    yield "longest time without a write meanwhile", f"{1e3 * gap:,.0f} ms"
    yield "elections so far, without a failure", epoch(system) - first
    for fault, name in ((outages.kill, "is killed"), (outages.freeze, "freezes")):
        gap = outages.after(fault, system)
        yield f"time without writes when the leader {name}", f"{1e3 * gap:,.0f} ms"
    yield "time to start a follower", f"{outages.starts(system, 1, 100_000)[0][0]:.1f} s"


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--znodes", type=int, default=10_000_000)
    count = parser.parse_args().znodes
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    folder = Path(tempfile.mkdtemp(prefix="aviary-large-"))
    system = Aviary(folder)
    try:
        print(f"| {count:,} znodes of 100 bytes | |\n|---|---|")
        for what, figure in measure(system, count):
            print(f"| {what} | {figure} |", flush=True)
    finally:
        system.end()
        shutil.rmtree(folder)
    print()
    sys.exit(past.report(count=min(count, past.CHILDREN)))


if __name__ == "__main__":
    main()
