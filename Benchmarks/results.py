"""What a run has measured, section by section, and how it compares with the targets."""

import json
import statistics
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

import noise

AVIARY, ZOOKEEPER, ETCD, CONSUL, BARE = "Aviary", "ZooKeeper", "etcd", "Consul", "bare server"
# A system or None, "<=" or ">=", and a factor. The limit for Aviary's median is the factor times
# that system's median, or the factor itself.
Target = tuple[str | None, str, float]


def number(value: float) -> str:
    if abs(value) >= 100 or value == int(value):
        return f"{value:,.0f}"
    return f"{value:.1f}" if abs(value) >= 10 else f"{value:.2f}"


def cell(values: Sequence[float]) -> str:
    text = number(statistics.median(values))
    if len(values) > 1:
        text += f" ({number(min(values))}–{number(max(values))})"
    return text + " ~" * int(noise.spread(values) > noise.TOLERATED_SPREAD)


@dataclass
class Row:
    work: str
    unit: str
    # Each system's values of all rounds.
    figures: dict[str, list[float]]
    # Its title in the short table for users, if it belongs there.
    headline: str | None = None

    def median(self, system: str) -> float:
        return statistics.median(self.figures[system])

    def verdict(self, target: Target) -> str:
        system, relation, factor = target
        value = self.median(AVIARY) / (self.median(system) if system else 1)
        is_met = value <= factor if relation == "<=" else value >= factor
        found = f"{number(value)} {f'× {system}' if system else self.unit}".strip()
        return f"{'met' if is_met else 'MISSED'}: {self.work}: {found} ({relation} {factor:,})"


@dataclass
class Section:
    # The machine, the versions and the options, as text.
    conditions: str
    # When the run began that has measured it.
    run: str
    rows: list[Row] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    # The microseconds of a sync ("disk") and of a round trip ("loopback"), just before.
    # Empty if the program `Floor` was not built.
    floor: dict[str, float] = field(default_factory=dict)
    steal: float = 0
    seconds: float = 0


def read(file: Path) -> dict[str, Section]:
    return {
        name: Section(**each | {"rows": [Row(**row) for row in each["rows"]]})
        for name, each in json.loads(file.read_text()).get("sections", {}).items()
    }


def write(sections: dict[str, Section], file: Path) -> None:
    found = {"sections": {name: asdict(each) for name, each in sections.items()}}
    file.write_text(json.dumps(found, indent=1, ensure_ascii=False) + "\n")
