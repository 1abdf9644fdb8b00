"""Keys belong to a token's name, so a retry must not change to a token with another name."""

import pytest
from harness.access import bearer, token_of, write_tokens
from harness.drivers import DRIVERS, BusyClient
from harness.waiting import eventually

from .controlled_proxy import Proxy


@pytest.fixture(scope="module")
def node(make_shared_ensemble, tmp_path_factory):
    tokens = write_tokens(tmp_path_factory.mktemp("names") / "tokens", old="write", new="write")
    return make_shared_ensemble(["aviary"], settings={"http.tokens": tokens}).wait_ready()[1]


@pytest.mark.parametrize("client", DRIVERS)
@pytest.mark.parametrize("is_revoked", [False, True])
def test_the_token_changes_after_a_lost_answer(node, tmp_path, client, is_revoked):
    file = tmp_path / "token"
    file.write_text(token_of("old"))
    lost = []

    def act(request):
        if not lost:
            lost.append(request.send(node).expect(201))
            (tmp_path / "next").write_text(token_of("new"))
            (tmp_path / "next").replace(file)
            return None
        if is_revoked and token_of("old") in request.authorization:
            request.authorization = "Bearer " + token_of("revoked")
        return request.send(node)

    path, variables = f"/{client}-{is_revoked}", {"AVIARY_TOKEN": f"@{file}"}
    with Proxy(act) as proxy, BusyClient(client, proxy.url, path, tmp_path, 60, variables) as busy:
        eventually(lambda: int(proxy.writes[-1].body) > 2, "the client goes on")
        first, *others = busy.finish()
    assert first.endswith(":unknown" if is_revoked else "applied")
    assert set(others) == {"applied"}
    with node.client(headers=bearer(token_of("new"))) as http:
        assert busy.stored(http) == list(range(1 + len(others)))
