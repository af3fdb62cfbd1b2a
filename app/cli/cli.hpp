// The command line of every Crema program. It parses the arguments, loads the settings, and talks to a running node over HTTP. Commands
// that need actors or storage (serve, launch, verify, restore, recover) run through callbacks, which app/serve/serve.cpp supplies. run() is
// called on the main thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include <crema/serve.hpp>
#include "app/module/module_command.hpp"
#include "config/registry.hpp"

namespace crema::cli {

/// Exit codes of the process.
enum exit_code : int { ok = 0, failed = 1, usage = 2 };

struct serve_options {
  /// The system to serve. If it is empty, all systems are served, each under its own path prefix.
  std::string system;
  config::values settings;
  /// Loads the settings again from the same sources. Throws config::config_error.
  std::function<config::values()> reload_settings;
  config::sources sources{};
};

struct launch_options {
  std::string system{};
  /// The settings as the user gave them. The launcher does not check whether they are consistent with each other, because only the nodes
  /// can check that.
  config::values settings{};
  std::uint32_t nodes = 0;  ///< the size of the cluster; 0 means that the system runs as microservices
  std::string only{};       ///< the only node to start; empty means all nodes
  bool restarts = true;
  bool dry_run = false;
  std::vector<std::string> invocation{};     ///< the command line as the user typed it, including the program
  std::vector<std::string> serve_command{};  ///< the command that starts one node with the same settings
};

struct verify_options {
  std::string system;
  config::values settings;  ///< data.directory is the directory to verify
  bool rebuild_views = false;
  bool json = false;
};

struct restore_options {
  std::string system;       ///< the system to restore; empty means the system that wrote the backup
  config::values settings;  ///< data.directory is the destination
  std::filesystem::path backup;
  /// The offset of the last event to keep. At most one of `to_sequence` and `to_time` is set.
  std::optional<std::uint64_t> to_sequence;
  std::optional<timestamp> to_time;
  bool dry_run = false;  ///< only report what would be restored, and write nothing
  /// An optional file of erasures to repeat, in addition to the erasures that the backup lists.
  std::filesystem::path erasures;
  /// The new number of shards (per microservice, if the system is split). 0 keeps the current number.
  std::uint32_t shards = 0;
  /// The new division into microservices: groups of contexts, "each" (one microservice per context) or "none". An empty list keeps the
  /// current division.
  std::vector<std::string> microservices = {};
  bool replay = false;  ///< replay the journal even if the data files could be copied
};

struct recover_options {
  config::values settings;  ///< data.directory is the directory of the node to recover
  /// The backup to recover from. If it is empty, backup.url is used, or else the backup location that is recorded in the data directory.
  std::string from;
  /// The shards to recover: shard numbers, names of microservices, or "coordination". An empty list means the shards in the directory.
  std::vector<std::string> shards;
  bool yes = false;  ///< if false, only report what would be done, and write nothing
  /// Return to the history (timeline) that an earlier recovery abandoned. The events that were recorded since that recovery are lost.
  bool earlier_timeline = false;
};

struct token_options {
  std::filesystem::path directory;
  std::vector<std::string> roles;
  std::vector<std::pair<std::string, std::string>> claims;
  std::int64_t hours = 0;
};

struct key_options {
  std::filesystem::path file;
  std::string name;
  std::vector<std::string> roles;
  std::vector<std::pair<std::string, std::string>> claims;
  /// The common name of the machine's client certificate. If it is empty, the machine gets an API key instead.
  std::string certificate;
  std::int64_t days = 0;  ///< how long the key or certificate is accepted; 0 means forever
};

/// What the program supplies to the command line: its systems, and the callbacks that execute commands. Each callback that returns an int
/// returns the exit code.
struct actions {
  std::vector<std::string> systems;  ///< the names of the systems; the first is the default
  std::function<std::vector<system_declaration>()> declarations;
  /// All settings of a node that serves `system`; "" means all systems.
  std::function<config::registry(const std::string& system)> settings;
  std::function<int(const serve_options&)> serve;
  std::function<int(const verify_options&)> verify;
  std::function<int(const restore_options&)> restore, check_upgrade;
  std::function<int(const std::filesystem::path& directory, const std::vector<std::string>& names)> make_certificates;
  std::function<int(const token_options&)> make_token;
  std::function<int(const key_options&)> make_key;
  /// Checks the audit log in `file` for tampering. `noted` is a digest that an earlier `audit verify` printed, or empty.
  std::function<int(const std::filesystem::path& file, const std::string& noted)> verify_audit;
  std::function<int(const recover_options&)> recover;
  /// The address of the listening socket that the parent process opened, or empty. It overrides http.listen.
  std::string inherited_address;
  std::string version;  ///< what `version` prints
  std::vector<program_command> own_commands;
  std::vector<module_command> module_commands{};
  std::function<int(const launch_options&)> launch{};
  config::sources presets{};  ///< the program's own settings file and flags, which the command line overrides
};

/// Returns whether `word` is the name of a command that run() accepts.
bool is_command(const std::string& word, const actions& callbacks);

/// Runs one command line (argv[0] is the program) and returns the exit code. Reads CREMA_… variables of the environment.
/// Prints a config::config_error that a callback throws. Other exceptions of a callback propagate to the caller.
int run(int argc, const char* const* argv, const actions& callbacks, std::ostream& out, std::ostream& err);

}  // namespace crema::cli
