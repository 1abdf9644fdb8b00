"""The dashboard's page API, and the commands that it copies."""

import json
import re
import subprocess

import pytest
from harness import aviary
from harness.access import token_of
from harness.openapi import DOCUMENT, OPERATIONS, REFUSALS, Stage, on_loopback
from playwright.sync_api import expect

from .dashboard import examine, sign_in

# Presses "Copy as curl" of each operation. Returns its name, its command and its dialog's text.
COPY_ALL = """async () => {
    const until = async find => {
        while (!find()) await new Promise(resolve => setTimeout(resolve))
        return find()
    }
    const copied = {}
    for (const row of document.querySelectorAll('.operation')) {
        row.open = true
        const button = await until(() => row.querySelector('button.curl'))
        button.click()
        const dialog = await until(() => document.querySelector('dialog'))
        const [method, address] = row.querySelector('summary').children
        copied[`${method.textContent} ${address.textContent}`] = {
            command: dialog.querySelector('pre').textContent,
            variables: [...dialog.querySelectorAll('p code')].map(each => each.textContent),
        }
        dialog.remove()
        row.open = false
    }
    return copied
}"""


@pytest.fixture(scope="module")
def stage(make_shared_ensemble, tmp_path_factory):
    return Stage(make_shared_ensemble, tmp_path_factory.mktemp("stage"))


@pytest.fixture
def page(stage, visit):
    opened = visit(stage.member, "api")
    expect(opened.get_by_role("dialog")).to_be_visible()
    sign_in(opened, token_of("bob"))
    expect(opened.locator(".operation")).to_have_count(len(OPERATIONS))
    return opened


def test_groups_filter_and_details(page):
    headings = page.get_by_role("heading", level=2)
    expect(headings).to_have_text([tag["x-displayName"] for tag in DOCUMENT["tags"]])

    page.get_by_role("searchbox").fill("/v1/documents")
    expect(headings).to_have_text(["Znodes and documents"])
    expect(page.locator("summary:visible")).to_have_count(3)
    page.locator("summary:visible", has_text="PATCH").click()
    expect(page.get_by_role("row", name=re.compile("^dryRun"))).to_contain_text("Changes nothing")
    examine(page, "api")


def test_each_copied_command_works(stage, page, tmp_path):
    snapshot = tmp_path / "snapshot"
    snapshot.write_bytes(stage.http.get(f"/v1/snapshots/{stage.zxid}").expect(200).body)
    copied = page.evaluate(COPY_ALL)
    refusals = {}
    for operation in OPERATIONS:
        values = stage.prepare(operation) | {"file": str(snapshot)}
        values["aviary_token"] = token_of("bob")
        known = {
            name.removeprefix("Aviary-").replace("-", "_").upper(): value
            for name, value in values.items()
        }
        example = copied[str(operation)]
        variables = {name: known[name] for name in example["variables"]}
        output = subprocess.check_output(
            ["sh", "-c", on_loopback(example["command"]) + " -w '\\n%{http_code}'"],
            env=aviary.environment() | variables | {"AVIARY_TOKEN": token_of("bob")},
            timeout=30,
        )
        body, _, status = output.rpartition(b"\n")
        if int(status) >= 300:
            refusals[str(operation)] = json.loads(body)["code"]
    assert refusals == REFUSALS
