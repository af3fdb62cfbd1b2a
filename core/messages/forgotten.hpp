// What every aggregate can record, so that consumers learn of an erasure (docs/erasure.md). FROZEN.
#pragma once

#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// The aggregate's earlier events have lost a person's data. It changes no state.
struct person_forgotten {
  static constexpr std::string_view type_name = "PersonForgotten";
  static field_list fields() { return {}; }
};

/// The eraser's message that records it.
struct announce_erasure {
  static constexpr std::string_view type_name = "crema.announce_erasure";
  static field_list fields() { return {}; }
};

}  // namespace crema
