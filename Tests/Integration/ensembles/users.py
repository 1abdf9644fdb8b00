"""Writers and holders of locks, which measure what a fault costs them."""

import contextlib
import itertools
import threading
import time

from harness import aviary
from harness.load import Load
from harness.networked import ManagedEnsemble
from harness.processes import Process
from harness.waiting import eventually

# The most seconds without an acknowledged write.
AFTER_A_CLEAN_FAULT = 1
AFTER_ANY_FAULT = 3.5

# Of `aviary lock`, which has given up after this many seconds without a renewal.
SESSION_TIMEOUT = 20


class SteadyLoad(Load):
    """Two writers, each with up to 20 writes a second."""

    def __init__(self, members, count=2, base="/load"):
        super().__init__(members, count, base)
        self._turns = {promises.folder: threading.Lock() for promises in self.promises}

    @contextlib.contextmanager
    def interrupted(self):
        """No write is on its way while the block runs."""
        with contextlib.ExitStack() as stack:
            for turn in self._turns.values():
                stack.enter_context(turn)
            yield

    def wait_for_writes(self):
        wanted = self.acknowledged + 10
        eventually(lambda: self.acknowledged >= wanted, "writes work", 60)

    def outage(self, since):
        """As `longest_gap`, but without any time before this moment, and up to the present."""
        times = [each for promises in self.promises for each in promises.times if each > since]
        moments = sorted([since, *times, time.monotonic()])
        return max(later - earlier for earlier, later in itertools.pairwise(moments))

    def _create(self, client, promises, number):
        time.sleep(self._pause(promises))
        with self._turns[promises.folder]:
            return super()._create(client, promises, number)

    def _pause(self, promises):
        return 0.05


class DenseLoad(SteadyLoad):
    """A write begins every 20 ms. The writers take turns, so each write may need 400 ms."""

    INTERVAL = 0.02

    def __init__(self, members):
        super().__init__(members, count=20)

    def _pause(self, promises):
        offset = self.promises.index(promises) * self.INTERVAL
        return (offset - time.monotonic()) % (len(self.promises) * self.INTERVAL)


class Users:
    """Writers at the healthy members, and three `aviary lock` that know all members. A context.

    Across regions, the locks' holders run at the members 1 to 3, and the load is dense.
    """

    def __init__(self, ensemble, healthy):
        is_spread = isinstance(ensemble, ManagedEnsemble) and ensemble.regions
        self.load = DenseLoad(healthy) if is_spread else SteadyLoad(healthy)
        self._places = [1, 2, 3] if is_spread else ["switch"] * 3
        self._ensemble = ensemble
        self._locks = []

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self._take_locks(stack)
            stack.enter_context(self.load)
            self.load.wait_for_writes()
            self._running = stack.pop_all()
        self.start_clock()
        return self

    def __exit__(self, *_):
        self._running.close()

    def start_clock(self):
        """Only the time from now on counts as an outage."""
        self._began = time.monotonic()

    def check(self, limit, has_lasting_fault=True):
        """Ends the users, and checks their locks, their writes, and their longest wait."""
        if has_lasting_fault:
            # Only then is it certain that each lock has been renewed in spite of the fault.
            time.sleep(SESSION_TIMEOUT)
        self.load.wait_for_writes()
        outage = self.load.outage(self._began)
        lost = [lock.output() for lock in self._locks if not lock.alive or "stopped" in lock.tail()]
        print(f"no writes for {outage:.2f} s, {len(lost)} locks lost")
        self._running.close()
        check_writes(self.load)
        assert outage <= limit
        assert not lost

    def _take_locks(self, stack):
        ensemble = self._ensemble
        is_managed = isinstance(ensemble, ManagedEnsemble)
        scheme = "https" if is_managed else "http"
        urls = [f"{scheme}://{member.http.host}:{member.http.port}" for member in ensemble]
        options = ["--endpoints", ",".join(urls)]
        if is_managed:
            options += ensemble.connection_options()
        program = ["sh", "-c", "trap 'echo stopped; exit' TERM; echo running; sleep 300 & wait"]
        for number, place in enumerate(self._places, 1):
            name = f"lock{number}"
            command = [aviary.binary(), "lock", f"/{name}", *options, "--", *program]
            lock = Process(name, command, ensemble.folder / f"{name}.log", aviary.environment())
            with ensemble.network.at(place):
                lock.start()
            stack.callback(lock.kill)
            self._locks.append(lock)
        eventually(lambda: all("running" in lock.tail() for lock in self._locks), "locks are held")


def check_writes(load):
    newest = max(zxid for promises in load.promises for zxid in promises.acknowledged.values())
    for member in load.members:
        with member.client() as client:
            load.check(client, min_zxid=newest)


def expect_line(member, text):
    """Returns a function that waits until the member has logged this text once more."""
    before = member.process.output().count(text)

    def is_logged():
        return member.process.output().count(text) > before

    return lambda: eventually(is_logged, f"member {member.id} logs '{text}'", pause=0.002)
