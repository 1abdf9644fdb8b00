"""One change for a whole fleet, in Aviary and in Consul, and the death of one of Aviary's nodes."""

import asyncio
import json
import random
import re
import statistics
import time
from collections.abc import Sequence
from typing import TypeVar

import documents
from bench import Bench, Round, column
from cost.deployment import GET_QUERY, document
from results import AVIARY, CONSUL
from secure import SecureAviary, SecureConsul
from systems import http, wait_until

from .clients import SESSION_TIMEOUT, Client, ConsulSubscriber, Registration, Subscriber, state_of

VALUES = 1000
# The seconds after which a start or a change has failed.
PATIENCE = 300
Kind = TypeVar("Kind", bound=Client)


class Fleet:
    """The document in one system, and the tasks of its clients, which end with the event loop."""

    def __init__(self, system: SecureAviary | SecureConsul) -> None:
        self.system, self.leader = system, system.leader()
        self.url = f"https://{system.servers[self.leader]}"
        self.ports = [int(each.partition(":")[2]) for each in system.servers]
        self.chance = random.Random(0)
        self.tasks: list[asyncio.Task[None]] = []
        self.failure: BaseException | None = None
        self.values: dict[str, str] = {}
        pairs = list(document(VALUES).items())
        # Consul allows 64 operations in a transaction. Its subscribers need the first key last.
        for first in reversed(range(0, VALUES, 50)):
            self.write(dict(pairs[first : first + 50]))

    def write(self, changes: dict[str, str]) -> None:
        method, target, body = documents.writing(self.system.name, "fleet", changes)
        http(method, self.url + target, (body or "").encode(), timeout=PATIENCE)
        self.values |= changes

    def memory(self) -> int:
        return sum(self.system.resident(index) for index in range(3))

    async def run(self, client: Client) -> None:
        try:
            await client.run()
        except Exception as error:
            self.failure = error

    async def pause(self, begin: float) -> None:
        if self.failure:
            raise self.failure
        if time.monotonic() > begin + PATIENCE:
            raise TimeoutError(f"{self.system.name} has not served all clients in {PATIENCE} s")
        await asyncio.sleep(0.01)

    async def start(self, kind: type[Kind], count: int) -> list[Kind]:
        """Only a few connect at a time."""
        clients = [kind(self.ports, self.chance) for _ in range(count)]
        begin = time.monotonic()
        for first in range(0, count, 50):
            batch = clients[first : first + 50]
            self.tasks += [asyncio.create_task(self.run(each)) for each in batch]
            while not all(each.has_begun for each in batch):
                await self.pause(begin)
        return clients

    async def change(self, subscribers: Sequence[Subscriber], begin: float) -> Round:
        """Changes one value, and waits until each subscriber has exactly the new document."""
        value = f"https://host-{self.chance.getrandbits(64):016x}.example.org:8000"
        await asyncio.to_thread(self.write, {"setting_00000": value})
        wanted = state_of(self.values)
        for each in subscribers:
            while each.state is not wanted:
                await self.pause(begin)
        return {
            "seconds": max(each.since for each in subscribers) - begin,
            "bytes": statistics.mean(each.size for each in subscribers),
        }

    async def settle(self) -> None:
        """Until all subscribers wait again."""
        if isinstance(system := self.system, SecureConsul):
            await asyncio.to_thread(wait_until, "Consul", lambda: system.is_idle(0, 1, 2))
        else:
            await asyncio.sleep(1.5)

    async def changes(self, bench: Bench, subscribers: Sequence[Subscriber]) -> list[Round]:
        rounds = []
        for _ in bench.slow_rounds():
            await self.settle()
            cpu, own = self.system.cpu(), time.process_time()
            found = await self.change(subscribers, time.monotonic())
            rounds.append(
                found | {"cpu": self.system.cpu() - cpu, "own": time.process_time() - own}
            )
        return rounds

    def elections(self, nodes: list[int]) -> float:
        pages = [http("GET", f"https://{self.system.servers[i]}/metrics") for i in nodes]
        return sum(float(re.findall(rb"\naviary_elections_total (\S+)", p)[0]) for p in pages)


async def kill_follower(fleet: Fleet, subscribers: list[Subscriber], sessions: int) -> Round:
    await fleet.settle()
    leader = await asyncio.to_thread(fleet.system.leader)
    if leader != fleet.leader:
        raise RuntimeError("the leader has changed before a node was killed")
    served = [sum(each.ports[0] == port for each in subscribers) for port in fleet.ports]
    other, victim = sorted({0, 1, 2} - {leader}, key=lambda node: served[node])
    elections = await asyncio.to_thread(fleet.elections, [leader, other])
    failures, begin = sum(each.failures for each in subscribers), time.monotonic()
    cpu, own = fleet.system.cpu(leader, other), time.process_time()
    fleet.system.kill(victim)
    found = await fleet.change(subscribers, begin)
    found["recovery cpu"] = fleet.system.cpu(leader, other) - cpu
    found["recovery own"] = time.process_time() - own
    cpu, begin = fleet.system.cpu(leader, other), time.monotonic()
    # A session that was not renewed since then has now expired.
    await asyncio.sleep(SESSION_TIMEOUT + 5)
    found["quiet cores"] = (fleet.system.cpu(leader, other) - cpu) / (time.monotonic() - begin)
    await fleet.pause(begin)
    left = await asyncio.to_thread(http, "GET", f"{fleet.url}/v1/documents/services{GET_QUERY}")
    return found | {
        "moved": served[victim],
        "failures": sum(each.failures for each in subscribers) - failures,
        "elections": await asyncio.to_thread(fleet.elections, [leader, other]) - elections,
        "lost": sessions - len(json.loads(left)),
    }


async def in_aviary(bench: Bench, count: int, sessions: int) -> tuple[list[Round], Round]:
    fleet = Fleet(bench.start(SecureAviary))
    empty = fleet.memory()
    subscribers = await fleet.start(Subscriber, count)
    await fleet.change(subscribers, time.monotonic())
    await fleet.settle()
    found = {"memory": (fleet.memory() - empty) / count}
    await fleet.start(Registration, sessions)
    rounds = await fleet.changes(bench, subscribers)
    found |= await kill_follower(fleet, subscribers, sessions)
    return rounds, found | {"node": max(fleet.system.resident(i) for i in fleet.system.alive())}


async def in_consul(bench: Bench, count: int) -> list[Round]:
    fleet = Fleet(bench.start(SecureConsul))
    return await fleet.changes(bench, await fleet.start(ConsulSubscriber, count))


def section(bench: Bench) -> None:
    count = bench.options.subscribers
    sessions = max(1, count // 10)
    rounds, once = asyncio.run(in_aviary(bench, count, sessions))
    bench.end()
    both = {AVIARY: rounds, CONSUL: asyncio.run(in_consul(bench, count))}
    ours = {AVIARY: [once]}

    what = f"one of {VALUES:,} values changes: time until {count:,} subscribers have it"
    bench.add(what, "s", column(both, "seconds"), (CONSUL, "<=", 0.2), headline=what)
    what = "download of each subscriber for this change"
    bench.add(what, "bytes", column(both, "bytes"), (None, "<=", 1500), headline=what)
    bench.add("CPU of the nodes for each subscriber", "µs", column(both, "cpu", 1e6 / count))
    bench.add("CPU of the load generator for each", "µs", column(both, "own", 1e6 / count))
    bench.add("memory for each subscriber", "KiB", column(ours, "memory", 1 / 1024))
    what = "a follower is killed: time until all subscribers are current"
    bench.add(what, "s", column(ours, "seconds"), (None, "<=", 15), headline=what)
    bench.add("CPU of the other two nodes in this time", "s", column(ours, "recovery cpu"))
    bench.add("CPU of the load generator in this time", "s", column(ours, "recovery own"))
    bench.add(
        "load of these nodes afterwards, without changes", "cores", column(ours, "quiet cores")
    )
    bench.add("subscribers of this follower", "", column(ours, "moved"))
    bench.add("failed requests of subscribers", "", column(ours, "failures"))
    bench.add(
        "elections that the other nodes begin", "", column(ours, "elections"), (None, "<=", 0)
    )
    bench.add(f"lost sessions, of {sessions:,}", "", column(ours, "lost"), (None, "<=", 0))
    bench.add("memory of the larger remaining node", "MiB", column(ours, "node", 2**-20))
