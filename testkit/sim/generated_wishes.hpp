// What the people of a run want, made from the declaration alone: each HTTP verb and action of each context, with generated bodies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/field_values.hpp"
#include "testkit/sim/story.hpp"

namespace crema::sim {

/// The `next` of a story. Each wish has random numbers of its own, so leaving one out changes the others as little as possible.
class generated_wishes {
 public:
  /// `system` has a verb. It and `chosen` outlive this.
  /// `kept`: the positions of the wishes that are made, from 1, ascending; a read takes the place of each other one. Nothing: all.
  generated_wishes(const system_declaration& system, const chosen_values& chosen, std::string currency, std::uint64_t seed,
                   std::optional<std::vector<std::size_t>> kept);

  wish operator()(testing::chance&, const knowledge& known) const;

 private:
  struct route {
    const resource_declaration* resource;
    const verb_declaration* verb;
    std::vector<std::string> numbered_by;  // the collections whose numbers its aggregates have
  };

  const system_declaration& system_;
  const chosen_values& chosen_;
  std::string currency_;
  std::uint64_t seed_;
  std::optional<std::vector<std::size_t>> kept_;
  std::vector<route> routes_;  // each as often as it weighs
};

}  // namespace crema::sim
