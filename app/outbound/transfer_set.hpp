// Runs libcurl's transfers on one thread, at a cost per transfer that does not grow with their number.
//
// libcurl searches all connections of a multi handle whenever a transfer begins or ends. So the transfers are spread over pools, each with
// its own multi handle and connections, and one epoll instance reports which pools can make progress. A new transfer goes to the first pool
// that has room, so that a light load keeps few connections open.
#pragma once

#include <curl/curl.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

namespace crema::outbound {

/// Only wake() may be called by other threads. curl_global_init must have been called.
class transfer_set {
 public:
  static constexpr std::size_t pool_size = 128;  ///< the limit of concurrent transfers, and of open connections, in one pool

  struct ended {
    CURL* easy;
    CURLcode result;
  };

  /// A pool that has had no transfer for `idle_max` closes its connections. Throws std::system_error if the process has no descriptor left.
  explicit transfer_set(std::chrono::milliseconds idle_max = std::chrono::minutes(2));
  /// Every transfer must have ended or been removed.
  ~transfer_set();

  /// Starts a transfer. The set uses the handle's CURLOPT_PRIVATE and CURLOPT_SHARE until the transfer has ended or is removed.
  void add(CURL* easy);
  void remove(CURL* easy);
  /// Waits until a transfer can make progress, wake() is called or `wait_max` has passed. Returns the transfers that have ended, and
  /// removes them from the set.
  std::vector<ended> advance(std::chrono::milliseconds wait_max);
  void wake();

 private:
  struct pool;
  void act(pool& p, curl_socket_t socket, int events, std::vector<ended>& all_ended);

  const std::chrono::milliseconds idle_max_;
  const int epoll_, wake_up_;
  const std::unique_ptr<CURLSH, CURLSHcode (*)(CURLSH*)> resolved_names_{curl_share_init(), curl_share_cleanup};
  std::vector<std::unique_ptr<pool>> pools_;
};

}  // namespace crema::outbound
