"""Nodes that get all settings from variables, as declared members in containers do."""

import json
import shutil
import subprocess

from . import aviary
from .managed import refused, succeeded
from .processes import Process
from .waiting import eventually


class Container:
    """A node and its commands, which all get the same variables."""

    def __init__(self, folder, **settings):
        self.data = folder / "data"
        self.backups = folder / "backups"
        self.backups.mkdir(parents=True)
        settings |= {"data_dir": self.data, "backup_directory": self.backups}
        self._variables = aviary.environment()
        self.configure(**settings)
        self.process = Process(
            folder.name, [aviary.binary(), "serve"], folder / "log", self._variables
        )

    def configure(self, **settings):
        """A running node gets these settings at its next start."""
        for name, value in settings.items():
            self._variables[f"AVIARY_{name.upper()}"] = str(value)

    def attempt(self, *words):
        command = [self.process.command[0], *map(str, words)]
        return subprocess.run(
            command, env=self._variables, capture_output=True, text=True, timeout=120
        )

    def run(self, *words):
        return succeeded(self.attempt(*words))

    def wait_for_reason(self, text):
        eventually(lambda: text in refused(self.attempt("health")), text, pause=0.2)

    def wait_until_ready(self):
        eventually(lambda: self.run("health"), "the node is ready", 60, 0.2)

    def notices(self, text):
        """The notices of `aviary status` whose problem has this text."""
        status = json.loads(self.attempt("status", "--json").stdout)
        return [notice for notice in status["notices"] if text in notice["problem"]]

    def wait_for_notice(self, text):
        return eventually(lambda: self.notices(text), text, pause=0.5)[0]

    def wait_for_end_of_notice(self, text):
        eventually(lambda: not self.notices(text), f"no notice says: {text}", pause=0.5)


def wait_until_whole(nodes):
    def tolerance():
        return json.loads(nodes[0].attempt("status", "--json").stdout)["failureTolerance"]

    for node in nodes:
        node.wait_until_ready()
    eventually(lambda: tolerance() == len(nodes) // 2, "all vote", 60, 0.2)


def lose_data(nodes):
    for node in nodes:
        node.process.kill()
        shutil.rmtree(node.data)
    for node in nodes:
        node.process.start()
