"""The Ensemble page in Chromium, with edited answers. test_status.py has real faults."""

import re
import time

import pytest
from playwright.sync_api import expect

from .dashboard import DESKTOP, examine, press

NOW = 1_800_000_000_000


def ago(seconds):
    return NOW - seconds * 1000


def clock(ms):
    return time.strftime("%H:%M:%S", time.localtime(ms // 1000))


def lane(member, *changes):
    """Each change is the seconds before now, and the state from then on."""
    ends = [seconds for seconds, _ in changes[1:]] + [0]
    spans = [
        {"from": ago(seconds), "to": ago(end), "state": state}
        for (seconds, state), end in zip(changes, ends, strict=True)
    ]
    return {"member": member, "spans": spans}


def sample(seconds):
    failed = 40 if 570 < seconds <= 600 else 0
    figures = {"readsPerSecond": 90, "p50Us": 300, "p99Us": 4000, "waiting": 2, "diskPercent": 41}
    writes = {"writesPerSecond": failed or 50 + seconds % 7, "failedWritesPerSecond": failed}
    return {"time": ago(seconds), **figures, **writes}


TIMELINE = {
    "now": NOW,
    "samples": [sample(seconds) for seconds in range(3600, 0, -5)],
    "incidents": [],
    "lanes": [
        lane(1, (9000, "following"), (1500, "leading"), (600, "electing"), (569, "leading")),
        lane(2, (9000, "following"), (600, "down"), (571, "following"), (200, "held")),
        lane(3, (9000, "leading"), (1501, "down"), (571, "following"), (60, "down")),
    ],
    "outages": [
        {"from": ago(1501), "to": ago(1500), "durationMs": 1_000, "cutOff": False},
        {"from": ago(600), "to": ago(569), "durationMs": 31_000, "cutOff": True},
    ],
    "elections": [{"time": ago(1500), "leader": 1}, {"time": ago(569), "leader": 1}],
    "unknown": [],
}


def advice(member, problem, action, severity="warning"):
    return {"member": member, "severity": severity, "problem": problem, "action": action}


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    return make_shared_ensemble(("aviary",)).wait_sessions()[1]


@pytest.fixture
def show(node, browser):
    errors = []
    page = browser.new_page(viewport=DESKTOP)
    page.on("pageerror", errors.append)
    page.on("console", lambda line: "Security Policy" in line.text and errors.append(line.text))

    def open_page(cluster=None, timeline=None):
        if cluster:
            headers = {"Aviary-Node": "1"}
            page.route("**/v1/cluster", lambda route: route.fulfill(json=cluster, headers=headers))
            page.route("**/timeline", lambda route: route.fulfill(json=timeline, headers=headers))
        page.goto(f"http://127.0.0.1:{node.seat.http}/")
        return page

    yield open_page
    page.close()
    assert not errors


def test_a_new_ensemble_shows_nothing_of_its_own_making(node, show):
    page = show()
    expect(page.get_by_role("heading", level=1)).to_have_text("Healthy")
    expect(page.locator(".last-hour")).to_contain_text("Outagesnone")
    expect(page.locator(".lane [data-state=leading]")).to_have_count(1)
    text = page.locator("body").inner_text()
    assert not re.search(f"Znodes|Sessions|broadcast|{node.cluster()['name']}", text)


def test_the_last_hour_fits_on_the_first_screen(node, show):
    cluster = node.cluster()
    (leader,) = cluster["members"]
    cluster["members"] += [
        leader | {"id": 2, "role": "looking", "alarms": ["held"]},
        leader | {"id": 3, "role": "down"},
    ]
    cluster["condition"] = "attention"
    cluster["advice"] = [
        advice(2, "Node 2 is held.", "Decide; see docs/operations/recovery.md.", "critical"),
        advice(1, "Node 1 has a <b>slow</b> disk.", "Give the log its own disk."),
        advice(3, "Node 3 has a slow disk.", "Give the log its own disk."),
        *(advice(3, f"Problem {number}.", f"Remedy {number}.") for number in range(9)),
    ]
    page = show(cluster, TIMELINE)
    expect(page.get_by_role("status")).to_have_text("Needs attention · via node 1")
    expect(page.locator(".banner strong").nth(1)).to_have_text(
        "Node 1 has a <b>slow</b> disk. Node 3 has a slow disk."
    )
    expect(page.get_by_role("link", name="Open Recovery")).to_have_attribute("href", "#/recovery")
    expect(page.locator(".last-hour dl > div")).to_have_text(
        [
            f"Failed firstNode 2at {clock(ago(200))}",
            f"Writes stopped*for 31 sat {clock(ago(600))}, longest of 2",
            f"Elections2last at {clock(ago(569))}",
        ]
    )
    expect(page.locator(".lane .pill")).to_have_text(["leading", "held", "down"])
    expect(page.locator(".story")).to_be_in_viewport(ratio=1)
    expect(page.locator(".outage")).to_have_count(2 * page.locator(".plot").count())
    expect(page.locator(".story .axis text").first).to_have_text(re.compile(r"^\d\d:\d[05]$"))
    examine(page, "ensemble-hour")

    press(page, "15 min")
    expect(page.locator(".outages text")).to_have_text(["no leader for 31 s*"])
    page.locator(".story .chart .outage").hover(force=True)
    expect(page.locator(".story .now")).to_have_text(["0", "failed40"])


def test_a_notice_does_not_change_the_verdict(node, show):
    notices = [advice(1, "A certificate ends soon.", "Renew it.")]
    page = show(node.cluster() | {"notices": notices}, TIMELINE)
    expect(page.locator(".banner")).to_contain_text("A certificate ends soon.")
    expect(page.get_by_role("status")).to_have_text("Healthy · via node 1")
