"""What users call: the three libraries, the commands and the proxy. Each is at a follower."""

import http.client
import json
import os
import ssl
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

from bench import Bench, column
from cost.deployment import TOKEN
from results import AVIARY, ETCD, ZOOKEEPER
from secure import SecureAviary, certificates
from systems import AVIARY as AVIARY_BINARY
from systems import RELEASE, ROOT, Aviary, Etcd, ZooKeeper, free_ports, load, wait_until
from systems import http as ask

from . import data

HERE = Path(__file__).parent
# Does its work for a while, and returns the seconds for each time.
Job = Callable[[], float]


def compare(bench: Bench, what: str, jobs: Mapping[str, Job], target: float | None = None) -> None:
    """`target` is the peer's time ÷ Aviary's."""
    runs = {name: partial(lambda job: {"ms": 1e3 * job()}, job) for name, job in jobs.items()}
    peer = list(jobs)[-1]
    targets = [(peer, "<=", round(1 / target, 2))] if target else []
    bench.add(what, "ms", column(bench.alternate(runs, "ms"), "ms"), *targets)


def program(*words: object) -> Job:
    environment = os.environ | {"PYTHONPATH": str(ROOT / "clients/python")}
    return lambda: float(subprocess.check_output([*map(str, words)], env=environment))


def median_time(work: Callable[[], object], seconds: float) -> float:
    times: list[float] = []
    while sum(times) < seconds:
        start = time.perf_counter()
        work()
        times.append(time.perf_counter() - start)
    return statistics.median(times)


def until_printed(count: int, word: bytes, *command: object) -> Job:
    """The time until a command has written the word that often to a pipe."""

    def run() -> None:
        with subprocess.Popen([*map(str, command)], stdout=subprocess.PIPE, bufsize=0) as process:
            seen, tail = 0, b""
            while seen < count and process.stdout and (piece := process.stdout.read(1 << 20)):
                seen += (tail + piece).count(word)
                tail = piece[len(piece) - len(word) + 1 :]
            process.kill()
        if seen < count:
            sys.exit(f"{command} has printed only {seen} of {count} items")

    return partial(median_time, run, 0.5)


def libraries(bench: Bench, at: Mapping[str, str]) -> None:
    seconds = bench.options.seconds
    python = partial(program, sys.executable, HERE / "python_load.py")
    node = partial(program, "node", HERE / "node_load.mjs")
    for what, job, path, threads, target in (
        ("get", "get", "/small", 1, 1),
        ("get, 16 threads", "get", "/small", 16, 1),
        ("get of 1 MB", "get", "/text", 1, 1),
        ("set, 16 threads", "set", "/small", 16, 0.9),
    ):
        jobs = {
            name: python(library, at[name], job, path, threads, seconds)
            for name, library in ((AVIARY, "aviary"), (ZOOKEEPER, "kazoo"))
        }
        compare(bench, f"Python: {what}", jobs, target)
    for what, job, path, tasks, target in (
        ("get", "get", "/small", 1, 1.5),
        ("get of 1 MB", "get", "/bytes", 1, 2),
        ("set, 64 tasks", "set", "/small", 64, 1),
    ):
        jobs = {
            name: node(name.lower(), at[name], job, path, tasks, seconds) for name in (AVIARY, ETCD)
        }
        compare(bench, f"Node: {what}", jobs, target)
        swift = program(RELEASE / "SwiftLoad", at[AVIARY], job, path, tasks, seconds)
        compare(bench, f"Swift: {what}", {AVIARY: swift})


def commands(bench: Bench, at: Mapping[str, str], cursor: str, revision: str) -> None:
    def aviary(count: int, word: bytes, words: str) -> Job:
        return until_printed(count, word, AVIARY_BINARY, *words.split(), "-e", at[AVIARY])

    def etcdctl(count: int, word: bytes, words: str) -> Job:
        options = ["--command-timeout=60s", "--endpoints", at[ETCD]]
        return until_printed(count, word, "etcdctl", *options, *words.split())

    flat, nested = (data.FLAT_COUNT, b"item-"), (data.NESTED_COUNT, b"item-")
    watch = f"watch --prefix /flat/ --rev {revision}"
    for what, items, own, other, target in (
        ("`get`", (1, b"\n"), "get /small", "get /small", 1),
        ("`ls` of 100,000", flat, "ls /flat", "get --prefix /flat/ --keys-only", 2),
        ("`ls --values` of 100,000", flat, "ls --values /flat", "get --prefix /flat/", 1.5),
        ("`ls -l` of 100,000", flat, "ls -l /flat", "get --prefix /flat/", 1),
        ("`tree` of 19,000 in 950 folders", nested, "tree /nested", "get --prefix /nested/", 1),
        ("`events`, 100,000", flat, f"events /flat --since {cursor}", watch, 0.8),
    ):
        jobs = {AVIARY: aviary(*items, own), ETCD: etcdctl(*items, other)}
        compare(bench, f"command: {what}", jobs, target)
    words = ["aviary", at[AVIARY], "events", "/flat", 1, cursor, data.FLAT_COUNT]
    events = program(sys.executable, HERE / "python_load.py", *words)
    compare(bench, "Python: 100,000 events", {AVIARY: events, ETCD: etcdctl(*flat, watch)}, 0.8)


def with_wrk(bench: Bench, method: str, url: str, authorization: str | None) -> float:
    script = bench.folder / "one-request.lua"
    lines = [f'wrk.method = "{method}"', f'wrk.body = "{"x" * 100}"' if method == "PUT" else ""]
    lines += [f'wrk.headers.Authorization = "{authorization}"' if authorization else ""]
    lines += ["done = function(s) print(s.errors.status, s.requests, s.duration) end"]
    script.write_text("\n".join(lines))
    options = ["-t1", "-c64", f"-d{bench.options.seconds:.0f}s", f"-s{script}"]
    told = subprocess.check_output(["wrk", *options, f"{url}/v1/znodes/bench"])
    failures, count, microseconds = map(int, told.split()[-3:])
    if failures:
        sys.exit(f"{failures} requests to {url} have failed")
    return microseconds / 1e6 / count


def turns_of_a_lock(bench: Bench, url: str, authorization: str | None) -> float:
    scheme, _, address = url.partition("://")
    connection = http.client.HTTPConnection(address)
    if scheme == "https":
        context = ssl.create_default_context(cafile=certificates(bench.folder) / "ca.pem")
        connection = http.client.HTTPSConnection(address, context=context)
    headers = {"Authorization": authorization} if authorization else {}

    def token_of(method: str, target: str) -> str:
        connection.request(method, target, headers=headers)
        answer = connection.getresponse()
        body = answer.read()
        if answer.status >= 300:
            sys.exit(f"{method} {target}: {body!r}")
        return str(json.loads(body)["token"]) if body else ""

    def turn() -> None:
        token_of("DELETE", "/v1/locks/turn/" + token_of("POST", "/v1/locks/turn"))

    headers["Aviary-Session"] = token_of("POST", "/v1/sessions")
    return median_time(turn, bench.options.seconds)


def proxy(bench: Bench) -> None:
    node = "https://" + bench.start(SecureAviary).leader_last()[0]
    port = free_ports(1)[0]
    login = ["--cacert", str(certificates(bench.folder) / "ca.pem"), "--token", TOKEN]
    command = [str(AVIARY_BINARY), "proxy", "--port", str(port), "-e", node, *login]
    ways = {"through": (f"http://127.0.0.1:{port}", None), "direct": (node, f"Bearer {TOKEN}")}
    jobs: list[tuple[str, Callable[[str, str | None], float], float]] = [
        ("GET, 64 connections", partial(with_wrk, bench, "GET"), 0.35),
        ("PUT, 64 connections", partial(with_wrk, bench, "PUT"), 0.55),
        ("a turn of a lock", partial(turns_of_a_lock, bench), 0.6),
    ]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until("the proxy", lambda: ask("GET", f"http://127.0.0.1:{port}/readyz"))
            for what, job, target in jobs:
                runs = {
                    name: partial(lambda job, way: {"time": job(*way)}, job, way)
                    for name, way in ways.items()
                }
                times = column(bench.alternate(runs, "time"), "time")
                pairs = zip(times["direct"], times["through"], strict=True)
                figures = {AVIARY: [direct / through for direct, through in pairs]}
                bench.add(
                    f"the proxy's speed ÷ the node's: {what}", "×", figures, (None, ">=", target)
                )
        finally:
            process.kill()


def section(bench: Bench) -> None:
    aviary, zookeeper, etcd = bench.start(Aviary), bench.start(ZooKeeper), bench.start(Etcd)
    single, folders = data.values()
    data.fill_aviary(aviary, single)
    data.fill_etcd(etcd, single)
    data.fill_zookeeper(zookeeper, single)
    load(zookeeper.servers[:1], zookeeper.preload(), "--sequential", "--keys", "1000")
    for work in (zookeeper.read(), zookeeper.write()):
        load(zookeeper.servers, work, "--seconds", str(bench.options.warm), "--keys", "1000")
    at = {system.name: system.leader_last()[0] for system in (aviary, zookeeper, etcd)}
    libraries(bench, at)
    bench.end(zookeeper)
    commands(bench, at, data.fill_aviary(aviary, folders), data.fill_etcd(etcd, folders))
    bench.end()
    proxy(bench)
