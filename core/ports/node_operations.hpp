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
  std::string directory;  ///< new or empty
};

class node_operations {
 public:
  virtual ~node_operations() = default;

  virtual bool ready() const noexcept = 0;
  virtual bool live() const noexcept = 0;
  /// Of this process, with what it knows of the other nodes.
  virtual health_report health() const = 0;
  /// The cluster as this node knows it; null on a single node.
  virtual nlohmann::json cluster_status() const = 0;
  virtual nlohmann::json traces(std::string_view trace_id) const = 0;  ///< "" lists recent traces; null for an unknown id
  virtual std::string metrics() const = 0;                             ///< Prometheus text
  /// A hot, consistent copy. Runs on its own thread; `done` on any.
  virtual void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) = 0;
};

}  // namespace crema
