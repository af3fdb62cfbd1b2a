// Models which changes below a directory are durable, and which would be at risk in a power failure.
//
// The real files contain all changes. The model keeps undo and redo data for each unsynced change, so its memory grows with the writes
// since the last sync. Until an unlink is durable, the unlinked file is kept in a directory beside the root, so that a restart can restore
// the same inode. Only faulty_disk uses this class, while holding its mutex.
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
  /// The bytes from offset `at` before and after the change. For cut_to, `before` holds the truncated bytes.
  std::string before, after;
  std::uint64_t size_before = 0, size_after = 0;
  /// Whether the change is already durable. A durable change stays in the list only while earlier changes are unsynced.
  bool durable = false;
  /// Whether a sync of this change has failed. No later sync makes such a change durable.
  bool abandoned = false;
};

/// A file or a directory, comparable to an inode.
struct disk_node {
  bool is_directory = false;
  mode_t mode = 0;
  std::uint64_t allocated_bytes = 0;  ///< the file can grow to this size without using more space
  std::deque<file_change> changes;
};

/// A directory entry: a name within a directory.
struct place {
  node_id directory = no_node;
  std::string name;
  auto operator<=>(const place&) const = default;
};

/// An unsynced creation or removal of a name.
struct name_change {
  place at;
  /// The file or directory that the name refers to after the change; no_node if the name was removed.
  node_id node = no_node;
  std::optional<place> from;  ///< the old name, if the change is a rename
};

/// Decides which unsynced changes survive a power cut: all, none, or a selection that a seed determines.
class crash_outcome {
 public:
  static crash_outcome all(bool kept) { return crash_outcome(kept); }
  static crash_outcome of_seed(std::uint64_t seed) { return crash_outcome(rng(seed)); }

  /// Returns N if exactly the first N of the `many` name changes survive. Returns nullopt if keeps() decides each change separately.
  std::optional<std::size_t> names_in_order(std::size_t many);
  bool keeps();
  /// The byte ranges of a write that survive, each as [from, to) relative to the start of the write.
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
  /// The files that already exist below `root` count as durable.
  explicit disk_model(const std::filesystem::path& root);
  ~disk_model();
  disk_model(const disk_model&) = delete;
  disk_model& operator=(const disk_model&) = delete;

  /// Returns no_node if the file is not on the faulty disk.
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

  /// The path of a file on the faulty disk that this process has open or mapped. Empty if there is no such file.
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
