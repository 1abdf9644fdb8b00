import pytest
from harness.application import CONFIG, SETTINGS
from harness.busy import busy_ensemble
from harness.client import document, znode


@pytest.fixture(scope="module")
def _ensemble_of_module(tmp_path_factory):
    with busy_ensemble(tmp_path_factory.mktemp("busy")) as ensemble:
        yield ensemble


@pytest.fixture
def shared(_ensemble_of_module):
    """As `busy`, for tests that keep the members and expect no harm. /app/config is reset."""
    with _ensemble_of_module.client() as http:
        http.delete(znode(CONFIG, recursive=True)).expect(200, 204, 404)
        http.put(document(CONFIG), SETTINGS).expect(200)
    yield _ensemble_of_module
    _ensemble_of_module.app.check()


@pytest.fixture(params=["yes", "answer"])
def agree(request):
    """Runs a command with `--yes`, or answers its one question after 3 s. It must succeed."""

    def run(ensemble, *arguments, **options):
        if request.param == "yes":
            return ensemble.converse(*arguments, "--yes", answers="", **options).succeeded()
        conversation = ensemble.converse(*arguments, answers="y", **options).succeeded()
        assert conversation.questions, f"it has not asked:\n{conversation.text}"
        return conversation

    return run
