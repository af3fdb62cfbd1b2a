// A built-in event and command that every aggregate supports, so that consumers of events learn of an erasure (forget-a-person.md). Their
// names are stored, and are FROZEN.
#pragma once

#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// Announces that a person's data was erased from the aggregate's earlier events. This event does not change the state.
struct person_forgotten {
  static constexpr std::string_view type_name = "PersonForgotten";
  static field_list fields() { return {}; }
};

/// The command that an erasure sends to an aggregate, to make it record person_forgotten.
struct announce_erasure {
  static constexpr std::string_view type_name = "crema.announce_erasure";
  static field_list fields() { return {}; }
};

}  // namespace crema
