// A backlog is a list of unfinished work: dead letters, calls or waiting messages. These types describe an operator's request to list,
// retry or drop entries of a backlog. All three requests select entries with the same filter (ADR 48).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/placement.hpp>
#include <crema/result.hpp>
#include "core/queries/entry_id.hpp"

namespace crema {

enum class backlog : std::uint8_t {
  dead_letters,
  calls,
  outbox,  ///< includes the calls
};

inline constexpr std::array<std::string_view, 7> backlog_kinds{"message", "request", "ask", "call", "result", "webhook", "timer"};

/// An entry matches if it meets every condition that is set.
struct backlog_filter {
  std::optional<std::uint16_t> context = {};  ///< the receiver's context
  std::set<entry_id> ids = {};
  std::optional<std::pair<std::uint16_t, std::uint64_t>> aggregate = {};  ///< the sender or receiver, as context and id
  std::string kind = {};                                                  ///< one of backlog_kinds
  std::string message = {};                                               ///< the name of the command or call
  std::string error = {};                                                 ///< a substring of the last error
  std::optional<std::int64_t> older_than_ms = {}, newer_than_ms = {};

  friend bool operator==(const backlog_filter&, const backlog_filter&) = default;
};

enum class backlog_action : std::uint8_t {
  retry,  ///< replays a dead letter, or retries any other entry without waiting for its backoff
  drop,   ///< deletes a dead letter, or turns any other entry into a dead letter
};

struct backlog_change {
  backlog of = backlog::dead_letters;
  backlog_action action = backlog_action::retry;
  backlog_filter filter = {};
  bool is_dry_run = false;
};

/// The id of a dead letter or message that the journal record at `sequence` has created. `index` is 0 for a dead letter, and otherwise the
/// message's number within the record.
constexpr entry_id entry_id_of(shard_position place, std::uint64_t sequence, std::uint32_t index = 0) noexcept {
  return {sequence * place.shards + place.shard, index};
}

}  // namespace crema
