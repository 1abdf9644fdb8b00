"""Compares Aviary with ZooKeeper and the bare quorum, all through ZooKeeper's own protocol."""

from functools import partial
from typing import Any

from bench import KEYS, Bench, column
from results import AVIARY, BARE, ZOOKEEPER
from systems import Aviary, BareQuorum, ZooKeeper, free_ports, load

# The number of connections, and of requests in progress on each.
SHAPES = {
    "1 connection": (1, 1),
    "64 connections": (64, 1),
    "1 connection, 100 pipelined": (1, 100),
    "16 connections, 32 pipelined": (16, 32),
}


class AviaryPort(Aviary):
    def configure(self) -> list[list[Any]]:
        commands = super().configure()
        ports = free_ports(self.count)
        self.servers = [f"127.0.0.1:{port}" for port in ports]
        settings = ["--client-port-address", "127.0.0.1", "--max-client-cnxns", 0, "--client-port"]
        return [[*each, *settings, port] for each, port in zip(commands, ports, strict=True)]


class BarePort(BareQuorum):
    protocol = "zookeeper"


def section(bench: Bench, zookeeper: ZooKeeper) -> None:
    """`zookeeper` is warm, has the keys, and its leader is the last of its servers."""
    aviary, bare = bench.start(AviaryPort), bench.start(BarePort)
    aviary.create_keys(KEYS)
    aviary.servers = aviary.leader_last()
    both: dict[str, Any] = {AVIARY: aviary, ZOOKEEPER: zookeeper}
    for work, request, nodes, systems in (
        ("getData", zookeeper.read(), 1, both),
        ("setData", zookeeper.write(), 3, both | {BARE: bare}),
    ):
        load(aviary.servers, request, "--seconds", "2", "--keys", str(KEYS))
        for shape, (connections, depth) in SHAPES.items():
            how = request, connections, "--depth", str(depth)
            runs = {
                n: partial(bench.measure, s, s.servers[:nodes], *how) for n, s in systems.items()
            }
            found = bench.alternate(runs)
            headline = f"{work} in ZooKeeper's protocol" if connections == 64 else None
            bench.add(f"{work}, {shape}", "/s", column(found, "rate"), headline=headline)
            bench.add_cpu(f"{work}, {shape}", found, (ZOOKEEPER, "<=", 0.5))
    resident = {name: [each.resident(i) / 2**20 for i in range(3)] for name, each in both.items()}
    bench.add("resident memory of a node at the end", "MiB", resident, (ZOOKEEPER, "<=", 0.5))
    bench.end(aviary, bare)
