// The header lacks the declaration of the evolve in unseen_evolve.cpp.
#pragma once

#include <crema/decider.hpp>

namespace unseen_evolve {

struct units {
  std::int64_t units = 0;
  static crema::field_list fields() { return {crema::field<&units::units>("units")}; }
};
struct shelf : crema::state<"shelf", units> {};
struct crate : crema::state<"crate", units> {};
struct added : crema::event<"Added", units> {};
struct counted : crema::event<"Counted", units> {};

}  // namespace unseen_evolve
