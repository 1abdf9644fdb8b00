"""Records the baseline: all that today's executable and clients offer.

In the folder above, after `make build`: `python -m compatibility.record`. With a release's commit
as the argument, it records that release's managed and declared data instead.
"""

import sys
import tempfile
from pathlib import Path

from harness import aviary, earlier
from harness.ensemble import Ensemble

from . import declared, functions, managed, pods, program
from .offers import BASELINE, text_of


def collect(ensemble):
    """`ensemble` has three nodes with client ports, and does not run yet."""
    _enable_all_metrics(ensemble)
    leader = program.settle(ensemble)
    earlier.unpack("2af00509", ensemble.folder / "earlier")
    parts = {
        "openapi": declared.Document(leader.http.get("/v1/openapi.json").json).offers(),
        "help": declared.commands(),
        "setting": declared.settings(),
        "request": program.requests(leader),
        "command": program.commands(leader, ensemble.folder / "earlier/1"),
        "metric": program.metrics(leader),
        "access": program.access(leader),
    }
    return {(f"{part} {name}", fact) for part, offers in parts.items() for name, fact in offers}


def _enable_all_metrics(ensemble):
    tls = ensemble.folder / "tls"
    aviary.run("certificates", tls, "--nodes", "node").check_returncode()
    for member in ensemble:
        (member.folder / "backups").mkdir()
        member.configure(
            {
                "backup.directory": member.folder / "backups",
                "sslQuorum": "true",
                "ssl.quorum.keyStore.location": tls / "node.pem",
                "ssl.quorum.trustStore.location": tls / "ca.pem",
            }
        )


def record_baseline():
    (BASELINE / "functions").write_text(text_of(functions.collect(aviary.ROOT)))
    with tempfile.TemporaryDirectory() as folder:
        ensemble = Ensemble(Path(folder), ["aviary"] * 3, client_ports=True)
        try:
            (BASELINE / "offers").write_text(text_of(collect(ensemble)))
        finally:
            ensemble.close()


def record_data(release):
    for kind in (managed, pods):
        with tempfile.TemporaryDirectory() as folder:
            kind.record(release, Path(folder))


if __name__ == "__main__":
    if sys.argv[1:]:
        record_data(*sys.argv[1:])
    else:
        record_baseline()
