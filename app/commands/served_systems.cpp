#include "app/commands/served_systems.hpp"

#include <algorithm>
#include <iostream>

#include "behaviors/systems.hpp"
#include "storage/maintenance/maintenance.hpp"

namespace crema::commands {

namespace {

// What is in doubt is checked before it is served.
void check_before_serving(served_system& s, const process::signals& signals) {
  if (!s.store) return;
  if (const auto doubt = s.store->doubt(); !doubt.empty())
    std::cerr << "crema: " << doubt << "; all of it is checked before '" << s.system.name << "' is served" << std::endl;
  storage::check_whole(*s.store, s.system, [&](const std::string& what, std::uint64_t done) {
    if (signals.wait_for(std::chrono::milliseconds(0)) == process::request::end)
      throw storage::storage_error(storage::storage_errc::stopped, "stopped before all was checked; start it again");
    storage::progress_to_stderr(what, done);
  });
}

}  // namespace

served_systems::served_systems(const std::string& system, const config::values& v, const shared_parts& shared,
                               const process::signals& signals) {
  if (system.empty() && !v.get_text("cluster.node").empty())
    throw config::config_error("cluster.node is set, and a cluster serves one system: name it instead of --all");
  const std::filesystem::path directory = v.get_text("data.directory");
  if (system.empty())
    directory_.emplace(directory);
  else
    storage::require_one_system(directory);
  for (const auto& name : directory_ ? system_names() : std::vector{system}) {
    auto& opened = systems_.emplace_back(v, name, directory_ ? name : "", directory_ && directory_->has(name), shared);
    check_before_serving(opened, signals);
  }
}

std::vector<feed::system_source> served_systems::feed_sources() {
  std::vector<feed::system_source> all;
  for (auto& s : systems_) all.push_back({&s.door(), s.feeds()});
  return all;
}

std::vector<http::mounted> served_systems::mounted(feed::event_feed& topics) {
  std::vector<http::mounted> all;
  for (auto& s : systems_) all.push_back({s.prefix, &s.door(), &s.traces, &s.history, &topics});
  return all;
}

std::vector<outbound::span_source> served_systems::span_sources() {
  std::vector<outbound::span_source> all;
  for (auto& s : systems_) all.push_back({s.system.name, &s.traces});
  return all;
}

void served_systems::note_figures(const std::vector<telemetry::reading>& all, const telemetry::process_figures& process,
                                  telemetry::history::moment now) {
  for (auto& s : systems_) s.history.add(all, s.door().next_offset(), process, now);
}

void served_systems::start() {
  for (auto& s : systems_) s.start();
  if (directory_) directory_->note_made(system_names());
}

bool served_systems::ready() const {
  return std::all_of(systems_.begin(), systems_.end(), [](const auto& s) { return s.door().ready(); });
}

bool served_systems::live() const {
  return std::all_of(systems_.begin(), systems_.end(), [](const auto& s) { return s.door().live(); });
}

void served_systems::cancel_backups() {
  for (auto& s : systems_) s.cancel_backups();
}

void served_systems::reload_certificates() {
  for (auto& s : systems_) s.reload_certificates();
}

void served_systems::stop() {
  for (auto& s : systems_) s.stop();
}

}  // namespace crema::commands
