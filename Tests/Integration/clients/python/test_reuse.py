"""Each `with` of a lock, an election, a session or a registration begins anew."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager
from itertools import count

import pytest
from aviary import AsyncAviary, AviaryError
from aviary._reusable import AsyncReusable, Reusable

KINDS = {
    "lock": lambda client, path: client.lock(path),
    "elect": lambda client, path: client.elect(path, "me"),
    "session": lambda client, path: client.session(),
    "register": lambda client, path: client.register(path + "/me"),
}


@pytest.mark.parametrize("kind", KINDS)
def test_an_object_serves_many_blocks(client, path, kind):
    kept, values = KINDS[kind](client, path), []
    for _ in range(2):
        with kept as value:
            values.append(value)
            if kind == "session":
                client.set(path + "/me", "", session=value)
            assert len(client.children(path)) == 1
        assert client.children(path) == []
    assert values[0] is not values[1]
    decorated = kept(lambda: len(client.children(path)))
    assert [decorated(), decorated()] == [kind != "session"] * 2


@pytest.mark.parametrize("kind", KINDS)
def test_an_async_object_serves_many_blocks(client, url, path, kind):
    aviary = AsyncAviary(url, timeout=60)
    kept = KINDS[kind](aviary, path)

    async def use():
        async with kept as value:
            if kind == "session":
                await aviary.set(path + "/me", "", session=value)
            assert len(await aviary.children(path)) == 1
        assert await aviary.children(path) == []
        return value

    try:
        assert asyncio.run(use()) is not asyncio.run(use())
        decorated = kept(aviary.children)
        assert [len(asyncio.run(decorated(path))) for _ in range(2)] == [kind != "session"] * 2
    finally:
        asyncio.run(aviary.close())


def test_a_decorator_is_refused_if_it_would_protect_nothing(client, path):
    async def coroutine():
        pass

    def generator():
        yield

    for function in (coroutine, generator):
        with pytest.raises(TypeError, match="use `with` inside the body"):
            client.lock(path)(function)


def test_threads_take_turns_with_one_object(client, path):
    kept = client.lock(path + "/lock")
    client.set(path, "0")

    def add(_):
        with kept as lock:
            client.set(path, str(int(client.get(path).text) + 1), fence=lock.fence)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(add, range(8)))
    assert client.get(path).text == "8"


def test_only_the_task_that_has_lost_its_lock_fails(url, path):
    async def main():
        async with AsyncAviary(url, timeout=60) as aviary:
            kept, locks = aviary.lock(path, shared=True), asyncio.Queue()

            async def hold():
                async with kept as lock:
                    locks.put_nowait(lock)
                    await asyncio.Event().wait()

            loser = asyncio.create_task(hold())
            lost = await locks.get()
            async with kept as own:
                await aviary.delete(lost.fence.replace(";", "/"))
                with pytest.raises(AviaryError, match="lock-lost"):
                    await loser
                assert own.held

    asyncio.run(main())


def test_a_nested_block_is_another_contender(client, path):
    exclusive, shared = client.lock(path, wait=0), client.lock(path, shared=True)
    with exclusive as outer:
        with pytest.raises(AviaryError, match="held"), exclusive:
            pass
        assert outer.held
    with shared as outer:
        with shared as inner:
            assert len(client.children(path)) == 2
        assert (outer.held, inner.held) == (True, False)


def test_a_registration_begins_with_its_first_value(client, path):
    kept = client.register(path, "starting")
    with kept as old:
        old.set("ready")
    with kept:
        with pytest.raises(AviaryError, match="closed"):
            old.set("stale")
        assert client.get(path).text == "starting"


def test_a_bad_path_fails_before_any_block(client):
    with pytest.raises(AviaryError, match="bad-path"):
        client.lock("relative")


def test_a_generator_leaves_its_block_silently_at_the_exit(run):
    run("""
import os
from aviary import Aviary
kept = Aviary().lock(path, shared=True)
def hold():
    with kept:
        yield
os.holders = [hold(), hold()]
for holder in os.holders:
    next(holder)
""")


# Which block an exit ends. These need no node.


def numbered():
    """Returns an object whose blocks get 0, 1 and so on, and the list of those that have ended."""
    numbers, ended = count(), []

    @contextmanager
    def block():
        yield (number := next(numbers))
        ended.append(number)

    return Reusable(block), ended


def async_numbered():
    plain, ended = numbered()

    @asynccontextmanager
    async def block():
        with plain._make() as number:
            yield number

    return AsyncReusable(block), ended


@pytest.fixture
def threads():
    """Three functions. Each makes calls in its own thread."""
    with ExitStack() as stack:
        pools = [stack.enter_context(ThreadPoolExecutor(1)) for _ in range(3)]
        yield [lambda *call, pool=pool: pool.submit(*call).result() for pool in pools]


def test_an_exit_stack_ends_the_blocks_of_its_thread(threads):
    kept, ended = numbered()
    stacks = [ExitStack() for _ in threads]
    for index in (0, 1, 1, 2):
        threads[index](stacks[index].enter_context, kept)
    for index in (1, 0, 2):
        threads[index](stacks[index].close)
    assert ended == [2, 1, 0, 3]


def test_a_generator_ends_its_own_block_in_any_thread(threads):
    kept, ended = numbered()

    def dependency():
        with kept:
            yield

    generators = [dependency() for _ in threads]
    for thread, generator in zip(threads, generators, strict=True):
        thread(next, generator)
    for index in (1, 2, 0):
        threads[0](next, generators[index], None)
    with kept:
        next(inner := dependency())
    next(inner, None)
    assert ended == [1, 2, 0, 3, 4]


def test_an_exit_by_a_stranger_ends_the_oldest_block(threads):
    kept, ended = numbered()
    threads[0](kept.__enter__)
    threads[1](kept.__enter__)
    for _ in range(3):
        assert not threads[2](kept.__exit__, None, None, None)
    assert ended == [0, 1]


def test_threads_that_leave_at_once_end_each_block_once():
    kept, ended = numbered()
    all_inside = threading.Barrier(8)

    def use(_):
        with kept as number:
            all_inside.wait(60)
            assert number not in ended
        assert number in ended

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(use, range(80)))
    assert sorted(ended) == list(range(80))


def test_tasks_end_their_own_blocks():
    kept, ended = async_numbered()

    async def stacked(leave):
        async with AsyncExitStack() as stack:
            await stack.enter_async_context(kept)
            await leave.wait()

    async def lifespan():
        async with kept:
            yield

    async def main():
        await asyncio.create_task(kept.__aenter__())
        await asyncio.ensure_future(anext(generator := lifespan()))
        events = [asyncio.Event() for _ in range(3)]
        tasks = [asyncio.create_task(stacked(each)) for each in events]
        await asyncio.sleep(0)
        for index in (1, 0):
            events[index].set()
            await tasks[index]
        await asyncio.ensure_future(anext(generator, None))
        await asyncio.create_task(kept.__aexit__(None, None, None))
        events[2].set()
        await tasks[2]

    asyncio.run(main())
    assert ended == [3, 2, 1, 0, 4]
