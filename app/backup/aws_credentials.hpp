// Finds credentials where the AWS SDKs look for them, except in ~/.aws.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "app/outbound/client.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::offsite {

/// The first of these environment variables that is set, or else `otherwise`.
std::string first_variable(std::initializer_list<const char*> names, const std::string& otherwise = {});
/// Percent-encodes it.
std::string query_value(const std::string& text);

struct aws_credentials {
  std::string key_id, secret, session_token = {};
};

/// In this order: `file`, the variables with a key, a web identity (EKS), a container's role (ECS, EKS), an instance's role (EC2).
/// Thread-safe.
class aws_credential_chain {
 public:
  using sender = std::function<outbound::answer(outbound::request)>;

  /// Throws std::invalid_argument if `file` is set and has no key.
  aws_credential_chain(std::string file, std::string region, sender send);

  /// Throws std::runtime_error, or storage::store_refusal if there are none.
  aws_credentials get();

 private:
  aws_credentials from_file() const;
  aws_credentials from_role() const;
  aws_credentials from_web_identity(const std::string& token_file) const;
  aws_credentials from_container(const std::string& url) const;
  aws_credentials from_instance() const;
  std::string fetch(outbound::request r, const std::string& source) const;

  const std::string file_, region_;
  const sender send_;
  mutex mutex_;
  std::optional<aws_credentials> of_role_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point renews_at_ GUARDED_BY(mutex_);
};

}  // namespace crema::offsite
