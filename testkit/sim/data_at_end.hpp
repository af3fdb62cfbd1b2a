#pragma once

#include <crema/testing/system_data.hpp>
#include "testkit/sim/final_state.hpp"

namespace crema::sim {

/// Presents the final state of a run as the public system_data, which final checks and fake services read.
class data_at_end final : public testing::system_data {
 public:
  explicit data_at_end(const final_state& end) : end_(end) {}

 private:
  std::vector<testing::virtual_node*> shards() const override { return end_.shards; }
  const system_facade& facade() const override { return end_.facade; }
  const final_state& end_;
};

}  // namespace crema::sim
