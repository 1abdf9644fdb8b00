"""Prints what one request costs, and compares it with a baseline."""

import argparse
import sys
from pathlib import Path

from . import machine
from .baseline import COMMITTED, TOLERANCE, Figures, excesses, mismatches
from .callgrind import COLUMNS, summary
from .causes import profile
from .systems import measure_rows
from .workloads import USUAL, WORKS


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m Benchmarks.cost", description=__doc__)
    parser.add_argument("binary", type=Path, help="a release build that is not stripped")
    parser.add_argument("--only", nargs="+", choices=WORKS, default=USUAL)
    parser.add_argument("--port", type=int, default=30500, help="the first of 16 loopback ports")
    parser.add_argument("--profile", type=Path, help="a folder for one report per row")
    parser.add_argument("--baseline", type=Path, default=COMMITTED, help="compare with this file")
    parser.add_argument("--save", type=Path, help="write a baseline, and do not judge")
    return parser.parse_args()


def table_line(name: str, row: dict[str, float], baseline: Figures) -> str:
    cells = [f"{value:,.{0 if value >= 100 else 2}f}" for value in row.values()]
    if name in baseline.rows:
        cells[0] += f" ({row['instructions'] / baseline.rows[name]['instructions'] - 1:+.2%})"
    return f"| {WORKS[name].title} | {' | '.join(cells)} |"


def judge(baseline: Figures, new: Figures) -> None:
    if reasons := mismatches(baseline, new):
        print(f"Not judged, because the baseline has other versions: {'; '.join(reasons)}.")
    elif found := excesses(baseline, new):
        advice = "If this is intended, run `make cost-baseline`, and say why in the commit."
        sys.exit("\n".join([f"{TOLERANCE:.0%} or more above the baseline:", *found, advice]))
    else:
        print(f"No row is {TOLERANCE:.0%} above the baseline.")


def main() -> None:
    options = arguments()
    if obstacle := machine.obstacle():
        print(f"Not measured: {obstacle}.")
        sys.exit(1 if options.save else 0)
    baseline, new = Figures.read(options.baseline), Figures(machine.versions(), {})
    print(f"| per request | {' | '.join(COLUMNS)} |\n|---|{'--:|' * len(COLUMNS)}")
    for name, counts in measure_rows(options.binary.resolve(), options.only, options.port):
        new.rows[name] = {column: round(value, 2) for column, value in summary(counts).items()}
        print(table_line(name, new.rows[name], baseline), flush=True)
        if options.profile:
            options.profile.mkdir(parents=True, exist_ok=True)
            (options.profile / f"{name}.txt").write_text("\n".join(profile(counts)) + "\n")
    if options.save:
        new.write(options.save)
    else:
        judged = {n: row for n, row in new.rows.items() if n in USUAL or n in baseline.rows}
        judge(baseline, Figures(new.versions, judged))


if __name__ == "__main__":
    main()
