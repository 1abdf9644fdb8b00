"""Where and when a session is renewed, without a node."""

import pytest
from aviary._nodes import KnownNodes
from aviary._renewal_plan import RenewalPlan


@pytest.fixture
def plan():
    return RenewalPlan(list("abc"), "a", 20, KnownNodes("abc", is_verified=True))


@pytest.mark.parametrize(("dead", "expected"), [("", "babab"), ("a", "babcb"), ("b", "bacac")])
def test_two_nodes_take_turns(plan, dead, expected):
    for node in expected:
        assert plan.next(4).node == node
        if node != dead:
            plan.confirmed(node)


def test_attempts_get_hasty_only_while_the_lease_is_in_danger(plan):
    attempts = [plan.next(age) for age in (4, 6, 9, 11, 21)]
    assert [each.head_start for each in attempts] == [2.5, 2.5, 2.5, 0.25, 2.5]
    assert [each.patience for each in attempts] == [10, 10, 10, 2.5, 2.5]


def test_a_refused_token(plan):
    for *facts, is_final in [
        ("a", 4, False, True),
        ("b", 4, False, False),
        ("b", 21, False, True),
        ("a", 30, True, False),
        ("a", 34, True, True),
    ]:
        assert plan.is_final("unauthenticated", *facts) == is_final, facts
