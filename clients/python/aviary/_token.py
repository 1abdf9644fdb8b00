"""The token, which can be in a file that changes."""

import asyncio
import logging
import os
from contextlib import suppress
from pathlib import Path

from ._time import Stopwatch
from ._values import AviaryError

# For how many seconds a running subscription or session waits for a new token in its file.
LONGEST_TOKEN_WAIT = 30


class Token:
    def __init__(self, source: str) -> None:
        """`source` is a token, or @FILE."""
        self._file = Path(source[1:]).absolute() if source.startswith("@") else None
        self._text = _read(self._file) if self._file else _checked(source)
        self.can_change = bool(self._file and self._file.is_file())
        self._reported: dict[str, str] = {}
        self.has_worked = False
        """Whether a node has accepted a token. A wrong first token must fail at once."""

    async def changes(self, refused: dict[str, str], within: float) -> bool:
        """Waits until `headers` gives another result."""
        watch = Stopwatch()
        while self.headers() == refused:
            if not self.can_change or watch.elapsed >= within:
                return False
            if self._reported != refused:
                self._reported = refused
                text = "The token in %s is refused. Waiting %s s for a new one."
                logging.getLogger("aviary").warning(text, self._file, within)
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
