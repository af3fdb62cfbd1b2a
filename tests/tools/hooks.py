"""Constraints that schemathesis cannot derive from the OpenAPI document (SCHEMATHESIS_HOOKS)."""

import itertools

import schemathesis

numbers = itertools.count(1)


@schemathesis.hook
def before_load_schema(context, raw_schema):
    for name, schema in raw_schema["components"]["schemas"].items():
        is_command = "_embedded" in schema.get("properties", {}) and not schema["additionalProperties"]
        if is_command or name.rstrip("0123456789").endswith("Input"):  # or a record inside a command
            _add_other_forms(schema)
    # The bounds of a range have the schema of their field's filter, and would multiply the cases by five.
    # The further filters and the columns of totals have a grammar that no schema describes. tests/queries generates those.
    for path, item in raw_schema["paths"].items():
        if "parameters" in item.get("get", {}):
            left_out = ("groupBy", "totals", "sort") if path.endswith("/totals") else ()
            item["get"]["parameters"] = [p for p in item["get"]["parameters"] if "[" not in p.get("name", "")
                                         and p.get("name") not in left_out and not p.get("$ref", "").endswith("FiltersParameter")]
            # A time may also be 0, or 13 digits of milliseconds. The document names one format, so that generated clients use their native time type.
            for p in item["get"]["parameters"]:
                if p.get("schema", {}).get("format") == "date-time":
                    p["schema"] = {"anyOf": [p["schema"], {"type": "integer", "minimum": 10**12, "maximum": 10**13 - 1}, {"const": 0}]}


@schemathesis.hook
def before_call(context, case, kwargs):
    # An idempotency key identifies one request, but schemathesis would reuse it for different ones.
    if case.headers and case.headers.get("Idempotency-Key") and not _is_negative(case):
        case.headers["Idempotency-Key"] = f"key-{next(numbers)}"
    # Only the node makes cursors, and a decimal has six places and a limited size.
    if case.query and not _is_negative(case):
        case.query.pop("cursor", None)
        case.query.update({name: round(value % 1e9, 6) for name, value in case.query.items() if isinstance(value, float)})
    # JSON Schema counts 1250.0 as an integer. The node rejects it in money, where a decimal point suggests major units.
    if not _is_negative(case):
        _drop_decimal_points(case.body)
    # Only the node lists the lagging shards in the position of a stream.
    if case.path.endswith("/events") and not _is_negative(case):
        for values, name in ((case.query, "from"), (case.headers, "Last-Event-ID")):
            if values and name in values:
                values[name] = values[name].partition(",")[0]
    # A followed stream never ends.
    if case.path.endswith("/events") and str((case.query or {}).get("follow")).lower() == "true":
        case.query["follow"] = "false"
    # Streams and group batches take different parameters. The name limit is in bytes, and waiting would only slow the test.
    if case.path == "/events" and case.query and not _is_negative(case):
        for name in ("from", "follow", "type", "id", "waitMs") if "group" in case.query else ("member", "size", "waitMs"):
            case.query.pop(name, None)
        case.query.update({name: "billing" for name in ("group", "member") if name in case.query})
        if "group" in case.query and case.headers:
            case.headers.pop("Last-Event-ID", None)


def _drop_decimal_points(value):
    if isinstance(value, dict):
        if "currency" in value and isinstance(value.get("amount"), float):
            value["amount"] = int(value["amount"])
        value = list(value.values())
    for part in value if isinstance(value, list) else ():
        _drop_decimal_points(part)


def _add_other_forms(schema):
    """The document names one type for each field, but the server also reads a number or a boolean from a string, and a string from an integer."""
    if schema.get("readOnly") or "type" not in schema:  # a shared record has no type of its own
        return
    for part in [*schema.get("properties", {}).values(), *filter(None, [schema.get("items")])]:
        _add_other_forms(part)
    if other := _other_form(schema):
        documented = dict(schema)
        schema.clear()
        schema["anyOf"] = [documented, other]


def _other_form(schema):
    """Only values that are certainly within the field's limits."""
    types = schema["type"]
    if "boolean" in types:
        return {"type": "string", "enum": ["true", "false"]}
    if "integer" in types or "number" in types:
        least, most = max(schema.get("minimum", 0), 0), schema.get("maximum", 2**63)
        lengths = f"{{{0 if least <= 1 else len(str(least))},{len(str(most)) - 2}}}"
        digits = f"[{least}-{most}]" if most < 10 else f"{'0*[1-9]' if least else '[0-9]'}[0-9]{lengths}"
        return {"type": "string", "pattern": f"^{digits}$" if "integer" in types else rf"^{digits}(\.[0-9]{{1,2}})?$"}
    if schema.get("pattern", "").startswith(("^[^", "^([^")) and schema.get("minLength", 0) <= 1:  # any text without control characters
        length = min(schema["maxLength"], 20)
        return {"type": "integer", "minimum": max(1 - 10 ** (length - 1), -(2**63)), "maximum": min(10**length, 2**64) - 1}
    return None


def _is_negative(case):
    return case.meta is not None and case.meta.generation.mode.is_negative
