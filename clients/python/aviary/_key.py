"""For how long an idempotency key may be sent. See docs/internals/calls.md."""

from collections.abc import Mapping
from urllib.parse import quote

from ._time import Stopwatch

# In seconds, unless a node announces less.
USUAL_RETENTION = 600


def retention_in(headers: Mapping[str, str]) -> float:
    """The seconds for which keys are kept, according to a node's answer."""
    stated = headers.get("Aviary-Key-Retention-Ms", "")
    return min(USUAL_RETENTION, float(stated) / 1000) if stated.isdecimal() else USUAL_RETENTION


class Key:
    """All requests of one call share this."""

    def __init__(self, text: str) -> None:
        self.target = "/v1/outcomes/" + quote(text, safe="")
        # No copy that may have been applied is older.
        self._age = Stopwatch()
        self._confirmed: Stopwatch | None = None
        self._retention: float = USUAL_RETENTION
        self._share = 0.5
        self._may_be_used = False
        self._credentials: dict[str, str] | None = None

    @property
    def may_be_used(self) -> bool:
        """Whether a copy with this key may have been applied."""
        return self._may_be_used

    def credentials(self, newest: dict[str, str]) -> dict[str, str]:
        """Keeps those of a lost copy, because a token with another name has other keys."""
        if not self._may_be_used or self._credentials is None:
            self._credentials = newest
        return self._credentials

    @property
    def left(self) -> float:
        """The seconds in which it may be sent. A short retention does not limit the first copy."""
        retention = self._retention if self._may_be_used else USUAL_RETENTION
        return self._share * retention - self._age.elapsed

    @property
    def needs_retention(self) -> bool:
        """Whether a node must state the retention before the key is sent again."""
        return self._may_be_used and (not self._confirmed or self._confirmed.elapsed > 1)

    @property
    def advice(self) -> str:
        """How a user learns an unknown outcome."""
        if self.left > 0:
            return f"see {self.target}"
        return "check the data, because its key has expired (idempotency.retention)"

    def may_have_doubled(self, headers: Mapping[str, str]) -> bool:
        """Whether this success came so late that the nodes may have forgotten an earlier copy."""
        is_late = self._may_be_used and self._age.elapsed > self._retention
        return is_late and "Idempotency-Replayed" not in headers

    def note_answer(self, headers: Mapping[str, str]) -> None:
        if "Aviary-Node" not in headers:
            return
        self._confirmed = Stopwatch()
        self._retention = min(self._retention, retention_in(headers))

    def note_lost_copy(self, age: Stopwatch) -> None:
        """The key's age counts from the first attempt whose outcome is unknown."""
        if not self._may_be_used:
            self._age = age
        self._may_be_used = True

    def use_reserve(self) -> None:
        """Adds the time that is kept for learning the outcome of a write."""
        self._share = 0.75
