"""Small trees: the body of an import, and a job in a queue."""

import json

from .client import znode


def lines(**values):
    found = [{"path": "/"}] + [{"path": f"/{key}", "text": text} for key, text in values.items()]
    return "".join(json.dumps(line) + "\n" for line in found)


def add_job(http, queue):
    answer = http.post(znode(queue, name="j-", sequential=True, parents=True)).expect(201)
    return answer.json["path"]
