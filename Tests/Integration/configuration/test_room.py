"""Changes that cannot fit are refused before they do harm."""

import re
from pathlib import Path

import pytest
from harness.client import znode
from harness.faults import disks


def test_an_oversized_list_is_not_compared(make_ensemble):
    (node,) = make_ensemble(["aviary"])
    node.http.put("/v1/documents/a", {"l": [1]}).expect(200)
    body = b'{"l":[' + b"0," * 6_000_000 + b"0]}"
    node.client(timeout=120).request("PATCH", "/v1/documents/a", body).expect(413)
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    assert int(re.search(r"VmHWM:\s*(\d+)", status)[1]) < 200 << 10


def test_an_import_that_cannot_fit_changes_nothing(make_ensemble):
    if reason := disks.why_no_mounts():
        pytest.skip(reason)
    (node,) = ensemble = make_ensemble(["aviary"], start=False)
    meminfo = node.folder / "meminfo"
    meminfo.write_text(f"MemTotal: {256 << 10} kB\n")
    bind = f'mount --bind {meminfo} /proc/meminfo && exec "$@"'
    node.process.command = ["unshare", "--mount", "sh", "-c", bind, "sh", *node.process.command]
    ensemble.start().wait_ready()
    for number in range(30):
        node.http.put(znode(f"/a/{number}", parents=True), b"x" * 500_000).expect(201)
    lines = node.http.get("/v1/tree/a").expect(200).body
    for number in range(20):
        target = f"/v1/tree/copy{number}?atomic=false"
        foreseen = node.http.put(target + "&dryRun=true", lines).status
        if node.http.put(target, lines).expect(foreseen).status != 200:
            break
    assert foreseen == 507
    node.http.get(znode(f"/copy{number}")).expect(404)
    node.http.put(znode("/other")).expect(201)
