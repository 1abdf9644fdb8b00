"""Saved figures, and the verdict on new ones."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path

COMMITTED = Path(__file__).with_name("baseline.json")
JUDGED = ("instructions", "allocations", "system calls")
TOLERANCE = 0.05
# A count near zero needs an absolute tolerance: one more in twenty requests.
SMALLEST_RISE = 0.05


@dataclass(frozen=True)
class Figures:
    versions: dict[str, str]
    # By row and column.
    rows: dict[str, dict[str, float]]

    @staticmethod
    def read(file: Path) -> "Figures":
        return Figures(**json.loads(file.read_text()))

    def write(self, file: Path) -> None:
        file.write_text(json.dumps(asdict(self), indent=2) + "\n")


def mismatches(baseline: Figures, new: Figures) -> list[str]:
    """Why the two cannot be compared."""
    return [
        f"{name} is {version}, not {baseline.versions.get(name)}"
        for name, version in new.versions.items()
        if baseline.versions.get(name) != version
    ]


def excesses(baseline: Figures, new: Figures) -> list[str]:
    """The figures that are too far above the baseline, or have none."""
    found: list[str] = []
    for name, row in new.rows.items():
        if name not in baseline.rows:
            found.append(f"{name}: the baseline lacks this row")
            continue
        for column in JUDGED:
            before, now = baseline.rows[name][column], row[column]
            if now - before >= max(before * TOLERANCE, SMALLEST_RISE):
                found.append(f"{name}: {now:,.2f} {column} instead of {before:,.2f}")
    return found
