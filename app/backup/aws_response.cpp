#include "app/backup/aws_response.hpp"

#include <algorithm>
#include <stdexcept>
#include <string_view>

#include "app/backup/parse_xml.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::offsite {

namespace {

// The errors that are temporary whatever their status. Most come with 400.
constexpr std::string_view temporary_codes[] = {
    "BadDigest",        "BandwidthLimitExceeded", "IDPCommunicationError",   "OperationAborted",        "PriorRequestNotComplete",
    "RequestThrottled", "RequestLimitExceeded",   "RequestTimeout",          "RequestTimeoutException", "SlowDown",
    "Throttling",       "ThrottlingException",    "TooManyRequestsException"};

}  // namespace

void aws_outcome::fail(const std::string& message) const {
  if (is == outbound::outcome::final) throw storage::store_rejection(message);
  throw std::runtime_error(message);
}

aws_outcome classify(const outbound::response& response, aws_body expected) {
  using kind = outbound::outcome;
  if (!response.error.empty()) return {kind::temporary, response.failure_reason};
  const bool has_success_status = response.status / 100 == 2;
  if (has_success_status && expected == aws_body::object) return {};
  const auto document = parse_xml(response.body);
  // S3 may have sent its status before it fails. It then sends an error, or stops in the middle of the document.
  const bool is_cut_off = document.empty() && response.body.starts_with('<');
  if (has_success_status && !is_cut_off && document.count("Error") == 0) return {};
  const auto code = document.get("Error.Code", document.get("ErrorResponse.Error.Code", "")).substr(0, 100);
  const bool is_temporary = outbound::outcome_of(response) != kind::final || std::ranges::count(temporary_codes, code) > 0;
  return {is_temporary ? kind::temporary : kind::final, std::to_string(response.status) + (code.empty() ? "" : " " + code),
          code == "ExpiredToken" || code == "TokenRefreshRequired"};
}

}  // namespace crema::offsite
