"""A round trip between members that all listen on loopback. Their clients are not delayed.

Not every kernel has netem, so the packets go through a tun device and the tests' router.
"""

import fcntl
import json
import os
import struct
import subprocess
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from systems import ROOT

HOST = "127.0.0.1"
ROUTER = ROOT / "Tests/Integration/harness/faults/router.py"
# From linux/if_tun.h.
TUNSETIFF = 0x400454CA
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000


def ip(*commands: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextmanager
def delayed(*, milliseconds: float, except_servers: Iterable[str]) -> Iterator[None]:
    """Delays TCP on loopback. The caller must be in a network namespace that it removes later."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wire", IFF_TUN | IFF_NO_PI))
    for name, value in ("accept_local", "1"), ("route_localnet", "1"), ("rp_filter", "0"):
        for scope in "all", "wire":
            Path("/proc/sys/net/ipv4/conf", scope, name).write_text(value)
    plan = {"devices": {HOST: device}, "delays": {HOST: {HOST: milliseconds / 2000}}}
    # A real network does not wait for the members' cores.
    command = ["nice", "-n", "-20", sys.executable, str(ROUTER), json.dumps(plan)]
    # The router ends with its input.
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, pass_fds=[device]
    ):
        os.close(device)
        ports = [server.partition(":")[2] for server in except_servers]
        ends = [f"{end} {port}" for port in ports for end in ("sport", "dport")]
        ip(
            "link set wire up mtu 65535 txqueuelen 10000",
            f"route add default dev wire src {HOST} table 7",
            *(f"rule add pref 10 ipproto tcp {end} lookup local" for end in ends),
            "rule add pref 20 iif lo ipproto tcp lookup 7",
            "rule add pref 30 lookup local",
            "rule del pref 0",
        )
        yield
