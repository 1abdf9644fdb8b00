"""Exact documents, `forget` and replicated access need to know the version of each member."""

from harness.client import znode
from harness.waiting import eventually


def wait_announced(ensemble):
    """Each member writes its record a moment after it has become ready. Returns the ensemble."""
    records = znode("/aviary/members", consistency="linearizable")
    eventually(
        lambda: ensemble[1].http.get(records).json["stat"]["numChildren"] == len(ensemble.members),
        "all members have announced themselves",
    )
    return ensemble
