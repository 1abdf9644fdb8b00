"""Steps in the dashboard. Only this module imports them from tools/test_dashboard.py."""

from tools.test_dashboard import (
    DESKTOP,
    PHONE,
    SCREENSHOTS,
    background,
    examine,
    finish,
    press,
    put,
    sign_in,
    type_value,
    visit,
)

__all__ = [
    "DESKTOP",
    "PHONE",
    "SCREENSHOTS",
    "background",
    "examine",
    "finish",
    "press",
    "put",
    "sign_in",
    "type_value",
    "visit",
]
