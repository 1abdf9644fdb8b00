"""Tells a handover from an election, by the members' logs."""

import re

ELECTING = re.compile("electing, epoch")


def successor_in(logs):
    """The member that has taken over. Each log must show this one handover, and no election."""
    named = [re.findall(r"server (\d+) takes over the leadership", log) for log in logs]
    for log, successors in zip(logs, named, strict=True):
        assert len(successors) == 1, log
        assert successors == named[0], log
        # Between two roles, a member is electing for a moment.
        before, _, after = log.partition("takes over the leadership")
        assert not ELECTING.search(before), log
        assert len(ELECTING.findall(after)) == 1, log
        assert set(re.findall(r"following in .*?leader (\d+)", after)) <= set(successors), log
    return int(named[0][0])


class Logs:
    """What these processes log from now on."""

    def __init__(self, processes):
        self._lengths = {process: len(process.output()) for process in processes}

    def new(self):
        return [process.output()[length:] for process, length in self._lengths.items()]

    def successor(self):
        return successor_in(self.new())
