// Generates client operations from the declaration: each HTTP verb and action of each context, with generated bodies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/field_values.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

/// Serves as a workload's `next` function. Each operation has its own random generator, so omitting an operation during shrinking changes
/// the other operations as little as possible.
class operation_generator {
 public:
  /// `system` must declare at least one HTTP verb. `system` and `chosen` must outlive this object. `kept` lists the positions of the
  /// operations to send, starting at 1 and in ascending order. All other operations are replaced by reads. If `kept` is nullopt, all
  /// operations are sent.
  operation_generator(const system_declaration& system, const chosen_values& chosen, std::string currency, std::uint64_t seed,
                      std::optional<std::vector<std::size_t>> kept);

  client_operation operator()(testing::rng&, const client_knowledge& known) const;

 private:
  struct route {
    const resource_declaration* resource;
    const verb_declaration* verb;
    std::vector<std::string> id_sources;  // the collections from which the target's id is drawn
  };

  const system_declaration& system_;
  const chosen_values& chosen_;
  std::string currency_;
  std::uint64_t seed_;
  std::optional<std::vector<std::size_t>> kept_;
  std::vector<route> routes_;  // each is repeated according to its weight
};

}  // namespace crema::sim
