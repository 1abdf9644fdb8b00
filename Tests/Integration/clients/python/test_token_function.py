"""A function as the source of the token."""

import asyncio
import contextvars
import threading
from concurrent.futures import ThreadPoolExecutor

import jwt
import pytest
from aviary import AviaryError
from aviary._loop import Loop
from aviary._token import Token


def test_requests_share_the_calls_of_a_token_function():
    results = ["first", OSError("down"), "second"]

    async def get_token():
        result = results.pop(0)
        if isinstance(result, OSError):
            raise result
        return result

    async def use():
        token = Token(get_token, Loop())
        await asyncio.gather(token.prepare(), token.prepare())
        refused = token.headers()
        assert refused == {"Authorization": "Bearer first"}
        assert all(await asyncio.gather(token.changes(refused, 60), token.changes(refused, 60)))
        assert token.headers() == {"Authorization": "Bearer second"}
        with pytest.raises(AviaryError, match="returned no text"):
            await Token(lambda: None, Loop()).prepare()

    asyncio.run(use())


def test_an_expiring_token_is_replaced_before_a_refusal():
    results = [jwt.encode({"exp": 1}, None, "none"), "second"]

    async def use():
        token = Token(lambda: results.pop(0), Loop())
        async with asyncio.timeout(60):
            while token.headers() != {"Authorization": "Bearer second"}:
                await token.prepare()
                await asyncio.sleep(0.01)

    asyncio.run(use())
    assert results == []


@pytest.mark.parametrize(
    ("source", "check", "restarts"),
    [(str, "expired", True), (str, "issuer", False), (str, None, False), ("text", None, True)],
)
def test_only_useless_tokens_of_a_function_share_one_wait(source, check, restarts):
    refusal = AviaryError("unauthenticated", "", check=check)
    assert Token(source, Loop()).restarts_wait(refusal) == restarts


@pytest.mark.parametrize("state", ["full", "shut down"])
def test_a_token_function_needs_no_executor_and_sees_context_variables(state: str) -> None:
    variable = contextvars.ContextVar("token")
    finished = threading.Event()

    async def use() -> dict[str, str]:
        executor = ThreadPoolExecutor(1)
        asyncio.get_running_loop().set_default_executor(executor)
        if state == "full":
            executor.submit(finished.wait)
        else:
            # All executors refuse work once the main thread has returned.
            executor.shutdown()
        variable.set("first")
        token = Token(variable.get, Loop())
        try:
            await token.prepare()
        finally:
            finished.set()
        return token.headers()

    assert asyncio.run(use()) == {"Authorization": "Bearer first"}
