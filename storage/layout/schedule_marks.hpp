// The progress of each schedule, in the table `meta` of the shard that fires it. Format: docs/internals/formats/tables.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <crema/time.hpp>
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The progress of a schedule: due times up to and including `at` will not fire any more.
struct schedule_mark {
  timestamp at;
  /// True if the journal has the command for the due time `at`. False if the schedule began at that time, or had no command for it.
  bool was_sent = false;

  std::string encode() const { return (was_sent ? '\1' : '\0') + number_key(static_cast<std::uint64_t>(at.ms)); }
  friend bool operator==(const schedule_mark&, const schedule_mark&) = default;
};

inline std::string schedule_key(std::string_view name) { return std::string("schedule/").append(name); }

/// The key of the random text from which the seeds of a schedule's commands are derived (step_seed.hpp).
inline std::string schedule_secret_key(std::string_view name) { return std::string("schedule.secret/").append(name); }

inline std::optional<schedule_mark> read_schedule_mark(const snapshot& s, std::string_view name) {
  const auto bytes = s.get(table::meta, schedule_key(name));
  if (!bytes) return std::nullopt;
  if (bytes->size() != 9) throw decode_error("the stored progress of a schedule is not 9 bytes long");
  return schedule_mark{{static_cast<std::int64_t>(tail_number(*bytes))}, bytes->front() != 0};
}

}  // namespace crema::storage
