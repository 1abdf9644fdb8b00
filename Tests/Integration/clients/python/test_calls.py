"""Values, updates, locks and closing."""

import asyncio
import copy
import itertools
import logging
from concurrent.futures import ThreadPoolExecutor

import pytest
from aviary import AsyncAviary, Aviary, AviaryError, _coordination
from aviary._connection import Request
from aviary._json import dumps, loads
from aviary._time import pause
from harness.waiting import eventually


@pytest.mark.parametrize(
    ("turn", "chance", "seconds"), [(0, 0, 0.1), (0, 1, 0.05), (3, 0, 0.8), (5, 0, 2), (9999, 1, 1)]
)
def test_pauses_grow(turn, chance, seconds):
    assert pause(turn, chance) == seconds


@pytest.mark.parametrize(
    "text", ["1.10", "12e345", "-0", "0.5", "[1.10,1E2]", "9" * 5000], ids=lambda text: text[:9]
)
def test_numbers_survive(client, path, text):
    assert dumps(copy.deepcopy(loads(text))) == text
    client.set(f"{path}/n", text)
    client.update_document(path, lambda old: old | {"new": 1})
    assert client.get_document(path, values="text").value == {"n": text, "new": "1"}


def test_a_number_survives_a_float_field(client, path):
    client.set(f"{path}/n", "1.10")
    client.update_document(path, lambda old: {"n": float(old["n"])})
    assert client.get_document(path, values="text").value == {"n": "1.10"}


def test_an_async_decoder_is_refused(client, path):
    async def decode(document):
        return document

    with pytest.raises(TypeError, match="async"):
        client.config(path, decode=decode)


def test_updates_lose_nothing(client, path):
    def count(_):
        client.update(f"{path}/a/b", lambda old: str(int(old.text) + 1 if old else 1))
        client.update_document(f"{path}/d", lambda old: {"n": int(old["n"]) + 1 if old else 1})

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(count, range(12)))
    pytest.raises(TypeError, client.update, f"{path}/a/b", lambda _: None)
    pytest.raises(TypeError, client.update_document, path, lambda _: None)
    assert client.get_document(path).value == {"a": {"b": 12}, "d": {"n": 12}}


def test_likely_mistakes_change_nothing(client, path):
    pytest.raises(TypeError, client.create, path, {"a": 1})
    pytest.raises(ValueError, client.set, path, "", if_match=None).match("if_match is None")
    pytest.raises(ValueError, client.set, path, "", fence=None).match("fence is None")
    pytest.raises(ValueError, client.update, path, lambda _: "", fence=None).match("fence")
    assert client.get(path) is None
    assert "secret" not in str(pytest.raises(ValueError, type(client), "http://a:secret@b").value)
    with pytest.warns(RuntimeWarning, match="without `with`"):
        client.register(path)


@pytest.mark.parametrize("size", [5_000_000, 20_000_000])
def test_a_huge_value_is_too_large(client, path, size):
    with pytest.raises(AviaryError, match="too-large, not-applied"):
        client.set(path, "x" * size)


@pytest.mark.parametrize("timeout", [None, 0])
def test_special_timeouts(url, path, timeout):
    with Aviary(url, timeout=timeout) as client:
        assert client.set(path, "").path == path


def test_transactions_create_parents(client, path):
    operations = [{"op": op, "path": f"{path}/{op}/a"} for op in ("create", "put")]
    with pytest.raises(AviaryError, match="no-parent"):
        client.transaction([operations[0] | {"parents": False}])
    assert len(client.transaction(operations).results) == 2


def test_parallel_reads_share_connections_and_log_nothing(url, caplog):
    async def main():
        async with AsyncAviary(url, timeout=60) as client:
            await asyncio.gather(*(client.get("/") for _ in range(100)))
            return len(client._connection.pools.current()._idle[url, False])

    with caplog.at_level(logging.INFO):
        assert asyncio.run(main()) <= 16
    assert not caplog.records


def test_leaders(client, path):
    leaders = client.leaders(path)
    assert next(leaders) is None
    with client.elect(path, "a"):
        assert next(leaders) == "a"
    assert next(leaders) is None


def test_a_registration_keeps_its_new_value(client, path):
    with client.register(path, "old") as registration:
        registration.set("new")
        assert client.get(path).text == "new"
        client.delete(path)
        assert eventually(lambda: client.get(path), "it is back").text == "new"
    pytest.raises(AviaryError, registration.set, "late").match("closed")
    assert client.get(path) is None


def test_a_refused_fence_is_a_lost_lock(client, path):
    with pytest.raises(AviaryError, match="lock-lost") as caught, client.lock(path) as lock:
        client.delete(path, recursive=True)
        client.set(path, "", fence=lock.fence)
    assert caught.value.__cause__.code == "fence-lost"


def test_a_held_lock_leaves_errors_alone(client, path):
    with pytest.raises(AviaryError, match=r"\(held"), client.lock(path), client.lock(path, wait=3):
        pass
    assert client.children(path) == []


def test_a_lost_lock_ends_live_and_the_renewals(client, path):
    with pytest.raises(AviaryError, match="lock-lost"), client.lock(path) as lock:
        for _ in client.live(f"{path}-queue"):
            client.delete(path, recursive=True)
    with (
        pytest.raises(AviaryError, match="lock-lost"),
        client.lock(path, session_timeout=4) as lock,
    ):
        lock._lose("a test says so.")
        has_expired = eventually(lambda: not client.children(path), "the session expires")
    assert has_expired


def test_a_candidate_queues_again_after_a_restore(client, path, monkeypatch):
    async def diverge(*_):
        monkeypatch.undo()
        raise AviaryError("zxid-diverged", "")

    monkeypatch.setattr(_coordination, "_acquire", diverge)
    with client.elect(path, "a"):
        assert client.leader(path) == "a"


def test_close_ends_everything(client, url, path):
    other, seen = Aviary(url), []
    with ThreadPoolExecutor() as pool:
        loop = pool.submit(seen.extend, other.live(f"{path}-other"))
        eventually(lambda: seen, "it follows")
        with pytest.raises(AviaryError, match="lock-lost"), other.lock(path) as lock:
            other.close()
        loop.result()
    assert lock.lost.is_set() and client.children(path) == []
    pytest.raises(RuntimeError, other.get, path)


def test_close_ends_everything_with_asyncio(client, url, path):
    other = AsyncAviary(url)

    async def follow():
        return [each async for each in other.live(path)]

    async def main():
        loop = asyncio.create_task(follow())
        with pytest.raises(AviaryError, match="lock-lost"):
            async with other.register(f"{path}/up"), other.lock(path):
                await other.close()
        await loop
        assert len(asyncio.all_tasks()) == 1

    asyncio.run(main())
    assert client.children(path) == []


def test_live_can_be_cancelled_at_any_moment(url):
    async def main(client, steps):
        task = asyncio.ensure_future(anext(client.live("/missing")))
        for _ in range(steps):
            await asyncio.sleep(0)
        if task.cancel():
            await asyncio.wait([task])
            assert task.cancelled(), steps

    client = AsyncAviary(url)
    for steps in range(40):
        asyncio.run(main(client, steps))


def test_a_lock_decorates_a_function(client, path):
    holders = client.lock(path)(lambda: len(client.children(path)))
    assert [holders(), holders()] == [1, 1]


def test_a_header_of_the_caller_replaces_the_usual_one_in_any_case(client):
    request = Request("GET", "/v1/cluster", headers={"user-agent": "mine"})
    head, _ = client._client._connection._message("http://127.0.0.1:1", request, 1)
    assert [line for line in head.lower().split(b"\r\n") if b"agent" in line] == [
        b"user-agent: mine"
    ]


@pytest.mark.parametrize("value", [b"", '\ufeff\u00e4\n"'.encode(), b"\xff\0" * 400_000], ids=len)
def test_get_gives_the_stat_and_the_tag_of_the_json_form(client, path, value):
    client.set(f"{path}/child", "")
    client.set(path, value)
    found, answer = client.get(path), client.request("GET", f"/v1/znodes{path}")
    assert (found.data, found.stat) == (value, answer.json()["stat"])
    assert found.tag == answer.headers["ETag"]


def test_events_of_several_pages_come_once_and_in_order(client, path):
    since = client.set(path, "").zxid
    paths = [f"{path}/{number}" for number in range(11_000)]
    for first in range(0, len(paths), 1000):
        client.transaction([{"op": "create", "path": each} for each in paths[first : first + 1000]])
    # The first reader leaves while the next page is being read.
    for count in (1, len(paths)):
        events = itertools.islice(client.events(path, since=since), count)
        assert [event.path for event in events] == paths[:count]


def test_a_note_is_an_empty_value(client, path):
    since = client.set(path, "").zxid
    client.patch_document(path, {"pin": "1234"})
    event = next(event for event in client.events(path, since=since) if event.type == "changed")
    assert (event.path, event.data, client.get(path).data) == (path, b"", b"")
