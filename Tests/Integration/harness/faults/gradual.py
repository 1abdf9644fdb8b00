"""Faults that leave a server partly alive: lost packets, a slow route, and growing pauses.

The benchmarks use them too. A server is named by the number of its place on a `Network`.
"""

import json
import os
import signal
import subprocess
import time
from pathlib import Path

# In seconds, as on a machine that begins to swap.
GROWING_PAUSES = (0.3, 0.45, 0.7, 1.1, 1.7, 2.7, 4, 6, 6, 6)


def pause_for_longer_and_longer(pid):
    for pause in GROWING_PAUSES:
        os.kill(pid, signal.SIGSTOP)
        time.sleep(pause)
        os.kill(pid, signal.SIGCONT)
        time.sleep(0.15)


def lose_packets(network, number, percent):
    """From now on, this share of the packets from and to a server is lost, also for clients."""
    for side in ("saddr", "daddr"):
        _drop(network, f"ip {side} {network.address(number)} numgen random mod 100 < {percent}")


def heal(network):
    """No more packets are lost."""
    _run(network, "switch", "nft delete table bridge faults")


def lose_large_packets(network, number):
    """As with a wrong MTU, between a server and the other servers."""
    for side, other in (("saddr", "daddr"), ("daddr", "saddr")):
        addresses = f"ip {side} {network.address(number)} ip {other} != 10.77.0.254"
        _drop(network, f"{addresses} ip length > 1400")


def fail_network_card(network, number):
    """A server loses 30 % of its packets for 6 s, and then all."""
    lose_packets(network, number, 30)
    time.sleep(6)
    network.unplug(number)


def lose_answers(network, server, port, client):
    """`client` can still connect to a port of `server`, but gets no data from there."""
    addresses = f"ip saddr {network.address(server)} ip daddr {network.address(client)}"
    _drop(network, f"{addresses} tcp sport {port} tcp flags & syn == 0")


class SlowRoute:
    """Leads the packets from `sender` to `receivers` through a slow router. A network can have one.

    `rate` is in bytes a second, and `queue` in seconds. A queue at the sender or the switch would
    stay short, because Linux holds a connection back while its packets wait there.
    """

    _ROUTER = 200

    def __init__(self, network, sender, receivers, rate, queue=0.1):
        self._network = network
        self._rate = rate
        network.add(self._ROUTER)
        with network.at(self._ROUTER):
            settings = Path("/proc/sys/net/ipv4")
            (settings / "ip_forward").write_text("1")
            for device in ("all", "eth0"):
                (settings / "conf" / device / "send_redirects").write_text("0")
        shape = f"tbf rate {rate}bps burst 4k latency {queue}s"
        _run(network, self._ROUTER, f"tc qdisc add dev eth0 root {shape}")
        for receiver in receivers:
            route = f"{network.address(receiver)} via {network.address(self._ROUTER)}"
            # Unlike BBR, Reno fills the queue.
            _run(network, sender, f"ip route add {route} congctl reno")

    def remove_limit(self):
        _run(self._network, self._ROUTER, "tc qdisc del dev eth0 root")

    def passed_bytes(self):
        return self._statistics()["bytes"]

    def delay(self):
        """The seconds that a packet now waits in the queue."""
        return self._statistics()["backlog"] / self._rate

    def _statistics(self):
        return json.loads(_run(self._network, self._ROUTER, "tc -s -json qdisc show dev eth0"))[0]


def _drop(network, condition):
    """Drops packets at the switch. A sender would notice the drops of its own firewall."""
    commands = [
        "add table bridge faults",
        "add chain bridge faults arriving { type filter hook prerouting priority 0; }",
        "add chain bridge faults clients { type filter hook output priority 0; }",
        f"add rule bridge faults arriving {condition} drop",
        f"add rule bridge faults clients {condition} drop",
    ]
    _run(network, "switch", "nft " + "; ".join(commands))


def _run(network, place, command):
    with network.at(place):
        return subprocess.check_output(command.split(), text=True)
