"""Which nodes a client may ask. See "Following the members" in docs/reference/http.md."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from enum import IntEnum

# Another node would answer these differently.
_ROUTES_OF_ONE_NODE = ("/metrics", "/commands", "/v1/recovery")
_HTTPS = re.compile(r"https://([\w.-]+|\[[\w.:%-]+\])(:\d{1,5})?", re.ASCII)


class Rank(IntEnum):
    CONFIGURED = 0
    LEARNED = 1
    DEPARTED = 2


def _same_form(url: str) -> str:
    return url.lower().removesuffix(":443")


def _entries(members: str) -> list[tuple[str, str]]:
    """Each URL with its mark. The URL is empty unless it has `https`."""
    parts = (entry.partition(";") for entry in members.split()[1:])
    return [(url if _HTTPS.fullmatch(url) else "", mark) for url, _, mark in parts]


class KnownNodes:
    """The configured nodes, and the members that these have named.

    Threads share this, so a change replaces a whole list or dictionary.
    """

    def __init__(self, nodes: Sequence[str], *, is_verified: bool) -> None:
        self.configured = list(dict.fromkeys(nodes))
        self.tag = "0"
        self.ensemble: str | None = None
        self._is_verified = is_verified
        self._learned: list[str] = []
        # The configured nodes that the list lacks; None before the first list.
        self._departed: list[str] | None = None
        # The nodes that have refused `ensemble`, each with the name of its own.
        self._strangers: dict[str, str] = {}
        self._reported: set[str] = set()

    @property
    def all(self) -> list[str]:
        return self.ranked(self.configured + self._learned)

    def rank(self, node: str) -> Rank:
        if node in self._learned:
            return Rank.LEARNED
        return Rank.DEPARTED if node in (self._departed or ()) else Rank.CONFIGURED

    def ranked(self, order: Iterable[str]) -> list[str]:
        """Sorts by rank, and keeps the order within each rank."""
        return sorted(order, key=self.rank) if self._learned or self._departed else list(order)

    def arranged(self, order: Sequence[str]) -> list[str]:
        """Fits an order to a new list. Its first node stays first, unless it has left."""
        nodes = self.all
        known = [each for each in dict.fromkeys([*order, *nodes]) if each in nodes]
        kept = [each for each in known[:1] if self.rank(each) != Rank.DEPARTED]
        return kept + self.ranked(known[len(kept) :])

    def may_ask(self, node: str, target: str) -> bool:
        return node not in self._learned or not target.startswith(_ROUTES_OF_ONE_NODE)

    def headers(self, node: str) -> dict[str, str]:
        headers = {"Aviary-Members": self.tag} if self._trusts(node) else {}
        if len(self.configured) + len(self._learned) > 1:
            headers["Aviary-Ensemble"] = self.ensemble or "several"
        return headers

    def note(self, node: str, status: int, headers: Mapping[str, str]) -> list[str]:
        """Takes in a node's answer, whose headers have small letters. Returns warnings."""
        name, members = headers.get("aviary-ensemble"), headers.get("aviary-members")
        if status == 421 and name:
            self._strangers = self._strangers | {node: name}
            self._follow_majority([each for each in self.all if self.rank(each) != Rank.DEPARTED])
            return []
        if name and self.ensemble in (None, "none"):
            self.ensemble = name
        warnings = self._report_strangers(but=node) if self._strangers else []
        if members and self._trusts(node):
            own = [_same_form(url) for url, _ in _entries(members)[:1]]
            if own == [_same_form(node)]:
                warnings += self._believe(members)
        return warnings

    def note_failed_round(self, *, has_met_member: bool) -> None:
        """Each node was asked, and none has served the request."""
        names = self._names_at(self.all)
        # Members without a leader give way to a restored node too.
        if successors := [each for each in names if each.endswith(";successor")]:
            self._follow(successors[0])
        elif has_met_member:
            return
        elif names and self.ensemble is None:
            self._follow(names[0])
        else:
            self._follow_majority(self.configured)

    def _trusts(self, node: str) -> bool:
        return self._is_verified and node.startswith("https://")

    def _names_at(self, nodes: list[str]) -> list[str]:
        return [name for each in nodes if (name := self._strangers.get(each))]

    def _follow_majority(self, nodes: list[str]) -> None:
        for name, count in Counter(self._names_at(nodes)).most_common(1):
            if 2 * count > len(nodes):
                self._follow(name)

    def _follow(self, name: str) -> None:
        self.ensemble = name.partition(";")[0]
        self._strangers = {node: own for node, own in self._strangers.items() if own != name}

    def _report_strangers(self, *, but: str) -> list[str]:
        self._strangers = {node: own for node, own in self._strangers.items() if node != but}
        new = [each for each in self._strangers if self.ensemble and each not in self._reported]
        self._reported.update(new)
        return [f"{each} belongs to another ensemble, so it is not used." for each in new]

    def _believe(self, members: str) -> list[str]:
        entries = _entries(members)
        listed = {_same_form(url) for url, mark in entries if mark in ("", "observer")}
        own = {_same_form(each) for each in self.configured}
        gone = [each for each in self.configured if _same_form(each) not in listed]
        new = [] if self._departed is None else [e for e in gone if e not in self._departed]
        self._learned = [
            url for url, mark in entries if url and not mark and _same_form(url) not in own
        ]
        self._departed, self.tag = gone, members.split()[0]
        return [
            f"{each} has left the list of members. Replace it among your addresses." for each in new
        ]
