#include "modules/notifications/smtp_sink.hpp"

#include <array>
#include <ctime>
#include <utility>

#include <crema/external/signature.hpp>
#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "modules/notifications/report_to.hpp"

namespace crema::notifications {

namespace {

using result_kind = call_result::kind;

// The subject is the first line of the text, as encoded words (RFC 2047). Each word has only whole characters, and fits a line of 76
// characters.
std::string subject_of(const notification& n) {
  const auto line = (n.about_id > 0 ? "#" + std::to_string(n.about_id) + " " : "") + n.text.substr(0, n.text.find_first_of("\r\n"));
  constexpr std::size_t word_bytes = 36;
  std::string words;
  for (std::size_t begin = 0, end = 0; begin < line.size(); begin = end) {
    while (end < line.size() && end - begin < word_bytes) take_character(line, end);
    words += (begin == 0 ? "=?UTF-8?B?" : "\r\n =?UTF-8?B?") + base64(line.substr(begin, end - begin)) + "?=";
  }
  return words;
}

std::string mail_date(std::time_t t) {
  std::tm utc{};
  std::array<char, 40> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&t, &utc))};
}

// Formats the notification as an e-mail message (RFC 5322).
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
  for (const char c : n.text + "\n") c == '\n' && !text.ends_with('\r') ? text += "\r\n" : text += c;
  constexpr std::size_t line_bytes = 57;
  for (std::size_t at = 0; at < text.size(); at += line_bytes) line(base64(text.substr(at, line_bytes)));
  return mail;
}

delivery_report report_of_mail(const outbound::response& a) {
  const auto is = result_of(outbound::outcome_of(a, outbound::protocol::smtp));
  if (is == result_kind::succeeded) return {is};
  return {is, a.status >= 400 ? "the mail server answered " + std::to_string(a.status) : a.failure_reason};
}

}  // namespace

smtp_sink::smtp_sink(std::shared_ptr<outbound::client> by, smtp_settings s, std::shared_ptr<notification_sink> without_address)
    : client_(std::move(by)),
      settings_(std::move(s)),
      trust_(client_->trust_of("notify.smtp.caFile", settings_.ca_file)),
      without_address_(std::move(without_address)) {
  outbound::check_url("notify.smtp.url", settings_.url, "smtp");
}

void smtp_sink::deliver(outgoing_notification n, std::function<void(delivery_report)> done) {
  if (!is_email_address(n.email)) return without_address_->deliver(std::move(n), std::move(done));
  const auto& s = settings_;
  outbound::request r{
      .url = s.url, .body = mail_of(n, s.from), .trusted = trust_->current(), .connect_limit = s.timeout, .time_limit = s.timeout};
  r.bypasses_proxies = true;
  r.mail = {s.from, n.email, s.user, s.password, !outbound::is_loopback(s.url) || !s.ca_file.empty()};
  client_->send(std::move(r), report_to(std::move(done), std::move(n.id), "the mail server did not accept a notification", report_of_mail));
}

}  // namespace crema::notifications
