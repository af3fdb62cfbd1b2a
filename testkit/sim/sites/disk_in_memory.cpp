#include "testkit/disk/scratch_disk.hpp"
#include "testkit/sim/cluster/standalone_node.hpp"
#include "testkit/sim/sites/disk.hpp"

namespace crema::sim {

namespace {

class disk_in_memory final : public simulated_disk {
 public:
  void mount(const starter& start) override { start(data_.path, testing::standalone_node::store_options()); }

 private:
  const tests::temporary_directory data_{testing::scratch_root()};
};

}  // namespace

std::unique_ptr<simulated_disk> make_disk_in_memory() { return std::make_unique<disk_in_memory>(); }

}  // namespace crema::sim
