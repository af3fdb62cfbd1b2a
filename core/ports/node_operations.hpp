// Management operations available on every node. Thread-safe. The OpenAPI document describes the reports.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

struct health_report;

struct backup_request {
  std::string directory;  ///< must be empty or not exist yet
};

class node_operations {
 public:
  virtual ~node_operations() = default;

  virtual bool ready() const noexcept = 0;
  virtual bool live() const noexcept = 0;
  /// The health of this process, including what it knows about the other nodes.
  virtual health_report health() const = 0;
  /// The cluster as this node knows it; null on a single node.
  virtual nlohmann::json cluster_status() const = 0;
  /// Returns one trace, or null if the id is unknown. An empty id lists the recent traces.
  virtual nlohmann::json traces(std::string_view trace_id) const = 0;
  virtual std::string metrics() const = 0;  ///< Prometheus text
  /// Makes a consistent copy of the data while the node keeps serving. The copy runs on a separate thread, and `done` may be called on any
  /// thread.
  virtual void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) = 0;
};

}  // namespace crema
