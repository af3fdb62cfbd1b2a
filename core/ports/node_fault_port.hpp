// The port through which faults strike the nodes of a cluster and their links. They need no leader. Adapter: cluster/door/node_faults.*.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>

#include <crema/result.hpp>

namespace crema {

class node_fault_port {
 public:
  virtual ~node_fault_port() = default;

  /// Whether a fault with these fields is one of these.
  virtual bool is_between_nodes(const nlohmann::json& fields) const = 0;
  virtual result<nlohmann::json> add(const nlohmann::json& fields) = 0;
  virtual nlohmann::json all() = 0;
  /// Of this id, or all.
  virtual std::size_t remove(std::optional<std::uint64_t> id) = 0;
};

}  // namespace crema
