// Reports the answers of an external service that need an operator: the service rejects the credentials, or keeps rejecting one type of
// call. It counts the rejections, and writes the alerts to the log and to the service's status, where the health endpoint reads them.
//
// Only the call dispatcher's actor uses it.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <string>

#include <crema/declaration.hpp>
#include "actors/dispatch/context_status.hpp"

namespace crema::actors {

class service_alerts {
 public:
  /// `rejection_threshold` consecutive rejections of one type of call raise an alert.
  service_alerts(const std::string& service, service_status& status, std::uint64_t rejection_threshold)
      : service_(service), status_(status), rejection_threshold_(rejection_threshold) {}

  /// Call this for each response of the service. A request without a response says nothing about the credentials.
  void check_credentials(const call_result& v);
  /// Counts consecutive rejections for each type of call. A success resets only the count of its own type, because a service that rejects
  /// every new order may still answer queries.
  void count_rejections(const record_type& call, const call_result& v);
  /// Withdraws the alert about rejections. Call this when the dispatcher terminates, because its successor counts from zero.
  void withdraw() { status_.rejection_reason.set({}); }

 private:
  const std::string& service_;
  service_status& status_;
  const std::uint64_t rejection_threshold_;
  bool is_unauthorized_ = !status_.unauthorized.get().empty();
  // Rejections since the last success, by type of call.
  boost::unordered_flat_map<const record_type*, std::uint64_t> rejections_;
};

}  // namespace crema::actors
