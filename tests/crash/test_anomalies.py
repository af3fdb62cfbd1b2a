"""The checker of test_list_append.py, with histories that were made by hand."""

import pytest

from anomalies import ABORTED, COMMITTED, UNKNOWN, Append, Read, Transaction, find_anomalies


def transaction(*operations, outcome=COMMITTED, at=(0, 9)):
    return Transaction(outcome, *at, [o for o in operations if isinstance(o, Append)], [o for o in operations if isinstance(o, Read)])


LATER, LAST = (10, 19), (20, 29)

SERIALIZABLE = {
    "one after the other": [transaction(Read("x", []), Append("x", 1, round=1)), transaction(Read("x", [1]), Append("x", 2, round=1), at=LATER),
                            transaction(Read("x", [1, 2]), at=LAST)],
    "concurrent, against the order of their starts": [transaction(Append("x", 1), at=(0, 5)), transaction(Read("x", []), at=(4, 9))],
    "a response and a start at one moment": [transaction(Append("x", 1), at=(0, 5)), transaction(Read("x", []), at=(5, 9))],
    "a read of an earlier round's append": [transaction(Append("x", 1), Read("x", [1], round=1), Append("x", 2, round=2))],
    "parallel operations in any order": [transaction(Append("x", 1), Append("x", 2), Read("x", [2])), transaction(Read("x", [2, 1]))],
    "an aborted append that nobody reads": [transaction(Append("x", 1), outcome=ABORTED), transaction(Read("x", []), at=LATER)],
    "an unknown outcome that never commits": [transaction(Append("x", 1), outcome=UNKNOWN), transaction(Read("x", []), at=LATER)],
    "an unknown outcome that commits late": [transaction(Append("x", 1), outcome=UNKNOWN), transaction(Read("x", []), at=LATER),
                                             transaction(Read("x", [1]), at=LAST)],
}

ANOMALOUS = {
    "a value that was appended twice": ("duplicate", [transaction(Append("x", 1)), transaction(Read("x", [1, 1]))]),
    "a value of another list": ("garbage read", [transaction(Append("y", 1)), transaction(Read("x", [1]))]),
    "G1a": ("aborted read", [transaction(Append("x", 1), outcome=ABORTED), transaction(Read("x", [1]))]),
    "G1b": ("intermediate read", [transaction(Append("x", 1), Append("x", 2, round=1)), transaction(Read("x", [1]))]),
    "a read without an own append": ("internal inconsistency", [transaction(Append("x", 1), Read("x", [], round=1))]),
    "a read of a later own append": ("internal inconsistency", [transaction(Read("x", [1]), Append("x", 1, round=1))]),
    "lists that have diverged": ("incompatible order", [transaction(Append("x", 1)), transaction(Append("x", 2)),
                                                        transaction(Read("x", [1, 2])), transaction(Read("x", [2]))]),
    "G0": ("cycle of ww, ww", [transaction(Append("x", 1), Append("y", 1)), transaction(Append("x", 2), Append("y", 2)),
                               transaction(Read("x", [1, 2]), Read("y", [2, 1]))]),
    "G1c": ("cycle of wr, wr", [transaction(Append("x", 1), Read("y", [2])), transaction(Append("y", 2), Read("x", [1]))]),
    "a lost update": ("cycle of rw, ww", [transaction(Read("x", []), Append("x", 1, round=1)), transaction(Read("x", []), Append("x", 2, round=1)),
                                          transaction(Read("x", [1, 2]))]),
    "read skew": ("cycle of rw, wr", [transaction(Append("x", 1), Append("y", 1)), transaction(Read("x", []), Read("y", [1]))]),
    "a read that is not repeatable": ("cycle of rw, wr", [transaction(Append("x", 1)), transaction(Read("x", []), Read("x", [1], round=1))]),
    "write skew": ("cycle of rw, rw", [transaction(Read("x", []), Append("y", 1)), transaction(Read("y", []), Append("x", 2))]),
    "a stale read": ("cycle of real time, rw", [transaction(Append("x", 1)), transaction(Append("y", 2), at=LATER),
                                                transaction(Read("x", []), at=LAST)]),
    "a read of the future": ("cycle of real time, wr", [transaction(Read("x", [1])), transaction(Append("x", 1), outcome=UNKNOWN, at=LATER)]),
    "half of an unknown outcome": ("cycle of rw, wr", [transaction(Append("x", 1), Append("y", 1), outcome=UNKNOWN),
                                                       transaction(Read("x", [1]), Read("y", []), at=LATER)]),
}


@pytest.mark.parametrize("name", SERIALIZABLE)
def test_a_strictly_serializable_history_has_no_anomaly(name):
    assert find_anomalies(SERIALIZABLE[name]) == []


@pytest.mark.parametrize("name", ANOMALOUS)
def test_an_anomaly_is_found_and_named(name):
    kind, history = ANOMALOUS[name]
    assert [anomaly.kind for anomaly in find_anomalies(history)] == [kind]
