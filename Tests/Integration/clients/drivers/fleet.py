"""The programs of test_fleets.py."""

import asyncio
import json
import sys

from aviary import AsyncAviary


async def follow(client, path, values):
    async for value in client.live(path, values=values):
        print(json.dumps(value), flush=True)


async def contend(client, path, turns):
    for _ in range(int(turns)):
        async with client.lock(path):
            await asyncio.sleep(0.02)


async def main(name, count, *words):
    work = {"follow": follow, "contend": contend}[name]
    async with AsyncAviary() as client, asyncio.TaskGroup() as group:
        for _ in range(int(count)):
            group.create_task(work(client, *words))
            await asyncio.sleep(0.1)


asyncio.run(main(*sys.argv[1:]))
