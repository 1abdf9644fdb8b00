"""Libraries for LD_PRELOAD."""

import shutil
import subprocess

import pytest


def compile_library(source, library):
    """Swift brings clang, but a system need not have `cc`."""
    compiler = shutil.which("clang") or shutil.which("gcc")
    if compiler is None:
        pytest.skip("there is no C compiler to make the faults with")
    subprocess.run([compiler, "-shared", "-fPIC", "-O1", "-o", library, source], check=True)
    return library
