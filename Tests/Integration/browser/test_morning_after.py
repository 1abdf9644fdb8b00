"""A bad day on the busy ensemble, as the Ensemble page tells it a day later.

The screenshots are .build/screenshots/morning-after*.png.
"""

import contextlib
import json
import re
import time

import pytest
from harness.application import CONFIG, Harm
from harness.busy import BusyEnsemble
from harness.client import document
from harness.clock import Clock
from harness.recommended import start
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import DESKTOP, PHONE, SCREENSHOTS, examine, finish, press, sign_in

pytestmark = pytest.mark.long

HOUR = 3_600_000


class Day(BusyEnsemble):
    """All its machines share one clock."""

    def __init__(self, folder, library):
        self.clock = Clock(folder / "clock", library)
        del self.clock.variables["TEST_FAULT_DATE"]
        self.ahead = 0
        super().__init__(folder)

    def new_node(self):
        node = super().new_node()
        node.process._env.update(self.clock.variables)
        return node

    def timeline(self):
        with self.client() as http:
            return http.get("/v1/cluster/timeline?since=7d").expect(200).json

    def go_to(self, hour):
        """The nodes do not know what has happened in the hours that their clock has skipped."""
        self.ahead = hour * HOUR
        self.clock.set_ahead(self.ahead)

        def has_settled(node):
            lanes = node.get("/v1/cluster/timeline").expect(200).json["lanes"]
            return any(lane["spans"][-1]["from"] > now - 5000 for lane in lanes)

        now = self.now()
        for node in self.members:
            eventually(lambda n=node: has_settled(n), "the timeline goes on")

    def now(self):
        return time.time() * 1000 + self.ahead


@pytest.fixture
def day(tmp_path, faults):
    with contextlib.closing(Day(tmp_path, faults)) as ensemble:
        ensemble.found(lambda node: node.configure({"preAllocSize": 1024}))
        ensemble.start_application()
        yield ensemble
        ensemble.app.check()


def play(day, tmp_path):
    """Returns a text of each event, with its time."""
    settings = tmp_path / "shop.json"
    settings.write_text(json.dumps({f"key{number}": number for number in range(12)}))
    day.run("apply", "/shop", settings, "-y")
    events = {}

    day.go_to(2)
    leader = day.leader()
    leader.process.kill()
    events[f"Node {leader.number} has stopped"] = day.now()
    witness = next(node for node in day.members if node is not leader)
    eventually(lambda: not witness.cluster()["members"][leader.number - 1]["up"], "it is missed")
    start(leader)

    day.go_to(6)
    settings.write_text('{"color":"bad"}')
    bad = json.loads(day.run("apply", CONFIG, settings, "-y", "--json", "-m", "release 7"))
    day.run("undo", bad["zxid"], "-y")
    events["A document was applied"] = events["A change was undone"] = day.now()

    day.go_to(10)
    day.run("rm", "-r", "/shop", "-m", "tidy up")
    events["Many znodes were deleted"] = day.now()

    day.go_to(14)
    old = day.members[2]
    number = old.number
    new = day.replace(old)
    events[f"Node {new.number} has joined"] = events[f"Node {number} was removed"] = day.now()
    eventually(lambda: "was removed" in str(day.timeline()["incidents"]), "it is noticed")

    day.go_to(18)
    for node in day.members:
        file = node.data / "aviary-timeline"
        eventually(
            lambda f=file: json.loads(f.read_text())["now"] > 17 * HOUR + time.time() * 1000,
            "saved",
            timeout=70,
        )
    day.app.expect(Harm.LOST_LOCK)
    for node in day.members:
        node.process.kill()
    events["Too few nodes were running"] = day.now()
    day.ahead += HOUR
    day.clock.set_ahead(day.ahead)
    start(*day.members)
    eventually(lambda: any(each.get("blackout") for each in day.timeline()["outages"]), "known")
    return events


def test_the_next_morning_shows_each_event_and_its_time(day, browser, tmp_path):
    events = play(day, tmp_path)
    day.go_to(25)
    with browser.new_page(viewport=DESKTOP, ignore_https_errors=True) as page:
        errors = []
        page.on("pageerror", errors.append)
        page.goto(f"https://127.0.0.1:{day.members[0].port}/")
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, day.token)
        press(page, "1 day")
        expect(page.locator(".timeline.long")).to_contain_text("Too few nodes")
        page.set_viewport_size(PHONE)
        page.screenshot(path=SCREENSHOTS / "morning-after-whole-phone.png", full_page=True)
        examine(page, "morning-after")
        for text, moment in events.items():
            line = page.locator(".timeline li", has_text=text).first
            expect(line).to_be_in_viewport(ratio=1)
            shown = re.search(r"\d+-\d+-\d+ \d+:\d+:\d+", line.inner_text())[0]
            seconds = time.mktime(time.strptime(shown, "%Y-%m-%d %H:%M:%S"))
            assert seconds == pytest.approx(moment / 1000, abs=30), text
        for kinds in ("apply undo", "deletion", "members"):
            expect(page.locator(f".mark[data-kinds='{kinds}']")).to_be_in_viewport()

        page.locator(".mark[data-kinds=deletion] path").click()
        expect(page.get_by_role("dialog")).to_contain_text(re.compile("alice.*tidy up.*/shop"))
        examine(page, "morning-after-change")
        page.get_by_role("button", name=re.compile("^Undo 0")).click()
        finish(page, "Undo")
        with day.client() as http:
            assert len(http.get(document("/shop")).expect(200).json) == 12
        assert not errors
