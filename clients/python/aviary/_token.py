"""The token, which can be in a file that changes, or come from a function."""

import asyncio
import logging
import math
import os
import time
from contextlib import suppress
from pathlib import Path

from ._loop import Loop
from ._time import Stopwatch
from ._token_function import GetToken, TokenFunction, expiry_of
from ._values import AviaryError
from ._waiting import is_blocking, sleep

# For how many seconds a running subscription or session waits for a new token in its file.
LONGEST_TOKEN_WAIT = 30


class Token:
    def __init__(self, given: str | GetToken, loop: Loop) -> None:
        """`given` is a token, @FILE, or a function. For a blocking call, that runs in `loop`."""
        self._loop = loop
        self._function = None if isinstance(given, str) else TokenFunction(given)
        source = given if isinstance(given, str) else ""
        self._file = Path(source[1:]).absolute() if source.startswith("@") else None
        self._text = _read(self._file) if self._file else _checked(source)
        if self._file and not self._text:
            raise AviaryError("unauthenticated", f"The token file {self._file} is empty.")
        self.can_change = bool(self._function or (self._file and self._file.is_file()))
        self._reported: dict[str, str] = {}
        self._expiry = math.inf
        self._renewal: asyncio.Task[None] | None = None
        self._failure: Exception | None = None
        self.has_worked = False
        """Whether a node has accepted a token. A wrong first token must fail at once."""

    async def prepare(self) -> None:
        """Gets a function's first token, and begins to replace one that expires."""
        if self._function and not self._text:
            await self._call_function()
            if not self._text:
                text = f"The token function has failed: {self._failure!r}"
                raise AviaryError("unauthenticated", text) from self._failure
        # Nodes accept the token for another minute, so no request waits for the next one.
        elif time.time() >= self._expiry and (not self._renewal or self._renewal.done()):
            if is_blocking():
                return self._loop.start(self.prepare)
            self._renewal = asyncio.create_task(self._call_function())

    async def _call_function(self) -> None:
        if not self._function:
            return
        if is_blocking():
            return self._loop.run(self._call_function())
        result = await self._function.result()
        if isinstance(result, str):
            self._text = result
            self._expiry = expiry_of(result)
        elif self._text and not self._failure:
            logging.getLogger("aviary").warning("The token function has failed: %r", result)
        self._failure = None if isinstance(result, str) else result

    def restarts_wait(self, refusal: AviaryError) -> bool:
        """Whether a further refusal of one request gets the whole wait for a new token again.

        Several good tokens can expire during one long poll. But a function can also return
        new tokens without end, which are all refused.
        """
        return not self._function or refusal.problem.get("check") == "expired"

    async def changes(self, refused: dict[str, str], within: float) -> bool:
        """Waits until `headers` gives another result."""
        watch = Stopwatch()
        while self.headers() == refused:
            await self._call_function()
            if self.headers() != refused:
                break
            if not self.can_change or watch.elapsed >= within:
                return False
            if self._reported != refused:
                self._reported = refused
                text = "The token in %s is refused. Waiting %s s for a new one."
                logging.getLogger("aviary").warning(text, self._file or "use", round(within))
            await sleep(0.25)
        return True

    def headers(self) -> dict[str, str]:
        # A pipe can be read only once.
        if self._file and os.path.isfile(self._file):
            # The file can be missing or empty while it is replaced.
            with suppress(OSError, AviaryError):
                self._text = _read(self._file) or self._text
        return {"Authorization": f"Bearer {self._text}"} if self._text else {}


def _read(file: Path) -> str:
    saved = file.read_bytes()
    is_wide = saved.startswith((b"\xff\xfe", b"\xfe\xff"))
    text = saved.decode("utf-16" if is_wide else "utf-8", errors="replace")
    if "\0" in text or "\ufffd" in text:
        detail = f"The token file {file} is not UTF-8; save it as UTF-8."
        raise AviaryError("unauthenticated", detail)
    return _checked(text)


def _checked(text: str) -> str:
    text = text.removeprefix("\ufeff").strip()
    if not (text.isascii() and text.isprintable()):
        raise AviaryError("unauthenticated", "A token is one line of ASCII.")
    return text
