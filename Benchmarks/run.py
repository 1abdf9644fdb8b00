#!/usr/bin/env python3
"""Compares the speed of Aviary, ZooKeeper, etcd and Consul, and measures the machine's limits.

Each system has three nodes on loopback, which are warmed up first. The load runs on the same
machine. The systems do the same work in turn (A-B-A-B), in several rounds. Figures are medians. The
ratios are more reliable than the figures.

The files of --json and --page are written after each section. A section that fails does not end the
run. With --only, the other sections in these files stay. Targets appear only in the output.
"""

import argparse
import contextlib
import functools
import json
import os
import platform
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import callers.section
import client_port
import delays.section
import documents
import fleet.section
import gradual_failures
import idle
import locks
import noise
import outages
import page
import results
import sustained
import tls
from bench import KEYS, Bench, column
from consul import BINARY as CONSUL_BINARY
from consul import Consul
from results import AVIARY, BARE, CONSUL, ETCD, ZOOKEEPER
from systems import AVIARY as AVIARY_BINARY
from systems import (
    JARS, RELEASE, ROOT, Aviary, Bare, BareQuorum, BareWithAnswers, Etcd, ZooKeeper, etcd_binary,
    load,
)
from waits import raise_descriptor_limit

sys.path.append(str(ROOT / "Tests/Integration"))
from harness.faults.networks import Network, why_no_networks


class Sections(Bench):
    """Each name in `FULL` is a method."""

    tls, fleet, idle = tls.section, fleet.section.section, idle.section
    delays = delays.section.section
    gradual = gradual_failures.section
    sustained = sustained.section
    locks = locks.section
    callers = callers.section.section

    def __init__(self, options, folder):
        super().__init__(options, folder)
        self.peaks = {}

    def protocol(self):
        client_port.section(self, self.zookeeper)

    def floor(self):
        """Measures the machine itself, before each section; not in the table."""
        if not (RELEASE / "Floor").exists():
            return {}
        seconds = "0.25"
        disk = subprocess.run(
            [RELEASE / "Floor", "disk", self.folder, seconds], capture_output=True, check=True
        )
        loopback = subprocess.run(
            [RELEASE / "Floor", "loopback", seconds], capture_output=True, check=True
        )
        return {"disk": json.loads(disk.stdout)["p50"], "loopback": json.loads(loopback.stdout)["p50"]}

    def begin(self):
        self.bare, self.aviary = self.start(Bare), self.start(Aviary)
        self.answers = self.start(BareWithAnswers)
        self.zookeeper, self.etcd = self.start(ZooKeeper), self.start(Etcd)
        self.consul = self.start(Consul)
        self.systems = [self.aviary, self.zookeeper, self.etcd, self.consul]
        # Puts the leader last. So all reads and a single client's writes go to a follower.
        for system in self.systems:
            system.servers = system.leader_last()
            load(
                system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS)
            )
        for system in self.systems:
            seconds = str(self.options.warm if system is self.zookeeper else 2)
            for work in (system.read(), system.write()):
                load(system.servers, work, "--seconds", seconds, "--keys", str(KEYS))

    def reads(self):
        """GET of one of 1,000 znodes from one node's memory, closed loop."""
        for connections in (64, 1, 128, 1000):
            systems = [self.bare, self.aviary]
            if connections == 64:
                systems += [self.zookeeper, self.etcd, self.consul, self.answers]
            found = self.alternate(
                {
                    system.name: lambda system=system: self.measure(
                        system, system.servers[:1], system.read(), connections,
                    )
                    for system in systems
                }
            )
            answers = found.pop(self.answers.name, None)
            rates = {name: [each["rate"] for each in runs] for name, runs in found.items()}
            what = f"GET, local, {connections:,} connection" + "s" * (connections > 1)
            if connections == 1:
                self.add(what, "/s", rates)
            elif connections != 64:
                half = round(self.peaks["GET"][AVIARY] / 2)
                self.add(what, "/s", rates, (None, ">=", half))
            else:
                self.peaks["GET"] = {name: statistics.median(each) for name, each in rates.items()}
                targets = [(ZOOKEEPER, ">=", 1.5)]
                self.add(what, "/s", rates, *targets, headline="local GET, which may be stale: no TLS; etcd through JSON")
                self.add_cpu(what, found, (BARE, "<=", 2))
                what += ", and the bare server sends Aviary's answer"
                same = {AVIARY: rates[AVIARY], BARE: [each["rate"] for each in answers]}
                self.add(what, "/s", same)
                self.add_cpu(what, {AVIARY: found[AVIARY], BARE: answers})

    def linearizable(self):
        """The default GET, at a follower and at the leader."""
        for place, role in ((0, "a follower"), (-1, "the leader")):
            found = self.alternate(
                {
                    system.name: lambda system=system, place=place: self.measure(
                        system, [system.servers[place]], system.read(linearizable=True), 64
                    )
                    for system in (self.aviary, self.etcd, self.consul)
                }
            )
            rates = {name: [each["rate"] for each in runs] for name, runs in found.items()}
            what = f"GET, linearizable, at {role}, 64 connections"
            headline = f"plain GET, linearizable, at {role}: no TLS; etcd through JSON"
            self.add(what, "/s", rates, (ETCD, ">=", 3), headline=headline)
            self.add_cpu(what, found)

    def writes(self):
        """Sets of one of 1,000 znodes, through all three nodes."""
        bare = self.start(BareQuorum)
        for connections in (64, 256, 1):
            found = self.alternate(
                {
                    BARE if system is bare else system.name: lambda system=system: self.measure(
                        system, system.servers, system.write(), connections
                    )
                    for system in [*self.systems, bare]
                },
                "p50" if connections == 1 else "rate",
            )
            rates = {name: [each["rate"] for each in runs] for name, runs in found.items()}
            if connections == 1:
                median = {name: [each["p50"] for each in runs] for name, runs in found.items()}
                targets = [(ZOOKEEPER, "<=", 0.9)]
                self.add("PUT, 1 connection, p50", "µs", median, *targets)
                self.add_cpu("PUT, 1 connection", found)
                continue
            what = f"PUT, {connections} connections"
            headline = "plain PUT: no TLS; etcd through JSON" if connections == 64 else None
            self.add(what, "/s", rates, (ZOOKEEPER, ">=", 2), headline=headline)
            self.add_cpu(what, found, (ZOOKEEPER, "<=", 0.5))
            if connections == 64:
                self.peaks["PUT"] = {name: statistics.median(each) for name, each in rates.items()}
        self.end(bare)

    def transactions(self):
        """Compares transactions of ten sets with single sets."""
        system = self.aviary
        found = self.alternate(
            {
                "many": lambda: self.measure(
                    system, system.servers, system.transaction(10), 64, "--keys", str(KEYS - 10)
                ),
                "single": lambda: self.measure(system, system.servers, system.write(), 64),
            }
        )
        single = statistics.median(each["rate"] for each in found["single"])
        factor = [10 * each["rate"] / single for each in found["many"]]
        what = "znodes set per second: transactions of 10 ÷ single PUTs"
        self.add(what, "×", {AVIARY: factor}, (None, ">=", 4))

    def latencies(self):
        """In an open loop, at half of the highest rate of the slower peer."""
        large = self.start_filled(self.options.znodes)
        for work in ("GET", "PUT"):
            peaks = self.peaks[work]
            rate = min(peaks[ZOOKEEPER], peaks[ETCD]) / 2

            def run(system, work=work, rate=rate):
                read = work == "GET"
                return self.measure(
                    system,
                    system.servers[:1] if read else system.servers,
                    system.read() if read else system.write(),
                    64, "--rate", str(rate),
                )

            def run_beside_snapshots(run=run):
                with large.writing_snapshots(large.servers[0]):
                    return run(large)

            runs = {system.name: lambda system=system: run(system) for system in self.systems}
            del runs[CONSUL]
            found = self.alternate(runs | {"snapshots": run_beside_snapshots}, "p99")
            for key in ("p99", "p99.9"):
                values = {name: [each[key] for each in rounds] for name, rounds in found.items()}
                beside = values.pop("snapshots")
                what = f"{work}, {rate:,.0f}/s, {key}"
                # A round has too few requests for a target on p99.9.
                targets = [(ZOOKEEPER, "<=", 1)] if key == "p99" else []
                self.add(what, "µs", values, *targets)
                what += f", while Aviary writes snapshots of {self.options.znodes:,} znodes"
                self.add(what, "µs", {AVIARY: beside})
        self.end(large)

    def documents(self):
        """Many values with one request, over one connection to a follower."""
        systems, changed = (self.aviary, self.etcd, self.consul), {}
        for count in (1_000, 10_000):
            for system in systems:
                documents.fill(system, count)
            for changes in (False, True):
                read = functools.partial(documents.read, count=count, changes=changes)
                runs = {system.name: functools.partial(read, system) for system in systems}
                found = column(self.alternate(runs, "ms"), "ms")
                what = f"{count:,} values in one read, " + ("after a change" if changes else "unchanged")
                targets = [(CONSUL, "<=", 0.33)] if count == 1_000 else []
                self.add(what, "ms", found, *targets)
            changed[count] = statistics.median(found[AVIARY])
        what = "time to read a changed document: 10,000 values ÷ 1,000"
        self.add(what, "×", {AVIARY: [changed[10_000] / changed[1_000]]}, (None, "<=", 12))

    def syncs(self):
        """How many syncs each node makes for 1,000 writes over one connection."""
        figures = {}
        for kind in (Aviary, ZooKeeper, Etcd):
            counts = Path(tempfile.mkdtemp(dir=self.folder))
            strace = ["strace", "-f", "--seccomp-bpf", "-qq", "-e", "trace=fsync,fdatasync"]
            system = self.start(kind, [*strace, "-o", f"{counts}/{{}}"])
            load(system.servers[:1], system.preload(), "--sequential", "--keys", "1")

            def counted(counts=counts):
                files = sorted(counts.iterdir())
                return [len(re.findall(r"sync\(\d+\) += 0|resumed>\) += 0", f.read_text())) for f in files]

            before = counted()
            found = load(
                system.servers[:1], system.write(), "--connections", "1", "--seconds",
                str(2 * self.options.seconds), "--warmup", "0",
            )
            time.sleep(0.5)  # until strace has written everything
            per_node = sorted(
                1000 * (after - b) / found["all"] for b, after in zip(before, counted())
            )
            figures[system.name] = per_node[-2:]
            self.end(system)
        # The two nodes with the most syncs are the quorum. Each needs a sync for each write.
        least = min(figures[AVIARY])
        self.add(
            "syncs of each node of a quorum for 1,000 writes, 1 connection", "", figures
        )
        if least < 1000:
            sys.exit(f"only {least} syncs for 1,000 writes: they were not on disk on a quorum")

    def million(self):
        """Memory, outage and start with many znodes."""
        count = self.options.znodes
        found = {}
        for kind in (Aviary, ZooKeeper):
            system = self.start(kind)
            load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
            load(system.servers, system.write(), "--seconds", "5", "--keys", str(KEYS))
            heap = system.live_heap if kind is ZooKeeper else system.resident
            if kind is Aviary:
                system.fill_windows()
                time.sleep(2)
            empty = [heap(index) for index in range(3)]
            system.create_many(count)
            # Write everything to the disk now, not during the next measurements.
            os.sync()
            time.sleep(2)
            full = [heap(index) for index in range(3)]
            found[system.name] = {
                "bytes": [(after - before) / count for before, after in zip(empty, full)],
                "fixed": [before / 2**20 for before in empty],
                "outage": [outages.after(outages.kill, system) for _ in self.slow_rounds()],
                "start": outages.starts(system, self.slow_rounds(), self.options.tail),
            }
            self.end(system)
        figures = {name: each["bytes"] for name, each in found.items()}
        what = f"memory for each of {count:,} znodes of 100 bytes"
        self.add(what, "bytes", figures, (None, "<=", 250), headline=what)
        figures = {name: each["fixed"] for name, each in found.items()}
        self.add("memory of a node before that, with 1,000 znodes", "MiB", figures)
        figures = {name: [1e3 * t for t in each["outage"]] for name, each in found.items()}
        what = f"time without writes after kill -9 of the leader, {count:,} znodes"
        self.add(what, "ms", figures, (None, "<=", 300))
        figures = {name: [1e3 * t for t, _ in each["start"]] for name, each in found.items()}
        size = f"{count:,} znodes and {self.options.tail:,} log records"
        what = f"time to start a follower with {size}"
        self.add(what, "ms", figures, (ZOOKEEPER, "<=", 0.3))
        figures = {name: [cpu / t for t, cpu in each["start"]] for name, each in found.items()}
        self.add("cores that this start uses: CPU time ÷ time", "×", figures, (None, ">=", 1.1))

    def failovers(self):
        """The time without writes after the leader has failed. Each server has its own network
        namespace, so that it can be cut off."""
        if reason := why_no_networks():
            return self.note(f"The rows about failures are missing: {reason}.")
        with contextlib.ExitStack() as stack:
            systems = []
            for kind in (Aviary, ZooKeeper, Etcd):
                network = Network()
                stack.callback(network.remove)
                for number in (1, 2, 3):
                    network.add(number)
                with network.at():
                    system = self.start(kind, network=network)
                    load(system.servers[:1], system.preload(), "--sequential", "--keys", "1")
                stack.callback(self.end, system)
                systems.append(system)
            for fault, name, limit in (
                (outages.kill, "is killed", 300), (outages.stop, "stops in order", 50),
                (outages.freeze, "freezes", 1000), (outages.cut, "is cut off", 1000),
            ):
                figures = {system.name: [] for system in systems}
                for system in systems:
                    with system.network.at():
                        for _ in self.slow_rounds():
                            figures[system.name].append(1e3 * outages.after(fault, system))
                what = f"time without writes when the leader {name}"
                headline = what if fault in (outages.kill, outages.freeze) else None
                self.add(what, "ms", figures, (None, "<=", limit), headline=headline)

    def loops(self):
        """GET with more HTTP loops. On a machine with few cores, only the CPU time tells how they
        would scale."""
        systems = {n: self.start(Aviary, settings=[f"http.loops={n}"]) for n in (1, 2, 4)}
        for system in systems.values():
            load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
        # In their first ten seconds, the members poll each other more often.
        time.sleep(10)
        found = self.alternate(
            {
                count: lambda system=system: self.measure(
                    system, system.servers[:1], system.read(), 256
                )
                for count, system in systems.items()
            }
        )
        self.end(*systems.values())
        for count, runs in found.items():
            what = f"GET, 256 connections, {count} HTTP loop" + "s" * (count > 1)
            self.add(what, "/s", {AVIARY: [each["rate"] for each in runs]})
            self.add_cpu(what, {AVIARY: runs})
        ratios = [many["cpu"] / one["cpu"] for many, one in zip(found[4], found[1])]
        what = "CPU for a GET: 4 HTTP loops ÷ 1 loop"
        self.add(what, "×", {AVIARY: ratios}, (None, "<=", 1.15))

    def growth(self):
        """Compares a large tree with a small one. Two more rows tell the causes apart: the large
        tree when only a few of its znodes are used, and a second small tree."""
        count = self.options.znodes
        large, small, twin = map(self.start_filled, (count, KEYS, KEYS))
        # In their first ten seconds, the members poll each other more often.
        time.sleep(10)
        rows = {
            f"{count:,} znodes": (large, count),
            f"{KEYS:,} of {count:,} znodes": (large, KEYS),
            f"another ensemble with {KEYS:,} znodes": (twin, KEYS),
        }
        for work in ("GET", "PUT"):

            def run(system, keys, is_read=work == "GET"):
                servers = system.servers[:1] if is_read else system.servers
                request = system.read() if is_read else system.write()
                return self.measure(system, servers, request, 64, "--keys", str(keys))

            found = self.alternate(
                {
                    name: functools.partial(run, *each)
                    for name, each in ({"small": (small, KEYS)} | rows).items()
                }
            )
            base = found.pop("small")
            for name, runs in found.items():
                ratios = [each["rate"] / other["rate"] for each, other in zip(runs, base)]
                targets = [(None, ">=", 0.9)] if rows[name] == (large, count) else []
                what = f"{work} speed: {name} ÷ {KEYS:,} znodes"
                self.add(what, "×", {AVIARY: ratios}, *targets)
        self.end(large, small, twin)

    def nodes(self):
        """Measures the leader's CPU time and the latency of writes, in larger ensembles.

        At a fixed rate over six connections, through all servers but the leader. The rate is low,
        because all servers share this machine's cores.
        """
        rate = 300
        for voters, observers in ((3, 0), (5, 0), (7, 0), (3, 4)):
            systems, leaders = {}, {}
            # In their first ten seconds, the members poll each other more often.
            settled = time.monotonic() + 11
            for kind in (Aviary,) if self.options.short else (Aviary, ZooKeeper):
                system = self.start(kind, voters=voters, observers=observers)
                systems[system.name] = system
                leaders[system.name] = leader = system.leader()
                system.servers = [s for i, s in enumerate(system.servers) if i != leader]
                load(system.servers[:1], system.preload(), "--sequential", "--keys", str(KEYS))
                seconds = str(self.options.warm if kind is ZooKeeper else 2)
                load(system.servers, system.write(), "--seconds", seconds, "--keys", str(KEYS))
            time.sleep(max(0, settled - time.monotonic()))

            def run(system):
                leader = leaders[system.name]
                before = system.cpu(leader)
                found = self.measure(
                    system, system.servers, system.write(), 6, "--rate", str(rate),
                )
                found["leader"] = (system.cpu(leader) - before) / max(1, found["all"])
                return found

            found = self.alternate(
                {name: lambda system=system: run(system) for name, system in systems.items()}, "p50"
            )
            self.end(*systems.values())
            size = f"{voters} voters" + (f" and {observers} observers" if observers else "")
            for what, unit, key, scale in (
                ("CPU of the leader for a write", "µs", "leader", 1e6),
                ("CPU of all nodes for a write", "µs", "cpu", 1e6),
                ("p50", "µs", "p50", 1),
            ):
                figures = {
                    name: [scale * each[key] for each in runs] for name, runs in found.items()
                }
                self.add(f"PUT, {rate:,}/s, {size}: {what}", unit, figures)

    def children(self):
        """Processor time for creating children of one parent, in the tree alone."""
        growth, slowest = [], []
        for _ in self.slow_rounds():
            told = subprocess.run(
                [RELEASE / "TreeBench"], capture_output=True, text=True, check=True
            ).stdout
            first, last = (
                int(re.search(rf"{which} 100,000 children: (\d+) ns", told).group(1))
                for which in ("first", "last")
            )
            growth.append(last / first)
            told = re.search(r"slowest create of a child: (\S+) seconds", told).group(1)
            slowest.append(1e3 * float(told))
        what = "time to create 1,000,000 children: last 100,000 ÷ first 100,000"
        self.add(what, "×", {AVIARY: growth}, (None, "<=", 2))
        what = "longest time to create one of these children"
        self.add(what, "ms", {AVIARY: slowest}, (None, "<=", 2))

    def waits(self):
        file = self.folder / "waits.json"
        options = ["--compare", "--json", file, f"--rounds={self.options.rounds}", "--seconds=1"]
        subprocess.run(
            [sys.executable, ROOT / "Benchmarks/waits.py", *options],
            stdout=subprocess.DEVNULL, check=True,
        )
        found = json.loads(file.read_text())
        what = "time from a write until all 10,000 reads that wait for it are answered"
        rounds = {AVIARY: found["wakeUp"]["rounds"], BARE: found["bareWakeUp"]["rounds"]}
        rounds[CONSUL] = found["consulRounds"]

        def figures(key):
            return {name: [1e3 * each[key] for each in runs] for name, runs in rounds.items()}

        self.add(what, "ms", figures("all"), (BARE, "<=", 1.2))
        self.add("CPU of the server for these answers", "ms", figures("cpu"))


QUICK = ("reads", "linearizable", "writes", "transactions", "latencies", "documents")
# These use the systems that `begin` starts.
SHARING = (*QUICK, "protocol")
FULL = (
    "delays", "tls", "sustained", "locks", "callers", "fleet", "idle", *SHARING, "failovers", "gradual",
    "million", "syncs", "waits", "children", "growth", "loops", "nodes",
)


def conditions(options):
    def version(binary):
        told = subprocess.check_output([binary, "--version"], text=True)
        return re.search(r"\d+\.\d+\S*", told)[0]

    processor = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = int(re.search(r"MemTotal:\s+(\d+)", Path("/proc/meminfo").read_text()).group(1))
    # Some sections run without ZooKeeper and Consul.
    versions = [f"Aviary {version(AVIARY_BINARY)}"]
    for jar in JARS.glob("zookeeper-[0-9]*.jar"):
        versions.append(f"ZooKeeper {jar.stem.partition('-')[2]}")
    versions.append(f"etcd {version(etcd_binary())}")
    if CONSUL_BINARY.exists():
        versions.append(f"Consul {version(CONSUL_BINARY)}")
    return (
        f"{os.cpu_count()} cores of {processor[1] if processor else platform.machine()}, "
        f"{memory / 2**20:.1f} GiB, Linux {platform.release()}; {', '.join(versions)}. "
        f"Options: `{'--short ' * options.short}"
        f"--rounds {options.rounds} --seconds {options.seconds:g} "
        f"--extra-rounds {options.extra_rounds} --repeat-for {options.repeat_for:g} "
        f"--warm {options.warm:g}`."
    )


def arguments():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--quick", action="store_true", help="only plain requests, in two short rounds")
    add("--short", action="store_true", help="fewer and shorter rounds; `nodes` without ZooKeeper")
    add("--only", nargs="+", choices=FULL, help="run only these sections")
    add("--seconds", type=float, default=5, help="the length of a round")
    add("--rounds", type=int, default=3)
    add("--extra-rounds", type=int, default=4, choices=(0, 2, 4), help="for rows that vary")
    add("--repeat-for", type=float, default=120, help="seconds after which a slow row ends")
    add("--warm", type=float, default=15, help="seconds of each load that warms ZooKeeper up")
    add("--znodes", type=int, default=1_000_000)
    add("--tail", type=int, default=100_000, help="log records after a snapshot")
    add("--subscribers", type=int, default=5000)
    add("--json", type=Path)
    add("--page", type=Path)
    given = parser.parse_args()
    if given.page and not given.json:
        parser.error("--page needs --json")
    if given.short:
        parser.set_defaults(seconds=1, extra_rounds=0, repeat_for=8)
    if given.quick:
        parser.set_defaults(seconds=1, rounds=2, warm=5)
    return parser.parse_args()


def measure(bench, name, section):
    """Fills `section`, and returns whether that has worked."""
    begin, steal = time.monotonic(), noise.Steal()
    bench.rows, bench.notes = section.rows, section.notes
    has_worked = False
    try:
        if name not in SHARING:
            bench.end()
        elif not bench.running:
            bench.begin()
        section.floor = bench.floor()
        getattr(bench, name)()
        has_worked = True
    except (Exception, SystemExit):
        traceback.print_exc()
    if name not in SHARING or not has_worked:
        bench.end()
    section.seconds, section.steal = time.monotonic() - begin, steal.share
    print(f"== {name}: {'done' if has_worked else 'FAILED'} after {section.seconds:.0f} s\n", flush=True)
    return has_worked


def save(sections, options):
    ordered = {name: sections[name] for name in FULL if name in sections}
    if options.json:
        results.write(ordered, options.json)
    if options.page:
        options.page.write_text(page.filled(options.page.read_text(), ordered))


def main():
    options = arguments()
    wanted = set(options.only or (QUICK if options.quick else FULL))
    if "latencies" in wanted:
        # Their rates follow from the highest speeds.
        wanted |= {"reads", "writes"}
    missing = [name for name in FULL if name in wanted]
    continues = options.only and options.json and options.json.exists()
    sections = results.read(options.json) if continues else {}
    about = conditions(options), time.strftime("%Y-%m-%d %H:%M:%S")
    print(about[0], flush=True)
    raise_descriptor_limit()
    bench = Sections(options, Path(tempfile.mkdtemp(prefix="aviary-bench-")))
    try:
        with contextlib.suppress(KeyboardInterrupt):
            for name in list(missing):
                if measure(bench, name, section := results.Section(*about)):
                    sections[name] = section
                    save(sections, options)
                    missing.remove(name)
    finally:
        bench.end()
        shutil.rmtree(bench.folder)
    print("Targets:", *sorted(bench.verdicts, key=lambda each: each.startswith("MISSED")), sep="\n")
    if missing:
        sys.exit(f"Sections are missing. Run the same command with: --only {' '.join(missing)}")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    main()
