"""Single nodes with a literal configuration. Tests import the fixtures that they need."""

import hashlib

import pytest

from . import aviary
from .access import bearer
from .aviary import AviaryMember
from .ensemble import Seat

TOKEN, SHORT, READER = "t" * 32, "s" * 31, "r" * 32


class Single(AviaryMember):
    """A node whose configuration is given byte by byte."""

    def save(self, text, encoding="utf-8"):
        """`text` comes first, and may name `{data}`, `{folder}` and `{seat}`."""
        text += "\nhttp.port={seat.http}\nclientPort={seat.client}\nclientPortAddress=127.0.0.1\n"
        text += "" if "dataDir" in text else "dataDir={data}\n"
        filled = text.format(data=self.data, folder=self.folder, seat=self.seat)
        self.config.write_bytes(filled.encode(encoding))
        return self

    def check(self):
        return aviary.run("config", "check", self.config, cwd=self.folder)

    def serve(self):
        """`config check` must agree that it can start."""
        checked = self.check()
        assert checked.returncode == 0, checked.stderr
        return self.start().wait_ready()

    def refusal(self):
        """What `config check` and `serve` both say."""
        checked = self.check()
        served = aviary.run("serve", "--config", self.config, cwd=self.folder)
        assert (checked.returncode, served.returncode, checked.stderr) == (1, 1, served.stderr)
        return served.stderr

    def command(self, *arguments, **variables):
        variables["AVIARY_ENDPOINTS"] = f"http://127.0.0.1:{self.seat.http}/v1/"
        return aviary.run(*arguments, env=variables)


@pytest.fixture
def node(tmp_path):
    single = Single(Seat.take(1), tmp_path / "node", [], {}).save("")
    yield single
    single.kill()


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    single = Single(Seat.take(1), tmp_path_factory.mktemp("running"), [], {})
    yield single.save("").serve()
    single.kill()


@pytest.fixture(scope="module")
def closed(tmp_path_factory):
    """A node that refuses anonymous clients."""
    node = Single(Seat.take(1), tmp_path_factory.mktemp("closed"), [], {})
    clients = {"tool write": TOKEN, "short write": SHORT, "reader read": READER}
    lines = [f"{who} {hashlib.sha256(key.encode()).hexdigest()}\n" for who, key in clients.items()]
    (node.folder / "tokens").write_text("".join(lines))
    node.save("http.tokens={folder}/tokens").serve()
    node.http.put("/v1/znodes/secret", "sesame", **bearer(TOKEN)).expect(201)
    yield node
    node.kill()
