"""Every program of docs/guides/recipes.md does what the page says, also during failures."""

import re
import time

import pytest
from harness import documents
from harness.client import children, znode
from harness.ports import free_port
from harness.waiting import eventually

from .programs import PAGE, SETUP, Runner, code

LANGUAGES = ["sh", "python", "js"]
CONFIGURATION, REGISTER, DISCOVER = "Configuration", "Register", "Discover"
NIGHTLY, ELECTION = "A nightly job under a lock", "Leader election"
ADD, WORK, COUNTER = "Add a job", "Do the jobs", "A counter"
PARALLEL = "Do the jobs in parallel"

# No session lives longer than this without a renewal: its timeout, and two ticks.
SESSION_SECONDS = 12


@pytest.fixture
def port():
    """The port of the web server with the pages."""
    return free_port()


@pytest.fixture
def ensemble(make_ensemble, port):
    """The recipes begin with node 1. So the tests let this node fail, and use node 2 themselves."""
    settings = {
        "http.cors.origins": f"http://127.0.0.1:{port}",
        "tickTime": 1000,
        "maxSessionTimeout": 10_000,
    }
    return make_ensemble(settings=settings).wait_sessions()


@pytest.fixture(params=LANGUAGES)
def start(request, ensemble, tmp_path, port):
    browser = request.getfixturevalue("browser") if request.param == "js" else None
    runner = Runner(request.param, ensemble, tmp_path, port, browser)
    yield runner.start
    runner.close()


def _read(ensemble, target):
    """The current state as JSON. Waits if there is an election."""

    def read():
        answer = ensemble[2].http.get(f"{target}?consistency=linearizable")
        return answer.expect(200, 404).json

    return eventually(read, f"{target} can be read")


def _write(ensemble, path, value):
    eventually(
        lambda: ensemble[2].http.put(znode(path, parents=True), value).expect(200, 201),
        f"{path} can be written",
    )


def _until(condition, what):
    return eventually(condition, what, timeout=45, pause=0.1)


def test_every_recipe_is_short_and_has_all_languages():
    tested = [CONFIGURATION, REGISTER, DISCOVER, NIGHTLY, ELECTION, ADD, WORK, PARALLEL, COUNTER]
    assert [block.heading for block in documents.blocks(PAGE)] == [SETUP, *tested]
    for heading in tested:
        for language in LANGUAGES:
            lines = code(heading, language).splitlines()
            assert len(lines) <= 15, (heading, language)
            assert max(map(len, lines)) <= 100, (heading, language)


def test_the_configuration_follows_changes(ensemble, start):
    program = start(CONFIGURATION)
    # After a slow first answer, the program waits at another node.
    _until(
        lambda: any(each.http.get("/v1/watchers").json["watchers"] for each in ensemble), "it waits"
    )
    for value in ("blue", "grün"):
        _write(ensemble, "/config/app", value)
        program.prints(value, timeout=10)
    ensemble[2].http.delete(znode("/config/app")).expect(204)
    for number in range(40):
        _write(ensemble, "/config/app", str(number))
        if number == 20:
            ensemble[1].kill()
    program.prints("39", timeout=20)
    numbers = [int(line) for line in program.lines()[2:]]
    assert numbers == sorted(numbers)


@pytest.mark.long
def test_servers_are_listed_while_they_are_alive(ensemble, start):
    discovery = start(DISCOVER).prints("servers:")
    first = start(REGISTER, "10.0.0.1:80")
    discovery.prints("servers: 10.0.0.1:80", timeout=20)
    second = start(REGISTER, "10.0.0.2:80")
    discovery.prints("servers: 10.0.0.1:80 10.0.0.2:80", timeout=20)
    created = _read(ensemble, znode("/services/web/10.0.0.1:80"))["stat"]["czxid"]
    ensemble[1].kill()
    second.freeze()
    discovery.prints("servers: 10.0.0.1:80")
    second.thaw()
    discovery.prints("servers: 10.0.0.1:80 10.0.0.2:80")
    assert _read(ensemble, znode("/services/web/10.0.0.1:80"))["stat"]["czxid"] == created
    first.kill()
    discovery.prints("servers: 10.0.0.2:80")


class TestTheNightlyJob:
    @pytest.fixture(autouse=True)
    def _one_day(self):
        """After midnight, the job would rightly run a second time."""
        left = 86_400 - time.time() % 86_400
        if left < 120:
            time.sleep(left + 1)

    @staticmethod
    def report(ensemble):
        return _read(ensemble, znode(time.strftime("/reports/%Y-%m-%d", time.gmtime())))

    def test_runs_once_even_if_it_takes_long_and_a_node_fails(self, ensemble, start):
        def longer(text):
            seconds = SESSION_SECONDS + 2
            edited = text.replace("sleep(5", f"sleep({seconds}")
            edited = edited.replace("sleep 5", f"sleep {seconds}")
            assert edited != text
            return edited

        jobs = [start(NIGHTLY, edit=longer) for _ in range(3)]
        _until(lambda: any(job.lines() for job in jobs), "one works")
        ensemble[1].kill()
        assert [job.ends() for job in jobs] == [0, 0, 0]
        assert [line for job in jobs for line in job.lines()] == ["working"]
        assert self.report(ensemble)["text"] == "done"
        assert _read(ensemble, "/v1/locks/nightly")["holders"] == []

    @pytest.mark.long
    def test_a_job_that_has_lost_its_lock_cannot_write(self, ensemble, start):
        first = start(NIGHTLY).prints("working")
        first.freeze()
        second = start(NIGHTLY).prints("working")
        assert second.ends() == 0
        written = self.report(ensemble)
        assert written["text"] == "done"
        first.thaw()
        assert first.ends() != 0
        assert self.report(ensemble) == written


class TestTheElection:
    @pytest.fixture
    def candidates(self, ensemble, start):
        """The leader, and a candidate that waits."""
        first = start(ELECTION, "first").prints("leading")
        second = start(ELECTION, "second")
        _until(lambda: _read(ensemble, "/v1/elections/scheduler")["candidates"], "one waits")
        _until(lambda: _read(ensemble, znode("/heartbeat"))["text"] == "first", "the first writes")
        return first, second

    @pytest.mark.long
    def test_the_leader_stays_when_its_node_hangs(self, ensemble, candidates):
        before = _read(ensemble, "/v1/elections/scheduler")
        ensemble[1].process.pause()
        _until(
            lambda: _read(ensemble, znode("/heartbeat"))["stat"]["version"] > SESSION_SECONDS + 3,
            "the leader continues to write",
        )
        assert _read(ensemble, "/v1/elections/scheduler") == before
        assert [program.lines() for program in candidates] == [["leading"], []]
        ensemble[1].kill()

    @pytest.mark.long
    def test_a_replaced_leader_cannot_write(self, ensemble, candidates):
        first, second = candidates
        first.freeze()
        second.prints("leading")
        assert _read(ensemble, "/v1/elections/scheduler")["leader"]["text"] == "second"
        first.thaw()
        assert first.ends() != 0
        _until(lambda: _read(ensemble, znode("/heartbeat"))["text"] == "second", "it writes")
        events = ensemble[2].http.get("/v1/events?path=/heartbeat&since=oldest&include=value")
        names = [event["text"] for event in events.json["events"]]
        assert names == sorted(names)


def test_the_queue_keeps_the_order_and_loses_no_job(ensemble, start):
    jobs = [r'{"file":"C:\\tmp","say":"a \"b\""}', "@alice hello", "-5 degrees", "-"]
    jobs += [f"resize {number} ä" for number in range(3)]
    done = [f"doing {job}" for job in jobs]

    def add(some):
        for job in some:
            assert start(ADD, job).ends() == 0

    def is_empty():
        return _read(ensemble, children("/queue"))["children"] == []

    add(jobs[:2])
    first = start(WORK).prints(done[1])
    second = start(WORK)
    _until(lambda: _read(ensemble, "/v1/locks/workers")["queue"], "the second worker waits")
    add(jobs[2:3])
    first.prints(done[2], timeout=8)
    ensemble[1].kill()
    ensemble.wait_ready()
    add(jobs[3:5])
    _until(is_empty, "the jobs are done")
    first.kill()
    add(jobs[5:])
    _until(is_empty, "the second worker takes over")
    assert (first.lines(), second.lines()) == (done[:5], done[5:])


@pytest.mark.long
def test_parallel_workers_share_the_jobs_and_outlast_a_death(ensemble, start):
    def hanging(text):
        waits = {"sh": "; sleep 600", "py": "; Event().wait(600)", "js": "; await sleep(600_000)"}
        language = "js" if "console" in text else "py" if "import" in text else "sh"
        edited, count = re.subn(r"  (#|//) Do the job here\.", waits[language], text)
        assert count == 1
        return edited

    def names(path):
        return _read(ensemble, children(path)).get("children", [])

    jobs = [f"doing resize {number}" for number in range(9)]
    for number in range(9):
        _write(ensemble, f"/queue/job-{number}", f"resize {number}")
    doomed = start(PARALLEL, edit=hanging).prints(jobs[0])
    others = [start(PARALLEL) for _ in range(2)]
    _until(lambda: names("/queue") == ["job-0"], "the others do all but the claimed job")
    assert sorted(line for each in others for line in each.lines()) == jobs[1:]
    doomed.kill()
    _until(lambda: names("/queue") == [], "another worker does the dead one's job")
    assert sorted(line for each in others for line in each.lines()) == jobs
    _until(lambda: names("/claims") == [], "no claim is left")
    assert [each.status() for each in others] == [None, None]


class TestTheCounter:
    @staticmethod
    def numbers(programs):
        assert [program.ends() for program in programs] == [0] * len(programs)
        return sorted(int(line) for program in programs for line in program.lines())

    def test_gives_every_number_once(self, start):
        assert self.numbers([start(COUNTER) for _ in range(8)]) == list(range(1, 9))

    def test_gives_no_number_twice_when_the_leader_fails(self, ensemble, start):
        # The programs wait for the paused leader. So they all race when it is replaced.
        # The pages load the client from node 2.
        while (leader := ensemble.leader()).id == 2:
            leader.stop()
            ensemble.wait_ready().start(2).wait_ready()
        leader.process.pause()
        programs = [start(COUNTER) for _ in range(6)]
        leader.kill()
        assert self.numbers(programs) == list(range(1, 7))
