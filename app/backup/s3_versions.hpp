// The old versions of objects in a bucket with versioning. There, DELETE only hides an object behind a delete marker. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace crema::offsite {

struct object_version {
  std::string key, id;
  std::uint64_t written_at_ms = 0;
  bool is_current = false, is_marker = false;
};

/// Reads the pages of ListObjectVersions, and selects the versions to delete.
class version_listing {
 public:
  struct expired {
    /// The versions that have data, oldest first.
    std::vector<object_version> versions{};
    /// The delete markers of keys that have no other version left. A marker must outlive these versions, or one of them would reappear.
    std::vector<object_version> markers{};
  };

  explicit version_listing(std::uint64_t before_ms) : before_ms_(before_ms) {}

  /// Returns what is expired among the keys that this page completes: the versions before `before_ms` that are not current. Returns
  /// nullopt if the text is no page of versions.
  std::optional<expired> read(const std::string& page);
  /// The query parameters that select the next page. Both are empty before the first page and after the last one.
  const std::string& key_marker() const { return key_marker_; }
  const std::string& version_marker() const { return version_marker_; }

 private:
  const std::uint64_t before_ms_;
  std::string key_marker_, version_marker_;
  std::map<std::string, std::vector<object_version>> by_key_;  // the versions of a key may continue on the next page
};

}  // namespace crema::offsite
