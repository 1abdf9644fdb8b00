"""Programs that make a call with each client. client_contract/test_contract.py describes them."""

import contextlib
import subprocess
import sys

from . import aviary
from .client import children

CONTRACT = aviary.ROOT / "Tests/Integration/client_contract"
DRIVERS = {
    "python": [sys.executable, CONTRACT / "driver.py"],
    "javascript": ["node", CONTRACT / "driver.mjs"],
    "swift": [aviary.ROOT / ".build/debug/ContractDriver"],
}


class BusyClient(contextlib.AbstractContextManager):
    """Creates a znode below `path` for each of the values 0, 1, …, until `finish`."""

    def __init__(self, client, urls, path, folder, timeout=None, variables=None):
        self.path = path
        self._stop = folder / f"{client}.stop"
        self._output = folder / f"{client}.output"
        own = {"PYTHONPATH": str(aviary.ROOT / "clients/python"), "TEST_STOP": str(self._stop)}
        own |= {"AVIARY_ENDPOINTS": urls, **(variables or {})}
        command = [*DRIVERS[client], "create-many", path, *([str(timeout)] if timeout else [])]
        with self._output.open("w") as output:
            self._process = subprocess.Popen(command, env=aviary.environment() | own, stdout=output)

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def finish(self):
        """What the client was told of each write."""
        self._stop.touch()
        assert self._process.wait(60) == 0
        *told, last = self._output.read_text().split()
        assert last == "ok"
        return told

    def stored(self, http):
        """The values in the order of their znodes."""
        found, query = [], {"consistency": "linearizable"}
        while query:
            page = http.get(children(self.path, include="data", **query)).expect(200).json
            found += [int(child["text"]) for child in page["children"]]
            query = page["next"] and {"cursor": page["next"]}
        return found


def command_line(row, path):
    options = ["--timeout", f"{row.timeout}s"] if row.timeout else []
    program = aviary.binary()
    name, *rest = {
        "get": ["get", path],
        "create": ["create", f"{path}/job", "x", "--sequential"],
        "live": ["exec", path, "--", "true"],
        "lock": ["lock", path, "--", "true"],
        "lock-within-1s": ["lock", path, "--wait", "1s", "--", "true"],
        "lock-at-once": ["lock", path, "--wait", "0s", "--", "true"],
        "outlast": ["lock", path, "--session-timeout", "12s", "--", "sleep", "12"],
        "follow": ["watch", path],
        "register": [
            "register",
            f"{path}/server",
            "x",
            "--",
            program,
            "exec",
            f"{path}/server",
            "--",
            "true",
        ],
        "hold": [
            "lock",
            path,
            "--",
            "sh",
            "-c",
            f'"$0" set {path}-held x; exec sleep 600',
            program,
        ],
    }[row.call]
    return [program, name, *options, *rest]
