#include "storage/backup/store_copier.hpp"

#include "core/ports/query_port.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace crema::storage {

namespace {

rejection rejection_of(const storage_error& e) {
  constexpr std::int64_t retry_after_ms = 60'000;
  switch (e.code()) {
    case storage_errc::full: return rejection::overloaded(e.what(), retry_after_ms);
    case storage_errc::stopped: return rejection::stopped(e.what());
    case storage_errc::locked: return rejection::conflict(e.what());
    default: return rejection::invalid("directory", e.what());
  }
}

}  // namespace

std::optional<rejection> attempt_backup(const std::function<void()>& step) try {
  step();
  return std::nullopt;
} catch (const storage_error& e) { return rejection_of(e); } catch (const query_rejected& e) {
  return e.why();
} catch (const std::exception& e) { return rejection::invalid("directory", e.what()); }

store_copier::store_copier(const store& of)
    : store_copier(of, {[](auto task) { return std::async(std::launch::async, std::move(task)); }, [](const auto& task) { task.wait(); }}) {
}

void store_copier::start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) {
  const lock_guard lock(mutex_);
  std::erase_if(in_flight_, [](const auto& b) { return b.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
  in_flight_.push_back(threads_.spawn([this, wanted, done = std::move(done)]() mutable {
    const auto callback = std::exchange(done, nullptr);  // the task outlives this call, and must not keep the callback's captures alive
    callback(attempt_backup([&] { of_.copy_to(wanted.directory, stop_.get_token()); }));
  }));
}

void store_copier::end() {
  cancel();
  unique_lock lock(mutex_);
  const auto all = std::exchange(in_flight_, {});
  lock.unlock();
  for (const auto& b : all) threads_.join(b);
}

}  // namespace crema::storage
