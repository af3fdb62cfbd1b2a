#include "actors/backups.hpp"

#include "core/ports/query_port.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace crema::actors {

namespace {

rejection refusal_of(const storage::storage_error& e) {
  constexpr std::int64_t look_again_ms = 60'000;
  switch (e.code()) {
    case storage::storage_errc::full: return rejection::overloaded(e.what(), look_again_ms);
    case storage::storage_errc::stopped: return rejection::stopped(e.what());
    case storage::storage_errc::outdated:
    case storage::storage_errc::locked: return rejection::conflict(e.what());
    default: return rejection::invalid("directory", e.what());
  }
}

}  // namespace

void backups::start(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) {
  const std::lock_guard lock(mutex_);
  std::erase_if(under_way_, [](auto& b) {
    if (!*b.over) return false;
    b.thread.join();
    return true;
  });
  const auto over = std::make_shared<std::atomic<bool>>(false);
  std::thread copying([this, wanted, over, tell = std::move(done)] {
    try {
      if (wanted.incremental)
        of_.update_copy(wanted.directory, stop_.get_token());
      else
        of_.copy_to(wanted.directory, stop_.get_token());
      tell(std::nullopt);
    } catch (const storage::storage_error& e) { tell(refusal_of(e)); } catch (const query_refused& e) {
      tell(e.why());
    } catch (const std::exception& e) { tell(rejection::invalid("directory", e.what())); }
    *over = true;
  });
  under_way_.push_back({std::move(copying), over});
}

void backups::end() {
  cancel();
  const std::lock_guard lock(mutex_);
  for (auto& b : under_way_) b.thread.join();
  under_way_.clear();
}

}  // namespace crema::actors
