"""A wall clock that a test can move."""


class Clock:
    """The wall clock of the processes that get `variables`."""

    def __init__(self, file, library):
        self._file = file
        self.variables = {
            "LD_PRELOAD": str(library),
            "TEST_FAULT_CLOCK": str(file),
            "TEST_FAULT_DATE": "1",
        }

    def set_ahead(self, milliseconds):
        draft = self._file.with_suffix(".new")
        draft.write_text(str(milliseconds))
        draft.rename(self._file)
