#include "http/connection/current_request.hpp"

#include <chrono>

#include "core/base/telemetry/log.hpp"
#include "core/ports/query_port.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/machine_time.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

void current_request::begin() {
  started = steady::now();
  route = unmatched;
  message.is_staff = false;
  local_read_lag_ms.reset();
  message.now = wall_clock();
  message.times = engine_.systems.time_format_at(message.target);
  message.ticks_ms = std::chrono::duration_cast<std::chrono::milliseconds>(started.time_since_epoch()).count();
  read_forwarded(message, engine_.trusted);
  caller_span_ = engine_.recorder.begin_trace(message, id_state_);
}

bool current_request::is_probe() const {
  const auto path = path_in_system();
  return path == "/actuator/health/liveness" || path == "/actuator/health/readiness";
}

// A client that has only half-closed its connection looks the same as one that has gone. It gets its response if that takes little time.
std::function<bool()> current_request::abandonment(const transport& socket) const {
  constexpr std::chrono::milliseconds grace{250};
  if (!is_reading(message.verb)) return {};
  return [peer = socket.peer(), from = started + grace] { return steady::now() >= from && peer->has_disconnected(); };
}

response current_request::failed(const std::exception& why) const {
  if (const auto* const rejected = dynamic_cast<const query_rejected*>(&why)) return render(rejected->why(), message);
  telemetry::log(telemetry::level::error, "a request failed with an unexpected exception",
                 {{"what", why.what()}, {"trace", trace_id_text(message.trace)}});
  return render(problem{problem_code::internal, {}}, message);
}

}  // namespace crema::http
