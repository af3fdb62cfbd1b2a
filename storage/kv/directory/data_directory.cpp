#include "storage/kv/directory/data_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>
#include <utility>

#include "core/base/text/program_name.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

// The keywords of the file `contents`. FROZEN.
constexpr std::string_view word_holds = "holds", word_state = "state", word_system = "system";
constexpr std::string_view word_one = "one", word_several = "several";
constexpr std::array<std::string_view, 3> state_words{"being-made", "being-restored", "whole"};  // in the order of directory_state

bool parse_line(directory_contents& into, std::string_view name, std::string_view value) {
  const auto state = std::find(state_words.begin(), state_words.end(), value);
  if (name == word_holds && (value == word_one || value == word_several))
    into.several = value == word_several;
  else if (name == word_state && state != state_words.end())
    into.state = static_cast<directory_state>(state - state_words.begin());
  else if (name == word_system && !value.empty())
    into.systems.emplace_back(value);
  else
    return false;
  return true;
}

fs::path made(const fs::path& directory) {
  make_private_directories(directory);
  return directory;
}

// Network file systems and FUSE, with their numbers from linux/magic.h and statfs(2). LMDB needs coherent memory maps and locks, which
// these file systems do not guarantee.
constexpr std::pair<std::uint32_t, const char*> remote_file_systems[] = {{0x6969, "NFS"},      {0x517B, "SMB"},      {0xFF534D42, "CIFS"},
                                                                         {0xFE534D42, "SMB2"}, {0x65735546, "FUSE"}, {0x01021997, "9P"},
                                                                         {0x00C36400, "Ceph"}, {0x5346414F, "AFS"}};

std::string holder_of(int file) {
  std::array<char, 24> text{};
  const auto n = pread(file, text.data(), text.size() - 1, 0);
  const std::string pid(text.data(), n > 0 ? static_cast<std::size_t>(n) : 0);
  return pid.empty() ? std::string{} : " (process " + pid + ")";
}

// The process id is used only in the error message of another process that finds the directory locked, so a failure here is ignored.
void write_pid(int file) {
  const auto pid = std::to_string(getpid());
  if (ftruncate(file, 0) != 0 || pwrite(file, pid.data(), pid.size(), 0) < 0) return;
}

void reject_remote(const fs::path& directory) {
  struct statfs found {};
  if (statfs(directory.c_str(), &found) != 0) return;  // the caller then fails to open the lock file, with a clearer error
  for (const auto& [magic, name] : remote_file_systems)
    if (static_cast<std::uint32_t>(found.f_type) == magic)
      throw storage_error(
          storage_errc::unsupported,
          "The data directory " + directory.string() + " is on " + name +
              ", a file system on which the database's locks and memory maps are not reliable; choose a directory on a local disk.");
}

int opened(const fs::path& path, int flags, const char* right) {
  const int file = open_private(path, flags);
  if (file < 0)
    throw storage_error(storage_errc::io, "Cannot open " + path.string() + ": " + std::strerror(errno) +
                                              "; give the user that runs this program permission to " + right + " there.");
  return file;
}

// Returns 0 if the lock was taken, else the error number.
int try_lock(int file, int how) { return flock(file, how | LOCK_NB) == 0 ? 0 : errno; }

[[noreturn]] void reject_locked(const fs::path& directory, const std::string& who) {
  throw storage_error(storage_errc::locked, "Another process" + who + " has the data directory " + directory.string() +
                                                " open; stop it, or choose another directory.");
}

}  // namespace

std::string recovery_advice() {
  return with_program_name("; 'crema recover' shows which data can be recovered from this directory or from a backup.");
}

std::string name_of_shard(std::size_t shard) { return shard_directory_prefix + std::to_string(shard); }

std::size_t shards_in(const fs::path& directory) {
  std::size_t count = 64;  // the most that cluster.shards allows
  while (count > 0 && !fs::exists(directory / name_of_shard(count - 1))) --count;
  return count;
}

std::optional<directory_contents> read_contents(const fs::path& directory) {
  const auto path = directory / contents_file_name;
  std::ifstream in(path);
  if (!in) {
    if (errno == ENOENT || errno == ENOTDIR) return std::nullopt;
    throw storage_error(storage_errc::io, "Cannot read " + path.string() + ": " + std::strerror(errno) + "; check its permissions.");
  }
  directory_contents c;
  std::size_t lines = 0;
  for (std::string line; std::getline(in, line); ++lines) {
    const auto space = line.find(' ');
    if (space == std::string::npos || !parse_line(c, std::string_view(line).substr(0, space), std::string_view(line).substr(space + 1)))
      throw_format_error("the file " + path.string() + " cannot be parsed ('" + line +
                         "'); use the version of crema that wrote it, or restore a backup");
  }
  if (lines < 2) throw_format_error("the file " + path.string() + " is truncated; if data.mdb next to it is intact, remove this file");
  return c;
}

void write_contents(const fs::path& directory, const directory_contents& c) {
  std::ostringstream text;
  text << word_holds << ' ' << (c.several ? word_several : word_one) << '\n'
       << word_state << ' ' << state_words[static_cast<std::size_t>(c.state)] << '\n';
  for (const auto& s : c.systems) text << word_system << ' ' << s << '\n';
  replace_file(directory / contents_file_name, text.str());
}

void require_one_system(const fs::path& directory) {
  const auto c = read_contents(directory);
  if (!c || !c->several) return;
  throw_format_error("the data directory " + directory.string() +
                     " holds several systems, each in a directory of its own; serve them with --all, "
                     "or one of them with --data " +
                     (directory / (c->systems.empty() ? "SYSTEM" : c->systems.front())).string());
}

directory_lock::directory_lock(const fs::path& directory, directory_use use) {
  if (use == directory_use::write)
    lock_to_write(directory);
  else
    lock_to_read(directory);
}

void directory_lock::lock_to_write(const fs::path& directory) {
  reject_remote(directory);
  const auto path = directory / "lock";
  file_.reset(opened(path, O_RDWR | O_CREAT, "write"));
  auto why = try_lock(file_.get(), LOCK_EX);
  if (why == EWOULDBLOCK) reject_locked(directory, holder_of(file_.get()));
  if (why == 0) {
    directory_.reset(opened(directory, O_RDONLY | O_DIRECTORY, "read"));
    why = try_lock(directory_.get(), LOCK_EX);
  }
  if (why == EWOULDBLOCK) reject_locked(directory, " (a reader, such as verify or restore)");
  if (why != 0)
    throw storage_error(storage_errc::unsupported,
                        "Cannot lock " + path.string() + ": " + std::strerror(why) + "; choose a directory on a local disk.");
  write_pid(file_.get());
}

// Takes a shared lock, and fails only if a writer holds the lock. Other errors of flock are ignored: a file system without locks cannot
// have a writer, because lock_to_write() rejects that file system.
void directory_lock::lock_to_read(const fs::path& directory) {
  directory_.reset(opened(directory, O_RDONLY | O_DIRECTORY, "read"));
  if (try_lock(directory_.get(), LOCK_SH) != EWOULDBLOCK) return;
  file_.reset(open_private(directory / "lock", O_RDONLY));
  reject_locked(directory, file_.get() >= 0 ? holder_of(file_.get()) : std::string{});
}

multi_system_directory::multi_system_directory(const fs::path& directory) : directory_(made(directory)), lock_(directory_) {
  const auto found = read_contents(directory_);
  if (found ? !found->several : shards_in(directory_) > 0 || fs::exists(directory_ / data_file_name))
    throw_format_error("the data directory " + directory_.string() +
                       " holds one system; serve that system without --all, or choose another directory with --data");
  contents_ = found.value_or(directory_contents{true, directory_state::whole, {}});
  if (!found) write_contents(directory_, contents_);
}

bool multi_system_directory::has(std::string_view system) const {
  return std::find(contents_.systems.begin(), contents_.systems.end(), system) != contents_.systems.end();
}

void multi_system_directory::mark_created(const std::vector<std::string>& systems) {
  const auto before = contents_.systems.size();
  for (const auto& s : systems)
    if (!has(s)) contents_.systems.push_back(s);
  if (contents_.systems.size() > before) write_contents(directory_, contents_);
}

}  // namespace crema::storage
