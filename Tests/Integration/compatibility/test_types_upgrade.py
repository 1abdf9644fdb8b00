"""Documents pass from the last release to this build."""

import json
import os
import re
import subprocess

import pytest
from harness import aviary
from harness.client import document
from harness.earlier import runs

pytestmark = pytest.mark.old_binary

CONTENT = {"beta": False, "none": None, "pin": "1234", "db": {"pool": 22}}


@pytest.fixture
def old():
    return os.environ["AVIARY_OLD_BINARY"]


def test_the_step_of_the_changelog_keeps_all_types(make_ensemble, tmp_path, old):
    ensemble = make_ensemble(["aviary"], start=False)
    runs(ensemble[1], old)
    ensemble.start().wait_ready().wait_announced()
    (tmp_path / "app.yaml").write_text(json.dumps(CONTENT))
    (tmp_path / "aviary").symlink_to(old)
    (tmp_path / "new/usr/bin").mkdir(parents=True)
    (tmp_path / "new/usr/bin/aviary").symlink_to(aviary.binary())
    changelog = (aviary.ROOT / "CHANGELOG.md").read_text()
    (step,) = re.findall(r"```sh\n([^`]*--retype[^`]*)```", changelog)
    variables = aviary.environment() | {
        "AVIARY_ENDPOINTS": f"127.0.0.1:{ensemble[1].seat.http}",
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
    }
    script = f"aviary apply /app app.yaml -y\n{step}"
    subprocess.run(["sh", "-ec", script], cwd=tmp_path, env=variables, check=True)
    ensemble[1].stop()
    runs(ensemble[1], aviary.binary())
    assert ensemble[1].start().wait_ready().http.get(document("/app")).json == CONTENT


@pytest.mark.parametrize("values", [None, "text", "json", "exact"])
@pytest.mark.parametrize("prune", [[], ["--prune"]])
def test_an_old_apply_is_right_or_refused(make_ensemble, tmp_path, old, values, prune):
    node = make_ensemble(["aviary"])[1]
    before = CONTENT | {"db": {"pool": 20}}
    node.http.put(document("/app"), before).expect(200)
    (tmp_path / "app.json").write_text(json.dumps(CONTENT))
    options = [
        "-e",
        f"127.0.0.1:{node.seat.http}",
        *prune,
        *(["--values", values] if values else []),
    ]
    ended = aviary.run("apply", "/app", tmp_path / "app.json", "-y", *options, executable=old)
    assert (ended.returncode == 0) == (values == "exact"), ended.stderr
    assert node.http.get(document("/app")).json == (CONTENT if values == "exact" else before)
