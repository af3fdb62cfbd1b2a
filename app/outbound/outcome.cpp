#include "app/outbound/outcome.hpp"

#include <algorithm>

#include "core/base/process/backoff.hpp"

namespace crema::outbound {

namespace {

bool is_temporary_status(unsigned status, protocol spoken) {
  const bool is_of_http = status == 408 || status == 425 || status == 429 || status >= 500;
  switch (spoken) {
    case protocol::http: return is_of_http;
    case protocol::webhook: return is_of_http || status < 400;  // an operator must correct the URL that was redirected
    case protocol::otlp: return status == 429 || status == 502 || status == 503 || status == 504;
    case protocol::smtp: return status < 550 || status > 554;  // the other permanent errors concern the settings, not the message
  }
  return false;
}

}  // namespace

outcome outcome_of(const response& answer, protocol spoken) {
  // The status alone tells a sender that its data were taken. Others need the whole body, and SMTP has a status before the last reply.
  const bool is_complete = answer.failure_reason.empty() || spoken == protocol::webhook || spoken == protocol::otlp;
  if (answer.status / 100 == 2) return is_complete ? outcome::success : outcome::temporary;
  return answer.status == 0 || is_temporary_status(answer.status, spoken) ? outcome::temporary : outcome::final;
}

std::optional<milliseconds> retry_limits::pause_after(const response& answer, std::uint32_t attempts, std::uint64_t random) const {
  if (attempts >= attempts_max) return std::nullopt;
  return std::clamp(answer.retry_after.value_or(milliseconds(0)), process::backoff(attempts, pause_min, pause_max, random), pause_max);
}

}  // namespace crema::outbound
