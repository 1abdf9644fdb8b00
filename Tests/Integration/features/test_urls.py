"""Tools that only take a URL: `?raw`, `?_=`, and a token as the password."""

import json

import pytest
from harness.access import basic, bearer, only_for
from harness.single import READER, SHORT, TOKEN
from harness.single import closed as closed
from harness.single import running as running


@pytest.mark.parametrize(
    ("query", "media_type"),
    [
        ("raw", "application/octet-stream"),
        ("raw=json", "application/json"),
        ("raw=text", "text/plain; charset=utf-8"),
    ],
)
def test_one_url_writes_and_reads_the_same_bytes(running, query, media_type):
    url, value = f"/v1/znodes/{query}?{query}", b'{"outputs": {},  "text": "<html>"}\n'
    running.http.put(url, value, Content_Type="application/json").expect(201)
    answer = running.http.get(url, Accept="text/html").expect(200)
    assert (answer.body, answer.headers["Content-Type"]) == (value, media_type)
    assert answer.headers["X-Content-Type-Options"] == "nosniff"
    assert "sandbox" in answer.headers["Content-Security-Policy"]


@pytest.mark.parametrize("kind", ["html", "text/html", "svg"])
def test_other_media_types_are_refused(running, kind):
    running.http.get(f"/v1/znodes/?raw={kind}").problem(400, "bad-parameter")
    running.http.put(f"/v1/znodes/page?raw={kind}", "x").problem(400, "bad-parameter")
    running.http.get("/v1/znodes/page").expect(404)


def test_only_the_cache_buster_is_ignored(running):
    key = {"Idempotency-Key": "0123456789abcdef0123456789abcdef"}
    for number in (1, 2):
        answer = running.http.put(f"/v1/znodes/fresh?_={number}", "x", **key).expect(201)
    assert answer.headers["Idempotency-Replayed"] == "true"
    for resource in ("znodes/fresh", "children/fresh", "documents/fresh", "whoami"):
        running.http.get(f"/v1/{resource}?_=1&_=2").expect(200)
        running.http.get(f"/v1/{resource}?_x=1").problem(400, "bad-parameter")


@pytest.mark.parametrize("user", ["tool", "anyone", ""])
def test_a_token_is_the_password_of_any_user(closed, user):
    closed.http.put(f"/v1/znodes/by-{user}", "x", **basic(user, TOKEN)).expect(201)
    closed.http.get(f"/v1/znodes/by-{user}", **basic(user, READER)).expect(200)
    closed.http.put(f"/v1/znodes/by-{user}", "y", **basic(user, READER)).expect(403)


def test_a_short_or_unknown_token_gives_no_role_as_a_password(closed):
    closed.http.get("/v1/znodes/secret", **bearer(SHORT)).expect(200)
    for password in (SHORT, "x" * 32):
        closed.http.get("/v1/znodes/secret", **basic("short", password)).expect(401, 403)


def protect(node, path, password, **headers):
    node.http.put(f"/v1/znodes{path}", "x", **headers).expect(201)
    acl = json.dumps(only_for("ann", password))
    node.http.put(f"/v1/acl{path}", acl, Content_Type="application/json", **headers).expect(200)
    return f"/v1/znodes{path}"


@pytest.mark.parametrize("password", ["brief", "long" * 10])
def test_another_password_is_a_digest_login_also_in_a_browser(running, password):
    url = protect(running, f"/{password}", password)
    for agent in ("curl/8", "Mozilla/5.0"):
        running.http.get(url, User_Agent=agent, **basic("ann", password)).expect(200)
        running.http.get(url, User_Agent=agent, **basic("bob", password)).expect(403)


def test_a_token_as_the_password_is_still_a_digest_login(closed):
    url = protect(closed, "/diary", TOKEN, **bearer(TOKEN))
    closed.http.get(url, **basic("ann", TOKEN)).expect(200)
    closed.http.get(url, **basic("bob", TOKEN)).expect(403)


@pytest.mark.parametrize("header", ["Origin", "Sec-Fetch-Site", "User-Agent"])
def test_each_sign_of_a_browser_refuses_the_password(closed, header):
    origin = f"http://127.0.0.1:{closed.seat.http}"
    signs = {"Origin": origin, "Sec-Fetch-Site": "same-origin", "User-Agent": "Mozilla/5.0"}
    sign = {header: signs[header]}
    closed.http.get("/v1/znodes/secret", **sign, **basic("a", TOKEN)).problem(403, "forbidden")
    closed.http.get("/v1/znodes/secret", **sign, **bearer(TOKEN)).expect(200)
