"""The examples of docs/reference/integrations.md, with the real tools."""

import dataclasses
import functools
import json
import os
import re
import secrets
import subprocess
import sys

import pytest
from harness import aviary, documents
from harness.access import bearer
from harness.client import Client
from harness.ports import free_port

from .support import get_json, installed, kill_leader, wait_for

pytestmark = pytest.mark.applications

PAGE = "docs/reference/integrations.md"
TOKEN = secrets.token_hex(16)


class Page:
    """The page, with free ports in place of those that it shows."""

    def __init__(self, ensemble, folder, launch):
        self.ensemble, self._folder, self._launch = ensemble, folder, launch
        self.ports = {shown: free_port() for shown in (7180, 8053, 8080, 9000)}
        self.ports |= {2180 + member.id: member.seat.client for member in ensemble}
        self.ports |= {7180 + member.id: member.seat.http for member in ensemble}

    def blocks(self, heading, language):
        def port(match):
            return str(self.ports.get(int(match[0]), match[0]))

        return [
            dataclasses.replace(block, text=re.sub(r"\b\d{4}\b", port, block.text))
            for block in documents.blocks(PAGE, heading, language)
        ]

    def save(self, heading, language, name):
        (block,) = self.blocks(heading, language)
        (self._folder / name).write_text(block.text)

    def run(self, heading, index=0):
        documents.run(self.ensemble, [self.blocks(heading, "console")[index]], self._folder)

    def start(self, name, command):
        return self._launch(name, ["bash", "-c", f"exec {command}"])


@pytest.fixture
def page(make_served, launch, tmp_path, monkeypatch):
    ensemble = make_served(settings={"http.token": TOKEN, "http.anonymous": "none"}, start=False)
    for member in ensemble:
        member.client = functools.partial(member.client, headers=bearer(TOKEN))
    ensemble.start().wait_ready().wait_sessions()
    folders = [aviary.binary().parent, installed("tools") / "bin", installed("ansible") / "bin"]
    variables = {
        "PATH": ":".join(map(str, [*folders, os.environ["PATH"], "/usr/sbin"])),
        "HOME": tmp_path,
        "LC_ALL": "C.UTF-8",
        "AVIARY_ENDPOINTS": f"127.0.0.1:{ensemble[1].seat.http}",
        "AVIARY_TOKEN": TOKEN,
        "CHECKPOINT_DISABLE": "1",
        "OTEL_TRACES_EXPORTER": "none",
        "no_proxy": "127.0.0.1",
        # Otherwise, a library in Vault may start a D-Bus daemon that outlives it.
        "DBUS_SESSION_BUS_ADDRESS": "disabled:",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, str(value))
    page = Page(ensemble, tmp_path, launch)
    proxy = page.start("proxy", f"aviary proxy --port {page.ports[7180]}")
    wait_for(lambda: get_json(page.ports[7180], "/v1/cluster"), "the proxy serves", proxy)
    return page


def test_one_url_reads_and_writes(page):
    page.run("A tool that only takes a URL")


def test_traefik_follows_a_change_of_its_routes(page, launch, tmp_path):
    for name in ("shop", "store"):
        (tmp_path / name).write_text(name)
    launch("backend", [sys.executable, "-m", "http.server", "-b", "127.0.0.1", page.ports[9000]])
    page.run("Traefik")
    traefik = page.start("traefik", page.blocks("Traefik", "sh")[0].text)

    def routed():
        with Client(page.ports[8080]) as client:
            return [name for name in ("shop", "store") if client.get(f"/{name}").text == name]

    wait_for(lambda: routed() == ["shop"], "Traefik has the route", traefik)
    page.run("Traefik", 1)
    wait_for(lambda: routed() == ["store"], "Traefik has the new route", traefik)


def test_opentofu_reads_the_state_that_it_wrote(page):
    page.save("OpenTofu", "hcl", "main.tf")
    page.run("OpenTofu")
    state = page.ensemble[1].http.get("/v1/znodes/tofu/state?raw=json")
    assert [each["name"] for each in state.expect(200).json["resources"]] == ["example"]


def test_ansible_changes_a_document_once(page, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(installed("ansible")))
    monkeypatch.setenv("ANSIBLE_REMOTE_TMP", os.environ["HOME"])
    page.save("Ansible", "yaml", "play.yml")
    page.run("Ansible")


def test_the_standby_of_vault_takes_over_with_the_secrets(page):
    def start(name):
        port = free_port()
        page.ports |= {8200: port, 8201: free_port()}
        page.save("Vault", "hcl", "vault.hcl")
        process = page.start(name, page.blocks("Vault", "sh")[0].text)
        wait_for(lambda: get_json(port, "/v1/sys/seal-status"), f"{name} listens", process)
        return process, port

    def ask(port, target, body=None):
        with Client(port, headers=headers) as client:
            answer = client.put(target, json.dumps(body)) if body else client.get(target)
        return json.loads(answer.expect(200, 204).body or "{}")

    def has_secret(port):
        return ask(port, "/v1/kv/db")["data"] == {"password": "sesame"}

    headers = {}
    (first, active), (second, standby) = start("first"), start("second")
    keys = ask(active, "/v1/sys/init", {"secret_shares": 1, "secret_threshold": 1})
    headers["X-Vault-Token"] = keys["root_token"]
    for port in (active, standby):
        ask(port, "/v1/sys/unseal", {"key": keys["keys"][0]})
        wait_for(lambda: ask(active, "/v1/sys/health"), "the first is active", first)
    ask(active, "/v1/sys/mounts/kv", {"type": "kv"})
    ask(active, "/v1/kv/db", {"password": "sesame"})
    first.kill()
    wait_for(lambda: has_secret(standby), "the standby takes over", second)
    kill_leader(
        page.ensemble,
        lambda: wait_for(lambda: ask(standby, "/v1/kv/new", {"a": "b"}) == {}, "a write", second),
    )


def test_dnsmasq_answers_with_the_registered_servers(page):
    page.save("dnsmasq", "mustache", "hosts.mustache")
    register, dnsmasq, render = (block.text for block in page.blocks("dnsmasq", "sh"))
    ((dig, _),) = page.blocks("dnsmasq", "console")[0].commands()
    running = [page.start("one", register), page.start("dnsmasq", dnsmasq)]
    http = page.ensemble[1].http
    wait_for(lambda: http.get("/v1/znodes/hosts/web/one").expect(200), "it is listed", *running)
    running.append(page.start("render", render))

    def wait_answer(*addresses):
        def answer():
            return set(subprocess.check_output(dig.split(), text=True).split())

        wait_for(lambda: answer() == set(addresses), f"the answer is {addresses}", *running)

    wait_answer("10.0.0.7")
    two = page.start("two", register.replace("one 10.0.0.7", "two 10.0.0.8"))
    wait_answer("10.0.0.7", "10.0.0.8")
    two.terminate()
    wait_answer("10.0.0.7")
    page.run("dnsmasq")
