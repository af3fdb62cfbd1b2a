#!/usr/bin/python3
"""Generates the Grafana dashboards in dashboards/ from the list below. Run it after changing the list or docs/reference/metrics.md.

Panel descriptions come from docs/reference/metrics.md. Each expression is restricted to the jobs and instances that the user selected.
"""

import json
import pathlib
import re

HERE = pathlib.Path(__file__).resolve().parent
METRICS = HERE.parents[1] / "docs" / "reference" / "metrics.md"
CONDITIONS = "crema_condition_since_timestamp_seconds"


def rate(metric, *by):
    return f"sum by ({', '.join(by)}) (rate({metric}[$__rate_interval]))"


def increase(metric, *by):
    return f"sum by ({', '.join(by)}) (increase({metric}[$__rate_interval]))"


def gauge(metric, *by):
    return f"sum by ({', '.join(by)}) ({metric})"


def conditions(severity):
    return f'count(count by (job, system, type, subject) ({CONDITIONS}{{severity="{severity}"}})) or vector(0)'


def quantiles(histogram):
    return {f"p{q}": f"histogram_quantile(0.{q}, {rate(histogram + '_bucket', 'le')})" for q in (50, 99)}


CONTEXT = "{{system}} {{context}}"  # a node with one system has no label `system`
BY_CONTEXT = ("system", "context")
STATES = {0: ("closed", "green"), 1: ("open", "red"), 2: ("half open", "orange")}
LEADS = {0: ("no leader", "red"), 1: ("has a leader", "green")}
STATUS = "Requests by status", "reqps", {"{{status}}": rate("crema_http_requests_total", "status")}
ANSWER_TIME = "Response time", "s", quantiles("crema_http_request_seconds")
COMMIT_TIME = "Commit duration", "s", quantiles("crema_journal_commit_seconds")
SYNC_P99 = f"histogram_quantile(0.99, {rate('crema_disk_sync_seconds_bucket', 'le', 'instance')})"
OUTBOX = "Waiting durable messages", "short", {CONTEXT: gauge("crema_outbox_depth", *BY_CONTEXT)}

# For each dashboard: its title, its counts that must be 0, and its panels: title, unit, {legend: expression}, and the names of states.
DASHBOARDS = {
    "overview": ("Crema", {
        "Nodes down": "count(up) - sum(up)",
        "Critical conditions": conditions("critical"),
        "Warnings": conditions("warning"),
    }, [
        ("Conditions, by the nodes that report them", "short", {"{{summary}}": f"count by (summary) ({CONDITIONS})"}),
        STATUS,
        ANSWER_TIME,
        OUTBOX,
        COMMIT_TIME,
        ("Disk sync, p99", "s", {"{{instance}}": SYNC_P99}),
        ("Degraded nodes, by reason", "short", {"{{reason}}": gauge("crema_cluster_degraded", "reason"), "rebuilt": increase("crema_cluster_rebuilds_total")}),
    ]),
    "http": ("Crema: HTTP", {}, [
        STATUS,
        ("Failed requests by path", "reqps",
         {"{{status}} {{method}} {{route}}": rate('crema_http_requests_total{status=~"0|5.."}', "status", "method", "route")}),
        ANSWER_TIME,
        ("Response time by path, p99", "s",
         {"{{route}}": f"histogram_quantile(0.99, {rate('crema_http_request_seconds_bucket', 'le', 'route')})"}),
        ("In flight", "short", {
            "requests": "sum(crema_http_requests_in_flight)",
            "connections": "sum(crema_http_connections)",
            "event streams": "sum(crema_http_event_streams)",
        }),
        ("Rejected or timed out", "reqps", {
            "over a quota": rate("crema_http_quota_exceeded_total"),
            "connection limit": rate("crema_http_connections_rejected_total"),
            "malformed request": rate("crema_http_bad_requests_total"),
            "timeout: {{what}}": rate("crema_http_timeouts_total", "what"),
        }),
    ]),
    "contexts": ("Crema: contexts", {}, [
        OUTBOX,
        ("Messages in mailboxes", "short", {CONTEXT: gauge("crema_mailbox_depth", *BY_CONTEXT)}),
        ("Circuit breakers", "short", {CONTEXT: "max by (system, context) (crema_bulkhead_state)"}, STATES),
        ("Asks rejected, timed out or failed", "reqps", {CONTEXT: rate('crema_bulkhead_calls_total{result!="answered"}', *BY_CONTEXT)}),
        ("Asks queued in the bulkhead", "short", {CONTEXT: gauge("crema_bulkhead_queued", *BY_CONTEXT)}),
        ("Commands that waited for another transaction", "ops", {CONTEXT: rate("crema_conflicts_total", *BY_CONTEXT)}),
        ("Aborted transactions", "ops", {
            "repeated attempts": rate("crema_transaction_repeats_total"),
            "dropped steps": rate("crema_steps_dropped_total"),
        }),
        ("Restarts", "short", {CONTEXT: increase("crema_restarts_total", *BY_CONTEXT)}),
        ("Dead letters", "short", {CONTEXT: increase("crema_dead_letters_total", *BY_CONTEXT)}),
        ("Calls and notifications", "short", {
            "{{result}}": increase("crema_calls_total", "result"),
            "notifications waiting": "sum(crema_notifications_waiting)",
        }),
    ]),
    "journal": ("Crema: journal", {}, [
        COMMIT_TIME,
        ("Appends per commit", "short", quantiles("crema_journal_batch_records")),
        ("Commits", "ops", {"{{instance}} {{system}}": rate("crema_journal_commit_seconds_count", "instance", "system")}),
        ("Queued appends", "short", {"{{instance}} {{system}}": gauge("crema_journal_queue", "instance", "system")}),
        ("Unflushed data", "bytes", {"{{instance}} {{system}}": gauge("crema_store_memory_bytes", "instance", "system")}),
        ("Commit throttling", "percentunit",
         {"{{instance}} {{system}}": "max by (instance, system) (rate(crema_store_commits_waited_seconds_total[$__rate_interval]))"}),
    ]),
    "cluster": ("Crema: cluster", {}, [
        ("Leaders, by shard", "short", {"{{job}} {{shard}}": "max by (job, shard) (crema_cluster_leads)"}, LEADS),
        ("Shards that a node leads", "short", {"{{instance}}": gauge("crema_cluster_leads", "instance")}),
        ("Terms, by shard", "short", {"{{job}} {{shard}}": "max by (job, shard) (crema_cluster_term)"}),
        ("Log entries behind, in a node's worst shard", "short",
         {"{{instance}}": "max by (instance) (max by (job, shard) (crema_cluster_applied) - on (job, shard) group_right () crema_cluster_applied)"}),
        ("Reachable peers", "short", {"{{instance}}": "min by (instance) (crema_cluster_peers_up)"}),
        ("CPU usage", "percentunit", {"{{instance}}": "max by (instance) (crema_cluster_load)"}),
    ]),
}

DATASOURCE = {"type": "prometheus", "uid": "${datasource}"}
WIDTH = 24
METRIC = re.compile(r"\b(crema_\w+|up\b)(?:\{(.*?)\})?")


def meanings():
    """Returns each metric's description: the last column of its row in docs/reference/metrics.md."""
    rows = re.findall(r"^\| `(crema_\w+)` \|.*\| (.+) \|$", METRICS.read_text(encoding="utf-8"), re.MULTILINE)
    return dict(rows)


def explain(expressions, known):
    names = dict.fromkeys(re.sub("_(bucket|count)$", "", name) for name, _ in METRIC.findall(" ".join(expressions)) if name != "up")
    return "\n\n".join(f"`{name}`: {known[name]}" for name in names)


def of_the_chosen(expression):
    chosen = 'job=~"$job", instance=~"$instance"'
    return METRIC.sub(lambda m: f"{m[1]}{{{', '.join(filter(None, [chosen, m[2]]))}}}", expression)


def make_panel(kind, title, unit, expressions, known, defaults, options):
    targets = [{"refId": ref, "datasource": DATASOURCE, "editorMode": "code", "range": True, "expr": of_the_chosen(expression), "legendFormat": legend}
               for ref, (legend, expression) in zip("ABCDEF", expressions.items())]
    return {"type": kind, "title": title, "description": explain(expressions.values(), known), "datasource": DATASOURCE, "targets": targets,
            "fieldConfig": {"defaults": {"unit": unit, **defaults}, "overrides": []}, "options": options}


def make_count(title, expression, known):
    steps = [{"color": "green", "value": None}, {"color": "red", "value": 0.001}]
    panel = make_panel("stat", title, "short", {title: expression}, known, {"decimals": 0, "thresholds": {"mode": "absolute", "steps": steps}},
                       {"colorMode": "background", "graphMode": "none", "textMode": "value", "justifyMode": "auto", "orientation": "auto", "wideLayout": True,
                        "showPercentChange": False, "percentChangeColorMode": "standard",
                        "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": False}})
    return panel, WIDTH // 6, 4


def make_graph(known, title, unit, expressions, states=None):
    common = {"legend": {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []}, "tooltip": {"mode": "multi", "sort": "desc"}}
    if states:
        named = {str(value): {"text": text, "color": color, "index": value} for value, (text, color) in states.items()}
        panel = make_panel("state-timeline", title, unit, expressions, known, {"mappings": [{"type": "value", "options": named}]},
                           {**common, "mergeValues": True, "showValue": "never", "rowHeight": 0.9})
    else:
        panel = make_panel("timeseries", title, unit, expressions, known, {"min": 0, "custom": {"fillOpacity": 10, "showPoints": "never"}}, common)
    return panel, WIDTH // 2, 8


def placed(panels):
    """Lays out the panels from left to right, in rows of equal height."""
    x = y = 0
    for number, (panel, width, height) in enumerate(panels, 1):
        yield {"id": number, "gridPos": {"x": x, "y": y, "w": width, "h": height}, **panel}
        x = (x + width) % WIDTH
        y += height if x == 0 else 0


def make_choice(name, query):
    return {"type": "query", "name": name, "label": name, "datasource": DATASOURCE, "query": {"query": query, "refId": name}, "definition": query,
            "refresh": 2, "sort": 1, "multi": True, "includeAll": True, "current": {"text": ["All"], "value": ["$__all"]}}


def make_dashboard(name, known):
    title, counts, graphs = DASHBOARDS[name]
    choices = [{"type": "datasource", "name": "datasource", "label": "data source", "query": "prometheus"},
               make_choice("job", "label_values(crema_http_connections, job)"),
               make_choice("instance", 'label_values(crema_http_connections{job=~"$job"}, instance)')]
    panels = [make_count(title, expression, known) for title, expression in counts.items()] + [make_graph(known, *graph) for graph in graphs]
    return {"uid": f"crema-{name}", "title": title, "tags": ["crema"], "schemaVersion": 39, "editable": True, "graphTooltip": 1, "refresh": "10s",
            "time": {"from": "now-1h", "to": "now"}, "templating": {"list": choices}, "panels": list(placed(panels)),
            "annotations": {"list": []},
            "links": [{"type": "dashboards", "title": "Crema", "tags": ["crema"], "icon": "", "tooltip": "", "asDropdown": False, "targetBlank": False,
                       "includeVars": True, "keepTime": True}]}


def make_files():
    """The text of each file, by its path."""
    known = meanings()
    return {HERE / "dashboards" / f"{name}.json": json.dumps(make_dashboard(name, known), indent=1, ensure_ascii=False) + "\n" for name in DASHBOARDS}


if __name__ == "__main__":
    for path, text in make_files().items():
        path.write_text(text, encoding="utf-8")
