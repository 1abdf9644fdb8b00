"""No request takes memory or computing time out of proportion to its size."""

import json
import resource
from pathlib import Path

import pytest
from harness.access import admin_token, bearer
from harness.aviary import ROOT

from .large_requests import OPERATIONS, plant

MIB = 1 << 20
# The paths of the planted znodes have 150 MB together, and so would each product of two inputs.
MAX_GROWTH = 100 * MIB
# Work that grows with the square of an input takes minutes here.
MAX_CPU_SECONDS = 10


def test_every_operation_is_covered():
    """A unit test compares this document with the table of routes."""
    paths = json.loads((ROOT / "openapi/aviary.json").read_text())["paths"]
    described = {
        f"{method.upper()} {address}"
        for address, methods in paths.items()
        for method in methods.keys() - {"parameters", "head"}
    }
    assert set(OPERATIONS) == described


def cap_memory(process, headroom):
    status = Path(f"/proc/{process.pid}/status").read_text()
    cap = (int(status.partition("VmData:")[2].split()[0]) << 10) + headroom
    resource.prlimit(process.pid, resource.RLIMIT_DATA, (cap, cap))


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    node = make_shared_ensemble(["aviary"], {"http.session.max": "600s"})[1]
    node.site = plant(node.http)
    cap_memory(node.process, 1024 * MIB)
    return node


@pytest.mark.parametrize("operation", OPERATIONS)
def test_a_large_request_gets_its_answer_or_a_quick_refusal(node, operation):
    method, address = operation.split()
    findings = []
    node.http.post(f"/v1/sessions/{node.site.session['id']}/keepalive", **node.site.in_session)
    for request in OPERATIONS[operation](address, node.site):
        body, headers = request.encoded(), request.headers | bearer(admin_token(node))
        memory, cpu = node.process.reset_peak_memory(), node.process.cpu_seconds()
        with node.client(timeout=60) as http:
            answer = http.request(method, request.target, body, headers)
        growth = node.process.peak_memory_bytes() - memory - request.logged_bytes
        seconds = node.process.cpu_seconds() - cpu
        is_failure = answer.status in (500, 503, 504)
        if growth > MAX_GROWTH or seconds > MAX_CPU_SECONDS or is_failure:
            cost = f"{growth // MIB} MiB, {seconds:.1f} s"
            findings.append(f"{request.target:.80} {body!s:.80}: {answer.status}, {cost}")
    assert not findings, "\n".join(findings)
