#include "app/outbound/notifications.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <stdexcept>
#include <utility>

#include <crema/text.hpp>
#include "base/telemetry/log.hpp"
#include "base/text/text.hpp"
#include "core/json.hpp"

namespace crema::outbound {

namespace {

using verdict = delivery_report::verdict;

constexpr std::string_view key_prefix = "whsec_";
constexpr std::size_t key_bytes_min = 24, key_bytes_max = 64;

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

// RFC 4648, with padding, in one line.
std::string to_base64(std::string_view bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3), '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes_of(bytes), static_cast<int>(bytes.size()));
  return text;
}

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
    throw std::runtime_error("a notification could not be signed");
  return "v1," + to_base64({reinterpret_cast<const char*>(mac.data()), length});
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
    append_json_text(body += ":" + std::to_string(n.number) + ",\"status\":", n.status);
    body += "}";
  }
  return body + "}";
}

delivery_report report_of_post(const std::string& url, const answer& a) {
  const auto http = std::make_shared<http_exchange>();
  http->method = "POST";
  http->status = a.status;
  http->error = a.error;
  http->url = url;
  delivery_report r{verdict::delivered};
  r.retry_after = a.retry_after;
  r.http = http;
  if (a.status / 100 == 2) return r;
  const bool for_good = a.status >= 400 && a.status < 500 && a.status != 408 && a.status != 425 && a.status != 429;
  r.is = for_good ? verdict::refused : verdict::try_again;
  r.reason = a.status != 0 ? "it answered " + std::to_string(a.status) : a.failure_reason;
  return r;
}

// The text's first line, as encoded words (RFC 2047): each has whole characters, and fits a line of 76.
std::string subject_of(const notification& n) {
  const auto line = (n.number > 0 ? "#" + std::to_string(n.number) + " " : "") + n.text.substr(0, n.text.find('\n'));
  constexpr std::size_t word_bytes = 36;
  std::string words;
  for (std::size_t begin = 0, end = 0; begin < line.size(); begin = end) {
    while (end < line.size() && end - begin < word_bytes) take_character(line, end);
    words += (begin == 0 ? "=?UTF-8?B?" : "\r\n =?UTF-8?B?") + to_base64(line.substr(begin, end - begin)) + "?=";
  }
  return words;
}

std::string mail_date(std::time_t t) {
  std::tm utc{};
  std::array<char, 40> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&t, &utc))};
}

// RFC 5322.
std::string mail_of(const outgoing_notification& n, const std::string& from) {
  std::string mail;
  const auto line = [&](const std::string& text) { mail.append(text).append("\r\n"); };
  line("Date: " + mail_date(std::time(nullptr)));
  line("From: " + from);
  line("To: " + n.email);
  line("Message-ID: <" + n.id + from.substr(from.find('@')) + ">");
  line("Subject: " + subject_of(n));
  line("Auto-Submitted: auto-generated");
  line("MIME-Version: 1.0");
  line("Content-Type: text/plain; charset=utf-8");
  if (!n.language.empty()) line("Content-Language: " + n.language);
  line("Content-Transfer-Encoding: base64");
  line("");
  std::string text;
  for (const char c : n.text + "\n") c == '\n' ? text += "\r\n" : text += c;
  constexpr std::size_t line_bytes = 57;
  for (std::size_t at = 0; at < text.size(); at += line_bytes) line(to_base64(text.substr(at, line_bytes)));
  return mail;
}

delivery_report report_of_mail(const answer& a) {
  if (a.failure_reason.empty() && a.status / 100 == 2) return {verdict::delivered};
  return {a.status >= 550 && a.status <= 554 ? verdict::refused : verdict::try_again,
          a.status >= 400 ? "it answered " + std::to_string(a.status) : a.failure_reason};
}

// Turns the answer into a report by `report_of`, and hands that to `done`. `refused`: the line for the log.
client::response_callback report_to(std::function<void(delivery_report)> done, std::string id, const char* refused, auto report_of) {
  return [done = std::move(done), id = std::move(id), refused, report_of](const answer& a) {
    auto report = report_of(a);
    if (!report.reason.empty()) telemetry::log(telemetry::level::warn, refused, {{"id", id}, {"reason", report.reason}});
    done(std::move(report));
  };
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

webhook_sink::webhook_sink(std::shared_ptr<client> by, const webhook_settings& s)
    : client_(std::move(by)), trust_(client_->trust_of("notify.webhookCaFile", s.ca_file)), signer_(s.keys), settings_(s) {
  check_url("notify.webhookUrl", s.url);
}

void webhook_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  const auto& s = settings_;
  request r{.url = s.url, .body = body_of(n), .trusted = trust_->present(), .connect_limit = s.timeout, .time_limit = s.timeout};
  r.headers = {"Idempotency-Key: " + n.id, "traceparent: " + to_traceparent(n.trace)};
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  for (auto& line : signer_.lines(n.id, std::chrono::floor<std::chrono::seconds>(now), r.body)) r.headers.push_back(std::move(line));
  if (n.trace.state) r.headers.push_back("tracestate: " + *n.trace.state);
  const auto report_of = [url = s.url](const answer& a) { return report_of_post(url, a); };
  client_->send(std::move(r), report_to(std::move(done), std::move(n.id), "the webhook did not accept a notification", report_of));
}

smtp_sink::smtp_sink(std::shared_ptr<client> by, smtp_settings s, std::shared_ptr<notification_sink> without_address)
    : client_(std::move(by)),
      settings_(std::move(s)),
      trust_(client_->trust_of("notify.smtp.caFile", settings_.ca_file)),
      without_address_(std::move(without_address)) {
  check_url("notify.smtp.url", settings_.url, "smtp");
}

void smtp_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  if (!is_email_address(n.email)) return without_address_->deliver(std::move(n), std::move(done));
  const auto& s = settings_;
  request r{.url = s.url, .body = mail_of(n, s.from), .trusted = trust_->present(), .connect_limit = s.timeout, .time_limit = s.timeout};
  r.bypasses_proxies = true;
  r.mail = {s.from, n.email, s.user, s.password, !is_loopback(s.url) || !s.ca_file.empty()};
  client_->send(std::move(r), report_to(std::move(done), std::move(n.id), "the mail server did not accept a notification", report_of_mail));
}

}  // namespace crema::outbound
