"""A representation that was read can be written back."""

import json

import pytest

from crema import barrier
from samples import SYSTEMS_AND_CAFE
from tools import run_node


def schema_of(document, operation):
    schema = operation["requestBody"]["content"]["application/json"]["schema"]
    return document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]


def commands(sample):
    """The path and request schema of each operation that creates a resource."""
    for name in sample.collections:
        item = sample.document["paths"][f"/{name}"]
        if "post" in item:
            yield f"/{name}", schema_of(sample.document, item["post"])


def test_ketting_changes_what_it_has_read(sample):
    node, changes = sample.node, SYSTEMS_AND_CAFE[sample.node.system].changes
    barrier(node)
    run_node("write_back.cjs", node.base + "/", json.dumps(changes), *sample.unused)


@pytest.mark.originals
def test_an_entity_that_is_not_stored_yet_has_nulls_and_empty_links(sample, make_sample):
    """Sends bodies as Spring's EntityModel and the originals' generated front ends do."""
    sample = make_sample(sample.node.system)
    for path, schema in commands(sample):
        nulls = {name: None for name, property in schema["properties"].items() if property.get("readOnly")}
        answer = sample.node.post(path, json={**nulls, **schema["examples"][0], "_links": {}})
        assert answer.status_code == 201, answer.text


def test_what_is_not_so_is_rejected(sample):
    for path, schema in commands(sample):
        body = schema["examples"][0]
        for extra, field in (({"id": 7}, "id"), ({"noSuchField": None}, "noSuchField")):
            answer = sample.node.post(path, json={**body, **extra})
            assert answer.status_code == 422 and answer.json()["field"] == field, answer.text
