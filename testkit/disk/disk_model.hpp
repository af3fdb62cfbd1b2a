// What of the files below a directory is on the platter, and what only in the memory of a machine whose power may go.
//
// The real files have everything. For each change that is not synced the model keeps what undoes it and what does it again, so its memory
// is what was written since the last sync. A file that lost its name may get it back: until the name is gone for good, the file is kept
// under its number in a directory beside the root, so that it is the same inode after a restart. Who calls it has a lock.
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

#include "testkit/chance.hpp"

namespace crema::testing {

using node_id = std::uint64_t;
inline constexpr node_id no_node = 0, root_node = 1;

/// Of a file's bytes or size, not known to be durable. Undone from the last to the first.
struct file_change {
  enum class kind { write, cut_to, grow_to };
  kind what = kind::write;
  std::uint64_t at = 0;
  std::string before, after;  ///< from `at`; of cut_to the bytes that went
  std::uint64_t size_before = 0, size_after = 0;
  bool durable = false;    ///< in the list only because of what lies below it
  bool abandoned = false;  ///< a sync of it failed: no later one makes it durable
};

struct disk_node {
  bool is_directory = false;
  mode_t mode = 0;
  std::uint64_t allocated_bytes = 0;  ///< up to there it grows without taking room
  std::deque<file_change> changes;
};

struct place {
  node_id directory = no_node;
  std::string name;
  auto operator<=>(const place&) const = default;
};

/// A name that was given or taken, not known to be durable.
struct name_change {
  place at;
  node_id node = no_node;     ///< what it names now; no_node: nothing
  std::optional<place> from;  ///< of a rename
};

/// What becomes of each change that was not synced.
class fate {
 public:
  static fate all(bool kept) { return fate(kept); }
  static fate of_seed(std::uint64_t seed) { return fate(chance(seed)); }

  /// How many of these name changes, in their order; nothing: each has its own fate.
  std::optional<std::size_t> names_in_order(std::size_t many);
  bool keeps();
  /// The parts of a write that are kept, as [from, to) within it.
  std::vector<std::pair<std::size_t, std::size_t>> kept_parts(std::uint64_t at, std::size_t bytes);
  bool keeps_growth();

 private:
  explicit fate(bool kept) : kept_(kept) {}
  explicit fate(chance random);

  bool kept_ = false;
  std::optional<chance> random_;
  std::uint64_t keep_percent_ = 0;
};

class disk_model {
 public:
  /// What is there is durable.
  explicit disk_model(const std::filesystem::path& root);
  ~disk_model();
  disk_model(const disk_model&) = delete;
  disk_model& operator=(const disk_model&) = delete;

  /// no_node: it is not on the disk.
  node_id find(const struct stat& s) const;
  disk_node& at(node_id id) { return nodes_.at(id); }
  /// Nothing where the path's directory is not on the disk.
  std::optional<place> place_of(int directory, const char* path) const;

  node_id add_node(const struct stat& s);
  void add(name_change c) { names_.push_back(std::move(c)); }
  /// Before its name goes: the file stays, as the name may come back.
  void keep(int directory, const char* path, node_id id);

  /// What a change of [at, at + bytes) or of the size takes away. The change itself comes after it.
  file_change before_write(int file, std::uint64_t at, std::string_view bytes) const;
  file_change before_resize(int file, file_change::kind what, std::uint64_t size_after) const;
  void add(node_id id, file_change c);

  void sync_file(node_id id);
  void sync_directory(node_id id);
  /// A sync failed: what it was to make durable stays unsynced.
  void abandon(node_id id);

  /// A file of the disk that is open or mapped in this process; empty: none.
  std::string file_in_use() const;
  void restart(fate f);

 private:
  using directories = std::map<node_id, std::map<std::string, node_id>>;
  using identity = std::pair<std::uint64_t, std::uint64_t>;  // device and inode

  void load();
  void load_directory(node_id id, const std::filesystem::path& path);
  void forget_unreachable();
  std::filesystem::path kept_file(node_id id) const { return kept_ / std::to_string(id); }
  void keep_all_files(const std::filesystem::path& directory);
  void build(node_id id, const std::filesystem::path& path, const directories& wanted, fate& f);
  void restore(const std::filesystem::path& path, const disk_node& n, fate& f);
  directories surviving_names(fate& f) const;

  const std::filesystem::path root_, kept_;
  std::map<identity, node_id> by_identity_;
  std::map<node_id, disk_node> nodes_;
  directories durable_;
  std::vector<name_change> names_;
  node_id last_node_ = no_node;
};

}  // namespace crema::testing
