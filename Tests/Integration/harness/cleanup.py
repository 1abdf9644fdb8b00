"""A stack of what must end with the test."""

from contextlib import ExitStack

import pytest


@pytest.fixture
def cleanup():
    with ExitStack() as stack:
        yield stack
