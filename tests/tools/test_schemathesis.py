"""schemathesis: tests the node with requests generated from its OpenAPI document."""

import json
import os

import pytest

from samples import SYSTEMS_AND_CAFE
from tools import HERE, TOOLS, run_tool

# Allows 412 in addition to the statuses that schemathesis expects, because If-Match depends on the current state.
CONFIGURATION = """
[checks.positive_data_acceptance]
expected-statuses = ["2xx", "3xx", 401, 403, 404, 409, 410, 412, 429, "5xx"]
[checks.negative_data_rejection]
expected-statuses = [400, 401, 403, 404, 405, 406, 409, 412, 414, 415, 422, 428, 429, "5xx"]
"""
RULE = """
[[operations]]
include-operation-id = "{}"
checks.positive_data_acceptance.expected-statuses = ["2xx", "3xx", 401, 403, 404, 409, 410, 412, 422, 429, "5xx"]
"""


@pytest.fixture
def own(make_sample, sample):
    """A separate node, because this test would modify the shared sample's rows."""
    return make_sample(sample.node.system)


def schemathesis(node, document, tmp_path, *arguments):
    config = tmp_path / "schemathesis.toml"
    # Only the node makes receipts, and the subject of an erasure must be a valid value of a personal field. A session needs a token or a link.
    # A write-off has either `id` or `all`.
    rules = [*SYSTEMS_AND_CAFE[node.system].rules, "postEventsAcknowledgements", "postActuatorErasures", "postSession", "postActuatorLossesWriteOff"]
    config.write_text(CONFIGURATION + "".join(RULE.format(operation) for operation in rules))
    run_tool(
        TOOLS / "python" / "bin" / "schemathesis", "--config-file", config, "run", document, "--url", node.base, "--checks", "all", "--seed", "1",
        "--no-color", "--request-timeout", "10", "--warnings", "off", "--generation-database", "none",
        "--header", f"Authorization: {node.as_manager['Authorization']}", *arguments,
        env={**os.environ, "SCHEMATHESIS_HOOKS": "hooks", "PYTHONPATH": str(HERE)}, cwd=node.directory, deadline_s=900)


def test_schemathesis_finds_nothing(own, tmp_path):
    # Excludes operations that would stop contexts during other tests, or write to arbitrary paths.
    schemathesis(own.node, f"{own.node.base}/openapi.json", tmp_path, "--max-examples", "8", "--exclude-path-regex", "^/actuator/(contexts/|backup)")


def test_schemathesis_can_find_something(sample, tmp_path):
    untrue = json.loads(json.dumps(sample.document))
    untrue["components"]["schemas"]["linksOnly"]["required"].append("noSuchMember")
    file = tmp_path / "openapi.json"
    file.write_text(json.dumps(untrue))
    with pytest.raises(AssertionError, match="noSuchMember"):
        schemathesis(sample.node, file, tmp_path, "--include-path", "/profile", "--phases", "fuzzing", "--max-examples", "1")
