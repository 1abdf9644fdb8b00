"""Writes and locks with disks that flush in milliseconds, and 1 ms between the members."""

import os
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import locks
import tls
from bench import KEYS, Bench, Round, column
from results import AVIARY, ETCD, ZOOKEEPER
from secure import SecureAviary, SecureEtcd
from systems import ROOT, VALUE, Aviary, Etcd, ZooKeeper, load

from .disks import SlowDisks
from .wire import delayed

sys.path.append(str(ROOT / "Tests/Integration"))
from harness.faults.networks import Network, why_no_networks

Plain = Aviary | ZooKeeper | Etcd


def many_writers(bench: Bench, systems: Sequence[Plain]) -> None:
    measure = partial(bench.measure, seconds=bench.long_seconds)
    runs = {each.name: partial(measure, each, each.servers, each.write(), 16) for each in systems}
    rates = column(bench.alternate(runs), "rate")
    targets = (ETCD, ">=", 2.5), (ZOOKEEPER, ">=", 1.3)
    bench.add("flushes of 4 ms: 16 writers", "/s", rates, *targets)


def secure_writers(bench: Bench, aviary: SecureAviary, etcd: SecureEtcd) -> None:
    seconds = bench.long_seconds
    runs = {
        AVIARY: partial(tls.wrk, bench, aviary, "PUT", seconds),
        ETCD: partial(tls.grpc, bench, etcd, "PUT", seconds),
    }
    what = "flushes of 4 ms: the client's PUT"
    bench.add(what, "/s", column(bench.alternate(runs), "rate"))


def large_writes(bench: Bench, systems: Sequence[Plain], disks: SlowDisks) -> None:
    def run(system: Plain) -> Round:
        # The other systems share the disks.
        os.sync()
        earlier = disks.count_flushes()
        found = bench.measure(system, system.servers[:1], system.write(40 * VALUE), 1)
        return found | {"flushes": (disks.count_flushes() - earlier) / 3 / found["all"]}

    found = bench.alternate({each.name: partial(run, each) for each in systems}, "p50")
    what = "flushes of 4 ms: one writer of 4 KB"
    bench.add(f"{what}, p50", "ms", column(found, "p50", 1e-3))
    flushes = column(found, "flushes")
    bench.add(f"{what}, flushes of each disk for a write", "", flushes, (None, "<=", 1.2))


def one_writer(bench: Bench, systems: Sequence[Plain]) -> None:
    # A percentile needs more writes than a rate.
    measure = partial(bench.measure, seconds=2 * bench.options.seconds)
    runs = {
        each.name: partial(measure, each, each.servers[:1], each.write(), 1) for each in systems
    }
    found = bench.alternate(runs, "p50")
    what = "flushes of 8 ms: one writer"
    bench.add(f"{what}, p50", "ms", column(found, "p50", 1e-3))
    slowest = column(found, "p97", 1e-3)
    bench.add(f"{what}, p97", "ms", slowest, (ZOOKEEPER, "<=", 1.1))


def hand_overs(bench: Bench, aviary: SecureAviary, zookeeper: ZooKeeper) -> None:
    contests = locks.contests(bench, aviary, zookeeper)
    runs = {name: partial(run, 10, bench.options.seconds) for name, run in contests.items()}
    what = "flushes of 2 ms: hand-overs of a lock among 10 Python programs"
    rates = column(bench.alternate(runs), "rate")
    bench.add(what, "/s", rates, (ZOOKEEPER, ">=", 0.75))


def warm_up(bench: Bench, system: Plain) -> None:
    system.servers = system.leader_last()
    load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
    seconds = bench.options.warm if isinstance(system, ZooKeeper) else 2
    bench.measure(system, system.servers, system.write(), 16, seconds=seconds)


def section(bench: Bench) -> None:
    if os.geteuid() != 0 or not Path("/dev/fuse").exists() or why_no_networks():
        sys.exit("This section needs root, FUSE and network namespaces.")
    with ExitStack() as cleanup:
        disks = SlowDisks(bench.folder / "disks", cleanup)
        network = Network()
        cleanup.callback(network.remove)
        network.add(1)
        cleanup.enter_context(network.at(1))
        cleanup.callback(bench.end)

        zookeeper = bench.start(ZooKeeper, disks.prefix)
        plain: list[Plain] = [
            bench.start(Aviary, disks.prefix),
            zookeeper,
            bench.start(Etcd, disks.prefix),
        ]
        secure_aviary = bench.start(SecureAviary, prefix=disks.prefix)
        secure_etcd = bench.start(SecureEtcd, prefix=disks.prefix)
        for system in plain:
            warm_up(bench, system)
        locks.contests(bench, secure_aviary, zookeeper)[ZOOKEEPER](10, bench.options.warm)
        systems: list[Plain] = [*plain, secure_aviary, secure_etcd]
        servers = [each for system in systems for each in system.servers]
        servers += secure_etcd.grpc_servers.values()
        cleanup.enter_context(delayed(milliseconds=1, except_servers=servers))

        disks.set_flush_time(milliseconds=4)
        secure_writers(bench, secure_aviary, secure_etcd)
        bench.end(secure_etcd)
        many_writers(bench, plain)
        large_writes(bench, plain, disks)
        disks.set_flush_time(milliseconds=8)
        one_writer(bench, plain)
        disks.set_flush_time(milliseconds=2)
        hand_overs(bench, secure_aviary, zookeeper)
