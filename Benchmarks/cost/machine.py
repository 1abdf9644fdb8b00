"""What the counts depend on besides Aviary's sources."""

import json
import platform
import re
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIBRARIES = ("libmicrohttpd", "jemalloc", "libdeflate", "nettle", "gnutls")


def obstacle() -> str | None:
    """Why nothing can be counted on this machine, if so."""
    if platform.machine() != "x86_64":
        return f"the meter needs x86-64, and this is {platform.machine()}"
    if shutil.which("valgrind") is None:
        return "valgrind is not installed"
    command = ["valgrind", "--tool=none", "--quiet", "true"]
    trial = subprocess.run(command, capture_output=True, text=True, check=False)
    return f"valgrind cannot run here: {trial.stderr.strip()}" if trial.returncode else None


def versions() -> dict[str, str]:
    """The versions of the toolchain and of the libraries that a request passes through."""
    pins = json.loads((ROOT / "Package.resolved").read_text())["pins"]
    packages = {pin["identity"]: pin["state"]["version"] for pin in pins}
    return {
        "swift": _version("swift", "--version"),
        "valgrind": _version("valgrind", "--version"),
        "glibc": _version("getconf", "GNU_LIBC_VERSION"),
        # The C library chooses its memcpy and memset by the processor.
        "avx2": "yes" if "avx2" in Path("/proc/cpuinfo").read_text().split() else "no",
        **{name: _version("pkg-config", "--modversion", name) for name in LIBRARIES},
        **{name: packages[name] for name in ("swift-collections", "swift-log", "swift-nio")},
    }


def _version(*command: str) -> str:
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    number = re.search(r"\d+(\.\d+)+", output)
    return number[0] if number else output.strip()
