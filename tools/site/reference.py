"""Generates the pages in reference/ from the program that CREMA_BIN names."""

import contextlib
import itertools
import json
import os
import re
import socket
import subprocess
import tempfile
import time
import urllib.request

BINARY = os.environ["CREMA_BIN"]
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("CREMA_")}  # these would be read as settings
DEADLINE_S = 60

API = """# C++ API

The <a href="../api/index.html">API reference</a> is generated from the comments in the public headers of the library and its modules. It has
a search of its own, for the names of types and functions.

- <a href="../api/files.html">Headers</a>: each begins with an overview.
- <a href="../api/namespacecrema.html">Namespace <code>crema</code></a>: functions, concepts and aliases.
- <a href="../api/annotated.html">Classes</a>

[The public interface](../include/README.md) says in which order to read the headers.
"""


def crema(*arguments):
    return subprocess.check_output([BINARY, *arguments], env=ENVIRONMENT, text=True, timeout=DEADLINE_S)


def escaped(text):
    """Plain text as Markdown. Code in backticks stays code."""
    return re.sub(r"(`[^`]*`)|[<*_|\[\\]", lambda found: found[1] or f"&#{ord(found[0])};", text)


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


@contextlib.contextmanager
def running_node():
    """Yields a function that reads a path of a temporary node. The node is a cluster of one, so that it has the metrics of a cluster."""
    def get(path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{http}{path}", timeout=DEADLINE_S) as response:
            return response.read().decode()

    http, peers = free_address(), free_address()
    with tempfile.TemporaryDirectory() as data:
        settings = ["cluster.tls=false", "kafka.listen=127.0.0.1:0", "faults.enabled=true", f"trace.otlp.url=http://{free_address()}",
                    "log.level=error"]
        node = subprocess.Popen([BINARY, "serve", "--data", data, "--listen", http, "--node", "n1", "--cluster-listen", peers, "--join", peers,
                                 *(f"--set={setting}" for setting in settings)], env=ENVIRONMENT, stdout=subprocess.DEVNULL)
        try:
            end = time.monotonic() + DEADLINE_S
            while True:
                try:
                    get("/actuator/health/readiness")
                    break
                except OSError:
                    if node.poll() is not None or time.monotonic() > end:
                        raise SystemExit(f"{BINARY} did not become ready, so the reference cannot be generated.") from None
                    time.sleep(0.1)
            yield get
        finally:
            node.kill()
            node.wait()


def command_sections(*words):
    text = crema(*words, "--help")
    yield f"{'#' * max(2, len(words) + 1)} {' '.join(['crema', *words])}\n\n```text\n{text.strip()}\n```\n"
    if "SUBCOMMAND" in text:
        # The commands may stand under several headings. Options, positionals and examples do not have this form.
        for name in re.findall(r"^  ([a-z][a-z-]*)(?: {2,}\S|$)", text.partition("\nExamples:")[0], re.MULTILINE):
            yield from command_sections(*words, name)


def commands():
    yield "# Commands\n\nThis page is generated from the `--help` of each command.\n"
    yield from command_sections()


def settings():
    yield ("# All settings\n\nThis page is generated from `crema config explain --json`, for the cafeteria. Settings that begin with the name of a "
           "context, such as `payment`, differ in other systems. [Settings](../docs/how-to/configure-a-node.md) explains how to set them.\n")

    def group_of(setting):
        return setting["name"].split(".")[0]

    for group, members in itertools.groupby(sorted(json.loads(crema("config", "explain", "--json")), key=group_of), group_of):
        yield f"## {group}\n"
        for s in members:
            default = s["default"] if isinstance(s["default"], str) else json.dumps(s["default"])
            yield f"### {s['name']} {{#{s['name']}}}\n\n{escaped(s['meaning'])}\n"
            yield f"- Default: {f'`{default}`' if default else 'empty'}\n- Values: {escaped(s['bounds'])}\n- Environment: `{s['environment']}`"
            yield "- It is a [secret](../docs/how-to/configure-a-node.md#secrets).\n" * s["secret"]


def metrics(get):
    yield ("# Metrics\n\nThis page is generated from `GET /actuator/prometheus` of a new node. Some metrics and labels appear only when a feature is "
           "used. [Metrics explained](../docs/reference/metrics.md) has those too, and the meaning of each label.\n")
    text = get("/actuator/prometheus")
    for name, meaning, kind in sorted(re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$", text, re.MULTILINE)):
        series = "".join(re.findall(rf"^{name}(?:_count)?\{{(.*)\}}", text, re.MULTILINE))
        labels = ", ".join(f"`{label}`" for label in dict.fromkeys(re.findall(r'(\w+)="[^"]*"', series)))
        yield f"## {name}\n\n{escaped(meaning)}\n\n- Type: {kind}\n" + (f"- Labels: {labels}\n" if labels else "")


def errors(get):
    yield ("# Errors\n\nThis page is generated from `GET /problems`. Each heading is the `type` of an error response. "
           "[Node errors](../docs/how-to/troubleshoot-a-node.md) covers a node that does not start, or stops.\n")
    for path in get("/problems").split():
        title, _, text = escaped(get(path)).partition("\n")
        yield f"## {path.rpartition('/')[2]}\n\n**{title}**\n{text}\n"


def pages():
    """The Markdown of each page, by its path."""
    with running_node() as get:
        parts = {"api": [API], "commands": commands(), "settings": settings(), "metrics": metrics(get), "errors": errors(get)}
        return {f"reference/{name}.md": "\n".join(page) for name, page in parts.items()}
