#include "app/backup/aws_credentials.hpp"

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "app/backup/aws_response.hpp"
#include "app/backup/parse_xml.hpp"
#include "core/encoding/edited_file.hpp"
#include "core/encoding/json.hpp"
#include "storage/backup/object_store.hpp"

namespace crema::offsite {

namespace {

// AWS offers new credentials five minutes before the old credentials expire, so renewing them every two minutes is early enough.
constexpr std::chrono::seconds renew_after{120};
// A request must arrive before its credentials expire.
constexpr std::chrono::seconds expiry_margin{30};
// While the credentials are still valid, a source that has failed is left alone for this long.
constexpr std::chrono::seconds retry_renewal_after{10};

std::optional<std::chrono::system_clock::time_point> expiry_in(const std::string& text) {
  timestamp at;
  if (!parse_iso_text(text, at)) return std::nullopt;
  return std::chrono::system_clock::time_point(std::chrono::milliseconds(at.ms));
}

bool expires_soon(const aws_credentials& c) { return c.expires_at && *c.expires_at - expiry_margin <= std::chrono::system_clock::now(); }

std::string token_in(const std::string& file) {
  std::string token;
  if (!std::getline(std::ifstream(file), token))
    throw storage::store_rejection("The token file " + file + " cannot be read; check its permissions.");
  return token;
}

aws_credentials complete(aws_credentials found, const std::string& source) {
  if (found.key_id.empty() || found.secret.empty()) throw std::runtime_error(source + " returned a response without credentials.");
  return found;
}

aws_credentials credentials_in_json(const std::string& text, const std::string& source) {
  auto document = nlohmann::json::parse(text, nullptr, false);
  const auto text_at = [&](const char* name) {
    return document.is_object() && document[name].is_string() ? document[name].get<std::string>() : "";
  };
  return complete({text_at("AccessKeyId"), text_at("SecretAccessKey"), text_at("Token"), expiry_in(text_at("Expiration"))}, source);
}

}  // namespace

std::string first_variable(std::initializer_list<const char*> names, const std::string& otherwise) {
  for (const auto* const name : names)
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
    if (const char* const set = std::getenv(name); set != nullptr && *set != '\0') return set;
  return otherwise;
}

aws_credential_chain::aws_credential_chain(std::string file, std::string region, sender send)
    : file_(std::move(file)), region_(std::move(region)), send_(std::move(send)) {
  if (!file_.empty()) (void)from_file();
}

aws_credentials aws_credential_chain::get() {
  if (!file_.empty()) return from_file();
  if (auto id = first_variable({"AWS_ACCESS_KEY_ID"}); !id.empty())
    return {std::move(id), first_variable({"AWS_SECRET_ACCESS_KEY"}), first_variable({"AWS_SESSION_TOKEN"})};
  const lock_guard lock(mutex_);
  const auto now = std::chrono::steady_clock::now();
  const bool are_usable = role_credentials_ && !expires_soon(*role_credentials_);
  if (!are_usable || now >= renews_at_) try {
      role_credentials_ = from_role();
      renews_at_ = now + renew_after;
    } catch (const std::runtime_error&) {
      if (!are_usable) throw;
      renews_at_ = now + retry_renewal_after;
    }
  return *role_credentials_;
}

bool aws_credential_chain::renew_soon() {
  const lock_guard lock(mutex_);
  if (role_credentials_) role_credentials_->expires_at = std::chrono::system_clock::now();
  return role_credentials_.has_value();
}

// The file is read again for each request, so that an operator can rotate the key without a restart.
aws_credentials aws_credential_chain::from_file() const {
  std::string line;
  try {
    std::istringstream(read_secret_file(file_)) >> line;
  } catch (const std::invalid_argument& e) { throw std::invalid_argument(std::string("backup.s3.credentialsFile ") + e.what()); }
  const auto colon = line.find(':');
  if (colon == std::string::npos)
    throw std::invalid_argument("backup.s3.credentialsFile must name a readable file with one line, ACCESS_KEY_ID:SECRET_ACCESS_KEY");
  return {line.substr(0, colon), line.substr(colon + 1)};
}

aws_credentials aws_credential_chain::from_role() const {
  if (const auto file = first_variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}); !file.empty()) return from_web_identity(file);
  if (const auto path = first_variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"}); !path.empty())
    return from_container("http://169.254.170.2" + path);
  if (const auto url = first_variable({"AWS_CONTAINER_CREDENTIALS_FULL_URI"}); !url.empty()) return from_container(url);
  return from_instance();
}

std::string aws_credential_chain::fetch(outbound::request r, const std::string& source) const {
  auto a = send_(std::move(r));
  const auto outcome = classify(a, aws_body::document);
  if (outcome.is == outbound::outcome::success) return std::move(a.body);
  outcome.fail(source + " did not return credentials for the backup bucket (" + outcome.reason + "); check the IAM role.");
}

aws_credentials aws_credential_chain::from_web_identity(const std::string& token_file) const {
  const std::string source = "AWS STS", result = "AssumeRoleWithWebIdentityResponse.AssumeRoleWithWebIdentityResult.Credentials.";
  const auto answer =
      parse_xml(fetch({.url = first_variable({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}, "https://sts." + region_ + ".amazonaws.com"),
                       .body = form_encoded({{"Action", "AssumeRoleWithWebIdentity"},
                                             {"Version", "2011-06-15"},
                                             {"RoleArn", first_variable({"AWS_ROLE_ARN"})},
                                             {"RoleSessionName", first_variable({"AWS_ROLE_SESSION_NAME"}, "crema")},
                                             {"WebIdentityToken", token_in(token_file)}}),
                       .content_type = "application/x-www-form-urlencoded"},
                      source));
  return complete({answer.get(result + "AccessKeyId", ""), answer.get(result + "SecretAccessKey", ""),
                   answer.get(result + "SessionToken", ""), expiry_in(answer.get(result + "Expiration", ""))},
                  source);
}

aws_credentials aws_credential_chain::from_container(const std::string& url) const {
  const std::string source = "The container's credentials endpoint";
  outbound::request r{.method = "GET", .url = url, .bypasses_proxies = true};
  const auto file = first_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"});
  if (const auto token = file.empty() ? first_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN"}) : token_in(file); !token.empty())
    r.secret_headers.push_back("Authorization: " + token);
  return credentials_in_json(fetch(std::move(r), source), source);
}

// Uses the instance metadata service, IMDSv2. Outside EC2 the service does not exist, so the first request has a short time limit.
aws_credentials aws_credential_chain::from_instance() const {
  const std::string source = "The instance metadata service";
  auto service = first_variable({"AWS_EC2_METADATA_SERVICE_ENDPOINT"}, "http://169.254.169.254");
  if (!service.ends_with('/')) service += '/';
  const auto session = first_variable({"AWS_EC2_METADATA_DISABLED"}) == "true"
                           ? outbound::response()
                           : send_({.method = "PUT",
                                    .url = service + "latest/api/token",
                                    .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 60"},
                                    .time_limit = std::chrono::seconds(1),
                                    .bypasses_proxies = true});
  if (const auto outcome = classify(session, aws_body::document); session.status != 0 && outcome.is == outbound::outcome::temporary)
    outcome.fail(source + " is busy (" + outcome.reason + ").");
  if (session.status != 200)
    throw storage::store_rejection(
        "No credentials for the backup bucket were found; set backup.s3.credentialsFile or AWS_ACCESS_KEY_ID, or give this machine an IAM "
        "role.");
  const auto read = [&](const std::string& role) {
    return fetch({.method = "GET",
                  .url = service + "latest/meta-data/iam/security-credentials/" + role,
                  .secret_headers = {"X-aws-ec2-metadata-token: " + session.body},
                  .bypasses_proxies = true},
                 source);
  };
  const auto roles = read({});
  return credentials_in_json(read(roles.substr(0, roles.find('\n'))), source);
}

}  // namespace crema::offsite
