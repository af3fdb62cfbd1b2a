"""main.py URL: calls operations through a client from openapi-python-client. ../generated_client.py describes the protocol."""

import importlib
import io
import json
import pathlib
import re
import sys
import typing

import made
from made.types import File


def plain(name):
    """The same for a name in the document and its name in Python."""
    return re.sub("[^a-z0-9]", "", name.lower())


def typed(hint, value):
    kind = next(iter(typing.get_args(hint)), hint)
    if kind is typing.Any:
        return value
    return getattr(kind, "from_dict", getattr(kind, "fromisoformat", kind))(value)


modules = {plain(file.stem): f"made.api.{file.parent.name}.{file.stem}" for file in pathlib.Path(made.__file__).parent.glob("api/*/*.py")}
for call in map(json.loads, sys.stdin):
    function = importlib.import_module(modules[plain(call["operation"])]).sync_detailed
    hints = typing.get_type_hints(function)
    names = {plain(name): name for name in hints}
    given = call["path"] | call["query"] | call["header"] | ({"body": call["body"]} if "body" in call else {})
    arguments = {names[plain(name)]: typed(hints[names[plain(name)]], value) for name, value in given.items()}
    if "bytes" in call:
        arguments["body"] = File(io.BytesIO(call["bytes"].encode()))
    # Without `verify_ssl=False`, each client would load the system's certificates.
    with made.Client(sys.argv[1], headers=call["credentials"], raise_on_unexpected_status=True, verify_ssl=False) as client:
        response = function(client=client, **arguments)
    result = {"status": response.status_code, "type": response.headers.get("Content-Type", ""), "text": response.content.decode(), "parsed": response.parsed}
    print(json.dumps(result, default=lambda model: model.to_dict()), flush=True)
