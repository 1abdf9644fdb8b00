"""kazoo's own tests, against three nodes. Its package on PyPI contains them.

Their code is unchanged, but kazoo_servers.py delays one thread in two of them.
"""

import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

# The tests that skip themselves, here and with ZooKeeper, and why.
SKIPPED = {
    "test_build.TestBuildEnvironment": "compares the server's version with a variable of kazoo's CI",
    "test_sasl.TestSASLGSSAPIAuthentication": "needs Kerberos, which Aviary does not support",
}
# These count objects in Python's memory, and fail with ZooKeeper too.
LEFT_OUT = "KazooTreeCacheTests and (test_close or test_delete_operation)"


@pytest.mark.long
def test_kazoos_own_tests_pass(tmp_path):
    report = tmp_path / "report.xml"
    (tmp_path / "pytest.ini").write_text("[pytest]\n")
    environment = {name: value for name, value in os.environ.items() if name != "CI"}
    environment["PYTHONPATH"] = str(Path(__file__).parents[1])
    ended = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "zookeeper_clients.kazoo_servers", "-q", "-rfEs"]
        + ["-k", f"not ({LEFT_OUT})", "--disable-warnings", "--tb=short"]
        + ["--pyargs", "kazoo.tests", f"--junitxml={report}", f"--basetemp={tmp_path / 'runs'}"],
        cwd=tmp_path,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
        text=True,
        timeout=1_500,
    )
    print(ended.stdout.splitlines()[-1:])
    assert ended.returncode == 0, ended.stderr[-1_000:] + ended.stdout[-20_000:]
    cases = list(ElementTree.parse(report).iter("testcase"))
    skipped = {
        ".".join(case.get("classname").split(".")[-2:])
        for case in cases
        if case.find("skipped") is not None
    }
    assert skipped == SKIPPED.keys()
    assert len(cases) > 400
