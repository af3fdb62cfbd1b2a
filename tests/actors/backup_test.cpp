// A shutdown cancels a running backup, and each cause of a failed backup maps to the right kind of rejection.
#include <condition_variable>
#include <future>

#include "storage/kv/memory/memory_store.hpp"
#include "storage/store.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::backup_test {

using namespace crema::testing;

namespace {

// A store whose copies run until they are stopped, or fail immediately.
class copying_store final : public storage::wrapping_store {
 public:
  explicit copying_store(std::optional<storage::storage_errc> failure)
      : wrapping_store(std::shared_ptr<storage::store>(storage::make_memory_store())), failure_(failure) {}

  void copy_to(const std::filesystem::path&, const std::stop_token& stop) const override {
    if (failure_) throw storage::storage_error(*failure_, "it does not fit; make room.");
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any stopped;
    stopped.wait(lock, stop, [] { return false; });
    throw storage::storage_error(storage::storage_errc::stopped, "it was stopped; begin again.");
  }

 private:
  std::optional<storage::storage_errc> failure_;
};

struct backup {
  explicit backup(std::optional<storage::storage_errc> failure)
      : node(test_system(), few_partitions(), std::make_shared<copying_store>(failure)) {
    node.node().backup({"/backups/1"}, [this](std::optional<rejection> why) { told.set_value(std::move(why)); });
  }
  std::optional<rejection> backup_rejection() {
    auto answer = told.get_future();
    REQUIRE(answer.wait_for(std::chrono::seconds(20)) == std::future_status::ready);
    return answer.get();
  }

  std::promise<std::optional<rejection>> told;
  stepped_node node;
};

}  // namespace

TEST_CASE("backup: given a running backup, when the node stops, then the backup fails immediately as stopped") {
  for (const bool cancelled : {true, false}) {
    backup b(std::nullopt);
    if (cancelled)
      b.node.node().cancel_backups();
    else
      b.node.stop();
    const auto why = b.backup_rejection();
    REQUIRE(why);
    CHECK(why->kind == rejection_kind::stopped);
  }
}

TEST_CASE("backup: a full disk is reported as a temporary overload, and any other failure as an error of the directory") {
  backup full(storage::storage_errc::full), unsupported(storage::storage_errc::unsupported);
  const auto no_capacity = full.backup_rejection(), not_empty = unsupported.backup_rejection();
  CHECK(no_capacity->kind == rejection_kind::overloaded);
  CHECK(no_capacity->retry_after_ms > 0);
  CHECK(no_capacity->detail == "it does not fit; make room.");
  CHECK(not_empty->kind == rejection_kind::invalid);
  CHECK(not_empty->field == "directory");
}

}  // namespace crema::backup_test
