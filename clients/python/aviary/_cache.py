"""The last good state of a document in a file. See "The cache file" in docs/reference/exec.md."""

import glob
import os
import re
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ._connection import log
from ._json import dumps, loads


@dataclass(frozen=True)
class State:
    document: Any
    """Programs get only copies of it."""
    zxid: str
    ensemble: str | None


def best_first(cached: State | None, local: Sequence[State]) -> list[State]:
    """Orders the states for a start without a quorum. Zxids of two ensembles have no order."""
    states = list(local)
    if cached and (
        not cached.ensemble or all(each.ensemble in (None, cached.ensemble) for each in local)
    ):
        states.append(cached)
    return sorted(states, key=lambda each: each.zxid, reverse=True)


@dataclass(frozen=True)
class Cache:
    """Trouble with the file gives only a warning."""

    file: Path
    nodes: Sequence[str]
    path: str
    values: str

    def load(self) -> State | None:
        try:
            self._check_kind()
            saved = loads(self.file.read_bytes())
            if saved["path"] != self.path:
                raise ValueError("it is for another path")
            if not set(str(saved["endpoints"]).split(",")) & set(self.nodes):
                raise ValueError("it comes from other nodes")
            document, zxid = saved["document"], saved["zxid"]
            if not isinstance(document, dict) or not re.fullmatch("[0-9a-f]{16}", zxid):
                raise ValueError("it is damaged")
            if (saved["values"] == "text") != (self.values == "text"):
                document = {key: _converted(each, self.values) for key, each in document.items()}
            return State(document, zxid, saved["ensemble"])
        except FileNotFoundError:
            return None
        except (OSError, ValueError, KeyError, TypeError, RecursionError) as error:
            log.warning("The cache %s is not used: %s", self.file, error)
            return None

    def save(self, state: State) -> None:
        saved = {
            "ensemble": state.ensemble,
            "endpoints": ",".join(self.nodes),
            "path": self.path,
            "values": self.values,
            "zxid": state.zxid,
        }
        try:
            text = dumps({**saved, "document": state.document}) + "\n"
            self._check_kind()
            descriptor, new = tempfile.mkstemp(dir=self.file.parent, prefix=self._draft_prefix)
            try:
                with open(descriptor, "wb") as output:
                    output.write(text.encode())
                    output.flush()
                    os.fsync(descriptor)
                os.replace(new, self.file)
            finally:
                Path(new).unlink(missing_ok=True)
        except (OSError, ValueError, RecursionError) as error:
            log.warning("The cache %s is not written: %s", self.file, error)

    @property
    def _draft_prefix(self) -> str:
        return f".{self.file.name}.draft-"

    def remove_old_drafts(self) -> None:
        """A program that ends while it saves leaves one. A young one may be another worker's."""
        try:
            for draft in self.file.parent.glob(glob.escape(self._draft_prefix) + "*"):
                if draft.stat().st_mtime < time.time() - 60:
                    draft.unlink()
        except OSError as error:
            log.debug("A draft of the cache %s stays: %s", self.file, error)

    def discard(self) -> None:
        """Deletes the file if it is the cache of this document."""
        try:
            if self.load():
                self.file.unlink(missing_ok=True)
        except OSError as error:
            log.warning("The cache %s is not deleted: %s", self.file, error)

    def _check_kind(self) -> None:
        if self.file.is_file():
            with self.file.open("rb") as content:
                if content.read(11) not in (b"", b'{"ensemble"'):
                    raise ValueError("the file is not a cache")
        elif self.file.exists():
            raise ValueError("it is not a regular file")


def _converted(value: Any, view: str) -> Any:
    """A value of the other view. A text gets the type that it spells."""
    if isinstance(value, dict) and value:
        return {key: _converted(each, view) for key, each in value.items()}
    if view == "text":
        return value if isinstance(value, str) else "" if value in (None, {}) else dumps(value)
    if isinstance(value, str) and re.fullmatch(r"true|false|-?[0-9]\S*|\[.*\]", value, re.DOTALL):
        with suppress(ValueError):
            return loads(value)
    return value
