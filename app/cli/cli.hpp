// The command line of every program. It reads arguments and settings, speaks to a running node over HTTP, and leaves what needs actors
// or storage (serve, launch, verify, restore, recover) to callbacks of app/serve/serve.cpp.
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
  std::string system;  ///< empty: all of them, each below its prefix
  config::values settings;
  std::function<config::values()> read_again;  ///< the settings, from the same sources; throws config::config_error
  config::sources sources{};
};

struct launch_options {
  std::string system{};
  config::values settings{};  ///< as the user gave them; only the nodes can check their combination
  std::uint32_t nodes = 0;    ///< 0: microservices
  std::string only{};         ///< the node to start; empty: all
  bool restarts = true;
  bool dry_run = false;
  std::vector<std::string> typed{};          ///< the command line, with the program
  std::vector<std::string> serve_command{};  ///< starts one process with the same settings
};

struct verify_options {
  std::string system;
  config::values settings;  ///< data.directory is what to verify
  bool rebuild_views = false;
  bool json = false;
};

struct restore_options {
  std::string system;       ///< empty: that of the backup
  config::values settings;  ///< data.directory is where to restore to
  std::filesystem::path backup;
  std::optional<std::uint64_t> to_sequence;  ///< the last event to keep; at most one of these two is set
  std::optional<timestamp> to_time;
  bool dry_run = false;                         ///< says what would be restored, and writes nothing
  std::filesystem::path erasures;               ///< a list of erasures to repeat, in addition to that of the backup; empty: none
  std::uint32_t shards = 0;                     ///< the new shard count, of each microservice if there are any; 0: unchanged
  std::vector<std::string> microservices = {};  ///< the new groups, or "each", or "none"; empty: unchanged
  bool replay = false;                          ///< also where the backup could be copied
};

struct recover_options {
  config::values settings;          ///< data.directory is the node's
  std::string from;                 ///< a backup; empty: backup.url, or else the one that the directory remembers
  std::vector<std::string> shards;  ///< numbers, names of microservices, or "coordination"; empty: those of the directory
  bool yes = false;                 ///< false: says what it would do, and writes nothing
  bool earlier_history = false;     ///< takes the events that an earlier recovery has given up, and loses those since then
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
  std::string certificate;  ///< the name in it; empty: the machine gets a key
  std::int64_t days = 0;    ///< 0: never expires
};

struct actions {
  std::vector<std::string> systems;  ///< their names; the first is the default
  std::function<std::vector<system_declaration>()> declarations;
  /// All settings of a node that serves `system`; "" means all systems.
  std::function<config::registry(const std::string& system)> settings;
  std::function<int(const serve_options&)> serve;  ///< each returns the exit code
  std::function<int(const verify_options&)> verify;
  std::function<int(const restore_options&)> restore, check_upgrade;
  std::function<int(const std::filesystem::path& directory, const std::vector<std::string>& names)> make_certificates;
  std::function<int(const token_options&)> make_token;
  std::function<int(const key_options&)> make_key;
  std::function<int(const std::filesystem::path& file, const std::string& noted)> verify_audit;  ///< `noted`: an earlier digest, or empty
  std::function<int(const recover_options&)> recover;
  std::string inherited_address;  ///< of the socket that the parent opened, which overrides http.listen; empty: none
  std::string version;            ///< what `version` prints
  std::vector<program_command> own_commands;
  std::vector<module_command> module_commands{};
  std::function<int(const launch_options&)> launch{};
  config::sources presets{};  ///< the program's own settings file and flags, which the command line overrides
};

/// Whether `run` has a command of this name.
bool is_command(const std::string& word, const actions& does);

/// Runs one command line (argv[0] is the program) and returns the exit code. Reads CREMA_… variables of the environment.
/// An exception of an action passes through, except config::config_error, which is printed.
int run(int argc, const char* const* argv, const actions& does, std::ostream& out, std::ostream& err);

}  // namespace crema::cli
