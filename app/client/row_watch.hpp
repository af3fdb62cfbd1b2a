// Follows one row for system_client::watch(). It repeats a read, as an HTTP stream of a view's row does, because the commit of a view wakes
// no reader. The handler runs on the client's callback thread. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <crema/system_client.hpp>
#include "core/base/process/mutex.hpp"

namespace crema {

class row_watch {
 public:
  static constexpr std::chrono::milliseconds interval{200};
  using rows = detail::client_port::rows;

  row_watch(detail::client_request read, detail::client_port::result_handler handler)
      : read(std::move(read)), handler_(std::move(handler)) {}

  /// Passes the result of a read to the handler, if the row has changed or the rejection is final. Returns whether the watch goes on.
  bool on_read(const result<rows>& found, bool has_node_stopped);
  /// Ends the watch. With `waits`, also waits for a running handler.
  void stop(bool waits);

  const detail::client_request read;

 private:
  const detail::client_port::result_handler handler_;
  std::atomic<bool> is_stopped_ = false;
  mutex mutex_;
  std::string last_ GUARDED_BY(mutex_);  // the row that the handler has last received, encoded
};

}  // namespace crema
