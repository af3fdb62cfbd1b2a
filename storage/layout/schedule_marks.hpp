// The progress of each schedule, in the table `meta` of the shard that fires it. Format: docs/formats/tables.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <crema/time.hpp>
#include "storage/layout/layout.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// No due time up to `at` fires any more.
struct schedule_mark {
  timestamp at;
  bool was_sent = false;  ///< a journal record has it, with its command. Else the schedule began then, or had no command for it

  std::string encode() const { return (was_sent ? '\1' : '\0') + number_key(static_cast<std::uint64_t>(at.ms)); }
  friend bool operator==(const schedule_mark&, const schedule_mark&) = default;
};

inline std::string schedule_key(std::string_view name) { return std::string("schedule/").append(name); }

inline std::optional<schedule_mark> read_schedule_mark(const snapshot& s, std::string_view name) {
  const auto bytes = s.get(table::meta, schedule_key(name));
  if (!bytes) return std::nullopt;
  if (bytes->size() != 9) throw decode_error("the mark of a schedule is not 9 bytes long");
  return schedule_mark{{static_cast<std::int64_t>(tail_number(*bytes))}, bytes->front() != 0};
}

}  // namespace crema::storage
