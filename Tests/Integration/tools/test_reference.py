"""The reference pages are up to date and complete, and their examples run on real nodes."""

import dataclasses
import json
import re
import shutil
import subprocess
import sys

import pytest
from harness import aviary, documents, tls
from harness.aviary import ROOT
from harness.ports import free_port

FOLDER = ROOT / "docs/reference"
PAGES = ["http.md", "values.md", "problems.md", "metrics.md"]
PAGES += sorted(f"http/{page.name}" for page in FOLDER.glob("http/*.md"))
OPENAPI = json.loads((ROOT / "openapi/aviary.json").read_text())
# The examples of this page change the members and the leader.
CLUSTER = "http/cluster.md"


def _text(page):
    return (FOLDER / page).read_text()


def _examples(page):
    return documents.blocks(FOLDER / page, language="console")


def _section(page, heading):
    return _text(page).split(f"\n## {heading}\n")[1].split("\n## ")[0]


def _rows(text):
    """The cells of the rows of all tables, without the heads."""
    lines = re.findall(r"^\| (?!---)(.*) \|\n(?!\| ---)", text, re.MULTILINE)
    return [line.replace("`", "").split(" | ") for line in lines]


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    return make_shared_ensemble().wait_announced().wait_sessions()


class TestTheGenerator:
    @pytest.fixture
    def copy(self, tmp_path):
        """A copy of all that the generator reads and writes."""
        for folder in ("scripts/reference", "docs/reference", "openapi", "Sources"):
            shutil.copytree(ROOT / folder, tmp_path / folder)
        return tmp_path

    def generate(self, copy):
        command = [sys.executable, "-m", "scripts.reference"]
        return subprocess.run(command, cwd=copy, capture_output=True, text=True, check=False)

    def test_the_pages_are_up_to_date(self, copy):
        ended = self.generate(copy)
        assert ended.returncode == 0, ended.stderr
        assert ended.stdout == "", "run `make docs`"

    def test_writes_every_part_and_keeps_the_rest(self, copy):
        for page in PAGES:
            emptied = re.sub(r"(?s)(<!-- generated.*?\n).*?(<!-- end)", r"\1\2", _text(page))
            (copy / "docs/reference" / page).write_text(emptied)
        assert "updated docs/reference/http.md" in self.generate(copy).stdout
        for page in PAGES:
            assert (copy / "docs/reference" / page).read_text() == _text(page)

    def test_refuses_a_part_without_an_end(self, copy):
        page = copy / "docs/reference/metrics.md"
        broken = page.read_text().replace("<!-- end -->", "", 1)
        page.write_text(broken)
        assert "has no line <!-- end -->" in self.generate(copy).stderr
        assert page.read_text() == broken


class TestTheCommands:
    def test_the_page_is_up_to_date_also_in_a_narrow_terminal(self, monkeypatch):
        monkeypatch.setenv("COLUMNS", "40")
        command = [sys.executable, "-m", "scripts.reference.commands", aviary.binary()]
        generated = subprocess.check_output(command, cwd=ROOT, text=True)
        assert generated == _text("commands.md"), "run `make docs`"

    def test_the_page_has_every_command_and_argument(self):
        page = re.sub(r"\\(.)", r"\1", _text("commands.md"))
        shared = _section("commands.md", "Connection options")
        root = json.loads(aviary.run("--experimental-dump-help").stdout)["command"]
        common = [argument["abstract"] for argument in root["arguments"]]
        for name, command in self.below(root):
            section = page.split(f"# {name}\n")[1].split("\n##")[0]
            if "(#connection-options)" in section:
                section += shared
            for argument in command["arguments"]:
                abstract = argument.get("abstract", "")
                if argument["shouldDisplay"] and abstract not in common:
                    assert f"` | {abstract}" in section, name

    def below(self, parent, prefix="aviary"):
        for command in parent.get("subcommands", []):
            if command["commandName"] != "help":
                name = f"{prefix} {command['commandName']}"
                yield name, command
                yield from self.below(command, name)


def test_the_index_of_the_internals_lists_every_page():
    index = ROOT / "docs/internals/README.md"
    listed = re.findall(r"\]\((\w[\w/-]+\.md)\)", index.read_text())
    assert sorted(index.parent / name for name in listed) == sorted(
        page for page in index.parent.rglob("*.md") if page != index
    )


def test_every_resource_is_described_once_and_has_an_example():
    described = []
    for section in "".join(map(_text, PAGES)).split("\n## "):
        targets = re.findall(r"^\$ curl .*\$node(/[^\s?\"]*)", section, re.MULTILINE)
        for address in re.findall(r"<!-- generated: resource (\S+)", section):
            described.append(address)
            pattern = re.sub(r"{\w+}", "[^/]+", address.replace("{path}", ".+"))
            assert any(re.fullmatch(pattern, target) for target in targets), address
    assert sorted(described) == sorted(OPENAPI["paths"])


@pytest.mark.parametrize("page", [page for page in PAGES if page != CLUSTER and _examples(page)])
def test_the_examples(ensemble, tmp_path, page):
    documents.run(ensemble, _examples(page), tmp_path)


def test_the_examples_that_change_the_ensemble(make_ensemble, tmp_path):
    ports = {shown: str(free_port()) for shown in ("2891", "2892", "3891")}
    blocks = [
        dataclasses.replace(block, text=re.sub("|".join(ports), lambda m: ports[m[0]], block.text))
        for block in _examples(CLUSTER)
    ]
    own = make_ensemble(settings={"reconfigEnabled": "true"}).wait_sessions()
    documents.run(own, blocks, tmp_path)


@pytest.mark.parametrize(
    ("heading", "status", "code"),
    [("Refused names", 400, "bad-path"), ("Reserved names", 403, "forbidden")],
)
def test_the_names_that_are_refused(ensemble, heading, status, code):
    paths = [path for _, cell in _rows(_section("values.md", heading)) for path in cell.split(", ")]
    assert paths
    with ensemble[1].client() as client:
        for path in paths:
            assert client.put(f"/v1/znodes{path}", "x").expect(status).json["code"] == code, path


def test_the_problem_codes_are_those_of_a_node(ensemble):
    rows = _rows(_text("problems.md"))
    with ensemble[1].client() as client:
        schemas = client.get("/v1/openapi.json").expect(200).json["components"]["schemas"]
        assert sorted(row[1] for row in rows) == sorted(schemas["ProblemCode"]["enum"])
        for status, code, retryable, meaning in rows:
            title, _, explanation, advice = client.get(f"/v1/problems/{code}").text.splitlines()
            assert title.startswith(f"{code} (status {status})")
            assert explanation.replace("`", "") == meaning
            assert ("may succeed" in advice) == (retryable == "yes")


class TestTheMetrics:
    def listed(self, text):
        return sorted((row[0], row[-1], row[1]) for row in _rows(text))

    def served(self, member):
        """The name, meaning and type of each metric. Also checks that the page has the labels."""
        with member.client() as client:
            text = client.get("/metrics").expect(200).text
        sections = _text("metrics.md").split("\n## ")
        for family in text.split("# HELP ")[1:]:
            name = family.split()[0]
            section = next((each for each in sections if f"| `{name}` |" in each), "")
            assert section, f"metrics.md lacks {name}"
            for label, value in re.findall(r'(\w+)="([^"]*)"', family):
                assert label == "le" or f"`{label}`" in section, name
                if label in ("kind", "role", "stage", "state", "use"):
                    assert f"`{value}`" in section, name
        return sorted(re.findall(r"# HELP (\w+) (.*)\n# TYPE \w+ (\w+)", text))

    def test_every_name_in_the_sources_is_listed_once(self):
        sources = "".join(file.read_text() for file in ROOT.glob("Sources/**/*.swift"))
        names = set(re.findall(r'"((?:aviary|process)_\w+)"', sources))
        listed = [name for name, _, _ in self.listed(_text("metrics.md"))]
        assert listed == sorted(names), "add a prefix to a generated part of metrics.md"

    def test_without_settings(self, ensemble):
        always, _ = _text("metrics.md").split("## Metrics that need a setting")
        for member in ensemble:
            assert self.served(member) == self.listed(always)

    def test_with_all_settings_in_every_role(self, make_ensemble, tmp_path):
        own = make_ensemble(observers=(3,), client_ports=True, start=False)
        tls.secure(own, quorum=tls.Authority(tmp_path / "tls"))
        for member in own:
            (member.folder / "backups").mkdir()
            member.configure({"backup.directory": member.folder / "backups"})
        for member in own.start().wait_ready():
            assert self.served(member) == self.listed(_text("metrics.md"))
