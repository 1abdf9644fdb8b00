"""The optimized build lets the linker accept duplicate symbols (`-zmuldefs` in Package.swift)."""

import re
import subprocess

from harness.aviary import ROOT

# Inlining gives several targets a copy of a function of Swift's own libraries, or of a generic
# function that is specialized for the same types, or of a thunk between the same two types of
# closures. Such copies are equivalent.
EXPECTED = re.compile(r"\$s([Ss]|15Synchronization|\w+_T[gG]q?5|\w+_TR$)")


def test_only_copies_of_inlined_code_are_defined_twice(tmp_path):
    objects = ROOT / ".build/release/aviary.product/Objects.LinkFileList"
    command = ["swiftc", "-static-stdlib", f"@{objects}", "-o", tmp_path / "aviary"]
    command += ["-Xlinker", "--no-demangle", "-Xlinker", "--unresolved-symbols=ignore-all"]
    errors = subprocess.run(command, capture_output=True, text=True).stderr
    duplicates = set(re.findall(r"multiple definition of [`'](.+?)'", errors))
    assert duplicates, f"-zmuldefs may no longer be needed:\n{errors}"
    assert {name for name in duplicates if not EXPECTED.match(name)} == set()
