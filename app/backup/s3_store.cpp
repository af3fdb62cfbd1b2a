#include "app/backup/s3_store.hpp"

#include <openssl/evp.h>

#include <array>
#include <future>

#include <crema/external/signature.hpp>
#include <crema/external/url.hpp>
#include "app/backup/aws_response.hpp"
#include "app/backup/parse_xml.hpp"
#include "core/base/text/text.hpp"
#include "storage/backup/for_each_key.hpp"
#include "storage/backup/interruptible_store.hpp"

namespace crema::offsite {

namespace {

// How long a request may transfer nothing. An upload seems to stand still while the kernel sends the last bytes that it has buffered. A
// small upload gets a short limit, because the following commits wait for it.
std::chrono::seconds stall_limit_of(const std::string& method, std::size_t body_bytes) {
  constexpr std::size_t buffered_bytes_max = 8U << 20U, bytes_per_second_min = 64U << 10U;
  return std::chrono::seconds(method == "PUT" ? 10 + std::min(body_bytes, buffered_bytes_max) / bytes_per_second_min : 60);
}

// Returns an empty string if OpenSSL does not provide the algorithm. For example, MD5 is unavailable in FIPS mode.
std::string digest_of(const char* algorithm, std::string_view body) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  std::size_t size = 0;
  if (EVP_Q_digest(nullptr, algorithm, nullptr, body.data(), body.size(), digest.data(), &size) != 1) return {};
  return {digest.begin(), digest.begin() + static_cast<std::ptrdiff_t>(size)};
}

const char* advice_for(long status) {
  if (status == 403) return "check the credentials, their permissions, and this machine's clock.";
  if (status == 404) return "check the URL, and that the bucket exists.";
  return "check the store, backup.s3.endpoint and backup.s3.region.";
}

}  // namespace

backup_settings with_aws_variables(backup_settings settings) {
  if (settings.region.empty()) settings.region = first_variable({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1");
  if (settings.endpoint.empty())
    settings.endpoint = first_variable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, "https://s3." + settings.region + ".amazonaws.com");
  if (settings.ca_file.empty()) settings.ca_file = first_variable({"AWS_CA_BUNDLE"});
  return settings;
}

s3_store::s3_store(const backup_settings& settings, std::stop_token stop)
    : region_(with_aws_variables(settings).region),
      stop_(std::move(stop)),
      trusted_(outbound::read_trust("backup.s3.caFile", with_aws_variables(settings).ca_file)),
      credentials_(settings.credentials_file, region_, std::bind_front(&s3_store::exchange, this)) {
  const auto endpoint = with_aws_variables(settings).endpoint;
  const auto with_slash = [](const std::string& text) { return text.ends_with('/') ? text : text + "/"; };
  const auto path = with_slash(settings.url.substr(scheme.size()));
  if (path.starts_with('/') || !std::ranges::all_of(path, [](char c) { return c == '/' || is_unreserved(c); }))
    throw std::invalid_argument("backup.url must be s3://BUCKET/PREFIX, with only letters, digits, '-', '_', '.' and '/'");
  if (const auto url = parse_url(endpoint); url && url->has_user)
    throw std::invalid_argument("backup.s3.endpoint must not have credentials; put them into backup.s3.credentialsFile");
  outbound::check_url("backup.s3.endpoint", endpoint);
  const auto slash = path.find('/');
  bucket_url_ = with_slash(endpoint) + path.substr(0, slash);
  prefix_ = path.substr(slash + 1);
}

// libcurl 7 signs the query without sorting it, so the parameters must already be in sorted order.
std::vector<std::string> s3_store::list(const std::string& folder, const std::string& after) {
  const auto query =
      "list-type=2&prefix=" + percent_encoded(prefix_ + folder) + (after.empty() ? "" : "&start-after=" + percent_encoded(prefix_ + after));
  std::vector<std::string> keys;
  for (std::string continuation;;) {
    const auto document = parse_xml(send("GET", "?" + continuation + query, {}));
    const auto page = document.get_child_optional("ListBucketResult");
    if (!page) throw storage::store_rejection(bucket_url_ + " did not respond with an S3 list of objects; check backup.s3.endpoint.");
    for (const auto& [name, entry] : *page)
      if (name == "Contents") keys.push_back(entry.get<std::string>("Key").substr(prefix_.size()));
    if (!page->get("IsTruncated", false)) return keys;
    continuation = "continuation-token=" + percent_encoded(page->get<std::string>("NextContinuationToken")) + "&";
  }
}

// Object Lock protects each version for the same period, so after one refusal, no newer version is tried.
std::optional<std::uint64_t> s3_store::remove_old_versions(const std::string& folder, std::uint64_t before_ms) try {
  std::optional<std::uint64_t> kept_since_ms;
  for (version_listing listing(before_ms); has_versions_;) {
    const auto optional = [](const std::string& name, const std::string& text) {
      return text.empty() ? "" : name + percent_encoded(text) + "&";
    };
    auto found = listing.read(send("GET",
                                   "?" + optional("key-marker=", listing.key_marker()) + "prefix=" + percent_encoded(prefix_ + folder) +
                                       "&" + optional("version-id-marker=", listing.version_marker()) + "versions=",
                                   {}));
    if (!found) throw storage::store_rejection(bucket_url_ + " did not respond with an S3 list of versions.");
    auto& versions = found->versions;
    const auto unlocked = std::ranges::lower_bound(versions, kept_since_ms.value_or(before_ms), {}, &object_version::written_at_ms);
    const auto kept = versions.begin() + static_cast<std::ptrdiff_t>(remove_versions({versions.begin(), unlocked}));
    if (kept != unlocked) kept_since_ms = kept->written_at_ms;
    std::erase_if(found->markers, [&](const auto& m) { return std::ranges::count(kept, versions.end(), m.key, &object_version::key) > 0; });
    remove_versions(found->markers);
    if (listing.key_marker().empty()) break;
  }
  return kept_since_ms;
} catch (const storage::store_rejection&) { return 0; }

// Returns the index of the first version that the store refuses to remove, or the number of versions.
std::size_t s3_store::remove_versions(const std::vector<object_version>& versions) {
  constexpr std::size_t at_once = 8;
  for (std::size_t first = 0; first < versions.size(); first += at_once) try {
      std::vector<std::string> targets(std::min(at_once, versions.size() - first));
      for (auto i = first; auto& target : targets) {
        const auto& v = versions[i++];
        target = "/" + percent_encoded(v.key, [](unsigned char c) { return c == '/' || is_unreserved(c); }) +
                 "?versionId=" + percent_encoded(v.id);
      }
      storage::for_each_key(targets, at_once, [this](const std::string& target) { send("DELETE", target, {}); });
    } catch (const storage::store_rejection&) { return first; }
  return versions.size();
}

// A PUT includes the header Content-MD5, because a bucket with Object Lock requires it.
std::string s3_store::send(const std::string& method, const std::string& target, std::string body) {
  const auto credentials = credentials_.get();
  outbound::request r{
      .method = method, .url = bucket_url_ + target, .headers = {"x-amz-content-sha256: " + to_hex(digest_of("SHA256", body))}};
  if (const auto md5 = method == "PUT" ? digest_of("MD5", body) : ""; !md5.empty()) r.headers.push_back("Content-MD5: " + base64(md5));
  if (!credentials.session_token.empty()) r.secret_headers.push_back("x-amz-security-token: " + credentials.session_token);
  r.body = std::move(body);
  r.content_type = "application/octet-stream";
  r.time_limit = {};
  r.stall_limit = stall_limit_of(method, r.body.size());
  r.body_bytes_max = 1U << 30U;
  r.signing = {"aws:amz:" + region_ + ":s3", credentials.key_id + ":" + credentials.secret};
  r.keeps_headers = true;
  auto a = exchange(std::move(r));
  const http_response head{a.status, std::move(a.headers)};
  if (head.header("x-amz-version-id").value_or("null") != "null" || head.header("x-amz-delete-marker") == "true") has_versions_ = true;
  auto outcome = classify(a, method == "GET" && target.starts_with('/') ? aws_body::object : aws_body::document);
  if (outcome.is == outbound::outcome::success) return std::move(a.body);
  if (outcome.has_expired_credentials && credentials_.renew_soon()) outcome.is = outbound::outcome::temporary;
  outcome.fail(method + " at " + bucket_url_ + " failed (" + outcome.reason + "); " + advice_for(a.status));
}

outbound::response s3_store::exchange(outbound::request request) {
  request.trusted = trusted_;
  request.follows_redirects = false;
  const auto promised = std::make_shared<std::promise<outbound::response>>();
  auto answer = promised->get_future();
  if (!stop_.stop_requested()) client_.send(std::move(request), [promised](outbound::response a) { promised->set_value(std::move(a)); });
  return storage::await_store(std::move(answer), stop_);
}

}  // namespace crema::offsite
