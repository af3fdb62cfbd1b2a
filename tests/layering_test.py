#!/usr/bin/python3
"""Checks every #include against the layering in docs/internals/ARCHITECTURE.md ("Layering").

A layer is a top-level folder, or a subfolder with its own rule. RULES lists the project folders and libraries that each layer may include.
A folder without a rule must contain no C++. Run by ctest and `ninja check`; the canaries at the end prove that the check can fail.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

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
SETTINGS = ("actors/settings.hpp", "cluster/settings.hpp", "http/settings.hpp", "http/identity/settings.hpp", "app/outbound/settings.hpp", "app/backup/settings.hpp", "storage/settings.hpp",
            "core/base/telemetry/log.hpp", "core/base/telemetry/trace.hpp", "core/feed/settings.hpp")
STORES = ("storage/kv/lmdb/", "storage/kv/memory/", "storage/kv/faulty/faulty_store")
READ_LMDB_FILES = ("storage/kv/lmdb/", "storage/node_store.", "storage/maintenance/page_damage.", "storage/maintenance/repair_copy.cpp", "storage/backup/backup_copy.cpp")
CORE = ("core/declaration", "core/encoding", "core/import", "core/messages", "core/ports", "core/queries", "core/reports", "core/values", "core/base/text", "core/base/process/sender_id.hpp", "core/base/telemetry/background_job.hpp", "core/base/telemetry/trace_context.hpp")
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
                 "xxHash": lambda path: path in ("core/import/line_id.cpp", "core/messages/idempotency.cpp", "core/queries/group_table.cpp"),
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
    "cluster": Rule([*CORE, "core/base", "storage", "actors", "cluster"], ["CAF", "OpenSSL", "nlohmann/json", "xxHash"],
                    only={"Boost": lambda path: path.startswith("cluster/transport/")}, not_folders=STORES),
    "http": Rule([*CORE, "core/base", "core/feed", "http"], ["Boost", "nlohmann/json", "xxHash"],
                 only={"OpenSSL": lambda path: path == "http/connection/transport.cpp", "zlib": lambda path: path == "http/message/representation.cpp", "Zstandard": lambda path: path == "http/message/representation.cpp"}),
    "app/drill": Rule(["app/drill", "app/outbound", "core/base/process"], ["nlohmann/json"], beside=True),
    "app/backup": Rule([*CORE, "actors/execution/clock.hpp", "app/backup", "app/outbound", "core/base", "storage"], ["Boost", "nlohmann/json", "OpenSSL"]),
    "app/launch": Rule([*CORE, "app/cli", "app/launch", "app/outbound", "config", "core/base/process", "storage/kv/directory"], headers=["cluster/transport/development_certificates.hpp"]),
    "app/new": Rule(["app/new"], posix=False, beside=True),
    "app/client": Rule([*CORE, "app/client", "core/base", "core/feed", "http"], ["nlohmann/json"]),
    "app/serve": Rule([*CORE, "app/cli", "app/client", "app/serve", "app/commands", "app/launch", "app/module", "app/outbound", "core/base", "config", "core/feed", "http", "storage"], ["nlohmann/json"]),
    # The commands that app/serve runs. They assemble the components, and use no library directly.
    "app/commands": Rule([*CORE, "actors", "app/backup", "app/cli", "app/commands", "app/module", "app/outbound", "core/base", "cluster", "config", "core/feed", "http", "storage"]),
    "app/outbound": Rule([*CORE, "core/base/process/backoff.hpp", "core/base/telemetry", "app/outbound"], ["libcurl", "nlohmann/json"], only={"OpenSSL": lambda path: path == "app/outbound/client.cpp"}),
    "app/module": Rule([*CORE, "app/module", "config"]),
    # Assembles nodes for tests, as app/ does. It depends on no system, no module and no test framework.
    "testkit": Rule([*CORE, "actors", "app/client", "core/base", "cluster", "config", "core/feed", "http", "storage", "testkit"], ["CAF", "Boost", "nlohmann/json", "xxHash"]),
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
WITH_UNCHECKED_LOCKS = ("cluster/host/reads/shared_state.", "storage/kv/lmdb/lmdb_store.cpp")
WORDS_OF_A_TRADE = re.compile(r"[Ss]hop|[Pp]hone")

# The order of folders and files within a layer, lowest first. Each may include itself and earlier entries. An unlisted file ranks above all
# of them.
ROOMS = {
    "storage": ["store", "settings", "write_set", "kv", "layout", "filtered", "journal", "states", "tables", "queries", "erasure", "maintenance", "backup"],
    "actors": ["settings", "execution", "journal", "faults", "dispatch", "network", "reference", "invariants", "transactions", "messaging", "calls", "entity", "import", "background",
               "supervision", "reports"],
    "http": ["identity", "page_file", "settings", "message", "extension", "access", "resources", "openapi", "handlers", "connection", "server"],
}
# recovery/ keeps one subject together, and so spans three layers. Each of its parts has the rules and the rank of a folder of one layer.
PARTS_OF_RECOVERY = {
    "recovery/tables/": "storage/tables/",
    "recovery/restore/restore_cut": "storage/maintenance/restore_cut",
    "recovery/restore/": "storage/backup/",
    "recovery/protocol/open_item_guard": "actors/dispatch/open_item_guard",
    "recovery/protocol/partner_shards": "actors/network/partner_shards",
    "recovery/protocol/": "actors/messaging/",
    "recovery/commands/": "app/commands/",
}


def in_its_layer(path):
    return next((place + path.removeprefix(part) for part, place in PARTS_OF_RECOVERY.items() if path.startswith(part)), path)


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


def height(path):
    """The rank of a file within its layer."""
    folder, room = path.split("/")[:2]
    rooms = ROOMS[folder]
    room = room.split(".")[0].replace("node_store", "maintenance")  # it checks pages as it opens a store, and maintenance opens stores
    return rooms.index(room) if room in rooms else len(rooms)


def judge_quoted(path, rule, name):
    if rule.beside and "/" not in name:
        return None
    if name == MUTEX_HEADER and ENGINE.match(path) and not path.startswith("include/"):
        return None
    if not name.startswith(rule.folders):
        return f"only {', '.join(rule.folders) or '<crema/…>'} may be included here"
    if name.startswith(rule.not_folders) and rule.not_folders:
        return "only app/ may choose it"
    if (layer := path.split("/")[0]) in ROOMS and name.startswith(f"{layer}/") and height(name) > height(path):
        return f"it stands higher in {layer}/"
    if path.startswith("storage/") and name.startswith("storage/kv/lmdb/") and not path.startswith(READ_LMDB_FILES):
        return "LMDB stays behind the port"
    return None


def violations(root):
    found = []
    for source in sorted(root.rglob("*")):
        if source.suffix not in (".cpp", ".hpp", ".h") or not source.is_file():
            continue
        path = source.relative_to(root).as_posix()
        folder = path.split("/")[0]
        if "/" not in path or folder in FREE or folder == "build" or folder.startswith(".") or path in PROGRAM or re.match(r"(behaviors|examples|modules)/\w+/(tests|build)/", path):
            continue
        layer = next((name for name in map(str, pathlib.PurePosixPath(in_its_layer(path)).parents) if name in RULES), None)
        if layer is None:
            found.append(f"{path}: the folder has no rule in tests/layering_test.py")
            continue
        text = source.read_text(encoding="utf-8")
        for match in INCLUDE.finditer(text):
            judge = judge_quoted if match[1] == '"' else judge_angle
            why = judge(in_its_layer(path), RULES[layer], in_its_layer(match[2]))
            if why:
                line = text.count("\n", 0, match.start(2)) + 1
                found.append(f"{path}:{line}: includes {match[2]}: {why}")
        if folder not in ("examples", "include") and not path.startswith((MUTEX_HEADER, *WITH_UNCHECKED_LOCKS)) and (lock := UNCHECKED_LOCK.search(text)):
            found.append(f"{path}: the thread safety analysis cannot check {lock[0]}; use {MUTEX_HEADER}")
    return found


class Layering(unittest.TestCase):
    def test_every_include_and_lock_is_allowed(self):
        found = violations(ROOT)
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
            ("recovery/tables/epoch_history.cpp", '"recovery/protocol/shard_recovery.hpp"'),
            ("storage/kv/memory/store.cpp", "<lmdb.h>"),
            ("storage/kv/lmdb/store.cpp", "<caf/all.hpp>"),
            ("storage/kv/memory/store.cpp", '"storage/kv/lmdb/store.hpp"'),
            ("storage/store.hpp", '"storage/kv/lmdb/store.hpp"'),
            ("storage/kv/lmdb/store.cpp", '"storage/layout/layout.hpp"'),
            ("storage/kv/log/segment.cpp", "<crema/record.hpp>"),
            ("storage/store.hpp", '"behaviors/cafeteria/order.hpp"'),
            ("actors/shard.cpp", '"storage/kv/lmdb/store.hpp"'),
            ("actors/shard.cpp", "<boost/asio.hpp>"),
            ("actors/dispatch/delivery.hpp", '"actors/entity/entity.hpp"'),
            ("actors/supervision/supervisor.cpp", '"actors/shard.hpp"'),
            ("http/message/message.cpp", '"http/handlers/router.hpp"'),
            ("http/settings.hpp", '"http/message/message.hpp"'),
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
