// What an operator does to the disk of one shard in virtual time.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "storage/tables/timeline.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

using disk_image = std::map<std::pair<storage::table, std::string>, std::string>;

inline disk_image image_of(stepped_node& n) {
  disk_image all;
  const auto now = n.disk()->read();
  for (std::size_t i = 0; i < storage::table_count; ++i)
    for (const auto at = now->open(static_cast<storage::table>(i)); at->next();)
      all.emplace(std::pair(static_cast<storage::table>(i), std::string(at->key())), at->value());
  return all;
}

inline void put_back(stepped_node& n, const disk_image& earlier) {
  n.stop();
  n.clock().advance(std::chrono::milliseconds(1));  // another run has another id
  const auto present = image_of(n);
  const auto tx = n.disk()->write();
  for (const auto& [at, bytes] : present) tx->erase(at.first, at.second);
  for (const auto& [at, bytes] : earlier) tx->put(at.first, at.second, bytes);
  tx->commit();
}

inline void recover(stepped_node& n) {
  n.stop();
  const auto tx = n.disk()->write();
  storage::begin_recovery(*tx, static_cast<std::uint64_t>(n.clock().wall().ms), n.clock().wall());
  tx->commit();
  n.start();
}

}  // namespace crema::testing
