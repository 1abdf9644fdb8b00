"""docs/guides/start.md on `aviary local`, with the pid and the command that it prints."""

import re

from harness import aviary, documents
from harness.port_ranges import ports_in_a_row
from harness.processes import Process
from harness.waiting import eventually

# What the page asks for in words. A person takes longer than the election and the start.
KILL = """$ kill -9 $(sed -n "s/^  node $leader .* pid //p" log)
$ until grep -q '^  cd ' log && curl -sfo /dev/null "$node/znodes/?consistency=linearizable"
> do sleep 0.1; done
"""
RESTART = """$ command=$(grep '^  cd ' log)
$ (cd /; exec setsid sh -c "$command") >restarted 2>&1 & trap "kill -- -$!" EXIT
$ until curl -sfo /dev/null http://127.0.0.1:718$leader/readyz; do sleep 0.1; done
"""


def test_the_first_ten_minutes(tmp_path):
    folder = tmp_path / "Ann's clone"
    folder.mkdir()
    port = ports_in_a_row(3)
    command = [aviary.binary(), "local", "--http-port", port]
    command += ["--quorum-port", ports_in_a_row(3), "--election-port", ports_in_a_row(3)]
    shown = documents.blocks("docs/guides/start.md", language="console")
    last_of = {block.heading: block for block in shown}
    for heading, step in ("Kill the leader", KILL), ("Bring it back", RESTART):
        last_of[heading].text = step + last_of[heading].text
    for block in shown:
        block.text = re.sub(r"718(\d|\$leader)", rf"$(({port - 1} + \1))", block.text)
    local = Process(
        "local", command, tmp_path / "log", env=aviary.environment(), cwd=folder
    ).start()
    try:
        eventually(lambda: "Ctrl-C stops" in local.output(), "the ensemble is up")
        assert local.output().startswith("The ensemble is up")
        assert not re.search("refused|warning|error", local.output())
        documents.run(None, shown, tmp_path)
    finally:
        local.kill()
        print(local.tail())
