#!/usr/bin/python3
"""Checks every #include against the layering in docs/internals/ARCHITECTURE.md ("Layering").

A layer is a top-level folder, or a subfolder with its own rule. RULES lists the project folders and libraries that each layer may include.
A folder without a rule must contain no C++. No folder, at any depth, may be part of a cycle of includes.
Run by ctest and `ninja check`; the canaries at the end prove that the check can fail.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import networkx

ROOT = pathlib.Path(__file__).resolve().parent.parent
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)

# Libraries, by the prefix of the path between < and >.
LIBRARIES = {
    "caf/": "CAF",
    "cxxabi.h": "the C++ ABI",
    "lmdb.h": "LMDB",
    "boost/unordered/": "hash tables",
    "boost/": "Boost",
    "spdlog/": "spdlog",
    "fmt/": "fmt",
    "prometheus/": "prometheus-cpp",
    "CLI/": "CLI11",
    "nlohmann/": "nlohmann/json",
    "xxhash.h": "xxHash",
    "zstd.h": "Zstandard",
    "zlib.h": "zlib",
    "openssl/": "OpenSSL",
    "curl/": "libcurl",
    "cctz/": "cctz",
    "unicode/utf8.h": "ICU",
    "phonenumbers/": "libphonenumber",
    "cjose/": "cjose",
    "catch2/": "Catch2",
    "sanitizer/": "the sanitizers",
    "systemd/": "libsystemd",
    "jemalloc/": "jemalloc",
    "absl/debugging/": "Abseil",
    "postgresql/": "libpq",
    "grpcpp/": "gRPC",
}
SYSTEM_FOLDERS = ("sys/", "netinet/", "arpa/", "net/", "linux/")
SETTINGS = ("actors/settings.hpp", "cluster/settings.hpp", "http/settings.hpp", "http/identity/settings.hpp", "storage/settings.hpp",
            "core/base/telemetry/log.hpp", "core/base/telemetry/trace.hpp", "core/feed/settings.hpp")
STORES = ("storage/kv/lmdb/", "storage/kv/memory/", "storage/kv/faulty/faulty_store")
READ_LMDB_FILES = ("storage/kv/lmdb/", "storage/node_store.", "storage/integrity/page_damage.", "storage/maintenance/repair_copy.cpp")
CORE = ("core/declaration", "core/encoding", "core/import", "core/messages", "core/operations", "core/ports", "core/queries", "core/reads", "core/reports", "core/values", "core/base/text", "core/base/process/sender_id.hpp", "core/base/telemetry/background_job.hpp", "core/base/telemetry/trace_context.hpp")
MUTEX_HEADER = "core/base/process/mutex.hpp"  # for any layer of the engine


class Rule:
    def __init__(self, folders, libraries=(), only=None, not_folders=(), posix=True, headers=(), public=True, beside=False):
        # Headers of other folders that may be included, though the rest of their folder may not.
        self.folders = tuple(name if "." in name else f"{name}/" for name in folders) + tuple(headers)
        self.libraries = frozenset(libraries)
        # A library that only some files of the layer may include: name → predicate on the file's path.
        self.only = only or {}
        self.not_folders = tuple(not_folders)
        self.posix = posix
        self.public = public  # may include <crema/…>
        self.beside = beside  # may include files in the same folder by name


def module(name, folders=(), *rest, **more):
    """No module includes another one."""
    return {f"modules/{name}": Rule([f"modules/{name}", "app/module/node_module.hpp", *folders], *rest, **more)}


RULES = {
    # These two are written as an adopter would write a provider: against the public headers.
    **module("payments", [], ["nlohmann/json"], posix=False),
    **module("kakaotalk", [], ["nlohmann/json"], posix=False),
    **module("devices", [*CORE, "core/base", "config", "http"]),
    **module("guests", ["config", "http"]),
    **module("kafka", [*CORE, "core/base", "config", "core/feed", "http"], ["nlohmann/json"], only={"Boost": lambda path: path == "modules/kafka/listener.cpp"}),
    **module("notifications", [*CORE, "app/outbound", "core/base", "config"], ["OpenSSL"]),
    **module("otlp", [*CORE, "app/outbound", "core/base", "config"], ["nlohmann/json"]),
    **module("phone_numbers", ["config"], ["libphonenumber"]),
    **module("postgresql", [*CORE, MUTEX_HEADER, "config"], ["nlohmann/json", "libpq"]),
    "include": Rule([], posix=False, only={"CAF": lambda path: path == "include/crema/caf.hpp"}),
    # A system may use only the public headers and its own files, like a system in another repository.
    "behaviors": Rule([], posix=False, beside=True),
    "examples": Rule([], posix=False, beside=True, only={"CAF": lambda path: path.startswith("examples/scanner/")}),
    "examples/polyglot": Rule(["behaviors/cafeteria"], ["gRPC"], posix=False, beside=True),
    "core/base/text": Rule(["core/base/text"], posix=False, public=False, only={"ICU": lambda path: path.endswith(".cpp")}),
    "core/base/calendar": Rule(["core/base/calendar"], ["cctz"], posix=False, public=False),
    "core/base/process": Rule(["core/base/process"], ["Abseil", "jemalloc", "libsystemd"], public=False),
    "core/base/tls": Rule(["core/base/process", "core/base/telemetry", "core/base/tls"], ["Boost", "OpenSSL"], public=False),
    "core/base/telemetry": Rule(["core/base/text", "core/base/telemetry"], public=False,
                           only={"spdlog": lambda path: path == "core/base/telemetry/log_spdlog.hpp", "prometheus-cpp": lambda path: path.endswith(".cpp")}),
    "core": Rule(CORE, ["nlohmann/json"], posix=False, only={"the C++ ABI": lambda path: path == "core/values/cpp_name.hpp", "OpenSSL": lambda path: path == "core/messages/signature.cpp",
                 "libcurl": lambda path: path == "core/messages/url.cpp", "Boost": lambda path: path == "core/encoding/parsed_json.cpp",
                 "xxHash": lambda path: path in ("core/import/line_id.cpp", "core/ports/idempotency.cpp", "core/queries/group_table.cpp"),
                 "hash tables": lambda path: path == "core/queries/group_table.hpp", "cctz": lambda path: path in ("core/values/calendar.cpp", "core/encoding/json.cpp")}),
    "storage": Rule([*CORE, "core/base/process", "storage"], ["xxHash", "Zstandard", "hash tables"]),
    "storage/kv": Rule(["core/base/text", "core/base/process", "core/encoding/wire.hpp", "storage/settings.hpp", "storage/store.hpp", "storage/write_set.hpp", "storage/kv"], ["xxHash", "hash tables"],
                       public=False, only={"LMDB": lambda path: path.startswith("storage/kv/lmdb/")}),
    "http/identity": Rule([*CORE, "http/identity", "core/base/process", "storage/kv/directory"], ["cjose", "nlohmann/json", "OpenSSL"]),
    "core/feed": Rule([*CORE, "core/base/process", "core/base/telemetry", "core/feed"], ["nlohmann/json"]),
    # Each component's settings struct is filled where the settings are declared.
    "config": Rule([*CORE, "core/base/calendar", "config"], ["nlohmann/json"], only={"cctz": lambda path: path == "config/text_formats.cpp"}, headers=SETTINGS),
    "app/cli": Rule([*CORE, "config", "app/import", "app/outbound", "app/cli", "app/module/module_command.hpp"], ["nlohmann/json", "CLI11"]),
    "app/import": Rule([*CORE, "app/import"]),
    # Pure state machines: no CAF, no clock, no mutex and no store.
    "kernel": Rule(["kernel", "core/base/process/assertion.hpp", "core/encoding/codec.hpp", "core/queries/search_range.hpp", "storage/layout/record.hpp"], ["hash tables"], posix=False),
    # Ports only: the composition root chooses the store.
    "actors": Rule([*CORE, "core/base/calendar", "core/base/process", "storage", "core/base/telemetry", "actors", "kernel"], ["CAF", "nlohmann/json", "xxHash", "hash tables"], not_folders=STORES),
    # A restore copies the files of LMDB.
    "recovery": Rule([*CORE, "core/base/process", "core/base/telemetry", "storage", "actors", "kernel", "recovery"], ["CAF", "xxHash", "hash tables"]),
    "cluster": Rule([*CORE, "core/base", "storage", "actors", "recovery/protocol/shard_recovery.hpp", "cluster"], ["CAF", "OpenSSL", "nlohmann/json", "xxHash"],
                    only={"Boost": lambda path: path.startswith("cluster/transport/")}, not_folders=STORES),
    "http": Rule([*CORE, "core/base", "core/feed", "http"], ["Boost", "nlohmann/json", "xxHash"],
                 only={"OpenSSL": lambda path: path == "http/connection/transport.cpp", "zlib": lambda path: path == "http/message/representation.cpp", "Zstandard": lambda path: path == "http/message/representation.cpp"}),
    "app/drill": Rule(["app/drill", "app/outbound", "core/base/process"], ["nlohmann/json"], beside=True),
    "app/backup": Rule([*CORE, "actors/execution/clock.hpp", "app/backup", "app/outbound", "config/backup_settings.hpp", "core/base", "storage"], ["Boost", "nlohmann/json", "OpenSSL"]),
    "app/launch": Rule([*CORE, "app/cli", "app/launch", "app/outbound", "config", "core/base/process", "storage/kv/directory"], headers=["cluster/transport/development_certificates.hpp"]),
    "app/new": Rule(["app/new"], posix=False, beside=True),
    "app/client": Rule([*CORE, "app/client", "core/base", "core/feed", "http"], ["nlohmann/json"]),
    "app/serve": Rule([*CORE, "app/cli", "app/client", "app/serve", "app/commands", "app/launch", "app/module", "app/outbound", "core/base", "config", "core/feed", "http", "storage"], ["nlohmann/json"]),
    # The commands that app/serve runs. They assemble the components, and use no library directly.
    "app/commands": Rule([*CORE, "actors", "app/backup", "app/cli", "app/commands", "app/module", "app/outbound", "core/base", "cluster", "config", "core/feed", "http", "recovery", "storage"]),
    "app/outbound": Rule([*CORE, "config/endpoint_settings.hpp", "core/base/process/backoff.hpp", "core/base/telemetry", "app/outbound"], ["libcurl", "nlohmann/json"], only={"OpenSSL": lambda path: path == "app/outbound/client.cpp"}),
    "app/module": Rule([*CORE, "app/module", "config"]),
    # Assembles nodes for tests, as app/ does. It depends on no system, no module and no test framework.
    "testkit": Rule([*CORE, "actors", "app/client", "core/base", "cluster", "config", "core/feed", "http", "recovery", "storage", "testkit"], ["CAF", "Boost", "nlohmann/json", "xxHash"]),
    # A test of pure rules links no node.
    "testkit/rules": Rule([*CORE, "testkit/rules"], posix=False),
    "modules/payments/testing": Rule([*CORE, "modules/payments"], ["nlohmann/json"], posix=False),
    # The fake providers share no code with the adapters that they test, and the sandbox runs them without the rest of the kit.
    "modules/payments/testing/providers": Rule([*CORE, "modules/payments/testing/providers"], ["nlohmann/json"], posix=False),
    "tools/sandbox": Rule(["app/outbound", "modules/payments/testing/providers", "testkit/rng.hpp", "tools/sandbox"], ["Boost", "CLI11", "nlohmann/json"]),
}
FREE = ("tests", "bench")
PROGRAM = ("app/main.cpp", "app/cafeteria_main.cpp", "app/systems.hpp")  # the programs, which name their systems

ENGINE = re.compile(r"(actors|app(?!/drill/)|cluster|config|core|http|include|kernel|recovery|storage|testkit|web)/")
MODULE_HEADERS = {"/".join(path.relative_to(ROOT).parts[3:]) for path in ROOT.glob("modules/*/include/**/*.hpp")}
UNCHECKED_LOCK = re.compile(r"\bstd::(\w*mutex|lock_guard|(scoped|unique|shared)_lock)\b")
# Snapshots and transactions own these locks, and the thread safety analysis follows a lock only within a function.
WITH_UNCHECKED_LOCKS = ("cluster/host/state/shared_state.", "storage/kv/lmdb/lmdb_store.cpp")
WORDS_OF_A_TRADE = re.compile(r"[Ss]hop|[Pp]hone")


def library_of(name):
    return next((library for prefix, library in LIBRARIES.items() if name.startswith(prefix)), None)


def judge_angle(path, rule, name):
    if name in MODULE_HEADERS and ENGINE.match(path):
        return "the engine includes no module"
    if name.startswith("crema/"):
        return None if rule.public else "the public headers stand above this layer"
    library = library_of(name)
    if library == "the sanitizers":  # any layer may use sanitizer annotations
        return None
    if library is None:
        if "/" in name and not name.startswith(SYSTEM_FOLDERS):
            return "a library that tests/layering_test.py does not know"
        if not rule.posix and (name.endswith(".h") or "/" in name):
            return "no header of the operating system belongs here"
        return None
    if library in rule.only:
        return None if rule.only[library](path) else f"{library} is not for this file"
    return None if library in rule.libraries else f"{library} is not for this layer"


def judge_quoted(path, rule, name):
    if rule.beside and "/" not in name:
        return None
    if name == MUTEX_HEADER and ENGINE.match(path) and not path.startswith("include/"):
        return None
    if not name.startswith(rule.folders):
        return f"only {', '.join(rule.folders) or '<crema/…>'} may be included here"
    if name.startswith(rule.not_folders) and rule.not_folders:
        return "only app/ may choose it"
    if path.startswith("storage/") and name.startswith("storage/kv/lmdb/") and not path.startswith(READ_LMDB_FILES):
        return "LMDB stays behind the port"
    return None


def sources(root):
    """Yields the path and the text of each C++ file that the rules apply to."""
    for source in sorted(root.rglob("*")):
        if source.suffix not in (".cpp", ".hpp", ".h") or not source.is_file():
            continue
        path = source.relative_to(root).as_posix()
        folder = path.split("/")[0]
        if "/" not in path or folder in FREE or folder == "build" or folder.startswith(".") or path in PROGRAM or re.match(r"(behaviors|examples|modules)/\w+/(tests|build)/", path):
            continue
        yield path, source.read_text(encoding="utf-8")


def neighbors(path, included):
    """The two entries of one folder that an include connects. An entry is a subfolder ("a/b/"), or a source with its header ("a/b")."""
    ends = [re.findall(r"[^/]+/?", re.sub(r"\.\w+$", "", name)) for name in (path, included)]
    shared = len(os.path.commonprefix(ends))
    return ["".join(parts[:shared + 1]) for parts in ends]


def cycles(root):
    """For each folder that is part of a cycle, the includes that form a shortest one."""
    texts, includes = dict(sources(root)), networkx.DiGraph()
    for path, text in texts.items():
        for bracket, name in INCLUDE.findall(text):
            included = name if bracket == '"' else f"include/{name}"
            if included in texts and len(set(ends := neighbors(path, included))) == 2:
                includes.add_edge(*ends, text=f"{path} includes {included}")
    found = []
    for tangle in networkx.strongly_connected_components(includes):
        for folder in sorted(entry for entry in tangle if entry.endswith("/") and len(tangle) > 1):
            way = min((networkx.shortest_path(includes, after, folder) for after in includes[folder] if after in tangle), key=len)
            found.append(f"{folder}: " + "; ".join(includes.edges[step]["text"] for step in zip([folder, *way], way)))
    return found


def violations(root):
    found = []
    for path, text in sources(root):
        layer = next((name for name in map(str, pathlib.PurePosixPath(path).parents) if name in RULES), None)
        if layer is None:
            found.append(f"{path}: the folder has no rule in tests/layering_test.py")
            continue
        for match in INCLUDE.finditer(text):
            judge = judge_quoted if match[1] == '"' else judge_angle
            why = judge(path, RULES[layer], match[2])
            if why:
                line = text.count("\n", 0, match.start(2)) + 1
                found.append(f"{path}:{line}: includes {match[2]}: {why}")
        if not path.startswith(("examples/", "include/", MUTEX_HEADER, *WITH_UNCHECKED_LOCKS)) and (lock := UNCHECKED_LOCK.search(text)):
            found.append(f"{path}: the thread safety analysis cannot check {lock[0]}; use {MUTEX_HEADER}")
    return found


class Layering(unittest.TestCase):
    def test_every_include_and_lock_is_allowed(self):
        found = violations(ROOT)
        self.assertFalse(found, "\n" + "\n".join(found))

    def test_no_folder_is_part_of_a_cycle(self):
        found = cycles(ROOT)
        self.assertFalse(found, "\n" + "\n".join(found))

    def test_pages_import_the_kit_by_its_name(self):
        pages = [*ROOT.glob("behaviors/*/pages/*.ts*"), *ROOT.glob("examples/*/pages/*.ts*")]
        self.assertTrue(pages)
        self.assertEqual([page for page in pages if '"../' in page.read_text(encoding="utf-8")], [])

    def test_the_engine_knows_no_trade(self):
        tracked = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines()
        found = {name for name in tracked if WORDS_OF_A_TRADE.search(name + (ROOT / name).read_text(errors="ignore"))}
        self.assertIn("modules/phone_numbers/module.cpp", found)
        self.assertEqual(sorted(filter(ENGINE.match, found)), [])

    def test_there_is_something_to_look_at(self):
        self.assertTrue((ROOT / "include" / "crema" / "record.hpp").is_file())


class Canaries(unittest.TestCase):
    """Each case checks a synthetic tree with one include."""

    def found(self, path, include):
        with tempfile.TemporaryDirectory() as root:
            file = pathlib.Path(root, path)
            file.parent.mkdir(parents=True)
            file.write_text(f"#pragma once\n\n  #  include {include}  // why\n", encoding="utf-8")
            return violations(pathlib.Path(root))

    def test_forbidden_includes_are_found(self):
        for path, include in [
            ("behaviors/cafeteria/order.hpp", "<caf/all.hpp>"),
            ("behaviors/cafeteria/order.hpp", "<unistd.h>"),
            ("behaviors/cafeteria/order.hpp", '"storage/store.hpp"'),
            ("behaviors/cafeteria/order.hpp", '"behaviors/hotel/room.hpp"'),
            ("core/encoding/json.cpp", '"behaviors/cafeteria/order.hpp"'),
            ("behaviors/cafeteria/order.hpp", '"core/encoding/json.hpp"'),
            ("behaviors/cafeteria/order.hpp", "<nlohmann/json.hpp>"),
            ("examples/cafe/src/order.cpp", '"modules/payments/checkout.hpp"'),
            ("modules/payments/stripe.cpp", '"core/encoding/json.hpp"'),
            ("include/crema/record.hpp", '"core/encoding/codec.hpp"'),
            ("include/crema/record.hpp", "<boost/asio.hpp>"),
            ("core/base/telemetry/log.cpp", "<crema/record.hpp>"),
            ("core/base/tls/certificates.cpp", '"storage/store.hpp"'),
            ("app/commands/served_system.cpp", '"behaviors/cafeteria/cafeteria.hpp"'),
            ("http/server.cpp", '"modules/kafka/listener.hpp"'),
            ("http/server.cpp", "<crema/guests.hpp>"),
            ("app/serve/serve.cpp", '"modules/otlp/exporter.hpp"'),
            ("modules/guests/module.cpp", '"modules/devices/device.hpp"'),
            ("testkit/virtual_node.hpp", "<catch2/catch.hpp>"),
            ("testkit/sim/simulated_clients.cpp", '"tests/support/hand_clock.hpp"'),
            ("testkit/simulation.cpp", "<crema/payments/testing.hpp>"),
            ("config/settings.hpp", '"storage/node_store.hpp"'),
            ("testkit/rules/expect.cpp", '"actors/shard.hpp"'),
            ("modules/payments/testing/providers/stripe_account.cpp", '"modules/payments/limits.hpp"'),
            ("tools/sandbox/sandbox.cpp", '"modules/payments/testing/fake_provider.hpp"'),
            ("actors/shard.cpp", '"testkit/rng.hpp"'),
            ("storage/tables/epoch_history.cpp", '"recovery/protocol/shard_recovery.hpp"'),
            ("storage/kv/memory/store.cpp", "<lmdb.h>"),
            ("storage/kv/lmdb/store.cpp", "<caf/all.hpp>"),
            ("storage/kv/memory/store.cpp", '"storage/kv/lmdb/store.hpp"'),
            ("storage/store.hpp", '"storage/kv/lmdb/store.hpp"'),
            ("storage/kv/lmdb/store.cpp", '"storage/layout/layout.hpp"'),
            ("storage/kv/log/segment.cpp", "<crema/record.hpp>"),
            ("storage/store.hpp", '"behaviors/cafeteria/order.hpp"'),
            ("actors/shard.cpp", '"storage/kv/lmdb/store.hpp"'),
            ("actors/shard.cpp", "<boost/asio.hpp>"),
            ("actors/shard.cpp", '"recovery/protocol/shard_recovery.hpp"'),
            ("actors/shard.cpp", '"http/server.hpp"'),
            ("actors/shard.cpp", '"behaviors/cafeteria/order.hpp"'),
            ("cluster/consensus.cpp", "<boost/asio.hpp>"),
            ("http/connection/session.cpp", "<caf/actor.hpp>"),
            ("http/connection/session.cpp", '"storage/store.hpp"'),
            ("http/connection/session.cpp", "<openssl/ssl.h>"),
            ("http/connection/session.cpp", '"actors/shard.hpp"'),
            ("core/base/telemetry/log.hpp", "<spdlog/spdlog.h>"),
            ("core/base/telemetry/metrics.hpp", "<prometheus/counter.h>"),
            ("core/base/telemetry/log.cpp", "<boost/asio.hpp>"),
            ("config/registry.cpp", '"actors/shard.hpp"'),
            ("app/commands/served_system.cpp", "<caf/actor.hpp>"),
            ("config/registry.cpp", "<CLI/CLI.hpp>"),
            ("app/cli/cli.cpp", '"actors/shard.hpp"'),
            ("app/cli/cli.cpp", '"storage/store.hpp"'),
            ("app/cli/cli.cpp", "<unheard/of.hpp>"),
            ("app/cli/cli.cpp", "<curl/curl.h>"),
            ("http/connection/session.cpp", "<curl/curl.h>"),
            ("http/connection/session.cpp", '"app/outbound/client.hpp"'),
            ("app/outbound/client.cpp", '"http/connection/session.hpp"'),
            ("modules/otlp/exporter.cpp", "<openssl/ssl.h>"),
            ("app/cli/cli.cpp", '"cli.hpp"'),
            ("gadgets/one.cpp", "<vector>"),
        ]:
            with self.subTest(path=path, include=include):
                self.assertEqual(len(self.found(path, include)), 1)

    def cycles_of(self, includes):
        with tempfile.TemporaryDirectory() as root:
            for path, included in includes.items():
                pathlib.Path(root, path).parent.mkdir(parents=True, exist_ok=True)
                pathlib.Path(root, path).write_text(f'#include "{included}"\n', encoding="utf-8")
            return cycles(pathlib.Path(root))

    def test_a_cycle_of_folders_is_found_although_no_file_is_part_of_one(self):
        includes = {"a/b/x/one.cpp": "a/b/y/deep/two.hpp", "a/b/y/deep/two.hpp": "", "a/b/y/three.cpp": "a/b/x/four.hpp", "a/b/x/four.hpp": ""}
        self.assertEqual(self.cycles_of(includes)[0], "a/b/x/: a/b/x/one.cpp includes a/b/y/deep/two.hpp; a/b/y/three.cpp includes a/b/x/four.hpp")

    def test_a_cycle_of_a_folder_and_a_file_beside_it_is_found(self):
        includes = {"a/top.cpp": "a/x/one.hpp", "a/x/one.hpp": "a/base.hpp", "a/base.hpp": "", "a/top.hpp": ""}
        self.assertEqual(self.cycles_of(includes), [])
        self.assertEqual(len(self.cycles_of({**includes, "a/x/one.cpp": "a/top.hpp"})), 1)

    def test_a_violation_names_file_line_and_include(self):
        self.assertIn("http/connection/session.cpp:3: includes caf/actor.hpp", self.found("http/connection/session.cpp", "<caf/actor.hpp>")[0])

    def test_a_standard_mutex_is_found(self):
        self.assertIn("cannot check std::shared_mutex", self.found("actors/shard.cpp", "<shared_mutex>\nstd::shared_mutex m;")[0])

    def test_allowed_includes_are_not(self):
        for path, include in [
            ("behaviors/cafeteria/order.hpp", "<crema/decider.hpp>"),
            ("core/encoding/json.hpp", "<nlohmann/json_fwd.hpp>"),
            ("behaviors/cafeteria/order.cpp", '"order.hpp"'),
            ("storage/kv/lmdb/store.cpp", "<lmdb.h>"),
            ("storage/kv/lmdb/store.cpp", "<sys/statvfs.h>"),
            ("actors/shard.cpp", '"storage/store.hpp"'),
            ("actors/shard.cpp", "<caf/all.hpp>"),
            ("actors/shard.cpp", '"actors/supervision/supervisor.hpp"'),
            ("http/handlers/router.cpp", '"http/message/message.hpp"'),
            ("http/connection/session.cpp", "<boost/beast.hpp>"),
            ("cluster/transport/connection.cpp", "<boost/asio.hpp>"),
            ("app/outbound/client.cpp", "<openssl/ssl.h>"),
            ("app/outbound/client.cpp", "<curl/curl.h>"),
            ("app/cli/remote.cpp", '"app/outbound/client.hpp"'),
            ("core/base/telemetry/log_spdlog.hpp", "<spdlog/async.h>"),
            ("app/cli/cli.cpp", "<CLI/CLI.hpp>"),
            ("config/settings.hpp", '"actors/settings.hpp"'),
            ("app/commands/served_system.cpp", '"actors/shard.hpp"'),
            ("bench/bare.cpp", "<boost/beast.hpp>"),
            ("tests/actors/node_test.cpp", '"storage/kv/memory/store.hpp"'),
        ]:
            with self.subTest(path=path, include=include):
                self.assertEqual(self.found(path, include), [])


if __name__ == "__main__":
    sys.exit(unittest.main())
