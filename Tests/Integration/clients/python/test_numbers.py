"""Numbers that keep their spelling give the same results as plain floats."""

import subprocess
import sys

import pytest
from harness import aviary

PROGRAM = """
import json, statistics, yaml
from aviary._json import Number, dumps, loads

def results(document):
    yield from (yaml.dump(document), yaml.safe_dump(document))
    for name in ("mean", "fmean", "harmonic_mean", "median", "stdev", "pvariance", "variance"):
        result = getattr(statistics, name)(list(document.values()))
        yield str(result), dumps(result)

text = '{"a":0.50,"b":0.10,"c":1E2,"d":0.25}'
assert type(loads(text)["a"]) is Number and dumps(loads(text)) == text
for now, before in zip(results(loads(text)), results(json.loads(text))):
    assert now == before, (now, before)
"""


@pytest.mark.parametrize(
    "program",
    [
        "import aviary" + PROGRAM,
        "import yaml; yaml.add_representer(set, print)" + PROGRAM,
        "import sys; sys.modules['yaml'] = None; import aviary",
    ],
    ids=["client first", "PyYAML first", "no PyYAML"],
)
def test_statistics_and_yaml(program):
    subprocess.run([sys.executable, "-c", program], cwd=aviary.ROOT / "clients/python", check=True)


def test_a_file_named_yaml_does_not_run(tmp_path):
    (tmp_path / "yaml.py").write_text("raise SystemExit(1)")
    variables = aviary.environment() | {"PYTHONPATH": str(aviary.ROOT / "clients/python")}
    subprocess.run([sys.executable, "-c", "import aviary"], cwd=tmp_path, env=variables, check=True)
