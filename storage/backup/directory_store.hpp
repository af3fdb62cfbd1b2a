#pragma once

#include <cstdint>
#include <filesystem>
#include <utility>

#include "storage/backup/object_store.hpp"

namespace crema::storage {

/// An object store that keeps each object as a file below `root`. It never creates `root`, because a missing `root` may be a volume that is
/// not mounted. It leaves `reserve_bytes` of the disk free.
class directory_store final : public object_store {
 public:
  directory_store(std::filesystem::path root, std::uint64_t reserve_bytes) : root_(std::move(root)), reserve_bytes_(reserve_bytes) {}

  void put(const std::string& key, std::string bytes) override;
  std::string get(const std::string& key) override;
  std::vector<std::string> list(const std::string& folder, const std::string& after) override;
  void remove(const std::string& key) override;

 private:
  void require_root() const;

  const std::filesystem::path root_;
  const std::uint64_t reserve_bytes_;
};

}  // namespace crema::storage
