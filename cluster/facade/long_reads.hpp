// The scans that this node runs for other nodes. A scan may take longer than a request's time limit, which must stay short so that a silent
// node is noticed. So a request gets the answer "still running" in time, and its sender asks again for as long as its client waits. A scan
// that nobody asks about any more is abandoned.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "actors/execution/clock.hpp"
#include "cluster/facade/shard_query.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

class long_reads {
 public:
  static constexpr std::int64_t answer_within_ms = 500, abandoned_after_ms = 1500;

  /// `seed` keeps the numbers of two nodes apart.
  long_reads(const actors::clock& time, std::uint64_t seed) : time_(time), last_number_(seed >> 1U) {}

  /// Registers a scan that starts now, and returns its number.
  std::uint64_t begin(answer_handler respond);
  void finish(std::uint64_t number, result<std::string> outcome);
  /// Handles a further request for the result of a scan.
  void resume(std::uint64_t number, answer_handler respond);
  bool is_abandoned(std::uint64_t number) const;
  /// Call periodically.
  void tick();

 private:
  struct scan {
    answer_handler respond;     // empty while no request waits
    std::int64_t since_ms = 0;  // when the last request arrived, or was answered
    std::optional<result<std::string>> outcome{};
  };

  const actors::clock& time_;
  mutable mutex mutex_;
  std::uint64_t last_number_ GUARDED_BY(mutex_);
  std::map<std::uint64_t, scan> scans_ GUARDED_BY(mutex_);
};

}  // namespace crema::cluster
