"""The token, which can be in a file that changes, or come from a function."""

import asyncio
import logging
import os
from contextlib import suppress
from pathlib import Path

from ._time import Stopwatch
from ._token_function import GetToken, TokenFunction
from ._values import AviaryError

# For how many seconds a running subscription or session waits for a new token in its file.
LONGEST_TOKEN_WAIT = 30


class Token:
    def __init__(self, given: str | GetToken) -> None:
        """`given` is a token, @FILE, or a function."""
        self._function = None if isinstance(given, str) else TokenFunction(given)
        source = given if isinstance(given, str) else ""
        self._file = Path(source[1:]).absolute() if source.startswith("@") else None
        self._text = _read(self._file) if self._file else _checked(source)
        self.can_change = bool(self._function or (self._file and self._file.is_file()))
        self._reported: dict[str, str] = {}
        self.has_worked = False
        """Whether a node has accepted a token. A wrong first token must fail at once."""

    async def prepare(self) -> None:
        """Gets a function's first token."""
        if self._function and not self._text and (failure := await self._call_function()):
            raise failure

    async def _call_function(self) -> AviaryError | None:
        if not self._function:
            return None
        result = await self._function.result()
        if isinstance(result, Exception):
            return AviaryError("unauthenticated", f"The token function has failed: {result!r}")
        self._text = _checked(result)
        return None

    async def changes(self, refused: dict[str, str], within: float) -> bool:
        """Waits until `headers` gives another result."""
        watch = Stopwatch()
        while self.headers() == refused:
            failure = await self._call_function()
            if self.headers() != refused:
                break
            if not self.can_change or watch.elapsed >= within:
                if failure:
                    logging.getLogger("aviary").warning("%s", failure)
                return False
            if self._reported != refused:
                self._reported = refused
                text = "The token in %s is refused. Waiting %s s for a new one."
                logging.getLogger("aviary").warning(text, self._file or "the function", within)
            await asyncio.sleep(0.25)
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
    return _checked(saved.decode("utf-16" if is_wide else "utf-8", errors="replace"))


def _checked(text: str) -> str:
    text = text.removeprefix("\ufeff").strip()
    if not (text.isascii() and text.isprintable()):
        raise AviaryError("unauthenticated", "A token is one line of ASCII.")
    return text
