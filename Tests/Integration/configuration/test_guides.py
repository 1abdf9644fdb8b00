"""Runs the guides "Configuration" and "Service discovery", and kills the leader midway."""

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import documents
from harness.access import token_of, write_tokens
from harness.client import Client
from harness.ports import free_port
from harness.waiting import eventually

DISCOVERY = "docs/guides/discovery.md"


def _leader_other_than_first(ensemble):
    if ensemble.leader() is ensemble[1]:
        ensemble[1].stop()
        ensemble.leader()
        ensemble[1].start().wait_ready()
    return ensemble.leader()


def test_configuration(make_ensemble, shell, tmp_path, monkeypatch):
    ensemble = make_ensemble().wait_announced()
    eventually(lambda: ensemble[1].http.put("/v1/access").expect(200), "access is replicated")
    monkeypatch.setenv("AVIARY_ENDPOINTS", f"127.0.0.1:{ensemble[1].seat.http}")
    monkeypatch.setenv("PATH", shell.variables["PATH"])
    shown = documents.blocks("docs/guides/configuration.md", language="console")
    leader = _leader_other_than_first(ensemble)
    known = "until api -f http://127.0.0.1:7182/v1/whoami && api -f http://127.0.0.1:7183/v1/whoami"
    # The shell stops here until the harness has killed the leader.
    shown[3].text = (
        f"$ {known}; do sleep 0.1; done >/dev/null; touch midway; "
        "while [ -e midway ]; do sleep 0.05; done\n" + shown[3].text
    )
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(documents.run, ensemble, shown, tmp_path)
        eventually(
            lambda: (tmp_path / "midway").exists() or running.done(), "the guide is half done", 60
        )
        leader.kill()
        (tmp_path / "midway").unlink()
        running.result()


def _last_descendant(pid):
    children = "".join(
        file.read_text() for file in Path(f"/proc/{pid}/task").glob("*/children")
    ).split()
    return _last_descendant(int(children[0])) if children else pid


def test_a_registration_with_curl(ensemble, tmp_path):
    documents.run(ensemble, documents.blocks(DISCOVERY, language="console"), tmp_path)
    listed = ensemble[1].http.get("/v1/documents/services/web").expect(200)
    assert listed.json == {"a": "10.0.0.7:80"}


@pytest.mark.long
def test_service_discovery(make_ensemble, shell, tmp_path):
    tokens = write_tokens(
        tmp_path / "tokens", server="none write:/services", reader="read /services"
    )
    ensemble = make_ensemble(settings={"http.tokens": tokens, "http.anonymous": "read"})
    leader = _leader_other_than_first(ensemble)
    register, template, render, scrape = (
        documents.on(ensemble, each.text)
        for each in documents.blocks(DISCOVERY)
        if each.language != "console"
    )
    front, monitor = free_port(), free_port()
    ports = {name: free_port() for name in ("one", "two")}
    (tmp_path / "nginx.mustache").write_text(template.replace("8080", str(front)))
    (tmp_path / "prometheus.yml").write_text(scrape)
    (tmp_path / "reader.token").write_text(token_of("reader"))

    def serve(name):
        (tmp_path / name).mkdir()
        (tmp_path / name / "index.html").write_text(name)
        return shell.use(ensemble, "server").start(
            "sh", "-c", f"cd {name}; exec {register}", NAME=name, PORT=str(ports[name])
        )

    def answers():
        with Client(front, timeout=2) as client:
            return {
                each.text if each.status == 200 else each.status
                for each in (client.get("/") for _ in range(4))
            }

    def targets():
        with Client(monitor) as client:
            answer = client.get("/api/v1/targets")
        found = answer.json["data"]["activeTargets"] if answer.status == 200 else []
        return {(each["labels"]["job"], each["labels"]["instance"]) for each in found}

    def expect(*names):
        eventually(lambda: answers() == (set(names) or {502}), f"nginx uses {names}", 60)
        wanted = {("web", f"127.0.0.1:{ports[name]}") for name in names}
        eventually(lambda: targets() == wanted, f"Prometheus has {names}", 60)

    shell.start(
        "prometheus",
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=metrics",
        f"--web.listen-address=127.0.0.1:{monitor}",
    )
    rendering = shell.use(ensemble, "reader").start("sh", "-c", f"exec {render}")
    one = serve("one")
    eventually(lambda: shell.text("nginx.conf"), "the file exists")
    shell.start("nginx", "-p", ".", "-c", "nginx.conf", "-g", "daemon off;")
    expect("one")
    leader.kill()
    two = serve("two")
    expect("one", "two")
    os.kill(_last_descendant(one.pid), signal.SIGSTOP)
    expect("two")
    ensemble.kill()
    eventually(lambda: "keeping the last state" in rendering.output(), "the outage is noticed", 60)
    assert answers() == {"two"}
    ensemble.start().wait_ready()
    two.terminate()
    eventually(lambda: " down;" in shell.text("nginx.conf"), "the list is empty", 60)
    expect()
