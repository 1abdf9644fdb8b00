"""Disks whose flushes take a chosen time: ext4 on loop devices, on files of programs/SlowFile."""

import subprocess
from contextlib import ExitStack
from pathlib import Path

from systems import ROOT, wait_until

# Its place among the fields of /sys/block/*/stat.
FLUSH_FIELD = 15
# Moves a server's data folder to the disk with the server's index, and then starts the server.
MOVE_DATA = """
set -e
place=$(mktemp -d -p "$0/{}")
mkdir -p data-{}
mv data-{} "$place"
ln -s "$place/data-{}" .
exec "$@"
"""


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


class SlowDisks:
    """One disk for each of three members. `cleanup` removes the disks."""

    def __init__(self, folder: Path, cleanup: ExitStack) -> None:
        folder.mkdir()
        self.prefix = ("sh", "-c", MOVE_DATA, str(folder))
        """The prefix of a system whose servers use these disks."""
        self._control = folder / "flush"
        self._program = folder / "SlowFile"
        source = ROOT / "Benchmarks/programs/SlowFile/main.c"
        library = output_of("pkg-config", "--cflags", "--libs", "fuse3").split()
        output_of("cc", "-O2", "-Wall", source, *library, "-o", self._program)
        self.set_flush_time(milliseconds=0)
        self._devices = [self._add_disk(folder / str(index), cleanup) for index in range(3)]

    def set_flush_time(self, *, milliseconds: int) -> None:
        self._control.write_text(str(1000 * milliseconds))

    def count_flushes(self) -> int:
        """The flushes of all disks so far."""
        stats = [Path("/sys/block", device.name, "stat").read_text() for device in self._devices]
        return sum(int(each.split()[FLUSH_FIELD]) for each in stats)

    def _add_disk(self, folder: Path, cleanup: ExitStack) -> Path:
        backing = folder.with_suffix(".fuse")
        folder.mkdir()
        backing.mkdir()
        # A real disk does not wait for the members' cores. Ctrl-C must not end it before `cleanup`.
        command = ["nice", "-n", "-20", str(self._program), str(backing), str(self._control)]
        server = cleanup.enter_context(subprocess.Popen(command, start_new_session=True))
        cleanup.callback(server.terminate)
        wait_until("the slow file", (backing / "disk").exists)
        device = Path(output_of("losetup", "--find", "--show", backing / "disk"))
        cleanup.callback(output_of, "losetup", "--detach", device)
        # The kernel would otherwise initialize the file system during the measurements.
        options = "lazy_itable_init=0,lazy_journal_init=0,nodiscard"
        output_of("mkfs.ext4", "-q", "-N", "4096", "-E", options, device)
        output_of("mount", device, folder)
        cleanup.callback(output_of, "umount", folder)
        return device
