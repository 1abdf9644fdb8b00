"""Configuration objects, their cache, and token files."""

import json
import sys
import threading
import time

import pytest
from aviary import Aviary, AviaryError
from aviary._cache import Cache, State, best_first
from harness import access, aviary, tls
from harness.ports import free_port
from harness.waiting import eventually

OLD = State({"n": "0"}, "0" * 16, None)


def test_the_last_good_value_stays(client, path, caplog):
    config, seen = client.config(path, 0, decode=lambda document: int(document["n"])), []
    config.on_change(lambda _: 1 / 0)
    config.on_change(lambda value: client.get("/") and seen.append(value))
    pytest.raises(AviaryError, config.loaded, 0.1).match("unavailable")
    for text, value, current in [
        ("1", 1, True),
        ("x", 1, False),
        ("1", 1, True),
        (None, 1, False),
        ("2", 2, True),
    ]:
        client.set(f"{path}/n", text) if text else client.delete(path, recursive=True)
        eventually(lambda state=(value, current): (config.value, config.current) == state, text)
    eventually(lambda: seen == [1, 2], seen)
    config.close()
    assert (config.loaded(), config.current) == (2, False)
    assert "The decoder refuses it" in caplog.text


@pytest.mark.parametrize(
    ("zxid", "ensemble", "winner"),
    [
        ("3", "a", "cache"),
        ("3", None, "cache"),
        ("2", "a", "new"),
        ("1", "a", "new"),
        ("3", "b", "new"),
    ],
)
def test_which_stale_state_wins(zxid, ensemble, winner):
    local = [State("old", "1", "a"), State("new", "2", "a")]
    assert best_first(State("cache", zxid, ensemble), local)[0].document == winner


@pytest.mark.parametrize(
    "change",
    [{"path": "/b"}, {"endpoints": "b"}, {"zxid": 1}, {"document": []}],
)
def test_a_cache_must_match(tmp_path, change):
    cache = Cache(tmp_path / "cache", ["a"], "/a", "text")
    cache.save(OLD)
    assert (cache.load(), cache.file.stat().st_mode & 0o777) == (OLD, 0o600)
    cache.file.write_text(json.dumps(json.loads(cache.file.read_text()) | change))
    assert cache.load() is None


def test_another_file_is_left_alone(tmp_path):
    cache = Cache(tmp_path / "notes", ["a"], "/a", "text")
    cache.file.write_text("notes")
    cache.save(OLD)
    cache.discard()
    assert cache.file.read_text() == "notes"


def test_the_cache_of_the_command_serves_without_nodes(client, url, path, tmp_path):
    file, down = tmp_path / "cache", f"127.0.0.1:{free_port()}"
    client.set(f"{path}/n", "1")
    options = ["--once", "--cache", file, "--endpoints", f"{url},{down}"]
    aviary.run("exec", path, *options, "--", "true").check_returncode()
    with Aviary(down) as other:
        config = other.config(path, cache=file)
        assert (config.value, config.loaded(30), config.current) == ({"n": 1}, {"n": 1}, False)


def test_a_missing_document_deletes_the_cache(client, url, path, tmp_path):
    Cache(file := tmp_path / "cache", [url], path, "text").save(OLD)
    config = client.config(path, "default", cache=file)
    eventually(lambda: config.value == "default" and not file.exists(), "it is deleted")


def test_a_refused_token_and_its_replacement(make_ensemble, tmp_path):
    authority = tls.Authority(tmp_path / "tls")
    line = access.write_tokens(tmp_path / "tokens", app="write /app").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    ensemble = tls.secure(make_ensemble(["aviary"], start=False), authority).start().wait_ready()
    url = f"https://127.0.0.1:{ensemble[1].seat.http}"
    (token := tmp_path / "token").write_text("0123456789abcdef" * 4)
    Cache(file := tmp_path / "cache", [url], "/app", "text").save(OLD)
    with Aviary(url, cacert=authority.ca, token_file=token) as client:
        config = client.config("/app", "default", cache=file)
        pytest.raises(AviaryError, config.loaded, 30).match("unauthenticated")
        assert (config.value, file.exists()) == ("default", False)
        token.write_text(access.token_of("app"))
        client.set("/app/n", "1")
        token.unlink()
        eventually(lambda: config.value == {"n": 1}, "it recovers")
        pytest.raises(AviaryError, client.set, "/app/n", "x" * 20_000_000).match("too-large")


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-32", "cp1252"])
def test_a_token_file_in_another_encoding_is_named(tmp_path, encoding):
    (token := tmp_path / "token").write_text("tökén\n", encoding=encoding)
    pytest.raises(AviaryError, Aviary, token_file=token).match("save it as UTF-8")


def test_a_start_without_a_quorum_or_a_cache(make_ensemble):
    ensemble = make_ensemble().wait_sessions()
    with Aviary(f"127.0.0.1:{ensemble[1].seat.http}") as client:
        client.set("/app/n", "1")
        ensemble[2].kill()
        ensemble[3].kill()
        config = client.config("/app")
        assert (config.loaded(30), config.current) == ({"n": 1}, False)


def test_a_patch_follows_a_refused_document(client, path):
    client.put_document(path, {"padding": "x" * 1000, "n": "1"})
    config = client.config(path, decode=lambda document: (int(document.pop("n")), document))
    config.loaded()
    client.patch_document(path, {"n": "bad", "more": "yes"})
    eventually(lambda: not config.current, "it is refused")
    client.patch_document(path, {"n": "2"})
    eventually(lambda: config.current, "it is accepted")
    assert config.value == (2, {"padding": "x" * 1000, "more": "yes"})


def test_a_blocked_callback_ends_current(client, path, monkeypatch):
    release = threading.Event()
    config = client.config(path)
    config.on_change(lambda _: release.wait())
    try:
        client.set(f"{path}/n", "1")
        eventually(lambda: config.current, "it has the first value")
        client.set(f"{path}/n", "2")
        with monkeypatch.context() as later:
            later.setattr(time, "time", lambda now=time.time: now() + 31)
            assert (config.value, config.current) == ({"n": 1}, False)
    finally:
        release.set()
    eventually(lambda: config.current and config.value == {"n": 2}, "it goes on")


def test_a_decoder_that_exits_refuses(client, path):
    client.set(f"{path}/n", "1")
    config = client.config(path, decode=lambda document: int(document["n"]) or sys.exit("bad"))
    config.loaded()
    client.set(f"{path}/n", "0")
    eventually(lambda: not config.current, "it is refused")
    client.set(f"{path}/n", "2")
    eventually(lambda: config.value == 2, "it goes on")


@pytest.mark.parametrize("port", ["80", "eighty"])
def test_a_start_with_a_cache_loads_and_calls_back(client, path, tmp_path, port):
    options = {"decode": lambda document: int(document["port"]), "cache": tmp_path / "cache"}
    client.set(f"{path}/port", "80")
    first = client.config(path, **options)
    first.loaded()
    first.close()
    client.set(f"{path}/port", port)
    heard = []
    is_listening = threading.Event()
    client._loop._current().call_soon_threadsafe(is_listening.wait)
    config = client.config(path, **options)
    config.on_change(heard.append)
    is_listening.set()
    assert (config.loaded(30), config.current) == (80, port == "80")
    eventually(lambda: heard == [80], "the callback has run")


def test_the_default_mode_and_missing_keys(url, path, monkeypatch):
    default = {"beta": False, "db": {"host": "a", "pool": 1}}
    monkeypatch.setenv("AVIARY_VALUES", "exact")
    with Aviary(url) as client:
        client.put_document(path, {"beta": False, "db": {"host": "1"}})
        client.update_document(path, lambda old: old)
        value = client.config(path, default, fill=True).loaded()
        assert value == {"beta": False, "db": {"host": "1", "pool": 1}}
        assert client.config(path, default, values="text").loaded()["beta"] == "false"
    monkeypatch.delenv("AVIARY_VALUES")
    with Aviary(url) as client:
        config = client.config(path, default)
        config.loaded()
        client.set(f"{path}/beta", "true")
        eventually(lambda: config.value["beta"] is True, "it follows")
