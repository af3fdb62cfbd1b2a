// What operators can ask of any node, whether it leads or not. Thread-safe. The OpenAPI document has the shapes of the reports.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

struct backup_request {
  std::string directory;     ///< a new or empty one; of an incremental backup, that of an earlier one
  bool incremental = false;  ///< only what came since is added to what is there
};

class node_operations {
 public:
  virtual ~node_operations() = default;

  virtual bool ready() const noexcept = 0;
  virtual bool live() const noexcept = 0;
  /// The components of the health report, by name.
  virtual nlohmann::json health() const = 0;
  /// The cluster as this node knows it; null on a single node.
  virtual nlohmann::json cluster_status() const = 0;
  virtual nlohmann::json traces(std::string_view trace_id) const = 0;  ///< "" the recent ones; null where there is none of that id
  virtual std::string metrics() const = 0;                             ///< Prometheus text
  /// A hot, consistent copy. Runs on its own thread; `done` on any.
  virtual void backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) = 0;
};

}  // namespace crema
