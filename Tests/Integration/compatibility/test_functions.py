"""The clients have all public functions of the baseline."""

import pytest
from harness.aviary import ROOT

from . import functions
from .offers import recorded, text_of


def test_no_function_is_gone():
    promised = recorded("functions")
    assert {subject.split()[0] for subject, _ in promised} == {"javascript", "python", "swift"}
    if gone := promised - set(functions.collect(ROOT)):
        pytest.fail(f"released programs rely on:\n{text_of(gone)}", pytrace=False)


@pytest.mark.parametrize(
    ("later", "breaks"),
    [
        (lambda path, local=False, new=1: None, False),
        (lambda path, new=1, local=False: None, True),
        (lambda path, local=False, *, new: None, True),
        (lambda path, local=True: None, True),
        (lambda name, local=False: None, True),
    ],
)
def test_the_guard_tells_a_break_in_python(later, breaks):
    before = functions.python_function(lambda path, local=False: None)
    assert bool(set(before) - set(functions.python_function(later))) == breaks


@pytest.mark.parametrize(
    ("old", "new", "breaks"),
    [
        ("false", "false, new: (Int, Int) -> Void = { _, _ in }", False),
        ("false", "false, new: Int", True),
        ("local", "stale", True),
        ("Znode?", "Znode", True),
    ],
)
def test_the_guard_tells_a_break_in_swift(old, new, breaks):
    text = "func get(_: String, local: Bool = false) async -> Znode?"
    after = functions.swift_declaration("get", text.replace(old, new))
    assert bool(set(functions.swift_declaration("get", text)) - set(after)) == breaks
