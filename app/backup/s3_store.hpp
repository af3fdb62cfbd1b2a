// Objects in an S3-compatible bucket, addressed by path. libcurl signs the requests.
#pragma once

#include <stop_token>

#include "app/backup/aws_credentials.hpp"
#include "app/backup/settings.hpp"
#include "app/outbound/client.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::offsite {

/// Fills in the endpoint, the region and the CA file from the AWS_ variables, where they are not set.
backup_settings with_aws_variables(backup_settings settings);

class s3_store final : public storage::object_store {
 public:
  static constexpr std::string_view scheme = "s3://";

  /// After `stop`, all calls fail at once. Throws std::invalid_argument, which names the setting.
  s3_store(const backup_settings& settings, std::stop_token stop);

  void put(const std::string& key, std::string bytes) override { send("PUT", "/" + prefix_ + key, std::move(bytes)); }
  std::string get(const std::string& key) override { return send("GET", "/" + prefix_ + key, {}); }
  std::vector<std::string> list(const std::string& folder, const std::string& after) override;
  void remove(const std::string& key) override { send("DELETE", "/" + prefix_ + key, {}); }

 private:
  std::string send(const std::string& method, const std::string& target, std::string body);
  outbound::answer exchange(outbound::request request);

  const std::string region_;
  const std::stop_token stop_;
  const std::shared_ptr<const outbound::trust> trusted_;
  std::string bucket_url_, prefix_;
  outbound::client client_;
  aws_credential_chain credentials_;
};

}  // namespace crema::offsite
