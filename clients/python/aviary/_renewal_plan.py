"""Where and when a session is renewed. See "Renewing a session" in docs/internals/calls.md."""

from dataclasses import dataclass

from ._nodes import KnownNodes
from ._time import pause
from ._token import LONGEST_TOKEN_WAIT


@dataclass(frozen=True)
class Attempt:
    node: str
    patience: float
    """For how long the node may be silent."""
    head_start: float
    """After this time without an answer, the next attempt begins beside this one."""


class RenewalPlan:
    """Two nodes take turns, so that the failure of one leaves an open connection."""

    def __init__(self, nodes: list[str], opener: str, timeout: float, known: KnownNodes) -> None:
        self._known, self._tag = known, known.tag
        # The next node comes first.
        self._nodes = nodes
        self._timeout = timeout
        self.confirmed(opener)

    def confirmed(self, node: str) -> None:
        self._nodes = [each for each in self._nodes if each != node]
        # A learned node takes no turns with a configured one.
        rank = self._known.rank
        self._nodes.insert(0 if self._nodes and rank(self._nodes[0]) > rank(node) else 1, node)
        self._last_good = node
        self._attempts = 0
        # The attempts that have failed within their head start.
        self._failures = 0

    def next(self, age: float) -> Attempt:
        """`age` is the time since the last confirmed renewal was sent."""
        if self._tag != (tag := self._known.tag):
            self._nodes, self._tag = self._known.arranged(self._nodes), tag
        node = self._nodes.pop(0)
        self._nodes.append(node)
        self._attempts += 1
        usual = min(self._timeout / 8, 5)
        if self._attempts <= 3:
            return Attempt(node, self._timeout / 2, usual)
        # Overloaded nodes serve only some new connections, so a lease in danger needs many tries.
        return Attempt(node, usual, max(usual / 10, 0.25) if age < self._timeout else usual)

    def pause_after_failure(self) -> float:
        self._failures += 1
        rounds, rest = divmod(self._failures, len(self._nodes))
        return 0 if rest else min(pause(rounds - 1), self._timeout / 12)

    def is_final(self, code: str, node: str, age: float, can_get_token: bool) -> bool:
        """Whether an error ends the session. A token may be valid at only one node."""
        if code in ("session-expired", "closed"):
            return True
        if code in ("unavailable", "certificate"):
            return False
        may_get_token = can_get_token and age < self._timeout / 6 + LONGEST_TOKEN_WAIT
        if code == "unauthenticated" and may_get_token:
            return False
        return age > self._timeout or node == self._last_good
