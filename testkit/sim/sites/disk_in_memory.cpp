#include "storage/filtered/filtered_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/kv/packed/packed_store.hpp"
#include "testkit/sim/sites/disk.hpp"

namespace crema::sim {

namespace {

class disk_in_memory final : public simulated_disk {
 public:
  disk_in_memory(std::uint64_t seed, std::optional<canary> broken)
      : simulated_disk(seed), denies_(broken == canary::deny_what_is_there), platter_(storage::make_memory_store()) {
    if (broken) platter_ = sick_ = make_canary_disk(std::move(platter_), *broken);
  }

  std::shared_ptr<storage::store> mount() override {
    auto composed = storage::make_filtered_store(storage::make_packed_store(storage::make_faulty_store(platter_, plan_)), filter_bytes,
                                                 storage::learning::at_opening);
    return denies_ ? make_denying_store(std::move(composed)) : std::move(composed);
  }
  void end_crash() override {
    if (sick_) sick_->crash();
  }

 private:
  const bool denies_;
  std::shared_ptr<canary_disk> sick_;
  std::shared_ptr<storage::store> platter_;
};

}  // namespace

std::unique_ptr<simulated_disk> make_disk_in_memory(std::uint64_t seed, std::optional<canary> broken) {
  return std::make_unique<disk_in_memory>(seed, broken);
}

}  // namespace crema::sim
