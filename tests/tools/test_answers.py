"""ajv: a node's responses satisfy the schemas that it publishes."""

import json

import pytest

from crema import id_of
from samples import SYSTEMS
from tools import resolved, run_node


def of_this_release(schema):
    """Makes a schema strict. Published schemas allow future fields, but this release must declare every field that it returns."""
    if isinstance(schema, list):
        return [of_this_release(s) for s in schema]
    if not isinstance(schema, dict):
        return schema
    strict = {name: of_this_release(part) for name, part in schema.items() if name != "x-extensible-enum"}
    if "x-extensible-enum" in schema:
        strict["enum"] = schema["x-extensible-enum"] + [None] * ("null" in schema["type"])
    if schema.get("additionalProperties") is True and "eventType" not in schema["properties"]:  # an event has the fields of its aggregate, too
        strict["additionalProperties"] = False
    return strict


def validate(tmp_path, *checks):
    """Each check: (what, schema, values)."""
    file = tmp_path / "checks.json"
    file.write_text(json.dumps([dict(zip(("what", "schema", "values"), (what, of_this_release(schema), values))) for what, schema, values in checks]))
    run_node("validate.cjs", file)


def test_rows_satisfy_their_profile(sample, tmp_path):
    validate(tmp_path, *((name, sample.node.get(f"/profile/{name}").json(), sample.rows(name)) for name in sample.collections))


def parameters_for(sample, path, item):
    """Path and query parameters for a GET, taken from the node's data. None if there is no suitable data."""
    collection = path.split("/")[1]
    if collection in sample.unused or "{key}" in path:  # a key has the operation of its id
        return None
    row = sample.rows(collection)[0] if collection in sample.collections else {}
    values = {"id": id_of(row["_links"]["self"]["href"])} if row else {}
    if path == "/actuator/traces/{id}":
        values["id"] = sample.node.get("/actuator/traces").json()["spans"][0]["traceId"]
    if path == "/actuator/imports/{name}":
        values["name"] = "orders.jsonl"
    # Respectively: not enabled; a standalone node; not JSON; no issuer is configured.
    if path.startswith(("/actuator/faults", "/actuator/cluster", "/problems/", "/session/")):
        return None
    needed = [resolved(sample.document, p) for p in item.get("parameters", []) + item["get"].get("parameters", [])]
    values |= {p["name"]: p["schema"]["enum"][0] for p in needed if "enum" in p["schema"]}  # a finder may not take the row's status
    nested = {name: value for part in row.values() if isinstance(part, dict) for name, value in part.items()}  # such as the amount of money
    return {p["name"]: {**nested, **row, **values}[p["name"]] for p in needed if p["required"]}


def test_every_answer_satisfies_the_document(sample, tmp_path):
    checks, document = [], sample.document
    for path, item in document["paths"].items():
        values = parameters_for(sample, path, item) if "get" in item else None
        if values is None:
            continue
        parameters = {name: value for name, value in values.items() if f"{{{name}}}" not in path}
        offered = item["get"]["responses"]["200"]["content"]
        answer = sample.node.get(path.format(**values), params=parameters, headers=sample.node.as_manager)
        assert answer.status_code == 200, answer.text
        media = offered[answer.headers["Content-Type"].replace(";charset=UTF-8", "").split("; ")[0]]
        if sample.node.system not in SYSTEMS:
            assert "+0000" not in answer.text, path  # ajv would accept this as a date-time
        if "json" in answer.headers["Content-Type"] and "ndjson" not in answer.headers["Content-Type"]:
            checks.append((path, {**media["schema"], "components": document["components"]}, [answer.json()]))
        if path.endswith("/events"):
            schema = {**media["schema"]["contentSchema"], "components": document["components"]}
            checks.append((path, schema, [json.loads(line) for line in answer.text.splitlines()]))
    assert len(checks) > 3 * len(sample.collections)
    validate(tmp_path, *checks)


def test_ajv_can_reject(sample, tmp_path):
    name = sample.collections[0]
    with pytest.raises(AssertionError, match="additional properties"):
        validate(tmp_path, (name, sample.node.get(f"/profile/{name}").json(), [{**sample.rows(name)[0], "surely not": 1}]))
