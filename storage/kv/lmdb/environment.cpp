#include "storage/kv/lmdb/environment.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <stdexcept>
#include <string>

#include "core/base/process/c_deleter.hpp"
#include "core/base/process/small_pages.hpp"
#include "core/base/text/program_name.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/directory/not_current.hpp"
#include "storage/kv/lmdb/map_size.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

// The largest data file that an unfinished creation can leave behind. The first commit writes only about 100 KiB, so a larger file holds
// other data and must not be deleted.
constexpr std::uint64_t unfinished_file_bytes_max = 4ULL << 20U;

std::string what_to_do() { return recovery_advice() + " If this is the wrong directory, give another one with --data"; }

[[noreturn]] void reject_missing_data(const fs::path& directory) {
  throw_format_error("there is no crema data in " + directory.string() + "; give the right directory, or restore a backup");
}

std::optional<std::uint64_t> size_of(const fs::path& file) {
  std::error_code error;
  const auto bytes = fs::file_size(file, error);
  if (error == std::errc::no_such_file_or_directory) return std::nullopt;
  if (error)
    throw storage_error(storage_errc::io,
                        "Cannot access " + file.string() + ": " + error.message() + "; check the disk and the read permissions.");
  return bytes;
}

void remove_unfinished_files(const fs::path& directory, std::uint64_t bytes) {
  const auto file = directory / data_file_name;
  if (bytes > unfinished_file_bytes_max)
    throw storage_error(storage_errc::corrupt, "The directory " + directory.string() + " is marked as being initialized, but " +
                                                   file.string() + " has " + std::to_string(bytes >> 20U) + " MiB" + what_to_do() + ".");
  remove_file(file);
  remove_file(directory / "lock.mdb");
}

[[noreturn]] void reject_missing(const fs::path& directory, bool something_was) {
  const auto name = (directory / data_file_name).string();
  if (fs::exists(directory / unfinished_copy_name))
    throw storage_error(storage_errc::corrupt,
                        "The backup in " + directory.string() + " was not finished; make a new backup, or use an older backup.");
  if (!something_was) reject_missing_data(directory);
  throw storage_error(storage_errc::corrupt, "The file " + name + " is missing from an initialized directory" + what_to_do() + ".");
}

// Whether the data file must be created. The caller holds the directory lock.
//
// LMDB initializes a missing or empty file, so a lost or truncated store would open as an empty store. Therefore the data file is created
// only in a new directory, which is first marked as being created (storage/kv/directory/data_directory.hpp). If an earlier creation did not
// finish, this function removes its files.
bool needs_new_file(const fs::path& directory, const lmdb_options& options) {
  const auto file = directory / data_file_name;
  const auto contents = read_contents(directory);
  if (contents && contents->several)
    throw_format_error(
        "the data directory " + directory.string() +
        " holds several systems, each in a directory of its own; give one system's directory with --data, or serve them with --all");
  const auto bytes = size_of(file);
  if (contents && contents->state == directory_state::being_restored && !options.to_restore) throw unfinished_restore_error();
  if (contents && contents->state != directory_state::whole) {
    if (options.read_only)
      throw_format_error("the data in " + directory.string() + " was not fully initialized and is empty; give the right directory");
    remove_unfinished_files(directory, bytes.value_or(0));
    return true;
  }
  if (!bytes) {
    const bool something_was = contents || fs::exists(directory / "lock.mdb");
    if (options.read_only || options.must_exist || something_was || fs::exists(directory / unfinished_copy_name))
      reject_missing(directory, something_was);
    return true;
  }
  if (*bytes == 0)
    throw storage_error(storage_errc::corrupt, "The file " + file.string() + " is empty: its contents are lost" + what_to_do() + ".");
  return false;
}

// Creates the directory, unless the options require that it exists already.
const fs::path& prepared(const fs::path& directory, const lmdb_options& options) {
  if (!options.read_only && !options.must_exist)
    make_private_directories(directory);
  else if (!fs::is_directory(directory))
    reject_missing_data(directory);
  return directory;
}

// Counts the pages with number `first` or higher in LMDB's list of free pages.
std::uint64_t free_pages_from(MDB_txn* reader, std::uint64_t first) {
  constexpr MDB_dbi free_table = 0;  // LMDB's internal table of free pages, opened as LMDB's tools do
  MDB_cursor* opened = nullptr;
  check(mdb_cursor_open(reader, free_table, &opened), "read the free pages");
  const std::unique_ptr<MDB_cursor, process::c_deleter<mdb_cursor_close>> at(opened);
  MDB_val key{}, list{};  // each list is a count followed by that many page numbers, as native words
  const auto word = [&](std::size_t i) {
    std::size_t w = 0;
    std::memcpy(&w, static_cast<const char*>(list.mv_data) + i * sizeof(w), sizeof(w));
    return w;
  };
  std::uint64_t n = 0;
  int rc = 0;
  while ((rc = mdb_cursor_get(at.get(), &key, &list, MDB_NEXT)) == 0)
    for (std::size_t i = 1; i < list.mv_size / sizeof(std::size_t) && i <= word(0); ++i) n += word(i) >= first ? 1 : 0;
  if (rc != MDB_NOTFOUND) check(rc, "read the free pages");
  return n;
}

// Allocates the disk blocks of LMDB's lock file. LMDB itself extends that file without writing to it, and then maps it into memory. On a
// full disk, the first access to a mapped page would raise SIGBUS.
void allocate_lock_file(const fs::path& path, unsigned readers) {
  constexpr off_t header_bytes_max = 256, reader_bytes = 64;
  const auto bytes = header_bytes_max + reader_bytes * readers;
  if (struct stat found{}; ::stat(path.c_str(), &found) == 0 && found.st_blocks * S_BLKSIZE >= bytes) return;
  const file_descriptor file(open_private(path, O_RDWR | O_CREAT));
  if (file.get() < 0 || (fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, bytes) != 0 && errno != EOPNOTSUPP)) check(errno, "open the store");
}

// LMDB asserts on damaged pages, which would abort the process. This handler throws an exception through LMDB's C stack frames instead.
// That works because the supported platforms have unwind tables for C code; without them, the exception would end the process.
void assertion_failed(MDB_env*, const char* text) {
  throw storage_error(storage_errc::corrupt, std::string("The data file is damaged (") + text + ")" + recovery_advice());
}

}  // namespace

environment::environment(const fs::path& directory, const lmdb_options& options, std::shared_ptr<directory_lock> lock)
    : directory_(prepared(directory, options)),
      options_(options),
      lock_(lock ? std::move(lock)
                 : std::make_shared<directory_lock>(directory_, options.read_only ? directory_use::read : directory_use::write)) {
  options_.map_bytes_max = map_bytes_for(directory_, options.map_bytes_max);
  const bool is_new = needs_new_file(directory_, options);
  directory_file_.reset(open_private(directory_, O_RDONLY | O_DIRECTORY));
  if (directory_file_.get() < 0) check(errno, "open the data directory");
  if (is_new)
    write_contents(directory_, {false, options.to_restore ? directory_state::being_restored : directory_state::being_created, {}});
  open_env();
  if (is_new)
    make_tables();
  else
    open_existing();
  if (!options_.read_only) sync_path(directory_);
}

environment::~environment() {
  for (auto* reader : idle_) mdb_txn_abort(reader);
  mark_closed();
}

void environment::open_env() {
  env_ = create_env("set up LMDB");
  check(mdb_env_set_assert(env_.get(), assertion_failed), "set up LMDB");
  check(mdb_env_set_mapsize(env_.get(), whole_pages(options_.map_bytes_max)), "set the store's maximum size");
  check(mdb_env_set_maxreaders(env_.get(), options_.readers_max), "set the number of readers");
  check(mdb_env_set_maxdbs(env_.get(), table_count), "set the number of tables");
  // A read-only process needs no LMDB lock file, because the directory's lock keeps writers out.
  if (!options_.read_only) allocate_lock_file(directory_ / "lock.mdb", options_.readers_max);
  const unsigned flags = MDB_NOTLS | (options_.read_only ? MDB_RDONLY | MDB_NOLOCK : 0U);
  {
    const process::small_pages for_lists;  // avoids huge pages for the 3 MiB of page lists that LMDB allocates and rarely fills
    check(mdb_env_open(env_.get(), directory_.c_str(), flags, private_file_mode), "open the store");
  }
  MDB_envinfo info{};
  MDB_stat stat{};
  check(mdb_env_stat(env_.get(), &stat), "read the store's size");
  check(mdb_env_get_fd(env_.get(), &file_), "read the store's size");
  page_bytes_ = stat.ms_psize;
  if (!options_.read_only) grow_map();
  check(mdb_env_info(env_.get(), &info), "read the store's size");
  const preallocation::limits to_write{options_.preallocate_bytes, options_.reserve_bytes, info.me_mapsize};
  preallocation_.emplace(file_, options_.read_only ? preallocation::limits{} : to_write);
  if (length_of(file_) < used_bytes()) zeros_.emplace(file_, used_bytes());
  int dead = 0;
  check(mdb_reader_check(env_.get(), &dead), "clear stale readers");
}

// Enlarges the memory map beyond the configured size limit if the store is near that limit. The limit applies only to new work, and work in
// progress may use this extra room. So a store that stopped at its limit, or whose limit was lowered, can open again and finish that work.
void environment::grow_map() {
  map_reserve_bytes_ = std::min(options_.map_reserve_bytes, options_.map_bytes_max / 4);
  near_limit_ = used_bytes() + map_reserve_bytes_ > options_.map_bytes_max;
  if (near_limit_) check(mdb_env_set_mapsize(env_.get(), whole_pages(used_bytes() + map_reserve_bytes_)), "set the store's maximum size");
}

shortage environment::current_shortage() const noexcept {
  if (near_limit_.load(std::memory_order_relaxed)) return shortage::limit;
  return preallocation_->has_capacity() ? shortage::none : shortage::disk;
}

void environment::reclaim_space() noexcept {
  const auto used = used_bytes();
  near_limit_.store(used + map_reserve_bytes_ > options_.map_bytes_max, std::memory_order_relaxed);
  preallocation_->reserve_ahead(used);
}

void environment::make_tables() {
  auto txn = begin_txn(env_.get(), 0, "create the tables");
  check(mdb_dbi_open(txn.get(), nullptr, 0, &list_of_tables_), "create the tables");
  for (std::size_t i = 0; i < table_count; ++i)
    check(mdb_dbi_open(txn.get(), std::string(name_of(static_cast<table>(i))).c_str(), MDB_CREATE, &tables_[i]), "create the tables");
  check(mdb_txn_commit(txn.release()), "create the tables");
}

void environment::open_existing() {
  is_marked_complete_ = read_contents(directory_).has_value();
  auto reader = begin_txn(env_.get(), MDB_RDONLY, "open the tables");
  open_tables(reader.get());
  check_open_marker(reader.get());
  check(mdb_txn_commit(reader.release()), "open the tables");
  if (zeros_ && !options_.read_only && !in_doubt_) zeros_->materialize();
}

std::optional<std::string_view> environment::main_database_entry(MDB_txn* reader, std::string_view name) const {
  MDB_val key = to_val(name), value{};
  if (mdb_get(reader, list_of_tables_, &key, &value) != 0) return std::nullopt;
  return to_view(value);
}

// Opens the tables, and rejects an incomplete file. A valid store has all tables, because its first commit creates them together. It also
// has at least one entry, which its second commit has written.
void environment::open_tables(MDB_txn* reader) {
  std::size_t entries = 0;
  check(mdb_dbi_open(reader, nullptr, 0, &list_of_tables_), "open the tables");
  for (std::size_t i = 0; i < table_count; ++i) {
    const std::string name(name_of(static_cast<table>(i)));
    MDB_stat stat{};
    const int rc = mdb_dbi_open(reader, name.c_str(), 0, &tables_[i]);
    if (rc != 0) reject_torn("its table '" + name + "' is missing");
    check(mdb_stat(reader, tables_[i], &stat), "open the tables");
    entries += stat.ms_entries;
  }
  if (entries == 0) reject_torn("all its tables are empty");
}

void environment::check_open_marker(MDB_txn* reader) {
  if (options_.read_only) return;  // a read-only store skips this check, and detects damage when it reads the damaged data
  const auto mark = read_mark(reader);
  const bool cut = is_truncated(reader);
  if (cut && mark && !mark->open) reject_torn("it is shorter than its contents require");
  in_doubt_ = cut || !mark || (mark->open && !mark->file.may_be(identity_of(file_)));
}

// An intact file may end before its last page: pages that one transaction allocates and frees again are never written, but are listed as
// free. So the file is truncated only if a missing page is not in the free list.
bool environment::is_truncated(MDB_txn* reader) const {
  if (length_of(file_) >= used_bytes()) return false;
  const auto first = length_of(file_) / page_bytes_, missing = used_bytes() / page_bytes_ - first;
  try {
    return free_pages_from(reader, first) != missing;
  } catch (const storage_error&) { return true; }  // the list of free pages is itself in the missing part
}

void environment::reject_torn(const std::string& why) const {
  throw storage_error(storage_errc::corrupt, "The file " + (directory_ / data_file_name).string() + " is incomplete (" + why +
                                                 "): it was copied while a node wrote it, or truncated" + recovery_advice());
}

std::string environment::integrity_warning() const {
  if (!in_doubt_) return {};
  return "The file " + (directory_ / data_file_name).string() +
         " was not closed properly: it was copied while a node had it open, or truncated";
}

void environment::accept() {
  if (!in_doubt_) return;
  if (zeros_) zeros_->materialize();
  in_doubt_ = false;
}

MDB_txn* environment::acquire_reader() {
  MDB_txn* reader = nullptr;
  {
    const lock_guard guard(mutex_);
    if (!idle_.empty()) {
      reader = idle_.back();
      idle_.pop_back();
    }
  }
  if (reader == nullptr) {
    check(mdb_txn_begin(env_.get(), nullptr, MDB_RDONLY, &reader), "take a snapshot");
    const lock_guard guard(mutex_);
    idle_.reserve(++readers_made_);
  } else if (const int rc = mdb_txn_renew(reader); rc != 0) {
    mdb_txn_abort(reader);
    check(rc, "take a snapshot");
  }
  return reader;
}

void environment::release_reader(MDB_txn* reader) noexcept {
  mdb_txn_reset(reader);  // keeps the slot in the reader table, but releases the snapshot
  const lock_guard guard(mutex_);
  idle_.push_back(reader);  // cannot allocate, because acquire_reader() has reserved room for every reader
}

MDB_txn* environment::begin_write() {
  if (writing_.load() == std::this_thread::get_id()) throw std::logic_error("this thread has a write transaction open already");
  if (options_.read_only) throw storage_error(storage_errc::unsupported, "The data were opened read-only, so they cannot be changed.");
  if (in_doubt_)
    throw storage_error(
        storage_errc::corrupt,
        integrity_warning() +
            with_program_name(
                "; 'crema serve' verifies all data before it serves, and 'crema restore' creates a new directory from its journal."));
  if (broken_)
    throw storage_error(
        storage_errc::io,
        with_program_name("An earlier write to the store failed, so the state on disk is unknown; restart crema: it recovers from disk."));
  auto* const writer = begin_txn(env_.get(), 0, "begin to write").release();
  writing_ = std::this_thread::get_id();
  return writer;
}

void environment::commit(MDB_txn* writer, bool changed) {
  try {
    if (changed) require_disk_space();
    if (changed && !marked_open_) write_mark(writer, {true, identity_of(file_)});
  } catch (...) {
    abort(writer);
    throw;
  }
  // `writing_` is cleared before the commit, because another thread may begin to write as soon as the commit releases LMDB's writer mutex.
  writing_ = std::thread::id{};
  int rc = 0;
  try {
    const paced_sync evenly(file_, used_bytes());
    rc = mdb_txn_commit(writer);
    if (rc != 0 && has_panicked()) rc = MDB_PANIC;
  } catch (...) {  // corruption was found; the transaction's state is undefined
    broken_ = true;
    throw;
  }
  // After a failed sync, the kernel may mark the lost pages as clean. A retry would then appear to succeed without writing them.
  if (rc != 0 && errc_of(rc) == storage_errc::io) broken_ = true;
  check(rc, "commit");
  if (!changed) return;
  marked_open_ = true;
  if (!is_marked_complete_) mark_complete();
  reclaim_space();
}

// After any failure to write its meta page, LMDB rejects all reads and writes.
bool environment::has_panicked() const noexcept {
  MDB_txn* reader = nullptr;
  const int rc = mdb_txn_begin(env_.get(), nullptr, MDB_RDONLY, &reader);
  if (rc == 0) mdb_txn_abort(reader);
  return rc == MDB_PANIC;
}

// After the first commit the store may hold acknowledged data, so it must never be recreated.
void environment::mark_complete() try {
  const lock_guard guard(marker_mutex_);
  if (is_marked_complete_) return;
  write_contents(directory_, {false, directory_state::whole, {}});
  is_marked_complete_ = true;
} catch (const storage_error&) {
  broken_ = true;
  throw;
}

// Records in the data file that it was closed cleanly. If this fails, the file stays marked as open. That is harmless: it only causes a
// copy of the file to be verified before use.
void environment::mark_closed() noexcept {
  if (!marked_open_ || broken_) return;
  MDB_txn* writer = nullptr;
  if (mdb_txn_begin(env_.get(), nullptr, 0, &writer) != 0) return;
  try {
    write_mark(writer, {false, identity_of(file_)});
  } catch (const storage_error&) {
    mdb_txn_abort(writer);
    return;
  }
  (void)mdb_txn_commit(writer);
}

void environment::abort(MDB_txn* writer) noexcept {
  writing_ = std::thread::id{};
  mdb_txn_abort(writer);
}

// The offset at which the used part of the file ends. Free pages inside that part count as used, because they still occupy disk blocks.
std::uint64_t environment::used_bytes() const noexcept {
  MDB_envinfo info{};
  mdb_env_info(env_.get(), &info);
  return (info.me_last_pgno + 1) * page_bytes_;
}

// Throws if no preallocated blocks are left and the disk's free space is below the configured reserve. Querying the free space at each
// commit is cheap: about half a microsecond, against hundreds for the commit.
void environment::require_disk_space() const {
  if (options_.reserve_bytes == 0 || preallocation_->bytes_ahead(used_bytes()) > 0) return;
  if (const auto available = disk_bytes_free(directory_file_.get()); available < options_.reserve_bytes)
    throw storage_error(storage_errc::full, "Only " + std::to_string(available >> 20U) + " MiB are free on the disk of " +
                                                directory_.string() + ", less than the reserve of " +
                                                std::to_string(options_.reserve_bytes >> 20U) + " MiB; free disk space.");
}

void environment::copy_to(const fs::path& directory, const std::stop_token& stop) {
  make_empty_directory(directory);
  copy_data_file(env_.get(), directory, {usage().bytes_used, options_.reserve_bytes + options_.preallocate_bytes, stop});
}

std::shared_ptr<environment> environment::make_successor(const fs::path& directory) {
  auto options = options_;
  options.reserve_bytes += std::exchange(options.preallocate_bytes, 0);
  options.must_exist = options.to_restore = false;
  if (const auto needed = usage().bytes_used + options.reserve_bytes; disk_bytes_free(directory_file_.get()) < needed)
    throw storage_error(storage_errc::full, "Rewriting the data file in " + directory_.string() + " needs " +
                                                std::to_string(needed >> 20U) + " MiB; free disk space.");
  make_empty_directory(directory);
  return std::make_shared<environment>(directory, options);
}

// LMDB's lock file describes one data file, so it is removed together with the old data file. Readers of the old data file keep the old
// lock file open.
std::shared_ptr<environment> environment::replace_by(const fs::path& directory) {
  abort(begin_write());  // throws unless all commits are known to be on disk
  broken_ = true;
  remove_file(directory_ / "lock.mdb");
  rename_durably(directory / data_file_name, directory_ / data_file_name);
  return std::make_shared<environment>(directory_, options_, lock_);
}

store_usage environment::usage() {
  MDB_envinfo info{};
  MDB_stat stat{};
  check(mdb_env_info(env_.get(), &info), "read the store's size");
  auto* reader = acquire_reader();
  std::uint64_t pages = 2;  // the two meta pages
  int rc = 0;
  for (std::size_t i = 0; i < table_count && rc == 0; ++i) {
    rc = mdb_stat(reader, tables_[i], &stat);
    pages += stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
  }
  release_reader(reader);
  check(rc, "read the store's size");
  const auto file_bytes = (info.me_last_pgno + 1) * stat.ms_psize;
  const auto available = disk_bytes_free(directory_file_.get());
  const auto room = preallocation_->bytes_ahead(file_bytes) + (available > options_.reserve_bytes ? available - options_.reserve_bytes : 0);
  const auto growable = file_bytes + room;
  return {pages * stat.ms_psize, std::min(options_.map_bytes_max, growable),
          growable < options_.map_bytes_max ? shortage::disk : shortage::limit, 0};
}

void environment::trim() noexcept try {
  const auto map = mapping_of(file_);
  // Dropping the mapped pages is safe even while readers use them: the map is read-only, and the kernel reloads a page from the file on
  // access.
  if (!map.empty()) madvise(map.data(), std::min<std::uint64_t>(map.size(), used_bytes()), MADV_DONTNEED);
} catch (const std::exception&) {  // out of memory while reading /proc/self/maps; trimming is optional
}

}  // namespace crema::storage
