#include "testkit/disk/disk_model.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <stdexcept>
#include <system_error>

#include "testkit/disk/raw_file_calls.hpp"

namespace crema::testing {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t sector_bytes = 512;

// Throws if a call to the real file system has failed, which ends the test. Injected faults never pass through here.
void require(bool done, const std::string& doing) {
  if (!done) throw std::system_error(errno, std::generic_category(), "faulty disk: cannot " + doing);
}

std::pair<std::uint64_t, std::uint64_t> identity_of(const struct stat& s) { return {s.st_dev, s.st_ino}; }

struct stat stat_of(const fs::path& path) {
  struct stat s {};
  require(lstat(path.c_str(), &s) == 0, "stat " + path.string());
  return s;
}

std::uint64_t size_of(int file) {
  struct stat s {};
  require(fstat(file, &s) == 0, "stat a file");
  return static_cast<std::uint64_t>(s.st_size);
}

// Opens a second descriptor only if `file` is not readable, because closing any descriptor of a file releases the file's record locks.
std::string read_at(int file, std::uint64_t at, std::uint64_t bytes) {
  std::string text(bytes, '\0');
  if (bytes == 0) return text;
  const bool write_only = (fcntl(file, F_GETFL) & O_ACCMODE) == O_WRONLY;
  const raw::descriptor own(write_only ? raw::open_at(AT_FDCWD, ("/proc/self/fd/" + std::to_string(file)).c_str(), O_RDONLY | O_CLOEXEC, 0)
                                       : -1);
  for (std::size_t done = 0; done < bytes;) {
    const auto n = pread(write_only ? own.get() : file, text.data() + done, bytes - done, static_cast<off_t>(at + done));
    require(n > 0, "read a file");
    done += static_cast<std::size_t>(n);
  }
  return text;
}

void write_at(int file, std::uint64_t at, std::string_view bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const auto n = raw::pwrite(file, bytes.data() + done, bytes.size() - done, static_cast<off_t>(at + done));
    require(n > 0, "write a file");
    done += static_cast<std::size_t>(n);
  }
}

void set_size(int file, std::uint64_t bytes) { require(raw::truncate(file, bytes) == 0, "truncate a file"); }

void undo(int file, const file_change& c) {
  write_at(file, c.at, c.before);
  set_size(file, c.size_before);
}

void redo_write(int file, const file_change& c, crash_outcome& f) {
  if (c.durable) return write_at(file, c.at, c.after);
  for (const auto& [from, to] : f.kept_parts(c.at, c.after.size()))
    write_at(file, c.at + from, std::string_view(c.after).substr(from, to - from));
  if (size_of(file) < c.size_after && f.keeps_growth()) set_size(file, c.size_after);
}

void redo(int file, const file_change& c, crash_outcome& f) {
  if (c.what == file_change::kind::write) return redo_write(file, c, f);
  if (!c.durable && !f.keeps()) return;
  if (c.what == file_change::kind::cut_to || size_of(file) < c.size_after) set_size(file, c.size_after);
}

template <class Names>
void apply_to(Names& names, const name_change& c) {
  if (c.from) {
    auto& left = names[c.from->directory];
    if (const auto found = left.find(c.from->name); found != left.end() && found->second == c.node) left.erase(found);
  }
  if (c.node == no_node)
    names[c.at.directory].erase(c.at.name);
  else
    names[c.at.directory][c.at.name] = c.node;
}

bool is_at_or_below(const std::string& path, const std::string& root) {
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/' || path[root.size()] == ' ');
}

}  // namespace

crash_outcome::crash_outcome(rng random) : random_(random) {
  constexpr std::uint64_t percents[] = {10, 50, 90};
  keep_percent_ = percents[random_->below(std::size(percents))];
}

std::optional<std::size_t> crash_outcome::names_in_order(std::size_t many) {
  if (!random_) return kept_ ? many : 0;
  if (random_->one_in(2)) return std::nullopt;
  return random_->below(many + 1);
}

bool crash_outcome::keeps() { return random_ ? random_->below(100) < keep_percent_ : kept_; }

bool crash_outcome::keeps_growth() { return random_ ? random_->one_in(2) : kept_; }

std::vector<std::pair<std::size_t, std::size_t>> crash_outcome::kept_parts(std::uint64_t at, std::size_t bytes) {
  if (keeps()) return {{0, bytes}};
  if (!random_ || !random_->one_in(3)) return {};
  // The number of random draws must not depend on the write's length, or a seed would not reproduce its run. The length can vary between
  // runs, for example with the digits of a process id.
  if (random_->one_in(2)) return {{0, 1 + random_->below(std::max<std::size_t>(bytes, 2) - 1)}};
  std::vector<std::pair<std::size_t, std::size_t>> parts;
  for (std::size_t from = 0; from < bytes;) {
    const auto to = std::min(bytes, from + sector_bytes - static_cast<std::size_t>((at + from) % sector_bytes));
    if (random_->one_in(2)) parts.emplace_back(from, to);
    from = to;
  }
  return parts;
}

disk_model::disk_model(const fs::path& root)
    : root_(fs::canonical(root)), kept_(root_.parent_path() / ("." + root_.filename().string() + ".without-a-name")) {
  fs::remove_all(kept_);
  fs::create_directory(kept_);
  load();
}

disk_model::~disk_model() {
  std::error_code ignored;
  fs::remove_all(kept_, ignored);
}

void disk_model::load() {
  by_identity_.clear();
  nodes_.clear();
  durable_.clear();
  names_.clear();
  last_node_ = no_node;
  load_directory(add_node(stat_of(root_)), root_);
}

void disk_model::load_directory(node_id id, const fs::path& path) {
  for (const auto& entry : fs::directory_iterator(path)) {
    const auto s = stat_of(entry.path());
    const auto known = find(s);
    const auto found = known != no_node ? known : add_node(s);
    durable_[id][entry.path().filename().string()] = found;
    if (S_ISDIR(s.st_mode)) load_directory(found, entry.path());
  }
}

node_id disk_model::find(const struct stat& s) const {
  const auto found = by_identity_.find(identity_of(s));
  return found == by_identity_.end() ? no_node : found->second;
}

std::optional<place> disk_model::place_of(int directory, const char* path) const {
  std::string text(path);
  while (text.size() > 1 && text.ends_with('/')) text.pop_back();
  const auto slash = text.rfind('/');
  const auto name = slash == std::string::npos ? text : text.substr(slash + 1);
  if (name.empty() || name == "." || name == "..") return std::nullopt;
  const auto above = slash == std::string::npos ? std::string(".") : text.substr(0, slash + 1);
  struct stat s {};
  if (fstatat(directory, above.c_str(), &s, 0) != 0) return std::nullopt;
  const auto id = find(s);
  if (id == no_node) return std::nullopt;
  return place{id, name};
}

node_id disk_model::add_node(const struct stat& s) {
  const auto id = ++last_node_;
  by_identity_[identity_of(s)] = id;
  nodes_[id] = {S_ISDIR(s.st_mode), s.st_mode, static_cast<std::uint64_t>(s.st_size), {}};
  return id;
}

void disk_model::keep(int directory, const char* path, node_id id) {
  const auto to = kept_file(id);
  require(raw::link_at(directory, path, AT_FDCWD, to.c_str(), 0) == 0 || errno == EEXIST, "keep " + std::string(path));
}

file_change disk_model::before_write(int file, std::uint64_t at, std::string_view bytes) const {
  const auto size = size_of(file), end = at + bytes.size();
  file_change c;
  c.at = at;
  c.size_before = size;
  c.size_after = std::max(size, end);
  c.before = at < size ? read_at(file, at, std::min(size, end) - at) : std::string{};
  c.after = bytes;
  return c;
}

file_change disk_model::before_resize(int file, file_change::kind what, std::uint64_t size_after) const {
  file_change c;
  c.what = what;
  c.at = size_after;
  c.size_before = size_of(file);
  c.size_after = size_after;
  if (size_after < c.size_before) c.before = read_at(file, size_after, c.size_before - size_after);
  if (c.before.empty()) c.at = c.size_before;
  return c;
}

void disk_model::add(node_id id, file_change c) {
  auto& changes = at(id).changes;
  if (!c.durable || !changes.empty()) changes.push_back(std::move(c));
}

void disk_model::sync_file(node_id id) {
  auto& changes = at(id).changes;
  for (auto& c : changes) c.durable = c.durable || !c.abandoned;
  while (!changes.empty() && changes.front().durable) changes.pop_front();
}

void disk_model::abandon(node_id id) {
  for (auto& c : at(id).changes) c.abandoned = true;
}

// For a rename across directories, syncing one directory makes the new name durable, and the old name may survive too. The old name never
// disappears before the new one is durable.
void disk_model::sync_directory(node_id id) {
  std::vector<name_change> left;
  for (auto& c : names_) {
    const bool here = c.at.directory == id, from_here = c.from && c.from->directory == id;
    if (!here && !from_here) {
      left.push_back(std::move(c));
    } else if (here && c.from && !from_here && !at(c.node).is_directory) {
      durable_[id][c.at.name] = c.node;
      left.push_back({*c.from, no_node, {}});
    } else {
      if (!here) std::erase_if(left, [&](const name_change& earlier) { return earlier.at == c.at && !earlier.from; });
      apply_to(durable_, c);
    }
  }
  names_ = std::move(left);
  forget_unreachable();
}

void disk_model::forget_unreachable() {
  std::set<node_id> named{root_node};
  for (const auto& [directory, names] : durable_)
    for (const auto& [name, id] : names) named.insert(id);
  for (const auto& c : names_) named.insert(c.node);
  std::error_code ignored;
  for (auto n = nodes_.begin(); n != nodes_.end();) {
    if (named.contains(n->first)) {
      ++n;
      continue;
    }
    fs::remove(kept_file(n->first), ignored);
    std::erase_if(by_identity_, [&](const auto& e) { return e.second == n->first; });
    durable_.erase(n->first);
    n = nodes_.erase(n);
  }
}

std::string disk_model::file_in_use() const {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc/self/fd")) {
    auto path = fs::read_symlink(entry.path(), error).string();
    if (!error && is_at_or_below(path, root_.string())) return path;
  }
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);)
    if (const auto path = line.find('/'); path != std::string::npos && is_at_or_below(line.substr(path), root_.string()))
      return line.substr(path) + " (mapped)";
  return {};
}

void disk_model::keep_all_files(const fs::path& directory) {
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    const auto id = find(stat_of(entry.path()));
    if (id == no_node)
      throw std::logic_error("faulty disk: " + entry.path().string() + " was created by a call that the faulty disk does not intercept");
    if (!at(id).is_directory) keep(AT_FDCWD, entry.path().c_str(), id);
  }
}

disk_model::directories disk_model::surviving_names(crash_outcome& f) const {
  auto names = durable_;
  const auto in_order = f.names_in_order(names_.size());
  for (std::size_t i = 0; i < names_.size(); ++i)
    if (in_order ? i < *in_order : f.keeps()) apply_to(names, names_[i]);
  return names;
}

void disk_model::restart(crash_outcome f) {
  keep_all_files(root_);
  const auto wanted = surviving_names(f);
  for (const auto& entry : fs::directory_iterator(root_)) fs::remove_all(entry.path());
  build(root_node, root_, wanted, f);
  for (const auto& entry : fs::directory_iterator(kept_)) fs::remove(entry.path());
  load();
}

// Recreates a directory and its contents. A directory can have two names if renames survived out of order, but is built only once.
void disk_model::build(node_id id, const fs::path& path, const directories& wanted, crash_outcome& f) {
  const auto names = wanted.find(id);
  if (names == wanted.end()) return;
  for (const auto& [name, node] : names->second) {
    auto& n = at(node);
    const auto here = path / name;
    if (!n.is_directory) {
      require(raw::link_at(AT_FDCWD, kept_file(node).c_str(), AT_FDCWD, here.c_str(), 0) == 0, "restore " + here.string());
      restore(here, n, f);
      n.changes.clear();
    } else if (n.mode != 0) {
      fs::create_directory(here);
      fs::permissions(here, static_cast<fs::perms>(n.mode & 07777U));
      n.mode = 0;
      build(node, here, wanted, f);
    }
  }
}

void disk_model::restore(const fs::path& path, const disk_node& n, crash_outcome& f) {
  if (n.changes.empty()) return;
  const raw::descriptor file(raw::open_at(AT_FDCWD, path.c_str(), O_RDWR | O_CLOEXEC, 0));
  require(static_cast<bool>(file), "open " + path.string());
  for (auto c = n.changes.rbegin(); c != n.changes.rend(); ++c) undo(file.get(), *c);
  for (const auto& c : n.changes) redo(file.get(), c, f);
}

}  // namespace crema::testing
