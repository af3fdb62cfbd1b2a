// A backlog is a list of unfinished work: dead letters, calls or waiting messages. One filter selects the entries that an operator lists,
// retries or drops (docs/adr/0048). Plain data.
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
  std::optional<std::uint16_t> context = {};  ///< of the receiver
  std::set<entry_id> ids = {};
  std::optional<std::pair<std::uint16_t, std::uint64_t>> aggregate = {};  ///< sender or receiver, by context and number
  std::string kind = {};                                                  ///< one of backlog_kinds
  std::string message = {};                                               ///< the name of the command or call
  std::string error = {};                                                 ///< a part of the last error
  std::optional<std::int64_t> older_than_ms = {}, newer_than_ms = {};

  friend bool operator==(const backlog_filter&, const backlog_filter&) = default;
};

enum class backlog_action : std::uint8_t {
  retry,  ///< replays a dead letter; ends the backoff of any other entry
  drop,   ///< deletes a dead letter; turns any other entry into one
};

struct backlog_change {
  backlog of = backlog::dead_letters;
  backlog_action action = backlog_action::retry;
  backlog_filter filter = {};
  bool is_dry_run = false;
};

/// What a change did in one shard, or would do.
struct backlog_outcome {
  struct entry {
    entry_id id;
    std::string message = {}, from = {}, to = {};  ///< empty where unknown
    std::optional<rejection> refused = {};         ///< see completion_of()
  };
  /// Oldest first. Names at most runtime.backlogChangeMax entries that were attempted, and as many that were not.
  std::vector<entry> entries;
  std::uint64_t done = 0, skipped = 0, unknown = 0;
  std::uint64_t more = 0;  ///< left for the next request
};

/// The id of the dead letter that a record stores, or of the record's message `index`.
constexpr entry_id entry_id_of(shard_position place, std::uint64_t sequence, std::uint32_t index = 0) noexcept {
  return {sequence * place.shards + place.shard, index};
}

}  // namespace crema
