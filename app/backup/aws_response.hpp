// Classifies the responses of S3, STS and the metadata services as the AWS SDKs do.
#pragma once

#include <string>

#include "app/outbound/outcome.hpp"

namespace crema::offsite {

/// What the body of a successful response is. A service can report a failure inside a document, but not inside an object.
enum class aws_body : std::uint8_t { document, object };

struct aws_outcome {
  outbound::outcome is = outbound::outcome::success;
  std::string reason{};  ///< for an error, such as "400 RequestTimeout"
  bool has_expired_credentials = false;

  /// Throws std::runtime_error for a temporary error, which storage::retry_policy retries, and storage::store_rejection for a final one.
  [[noreturn]] void fail(const std::string& message) const;
};

aws_outcome classify(const outbound::response& response, aws_body expected);

}  // namespace crema::offsite
