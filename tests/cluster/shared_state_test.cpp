// Readers of a replica's state when a newer state replaces it.
#include "cluster/host/state/shared_state.hpp"

#include <catch2/catch.hpp>
#include <future>
#include <thread>

#include "storage/kv/memory/memory_store.hpp"
#include "storage/store.hpp"

namespace crema::cluster::shared_state_test {

namespace {

/// A store whose backups never finish.
class endless final : public storage::wrapping_store {
 public:
  endless() : wrapping_store(storage::make_memory_store()) {}
  void copy_to(const std::filesystem::path&, const std::stop_token& stop) const override {
    begun.set_value();
    while (!stop.stop_requested()) std::this_thread::yield();
    throw storage::storage_error(storage::storage_errc::stopped, "The copy was stopped.");
  }
  mutable std::promise<void> begun;
};

}  // namespace

TEST_CASE("shared state: given a backup in progress, when a newer state comes, then the backup is stopped, and the next one is not") {
  shared_state state;
  for (int n = 0; n < 2; ++n) {
    endless now;
    state.follow([&now]() -> storage::store& { return now; });
    auto backup = std::async(std::launch::async, [&] { state.copy_to("", {}); });
    now.begun.get_future().wait();
    CHECK(backup.wait_for(std::chrono::milliseconds(10)) == std::future_status::timeout);
    const auto alone = state.replacing();
    CHECK_THROWS_AS(backup.get(), storage::storage_error);
  }
}

}  // namespace crema::cluster::shared_state_test
