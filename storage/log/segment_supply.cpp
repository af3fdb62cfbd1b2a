#include "storage/log/segment_supply.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <exception>
#include <string>

#include "base/process/process.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

constexpr std::size_t spent_max = 3;  // kept to be used again

}  // namespace

std::uint64_t bytes_free(const std::filesystem::path& directory) noexcept {
  struct statvfs found {};
  if (statvfs(directory.c_str(), &found) != 0) return ~std::uint64_t{0};  // the write will say what is wrong
  return static_cast<std::uint64_t>(found.f_bavail) * found.f_frsize;
}

std::unique_ptr<segment_file> make_segment(const std::filesystem::path& directory, const segment_head& head, std::uint64_t bytes,
                                           const std::filesystem::path& spent) {
  const auto unfinished = directory / unfinished_segment;
  if (!spent.empty()) rename_durably(spent, unfinished);
  {
    segment_file file(unfinished, spent.empty() ? segment_file::use::make : segment_file::use::write);
    const auto encoded = encode_segment_head(head);
    file.write(0, {{encoded.data(), encoded.size()}});
    file.write_zeros(std::max<std::uint64_t>(file.size(), encoded.size()), bytes);
    file.sync();
  }
  const auto path = directory / segment_name(head.number);
  rename_durably(unfinished, path);
  return std::make_unique<segment_file>(path, segment_file::use::write);
}

segment_supply::segment_supply(std::filesystem::path directory, std::uint64_t log_id, std::uint64_t next,
                               std::unique_ptr<segment_file> ready, const log_options& options)
    : directory_(std::move(directory)), log_id_(log_id), options_(options), ready_(std::move(ready)), next_(next) {
  if (options_.ahead) thread_ = std::thread([this] { work(); });
}

segment_supply::~segment_supply() {
  {
    const std::lock_guard guard(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void segment_supply::work() {
  process::schedule_as_batch();
  std::unique_lock lock(mutex_);
  for (;;) {
    const auto is_due = [this] { return (!ready_ && try_again_) || spent_.size() > spent_max; };
    changed_.wait(lock, [&] { return stopping_ || (!working_ && is_due()); });
    if (stopping_) return;
    try {
      if (!ready_ && try_again_)
        make_ready(lock);
      else
        let_go_of_one(lock);
    } catch (const storage_error&) { try_again_ = false; }  // who takes the next one is told
  }
}

std::unique_ptr<segment_file> segment_supply::take() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !working_; });
  if (!ready_) make_ready(lock);
  auto taken = std::move(ready_);
  try_again_ = true;
  lock.unlock();
  changed_.notify_all();
  return taken;
}

void segment_supply::make_ready(std::unique_lock<std::mutex>& lock) {
  std::filesystem::path spent;
  if (!spent_.empty()) {
    spent = std::move(spent_.front());
    spent_.pop_front();
  }
  const auto number = next_;
  working_ = true;
  lock.unlock();
  std::unique_ptr<segment_file> made;
  std::exception_ptr failure;
  try {
    if (spent.empty()) require_room();
    made = make_segment(directory_, {log_id_, number}, options_.segment_bytes, spent);
  } catch (const storage_error& e) {
    failure = std::current_exception();
    if (e.code() == storage_errc::full) has_room_ = false;
  }
  lock.lock();
  working_ = false;
  if (failure && !spent.empty()) keep_spent();
  if (made) {
    ready_ = std::move(made);
    ++next_;
    has_room_ = true;
  }
  changed_.notify_all();
  if (failure) std::rethrow_exception(failure);
}

void segment_supply::let_go_of_one(std::unique_lock<std::mutex>& lock) {
  const auto spent = std::move(spent_.front());
  spent_.pop_front();
  working_ = true;
  lock.unlock();
  std::exception_ptr failure;
  try {
    remove_file(spent);
    sync_path(directory_);
  } catch (const storage_error&) { failure = std::current_exception(); }
  lock.lock();
  working_ = false;
  if (failure) keep_spent();
  changed_.notify_all();
  if (failure) std::rethrow_exception(failure);
}

// One may still be there that was to go. Were a later one to go, the log would have a gap.
void segment_supply::keep_spent() noexcept {
  spent_.clear();
  keeps_spent_ = true;
}

void segment_supply::give_back(const std::vector<std::filesystem::path>& spent) {
  {
    std::unique_lock lock(mutex_);
    if (keeps_spent_) return;
    try_again_ = true;  // these need no room
    spent_.insert(spent_.end(), spent.begin(), spent.end());
    while (!options_.ahead && spent_.size() > spent_max) let_go_of_one(lock);
  }
  changed_.notify_all();
}

void segment_supply::require_room() const {
  if (options_.reserve_bytes == 0 || bytes_free(directory_) >= options_.reserve_bytes + options_.segment_bytes) return;
  throw storage_error(storage_errc::full, "The disk of " + directory_.string() +
                                              " has no room for another segment of the log beside the reserve of " +
                                              std::to_string(options_.reserve_bytes >> 20U) + " MiB; make room on it.");
}

void segment_supply::make_room() noexcept {
  if (has_room_) return;
  if (bytes_free(directory_) < options_.reserve_bytes + options_.segment_bytes) return;
  {
    const std::lock_guard guard(mutex_);
    try_again_ = true;
    if (!options_.ahead) has_room_ = true;
  }
  changed_.notify_all();
}

}  // namespace crema::storage
