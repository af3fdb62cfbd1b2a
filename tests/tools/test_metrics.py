"""promtool: metric names, types and help texts follow the Prometheus conventions."""

import pytest

from tools import TOOLS, run_tool


def check(text):
    run_tool(TOOLS / "promtool", "check", "metrics", input=text)


def test_every_metric_of_a_system_passes(sample):
    check(sample.node.get("/actuator/prometheus").text)


def test_every_metric_of_all_systems_in_one_process_passes(make_node):
    node = make_node({"faults.enabled": "true", "http.managementToken": "a-token-for-tools"}, system="--all")
    check(node.get("/actuator/prometheus").text)


@pytest.mark.parametrize("text", ["# TYPE crema_x counter\ncrema_x 1\n", "crema_x_total 1\n", "# HELP crema_x a\n# TYPE crema_x gauge\ncrema_x nothing\n"])
def test_promtool_can_reject(text):
    with pytest.raises(AssertionError):
        check(text)
