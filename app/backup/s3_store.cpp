#include "app/backup/s3_store.hpp"

#include <curl/curl.h>
#include <openssl/sha.h>

#include <boost/property_tree/xml_parser.hpp>
#include <fstream>
#include <future>
#include <sstream>

#include "base/process/c_deleter.hpp"
#include "base/text/text.hpp"
#include "storage/backup/interruptible_store.hpp"

namespace crema::offsite {

namespace {

using boost::property_tree::ptree;

constexpr std::size_t upload_bytes_per_second_min = 64U << 10U;

std::string payload_hash(std::string_view body) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(body.data()), body.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return to_hex(digest);
}

std::string query_value(const std::string& text) {
  const std::unique_ptr<char, process::c_deleter<curl_free>> escaped(curl_easy_escape(nullptr, text.c_str(), 0));
  if (!escaped) throw std::bad_alloc();
  return escaped.get();
}

// Empty if it is not XML.
ptree parse_xml(const std::string& text) try {
  std::istringstream in(text);
  ptree tree;
  read_xml(in, tree);
  return tree;
} catch (const boost::property_tree::ptree_error&) { return {}; }

const char* advice_for(long status) {
  if (status == 403) return "check the key in backup.s3.credentialsFile, its permissions, and this machine's clock.";
  if (status == 404) return "check the URL, and that the bucket exists.";
  return "check the store, backup.s3.endpoint and backup.s3.region.";
}

}  // namespace

s3_store::s3_store(const backup_settings& settings, std::stop_token stop)
    : settings_(settings), stop_(std::move(stop)), trusted_(outbound::read_trust("backup.s3.caFile", settings.ca_file)) {
  const auto with_slash = [](const std::string& text) { return text.ends_with('/') ? text : text + "/"; };
  const auto path = with_slash(settings.url.substr(scheme.size()));
  if (path.starts_with('/') || !std::ranges::all_of(path, [](char c) { return c == '/' || query_value({c}).size() == 1; }))
    throw std::invalid_argument("backup.url must be s3://BUCKET/PREFIX, with only letters, digits, '-', '_', '.' and '/'");
  if (settings.endpoint.find('@') != std::string::npos)
    throw std::invalid_argument("backup.s3.endpoint must not have credentials; put them into backup.s3.credentialsFile");
  const auto slash = path.find('/');
  bucket_url_ = with_slash(settings.endpoint.empty() ? "https://s3." + settings.region + ".amazonaws.com" : settings.endpoint) +
                path.substr(0, slash);
  prefix_ = path.substr(slash + 1);
  (void)credentials();
}

// Read for each request, so that a key can be rotated.
std::string s3_store::credentials() const {
  std::string line;
  std::ifstream(settings_.credentials_file) >> line;
  if (line.find(':') == std::string::npos)
    throw std::invalid_argument("backup.s3.credentialsFile must name a readable file with one line, ACCESS_KEY_ID:SECRET_ACCESS_KEY");
  return line;
}

// libcurl 7 signs the query as it is, so the parameters must be sorted.
std::vector<std::string> s3_store::list(const std::string& folder, const std::string& after) {
  const auto query =
      "list-type=2&prefix=" + query_value(prefix_ + folder) + (after.empty() ? "" : "&start-after=" + query_value(prefix_ + after));
  std::vector<std::string> keys;
  for (std::string continuation;;) {
    const auto document = parse_xml(send("GET", "?" + continuation + query, {}));
    const auto page = document.get_child_optional("ListBucketResult");
    if (!page) throw std::runtime_error(bucket_url_ + " does not answer with a list of objects; check backup.s3.endpoint.");
    for (const auto& [name, entry] : *page)
      if (name == "Contents") keys.push_back(entry.get<std::string>("Key").substr(prefix_.size()));
    if (!page->get("IsTruncated", false)) return keys;
    continuation = "continuation-token=" + query_value(page->get<std::string>("NextContinuationToken")) + "&";
  }
}

// A PUT is never repeated: some stores delete an object when another upload to its key fails.
std::string s3_store::send(const std::string& method, const std::string& target, std::string body) {
  outbound::request r{.method = method, .url = bucket_url_ + target, .headers = {"x-amz-content-sha256: " + payload_hash(body)}};
  r.body = std::move(body);
  r.content_type = "application/octet-stream";
  r.trusted = trusted_;
  r.time_limit = method == "PUT" ? std::chrono::seconds(10 + r.body.size() / upload_bytes_per_second_min) : std::chrono::seconds(120);
  r.body_bytes_max = 1U << 30U;
  r.follows_redirects = false;
  r.signing = {"aws:amz:" + settings_.region + ":s3", credentials()};
  for (int attempts_left = method == "PUT" ? 1 : 3;; r.began_at = std::chrono::steady_clock::now()) {
    auto a = exchange(r);
    if (a.error.empty() && a.status / 100 == 2) return std::move(a.body);
    if (--attempts_left > 0 && a.status / 100 != 4) continue;
    const auto why =
        a.error.empty() ? std::to_string(a.status) + " " + parse_xml(a.body).get("Error.Code", "").substr(0, 100) : a.failure_reason;
    throw std::runtime_error(method + " at " + bucket_url_ + " failed (" + why + "); " + advice_for(a.status));
  }
}

outbound::answer s3_store::exchange(const outbound::request& request) {
  const auto promised = std::make_shared<std::promise<outbound::answer>>();
  auto answer = promised->get_future();
  if (!stop_.stop_requested()) client_.send(request, [promised](outbound::answer a) { promised->set_value(std::move(a)); });
  return storage::await_store(std::move(answer), stop_);
}

}  // namespace crema::offsite
