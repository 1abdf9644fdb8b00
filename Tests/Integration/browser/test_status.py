"""A bad day, as /v1/cluster, `aviary status` and the Ensemble page tell it.

Screenshots of each step are written to .build/screenshots/story-*.png.
"""

import json
import re
import shutil
import time

import pytest
from harness.client import znode
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import DESKTOP, background, examine, sign_in

pytestmark = pytest.mark.long

TOLERANCE_MS = 2_000
TITLES = {"ok": "Healthy", "attention": "Needs attention", "down": "There is no leader"}
EXIT_STATUSES = {"ok": 0, "attention": 1, "down": 69}
# The column ROLE of `aviary status`, for each state of a lane.
ROLES = {"leading": "leader", "following": "follower"}


def now_ms():
    return time.time() * 1000


def about(ms):
    return pytest.approx(ms, abs=TOLERANCE_MS)


def clock(ms):
    return time.strftime("%H:%M:%S", time.localtime(ms // 1000))


def seconds_in(text):
    minutes, seconds = re.search(
        r"(?=[\d.]+ (?:min|s))(?:(\d+) min ?)?(?:([\d.]+) s)?", text
    ).groups()
    return 60 * int(minutes or 0) + float(seconds or 0)


class Witness:
    """What one node tells, in all three ways."""

    def __init__(self, ensemble, node, page):
        self.node, self.page = node, page
        page.goto("about:blank")
        page.goto(f"https://127.0.0.1:{node.port}/")
        expect(page.get_by_role("dialog")).to_be_visible()
        sign_in(page, ensemble.token)

    def timeline(self):
        return self.node.get("/v1/cluster/timeline").expect(200).json

    def lane(self, node):
        (lane,) = [each for each in self.timeline()["lanes"] if each["member"] == node.number]
        return lane["spans"]

    def spans(self, node, state):
        return [span for span in self.lane(node) if span["state"] == state]

    def status(self):
        return self.node.attempt("status")

    def fact(self, name):
        return self.page.locator(f".last-hour [data-key='{name}']")

    def agrees(self, step, condition, states):
        """`states` says what each node really does."""
        states = {node.number: state for node, state in states.items()}

        def json_agrees():
            cluster = self.node.cluster()
            assert cluster["condition"] == condition, json.dumps(cluster["advice"])
            assert {each["id"]: each["up"] for each in cluster["members"]} == {
                number: state != "down" for number, state in states.items()
            }
            lanes = self.timeline()["lanes"]
            assert {lane["member"]: lane["spans"][-1]["state"] for lane in lanes} == states
            return True

        eventually(json_agrees, f"the JSON tells the step {step}", timeout=60, pause=0.2)
        status = self.status()
        assert status.returncode == EXIT_STATUSES[condition], status.stdout + status.stderr
        expect(self.page.get_by_role("heading", level=1)).to_have_text(TITLES[condition])
        expect(self.page.get_by_role("status")).to_contain_text(f"via node {self.node.number}")
        for number, state in states.items():
            assert re.search(rf"(?m)^{number} +{ROLES.get(state, state)}\b", status.stdout)
            lane = self.page.locator(f".lane[data-key='{number}']")
            expect(lane.locator(".pill")).to_have_text(state)
            expect(lane.get_by_role("img")).to_have_attribute(
                "aria-label", re.compile(rf"{state} from [^,]*$")
            )
        examine(self.page, f"story-{step}")
        expect(self.page.locator(".story")).to_be_in_viewport(ratio=1)


def probe(node, timeout):
    with node.client() as http:
        return http.put(znode("/probe"), "x", Request_Timeout=timeout)


def first_write(node):
    """The time at which a write succeeds again."""
    eventually(lambda: probe(node, "1s").expect(200, 201), "writes work again", timeout=60)
    return now_ms()


def data_of_another_ensemble(ensemble):
    """They belong to a node 1."""
    stranger = ensemble.new_node()
    stranger.run("init", *stranger.place)
    stranger.start().run("set", "/theirs", "x")
    stranger.process.terminate()
    return stranger.data / "version-2"


@pytest.fixture
def page(browser):
    errors = []
    with browser.new_page(viewport=DESKTOP, ignore_https_errors=True) as opened:
        opened.on("pageerror", errors.append)
        yield opened
    assert not errors


def beginning_of_latest_trouble(witness, members):
    """The node and the time of the last failure that followed ten seconds without any."""
    failures = [
        (span["from"], span["to"], node.number)
        for node in members
        for span in witness.spans(node, "down") + witness.spans(node, "held")
        # A lane may begin before its node has started.
        if span["from"] > witness.lane(node)[0]["from"]
    ]
    began, number = max(
        (start, -number)
        for start, _, number in failures
        if not any(other < start <= end + 10_000 for other, end, _ in failures)
    )
    return -number, began


def test_a_bad_day_is_told_as_it_happened(busy, page):
    first = busy.leader()
    others = [node for node in busy.members if node is not first]
    witness = Witness(busy, others[0], page)
    witness.agrees("1-calm", "ok", {first: "leading"} | dict.fromkeys(others, "following"))

    first.process.kill()
    died = now_ms()
    failover_ms = first_write(others[0]) - died
    leader, second = sorted(others, key=lambda node: node.cluster()["leader"] != node.number)
    all_well = {leader: "leading", first: "following", second: "following"}
    witness = Witness(busy, leader, page)
    witness.agrees("2-leader-dead", "attention", all_well | {first: "down"})
    assert witness.spans(first, "down")[-1]["from"] == about(died)
    assert witness.timeline()["elections"][-1] == {
        "time": about(died + failover_ms),
        "leader": leader.number,
    }
    cause, *effects = [
        each for each in witness.timeline()["incidents"] if each["time"] > died - TOLERANCE_MS
    ]
    assert (cause["kind"], cause["member"]) == ("failure", first.number)
    assert "election" in [each["kind"] for each in effects]
    first.start().wait_until_current()

    second.process.pause()
    frozen = now_ms()
    witness.agrees("3-follower-frozen", "attention", all_well | {second: "down"})
    expect(page.locator(".banner.warning").first).not_to_contain_text("MTU")
    second.process.resume()
    thawed = now_ms()
    eventually(lambda: leader.cluster()["condition"] == "ok", "the follower is back", timeout=60)

    for node in (first, second):
        node.process.kill()
    stopped = now_ms()
    with background(lambda: probe(leader, timeout="100ms")):
        expect(page.locator(".story .now")).to_have_text(["0", re.compile("failed[1-9]")])
        expect(page.locator(".story .area.failures")).to_have_attribute("d", re.compile("^M"))
        # The rates are those of one second, which may have begun before the outage.
        eventually(lambda: re.search(r" 0 \(\d+ failed\)", witness.status().stdout), "writes fail")
        witness.agrees("4-no-quorum", "down", {leader: "electing", first: "down", second: "down"})
        eventually(
            lambda: witness.timeline()["outages"][-1]["durationMs"] > 5 * TOLERANCE_MS,
            "the outage is much longer than the tolerance",
            pause=0.2,
        )
    expect(page.locator(".banner", has_text="is not running")).to_have_count(1)
    expect(witness.fact("Writes stopped")).to_contain_text("since")
    assert witness.timeline()["outages"][-1]["to"] is None

    second.process.start()
    outage_ms = first_write(leader) - stopped
    first.start().wait_until_current()
    leader = busy.leader()
    all_well = dict.fromkeys(busy.members, "following") | {leader: "leading"}
    witness.agrees("5-quorum-back", "ok", all_well)

    def tells_the_outage(witness):
        longest = max(witness.timeline()["outages"], key=lambda outage: outage["durationMs"])
        print(f"outage: {outage_ms:.0f} ms; node {witness.node.number}: {longest['durationMs']} ms")
        assert (longest["from"], longest["durationMs"]) == (about(stopped), about(outage_ms))
        (line,) = re.findall(r"(?m)^In the last hour:.*", witness.status().stdout)
        assert clock(longest["from"]) in line
        assert seconds_in(line.partition("(")[2]) * 1000 == about(outage_ms), line
        expect(witness.fact("Writes stopped")).to_contain_text(f"at {clock(longest['from'])}")
        shown = witness.fact("Writes stopped").locator("dd").first.inner_text()
        assert seconds_in(shown) * 1000 == about(outage_ms)
        for plot in page.locator(".plot").all():
            expect(plot.locator(".outage")).to_have_count(len(witness.timeline()["outages"]))

    tells_the_outage(witness)

    held = busy.members[0]
    assert held not in (leader, witness.node)
    wrong_disk = data_of_another_ensemble(busy)
    held.process.terminate()
    shutil.rmtree(held.data / "version-2")
    shutil.copytree(wrong_disk, held.data / "version-2")
    held.process.start()
    witness.agrees("6-held", "attention", all_well | {held: "held"})
    expect(page.get_by_role("link", name="Open Recovery")).to_have_attribute("href", "#/recovery")
    held.run("recovery", "approve", "--reason", "the wrong disk", "--yes")
    approved = now_ms()
    held.wait_until_current()
    witness.agrees("7-approved", "ok", all_well)

    restarted = next(node for node in busy.members if node not in (leader, held))
    restarted.process.terminate()
    restarted.start().wait_until_current()
    witness = Witness(busy, restarted, page)
    eventually(lambda: witness.spans(held, "held"), "it has asked another member for the past")
    witness.agrees("8-restarted", "ok", all_well)
    tells_the_outage(witness)
    death = next(span for span in witness.spans(first, "down") if span["to"] > died)
    assert death["from"] == about(died)
    # Which failure began the latest trouble depends on the pauses between the steps.
    number, began = beginning_of_latest_trouble(witness, busy.members)
    expect(witness.fact("Failed first")).to_contain_text(f"Node {number}at {clock(began)}")
    assert any(
        frozen - TOLERANCE_MS < span["from"] < thawed for span in witness.spans(second, "down")
    )
    assert witness.spans(held, "held")[-1]["to"] == about(approved)


def test_a_node_that_cannot_check_tokens_counts_failed_writes(busy):
    node, *others = busy.members
    for each in busy.members:
        each.process.kill()
    node.process.start()

    def has_failed_writes():
        samples = json.loads(node.attempt("status", "--json").stdout)["members"]
        return any((each["traffic"] or {}).get("failedWritesPerSecond") for each in samples)

    eventually(has_failed_writes, "the application's writes count as failed", pause=0.2)
    for each in others:
        each.process.start()
