// The id of a pending call, as shown to operators: "4711-1". It also encodes the call's shard.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace crema {

struct call_id {
  std::uint64_t offset = 0;  ///< of the record that put it: its sequence * the number of shards + its shard
  std::uint32_t index = 0;   ///< among that record's messages

  std::string text() const { return std::to_string(offset) + "-" + std::to_string(index); }
  static std::optional<call_id> parse(std::string_view text) noexcept {
    call_id id;
    const auto* const end = text.data() + text.size();
    const auto first = std::from_chars(text.data(), end, id.offset);
    if (first.ec != std::errc{} || first.ptr == end || *first.ptr != '-') return std::nullopt;
    const auto second = std::from_chars(first.ptr + 1, end, id.index);
    return second.ec == std::errc{} && second.ptr == end ? std::optional(id) : std::nullopt;
  }
};

}  // namespace crema
