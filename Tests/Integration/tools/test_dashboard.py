"""The dashboard in Chromium. Screenshots are written to .build/screenshots."""

import contextlib
import gzip
import json
import random
import re
import threading
import time

import pytest
from axe_playwright_python.sync_playwright import Axe
from harness import aviary
from harness.access import admin_token, token_of, write_tokens
from harness.client import acl, znode
from harness.waiting import eventually
from playwright.sync_api import expect
from recovery.test_held_nodes import LOST, diverged, wait_held

SCREENSHOTS = aviary.ROOT / ".build/screenshots"
DESKTOP, PHONE = {"width": 1360, "height": 860}, {"width": 390, "height": 844}
CONFIG = {"database": {"host": "db1.internal", "pool": 20}, "features": ["search", "checkout"]}

expect.set_options(timeout=30_000)


@pytest.fixture
def visit(browser):
    """Opens a page. An exception in a script, or a violation of the CSP, fails the test."""
    pages, errors = [], []

    def open_page(member, address="", host="127.0.0.1"):
        page = browser.new_page(viewport=DESKTOP)
        page.on("pageerror", errors.append)
        page.on("console", lambda line: "Security Policy" in line.text and errors.append(line.text))
        page.goto(f"http://{host}:{member.seat.http}/#/{address}")
        pages.append(page)
        return page

    yield open_page
    for page in pages:
        page.close()
    assert not errors


@pytest.fixture(scope="module")
def shared(make_shared_ensemble):
    ensemble = make_shared_ensemble().wait_sessions()
    for path, value in {
        "/shop/config": json.dumps(CONFIG),
        "/shop/banner": "Free shipping until Sunday",
        "/shop/logo": bytes(range(128, 200)),
        "/shop/regions/eu": "open",
    }.items():
        put(ensemble[1], path, value)
    return ensemble


def put(member, path, value=""):
    return member.http.put(znode(path, parents=True), value).expect(200, 201)


def value_of(member, path):
    return member.http.get(znode(path, raw=True, consistency="linearizable"))


def press(page, name):
    dialog = page.get_by_role("dialog")
    in_menu = name in ("Copy", "Move", "Download", "Upload", "Edit own value", "Delete")
    if in_menu and not dialog.count():
        more = page.get_by_role("button", name="More", exact=True)
        expect(more.or_(page.get_by_role("button", name=name, exact=True))).to_be_visible()
        if more.count():
            more.click()
    (dialog if dialog.count() else page).get_by_role("button", name=name, exact=True).click()


def finish(page, *buttons):
    """Presses buttons of dialogs, until none is open."""
    for name in buttons:
        page.get_by_role("dialog").get_by_role("button", name=name, exact=True).click()
    expect(page.locator("dialog")).to_have_count(0)


def type_value(page, text):
    expect(page.locator(".CodeMirror-focused")).to_be_visible()
    page.keyboard.press("Control+a")
    page.keyboard.insert_text(text)
    expect(page.locator(".CodeMirror-code")).to_contain_text(text.splitlines()[0])


def sign_in(page, token=""):
    if not page.get_by_role("dialog").count():
        expect(page.get_by_role("status")).to_contain_text("via node")
        press(page, "Sign in")
    page.get_by_label("Token").fill(token)
    press(page, "Sign in")
    expect(page.get_by_role("dialog")).to_have_count(0)


def examine(page, name):
    """Checks the page in both themes, on a desktop and on a phone."""
    too_wide = """[...document.querySelectorAll('html, dialog, .scroll:not(.manual *), pre.value, .matches, .timeline')]
        .filter(each => each.scrollWidth > each.clientWidth + 1).map(each => each.outerHTML.slice(0, 200))"""
    looks = (("light", PHONE, "-phone"), ("light", DESKTOP, ""), ("dark", PHONE, "-dark-phone"), ("dark", DESKTOP, "-dark"))
    for theme, size, suffix in looks:
        page.emulate_media(color_scheme=theme, reduced_motion="reduce")
        page.set_viewport_size(size)
        page.screenshot(path=SCREENSHOTS / f"{name}{suffix}.png", caret="initial")
        assert page.evaluate(too_wide) == []
        if suffix == "-phone":
            continue
        found = Axe().run(page, options={"preload": False, "resultTypes": ["violations"]})
        assert found.violations_count == 0, found.generate_report()


@contextlib.contextmanager
def background(*works):
    """Repeats each work in a thread of its own."""
    is_over = threading.Event()

    def repeat(work):
        while not is_over.is_set():
            work()

    threads = [threading.Thread(target=repeat, args=(work,)) for work in works]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
        for thread in threads:
            thread.join()


def shopper(member):
    client = member.client()

    def work():
        client.put(znode(f"/shop/stock/item-{random.randrange(9)}", parents=True), str(random.randrange(99)))
        for _ in range(8):
            client.get(znode("/shop/config"))
        time.sleep(0.02)

    return work


def test_the_page_loads_nothing_from_elsewhere(shared):
    answer = shared[1].http.get("/").expect(200)
    policy = answer.headers["Content-Security-Policy"]
    assert policy.startswith("default-src 'none'; script-src 'self';") and "unsafe" not in policy
    shared[1].http.get("/dashboard/other.js").problem(404, "no-route")
    stranger = {"Origin": "http://127.0.0.1:1"}
    assert "Access-Control-Allow-Origin" not in shared[1].http.get("/v1/cluster", **stranger).headers
    shared[1].http.put(znode("/x"), **stranger).problem(403, "forbidden")


def test_a_file_is_compressed_and_sent_only_once(shared):
    plain = shared[1].http.get("/dashboard/style.css").expect(200)
    small = shared[1].http.get("/dashboard/style.css", Accept_Encoding="gzip").expect(200)
    assert gzip.decompress(small.body) == plain.body and len(small.body) < len(plain.body) / 2
    assert "Accept-Encoding" in small.headers["Vary"]
    shared[1].http.get("/dashboard/style.css", If_None_Match=small.etag).expect(304)
    shared[1].http.get("/", If_None_Match=small.etag).expect(200)


def test_the_ensemble(shared, visit):
    with background(*map(shopper, shared)):
        page = visit(shared[1])
        expect(page.locator(".summary")).to_contain_text(f"Node {shared.leader().id} leads. 1 node can fail")
        for title in ("Writes per second", "Reads per second", "Latency"):
            expect(page.locator("figcaption", has_text=title)).to_contain_text(re.compile("[1-9]\\d*(\\.\\d+)?( ms)?$"))
        line = page.locator("path.line").first
        expect(line).to_have_attribute("d", re.compile("^([^L]*L){12}"), timeout=90_000)
        examine(page, "ensemble")


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_it_continues_with_another_node_when_the_leader_is_lost(make_ensemble, visit, fault):
    ensemble = make_ensemble(settings={"tickTime": 1000})
    leader, (first, second) = ensemble.leader(), ensemble.followers()
    put(leader, "/a", "before")
    eventually(lambda: leader.http.get("/").headers["Content-Security-Policy"].count("http://") == 3, "all are known")
    page = visit(leader, "tree/a", host="localhost")
    sign_in(page)
    expect(page.locator("pre.value")).to_have_text("before")
    getattr(leader.process, fault)()
    eventually(lambda: put(first, "/a", "after"), "writes work again")
    expect(page.locator("pre.value")).to_have_text("after")
    press(page, "Edit")
    type_value(page, "edited")
    press(page, "Review")
    finish(page, "Save")
    expect(page.locator("pre.value")).to_have_text("edited")
    press(page, "History")
    expect(page.locator("del")).to_have_text(["- after", "- before"])
    # These writes have no author.
    expect(page.locator(".history header strong")).to_have_count(0)
    page.get_by_role("link", name="Ensemble").click()
    expect(page.locator(".notice")).to_contain_text(f"Node {leader.id} ")
    expect(page.locator("[data-role=down]")).to_contain_text(f"Node {leader.id}")
    if fault == "kill":
        examine(page, "trouble")
        first.kill()
        expect(page.get_by_role("heading", level=1)).to_have_text("There is no leader")
        second.kill()
        expect(page.get_by_role("heading", level=1)).to_have_text("No node answers")
        ensemble.start()
        expect(page.get_by_role("status")).to_contain_text("Healthy")
    ensemble.kill()


def test_values_and_their_forms(shared, visit):
    page = visit(shared[1], "tree/shop")
    expect(page.get_by_role("treeitem", name="banner")).to_contain_text("Free shipping")
    page.get_by_role("treeitem", name="logo").click()
    expect(page.locator("pre.value")).to_contain_text("000000  80 81 82")
    put(shared[2], "/odd/<img src=x onerror=alert(1)> #?%", '{"big":12345678901234567890,"s":"<b>{,"}')
    page = visit(shared[1], "tree/odd")
    page.get_by_role("treeitem", name="<img").click()
    expect(page.locator("pre.value")).to_have_text('{ "big": 12345678901234567890, "s": "<b>{," }')
    put(shared[1], "/shop", json.dumps({"name": "Example shop", "owner": "team-web", "open": True}))
    page = visit(shared[1], "tree/shop")
    sign_in(page)
    expect(page.locator("pre.value")).to_contain_text("Example shop")
    examine(page, "tree")


def test_create_edit_and_delete_by_keyboard(shared, visit):
    page = visit(shared[1], "tree/keys")
    sign_in(page)

    def activate(name):
        target = page.get_by_role("button", name=name, exact=True).or_(page.get_by_role("link", name=name))
        expect(target).to_be_visible()
        for _ in range(40):
            if target.evaluate("element => element === document.activeElement"):
                return page.keyboard.press("Enter")
            page.keyboard.press("Tab")
        pytest.fail(f"Tab does not reach {name}")

    activate("New znode")
    page.keyboard.type("first")
    page.keyboard.press("Tab")
    page.keyboard.type("one")
    activate("Create")
    expect(page.locator("main pre.value")).to_have_text("one")
    activate("Edit")
    type_value(page, "mine")
    activate("Review")
    expect(page.locator("dialog ins")).to_have_text("+ mine")
    put(shared[2], "/keys/first", "theirs")
    expect(page.locator("dialog ins")).to_have_text("+ theirs")
    assert value_of(shared[2], "/keys/first").text == "theirs"
    examine(page, "conflict")
    activate("Review")
    activate("Save")
    finish(page)
    expect(page.locator("main pre.value")).to_have_text("mine")
    press(page, "Delete")
    finish(page, "Cancel")
    value_of(shared[2], "/keys/first").expect(200)
    press(page, "Delete")
    finish(page, "Delete")
    expect(page.get_by_role("treeitem", name="first")).to_have_count(0)
    eventually(lambda: value_of(shared[2], "/keys/first").status == 404, "it is deleted")


def test_the_acl(shared, visit):
    put(shared[1], "/guarded")
    page = visit(shared[1], "tree/guarded")
    sign_in(page)
    press(page, "ACL")
    press(page, "Edit ACL")
    page.get_by_label("write").uncheck()
    examine(page, "acl")
    finish(page, "Review", "Save")
    expect(page.locator("main table")).to_contain_text("read, create, delete, admin")
    assert "write" not in shared[1].http.get(acl("/guarded")).json[0]["perms"]


def test_history_difference_and_rollback(shared, visit):
    zxids = [
        put(shared[1], "/app/config", json.dumps({**CONFIG, "timeout": timeout})).zxid
        for timeout in (5, 10, 0)
    ]
    page = visit(shared[1], "tree/app/config")
    sign_in(page)
    press(page, "History")
    expect(page.locator("del")).to_contain_text(['"timeout": 10', '"timeout": 5'])
    expect(page.locator("ins").first).to_contain_text('"timeout": 0')
    examine(page, "history")
    press(page, f"Back to this state, {zxids[1]}")
    expect(page.get_by_role("dialog")).to_contain_text("creates 0, changes 1 and deletes 0")
    assert value_of(shared[1], "/app/config").json["timeout"] == 0
    finish(page, "Roll back")
    eventually(lambda: value_of(shared[1], "/app/config").json["timeout"] == 10, "it is restored")


def test_events_sessions_and_locks(shared, visit):
    page = visit(shared[1], "live")
    expect(page.get_by_text("Waiting for changes")).to_be_visible()
    for name in ("worker-1", "worker-2"):
        session = {"Aviary-Session": shared[2].http.post("/v1/sessions", {}).json["token"]}
        shared[2].http.post("/v1/locks/jobs/nightly", {"value": name}, **session).expect(201, 202)
        shared[2].http.put(znode(f"/services/{name}", mode="ephemeral", parents=True), "10.0.0.7:80", **session)
    expect(page.get_by_role("row", name=re.compile("active worker-1"))).to_be_visible()
    expect(page.get_by_role("row", name=re.compile("waiting worker-2"))).to_be_visible()
    expect(page.locator(".events")).to_contain_text("/services/worker-2")
    examine(page, "live")
    page.get_by_label("At or below").fill("/shop")
    page.get_by_label("created").uncheck()
    expect(page.get_by_text("Waiting for changes")).to_be_visible()
    for path in ("/outside", "/outside", "/shop/new", "/shop/new"):
        put(shared[3], path)
    expect(page.locator(".events tbody tr")).to_have_text([re.compile("changed/shop/new")])


def test_tokens_decide_what_the_page_may_do(make_ensemble, visit, tmp_path):
    write_tokens(tmp_path / "tokens", wall="read", editor="write")
    node = make_ensemble(("aviary",), {"http.tokens": tmp_path / "tokens"})[1]
    page = visit(node, "tree/")
    page.get_by_label("Token").fill("wrong")
    press(page, "Sign in")
    expect(page.get_by_role("alert")).to_be_visible()
    examine(page, "sign-in")
    sign_in(page, token_of("wall"))
    expect(page.get_by_role("treeitem", name="zookeeper")).to_be_visible()
    expect(page.get_by_role("button", name="New znode")).to_have_count(0)
    press(page, "Sign out wall")
    expect(page.get_by_role("dialog")).to_be_visible()
    sign_in(page, token_of("editor"))
    expect(page.get_by_role("button", name="New znode")).to_be_visible()
    assert page.evaluate("localStorage.length + sessionStorage.length + document.cookie.length") == 0


def test_it_returns_to_its_node_if_the_others_refuse_the_token(make_ensemble, visit):
    ensemble = make_ensemble().wait_sessions()
    node = ensemble.followers()[0]
    eventually(lambda: node.http.get("/").headers["Content-Security-Policy"].count("http://") == 3, "all are known")
    page = visit(node)
    sign_in(page, admin_token(node))
    expect(page.locator("article.member")).to_have_count(3)
    node.kill()
    expect(page.get_by_role("dialog")).to_contain_text("does not accept your token")
    node.start()
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect(page.get_by_role("status")).to_contain_text(f"via node {node.id}")


def test_a_page_from_another_machine_sends_nothing_to_loopback(make_ensemble, visit):
    """Members behind a proxy announce loopback addresses, which mean the viewer's own machine."""
    ensemble = make_ensemble(settings={"http.hosts": "remote.test", "http.anonymous": "write"})
    node = ensemble.wait_sessions()[1]
    eventually(lambda: node.http.get("/").headers["Content-Security-Policy"].count("http://") == 3, "all are known")
    page, urls = visit(node, host="remote.test"), []
    expect(page.get_by_role("status")).to_contain_text("Healthy")
    page.on("request", lambda request: urls.append(request.url))
    node.kill()
    eventually(lambda: page.wait_for_timeout(100) or len(urls) >= 4, "the page has tried again")
    assert all(url.startswith("http://remote.test") for url in urls)


def test_a_held_node(make_ensemble, visit):
    ensemble = diverged(make_ensemble())
    wait_held(ensemble[3], "would-lose")
    expect(visit(ensemble[3], "help/docs/operations/recovery.md").locator("article h1[data-anchor]")).to_be_visible()
    page = visit(ensemble[3], "recovery")
    expect(page.get_by_role("button", name="Rescue these writes")).to_be_in_viewport()
    expect(page.get_by_role("row", name="/lost/*")).to_contain_text(f"{LOST + 1}")
    expect(page.get_by_text("/aviary/")).to_have_count(0)
    examine(page, "recovery")
    press(page, "Rescue these writes")
    expect(page.get_by_role("dialog")).to_contain_text(f"creates {LOST + 1} znodes")
    examine(page, "rescue")
    finish(page, "Rescue", "Close")
    value_of(ensemble[1], f"/lost/{LOST - 1}").expect(200)
    press(page, "Discard…")
    page.get_by_label("Reason").fill("not needed")
    finish(page, "Discard")
    ensemble[3].wait_ready(60)
    expect(page.locator(".recovering .pill")).to_have_text(["healthy"] * 3)


@pytest.mark.timing
def test_it_stays_fluid_with_100_000_children_and_1_000_events_a_second(make_ensemble, visit):
    node = make_ensemble(("aviary",))[1]
    put(node, "/many")

    def transact(client, op, numbers):
        operations = [{"op": op, "path": f"/many/{n:06}", "text": f"{time.time()}"} for n in numbers]
        client.post("/v1/transactions", {"operations": operations}).expect(200)

    for start in range(0, 100_000, 10_000):
        transact(node.http, "create", range(start, start + 10_000))
    client, written = node.client(), []

    def change():
        transact(client, "set", range(50))
        written.append(time.monotonic())
        time.sleep(max(0, written[0] + len(written) / 20 - time.monotonic()))

    # The gaps between the frames of five seconds, in milliseconds.
    measure = """new Promise(resolve => {
        const times = []
        const frame = now => times.push(now) && now - times[0] < 5000 ? requestAnimationFrame(frame)
            : resolve(times.slice(1).map((time, n) => time - times[n]))
        requestAnimationFrame(frame)
    })"""
    with background(change):
        page = visit(node, "tree/many")
        expect(page.get_by_role("treeitem", name="many")).to_contain_text("100,000")
        tree = page.get_by_role("tree")
        eventually(lambda: tree.press("End") or page.get_by_role("treeitem", name="099999").count(), "all are there")
        timer = tree.evaluate("tree => setInterval(() => tree.scrollTop -= 200, 30)")
        gaps = {"tree": page.evaluate(measure)}
        page.evaluate(f"clearInterval({timer})")
        page.get_by_role("searchbox").fill("09999*")
        expect(page.locator(".matches a")).to_have_count(10)
        page.get_by_role("link", name="Live").click()
        gaps["live"] = page.evaluate(measure)
        newest = float(page.locator(".events .preview").first.inner_text())
        assert time.time() - newest < 2
    assert 50 * len(written) / (written[-1] - written[0]) > 950
    for name, each in gaps.items():
        print(f"{name}: {len(each) / 5:.0f} frames a second, longest gap {max(each):.0f} ms")
        assert len(each) > 5 * 20 and max(each) < 500
