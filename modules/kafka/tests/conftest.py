import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "tests" / "support"))

from fixtures import make_node  # noqa: E402, F401
from kafka_clients import Readers, address_of, use_python_clients  # noqa: E402

use_python_clients()


def pytest_addoption(parser):
    parser.addoption("--events", type=int, default=1_000_000, help="the size of the backlog that each client reads in test_clients.py")


def pytest_configure(config):
    config.addinivalue_line("markers", "long: only ./test.sh --soak runs it")


@pytest.fixture
def make_readers():
    made = []

    def make(*nodes):
        made.append(Readers(address_of(*nodes), "cafeteria", "billing"))
        return made[-1]

    yield make
    for readers in made:
        readers.end()


@pytest.fixture
def make_consumer():
    """Creates librdkafka consumers in this process. In option names, _ stands for a dot."""
    from confluent_kafka import Consumer
    made = []

    def make(node, **options):
        options = {"bootstrap_servers": address_of(node), "group_id": "billing", "auto_offset_reset": "earliest", "enable_auto_commit": False,
                   "check_crcs": True, "fetch_wait_max_ms": 50, **options}
        made.append(Consumer({name if callable(value) else name.replace("_", "."): value for name, value in options.items()}))
        return made[-1]

    yield make
    for consumer in made:
        consumer.close()
