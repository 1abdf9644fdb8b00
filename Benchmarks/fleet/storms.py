"""The storms of one round. Each returns its figures by name."""

import os
import signal
import socket
import ssl
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial

from bench import Round
from cost.deployment import HOST

from .fleet import SESSION_TIMEOUT, Fleet, line_of, until

PYTHON_SUBSCRIBER = """
import asyncio, sys, time, aviary
async def main():
    async with aviary.AsyncAviary() as client, client.lock("/locks/many"):
        streams = [client.live("/many") for _ in range(int(sys.argv[1]))]
        before = time.process_time()
        await asyncio.gather(*map(anext, streams))
        await asyncio.gather(*map(anext, streams), client.set("/many/n", sys.argv[1]))
        spent = time.process_time() - before
    print(spent)
asyncio.run(main())
"""


def recovery(fleet: Fleet, name: str, *faults: Callable[[], object]) -> Round:
    """The longest time from one of the faults until all subscribers have a new value."""
    lost = fleet.settle()["lost"]
    times = []
    for fault in faults:
        begin = time.monotonic()
        fault()
        fleet.change()
        times.append(time.monotonic() - begin)
    return {name: max(times), f"{name}: lost": fleet.settle()["lost"] - lost}


def one_change(fleet: Fleet) -> Round:
    begin = time.monotonic()
    cpu = fleet.nodes.cpu()
    fleet.change()
    return {
        "change": time.monotonic() - begin,
        "change: cpu": (fleet.nodes.cpu() - cpu) / fleet.subscribers,
        "bytes": fleet.counts()["bytes"] / fleet.subscribers,
    }


def cold_start(fleet: Fleet, subscribers: int) -> Round:
    memory = sum(map(fleet.nodes.resident, range(3)))
    cpu = fleet.nodes.cpu()
    own = fleet.own_cpu()
    return recovery(fleet, "cold", partial(fleet.subscribe, subscribers)) | {
        "generator": (fleet.own_cpu() - own) / (fleet.nodes.cpu() - cpu),
        "memory": (sum(map(fleet.nodes.resident, range(3))) - memory) / subscribers,
    }


def failures(fleet: Fleet) -> Round:
    nodes = fleet.nodes

    def restart(node: int) -> None:
        nodes.stop(node)
        nodes.start(node)
        nodes.wait_ready(node)

    def crash() -> None:
        nodes.kill_all()
        for node in range(3):
            nodes.start(node)

    first_epoch = int(fleet.change()[:8], 16)
    leader = nodes.leader()
    found = recovery(fleet, "leader", partial(nodes.kill, leader))
    nodes.start(leader)
    nodes.wait_ready(leader)
    leader = nodes.leader()
    found |= recovery(fleet, "rolling", *(partial(restart, (leader + n) % 3) for n in (1, 2, 3)))
    found |= recovery(fleet, "crash", crash)
    counts = fleet.counts()
    return found | {
        "elections": int(fleet.change()[:8], 16) - first_epoch - 3,
        "age": counts["age"],
        "abandoned": counts["abandoned"] / counts["handshakes"],
    }


def leader_of_large_fleet(fleet: Fleet, subscribers: int) -> Round:
    while fleet.subscribers < subscribers:
        fleet.subscribe(min(300, subscribers - fleet.subscribers))
        until(lambda: fleet.counts()["current"] > fleet.subscribers - 150)
    fleet.change()
    found = recovery(fleet, "twice", partial(fleet.nodes.kill, fleet.nodes.leader()))
    return found | {"twice: lost": fleet.counts()["lost"]}


def full_nodes(fleet: Fleet, subscribers: int) -> Round:
    fleet.subscribe(subscribers)
    time.sleep(2 * SESSION_TIMEOUT)
    return {"full: lost": fleet.counts()["lost"]}


def queued_connections(fleet: Fleet, *, are_abandoned: bool) -> float:
    """A follower's CPU time for connections that have queued while it was stopped."""
    node = (fleet.nodes.leader() + 1) % 3
    address = HOST, fleet.ports[node]
    output = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        fleet.tls.wrap_bio(ssl.MemoryBIO(), output, server_hostname=HOST).do_handshake()
    hello = output.read()
    with ExitStack() as stack:
        os.kill(fleet.nodes.pids[node], signal.SIGSTOP)
        for left in reversed(range(500)):
            last = stack.enter_context(socket.create_connection(address, 30))
            last.sendall(hello)
            if are_abandoned and left:
                last.close()
        before = fleet.nodes.cpu(node)
        os.kill(fleet.nodes.pids[node], signal.SIGCONT)
        if not last.recv(1):
            raise RuntimeError("a short pause has cost a connection")
        return float(fleet.nodes.cpu(node) - before)


def unit_costs(fleet: Fleet) -> Round:
    def python(count: int) -> float:
        return float(line_of(fleet.spawn(sys.executable, "-c", PYTHON_SUBSCRIBER, count)))

    abandoned = queued_connections(fleet, are_abandoned=True)
    return {
        "shed": abandoned / queued_connections(fleet, are_abandoned=False),
        "python": python(300) / python(30),
    }
