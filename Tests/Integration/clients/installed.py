"""Installs the clients outside the checkout, as their users do, and talks to their drivers."""

import json
import os
import re
import shutil
import subprocess
import sys
import threading
from pathlib import Path

from harness.aviary import ROOT
from harness.waiting import eventually

DRIVERS = Path(__file__).with_name("drivers")
VERSION = json.loads((ROOT / "openapi/aviary.json").read_text())["info"]["version"]
DRIVER_TARGET = """
let client = package.targets[0].dependencies
package.targets += [.executableTarget(name: "Driver", dependencies: client)]
"""
THREADS = """
import threading, time
for line in sys.stdin:
    threading.Thread(target=run, args=json.loads(line)).start()
"""


def run(folder, *command, **variables):
    ended = subprocess.run(
        command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, timeout=900
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def install(folder):
    """Returns the commands of the drivers, and those of the examples."""
    repository = folder / "aviary.git"
    shutil.copytree(
        ROOT,
        repository,
        ignore=shutil.ignore_patterns(".*", "Package.resolved", "aviary-data", "__pycache__"),
    )
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid"]
    for words in ("init -qb main", "add .", "commit -qm all"):
        run(repository, *git, *words.split())
    node, wheel, source, swift = (folder / name for name in ("node", "wheel", "source", "swift"))

    node.mkdir()
    (node / "package.json").write_text("{}")
    archive = run(node, "npm", "pack", "--offline", repository / "clients/javascript").strip()
    run(node, "npm", "install", "--offline", "--no-audit", f"./{archive}")

    pip, offline = (
        [sys.executable, "-m", "pip"],
        ["--no-index", "--no-deps", "--no-build-isolation"],
    )
    run(folder, *pip, "wheel", *offline, repository / "clients/python")
    run(folder, *pip, "install", *offline, "-t", wheel, *folder.glob("*.whl"))
    url = f"git+{repository.as_uri()}#subdirectory=clients/python"
    run(folder, *pip, "install", *offline, "-t", source, url)
    (wheel / "driver.py").write_text(_blocking((DRIVERS / "driver_asyncio.py").read_text()))

    shutil.copytree(repository / "examples/swift", swift)
    with (swift / "Package.swift").open("a") as manifest:
        manifest.write(DRIVER_TARGET)
    (swift / "Sources/Driver").mkdir()
    shutil.copy(DRIVERS / "driver.swift", swift / "Sources/Driver")
    run(swift, "swift", "build", AVIARY_REPOSITORY=repository.as_uri())

    drivers = {
        "node": ["node", shutil.copy(DRIVERS / "driver.mjs", node)],
        "blocking": [sys.executable, wheel / "driver.py"],
        "asyncio": [sys.executable, shutil.copy(DRIVERS / "driver_asyncio.py", source)],
        "swift": [swift / ".build/debug/Driver"],
    }
    examples = [
        ["node", shutil.copy(ROOT / "examples/live-config.mjs", node)],
        [sys.executable, shutil.copy(ROOT / "examples/live_config.py", wheel)],
        ["stdbuf", "-oL", swift / ".build/debug/LiveConfig"],
    ]
    return drivers, examples


def _blocking(driver):
    """The blocking client has the same methods, so its driver is the same without `await`."""
    text = re.sub("async |await |Async", "", driver.partition("async def main")[0])
    return (
        text.replace("asyncio.Future", "lock.lost.wait").replace("asyncio.sleep", "time.sleep")
        + THREADS
    )


class Job:
    """What a command has said, and its end: `done`, or an error's code and outcome."""

    def __init__(self, name):
        self.name, self.values, self.end = name, [], None

    def __repr__(self):
        return f"{self.name}: {self.values[-5:]}, {self.end}"

    def says(self, count=1):
        eventually(lambda: len(self.values) >= count or self.end, self, 90)
        assert len(self.values) >= count, self
        return self.values[count - 1]

    def ends(self, end="done"):
        assert eventually(lambda: self.end, self, 90) == end, self
        return self.values


class Driver:
    def __init__(self, name, command, environment):
        self.name, self._jobs = name, []
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", *command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=environment,
            text=True,
        )
        threading.Thread(target=self._listen, daemon=True).start()

    def __call__(self, *words):
        """Starts a command. Commands run side by side."""
        self._jobs.append(Job(f"{self.name} {words}"))
        print(
            json.dumps([str(each) for each in (len(self._jobs) - 1, *words)]),
            file=self.process.stdin,
            flush=True,
        )
        return self._jobs[-1]

    def _listen(self):
        for number, kind, value in map(json.loads, self.process.stdout):
            if kind == "end":
                self._jobs[int(number)].end = value
            else:
                self._jobs[int(number)].values.append(value)
