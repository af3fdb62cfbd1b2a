// Kafka's messages as trees, by the crate kafka-protocol (codec/). Fields have Kafka's names in snake case; codec/src/messages.rs lists
// them. A text of such a tree may be any bytes, so it is never printed as JSON. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "behaviors/core/result.hpp"

namespace crema::kafka {

using tree = nlohmann::json;

/// Of up to four bytes, the highest first.
std::uint32_t read_big_endian(std::string_view bytes) noexcept;

enum class message_kind : std::uint8_t { request, subscription, assignment };
/// A request comes without its size, and gets the `client_id` of its header. `entries_max`: of all its lists together.
result<tree> decode(message_kind kind, std::string_view bytes, std::size_t entries_max);
/// Bytes that the crate has made: the answer to a fetch is too large to be copied once more.
struct encoded_frame {
  std::shared_ptr<const char> data;
  std::size_t size = 0;
};
/// With size and header. Throws std::logic_error for a field that this version cannot have.
encoded_frame encode_response(std::int16_t api, std::int16_t version, std::int32_t correlation, const tree& body);

/// Throws std::runtime_error, which says what to do, where the process may not reserve the address space that decode() can ask for.
void require_address_space();

}  // namespace crema::kafka
