"""Forks, gevent, event loops, and what a program leaves behind."""

import pytest
from harness import access, tls

PATCH = "from gevent import monkey; monkey.patch_all(ssl={})"
FORK = """
{before}
import os, time
from aviary import Aviary, AviaryError
client = Aviary()
client.set(path + "/n", "1")
config, seen = Aviary().config(path), []
config.loaded()
config.on_change(seen.append)
with client.lock(path + "-lock"):
    if not (child := os.fork()):
        {after}
        client.set(path + "/n", "2")
    while dict(n=2) not in seen:
        time.sleep(0.01)
    if not child:
        client.close()
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0
    assert client.children(path + "-lock")
try:
    with client.lock(path + "-lock") as lock:
        client.delete(path + "-lock", recursive=True)
        lock.lost.wait()
except AviaryError as error:
    assert (error.code, error.__cause__) == ("lock-lost", None), error.__cause__
"""


@pytest.mark.parametrize(
    ("before", "after"),
    [("", ""), (PATCH.format(True), ""), ("", PATCH.format(False))],
    ids=["threads", "gevent", "gevent in the child"],
)
def test_both_sides_of_a_fork_follow(run, before, after):
    run(FORK.format(before=before, after=after))


def test_greenlets_wait_for_each_other(run):
    run(
        PATCH.format(True)
        + """
import gevent
from aviary import Aviary, AviaryError
client = Aviary()
def work():
    with client.lock(path):
        gevent.sleep(0.05)
gevent.joinall([gevent.spawn(work) for _ in range(5)], raise_error=True)
try:
    with client.lock(path) as lock:
        gevent.spawn_later(0.2, client.delete, path, recursive=True)
        lock.lost.wait()
except AviaryError as error:
    assert (error.code, error.__cause__) == ("lock-lost", None), error.__cause__
client.close()
"""
    )


def test_handshakes_at_once_after_a_late_patch(run, make_ensemble, tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    line = access.write_tokens(tmp_path / "tokens", app="read").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    ensemble = tls.secure(make_ensemble(["aviary"], start=False), authority).start().wait_ready()
    run(f"""
import warnings
from aviary import Aviary
client = Aviary(
    "127.0.0.1:{ensemble[1].seat.http}", cacert="{authority.ca}", token="{access.token_of("app")}"
)
warnings.filterwarnings("ignore", "Monkey-patching ssl")
{PATCH.format(True)}
import gevent
assert all(each.get() for each in [gevent.spawn(client.get, "/") for _ in range(8)])
client.close()
""")


def test_several_event_loops(run):
    run("""
import asyncio
from aviary import AsyncAviary
client = AsyncAviary()
asyncio.run(client.set(path, ""))
config = client.config(path)
async def main(name):
    await config.loaded()
    changes = asyncio.Queue()
    config.on_change(changes.put)
    await client.update(f"{path}/{name}", lambda _: asyncio.sleep(0, "x"))
    while name not in await changes.get():
        pass
for name in "abcd":
    asyncio.run(main(name))
asyncio.run(client.close())
""")


def test_an_event_loop_from_before_a_fork_is_refused(run):
    run("""
import asyncio, os
from aviary import AsyncAviary
client, loop = AsyncAviary(), asyncio.new_event_loop()
loop.run_until_complete(client.get("/"))
if not os.fork():
    try:
        loop.run_until_complete(client.get("/"))
    except RuntimeError:
        asyncio.run(client.set(path, "child"))
    os._exit(0)
os.wait()
assert loop.run_until_complete(client.get(path)).text == "child"
""")


def test_forgotten_clients_leave_nothing(run):
    run("""
import asyncio, gc, os, time
from aviary import AsyncAviary, Aviary
def used():
    return [len(os.listdir(f"/proc/self/{each}")) for each in ("fd", "task")]
before = used()
async def read():
    await AsyncAviary().get("/")
    gc.collect()
for _ in range(5):
    Aviary().get("/")
    asyncio.run(read())
while used() != before:
    gc.collect()
    time.sleep(0.05)
""")


def test_open_blocks_are_silent_at_the_exit(run):
    run("""
from aviary import Aviary
blocks = [Aviary().register(path), Aviary().lock(path + "-lock")]
for block in blocks:
    block.__enter__()
""")


def test_the_background_thread_imports_nothing(run):
    """If gevent patches threads during an import, that import's lock is never released."""
    run("""
import _thread, sys
from aviary import Aviary
main, imported = _thread.get_ident(), set()
def note(event, arguments):
    if event == "import" and _thread.get_ident() != main:
        imported.add(arguments[0])
sys.addaudithook(note)
with Aviary() as client:
    client.set(path + "/n", "1")
    client.config(path).loaded()
assert not imported, imported
""")


def test_the_work_for_a_subscription_does_not_grow_with_the_others(run):
    run("""
import asyncio, sys
from aviary import AsyncAviary
async def calls_for_each(count):
    calls = []
    async with AsyncAviary(timeout=60) as client:
        streams = [client.live(path) for _ in range(count)]
        await asyncio.gather(*map(anext, streams))
        sys.setprofile(lambda _, event, __: event == "call" and calls.append(1))
        await asyncio.gather(*map(anext, streams), client.set(path + "/n", str(count)))
        sys.setprofile(None)
    return len(calls) / count
few, many = (asyncio.run(calls_for_each(count)) for count in (10, 100))
assert 0 < many < 1.5 * few, (few, many)
""")


def test_a_blocking_call_needs_no_thread(run):
    run("""
import os
from aviary import Aviary
client = Aviary(os.environ["AVIARY_ENDPOINTS"].replace("localhost", "127.0.0.1"))
client.update(path, lambda _: "x")
assert client.get(path).text == "x" and len(os.listdir("/proc/self/task")) == 1
""")


@pytest.mark.parametrize("patch", ["", PATCH.format(True)], ids=["threads", "gevent"])
def test_many_blocking_callers_take_turns(run, patch):
    run(f"""
{patch}
import os
from concurrent.futures import ThreadPoolExecutor
from aviary import Aviary
client = Aviary(timeout=60)
client.set(path, "x")
before = len(os.listdir("/proc/self/fd"))
with ThreadPoolExecutor(100) as callers:
    assert {{each.text for each in callers.map(client.get, [path] * 1000)}} == {{"x"}}
assert len(os.listdir("/proc/self/fd")) <= before + 20
""")


def test_closing_ends_a_blocking_call(run):
    run("""
import socket, threading
from aviary import Aviary, AviaryError
with socket.create_server(("127.0.0.1", 0)) as silent:
    client = Aviary(f"127.0.0.1:{silent.getsockname()[1]}", timeout=None)
    threading.Thread(target=lambda: [silent.accept(), client.close()]).start()
    try:
        client.set(path, "x")
    except AviaryError as error:
        ending = error.code, error.outcome
assert ending == ("closed", "unknown"), ending
""")


def test_a_greenlet_does_not_take_its_call_into_a_forked_process(run):
    run(f"""
{PATCH.format(True)}
import os, gevent
from aviary import Aviary, AviaryError
client = Aviary()
client.set(path, "old")
tag, parent = client.get(path).tag, os.getpid()
def poll():
    try:
        headers = {{"If-None-Match": tag}}
        return client.request("GET", f"/v1/znodes{{path}}?wait=5s", headers=headers).json()["text"]
    except AviaryError as error:
        return error.code
waiting = gevent.spawn(poll)
gevent.sleep(0.2)
if not (child := os.fork()):
    os._exit(waiting.get() != "closed")
assert os.waitpid(child, 0)[1] == 0
client.set(path, "new")
assert waiting.get() == "new"
""")


def test_greenlets_need_neither_a_patched_select_nor_small_descriptors(run):
    run("""
from gevent import monkey; monkey.patch_all(select=False)
import os, resource
from aviary import Aviary
resource.setrlimit(resource.RLIMIT_NOFILE, (2000, 2000))
for _ in range(1100):
    os.dup(0)
assert Aviary().get("/")
""")


@pytest.mark.parametrize("error", ["KeyboardInterrupt", "TimeoutError"])
@pytest.mark.parametrize("place", ["_http._Parts.on_header", "_socket_link.block"])
def test_the_error_of_a_signal_ends_a_call(run, place, error):
    run(f"""
import signal
from aviary import Aviary, _http, _socket_link
def fail(*_):
    raise {error}
signal.signal(signal.SIGALRM, fail)
usual = {place}
def interrupted(*_):
    {place} = usual
    signal.raise_signal(signal.SIGALRM)
{place} = interrupted
try:
    Aviary().get("/")
    raise AssertionError("the call has gone on")
except {error}:
    pass
""")


def test_a_signal_handler_can_use_the_background_thread_during_a_call(run):
    run("""
import signal
from aviary import Aviary, _waiting
client, seen = Aviary(), []
async def look():
    return _waiting.is_blocking()
async def call():
    signal.raise_signal(signal.SIGALRM)
signal.signal(signal.SIGALRM, lambda *_: seen.append(client._loop.run(look())))
_waiting.run_blocking(call(), client._client._sender.lifetime)
assert seen == [False], seen
""")


def test_a_configuration_notices_a_new_process_without_the_hook(run):
    run("""
import os, time
register = os.register_at_fork
def without_configs(**hooks):
    if getattr(hooks.get("after_in_child"), "__module__", "") != "aviary._config":
        register(**hooks)
os.register_at_fork = without_configs
from aviary import Aviary
client = Aviary()
client.set(path + "/n", "1")
config = client.config(path)
config.loaded()
if not os.fork():
    client.set(path + "/n", "2")
    while not config.current:
        time.sleep(0.01)
    os._exit(config.value != dict(n=2))
assert os.wait()[1] == 0
""")
