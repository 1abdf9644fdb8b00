"""Tells how much other work on the machine disturbs a measurement, and repeats disturbed ones."""

import statistics
from pathlib import Path

# Rounds are repeated while the middle ones differ by more than this share of their median.
TOLERATED_SPREAD = 0.15


class Steal:
    """The share of the time in which the host has used this machine's cores for something else,
    since this object was made. It is 0 on a host that does not tell."""

    def __init__(self):
        self.before = self.ticks()

    @staticmethod
    def ticks():
        # user, nice, system, idle, iowait, irq, softirq, steal
        return [int(each) for each in Path("/proc/stat").read_text().split()[1:9]]

    @property
    def share(self):
        passed = [now - before for now, before in zip(self.ticks(), self.before)]
        return passed[-1] / max(1, sum(passed))


def spread(values):
    """How much the three values around the median differ, as a share of the median. So a few
    disturbed rounds among many do not count."""
    values = sorted(values)
    outside = max(0, len(values) - 3) // 2
    middle = values[outside : len(values) - outside]
    return (middle[-1] - middle[0]) / (statistics.median(values) or 1)


def alternate(runs, rounds, extra, figure):
    """Calls each system's function in turn, in every round, and returns all results by name.

    If the `figure` of a system spreads too much, all systems get two more rounds, up to `extra`.
    """
    found = {name: [] for name in runs}
    for more in (rounds, *[2] * (extra // 2)):
        for _ in range(more):
            for name, run in runs.items():
                found[name].append(run())
        if all(spread(map(figure, each)) <= TOLERATED_SPREAD for each in found.values()):
            break
    return found
