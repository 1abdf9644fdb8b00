"""schemathesis makes requests from the OpenAPI document, and compares the answers with it.

Both tests together take about two minutes. `AVIARY_SCHEMATHESIS_SECONDS` sets the time for random
requests. The report has a curl command for each failure, and the seed of the run.
`AVIARY_SEED` uses this seed again.
"""

import os
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest
import yaml
from harness.aviary import ROOT
from harness.seed import SEED

DOCUMENT = ROOT / "openapi/aviary.yaml"
SECONDS = int(os.environ.get("AVIARY_SCHEMATHESIS_SECONDS", 90))

CHECKS = [
    "not_a_server_error",
    "status_code_conformance",
    "content_type_conformance",
    "response_headers_conformance",
    "response_schema_conformance",
    "unsupported_method",
    "allow_header_conformance",
]

# 503 is the answer if a request names a zxid that the node does not reach in time.
# 504 is the answer if a write's `Request-Timeout`, such as 0, ends before its commit.
CONFIGURATION = """
[checks.not_a_server_error]
expected-statuses = ["2xx", "3xx", "4xx", "503", "504"]
"""

# These succeed only on a held node. recovery/test_held_nodes.py tests them.
NEED_A_HELD_NODE = {"GET /v1/recovery/report", "GET /v1/recovery/tree", "PUT /v1/recovery/flag"}

# This needs the zxid of a real change. The tests in configuration/ have one.
NEED_A_CHANGE = {"POST /v1/undo"}

# Random changes would end the ensemble, so its members are static. ensembles/test_reconfiguration.py
# tests these.
CHANGE_THE_ENSEMBLE = {
    "POST /v1/cluster/members",
    "PATCH /v1/cluster/members/{member}",
    "DELETE /v1/cluster/members/{member}",
    "POST /v1/cluster/leadership",
}

# These need an ensemble of `aviary init`, or a real name. operations/test_managed.py has them.
NEED_A_SET_UP = {
    "GET /v1/cluster/ca",
    "GET /v1/cluster/standing",
    "POST /v1/cluster/invitations",
    "DELETE /v1/cluster/invitations/{name}",
    "POST /v1/cluster/join",
    "POST /v1/access",
    "PUT /v1/issuers/{name}",
    "DELETE /v1/issuers/{name}",
    "POST /v1/rules",
    "PUT /v1/public/{path}",
    "DELETE /v1/public/{path}",
    "PUT /v1/access/{name}",
    "DELETE /v1/access/{name}",
}


@pytest.fixture
def run(make_ensemble, tmp_path):
    """Runs schemathesis against a follower, and returns the operations that have succeeded."""
    settings = {"http.wait.max": "50ms", "http.request.timeout": "3s"}
    ensemble = make_ensemble(settings=settings).wait_sessions()
    member = ensemble.followers()[0]
    member.take_snapshot()
    (tmp_path / "schemathesis.toml").write_text(CONFIGURATION)
    statuses = tmp_path / "statuses"

    def run_with(*options):
        ended = subprocess.run(
            [
                Path(sys.executable).with_name("schemathesis"),
                *("run", DOCUMENT, "--url", f"http://127.0.0.1:{member.seat.http}"),
                *("--checks", ",".join(CHECKS), *options),
                *("--suppress-health-check", "all", "--continue-on-failure", "--no-color"),
                # Random credentials are refused before the node looks at the request.
                *("--generation-with-security-parameters", "false"),
                # A random URL could make the node call another machine.
                *("--exclude-operation-id", "trustIssuer"),
                *("--seed", str(SEED)),
            ],
            env={
                **os.environ,
                "PYTHONPATH": str(ROOT / "Tests/Integration"),
                "SCHEMATHESIS_HOOKS": "clients.schemathesis_hooks",
                "TEST_PORT": str(member.seat.http),
                "TEST_STATUSES": str(statuses),
            },
            cwd=tmp_path,
            check=False,
            timeout=SECONDS + 300,
        )
        answers = [line.rpartition(" ") for line in statuses.read_text().splitlines()]
        succeeded = {operation for operation, _, status in answers if status.startswith("2")}
        print("statuses:", sorted(Counter(status for _, _, status in answers).items()))
        print("never succeeded:", sorted(_operations() - succeeded))
        assert ended.returncode == 0, "schemathesis has found failures; see its report"
        ensemble.wait_equal()
        return succeeded

    return run_with


def test_examples_limits_and_methods(run):
    """There is no time limit, so a slow machine checks as much as a fast one."""
    succeeded = run("--phases", "examples,coverage")
    others = NEED_A_HELD_NODE | NEED_A_CHANGE | NEED_A_SET_UP | CHANGE_THE_ENSEMBLE
    assert _operations() - succeeded <= others


@pytest.mark.long
def test_random_requests_and_sequences(run):
    run("--phases", "fuzzing,stateful", "--max-time", str(SECONDS))


def _operations():
    paths = yaml.safe_load(DOCUMENT.read_text())["paths"]
    return {
        f"{method.upper()} {path}"
        for path, item in paths.items()
        for method in item
        if method != "parameters"
    }
