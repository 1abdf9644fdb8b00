"""Runs the commands of test_scenarios.py."""

import asyncio
import json
import sys
from functools import partial

from aviary import AsyncAviary, AviaryError

aviary = AsyncAviary(timeout=int(sys.argv[1]))
holding = {"session_timeout": int(sys.argv[2])}


async def obey(say, name, path, *words):
    match name, *words:
        case ["get"]:
            say((znode := await aviary.get(path)) and znode.text)
        case ["children" | "leader"]:
            say(await getattr(aviary, name)(path))
        case ["set", value, *fence]:
            say((await aviary.set(path, value, **({"fence": fence[0]} if fence else {}))).zxid)
        case ["append", count]:
            for n in range(int(count)):
                say((await aviary.create(path, str(n), sequential=True)).path)
        case ["protect"]:
            acl = [{"scheme": "ip", "id": "127.0.0.1", "perms": ["read"]}]
            await aviary.set(path + "/set", b"\xff", acl=acl)
            await aviary.create(path + "/create", "ü", acl=acl)
            await aviary.patch_document(path, {"patch": "1"}, acl=acl)
            await aviary.transaction([{"op": "put", "path": path + "/put", "acl": acl}])
            async with aviary.register(path + "/register", "up", acl=acl):
                say("registered")
                await asyncio.sleep(600)
        case ["swap"]:
            znode = await aviary.get(path)
            for _ in range(2):
                say((await aviary.set(path, znode.data[::-1], if_match=znode.tag)).path)
        case ["delete"]:
            await aviary.delete(path, recursive=True)
        case ["move", to, text]:
            steps = [
                {"op": op, "path": at, "text": text} for op, at in (("put", to), ("check", path))
            ]
            await aviary.transaction([*steps, {"op": "delete", "path": path}])
        case ["document", value, patch]:
            await aviary.put_document(path, json.loads(value))
            await aviary.patch_document(path, json.loads(patch))
            say((await aviary.get_document(path)).value)
        case ["live"]:
            async for value in aviary.live(path):
                say(value)
        case ["events", since]:
            async for event in aviary.events(path, since=since):
                say(event.path)
        case ["session"]:
            async with aviary.session() as session:
                await aviary.set(path, "", session=session)
                say((await aviary.get(path)).stat["ephemeralOwner"] == session.id)
        case ["attempt"]:
            async with aviary.lock(path, wait=0) as lock:
                say(lock.held)
        case ["lock" | "elect", *value]:
            async with getattr(aviary, name)(path, *value, **holding) as lock:
                say(lock.fence)
                try:
                    await asyncio.Future()
                finally:
                    say(lock.held)
        case ["register", seconds]:
            async with aviary.register(path, "here", **holding):
                say(True)
                await asyncio.sleep(int(seconds))


def tell(*line):
    sys.stdout.write(json.dumps(line) + "\n")
    sys.stdout.flush()


async def run(number, *command):
    try:
        await obey(partial(tell, number, "value"), *command)
        tell(number, "end", "done")
    except AviaryError as error:
        tell(number, "end", f"{error.code} {error.outcome}")


async def main():
    async with aviary, asyncio.TaskGroup() as tasks:
        while line := await asyncio.to_thread(sys.stdin.readline):
            tasks.create_task(run(*json.loads(line)))


asyncio.run(main())
