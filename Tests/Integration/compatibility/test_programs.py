"""This version offers all that the baseline has."""

import copy
import json
import re

import pytest
from harness import aviary

from .declared import Document
from .offers import missing, recorded, shape, text_of
from .record import collect

OPENAPI = json.loads((aviary.ROOT / "openapi/aviary.json").read_text())


def test_nothing_is_gone(make_shared_ensemble):
    offered = collect(make_shared_ensemble(client_ports=True, start=False))
    if gone := missing(recorded("offers"), offered):
        pytest.fail(f"released programs rely on:\n{text_of(gone)}", pytrace=False)


@pytest.mark.parametrize("source", ["file", "flags", "variables"])
def test_the_settings_are_accepted_with_their_defaults(tmp_path, source):
    values = {
        subject.removeprefix("setting "): fact.removeprefix("default=")
        for subject, fact in recorded("offers")
        if subject.startswith("setting ") and fact.startswith("default=") and ".N" not in subject
    }
    assert len(values) > 20
    lines, flags, variables = [], [], {}
    for key, value in sorted(values.items()):
        words = re.sub(r"([a-z])([A-Z])", r"\1.\2", key).split(".")
        lines.append(f"{key}={value}\n")
        flags.append(f"--{'-'.join(words).lower()}={value}")
        variables[f"AVIARY_{'_'.join(words).upper()}"] = value
    (tmp_path / "aviary.cfg").write_text("".join(lines) if source == "file" else "")
    ended = aviary.run(
        *("config", "check", "aviary.cfg", *(flags if source == "flags" else ())),
        env=variables if source == "variables" else None,
        cwd=tmp_path,
    )
    assert ended.returncode == 0 and "is not used" not in ended.stderr, ended.stderr


NEW = {"name": "new", "in": "query", "schema": {"type": "string"}}


@pytest.mark.parametrize(
    ("change", "breaks"),
    [
        (lambda znodes, _: znodes.pop("delete"), True),
        (lambda znodes, _: znodes["get"]["parameters"].pop(), True),
        (lambda znodes, _: znodes["get"]["parameters"].append(NEW), False),
        (lambda znodes, _: znodes["get"]["parameters"].append({**NEW, "required": True}), True),
        (lambda _, schemas: schemas["Stat"]["properties"].pop("mtime"), True),
        (lambda _, schemas: schemas["Stat"]["properties"]["mtime"].update(type="string"), True),
        (lambda _, schemas: schemas["Stat"]["required"].pop(), True),
        (lambda _, schemas: schemas["Stat"]["properties"].update(new={"type": "string"}), False),
        (lambda _, schemas: schemas["ProblemCode"]["enum"].pop(), True),
        (lambda _, schemas: schemas["ProblemCode"]["enum"].append("new"), False),
    ],
)
def test_the_guard_tells_a_break_from_an_addition(change, breaks):
    changed = copy.deepcopy(OPENAPI)
    change(changed["paths"]["/v1/znodes/{path}"], changed["components"]["schemas"])
    assert bool(missing(Document(OPENAPI).offers(), Document(changed).offers())) == breaks


def test_the_guard_compares_members_of_answers():
    before = [("answer", fact) for fact in shape({"a": [{"b": 1}], "c": None, "d": None})]
    after = [("answer", fact) for fact in shape({"a": [{"b": "1"}], "c": 2, "e": 3})]
    assert text_of(missing(before, after)) == "answer => .a[].b:number .d:null\n"
