#include "app/client/row_watch.hpp"

#include "core/encoding/codec.hpp"

namespace crema {

bool row_watch::on_read(const result<rows>& found, bool has_node_stopped) {
  const lock_guard lock(mutex_);
  if (is_stopped_) return false;
  std::string now;
  if (found) {
    encode_value(found->front().row, now);
    now += std::to_string(found->front().version);
    if (now == std::exchange(last_, now)) return true;
  } else if (const auto why = found.why().kind; !has_node_stopped && (why == rejection_kind::overloaded || why == rejection_kind::stopped ||
                                                                      why == rejection_kind::building)) {
    return true;
  }
  handler_(found);
  return found.ok();
}

void row_watch::stop(bool waits) {
  is_stopped_ = true;
  if (!waits) return;
  const lock_guard until_handler_returns(mutex_);
}

}  // namespace crema
