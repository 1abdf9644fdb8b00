"""zk-shell's commands that walk the whole tree."""

import json

import pytest

from .support import addresses, installed, kill_leader, pause_leader

pytestmark = pytest.mark.applications


def test_walks_from_the_root_finish_and_see_all_data(make_served, launch, tmp_path):
    folder = installed("zk-shell")
    ensemble = make_served().wait_sessions()
    paths = []

    def shell(line):
        ensemble.wait_equal()
        command = [folder / "bin/zk-shell", "--run-once", line, addresses(ensemble.running)]
        process = launch("zk-shell", command, {"PYTHONPATH": folder, "HOME": tmp_path})
        assert process.wait(60) == 0, process.output()
        output = process.output()
        process.log.unlink()
        return output

    def work():
        size = int(shell("du /"))
        paths.append(f"/sample-{len(paths)}")
        shell(f"create {paths[-1]} 12345")
        assert int(shell("du /")) == size + 5
        assert sorted(shell("find / sample").split()) == paths

    work()
    kill_leader(ensemble, work)
    pause_leader(ensemble, work)
    copy = tmp_path / "tree.json"
    shell(f"cp / json://{str(copy).replace('/', '!')}/ true true")
    assert set(paths) <= set(json.loads(copy.read_text()))
