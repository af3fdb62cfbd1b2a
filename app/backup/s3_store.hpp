// An object store in an S3-compatible bucket. It uses path-style addressing, and libcurl signs the requests.
#pragma once

#include <atomic>
#include <stop_token>

#include "app/backup/aws_credentials.hpp"
#include "app/backup/s3_versions.hpp"
#include "app/outbound/client.hpp"
#include "config/backup_settings.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::offsite {

/// Returns `settings` with the endpoint, the region and the CA file taken from the AWS_ environment variables, unless they are set.
backup_settings with_aws_variables(backup_settings settings);

class s3_store final : public storage::object_store {
 public:
  static constexpr std::string_view scheme = "s3://";

  /// Once `stop` is requested, all calls fail at once. Throws std::invalid_argument, with the name of the setting, if a setting is invalid.
  s3_store(const backup_settings& settings, std::stop_token stop);

  void put(const std::string& key, std::string bytes) override { send("PUT", "/" + prefix_ + key, std::move(bytes)); }
  std::string get(const std::string& key) override { return send("GET", "/" + prefix_ + key, {}); }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override;
  void remove(const std::string& key) override { send("DELETE", "/" + prefix_ + key, {}); }
  std::optional<std::uint64_t> remove_old_versions(const std::string& folder, std::uint64_t before_ms) override;

 private:
  std::size_t remove_versions(const std::vector<object_version>& versions);
  std::string send(const std::string& method, const std::string& target, std::string body);
  outbound::response exchange(outbound::request request);

  const std::string region_;
  const std::stop_token stop_;
  const std::shared_ptr<const outbound::trust> trusted_;
  std::string bucket_url_, prefix_;
  std::atomic<bool> has_versions_ = false;  // whether a response has shown that the bucket has, or has had, versioning
  outbound::client client_;
  aws_credential_chain credentials_;
};

}  // namespace crema::offsite
