// The id of an entry in a backlog, as operators see it: "4711" for a dead letter, and "4711-1" for a message or a call. The entry's shard
// can be computed from the id.
#pragma once

#include <charconv>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

struct entry_id {
  /// Identifies the journal record that created the entry. It is computed as (the record's sequence in its shard's journal) * (number of
  /// shards) + (shard number).
  std::uint64_t offset = 0;
  std::uint32_t index = 0;  ///< the position among that record's messages, from 1; 0 for a dead letter

  friend auto operator<=>(const entry_id&, const entry_id&) = default;

  std::string text() const { return std::to_string(offset) + (index == 0 ? "" : "-" + std::to_string(index)); }
  static std::optional<entry_id> parse(std::string_view text) noexcept {
    entry_id id;
    const auto* const end = text.data() + text.size();
    const auto first = std::from_chars(text.data(), end, id.offset);
    if (first.ec != std::errc{}) return std::nullopt;
    if (first.ptr == end) return id;
    if (*first.ptr != '-') return std::nullopt;
    const auto second = std::from_chars(first.ptr + 1, end, id.index);
    return second.ec == std::errc{} && second.ptr == end && id.index != 0 ? std::optional(id) : std::nullopt;
  }
};

}  // namespace crema
