"""Ages and pauses."""

import random
import time


class Stopwatch:
    """One clock stops while the machine sleeps, and the other can be set back."""

    def __init__(self) -> None:
        self._steady, self._wall = time.monotonic(), time.time()

    @property
    def elapsed(self) -> float:
        return max(time.monotonic() - self._steady, time.time() - self._wall)


def pause(turn: int, chance: float | None = None) -> float:
    """The seconds after the failed round `turn`, counted from 0. `chance` is from 0 to 1."""
    chance = random.SystemRandom().random() if chance is None else chance
    return min(0.1 * 2.0 ** min(turn, 5), 2) * (1 - chance / 2)
