"""The Go client of docs/reference/generated-clients.md."""

import os
import subprocess

import pytest
from harness import documents
from harness.client import znode

from .test_generated import PAGE, _generate

MORE = """
	_, _, cluster := client.ClusterAPI.ReadCluster(context.Background()).Execute()
	_, _, session := client.SessionsAPI.OpenSession(context.Background()).Execute()
	later := new(aviary.Events).UnmarshalJSON([]byte(`{"events":[],"next":"","more":false,"x":1}`))
	fmt.Println(cluster, session, later)
}
"""


@pytest.mark.long
def test_the_example_calls_a_node(make_ensemble, tmp_path):
    folder = tmp_path / "src/example"
    folder.mkdir(parents=True)
    _generate("Go", folder)
    ensemble = make_ensemble().wait_sessions()
    ensemble[1].http.put(znode("/app/color", parents=True), "blue").expect(201)
    (shown,) = documents.blocks(PAGE, "Go", "go")
    (folder / "main.go").write_text(documents.on(ensemble, shown.text).rstrip("}\n") + MORE)
    # The client's one dependency comes from Debian.
    variables = {
        "GO111MODULE": "off",
        "GOPATH": f"{tmp_path}:/usr/share/gocode",
        "GOCACHE": f"{tmp_path}/cache",
    }
    output = subprocess.check_output(["go", "run", "."], cwd=folder, env=os.environ | variables)
    assert output == b"blue\n<nil> <nil> <nil>\n"
