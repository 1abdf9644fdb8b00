"""What a node costs at rest, and what one short command costs."""

import os
import re
import resource
import subprocess
import time
from contextlib import suppress
from functools import partial
from pathlib import Path

import systems
from bench import Bench, Round, column
from cost.deployment import GET_QUERY, TOKEN
from results import AVIARY
from secure import SecureAviary, certificates


def sleeps(system: systems.System) -> dict[Path, int]:
    """How often each thread has gone to sleep."""
    found = {}
    for pid in system.pids:
        for file in Path(f"/proc/{pid}/task").glob("*/status"):
            # The thread may have ended.
            with suppress(FileNotFoundError, ProcessLookupError):
                found[file] = int(re.findall(r"\nvoluntary_\w+:\s+(\d+)", file.read_text())[0])
    return found


def rest(secure: systems.System, plain: systems.System, seconds: float) -> Round:
    """For one node and one second."""
    slept, with_tls, without, begin = sleeps(secure), secure.cpu(), plain.cpu(), time.monotonic()
    time.sleep(seconds)
    with_tls, without = secure.cpu() - with_tls, plain.cpu() - without
    woken = sum(count - slept.get(thread, 0) for thread, count in sleeps(secure).items())
    share = 1 / secure.count / (time.monotonic() - begin)
    return {"cpu": with_tls * share, "ratio": with_tls / without, "wake-ups": woken * share}


def call(command: list[str], environment: dict[str, str], times: int = 10) -> Round:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    for _ in range(times):
        if systems.VALUE not in subprocess.check_output(command, env=environment, text=True):
            raise SystemExit(f"{command[0]} has not printed the value")
    return {"cpu": (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) / times}


def compare_commands(bench: Bench, url: str) -> None:
    authority = str(certificates(bench.folder) / "ca.pem")
    environment = {"AVIARY_ENDPOINTS": url, "AVIARY_TOKEN": TOKEN, "AVIARY_CACERT": authority}
    environment["PATH"] = os.environ["PATH"]
    curl = ["curl", "-fsS", "--cacert", authority, "--oauth2-bearer", TOKEN]
    commands = {
        AVIARY: [str(systems.AVIARY), "get", "/bench"],
        "curl": [*curl, f"{url}/v1/znodes/bench{GET_QUERY}"],
    }
    runs = {name: partial(call, command, environment) for name, command in commands.items()}
    cpu = column(bench.alternate(runs, "cpu"), "cpu", 1e3)
    ratios = [ours / other for ours, other in zip(cpu[AVIARY], cpu["curl"], strict=True)]
    bench.add("CPU of `aviary get` with TLS", "ms", {AVIARY: cpu[AVIARY]})
    bench.add("CPU of `aviary get` ÷ curl", "×", {AVIARY: ratios}, (None, "<=", 1.7))


def section(bench: Bench) -> None:
    secure, plain = bench.start(SecureAviary), bench.start(systems.Aviary)
    # In their first ten seconds, the members poll each other more often.
    time.sleep(11)
    run = partial(rest, secure, plain, 3 * bench.options.seconds)
    found = bench.alternate({AVIARY: run}, "ratio")
    what = "CPU of an idle node with TLS"
    bench.add(what, "% of a core", column(found, "cpu", 100), headline=what)
    bench.add(f"{what} ÷ without", "×", column(found, "ratio"), (None, "<=", 1.2))
    bench.add("wake-ups of this node", "/s", column(found, "wake-ups"), (None, "<=", 80))
    resident = [secure.resident(index) / 2**20 for index in range(secure.count)]
    bench.add("its resident memory", "MiB", {AVIARY: resident})
    compare_commands(bench, secure.urls[0])
