#include "modules/notifications/webhook_sink.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include <crema/external/signature.hpp>
#include "core/encoding/json.hpp"
#include "modules/notifications/report_to.hpp"

namespace crema::notifications {

namespace {

using result_kind = call_result::kind;

constexpr std::string_view key_prefix = "whsec_";
constexpr std::size_t key_bytes_min = 24, key_bytes_max = 64;

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

std::string decode_base64(std::string_view text) {
  std::string bytes(text.size() / 4 * 3, '\0');
  const auto length = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()), bytes_of(text), static_cast<int>(text.size()));
  if (length < 0 || text.size() % 4 != 0) return {};
  const auto padding = std::count(text.end() - std::min<std::ptrdiff_t>(2, std::ssize(text)), text.end(), '=');
  bytes.resize(static_cast<std::size_t>(length - padding));
  return bytes;
}

std::string read_key(std::string_view text) {
  auto key = text.starts_with(key_prefix) ? decode_base64(text.substr(key_prefix.size())) : std::string();
  if (key.size() < key_bytes_min || key.size() > key_bytes_max)
    throw std::invalid_argument(
        "notify.webhookSecret: a key is whsec_ and 24 to 64 bytes in Base64; make one by: echo whsec_$(openssl rand -base64 32)");
  return key;
}

std::string signature_of(std::string_view signed_text, std::string_view key) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int length = 0;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(signed_text), signed_text.size(), mac.data(), &length) ==
      nullptr)
    throw std::runtime_error("a notification could not be signed with the key in notify.webhookSecret");
  return "v1," + base64({reinterpret_cast<const char*>(mac.data()), length});
}

std::string body_of(const outgoing_notification& n) {
  std::string body;
  append_json_text(body += "{\"id\":", n.id);
  append_json_text(body += ",\"to\":", n.to);
  append_json_text(body += ",\"text\":", n.text);
  if (!n.language.empty()) append_json_text(body += ",\"language\":", n.language);
  if (!n.email.empty()) append_json_text(body += ",\"email\":", n.email);
  if (!n.about.empty()) {
    append_json_text(body += ",\"data\":{", n.about + "Id");
    append_json_text(body += ":" + std::to_string(n.about_id) + ",\"status\":", n.status);
    body += "}";
  }
  return body + "}";
}

delivery_report report_of_post(const std::string& url, const outbound::response& a) {
  const auto http = std::make_shared<http_exchange>();
  http->method = "POST";
  http->status = a.status;
  http->error = a.error;
  http->url = url;
  delivery_report r{result_of(outbound::outcome_of(a, outbound::protocol::webhook))};
  r.retry_after = a.retry_after;
  r.http = http;
  if (r.is == result_kind::succeeded) return r;
  r.reason = a.status != 0 ? "the webhook answered " + std::to_string(a.status) : a.failure_reason;
  return r;
}

}  // namespace

webhook_signer::webhook_signer(std::string_view keys) {
  while (!keys.empty()) {
    const auto comma = std::min(keys.find(','), keys.size());
    keys_.push_back(read_key(keys.substr(0, comma)));
    keys.remove_prefix(std::min(comma + 1, keys.size()));
  }
}

std::vector<std::string> webhook_signer::lines(std::string_view id, std::chrono::seconds since_1970, std::string_view body) const {
  if (keys_.empty()) return {};
  const auto time = std::to_string(since_1970.count());
  const auto signed_text = std::string(id).append(".").append(time).append(".").append(body);
  std::string signatures;
  for (const auto& key : keys_) signatures.append(signatures.empty() ? "" : " ").append(signature_of(signed_text, key));
  return {"webhook-id: " + std::string(id), "webhook-timestamp: " + time, "webhook-signature: " + signatures};
}

webhook_sink::webhook_sink(std::shared_ptr<outbound::client> by, const webhook_settings& s)
    : client_(std::move(by)), trust_(client_->trust_of("notify.webhookCaFile", s.ca_file)), signer_(s.keys), settings_(s) {
  outbound::check_url("notify.webhookUrl", s.url);
}

void webhook_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  const auto& s = settings_;
  outbound::request r{.url = s.url, .body = body_of(n), .trusted = trust_->current(), .connect_limit = s.timeout, .time_limit = s.timeout};
  r.headers = {"Idempotency-Key: " + n.id, "traceparent: " + to_traceparent(n.trace)};
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  for (auto& line : signer_.lines(n.id, std::chrono::floor<std::chrono::seconds>(now), r.body)) r.headers.push_back(std::move(line));
  if (n.trace.state) r.headers.push_back("tracestate: " + *n.trace.state);
  const auto report_of = [url = s.url](const outbound::response& a) { return report_of_post(url, a); };
  client_->send(std::move(r), report_to(std::move(done), std::move(n.id), "the webhook did not accept a notification", report_of));
}

}  // namespace crema::notifications
