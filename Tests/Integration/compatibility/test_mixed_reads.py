"""This build's commands, libraries and proxy read the same at members of both versions."""

import os
import subprocess

import pytest
from harness import aviary
from harness.client import znode
from harness.drivers import DRIVERS
from harness.earlier import runs
from harness.proxy import RunningProxy

READS = [["get"], ["get", "--recursive"], ["ls"], ["tree"], ["find"], ["du"]]


@pytest.mark.old_binary
@pytest.mark.parametrize("survivor", [1, 2], ids=["at the old member", "at a new member"])
def test_only_local_reads_work_without_a_quorum(make_ensemble, tmp_path, survivor):
    ensemble = make_ensemble(start=False)
    runs(ensemble[1], os.environ["AVIARY_OLD_BINARY"])
    ensemble.start().wait_ready()
    ensemble[3].http.put(znode("/app/key", parents=True), "value").expect(201)
    variables = {"AVIARY_ENDPOINTS": f"http://127.0.0.1:{ensemble[survivor].seat.http}"}
    environment = aviary.environment() | variables
    environment["PYTHONPATH"] = str(aviary.ROOT / "clients/python")

    def run(*words):
        return subprocess.run(words, env=environment, capture_output=True, text=True, check=False)

    def statuses(*options):
        return {
            run(aviary.binary(), *read, "/app", "--timeout", "1s", *options).returncode
            for read in READS
        }

    def libraries():
        return {
            run(*driver, "get", "/app/key", "1").stdout.split()[0] for driver in DRIVERS.values()
        }

    with RunningProxy(tmp_path, variables) as proxy:
        assert (statuses(), libraries()) == ({0}, {"ok"})
        assert proxy.http.get(znode("/app/key", raw=True)).text == "value"
        for target in ("/v1/history?path=/app", "/v1/sessions"):
            proxy.http.get(target).expect(200)
        for member in ensemble:
            if member.id != survivor:
                member.kill()
        assert (statuses(), libraries()) == ({69}, {"unavailable"})
        assert statuses("--local") == {0}
        proxy.http.get(znode("/app/key", timeout="1s")).expect(503)
        assert proxy.http.get(znode("/app/key", raw=True, consistency="local")).text == "value"
