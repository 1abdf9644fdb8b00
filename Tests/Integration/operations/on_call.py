"""A person on call, who has the manual's Prometheus, the Grafana dashboard and the runbook."""

import re
import shlex
import shutil
import time

from harness import documents
from harness.aviary import ROOT
from harness.waiting import eventually

from .administrator import RUNBOOK

MANUAL = "docs/operations/monitoring.md"
# All durations of the scrape job and of the rules are this many times shorter.
SPEED = 10


def configure_prometheus(folder, members):
    """Follows the manual. Only the addresses and the durations differ."""
    command, job = (block.text for block in documents.blocks(MANUAL, "Prometheus and Grafana"))
    sudo, program, *arguments, redirection, token_file = shlex.split(command)
    assert (sudo, program, redirection) == ("sudo", "aviary", ">")
    folder.mkdir()
    (folder / token_file).write_text(members[0].run(*arguments) + "\n")
    shutil.copy(members[0].folder / "ca.pem", folder)
    for name, node in zip("abc", members, strict=True):
        job = job.replace(f"{name}.example.org:7181", instance(node))
    (folder / "prometheus.yml").write_text(_shortened(job))
    (folder / "alerts.yml").write_text(_shortened((ROOT / "docs/alerts.yml").read_text()))


def instance(node):
    return f"127.0.0.1:{node.port}"


def _shortened(text):
    def shorten(match):
        seconds = int(match[1]) * {"s": 1, "m": 60}[match[2]]
        return f"{seconds * 1000 // SPEED}ms"

    return re.sub(r"\b(\d+)([sm])\b", shorten, text)


def _key(labels):
    """An alert's name and severity, and then its alarm or node, if it has one."""
    subject = labels.get("alarm") or labels.get("instance")
    return (labels["alertname"], labels["severity"], *([subject] if subject else []))


class OnCall:
    """An *incident* lasts from one `wait_for_quiet` to the next."""

    def __init__(self, prometheus):
        self.prometheus = prometheus
        self._incident_began = time.time()
        self._active_since = {}

    def wait_for_alerts(self, *expected):
        """Waits until these alerts fire for a present cause, without a pause in this incident."""

        def firing():
            alerts = {
                _key(alert["labels"]): alert["activeAt"]
                for alert in self.prometheus.get("alerts")["alerts"]
                if alert["state"] == "firing" and "keepFiringSince" not in alert
            }
            assert set(expected) <= set(alerts)
            return alerts

        alerts = eventually(firing, f"{expected} fire", timeout=150, pause=0.5)
        for key in expected:
            assert self._active_since.setdefault(key, alerts[key]) == alerts[key], f"{key} paused"

    def wait_for_quiet(self, may_have_fired=()):
        """Ends the incident. Fails if it has raised an alert that nobody has waited for."""
        repaired = time.time()

        def is_quiet():
            scrapes = self.prometheus.query(f"up == 1 and timestamp(up) > {repaired}")
            (group,) = self.prometheus.get("rules")["groups"]
            assert all(rule["health"] == "ok" for rule in group["rules"])
            assert not self.prometheus.get("alerts")["alerts"]
            return len(scrapes) == 3

        eventually(is_quiet, "no alert fires or is pending", timeout=150, pause=0.5)
        milliseconds = int((time.time() - self._incident_began) * 1000)
        history = self.prometheus.query(f'ALERTS{{alertstate="firing"}}[{milliseconds}ms]')
        fired = {_key(series["metric"]) for series in history}
        unexcused = {key for key in fired if key[0] not in may_have_fired}
        assert unexcused == set(self._active_since), unexcused ^ set(self._active_since)
        self._incident_began = time.time()
        self._active_since = {}

    def sees(self, title, value, color):
        eventually(lambda: self.prometheus.stat(title) == (value, color), f"{title}: {value}")

    def sees_chart(self, title, is_expected):
        def look():
            values = self.prometheus.panel(title, rate_interval="15s")
            assert is_expected(values), values
            return True

        eventually(look, title, pause=0.5)

    def looks_up(self, alert, symptom, status):
        """The command `status` shows the symptom, and a row of the runbook has it and the alert."""
        rows = (ROOT / RUNBOOK).read_text().splitlines()
        assert any(f"`{alert}`" in row and symptom in row for row in rows), symptom

        def look():
            ended = status()
            assert symptom in " ".join((ended.stdout + ended.stderr).split()), ended
            return True

        eventually(look, symptom, timeout=60, pause=0.5)
