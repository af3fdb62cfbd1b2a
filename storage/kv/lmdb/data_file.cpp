#include "storage/kv/lmdb/data_file.hpp"

#include <endian.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#define XXH_INLINE_ALL  // most keys and values are so short that a call would cost as much as their hash
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <exception>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "core/base/text/program_name.hpp"
#include "core/encoding/wire.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

std::string advice(storage_errc code) {
  switch (code) {
    case storage_errc::full: return "free disk space";
    case storage_errc::io: return with_program_name("check the disk and the kernel's log, then restart crema: it recovers from disk");
    case storage_errc::locked: return "stop the other process";
    case storage_errc::corrupt:
      return with_program_name("'crema recover' shows which data can be recovered from this directory or from a backup");
    case storage_errc::format:
      return with_program_name("use a data directory that crema has created, with the version of crema that created it");
    case storage_errc::stopped:
    case storage_errc::expired:
    case storage_errc::outdated: return "try again";
    case storage_errc::unsupported:
      return "a limit of the store was exceeded (memory, concurrent readers or key size), so reduce the load or raise that limit";
  }
  return "";
}

// In the byte order of the file.
std::uint32_t check_of(table t, std::string_view key, std::string_view value) noexcept {
  const auto place = XXH3_64bits_withSeed(key.data(), key.size(), static_cast<XXH64_hash_t>(t));
  static_assert(check_bytes == sizeof(std::uint32_t));
  return htole32(static_cast<std::uint32_t>(XXH3_64bits(value.data(), value.size()) ^ (place * 0x9E3779B97F4A7C15ULL)));
}

[[noreturn]] void reject_value(table t, const std::string& entry, const char* why) {
  throw storage_error(storage_errc::corrupt, corruption_message(t, entry, why));
}

MDB_dbi main_table(MDB_txn* txn) {
  MDB_dbi dbi = 0;
  check(mdb_dbi_open(txn, nullptr, 0, &dbi), "open the list of tables");
  return dbi;
}

// Tests whether the file system supports preallocation. The test reserves a block that the file already has, so that nothing changes.
bool can_reserve(int file) { return fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 1) == 0 || (errno != EOPNOTSUPP && errno != ENOSYS); }

void require_space(int file, std::uint64_t bytes, const fs::path& directory, const copy_limits& limits) {
  const auto free = disk_bytes_free(file);
  if (free >= bytes + limits.free_bytes_min) return;
  throw storage_error(
      storage_errc::full,
      "The copy takes about " + std::to_string(limits.bytes_expected >> 20U) + " MiB, and the disk of " + directory.string() + " has " +
          std::to_string(free >> 20U) + " MiB free, of which " + std::to_string(limits.free_bytes_min >> 20U) +
          " MiB are reserved (data.reserveBytes, and space that is allocated in advance); free disk space, or choose another disk.");
}

// Reads from the pipe until the buffer is full. Only the last chunk is short, so the sizes of the writes do not depend on the timing of the
// two threads. The simulation needs that to be deterministic.
std::size_t fill(std::vector<char>& piece, int from) {
  std::size_t bytes = 0;
  while (const auto n = read(from, piece.data() + bytes, piece.size() - bytes)) {
    if (n < 0 && errno != EINTR) check(errno, "read the data to copy");
    if (n > 0) bytes += static_cast<std::size_t>(n);
  }
  return bytes;
}

// Copies the data from the pipe that LMDB writes to into the target file.
void write_copy(int from, int to, const fs::path& directory, const copy_limits& limits) {
  constexpr std::uint64_t sync_each_bytes = 32ULL << 20U;  // bounds the delay of concurrent commits
  std::vector<char> piece(1U << 20U);
  std::uint64_t unsynced = 0;
  while (const auto bytes = fill(piece, from)) {
    if (limits.stop.stop_requested()) throw storage_error(storage_errc::stopped, "The copy was stopped; the partial copy was removed.");
    require_space(to, bytes, directory, limits);
    if (!write_all(to, {piece.data(), bytes})) check(errno, "write the copy");
    if ((unsynced += bytes) < sync_each_bytes) continue;
    if (fdatasync(to) != 0) check(errno, "sync the copy");
    unsynced = 0;
  }
  if (fsync(to) != 0) check(errno, "sync the copy");
}

void copy_through_pipe(MDB_env* env, int to, const fs::path& directory, const copy_limits& limits) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) check(errno, "copy the store");
  file_descriptor from(ends[0]), into(ends[1]);
  (void)fcntl(into.get(), F_SETPIPE_SZ, 1 << 20);  // a larger pipe saves thread switches; the kernel may not allow it
  std::exception_ptr failed;
  std::thread writer([&] {
    try {
      write_copy(from.get(), to, directory, limits);
    } catch (...) {
      failed = std::current_exception();
      from.reset();  // closing the pipe makes LMDB's next write fail, which ends its copy
    }
  });
  std::exception_ptr damaged;
  int rc = 0;
  try {
    rc = mdb_env_copyfd2(env, into.get(), MDB_CP_COMPACT);
  } catch (...) { damaged = std::current_exception(); }
  into.reset();
  writer.join();
  if (failed) std::rethrow_exception(failed);
  if (damaged) std::rethrow_exception(damaged);
  check(rc, "copy the store");
}

// Marks a copy of the data file as closed. The copy has inherited its source's open_marker, which says that the file is in use, although no
// process has the copy open.
void mark_as_closed(const fs::path& file, std::uint64_t bytes) {
  const auto env = create_env("open the copy");
  constexpr std::uint64_t room_for_the_mark = 1ULL << 20U;
  check(mdb_env_set_mapsize(env.get(), bytes + room_for_the_mark), "open the copy");
  check(mdb_env_open(env.get(), file.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, private_file_mode), "open the copy");
  auto writer = begin_txn(env.get(), 0, "write to the copy");
  write_mark(writer.get(), {});
  check(mdb_txn_commit(writer.release()), "write to the copy");
}

}  // namespace

storage_errc errc_of(int rc) noexcept {
  switch (rc) {
    case MDB_MAP_FULL:
    case MDB_TXN_FULL:
    case ENOSPC:
    case EDQUOT: return storage_errc::full;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_CURSOR_FULL:
    case MDB_PAGE_FULL: return storage_errc::corrupt;
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE: return storage_errc::format;
    case MDB_READERS_FULL:
    case MDB_BAD_VALSIZE:
    case ENOMEM: return storage_errc::unsupported;
    default: return storage_errc::io;
  }
}

void check(int rc, const char* doing) {
  if (rc == 0) return;
  const auto code = errc_of(rc);
  const auto what_to_do = rc == MDB_MAP_FULL ? "raise data.mapBytesMax" : advice(code);
  throw storage_error(code, std::string("Cannot ") + doing + ": " + mdb_strerror(rc) + "; " + what_to_do + ".");
}

owned_env create_env(const char* doing) {
  MDB_env* env = nullptr;
  check(mdb_env_create(&env), doing);
  return owned_env(env);
}

owned_txn begin_txn(MDB_env* env, unsigned flags, const char* doing) {
  MDB_txn* txn = nullptr;
  check(mdb_txn_begin(env, nullptr, flags, &txn), doing);
  return owned_txn(txn);
}

std::uint64_t whole_pages(std::uint64_t bytes) {
  const auto page = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  return (bytes + page - 1) / page * page;
}

std::uint64_t length_of(int file) {
  struct stat found {};
  if (fstat(file, &found) != 0) check(errno, "inspect the data file");
  return static_cast<std::uint64_t>(found.st_size);
}

std::uint64_t disk_bytes_free(int file) {
  struct statvfs found {};
  if (fstatvfs(file, &found) != 0) check(errno, "read the free space of the disk");
  return static_cast<std::uint64_t>(found.f_bavail) * found.f_frsize;
}

std::string corruption_message(table t, const std::string& what, const std::string& why) {
  const bool is_truth = t == table::journal || t == table::schemas;
  return what + " is damaged (" + why +
         with_program_name(
             "). In a cluster, the node may get a new copy from another replica. Otherwise run 'crema verify', then 'crema restore' "
             "from ") +
         (is_truth ? "a backup" : "this directory, which rebuilds the damaged data from the journal");
}

[[gnu::flatten]] void check_values(table t, std::span<entry_view> entries, entry_namer name_entry) {
  for (auto& e : entries) e.value = checked_value(t, e.key, e.value, name_entry);
}

void append_check(table t, std::string_view key, std::string_view value, std::string& out) {
  const auto check = check_of(t, key, value);
  out.assign(value).append(reinterpret_cast<const char*>(&check), check_bytes);
}

std::string_view checked_value(table t, std::string_view key, std::string_view stored, entry_namer name_entry) {
  if (stored.size() < check_bytes) reject_value(t, name_entry(t, key), "it is too short");
  const auto value = stored.substr(0, stored.size() - check_bytes);
  std::uint32_t check = 0;
  std::memcpy(&check, value.end(), check_bytes);
  if (check != check_of(t, key, value)) reject_value(t, name_entry(t, key), "it does not match its checksum");
  return value;
}

file_identity identity_of(int file) {
  struct statx found {};
  if (statx(file, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &found) != 0) check(errno, "inspect the data file");
  constexpr std::uint64_t ns_per_s = 1'000'000'000;
  file_identity id{found.stx_ino, 0};
  if ((found.stx_mask & STATX_BTIME) != 0)
    id.birth_time_ns = static_cast<std::uint64_t>(found.stx_btime.tv_sec) * ns_per_s + found.stx_btime.tv_nsec;
  return id;
}

std::optional<open_marker> read_mark(MDB_txn* txn) {
  auto key = to_val(open_marker_key);
  MDB_val bytes{};
  const int rc = mdb_get(txn, main_table(txn), &key, &bytes);
  if (rc == MDB_NOTFOUND) return std::nullopt;
  check(rc, "read the data file's in-use marker");
  try {
    const auto all = to_view(bytes);
    wire::reader in(all);
    open_marker mark;
    mark.open = in.byte() != 0;
    mark.file.inode = in.fixed64();
    mark.file.birth_time_ns = in.fixed64();
    const auto expected = in.fixed64();
    return expected == XXH3_64bits(all.data(), all.size() - 8) ? std::optional(mark) : std::nullopt;
  } catch (const decode_error&) { return std::nullopt; }
}

void write_mark(MDB_txn* txn, const open_marker& mark) {
  std::string bytes(1, mark.open ? '\1' : '\0');
  wire::put_fixed64(bytes, mark.file.inode);
  wire::put_fixed64(bytes, mark.file.birth_time_ns);
  wire::put_fixed64(bytes, XXH3_64bits(bytes.data(), bytes.size()));
  auto key = to_val(open_marker_key);
  MDB_val value{bytes.size(), bytes.data()};
  check(mdb_put(txn, main_table(txn), &key, &value, 0), "write the data file's in-use marker");
}

// The mapping is matched by both path and inode, because a file on another disk may have the same inode.
std::span<std::byte> mapping_of(int file) {
  struct stat wanted {};
  std::error_code error;
  const auto name = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file), error).string();
  if (error || fstat(file, &wanted) != 0) return {};
  std::ifstream maps("/proc/self/maps");
  std::string line;
  while (std::getline(maps, line)) {
    std::uintptr_t begin = 0, end = 0;
    unsigned long long inode = 0;
    if (std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR " %*s %*s %*s %llu", &begin, &end, &inode) == 3 && inode == wanted.st_ino &&
        line.ends_with(" " + name))
      return {reinterpret_cast<std::byte*>(begin), end - begin};  // NOLINT(performance-no-int-to-ptr): the kernel reports a number
  }
  return {};
}

zero_padding::zero_padding(int file, std::uint64_t needed_bytes) : file_(file), needed_bytes_(needed_bytes) {
  const auto whole = mapping_of(file);
  const auto from = whole_pages(length_of(file)), to = whole_pages(needed_bytes);
  if (to <= from) return;  // no whole page is missing, and the rest of a partial page reads as zeros
  if (whole.size() < to) check(EFAULT, "find the data file in memory");
  hidden_ = whole.subspan(from, to - from);
  map(-1, MAP_PRIVATE | MAP_ANONYMOUS, 0);
}

void zero_padding::materialize() {
  const auto from = whole_pages(length_of(file_));
  if (ftruncate(file_, static_cast<off_t>(needed_bytes_)) != 0) check(errno, "prepare the data file");
  if (!hidden_.empty()) map(file_, MAP_SHARED, from);
}

void zero_padding::map(int file, int flags, std::uint64_t from) const {
  if (mmap(hidden_.data(), hidden_.size(), PROT_READ, flags | MAP_FIXED, file, static_cast<off_t>(from)) == MAP_FAILED)
    check(errno, "map the data file");
}

preallocation::preallocation(int file, const limits& l) : file_(file), limits_(l), is_enabled_(l.step_bytes > 0 && can_reserve(file)) {
  constexpr std::uint64_t block_bytes = 512;  // the unit of st_blocks, on any file system
  struct stat found {};
  if (fstat(file_, &found) == 0 && static_cast<std::uint64_t>(found.st_blocks) * block_bytes > static_cast<std::uint64_t>(found.st_size))
    release_unused();
}

preallocation::~preallocation() {
  if (end_ > 0) release_unused();
}

void preallocation::reserve_ahead(std::uint64_t used_bytes) noexcept try {
  if (!is_enabled_) return;
  const lock_guard guard(mutex_);
  const auto wanted = std::min(used_bytes + limits_.step_bytes, limits_.file_bytes_max);
  const auto from = std::max(used_bytes, end_.load());
  if (bytes_ahead(used_bytes) >= limits_.step_bytes / 2 || wanted <= from) {
    has_capacity_ = true;
    return;
  }
  const bool fits = disk_bytes_free(file_) >= limits_.reserve_bytes + (wanted - from);
  has_capacity_ = fits && reserve(from, wanted - from);
} catch (const storage_error&) {  // free space is unknown; the next commit reports the disk error
}

// Uses fallocate instead of posix_fallocate. On a file system without preallocation, posix_fallocate would write every block, which is
// slow.
bool preallocation::reserve(std::uint64_t from, std::uint64_t bytes) noexcept {
  if (fallocate(file_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(from), static_cast<off_t>(bytes)) == 0) {
    end_ = from + bytes;
    return true;
  }
  return errno == EINTR;  // after an interruption, the next reserve_ahead() tries again
}

std::uint64_t preallocation::bytes_ahead(std::uint64_t used_bytes) const noexcept {
  const auto end = end_.load();
  return end > used_bytes ? end - used_bytes : 0;
}

// Truncating a file to its current length releases the blocks after its end. A failure is harmless: they stay reserved.
void preallocation::release_unused() noexcept {
  struct stat found {};
  if (fstat(file_, &found) != 0 || ftruncate(file_, found.st_size) != 0) return;
  end_ = 0;
}

void copy_data_file(MDB_env* env, const fs::path& directory, const copy_limits& limits) {
  const auto unfinished = directory / unfinished_copy_name;
  const file_descriptor file(open_private(unfinished, O_RDWR | O_CREAT | O_EXCL));
  if (file.get() < 0) check(errno, "create the copy's file");
  try {
    require_space(file.get(), limits.bytes_expected, directory, limits);
    copy_through_pipe(env, file.get(), directory, limits);
    mark_as_closed(unfinished, fs::file_size(unfinished));
    rename_durably(unfinished, directory / data_file_name);
  } catch (...) {
    std::error_code error;
    fs::remove(unfinished, error);  // if this also fails, the file's name shows that it is incomplete
    throw;
  }
}

}  // namespace crema::storage
