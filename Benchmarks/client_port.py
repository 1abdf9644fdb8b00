#!/usr/bin/env python3
"""Compares Aviary with ZooKeeper, both through ZooKeeper's own protocol.

    Benchmarks/client_port.py [--rounds N] [--seconds S]

Each system has three nodes on loopback, and they do the same work in turn. Reads go to one
follower, and writes to all nodes. The ratio is Aviary ÷ ZooKeeper. Writes also go to the bare
quorum, which shows what the system calls alone cost.
"""

import argparse
import os
import shutil
import signal
import statistics
import sys
import tempfile
import time
from pathlib import Path

from run import KEYS, Bench, number
from systems import Aviary, BareQuorum, ZooKeeper, free_ports, load

# The number of connections, and of requests in progress on each.
SHAPES = {
    "1 connection": (1, 1),
    "64 connections": (64, 1),
    "1 connection, 100 pipelined": (1, 100),
    "16 connections, 32 pipelined": (16, 32),
}


class AviaryPort(Aviary):
    """Aviary, with the requests of `ZooKeeper`."""

    read, write, preload = ZooKeeper.read, ZooKeeper.write, ZooKeeper.preload

    def configure(self):
        commands = super().configure()
        ports = free_ports(self.count)
        self.servers = [f"127.0.0.1:{port}" for port in ports]
        settings = ["--client-port-address", "127.0.0.1", "--max-client-cnxns", 0]
        return [[*each, "--client-port", port, *settings] for each, port in zip(commands, ports)]


class BarePort(BareQuorum):
    protocol = "zookeeper"
    write = ZooKeeper.write


def print_row(title, unit, found):
    """`found` has the values of Aviary, of ZooKeeper, and perhaps of the bare quorum."""
    cells = [f"{number(statistics.median(v))} ({number(min(v))}–{number(max(v))})" for v in found]
    ratios = [f"{statistics.median(v) / statistics.median(found[1]):.2f}" for v in found]
    bare = [cells[2], ratios[2]] if len(found) > 2 else ["", ""]
    print("| " + " | ".join([title, unit, *cells[:2], ratios[0], *bare]) + " |", flush=True)


def compare(bench, systems, work, connections, depth):
    """The results of each system in all rounds."""

    def measure(system):
        servers, request = (
            (system.servers[:1], system.read()) if work == "getData" else (system.servers, system.write())
        )
        return bench.measure(system, servers, request, connections, "--depth", str(depth))

    return bench.alternate({s.name: lambda s=s: measure(s) for s in systems}).values()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seconds", type=float, default=2, help="the length of each measurement")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    folder = Path(tempfile.mkdtemp(prefix="aviary-bench-"))
    bench = Bench(options, folder)
    try:
        systems = [bench.start(AviaryPort), bench.start(ZooKeeper)]
        for system, seconds in zip(systems, (2, 15)):
            system.servers = system.leader_last()
            load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
            for request in system.read(), system.write():
                load(system.servers, request, "--seconds", str(seconds), "--keys", str(KEYS))
        print(
            f"{os.cpu_count()} cores; ZooKeeper 3.8.0; {time.strftime('%Y-%m-%d')}; "
            f"{options.rounds} rounds of {options.seconds:g} s.\n\n"
            "| work | | Aviary | ZooKeeper | ratio | bare quorum | its ratio |\n|" + "---|" * 7
        )
        bare = bench.start(BarePort)
        for work in "getData", "setData":
            for shape, (connections, depth) in SHAPES.items():
                compared = systems if work == "getData" else [*systems, bare]
                found = compare(bench, compared, work, connections, depth)
                print_row(f"{work}, {shape}", "/s", [[r["rate"] for r in runs] for runs in found])
                cpu = [[r["cpu"] * 1e6 for r in runs] for runs in found]
                print_row("CPU of the three nodes for a request", "µs", cpu)
        resident = [[system.resident(index) / 2**20 for index in range(3)] for system in systems]
        print_row("resident memory of a node at the end", "MiB", resident)
    finally:
        bench.end()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
