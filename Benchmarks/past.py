#!/usr/bin/env python3
"""Checks that reads of the past need at most 15 times the CPU for ten times the data.

    Benchmarks/past.py [--children N] [--binary PATH]

One node gets a folder with a tenth of the children, and another one a folder with all of them.
Each child is changed once, and then the folder is deleted. The exit status is 1 if a read has
grown too much. Benchmarks/large.py runs this measurement too.
"""

import argparse
import functools
import json
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from systems import AVIARY, VALUE, Aviary, http

CHILDREN = 300_000
MAX_GROWTH = 15
ROUNDS = 3


@dataclass
class Cost:
    """What a read costs the node: the median of the CPU time, and the largest growth of memory."""

    seconds: float
    memory_bytes: int


def peak_bytes(pid: int) -> int:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) << 10


def wait_until_idle(node: Aviary) -> None:
    """Waits for snapshots and the history, whose CPU time would count for the next read."""
    while True:
        before = node.cpu()
        time.sleep(0.5)
        if node.cpu() - before < 0.02:
            return


def cost(node: Aviary, read: Callable[[], object]) -> Cost:
    pid = node.pids[0]
    wait_until_idle(node)
    # This resets the peak of the resident memory.
    Path(f"/proc/{pid}/clear_refs").write_text("5")
    resident = peak_bytes(pid)
    seconds = []
    for _ in range(ROUNDS):
        before = node.cpu()
        read()
        seconds.append(node.cpu() - before)
    return Cost(statistics.median(seconds), max(0, peak_bytes(pid) - resident))


def write_children(node: Aviary, count: int, operation: str, text: str) -> None:
    for first in range(0, count, 1000):
        paths = (f"/big/{number:08}" for number in range(first, min(count, first + 1000)))
        node.transact([{"op": operation, "path": path, "text": text} for path in paths])


def costs(node: Aviary, count: int) -> Iterator[tuple[str, Cost]]:
    url = node.urls[0]
    http("PUT", f"{url}/v1/znodes/big", b"")
    write_children(node, count, "create", VALUE)
    zxid = json.loads(http("GET", f"{url}/v1/znodes/big"))["stat"]["pzxid"]
    # Each read names another millisecond of this pause, so that it cannot use an earlier search.
    pause = int(time.time() * 1000) + 1
    times = iter(range(pause, pause + 100))
    time.sleep(0.2)

    def command(*words: str, lines: int) -> None:
        ended = subprocess.run(
            [node.binary, *words, "--endpoints", url], capture_output=True, text=True
        )
        if ended.returncode or len(ended.stdout.splitlines()) != lines:
            sys.exit(f"{' '.join(words)} has failed: {ended.stderr}")

    def preview(kind: str, expected: int) -> None:
        body = json.dumps({"path": "/big", "to": zxid, "dryRun": True}).encode()
        json_type = {"Content-Type": "application/json"}
        counts = json.loads(http("POST", f"{url}/v1/rollbacks", body, 600, **json_type))["counts"]
        if counts[kind] != expected:
            sys.exit(f"the preview is wrong: {counts}")

    def read_at_time() -> None:
        http("GET", f"{url}/v1/znodes/big/00000000?at={next(times)}")

    def list_at_time() -> None:
        command("ls", "/big", "--at", str(next(times)), lines=count)

    export = functools.partial(command, "export", "/big", "--at", zxid, lines=count + 1)
    list_at_zxid = functools.partial(command, "ls", "/big", "--at", zxid, lines=count)
    write_children(node, count, "set", VALUE.upper())
    yield "preview of a rollback, all changed", cost(node, lambda: preview("change", count))
    yield "`export --at`, all changed", cost(node, export)
    yield "one znode at a time", cost(node, read_at_time)
    http("DELETE", f"{url}/v1/znodes/big?recursive&atomic=false", timeout=600)
    yield "preview of a rollback, all deleted", cost(node, lambda: preview("create", count + 1))
    yield "`ls --at` a zxid, all deleted", cost(node, list_at_zxid)
    yield "`ls --at` a time, all deleted", cost(node, list_at_time)


def measure(binary: Path, count: int) -> dict[str, Cost]:
    with tempfile.TemporaryDirectory(prefix="aviary-past-") as folder:
        node = Aviary(Path(folder), binary=binary, voters=1)
        try:
            return dict(costs(node, count))
        finally:
            node.end()


def report(binary: Path = AVIARY, count: int = CHILDREN) -> int:
    """Prints a table, and returns the exit status."""
    small = measure(binary, count // 10)
    large = measure(binary, count)
    print(f"| CPU and added memory of the node | {count // 10:,} znodes | {count:,} | growth |")
    print("|---|---|---|---|")
    growths = {what: large[what].seconds / small[what].seconds for what in small}
    for what, growth in growths.items():
        cells = " | ".join(
            f"{1e3 * each.seconds:,.0f} ms, {each.memory_bytes >> 20} MiB"
            for each in (small[what], large[what])
        )
        verdict = ", **too much**" if growth > MAX_GROWTH else ""
        print(f"| {what} | {cells} | {growth:.1f} times{verdict} |", flush=True)
    return int(max(growths.values()) > MAX_GROWTH)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--children", type=int, default=CHILDREN)
    parser.add_argument("--binary", type=Path, default=AVIARY)
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    return report(arguments.binary.resolve(), arguments.children)


if __name__ == "__main__":
    sys.exit(main())
