"""Repeats one call of Aviary's Python client or of kazoo, and prints the seconds for each.

    python_load.py aviary|kazoo ADDRESS JOB PATH THREADS SECONDS

For the job `events`, SECONDS is replaced by the cursor and the number of events.
"""

import itertools
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

VALUE = b"x" * 100


def connect(library: str, address: str) -> Any:
    if library == "aviary":
        from aviary import Aviary

        return Aviary(address)
    from kazoo.client import KazooClient  # type: ignore[import-not-found]

    client = KazooClient(address)
    client.start()
    return client


def seconds_for_each(call: Callable[[], object], threads: int, seconds: float) -> float:
    start = time.perf_counter()

    def repeat(_: int) -> int:
        count = 0
        while time.perf_counter() < start + seconds:
            call()
            count += 1
        return count

    with ThreadPoolExecutor(threads) as pool:
        count = sum(pool.map(repeat, range(threads)))
    return (time.perf_counter() - start) / count


def main(library: str, address: str, job: str, path: str, threads: str, *rest: str) -> float:
    client = connect(library, address)
    if job == "events":
        start = time.perf_counter()
        for _ in itertools.islice(client.events(path, since=rest[0]), int(rest[1])):
            pass
        return time.perf_counter() - start
    call = {"get": lambda: client.get(path), "set": lambda: client.set(path, VALUE)}[job]
    seconds_for_each(call, int(threads), 0.2)
    return seconds_for_each(call, int(threads), float(rest[0]))


if __name__ == "__main__":
    print(main(*sys.argv[1:]))
