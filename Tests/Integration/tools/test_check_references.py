"""scripts/check-references finds what a rename has left behind."""

import subprocess

import pytest
from harness.aviary import ROOT

SOURCE = "struct Leader {\n    // func resign\n    func propose() {}\n}\n"
PATCH = """\
--- a/Sources/Leader.swift
+++ b/Sources/Leader.swift
@@ -2,3 +2,3 @@
     // func resign
-    func {name}() {{}}
+    func {name}() {{ fatalError() }}
 }}
"""


def findings(root, *, page="", patched="propose", path="zab.md"):
    files = {
        "Sources/Leader.swift": SOURCE,
        "Sources/Learner.swift": "struct Learner {}\n",
        "ARCHITECTURE.md": "",
        f"docs/internals/{path}": page,
        "Tests/Mutations/consensus/bug.patch": PATCH.format(name=patched),
    }
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    command = [ROOT / "scripts/check-references", root]
    ended = subprocess.run(command, capture_output=True, text=True)
    assert ended.returncode == bool(ended.stderr)
    assert (root / "Sources/Leader.swift").read_text() == SOURCE
    return ended.stderr


def test_names_that_exist(tmp_path):
    page = "[`Leader.propose`](../../Sources/Leader.swift), `Leader.propose()` and `Leader.swift`"
    assert findings(tmp_path, page=page) == ""


@pytest.mark.parametrize(
    "page",
    [
        "`Leader.resign`",
        "`Follower.propose`",
        "[`Leader.propose`](../../Sources/Learner.swift)",
        "[`Leader`](../../Sources/Gone.swift)",
    ],
)
def test_a_name_that_is_gone(tmp_path, page):
    assert page.split("`")[1] in findings(tmp_path, page=page)


def test_a_page_in_a_subfolder(tmp_path):
    assert "Leader.resign" in findings(tmp_path, page="`Leader.resign`", path="zookeeper/files.md")


def test_a_mutation_that_no_longer_applies(tmp_path):
    assert "bug.patch does not fit" in findings(tmp_path, patched="commit")
