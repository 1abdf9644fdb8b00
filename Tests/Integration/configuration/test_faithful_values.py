"""Files, editors and previews show a value as what it is."""

import json
import subprocess
import sys

import pytest
import yaml
from harness.client import document, znode
from harness.managed import refused, succeeded
from harness.single import running as running


def test_an_independent_parser_reads_the_printed_yaml(running):
    text = '{"ca":"-----BEGIN\\nMIIB\\n-----END\\n","rates":[1e-3,1E5,1.5e3],"sql":"a\\n  b"}'
    running.http.put(document("/printed"), text).expect(200)
    printed = running.command("get", "/printed", "--format", "yaml").stdout
    assert "ca: |\n  -----BEGIN\n" in printed
    assert yaml.safe_load(printed) == json.loads(text)
    succeeded(running.command("edit", "/printed", EDITOR="sed -i s/MIIB/MIIC/"))
    assert running.http.get(document("/printed")).text.strip() == text.replace("MIIB", "MIIC")


@pytest.mark.parametrize("quote", ['"', "'"])
def test_a_preview_names_the_quotes_of_a_value(running, tmp_path, quote):
    top = f"/quotes{ord(quote)}"
    running.http.put(document(top), {"password": "1234"}).expect(200)
    source = tmp_path / "app.properties"
    source.write_text(f"password={quote}1234{quote}\nnew={quote}a{quote}\nplain=a\n")
    lines = running.command("diff", top, source).stdout.splitlines()
    marked = [line.split()[1] for line in lines if line.endswith("quotes belong to the value)")]
    assert sorted(marked) == [f"{top}/new", f"{top}/password:"]
    assert "exact" in refused(running.command("apply", top, source, "--values", "json"))


@pytest.mark.parametrize("signal", ["INT", "QUIT"])
def test_only_the_editors_own_status_counts(running, tmp_path, signal):
    path = f"/edited{signal}"
    running.http.put(znode(path), "old").expect(201)
    # A terminal sends the signal to the editor's shell too.
    editor = tmp_path / "editor"
    editor.write_text(f'#!/bin/sh\nkill -{signal} $PPID\nprintf new >"$1"\n')
    editor.chmod(0o700)
    succeeded(running.command("edit", path, EDITOR=str(editor)))
    assert running.http.get(znode(path, raw=True)).text == "new"
    assert "--wait" in running.command("edit", path, EDITOR="true").stderr


def test_a_name_that_is_a_folder_and_a_znode_is_refused(running, tmp_path):
    (tmp_path / "k").write_text("file")
    running.http.put(document("/staging"), {"k": "a"}).expect(200)
    running.http.put(f"{znode(f'{tmp_path}/k')}?parents=true", "znode").expect(201)
    message = refused(running.command("diff", "/staging", tmp_path))
    assert f"{tmp_path}/.\n" in message and f"aviary get -r {tmp_path} |" in message
    assert "a -> file" in running.command("diff", "/staging", f"{tmp_path}/.").stdout
    assert "znode -> file" in running.command("diff", tmp_path, tmp_path).stdout


@pytest.mark.parametrize(("name", "port"), [("php.ini", "5"), ("app.TOML", 5)])
def test_a_format_that_is_not_read_gets_a_converter(running, tmp_path, name, port):
    source = tmp_path / name
    source.write_text("[db]\nPort = 5\n")
    message = refused(running.command("apply", "/converted", source, "-y"))
    assert f"{name.split('.')[1].upper()} is not supported" in message
    command = [sys.executable, "-c", message.split("'")[1]]
    converted = subprocess.check_output(command, input=source.read_bytes())
    assert json.loads(converted) == {"db": {"Port": port}}
