#!/usr/bin/env python3
"""Measures `aviary proxy` in front of a node with TLS and a token.

    Benchmarks/proxy.py [--binary PATH]

The exit status is 1 if one curl takes longer than without the proxy, if 500 long polls need over
100 MiB, or if a download of 1 GiB to a slow reader grows the proxy.
"""

import argparse
import contextlib
import http.client
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from past import peak_bytes
from systems import AVIARY

CALLS = 300
POLLS = 500
MAX_POLL_MIB = 100
DOWNLOAD_BYTES = 1 << 30
# The buffers of one download.
MAX_GROWTH_MIB = 8


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


@contextlib.contextmanager
def running(*command: str | Path) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def ask(port: int, method: str, target: str, body: bytes = b"") -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request(method, target, body)
    return connection.getresponse()


def wait_for_writes(port: int) -> None:
    for _ in range(300):
        with contextlib.suppress(OSError):
            if ask(port, "PUT", "/v1/znodes/key").status < 300:
                return
        time.sleep(0.1)
    sys.exit("the proxy does not serve")


def curl_milliseconds(*ways: list[str]) -> list[float]:
    """The median time of each command. They take turns, so that noise meets them alike."""
    times: list[list[float]] = [[] for _ in ways]
    for _ in range(CALLS):
        for way, own in zip(ways, times, strict=True):
            start = time.perf_counter()
            subprocess.run(["curl", "-fsS", "-o", "/dev/null", *way], check=True)
            own.append(1e3 * (time.perf_counter() - start))
    return [statistics.median(own) for own in times]


def mib_for_polls(port: int, pid: int) -> float:
    tag = ask(port, "GET", "/v1/znodes/key").headers["ETag"]
    connections = [http.client.HTTPConnection("127.0.0.1", port) for _ in range(POLLS)]
    for connection in connections:
        connection.request("GET", "/v1/znodes/key?wait=45s", headers={"If-None-Match": tag})
    while ask(port, "GET", "/v1/watchers").read().count(b'"/key"') < POLLS:
        time.sleep(0.2)
    ask(port, "PUT", "/v1/znodes/key", b"new")
    if any(connection.getresponse().status != 200 for connection in connections):
        sys.exit("a long poll has missed the change")
    return peak_bytes(pid) / (1 << 20)


def growth_mib_of_download(port: int, pid: int) -> float:
    # In an export, Base64 adds a third.
    for number in range(DOWNLOAD_BYTES * 3 // 4 // 1_000_000 + 1):
        if ask(port, "PUT", f"/v1/znodes/big/{number}?parents", b"\xff" * 1_000_000).status != 201:
            sys.exit("the node has no room for the download")
    Path(f"/proc/{pid}/clear_refs").write_text("5")
    before = peak_bytes(pid)
    export = ask(port, "GET", "/v1/tree/big")
    size = 0
    while piece := export.read(1 << 20):
        size += len(piece)
        time.sleep(0.03)
    if size < DOWNLOAD_BYTES:
        sys.exit(f"the download has only {size} bytes")
    return (peak_bytes(pid) - before) / (1 << 20)


def measure(binary: Path, folder: Path) -> bool:
    node_port, port = free_port(), free_port()
    place = ["--address", f"127.0.0.1:{free_port()}:{free_port()}", "--http-port", str(node_port)]
    subprocess.run([binary, "init", "--dir", folder, *place], check=True, capture_output=True)
    token = (folder / "data/admin-token").read_text().strip()
    node_url, ca = f"https://127.0.0.1:{node_port}", str(folder / "ca.pem")
    login = ["-e", node_url, "--cacert", ca, "--token", f"@{folder}/data/admin-token"]
    with (
        running(binary, "serve", "--config", folder / "aviary.cfg"),
        running(binary, "proxy", "--port", str(port), *login) as proxy,
    ):
        wait_for_writes(port)
        direct = ["--cacert", ca, "-H", f"Authorization: Bearer {token}"]
        is_fast = True
        for method in ("GET", "PUT"):
            through, straight = curl_milliseconds(
                ["-X", method, f"http://127.0.0.1:{port}/v1/znodes/key"],
                ["-X", method, *direct, f"{node_url}/v1/znodes/key"],
            )
            print(f"one {method} with curl: {through:.1f} ms; {straight:.1f} ms without the proxy")
            is_fast = is_fast and through <= straight
        polls = mib_for_polls(port, proxy.pid)
        print(f"{POLLS} long polls: {polls:.0f} MiB in all")
        growth = growth_mib_of_download(port, proxy.pid)
        print(f"a download of 1 GiB to a slow reader: {growth:.1f} MiB more")
    return is_fast and polls <= MAX_POLL_MIB and growth <= MAX_GROWTH_MIB


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--binary", type=Path, default=AVIARY)
    binary = parser.parse_args().binary.resolve()
    with tempfile.TemporaryDirectory(prefix="aviary-proxy-") as folder:
        return int(not measure(binary, Path(folder) / "node"))


if __name__ == "__main__":
    sys.exit(main())
