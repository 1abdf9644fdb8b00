"""What a subscriber asks for, and where. A script answers in place of the nodes."""

import json
from pathlib import Path

import pytest
from aviary import Aviary, AviaryError
from aviary._connection import Connection
from aviary._json import copied, dumps, is_same, loads, patched
from aviary._response import Headers, Response

NODES = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
PATCHES = json.loads((Path(__file__).parents[1] / "patches.json").read_text())


def answer(number, text="{}", kind="json", status=200):
    headers = {"ETag": f'"{number}"', "Aviary-Zxid": str(number)}
    headers["Content-Type"] = f"application/{kind}"
    return Response(status, Headers({k.lower(): v for k, v in headers.items()}), text.encode())


@pytest.fixture
def script(monkeypatch):
    """Takes the answers, and returns the list that gets each node and request."""

    def script(*answers):
        asked, left = [], list(answers)

        async def exchange(_, node, request, *__):
            if request.target == "/readyz":
                return answer(0)
            asked.append((node, request))
            if isinstance(left[0], AviaryError):
                raise left.pop(0)
            return left.pop(0)

        monkeypatch.setattr(Connection, "exchange", exchange)
        return asked

    return script


def freshness(request):
    stated = request.query["consistency"]
    return request.headers["Aviary-Min-Zxid"] if stated == "local" else stated


@pytest.mark.parametrize(("document", "patch", "result"), PATCHES)
def test_patches(document, patch, result):
    old = loads(document)
    assert dumps(patched(old, loads(patch))) == result
    assert dumps(old) == document.strip()


def test_a_copy_shares_nothing_that_can_change():
    text = '{"a":[{"b":[1.10]}]}'
    document = loads(text)
    copy = copied(document)
    assert dumps(copy) == text
    copy["a"][0]["b"].clear()
    assert dumps(document) == text


def test_a_new_type_or_spelling_is_a_change():
    texts = ["[1]", "[1.0]", "[1.00]", "[true]"]
    for text in texts:
        assert [other for other in texts if is_same(loads(text), loads(other))] == [text]


@pytest.mark.parametrize(
    "between",
    [
        answer(1, status=304),
        answer(2, "{", "merge-patch+json"),
        answer(2, "[]", "merge-patch+json"),
        AviaryError("zxid-diverged", ""),
        AviaryError("electing", "", retryable=True),
    ],
)
def test_only_the_poll_after_a_change_does_without_the_leader(script, between):
    asked = script(answer(1), between, answer(2, '{"a":1}'), answer(3))
    with Aviary(NODES) as client:
        live = client.live("/a")
        assert [next(live) for _ in range(3)] == [{}, {"a": 1}, {}]
    assert [freshness(each) for _, each in asked] == ["linearizable", "1", "linearizable", "2"]


def test_a_subscriber_sees_the_writes_of_its_client(script):
    asked = script(answer(1), answer(2), answer(2))
    with Aviary(NODES) as client:
        next(live := client.live("/a"))
        client.set("/a/b", "")
        next(live)
    assert freshness(asked[-1][1]) == "linearizable"


def test_a_caller_may_change_its_document(script):
    script(answer(1, '{"a":{"b":1}}'), answer(2, '{"c":2}', "merge-patch+json"))
    with Aviary(NODES) as client:
        next(live := client.live("/a"))["a"].clear()
        assert next(live) == {"a": {"b": 1}, "c": 2}


@pytest.mark.parametrize(
    ("options", "variable", "used"),
    [({}, "", 3), ({}, "1", 1), ({"keep_order": True}, "", 1), ({"keep_order": False}, "1", 3)],
)
def test_only_subscriptions_spread(script, monkeypatch, options, variable, used):
    monkeypatch.setenv("AVIARY_KEEP_ORDER", variable)
    asked = script(*[answer(1)] * 200)
    with Aviary(NODES, **options) as client:
        for _ in range(100):
            next(client.live("/a"))
            client.get_document("/a")
    assert {node for node, _ in asked[::2]} == set(NODES[:used])
    assert {node for node, _ in asked[1::2]} == {NODES[0]}


def test_a_write_whose_answer_was_lost_stays_unknown_if_the_client_is_closed(script, monkeypatch):
    script(*[AviaryError("unavailable", "", outcome="unknown", retryable=True)] * 9)
    client = Aviary(NODES[0])

    async def close(_):
        client._client._sender.lifetime.end()
        client._client._connection.pools.close()

    monkeypatch.setattr("aviary._sender.sleep", close)
    with pytest.raises(AviaryError) as raised:
        client.set("/a", "")
    assert (raised.value.code, raised.value.outcome) == ("closed", "unknown")
