"""Each page and heading that a link, a message or a comment names exists."""

import functools
import re
import subprocess

from harness.aviary import ROOT

LINK = re.compile(r"\]\(([\w./+-]*)(?:#([\w-]+))?\)")
HEADING = r'\\?"([A-Z][^"\\\n]+)\\?"'
MENTION = re.compile(rf"(?:{HEADING} in )?\b(docs/[\w/-]+\.md)(?:#([\w-]+)|, {HEADING})?")
# A member of the last release sends its reader to these pages and headings. Only add to this list.
RELEASED = (
    "appendices/by-hand.md#a-lost-data-directory",
    "appendices/by-hand.md#an-address-in-two-ensembles",
    "appendices/by-hand.md#changing-an-address",
    "appendices/by-hand.md#restoring",
    "appendices/by-hand.md#special-cases",
    "appendices/zookeeper.md",
    "operations/backup.md",
    "operations/install.md#other-folders",
    "operations/install.md#three-machines",
    "operations/kubernetes.md",
    "operations/members.md",
    "operations/recovery.md#a-machine-was-cloned",
    "operations/recovery.md#disaster-recovery-a-majority-is-lost",
    "operations/recovery.md#most-nodes-are-held",
    "operations/recovery.md#the-addresses-have-changed",
    "operations/recovery.md#writes-are-refused",
    "operations/security.md",
    "operations/security.md#replacing-a-managed-ca",
    "reference/chart.md",
    "reference/chart.md#repairing-the-secret",
    "reference/data-directory.md",
    "reference/problems.md",
    "reference/proxies.md",
)


def files(*patterns):
    listed = subprocess.check_output(["git", "grep", "-Il", "", *patterns], cwd=ROOT, text=True)
    return [ROOT / name for name in listed.splitlines()]


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


@functools.cache
def anchors(page):
    prose = re.sub(r"(?ms)^```.*?^```", "", page.read_text())
    return {anchor_of(each) for each in re.findall(r"(?m)^#+ (.*)", prose)}


def exists(target, anchor):
    return target.exists() and (not anchor or target.suffix != ".md" or anchor in anchors(target))


def test_links():
    broken = [
        f"{page.name}: {name}#{anchor}"
        for page in files("*.md")
        for name, anchor in LINK.findall(page.read_text())
        if not exists(page.parent / name if name else page, anchor)
    ]
    assert not broken, "\n".join(broken)


def test_messages_and_comments():
    mentions = [
        (file.name, name, anchor or anchor_of(before or after))
        for file in files(
            "Sources", "clients", "docker", "packaging", "openapi", "docs", "examples"
        )
        for before, name, anchor, after in MENTION.findall(file.read_text())
    ]
    assert len(mentions) > 100
    broken = [" ".join(each) for each in mentions if not exists(ROOT / each[1], each[2])]
    assert not broken, "\n".join(broken)


def test_addresses_that_released_messages_print():
    assert [address for address in RELEASED if not exists(*place(address))] == []


def place(address):
    page, _, anchor = address.partition("#")
    return ROOT / "docs" / page, anchor


def test_the_index_lists_every_page():
    docs = ROOT / "docs"
    listed = {docs / name for name, _ in LINK.findall((docs / "README.md").read_text())}
    assert set(docs.glob("*/*.md")) - set(docs.glob("internals/*")) - listed == set()
