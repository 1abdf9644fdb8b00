"""The procedures of docs/operations/backup.md."""

import subprocess

import pytest
from harness.application import CONFIG, COUNTER, QUEUE, SETTINGS, Harm
from harness.managed import refused
from harness.procedures import fill_large, read, spoil_configuration, warnings_in
from harness.waiting import eventually

pytestmark = pytest.mark.long

RESTORING = ("--on-conflict", "replace", "--prune")


def take_snapshot(ensemble, folder):
    ensemble.run("snapshot", folder / "backup.snapshot")
    return folder / "backup.snapshot"


def test_the_configuration_is_restored(shared, tmp_path):
    backup = take_snapshot(shared, tmp_path)
    spoil_configuration(shared)
    assert f"{CONFIG}/shape" in shared.run("import", CONFIG, backup, *RESTORING, "--dry-run")
    shared.run("import", CONFIG, backup, *RESTORING)
    assert read(shared) == SETTINGS


def test_a_large_difference_is_restored_in_steps(shared, tmp_path):
    values = fill_large(shared, "/large", "a")
    backup = take_snapshot(shared, tmp_path)
    fill_large(shared, "/large", "b")
    assert "--in-steps" in refused(shared.attempt("import", "/large", backup, *RESTORING))
    shared.run("import", "/large", backup, *RESTORING, "--in-steps")
    assert read(shared, "/large") == values


def test_a_subtree_is_exported_and_copied(shared, tmp_path):
    export = tmp_path / "app.ndjson"
    export.write_text(shared.run("export", "/app") + "\n")
    shared.run("import", "/copy", export)
    assert read(shared, "/copy/config") == SETTINGS


@pytest.mark.parametrize("path", ["/app", "/"])
def test_a_subtree_in_use_is_restored_only_by_a_person(busy, tmp_path, path):
    backup = take_snapshot(busy, tmp_path)
    spoil_configuration(busy)
    count = busy.app.count
    eventually(lambda: busy.app.count > count + 40, "the counter grows")
    preview = busy.converse("import", path, backup, *RESTORING, "--dry-run").succeeded()
    assert COUNTER in warnings_in(preview.text), preview.text
    assert QUEUE in warnings_in(preview.text), preview.text

    assert COUNTER in refused(busy.attempt("import", path, backup, *RESTORING))

    busy.app.expect(Harm.REWOUND_COUNTER, Harm.REPEATED_JOB, Harm.LOST_JOB)
    busy.converse("import", path, backup, *RESTORING, answers="y").succeeded()
    assert read(busy) == SETTINGS
    busy.app.check()
    assert Harm.REWOUND_COUNTER in busy.app.suffered()


def test_a_scheduled_backup_is_checked_and_restored_in_a_drill(busy):
    node = busy.members[0]
    backups = node.folder / "backups"
    assert node.process.terminate() == 0
    node.configure({"backup.interval": "2s"})
    earlier = set(backups.glob("*.sha256"))
    node.start()
    eventually(lambda: set(backups.glob("*.sha256")) - earlier, "there is a new backup")
    subprocess.run("sha256sum -c *.sha256", shell=True, cwd=backups, check=True)

    drill = busy.new_node()
    restore = busy.converse("restore", backups, "--new-ca", *drill.place, on=drill, answers="")
    assert "This is a drill" in restore.succeeded().text
    assert drill.start().run("get", f"{CONFIG}/color") == "blue"
    copied = drill.run("get", COUNTER)
    busy.app.check()
    assert drill.run("get", COUNTER) == copied
    assert 0 < int(copied) < busy.app.count
