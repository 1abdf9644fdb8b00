"""Lets a busy client use its idempotency keys again.

See docs/internals/zookeeper/semantics.md, "Slots".
"""

import secrets
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace

from ._key import retention_in
from ._time import Stopwatch

# After so many seconds without an offer, the ensemble may have been restored.
_MAX_IDLE = 1


@dataclass(frozen=True)
class Slot:
    """A key, and the number of its next write."""

    owner: object
    """The process and the credentials that may use the slot."""
    key: str = field(default_factory=lambda: secrets.token_hex(16))
    number: int = 0
    age: Stopwatch = field(default_factory=Stopwatch)
    max_age: float = 0

    def new_header(self) -> str:
        """The `Idempotency-Key` for all copies of one write."""
        return f"{self.key} {self.number} {secrets.token_hex(8)}" if self.number else self.key


class Slots:
    """The slots that no write is using. Several threads may share them."""

    def __init__(self) -> None:
        self._free: deque[Slot] = deque()
        self._idle = Stopwatch()

    def take(self, owner: object) -> Slot:
        self._drop_all_if_idle()
        with suppress(IndexError):
            while True:
                slot = self._free.pop()
                if slot.owner == owner and slot.age.elapsed < slot.max_age:
                    return slot
        return Slot(owner)

    def keep_if_offered(self, slot: Slot, headers: Mapping[str, str]) -> None:
        """`headers` are those of the successful answer to the slot's write."""
        number = slot.number + 1
        if headers.get("Aviary-Key-Next") == str(number):
            self._drop_all_if_idle()
            self._idle = Stopwatch()
            self._free.append(replace(slot, number=number, max_age=retention_in(headers) / 10))

    def _drop_all_if_idle(self) -> None:
        if self._idle.elapsed >= _MAX_IDLE:
            self._free.clear()
