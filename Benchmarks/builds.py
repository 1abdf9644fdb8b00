#!/usr/bin/env python3
"""Compares the speed of two builds of Aviary, for example before and after a change.

    Benchmarks/builds.py EARLIER_BINARY [--starts N] [--rounds N] [--seconds S]

Both builds run at the same time, each with three nodes, and do the same work in turn. The ratio is
later build ÷ earlier build, for the requests per second and for the CPU time that the three nodes
use for one request. On a machine with other work, the CPU time varies much less. Two processes of
the same program can differ by 10 %, depending on where their memory is. So both builds are started
several times. The table has the median of all rounds, and the median of each start.

The later build counts as slower if it is worse after three quarters of the starts, and by more than
5 % in all. Three more starts must confirm this. The exit status is then 1, as after failed requests.
"""

import argparse
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

import noise
from systems import AVIARY, Aviary, load

KEYS = ["--keys", "1000"]
CONNECTIONS = {"GET": (64, 1), "GET, linearizable": (64,), "PUT": (64, 1)}


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("earlier", type=Path)
    parser.add_argument("--starts", type=int, default=5)
    parser.add_argument("--rounds", type=int, default=5, help="after each start")
    parser.add_argument("--seconds", default="0.4")
    options = parser.parse_args()
    found, steal, is_slower = {}, noise.Steal(), False
    binaries = [options.earlier.resolve(), AVIARY]
    for number in range(options.starts + 3):
        if number >= options.starts and "**slower**" not in map(judge, found.values()):
            break
        compare(binaries, number, options, found)
    print("| work | earlier | later | ratio | of each start | CPU: earlier | later | ratio | |")
    print("|" + "---|" * 9)
    for (work, connections), starts in found.items():
        rounds = [each for start in starts for each in start]
        rates, cpu = ([[build[i] for build in each] for each in rounds] for i in (0, 1))
        ratios = ", ".join(f"{ratio([[b[0] for b in each] for each in s]):.2f}" for s in starts)
        what = f"{work}, {connections} connection{'s' if connections > 1 else ''}"
        verdict = judge(starts)
        is_slower |= verdict == "**slower**"
        print(
            f"| {what} | {median(rates, 0):,.0f}/s | {median(rates, 1):,.0f}/s "
            f"| {ratio(rates):.2f} | {ratios} "
            f"| {median(cpu, 0) * 1e6:.1f} µs | {median(cpu, 1) * 1e6:.1f} µs | {ratio(cpu):.2f} "
            f"| {verdict} |"
        )
    print(f"\nThe host took {100 * steal.share:.1f} % of the CPU time away.")
    sys.exit(1 if is_slower else 0)


def judge(starts):
    """Compares the time and the CPU time for a request."""
    costs = (
        [1 / ratio([[build[0] for build in each] for each in start]) for start in starts],
        [ratio([[build[1] for build in each] for each in start]) for start in starts],
    )
    if any(is_clearly_above_one(cost) for cost in costs):
        return "**slower**"
    if any(is_clearly_above_one([1 / each for each in cost]) for cost in costs):
        return "faster"
    return "no clear change"


def is_clearly_above_one(ratios):
    above = sum(each > 1 for each in ratios)
    return above >= 0.75 * len(ratios) and statistics.median(ratios) > 1.05


def median(rounds, build):
    return statistics.median(each[build] for each in rounds)


def ratio(rounds):
    return statistics.median(later / earlier for earlier, later in rounds)


def compare(binaries, number, options, found):
    """Adds the results (earlier, later) of each round to `found`."""
    folder = Path(tempfile.mkdtemp(prefix="aviary-builds-"))
    builds = {}
    try:
        # The order alternates, because the first of two may get a faster machine.
        for binary in binaries if number % 2 else binaries[::-1]:
            place = folder / str(len(builds))
            place.mkdir()
            builds[binary] = Aviary(place, binary=binary)
        for build in builds.values():
            build.servers = build.leader_last()
            load(build.servers[:1], build.preload(), "--sequential", *KEYS)
            load(build.servers, build.write(), "--seconds", "1", *KEYS)
            load(build.servers, build.read(), "--seconds", "0.5", *KEYS)
        for work, all_connections in CONNECTIONS.items():
            for connections in all_connections:
                rounds = []
                for turn in range(options.rounds):
                    order = binaries if turn % 2 else binaries[::-1]
                    results = {
                        each: measure(builds[each], work, connections, options) for each in order
                    }
                    rounds.append([results[each] for each in binaries])
                found.setdefault((work, connections), []).append(rounds)
    finally:
        for build in builds.values():
            build.end()
        shutil.rmtree(folder)


def measure(build, work, connections, options):
    """Returns the requests per second, and the CPU seconds of the nodes for one request."""
    request = build.write() if work == "PUT" else build.read(linearizable="lin" in work)
    servers = build.servers if work == "PUT" else build.servers[:1]
    settings = ["--connections", str(connections), "--seconds", options.seconds, "--warmup", "0.1"]
    before = build.cpu()
    found = load(servers, request, *settings, *KEYS)
    if found["failures"]:
        sys.exit(f"{build.binary}: {found['failures']} requests of {work} have failed")
    return found["rate"], (build.cpu() - before) / max(1, found["all"])


if __name__ == "__main__":
    main()
