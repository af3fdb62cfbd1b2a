// Finds the credentials with which s3_store signs its requests. It searches the same places as the AWS SDKs, except for ~/.aws.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "app/outbound/client.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::offsite {

/// Returns the value of the first of these environment variables that is set and not empty, or `otherwise` if there is none.
std::string first_variable(std::initializer_list<const char*> names, const std::string& otherwise = {});

struct aws_credentials {
  std::string key_id, secret, session_token = {};
  std::optional<std::chrono::system_clock::time_point> expires_at = {};
};

/// Takes credentials from the first source that is available, in this order: `file`, the variable AWS_ACCESS_KEY_ID, a web identity (EKS),
/// a container's role (ECS, EKS), an instance's role (EC2). The credentials of a role are cached. Thread-safe.
class aws_credential_chain {
 public:
  using sender = std::function<outbound::response(outbound::request)>;

  /// Throws std::invalid_argument if `file` is set, but cannot be read or contains no key.
  aws_credential_chain(std::string file, std::string region, sender send);

  /// Returns the current credentials. Throws storage::store_rejection if no source has credentials or access is denied, and
  /// std::runtime_error if a retry may succeed.
  aws_credentials get();
  /// Makes the next get() ask for new credentials. Returns false if they do not come from a role, and so cannot be renewed.
  bool renew_soon();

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
  std::optional<aws_credentials> role_credentials_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point renews_at_ GUARDED_BY(mutex_);
};

}  // namespace crema::offsite
