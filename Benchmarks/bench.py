"""What every section uses: it starts and ends systems, repeats measurements, and collects rows."""

import argparse
import os
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

import noise
from results import Row, Target, cell
from systems import Aviary, System, load

KEYS = 1000
Kind = TypeVar("Kind", bound=System)
# The figures of one round, by name.
Round = dict[str, float]


def column(
    found: Mapping[str, list[Round]], figure: str, scale: float = 1
) -> dict[str, list[float]]:
    return {name: [scale * each[figure] for each in rounds] for name, rounds in found.items()}


class Bench:
    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder = options, folder
        self.running: list[System] = []
        self.verdicts: list[str] = []
        # Of the current section.
        self.rows: list[Row] = []
        self.notes: list[str] = []

    @property
    def long_seconds(self) -> float:
        """The length of a round in the rows that the README repeats."""
        return max(10.0, float(self.options.seconds))

    def add(
        self,
        work: str,
        unit: str,
        figures: Mapping[str, Sequence[float]],
        *targets: Target,
        headline: str | None = None,
    ) -> None:
        rounded = {name: [round(each, 4) for each in values] for name, values in figures.items()}
        row = Row(work, unit, rounded, headline)
        self.rows.append(row)
        cells = "; ".join(f"{name} {cell(values)}" for name, values in rounded.items())
        verdicts = [row.verdict(each) for each in targets]
        self.verdicts += verdicts
        print(f"{work} [{unit}]: {cells}", *verdicts, sep="\n    ", flush=True)

    def add_cpu(self, work: str, found: Mapping[str, list[Round]], *targets: Target) -> None:
        """Adds a row with the CPU time of all servers for one request."""
        self.add(f"{work}: CPU for a request", "µs", column(found, "cpu", 1e6), *targets)

    def note(self, problem: str) -> None:
        """Reports a problem of this run, now and below the table."""
        print(problem, file=sys.stderr)
        self.notes.append(problem)

    def start(self, kind: type[Kind], *arguments: Any, **sizes: Any) -> Kind:
        system = kind(Path(tempfile.mkdtemp(dir=self.folder)), *arguments, **sizes)
        self.running.append(system)
        return system

    def start_filled(self, keys: int) -> Aviary:
        """Starts Aviary with this many keys. The leader is the last of its servers."""
        system = self.start(Aviary)
        system.create_keys(keys)
        system.servers = system.leader_last()
        load(system.servers, system.write(), "--seconds", "2", "--keys", str(KEYS))
        os.sync()
        return system

    def end(self, *systems: System) -> None:
        for system in systems or list(self.running):
            system.end()
            self.running.remove(system)

    def measure(
        self,
        system: System,
        servers: list[str],
        work: list[str],
        connections: int,
        *more: str,
        seconds: float | None = None,
    ) -> Round:
        seconds = seconds or self.options.seconds
        before = system.cpu()
        options = ["--connections", str(connections), "--seconds", str(seconds), "--warmup", "0.3"]
        found: Round = load(servers, work, *options, "--keys", str(KEYS), *more)
        found["cpu"] = (system.cpu() - before) / max(1, found["all"])
        if found["failures"]:
            self.note(f"In one round of {system.name}, {found['failures']:,} requests failed.")
        return found

    def alternate(
        self, runs: Mapping[str, Callable[[], Round]], figure: str = "rate"
    ) -> dict[str, list[Round]]:
        rounds, extra = self.options.rounds, self.options.extra_rounds
        return dict(noise.alternate(runs, rounds, extra, lambda found: found[figure]))

    def slow_rounds(self) -> Iterator[int]:
        """The rounds of one system in a measurement that may take many seconds."""
        end = time.monotonic() + self.options.repeat_for
        for number in range(self.options.rounds):
            yield number
            if time.monotonic() > end:
                return
