#include "tests/sim/lost_disks.hpp"

#include <fstream>
#include <iostream>
#include <sstream>
#include <utility>

#include "app/commands/recover.hpp"
#include "app/commands/restore.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::sim {

namespace {

// A catalog takes a plain function. One variable is enough, because only one cluster exists at a time.
std::function<system_declaration()> system_of_command;

// The sizes are those of the simulated nodes.
config::values settings_of_command(const std::filesystem::path& data, const std::string& node) {
  const auto store = simulated_cluster::store_options();
  config::sources from{.file = {}, .environment = {{std::string(config::vary_constants_variable), "yes"}}, .flags = {}};
  const auto set = [&](const std::string& name, const std::string& value) { from.flags.push_back({name, value, "--set"}); };
  set("data.directory", data.string());
  set("data.mapBytesMax", std::to_string(store.state.map_bytes_max));
  set("data.reserveBytes", std::to_string(store.state.reserve_bytes));
  set("data.preallocateBytes", std::to_string(store.state.preallocate_bytes));
  set("data.logSegmentBytes", std::to_string(store.log.log.segment_bytes * 8));  // a restore divides it among the shards
  if (!node.empty()) set("cluster.node", node);
  return config::load(config::runtime_settings(), from);
}

class captured_output {
 public:
  captured_output() : before_(std::cout.rdbuf(&text_)) {}
  ~captured_output() { std::cout.rdbuf(before_); }
  captured_output(const captured_output&) = delete;
  captured_output& operator=(const captured_output&) = delete;

  std::string text() const { return text_.str(); }

 private:
  std::stringbuf text_;
  std::streambuf* const before_;
};

void run_command(const std::string& name, const std::function<system_declaration()>& declare,
                 const std::function<int(const commands::system_catalog&)>& command) {
  system_of_command = declare;
  const captured_output output;
  try {
    if (command(commands::system_catalog({[] { return system_of_command(); }})) != cli::ok) throw std::runtime_error("see its output");
  } catch (const std::runtime_error& e) { throw std::runtime_error("crema " + name + " fails: " + e.what() + "\n" + output.text()); }
}

void remove_durably(const std::filesystem::path& directory) {
  std::filesystem::remove_all(directory);
  storage::sync_path(directory.parent_path());
}

}  // namespace

microservice_disks::microservice_disks(simulated_cluster& cluster, const system_declaration& system, shard_id index)
    : cluster_(cluster), name_(microservice_name(system, index)) {
  for (auto& m : cluster.machines())
    if (cluster.microservice_of(m) == system.contexts[system.microservices[index].front()].stored_name) machines_.push_back(&m);
}

void microservice_disks::take_snapshots() {
  snapshots_.clear();
  for (const auto* const m : machines_)
    for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster_.directory_of(*m))) {
      auto& content = snapshots_[entry.path()];
      if (entry.is_regular_file()) content = (std::ostringstream() << std::ifstream(entry.path(), std::ios::binary).rdbuf()).str();
    }
}

void microservice_disks::revert() {
  erase();
  for (const auto& [path, content] : snapshots_) {
    storage::make_private_directories(content ? path.parent_path() : path);
    if (content) storage::replace_file(path, *content);
  }
}

void microservice_disks::erase() {
  for (const auto* const m : machines_) erase_disk(cluster_, *m);
}

void erase_disk(simulated_cluster& cluster, const simulated_cluster::machine& m) { remove_durably(cluster.directory_of(m)); }

operator_commands::operator_commands(simulated_cluster& cluster, std::function<system_declaration()> declare, testing::rng& random)
    : cluster_(cluster),
      declare_(std::move(declare)),
      env_{.now = [&cluster] { return cluster.machines().front().clock().wall(); },
           .random = [&random] { return random.below(simulated_cluster::never); },
           .accepts_connections = [&cluster](const std::string& address) { return cluster.machines().at(node_of(address)).is_up(); }} {}

void operator_commands::recover(const microservice_disks& disks, const std::filesystem::path& backup) {
  const auto& first = *disks.machines().front();
  const cli::recover_options options{settings_of_command(cluster_.directory_of(first), first.name), backup.string(), {disks.name()}, true};
  run_command("recover", declare_, [&](const auto& systems) { return commands::recover(systems, env_, options); });
  for (const auto* const m : disks.machines())
    if (m != &first) erase_disk(cluster_, *m);
}

void operator_commands::restore(const std::vector<microservice_disks>& all, const std::filesystem::path& backup, bool replays) {
  const auto restored = cluster_.directory_of(cluster_.machines().front()).parent_path() / "restored";
  remove_durably(restored);  // of an attempt that has failed
  cli::restore_options options;
  options.settings = settings_of_command(restored, {});
  options.backup = backup;
  options.replay = replays;
  run_command("restore", declare_, [&](const auto& systems) { return commands::restore(systems, env_, options); });
  cluster_.disk().forget_faults();
  for (const auto& disks : all) storage::rename_durably(restored / disks.name(), cluster_.directory_of(*disks.machines().front()));
  remove_durably(restored);
}

}  // namespace crema::sim
