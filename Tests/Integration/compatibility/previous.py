"""The last release, from which members are upgraded, and to which they can go back."""

import os
from pathlib import Path


def previous_executable() -> Path:
    return Path(os.environ["AVIARY_OLD_BINARY"])
