"""A browser that trusts only the public CA of `harness.web_names`."""

import os
import shutil

import pytest
from harness import tls


@pytest.fixture
def page(browser, public, tmp_path):
    store = tmp_path / "home/.pki/nssdb"
    store.mkdir(parents=True)
    tls.tool("certutil", "-d", f"sql:{store}", "-N", "--empty-password")
    tls.tool("certutil", "-d", f"sql:{store}", "-A", "-t", "C,,", "-n", "public", "-i", public.ca)
    own = browser.browser_type.launch(
        executable_path=shutil.which("chromium") or shutil.which("google-chrome"),
        args=["--host-resolver-rules=MAP * 127.0.0.1", "--no-proxy-server"],
        env=os.environ | {"HOME": str(tmp_path / "home")},
    )
    yield own.new_page()
    own.close()
