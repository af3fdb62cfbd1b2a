// Models which changes below a directory are durable, and which would be at risk in a power failure.
//
// The real files contain all changes. The model keeps undo and redo data for each unsynced change, so its memory grows with the writes
// since the last sync. Until an unlink is durable, the file is kept under its number in a directory beside the root, so that a restart can
// restore the same inode. The caller must hold the lock.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "testkit/rng.hpp"

namespace crema::testing {

using node_id = std::uint64_t;
inline constexpr node_id no_node = 0, root_node = 1;

/// An unsynced change of a file's bytes or size. Changes are undone in reverse order.
struct file_change {
  enum class kind { write, cut_to, grow_to };
  kind what = kind::write;
  std::uint64_t at = 0;
  std::string before, after;  ///< starting at `at`; for cut_to, the truncated bytes
  std::uint64_t size_before = 0, size_after = 0;
  bool durable = false;    ///< listed only because of the unsynced changes beneath it
  bool abandoned = false;  ///< a sync of it failed: no later one makes it durable
};

struct disk_node {
  bool is_directory = false;
  mode_t mode = 0;
  std::uint64_t allocated_bytes = 0;  ///< the file can grow to this size without using more space
  std::deque<file_change> changes;
};

struct place {
  node_id directory = no_node;
  std::string name;
  auto operator<=>(const place&) const = default;
};

/// An unsynced creation or removal of a name.
struct name_change {
  place at;
  node_id node = no_node;     ///< what it names now; no_node: nothing
  std::optional<place> from;  ///< of a rename
};

/// Decides which unsynced changes survive.
class crash_outcome {
 public:
  static crash_outcome all(bool kept) { return crash_outcome(kept); }
  static crash_outcome of_seed(std::uint64_t seed) { return crash_outcome(rng(seed)); }

  /// How many of the name changes survive, as a prefix. nullopt: each is decided separately.
  std::optional<std::size_t> names_in_order(std::size_t many);
  bool keeps();
  /// The parts of a write that are kept, as [from, to) within it.
  std::vector<std::pair<std::size_t, std::size_t>> kept_parts(std::uint64_t at, std::size_t bytes);
  bool keeps_growth();

 private:
  explicit crash_outcome(bool kept) : kept_(kept) {}
  explicit crash_outcome(rng random);

  bool kept_ = false;
  std::optional<rng> random_;
  std::uint64_t keep_percent_ = 0;
};

class disk_model {
 public:
  /// Existing files are durable.
  explicit disk_model(const std::filesystem::path& root);
  ~disk_model();
  disk_model(const disk_model&) = delete;
  disk_model& operator=(const disk_model&) = delete;

  /// no_node: it is not on the disk.
  node_id find(const struct stat& s) const;
  disk_node& at(node_id id) { return nodes_.at(id); }
  /// Returns nullopt if the path's directory is not on the disk.
  std::optional<place> place_of(int directory, const char* path) const;

  node_id add_node(const struct stat& s);
  void add(name_change c) { names_.push_back(std::move(c)); }
  /// Preserves a file before it is unlinked, since the unlink may be lost.
  void keep(int directory, const char* path, node_id id);

  /// Saves the data that a write or a size change will overwrite. Call it before the change.
  file_change before_write(int file, std::uint64_t at, std::string_view bytes) const;
  file_change before_resize(int file, file_change::kind what, std::uint64_t size_after) const;
  void add(node_id id, file_change c);

  void sync_file(node_id id);
  void sync_directory(node_id id);
  /// After a failed sync, marks the pending changes as permanently unsynced.
  void abandon(node_id id);

  /// A file of the disk that is open or mapped in this process; empty: none.
  std::string file_in_use() const;
  void restart(crash_outcome f);

 private:
  using directories = std::map<node_id, std::map<std::string, node_id>>;
  using identity = std::pair<std::uint64_t, std::uint64_t>;  // device and inode

  void load();
  void load_directory(node_id id, const std::filesystem::path& path);
  void forget_unreachable();
  std::filesystem::path kept_file(node_id id) const { return kept_ / std::to_string(id); }
  void keep_all_files(const std::filesystem::path& directory);
  void build(node_id id, const std::filesystem::path& path, const directories& wanted, crash_outcome& f);
  void restore(const std::filesystem::path& path, const disk_node& n, crash_outcome& f);
  directories surviving_names(crash_outcome& f) const;

  const std::filesystem::path root_, kept_;
  std::map<identity, node_id> by_identity_;
  std::map<node_id, disk_node> nodes_;
  directories durable_;
  std::vector<name_change> names_;
  node_id last_node_ = no_node;
};

}  // namespace crema::testing
