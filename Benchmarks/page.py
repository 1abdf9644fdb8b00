"""Writes the figures of a run into the parts of a page that begin with `<!-- bench: NAME -->`."""

import re
import statistics
from collections.abc import Iterator, Mapping

from results import AVIARY, BARE, CONSUL, ETCD, ZOOKEEPER, Row, Section, cell, number

PART = re.compile(r"(?s)(<!-- bench: (.*?) -->\n).*?(<!-- end -->)")


def table(rows: list[Row], *, is_short: bool = False) -> str:
    shown = (AVIARY, ZOOKEEPER, ETCD, CONSUL, *(() if is_short else (BARE,)))
    systems = [each for each in shown if any(each in row.figures for row in rows)]
    lines = [f"| | unit | {' | '.join(systems)} |", "|---|---|" + "--:|" * len(systems)]
    for row in rows:
        cells = {s: number(row.median(s)) if is_short else cell(v) for s, v in row.figures.items()}
        figures = " | ".join(cells.get(each, "") for each in systems)
        lines.append(f"| {row.headline if is_short else row.work} | {row.unit} | {figures} |")
    return "\n".join(lines) if rows else ""


def conditions(sections: Mapping[str, Section]) -> Iterator[str]:
    first = min(sections.values(), key=lambda each: each.run)
    yield f"Measured on {first.run[:10]}: {first.conditions}"
    for name, each in sections.items():
        if each.run != first.run:
            end = "." if each.conditions == first.conditions else f": {each.conditions}"
            yield f"The section `{name}` was measured separately, on {each.run[:10]}{end}"

    floors = [each.floor for each in sections.values() if each.floor]
    if not floors:
        return
    when = "each section" if len(floors) == len(sections) else f"{len(floors)} of the sections"

    def floor(kind: str) -> str:
        times = [each[kind] for each in floors]
        return f"{statistics.median(times):.0f} µs ({min(times):.0f}–{max(times):.0f})"

    yield (
        f"On this machine, it takes {floor('disk')} to write and sync a block of 4 KiB, and "
        f"{floor('loopback')} to send a byte over TCP on loopback and back. Both were measured "
        f"before {when}."
    )


def paragraphs(part: str, sections: Mapping[str, Section]) -> Iterator[str]:
    """`part` is "summary", "conditions", or the names of sections."""
    if part == "summary":
        rows = [row for each in sections.values() for row in each.rows if row.headline]
        yield table(rows, is_short=True)
        for each in sections.values():
            if any(row.headline for row in each.rows):
                yield from each.notes
    elif part == "conditions":
        yield from conditions(sections)
    else:
        found = [sections[name] for name in part.split() if name in sections]
        yield table([row for each in found for row in each.rows])
        yield from (note for each in found for note in each.notes)
        if missing := [f"`{name}`" for name in part.split() if name not in sections]:
            yield f"Not measured in this run: {', '.join(missing)}."


def filled(text: str, sections: Mapping[str, Section]) -> str:
    def part(old: re.Match[str]) -> str:
        content = "\n\n".join(filter(None, paragraphs(old[2], sections)))
        return f"{old[1]}\n{content}\n\n{old[3]}"

    return PART.sub(part, text)
