// Which topics there are, and which events each of their partitions has. Pure, and immutable once made.
//
// FROZEN: readers keep offsets, so an event must stay in its partition for ever.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "behaviors/core/declaration.hpp"

namespace crema::feed {

/// The aggregates of a shard are counted in so many buckets. A partition is some of them.
inline constexpr std::uint32_t buckets = 16;
constexpr std::uint32_t bucket_of(std::uint64_t id, std::uint32_t shards) noexcept {
  return static_cast<std::uint32_t>(id / shards % buckets);
}

/// The events of one partition, among those of its shard.
struct selection {
  std::optional<std::uint16_t> context;  ///< nothing: all
  std::uint32_t part = 0, parts = 1;     ///< `parts` is a power of two

  bool has(std::uint16_t of_context, std::uint32_t bucket) const noexcept {
    return (bucket & (parts - 1)) == part && (!context || *context == of_context);
  }
};

struct topic {
  std::string name;
  std::string key;  ///< under which offsets are stored. An alias that gets another meaning gets another key
  std::size_t system = 0;
  const system_declaration* declared = nullptr;
  std::optional<std::uint16_t> context;
  std::uint32_t shards = 1;
  std::uint32_t parts = 8;  ///< partitions in each shard

  std::uint32_t partitions() const noexcept { return shards * parts; }
  bool has(std::int64_t partition) const noexcept { return partition >= 0 && partition < partitions(); }
  std::uint32_t shard_of(std::uint32_t partition) const noexcept { return partition / parts; }
  selection select(std::uint32_t partition) const noexcept { return {context, partition % parts, parts}; }
};

class topic_list {
 public:
  struct of_system {
    const system_declaration* declared = nullptr;
    std::uint32_t shards = 1;
  };
  /// Throws std::invalid_argument for a wrong alias, with the setting's name.
  topic_list(const std::vector<of_system>& systems, const std::vector<std::string>& aliases);

  const std::vector<topic>& all() const noexcept { return all_; }
  /// nullptr: there is none.
  const topic* find(std::string_view name) const noexcept;

 private:
  void add_alias(const std::string& alias);

  std::vector<topic> all_;
};

}  // namespace crema::feed
