// The events of a record without its messages and holds, which take most of the time to decode. Pure; the code is in record.cpp.
#pragma once

#include "behaviors/core/codec.hpp"
#include "behaviors/core/feed_source.hpp"

namespace crema::storage {

/// What the keys of the event feed's notes begin with, in the table `meta`. FROZEN.
inline constexpr std::string_view feed_notes_prefix = "feed/";

/// Throws decode_error.
record_head decode_head(std::uint64_t sequence, std::string_view body);
/// Takes the first event off record_head::encoded. Throws decode_error.
value decode_next_event(std::string_view& encoded, const type_catalog& types);

}  // namespace crema::storage
