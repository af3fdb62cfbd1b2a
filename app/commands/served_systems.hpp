// The systems of one process: one at the root, or all of them, each below its prefix and in a directory of its own.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "app/commands/served_system.hpp"
#include "app/outbound/otlp_exporter.hpp"
#include "base/process/process.hpp"
#include "http/feed/event_feed.hpp"
#include "http/handlers/mounts.hpp"
#include "storage/directory/directory_contents.hpp"

namespace crema::commands {

class served_systems {
 public:
  /// `system`: empty for all. Takes their directories, and checks what is in doubt, which may take long and is ended by a signal.
  /// Throws storage::storage_error.
  served_systems(const std::string& system, const config::values& v, const shared_parts& shared, const process::signals& signals);

  std::vector<feed::system_source> feed_sources();
  std::vector<http::mounted> mounted(feed::event_feed& topics);
  std::vector<outbound::span_source> span_sources();

  /// Into the history of each: `all` as metrics::read has it.
  void note_figures(const std::vector<telemetry::reading>& all, const telemetry::process_figures& process, telemetry::history::moment now);

  void start();
  bool ready() const;
  bool live() const;  ///< otherwise the process has to be restarted
  void cancel_backups();
  /// Of the links to other nodes. Throws std::invalid_argument, and the old ones stay.
  void reload_certificates();
  void stop();

 private:
  std::optional<storage::directory_of_several> directory_;  // of all together; nothing where one is served
  std::deque<served_system> systems_;
};

}  // namespace crema::commands
