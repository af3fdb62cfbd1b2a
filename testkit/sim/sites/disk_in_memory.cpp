#include "storage/filtered/filtered_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "testkit/sim/sites/disk.hpp"

namespace crema::sim {

namespace {

class disk_in_memory final : public simulated_disk {
 public:
  disk_in_memory(std::uint64_t seed, std::optional<canary> broken)
      : simulated_disk(seed), denies_(broken == canary::deny_what_is_there), base_store_(storage::make_memory_store()) {
    if (broken) base_store_ = canary_disk_ = make_canary_disk(std::move(base_store_), *broken);
  }

  std::shared_ptr<storage::store> mount() override {
    auto composed = storage::make_filtered_store(storage::make_packed_store(storage::make_faulty_store(base_store_, plan_)), filter_bytes,
                                                 storage::filter_loading::at_opening);
    return denies_ ? make_denying_store(std::move(composed)) : std::move(composed);
  }
  void end_crash() override {
    if (canary_disk_) canary_disk_->crash();
  }

 private:
  const bool denies_;
  std::shared_ptr<canary_disk> canary_disk_;
  std::shared_ptr<storage::store> base_store_;
};

}  // namespace

std::unique_ptr<simulated_disk> make_disk_in_memory(std::uint64_t seed, std::optional<canary> broken) {
  return std::make_unique<disk_in_memory>(seed, broken);
}

}  // namespace crema::sim
