#include "testkit/disk/faulty_disk.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <map>
#include <optional>
#include <stdexcept>
#include <thread>

#include "core/base/process/mutex.hpp"
#include "testkit/disk/disk_calls.hpp"
#include "testkit/disk/disk_model.hpp"
#include "testkit/disk/raw_file_calls.hpp"

namespace crema::testing {

namespace {

constinit mutex the_mutex;                 // held during each operation of the disk
thread_local bool is_inside_disk = false;  // this thread is inside the faulty disk

class disk_lock {
 public:
  disk_lock() : lock_(the_mutex) { is_inside_disk = true; }
  ~disk_lock() { is_inside_disk = false; }
  disk_lock(const disk_lock&) = delete;
  disk_lock& operator=(const disk_lock&) = delete;

 private:
  lock_guard<mutex> lock_;
};

int failed(int error) {
  errno = error;
  return -1;
}

// The planned outcome of one operation. An operation that a power cut interrupts takes effect without being synced, and reports an error.
struct turn {
  std::uint64_t number = 0;
  int error = 0;
  bool cut = false;
  bool has_effect() const { return error == 0 || cut; }
  template <class Result>
  Result answer(Result result) const {
    return error == 0 ? result : failed(error);
  }
};

bool is_synchronous(int file) { return (fcntl(file, F_GETFL) & O_DSYNC) != 0; }

}  // namespace

struct faulty_disk::state {
  explicit state(const std::filesystem::path& root) : model(root) {}

  turn next_turn() {
    if (!power) return {0, EIO, false};
    const auto n = ++operations;
    if (cut_at == n) {
      power = false;
      return {n, EIO, true};
    }
    const auto planned = failing.find(n);
    return {n, planned == failing.end() ? 0 : planned->second, false};
  }
  void forget_faults() {
    failing.clear();
    short_writes.clear();
    cut_at.reset();
    room.reset();
    syncs_fail = 0;
    syncs_ignored = syncs_of_names_ignored = false;
    per_sync = {};
  }
  node_id find(int file) const {
    struct stat s {};
    return fstat(file, &s) == 0 ? model.find(s) : no_node;
  }
  node_id find(int directory, const char* path) const {
    struct stat s {};
    return fstatat(directory, path, &s, AT_SYMLINK_NOFOLLOW) == 0 ? model.find(s) : no_node;
  }
  /// Reserves space for a write of `bytes` bytes that ends at the offset `end`. Returns how many of the bytes fit on the disk.
  std::size_t reserve_space(disk_node& n, std::uint64_t end, std::size_t bytes) {
    if (end <= n.allocated_bytes) return bytes;
    const auto wanted = end - n.allocated_bytes;
    const auto missing = room && *room < wanted ? wanted - *room : 0;
    if (missing >= bytes) return 0;
    if (room) *room -= wanted - missing;
    n.allocated_bytes = end - missing;
    return bytes - missing;
  }

  disk_model model;
  bool power = true;
  std::uint64_t operations = 0, syncs = 0;
  std::map<std::uint64_t, int> failing;
  std::map<std::uint64_t, std::size_t> short_writes;
  std::optional<std::uint64_t> cut_at, room;
  int syncs_fail = 0;
  bool syncs_ignored = false, syncs_of_names_ignored = false;
  std::chrono::microseconds per_sync{};

  static constinit std::atomic<state*> active;
};

constinit std::atomic<faulty_disk::state*> faulty_disk::state::active{nullptr};

namespace {

template <class State>
std::unique_ptr<State> started(const std::filesystem::path& root) {
  if (State::active != nullptr) throw std::logic_error("faulty disk: another faulty disk already exists in this process");
  const disk_lock disk;
  auto made = std::make_unique<State>(root);
  State::active = made.get();
  return made;
}

}  // namespace

faulty_disk::faulty_disk(const std::filesystem::path& root) : state_(started<state>(root)) { disk_calls::link_file_calls(); }

faulty_disk::~faulty_disk() { state::active = nullptr; }

std::uint64_t faulty_disk::operations() const {
  const disk_lock disk;
  return state_->operations;
}

std::uint64_t faulty_disk::syncs() const {
  const disk_lock disk;
  return state_->syncs;
}

bool faulty_disk::has_power() const {
  const disk_lock disk;
  return state_->power;
}

void faulty_disk::fail_operation(std::uint64_t n, int error) {
  const disk_lock disk;
  state_->failing[n] = error;
}

void faulty_disk::fail_syncs(int error) {
  const disk_lock disk;
  state_->syncs_fail = error;
}

void faulty_disk::ignore_syncs() {
  const disk_lock disk;
  state_->syncs_ignored = true;
}

void faulty_disk::ignore_syncs_of_names() {
  const disk_lock disk;
  state_->syncs_of_names_ignored = true;
}

void faulty_disk::short_write(std::uint64_t n, std::size_t bytes) {
  const disk_lock disk;
  state_->short_writes[n] = bytes;
}

void faulty_disk::fill_up(std::uint64_t bytes_left) {
  const disk_lock disk;
  state_->room = bytes_left;
}

void faulty_disk::slow_down(std::chrono::microseconds per_sync) {
  const disk_lock disk;
  state_->per_sync = per_sync;
}

void faulty_disk::forget_faults() {
  const disk_lock disk;
  state_->forget_faults();
}

void faulty_disk::cut_power_at(std::uint64_t n) {
  const disk_lock disk;
  state_->cut_at = n;
}

void faulty_disk::cut_power() {
  const disk_lock disk;
  state_->power = false;
}

namespace {

template <class State>
void restart_with(State& s, const crash_outcome& f) {
  const disk_lock disk;
  if (const auto path = s.model.file_in_use(); !path.empty())
    throw std::logic_error("faulty disk: " + path + " is still open; close all files before calling restart()");
  s.model.restart(f);
  s.power = true;
  s.forget_faults();
}

}  // namespace

void faulty_disk::restart(std::uint64_t seed) { restart_with(*state_, crash_outcome::of_seed(seed)); }

void faulty_disk::restart(unsynced all) { restart_with(*state_, crash_outcome::all(all == unsynced::kept)); }

void faulty_disk::resume_after_kill() {
  const disk_lock disk;
  state_->power = true;
  state_->forget_faults();
}

void faulty_disk::flip_bit(const std::filesystem::path& file, std::uint64_t byte, unsigned bit) {
  const raw::descriptor opened(raw::open_at(AT_FDCWD, file.c_str(), O_RDWR | O_CLOEXEC, 0));
  unsigned char value = 0;
  const auto at = static_cast<off_t>(byte);
  if (pread(opened.get(), &value, 1, at) != 1) throw std::logic_error("faulty disk: there is no such byte in " + file.string());
  value = static_cast<unsigned char>(value ^ (1U << bit));
  if (raw::pwrite(opened.get(), &value, 1, at) != 1) throw std::logic_error("faulty disk: cannot write " + file.string());
}

bool disk_calls::active() noexcept { return !is_inside_disk && faulty_disk::state::active.load(std::memory_order_acquire) != nullptr; }

std::optional<int> disk_calls::open_at(int directory, const char* path, int flags, mode_t mode) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  if (!d.power && (d.find(directory, path) != no_node || d.model.place_of(directory, path))) return failed(EIO);
  if ((flags & (O_CREAT | O_TRUNC)) == 0 && (flags & O_TMPFILE) != O_TMPFILE) return std::nullopt;
  const auto at = d.model.place_of(directory, path);
  if (!at) return std::nullopt;
  if ((flags & O_TMPFILE) == O_TMPFILE) return failed(EOPNOTSUPP);
  struct stat s {};
  const bool exists = fstatat(directory, path, &s, 0) == 0;
  const bool empties = exists && (flags & O_TRUNC) != 0 && (flags & O_EXCL) == 0 && S_ISREG(s.st_mode) && s.st_size > 0;
  if (!empties && (exists || (flags & O_CREAT) == 0)) return std::nullopt;
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  if (empties) {
    const raw::descriptor old(raw::open_at(directory, path, O_RDONLY | O_CLOEXEC, 0));
    d.model.add(d.model.find(s), d.model.before_resize(old.get(), file_change::kind::cut_to, 0));
    d.model.at(d.model.find(s)).allocated_bytes = 0;
  }
  const int file = raw::open_at(directory, path, flags, mode);
  if (file < 0) return file;
  if (!exists && fstat(file, &s) == 0) d.model.add({*at, d.model.add_node(s), {}});
  if (now.error != 0) raw::close(file);
  return now.answer(file);
}

std::optional<ssize_t> disk_calls::write(int file, std::optional<off_t> at, std::string_view bytes) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto id = d.find(file);
  const int flags = fcntl(file, F_GETFL);
  if (id == no_node || (flags & O_ACCMODE) == O_RDONLY || bytes.empty()) return std::nullopt;
  auto now = d.next_turn();
  const bool synchronous = is_synchronous(file), abandoned = synchronous && now.error == EIO && !now.cut && now.number != 0;
  if (!now.has_effect() && !abandoned) return failed(now.error);
  struct stat s {};
  fstat(file, &s);
  const off_t begin = (flags & O_APPEND) != 0 ? s.st_size : at ? *at : lseek(file, 0, SEEK_CUR);
  if (const auto planned = d.short_writes.find(now.number); planned != d.short_writes.end()) bytes = bytes.substr(0, planned->second);
  bytes = bytes.substr(0, d.reserve_space(d.model.at(id), static_cast<std::uint64_t>(begin) + bytes.size(), bytes.size()));
  if (bytes.empty() && now.error == 0) return failed(ENOSPC);
  auto change = d.model.before_write(file, static_cast<std::uint64_t>(begin), bytes);
  change.durable = synchronous && now.error == 0 && !d.syncs_ignored;
  change.abandoned = abandoned;
  const auto n = at ? raw::pwrite(file, bytes.data(), bytes.size(), *at) : raw::write(file, bytes.data(), bytes.size());
  if (n < 0) return n;
  if (static_cast<std::size_t>(n) != bytes.size()) throw std::runtime_error("faulty disk: the real disk is full");
  d.model.add(id, std::move(change));
  return now.answer(n);
}

std::optional<int> disk_calls::sync(int file) {
  if (!active()) return std::nullopt;
  std::chrono::microseconds pause{};
  {
    const disk_lock lock;
    auto& d = *faulty_disk::state::active;
    if (d.find(file) == no_node) return std::nullopt;
    pause = d.per_sync;
  }
  if (pause.count() > 0) std::this_thread::sleep_for(pause);
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto id = d.find(file);
  if (id == no_node) return 0;
  auto now = d.next_turn();
  ++d.syncs;
  if (now.error == 0) now.error = d.syncs_fail;
  if (now.error == 0 && d.syncs_ignored) return 0;
  const bool names = d.model.at(id).is_directory;
  if (now.error == 0 && names && d.syncs_of_names_ignored) return 0;
  if (now.error == 0 && names) d.model.sync_directory(id);
  if (now.error == 0 && !names) d.model.sync_file(id);
  if (now.error != 0 && now.number != 0 && !now.cut && !names) d.model.abandon(id);
  return now.answer(0);
}

namespace {

template <class State>
int resize_file(State& d, node_id id, int file, std::uint64_t bytes) {
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  struct stat s {};
  fstat(file, &s);
  const bool grows = bytes > static_cast<std::uint64_t>(s.st_size);
  auto change = d.model.before_resize(file, grows ? file_change::kind::grow_to : file_change::kind::cut_to, bytes);
  if (const int rc = raw::truncate(file, bytes); rc != 0) return rc;
  if (change.size_before != bytes) d.model.add(id, std::move(change));
  auto& n = d.model.at(id);
  n.allocated_bytes = std::min(n.allocated_bytes, bytes);
  return now.answer(0);
}

}  // namespace

std::optional<int> disk_calls::resize(int file, off_t bytes) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto id = d.find(file);
  if (id == no_node || bytes < 0 || (fcntl(file, F_GETFL) & O_ACCMODE) == O_RDONLY) return std::nullopt;
  return resize_file(d, id, file, static_cast<std::uint64_t>(bytes));
}

std::optional<int> disk_calls::resize(const char* path, off_t bytes) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto id = d.find(AT_FDCWD, path);
  if (id == no_node || bytes < 0 || d.model.at(id).is_directory) return std::nullopt;
  const raw::descriptor file(raw::open_at(AT_FDCWD, path, O_RDWR | O_CLOEXEC, 0));
  if (!file) return -1;
  return resize_file(d, id, file.get(), static_cast<std::uint64_t>(bytes));
}

std::optional<int> disk_calls::allocate(int file, int mode, off_t at, off_t bytes) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto id = d.find(file);
  if (id == no_node || at < 0 || bytes <= 0) return std::nullopt;
  if ((mode & ~FALLOC_FL_KEEP_SIZE) != 0) return failed(EOPNOTSUPP);
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  auto& n = d.model.at(id);
  const auto end = static_cast<std::uint64_t>(at) + static_cast<std::uint64_t>(bytes);
  if (d.room && end > n.allocated_bytes && end - n.allocated_bytes > *d.room) return failed(ENOSPC);
  auto change = d.model.before_resize(file, file_change::kind::grow_to, end);
  if (const int rc = raw::allocate(file, mode, at, bytes); rc != 0) return rc;
  d.reserve_space(n, end, static_cast<std::size_t>(bytes));
  if ((mode & FALLOC_FL_KEEP_SIZE) == 0 && change.size_before < end) d.model.add(id, std::move(change));
  return now.answer(0);
}

std::optional<int> disk_calls::rename_at(int from, const char* old_path, int to, const char* new_path, unsigned flags) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto old_place = d.model.place_of(from, old_path), new_place = d.model.place_of(to, new_path);
  if (!old_place && !new_place) return std::nullopt;
  if (!old_place || !new_place) return failed(EXDEV);
  if ((flags & ~static_cast<unsigned>(RENAME_NOREPLACE)) != 0) return failed(EINVAL);
  const auto id = d.find(from, old_path), replaced = d.find(to, new_path);
  if (id == no_node || id == replaced || (replaced != no_node && flags != 0)) return std::nullopt;
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  if (replaced != no_node && !d.model.at(replaced).is_directory) d.model.keep(to, new_path, replaced);
  if (const int rc = raw::rename_at(from, old_path, to, new_path, flags); rc != 0) return rc;
  d.model.add({*new_place, id, old_place});
  return now.answer(0);
}

std::optional<int> disk_calls::unlink_at(int directory, const char* path, int flags) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto at = d.model.place_of(directory, path);
  const auto id = d.find(directory, path);
  if (!at || id == no_node || d.model.at(id).is_directory != ((flags & AT_REMOVEDIR) != 0)) return std::nullopt;
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  if (!d.model.at(id).is_directory) d.model.keep(directory, path, id);
  if (const int rc = raw::unlink_at(directory, path, flags); rc != 0) return rc;
  d.model.add({*at, no_node, {}});
  return now.answer(0);
}

std::optional<int> disk_calls::link_at(int from, const char* old_path, int to, const char* new_path, int flags) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto at = d.model.place_of(to, new_path);
  if (!at) return std::nullopt;
  const auto id = d.find(from, old_path);
  if (id == no_node) return failed(EXDEV);
  if (d.find(to, new_path) != no_node) return std::nullopt;
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  if (const int rc = raw::link_at(from, old_path, to, new_path, flags); rc != 0) return rc;
  d.model.add({*at, id, {}});
  return now.answer(0);
}

std::optional<int> disk_calls::make_directory_at(int directory, const char* path, mode_t mode) {
  if (!active()) return std::nullopt;
  const disk_lock lock;
  auto& d = *faulty_disk::state::active;
  const auto at = d.model.place_of(directory, path);
  if (!at || d.find(directory, path) != no_node) return std::nullopt;
  const auto now = d.next_turn();
  if (!now.has_effect()) return failed(now.error);
  if (const int rc = raw::make_directory_at(directory, path, mode); rc != 0) return rc;
  struct stat s {};
  if (fstatat(directory, path, &s, 0) == 0) d.model.add({*at, d.model.add_node(s), {}});
  return now.answer(0);
}

}  // namespace crema::testing
