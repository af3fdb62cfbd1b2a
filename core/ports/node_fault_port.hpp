// The port for injecting faults into cluster nodes and peer connections. These faults can be managed even without a leader.
// cluster/facade/node_faults.* implements it.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>

#include <crema/result.hpp>

namespace crema {

class node_fault_port {
 public:
  virtual ~node_fault_port() = default;

  /// Whether this port handles a fault with these fields.
  virtual bool is_node_fault(const nlohmann::json& fields) const = 0;
  virtual result<nlohmann::json> add(const nlohmann::json& fields) = 0;
  virtual nlohmann::json all() = 0;
  /// Removes the fault with this id, or all faults if `id` is nullopt. Returns how many were removed.
  virtual std::size_t remove(std::optional<std::uint64_t> id) = 0;
};

}  // namespace crema
