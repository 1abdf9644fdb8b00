"""Signs in through a balancer, and prints the name. Arguments: its IP address and a token."""

import sys

from playwright.sync_api import sync_playwright

with sync_playwright() as playwright:
    options = [f"--host-resolver-rules=MAP aviary.example.org {sys.argv[1]}", "--no-proxy-server"]
    browser = playwright.chromium.launch(executable_path="/usr/bin/chromium", args=options)
    # The commands of the same test check the certificate.
    page = browser.new_page(ignore_https_errors=True)
    page.goto("https://aviary.example.org:7190")
    page.get_by_label("Token").fill(sys.argv[2])
    page.get_by_role("dialog").get_by_role("button", name="Sign in").click()
    page.get_by_role("status").filter(has_text="via node").wait_for()
    print(page.get_by_role("button", name="Sign out").inner_text())
