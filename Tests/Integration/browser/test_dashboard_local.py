"""What the pages say on `aviary local`: at first, behind nginx, and without a quorum."""

import os
import re
import signal
from types import SimpleNamespace

import pytest
from harness import aviary
from harness.client import Client, znode
from harness.nginx import nginx
from harness.port_ranges import ports_in_a_row
from harness.processes import Process
from harness.waiting import eventually
from playwright.sync_api import expect

from .dashboard import examine, finish, press, sign_in, type_value

pytestmark = pytest.mark.long


@pytest.fixture
def local(tmp_path):
    """The first node of `aviary local --nodes 3`."""
    port, quorum, election = (ports_in_a_row(4) for _ in range(3))
    command = [aviary.binary(), "local", "--nodes", "3", "--http-port", str(port)]
    command += ["--quorum-port", str(quorum), "--election-port", str(election)]
    process = Process("local", command, tmp_path / "log", aviary.environment(), tmp_path).start()
    try:
        eventually(lambda: "Ctrl-C stops" in process.output(), "it is ready", 60)
        with Client(port) as http:
            yield SimpleNamespace(seat=SimpleNamespace(http=port), http=http, process=process)
    finally:
        process.terminate()
        print(process.tail())


def other_nodes(local):
    """The pids of nodes 2 and 3."""
    pid = local.process.pid
    children = []
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/children") as file:
            children += map(int, file.read().split())
    assert len(children) == 3
    return sorted(children)[1:]


def compete(http, target, *names):
    for name in names:
        session = http.post("/v1/sessions", {"timeout": "10m"}).expect(201).json["token"]
        http.post(target, {"value": name}, Aviary_Session=session).expect(201, 202)


def test_a_new_ensemble_says_how_to_begin_and_needs_no_sign_in(local, visit):
    page = visit(local, "live")
    expect(page.locator(".sessions")).to_contain_text("The nodes themselves have 3.")
    expect(page.locator("#name")).to_be_hidden()
    assert page.title().startswith("Aviary")
    for name in ("Services", "Live", "Access"):
        page.get_by_role("link", name=name, exact=True).click()
        expect(page.locator(".summary h1")).to_have_text(name)
    examine(page, "local-access")

    page.get_by_role("link", name="Tree").click()
    expect(page.locator(".contents")).to_contain_text("To begin, click “New znode”")
    expect(page.get_by_role("button", name="New znode")).to_be_visible()
    expect(page.get_by_role("button", name="Sign in to edit")).to_have_count(0)
    examine(page, "local-empty")

    local.http.put(znode("/greeting"), "hello").expect(201)
    page.get_by_role("treeitem", name="greeting").click()
    page.reload()
    press(page, "Edit")
    type_value(page, "edited")
    press(page, "Review")
    finish(page, "Save")
    assert local.http.get(znode("/greeting")).json["text"] == "edited"


def test_live_has_no_filler_and_its_columns_line_up(local, visit):
    page = visit(local, "live")
    expect(page.get_by_text("Waiting for changes")).to_be_visible()
    compete(local.http, "/v1/locks/jobs/nightly", "a", "")
    compete(local.http, "/v1/elections/scheduler", "scheduler-1.eu-west.example.org")
    expect(page.locator(".locks .tag")).to_have_text(
        ["active", "waiting", "active"], use_inner_text=True
    )
    expect(page.locator(".events")).to_contain_text("/scheduler")
    expect(page.locator("main")).not_to_contain_text(re.compile("no name|Author"))
    edges = "tables => tables.map(table => [...table.rows[0].cells].map(th => th.offsetLeft))"
    of_lock, of_election = page.locator(".locks table").evaluate_all(edges)
    assert of_lock == of_election
    examine(page, "local-live")


def test_without_a_quorum_the_pages_say_that_their_data_may_be_old(local, visit):
    compete(local.http, "/v1/locks/jobs/nightly", "worker-1")
    local.http.put(znode("/services/web/1", parents=True), "10.0.0.7:80").expect(201)
    pages = {name: visit(local, name) for name in ("tree", "services", "live")}
    state = pages["live"].locator(".locks .tag")
    expect(state).to_have_text("active", use_inner_text=True)
    green = state.evaluate("tag => getComputedStyle(tag).color")

    others = other_nodes(local)
    try:
        for pid in others:
            os.kill(pid, signal.SIGSTOP)
        for name, page in pages.items():
            expect(page.locator(".outdated")).to_contain_text("There is no leader. This page may")
            examine(page, f"outdated-{name}")
        eventually(lambda: local.http.get(znode("/")).status == 503, "plain reads are refused")
        pages["tree"].reload()
        expect(pages["tree"].get_by_role("treeitem", name="services")).to_be_visible()
        expect(pages["tree"].locator(".outdated")).to_be_visible()
        pages["live"].emulate_media(color_scheme="light")
        expect(state).to_have_text("was active", use_inner_text=True)
        expect(state).not_to_have_css("color", green)
    finally:
        for pid in others:
            os.kill(pid, signal.SIGCONT)
    for page in pages.values():
        expect(page.locator(".outdated")).to_have_count(0)
    expect(state).to_have_text("active", use_inner_text=True)


def test_a_node_is_electing_from_its_first_second_without_a_leader(make_ensemble, visit):
    ensemble = make_ensemble(settings={"syncLimit": 1000})
    node, *others = ensemble
    for other in others:
        other.kill()
    eventually(lambda: node.cluster()["recovery"]["cause"] == "electing", "it has no leader")
    expect(visit(node, "recovery").locator("[data-state=repairing]")).to_have_text("electing")
    listed = aviary.run("recovery", "-e", f"127.0.0.1:{node.seat.http}").stdout
    assert re.search(rf":{node.seat.http} +electing", listed), listed


@pytest.mark.parametrize("host", [None, "$host", "$http_host"])
def test_behind_nginx_the_page_loads_and_names_a_wrong_host(local, visit, tmp_path, host):
    header = f"proxy_set_header Host {host};" if host else ""
    location = f"location / {{ proxy_pass http://127.0.0.1:{local.seat.http}; {header} }}"
    with nginx(tmp_path / "nginx", location) as proxy:
        page = visit(proxy, "api")
        # A proxy's visitors need a token.
        expect(page.get_by_role("dialog")).to_be_visible()
        with page.expect_response("**/v1/reads*") as probe:
            sign_in(page, min(tmp_path.glob("aviary-data/**/admin-token")).read_text().strip())
        expect(page.get_by_role("heading", level=1)).to_have_text("HTTP API")
        if host == "$http_host":
            assert probe.value.status == 200
            expect(page.locator(".proxy")).to_have_count(0)
            assert "another origin" not in local.process.output()
            return
        expect(page.locator(".proxy")).to_contain_text("proxy_set_header Host $http_host;")
        page.get_by_role("link", name="Tree").click()
        examine(page, "proxy")
        page.locator(".proxy a").click()
        expect(page.get_by_role("heading", name="The dashboard behind a proxy")).to_be_in_viewport()
        (line,) = [line for line in local.process.output().splitlines() if "another origin" in line]
        assert f"http://127.0.0.1:{proxy.seat.http}" in line


def test_only_the_files_pass_with_a_foreign_origin(local):
    foreign = {"Origin": "http://other.test", "Sec_Fetch_Dest": "script"}
    for target in ("/", "/dashboard/index.html", "/dashboard/main.js", "/dashboard/icon.svg"):
        answer = local.http.get(target, **foreign).expect(200)
        assert "default-src 'none'" in answer.headers["Content-Security-Policy"]
        assert "Access-Control-Allow-Origin" not in answer.headers
        local.http.get(target, Host="other.test", **foreign).problem(421, "misdirected")
    local.http.get("/v1/cluster", **foreign).problem(403, "forbidden")
    local.http.put(znode("/a"), "", **foreign).problem(403, "forbidden")
