"""A configuration in the workers of uWSGI, which forks without Python's hooks."""

import sysconfig

import httpx
import pytest
from harness.aviary import ROOT, environment
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

APP = """
import os, aviary
config = aviary.Aviary().config({path!r}, default=dict(n="0"))
{start}
assert len(os.listdir("/proc/self/task")) == 1, "a thread runs in the master"
def application(_, respond):
    respond("200 OK", [])
    return [("%s %s" % (config.value["n"], config.current)).encode()]
"""


@pytest.mark.parametrize("start", ["", "config.loaded()"])
def test_a_worker_follows(client, url, path, tmp_path, start):
    client.set(f"{path}/n", "1")
    (tmp_path / "app.py").write_text(APP.format(path=path, start=start))
    address = f"127.0.0.1:{free_port()}"
    command = "uwsgi --plugin python3 --master --enable-threads --die-on-term -w app --http-socket"
    variables = environment() | {
        "AVIARY_ENDPOINTS": url,
        "PYTHONPATH": f"{ROOT}/clients/python:{sysconfig.get_path('purelib')}",
    }
    server = Process("uwsgi", [*command.split(), address], tmp_path / "log", variables, tmp_path)

    def answer():
        return httpx.get(f"http://{address}", trust_env=False, timeout=30).text

    try:
        server.start()
        eventually(lambda: "spawned uWSGI worker" in server.output(), "the worker runs")
        eventually(lambda: answer() == "1 True", "it is current")
        client.set(f"{path}/n", "2")
        eventually(lambda: answer() == "2 True", "it follows")
    finally:
        server.terminate()
