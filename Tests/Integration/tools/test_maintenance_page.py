"""The commands, behind a proxy that begins to answer everything itself."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.nginx import nginx
from harness.processes import Process
from harness.waiting import eventually


@pytest.mark.parametrize(
    "page", ["200 'back soon'", pytest.param("302 /login", marks=pytest.mark.long)]
)
def test_a_page_confirms_nothing(make_ensemble, tmp_path, page):
    (node,) = make_ensemble(["aviary"], {"http.anonymous": "write"})
    location = f"""location / {{
        if (-f {tmp_path}/closed) {{ return {page}; }}
        proxy_pass http://127.0.0.1:{node.seat.http};
    }}"""
    with nginx(tmp_path / "nginx", location) as proxy:
        env = {**aviary.environment(), "AVIARY_ENDPOINTS": f"127.0.0.1:{proxy.seat.http}"}
        lock = [aviary.binary(), "lock", "/l", "--session-timeout", "6s", "--"]
        work = ["sh", "-c", "touch closed; exec sleep 600"]
        holder = Process("lock", lock + work, tmp_path / "log", env, tmp_path).start()
        try:
            eventually((tmp_path / "closed").exists, "the lock is held")
            statuses = {"set /k v": 74, "get /k": 69, "export /": 69}
            with ThreadPoolExecutor(len(statuses)) as pool:
                ends = pool.map(
                    lambda line: aviary.run(*line.split(), "--timeout", "5s", env=env), statuses
                )
            for ended, status in zip(ends, statuses.values(), strict=True):
                assert (ended.returncode, ended.stdout) == (status, ""), ended
                assert "proxy" in ended.stderr
            assert holder.wait(30) == 76
        finally:
            holder.kill()
