"""The row `reads`, with few orders."""

import pytest
from suite.bench import Bench
from suite.figures import MeasuredWrongly
from suite.reads.queries import QUERIES
from suite.rows import reads


def test_each_query_gives_the_rows_of_postgresql_through_each_interface(tmp_path):
    result = reads.measure(Bench(rounds=1, seconds=1, scale=0.05, directory=tmp_path))
    measured = {metric.name for metric in result.metrics}
    assert {f"{query.name}, HTTP / PostgreSQL" for query in QUERIES} <= measured
    assert {f"{query.name}, C++ / PostgreSQL" for query in QUERIES if not query.is_csv} <= measured


class Answering:
    def __init__(self, *rows):
        self.rows = list(rows)

    def answer(self, query, n):
        return self.rows


@pytest.mark.parametrize("ours", [Answering(), Answering(("1",)), Answering(("2",), ("1",))])
def test_a_different_answer_is_not_timed(tmp_path, ours):
    sides = {"PostgreSQL": Answering(("1",), ("2",)), "HTTP": ours}
    with pytest.raises(MeasuredWrongly, match="differ"):
        reads.measure_query(Bench(rounds=1, seconds=1, scale=1, directory=tmp_path), QUERIES[0], sides, [1])
