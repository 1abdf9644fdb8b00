"""When a lock's session serves the next contender."""

from contextlib import ExitStack

import httpx
import pytest
from aviary import AviaryError
from aviary._connection import Connection
from harness.waiting import eventually


def used(client, path):
    with client.lock(path) as lock:
        return lock._session


def idle(client, path):
    """A slow answer ends a session, so this may take several locks."""
    return eventually(lambda: not (session := used(client, path)).ended and session, "one is kept")


def is_open(url, session):
    return httpx.get(f"{url}/v1/sessions/{session.id}", headers=session.headers).is_success


def test_a_session_serves_one_contender_at_a_time(client, path):
    def is_used_again():
        with client.lock(path) as old:
            pass
        with client.lock(path, shared=True) as one, client.lock(path, shared=True) as other:
            if old.held or not one.held or one._session is other._session:
                pytest.fail("the locks disturb each other")
            return one._session is old._session

    eventually(is_used_again, "a session is used again")


@pytest.mark.parametrize("method", ["POST", "DELETE"])
def test_a_lost_answer_ends_the_session(client, url, path, monkeypatch, method):
    real = Connection.exchange

    async def exchange(self, node, request, *limits):
        answer = await real(self, node, request, *limits)
        if request.method == method and request.target.startswith("/v1/locks"):
            monkeypatch.undo()
            raise AviaryError("unavailable", "lost", outcome="unknown")
        return answer

    monkeypatch.setattr(Connection, "exchange", exchange)
    assert used(client, path).ended
    assert client.children(path) == []


def test_a_session_that_has_ended_while_idle_is_replaced(client, url, path):
    session = idle(client, path)
    httpx.delete(f"{url}/v1/sessions/{session.id}", headers=session.headers)
    assert used(client, path) is not session


def test_idle_sessions_are_few_and_end(client, url, path):
    with ExitStack() as stack:
        locks = [stack.enter_context(client.lock(path, shared=True)) for _ in range(10)]
        assert is_open(url, locks[0]._session)
    assert len(client._client._idle._returned) <= 8
    eventually(lambda: all(lock._session.ended for lock in locks), "all are closed")
    session = idle(client, path)
    client.close()
    assert not is_open(url, session)


def test_an_idle_session_stays_with_the_parent_of_a_fork(run):
    run("""
import os
from aviary import Aviary
client = Aviary()
def used():
    with client.lock(path) as lock:
        return lock._session.id
first = used()
if os.fork() == 0:
    os._exit(used() == first)
assert os.wait()[1] == 0
""")
