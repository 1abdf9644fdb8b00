"""Makes one call with the Python client. test_contract.py describes the arguments."""

import itertools
import os
import sys
from pathlib import Path

from aviary import Aviary, AviaryError


def create_many(aviary: Aviary, path: str) -> None:
    for number in itertools.count():
        if os.path.exists(os.environ["TEST_STOP"]):
            return
        try:
            aviary.create(f"{path}/job", str(number), sequential=True)
            print("applied")
        except AviaryError as error:
            print(f"{error.code}:{error.outcome}")


def lead(aviary: Aviary, path: str) -> None:
    while not os.path.exists(os.environ["TEST_STOP"]):
        try:
            with aviary.elect(f"{path}/leader", "x") as lock:
                print("leading", flush=True)
                while not os.path.exists(os.environ["TEST_STOP"]) and not lock.lost.wait(0.1):
                    aviary.create(f"{path}/jobs/job", sequential=True, fence=lock.fence)
                    print("applied", flush=True)
        except AviaryError as error:
            print(error.code, flush=True)


def make(aviary: Aviary, call: str, path: str) -> None:
    match call:
        case "get":
            assert aviary.get(path).text == "value"
        case "create":
            aviary.create(f"{path}/job", "x", sequential=True)
        case "create-many":
            create_many(aviary, path)
        case "lead":
            lead(aviary, path)
        case "create-in-fork":
            for value in ("a", "b"):
                aviary.create(f"{path}/job", value, sequential=True)
            if child := os.fork():
                assert os.waitpid(child, 0)[1] == 0
            aviary.create(f"{path}/job", "parent" if child else "child", sequential=True)
            if not child:
                os._exit(0)
        case "live":
            next(aviary.live(path))
        case "lock" | "lock-within-1s" | "lock-at-once":
            with aviary.lock(path, wait={"lock-within-1s": 1, "lock-at-once": 0}.get(call)):
                pass
        case "register":
            with aviary.register(f"{path}/server"):
                pass
        case "outlast":
            with aviary.lock(path, session_timeout=12) as lock:
                lock.lost.wait(12)
        case "follow":
            next(each for each in aviary.live(path) if each["."] == "new")
        case "hold":
            with aviary.lock(path) as lock:
                aviary.set(f"{path}-held", "x")
                lock.lost.wait()
        case _:
            raise ValueError(call)


if __name__ == "__main__":
    options = {"timeout": float(sys.argv[3])} if sys.argv[3:] else {}
    if file := os.environ.get("TEST_TOKEN_FUNCTION"):
        options["token"] = Path(file).read_text
    try:
        with Aviary(**options) as client:
            make(client, *sys.argv[1:3])
        print("ok")
    except AviaryError as error:
        print(error.code, error.outcome)
