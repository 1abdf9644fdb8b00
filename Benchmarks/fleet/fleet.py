"""Three nodes with generated subscribers and sessions, and a few real holders of locks."""

import json
import os
import secrets
import ssl
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import httpx
from bench import Bench
from cost.deployment import CLIENT_FIELDS, HOST, TOKEN, document
from secure import SecureAviary, certificates
from systems import AVIARY, ROOT

VALUES = 1000
SESSION_TIMEOUT = 20
PYTHON_HOLDER = """
import sys, aviary
with aviary.Aviary() as client, client.lock(sys.argv[1]) as lock:
    print("held", flush=True)
    lock.lost.wait()
"""


def build_generator(folder: Path) -> Path:
    program = folder / "Fleet"
    sources = sorted((ROOT / "Benchmarks/programs/Fleet").glob("*.c"))
    if not program.exists():
        options = ["-O2", "-Wall", "-D_GNU_SOURCE", "-lnettle", "-lm"]
        subprocess.run(["cc", *sources, *options, "-o", program], check=True)
    return program


def until(condition: Callable[[], object], seconds: float = 60) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        with suppress(httpx.HTTPError):
            if condition():
                return
        time.sleep(0.1)
    raise TimeoutError(f"the fleet has not got there in {seconds} s")


def cpu_of(process: subprocess.Popen[str]) -> float:
    return time.clock_gettime(~process.pid << 3 | 2)


class Fleet:
    """All processes end with `stack`."""

    def __init__(self, bench: Bench, stack: ExitStack, connections: int) -> None:
        self._stack = stack
        self._ca = certificates(bench.folder) / "ca.pem"
        self.tls = ssl.create_default_context(cafile=self._ca)
        self.tls.set_ecdh_curve("X25519")
        self.nodes = bench.start(SecureAviary, f"http.connections.max={connections}")
        stack.callback(bench.end, self.nodes)
        self._http = stack.enter_context(
            httpx.Client(
                verify=self.tls,
                headers={"Authorization": CLIENT_FIELDS["Authorization"]},
                limits=httpx.Limits(keepalive_expiry=60),
                trust_env=False,
            )
        )
        self.ask("PUT", "/v1/documents/fleet", json=document(VALUES))
        fields = f"Host: {HOST}\r\nAccept-Encoding: gzip\r\n"
        fields += "".join(f"{n}: {CLIENT_FIELDS[n]}\r\n" for n in ("User-Agent", "Authorization"))
        self.ports = [int(each.partition(":")[2]) for each in self.nodes.servers]
        command = [build_generator(bench.folder), fields, *self.ports]
        # The first one has the sessions, so that the subscribers cannot delay them there.
        self._generators = [self.spawn(*command) for _ in range(4)]
        self._holders: list[subprocess.Popen[str]] = []
        self.subscribers = 0

    def spawn(self, *command: object, first_node: int = 0) -> subprocess.Popen[str]:
        urls = self.nodes.urls
        variables = {
            "AVIARY_ENDPOINTS": ",".join(urls[first_node:] + urls[:first_node]),
            "AVIARY_TOKEN": TOKEN,
            "AVIARY_CACERT": str(self._ca),
            "NODE_EXTRA_CA_CERTS": str(self._ca),
            "PYTHONPATH": str(ROOT / "clients/python"),
        }
        process = subprocess.Popen(
            list(map(str, command)),
            env=os.environ | variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            bufsize=1,
        )
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        return process

    def ask(self, method: str, target: str, **options: Any) -> httpx.Response:
        """Repeats a request until a node serves it."""
        answers: list[httpx.Response] = []

        def attempt() -> bool:
            url = self.nodes.urls[secrets.choice(self.nodes.alive())] + target
            answers.append(self._http.request(method, url, **options).raise_for_status())
            return True

        until(attempt)
        return answers[0]

    def hold(self, sessions: int) -> None:
        for node in range(3):
            command = [AVIARY, "lock", f"/locks/{node}", "--", "sh", "-c", "echo held; exec cat"]
            python = [sys.executable, "-c", PYTHON_HOLDER, f"/locks/python-{node}"]
            self._holders += [self.spawn(*each, first_node=node) for each in (command, python)]
        if any(line_of(each) != "held\n" for each in self._holders):
            raise RuntimeError("a real holder has not got its lock")
        for _ in range(sessions):
            new = self.ask("POST", "/v1/sessions", json={"timeout": f"{SESSION_TIMEOUT}s"}).json()
            print("hold", new["id"], new["token"], SESSION_TIMEOUT, file=self._generators[0].stdin)
        # Each session is then renewed at two nodes.
        time.sleep(SESSION_TIMEOUT / 3)

    def subscribe(self, count: int) -> None:
        crowd = self._generators[1:]
        for index, each in enumerate(crowd):
            print("subscribe", (count + index) // len(crowd), file=each.stdin)
        self.subscribers += count

    def counts(self, zxid: str = "1") -> Counter[str]:
        """The sums of the generators' reports, with the real holders' losses."""
        total = Counter(lost=sum(each.poll() is not None for each in self._holders))
        for each in self._generators:
            print("report", zxid, file=each.stdin)
        for each in self._generators:
            total.update(json.loads(line_of(each)))
        return total

    def change(self) -> str:
        """Changes one value, waits until all subscribers have it, and returns its zxid."""
        value = f"https://host-{secrets.token_hex(8)}.example.org:8000"
        zxid = self.ask("PUT", "/v1/znodes/fleet/setting_00000", content=value).headers[
            "Aviary-Zxid"
        ]
        until(lambda: self.counts(zxid)["current"] == self.subscribers, 120)
        return zxid

    def settle(self) -> Counter[str]:
        """Waits until each session is renewed or lost."""
        until(lambda: not self.counts()["unsure"])
        return self.counts()

    def own_cpu(self) -> float:
        return sum(map(cpu_of, self._generators))


def line_of(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    return process.stdout.readline()
