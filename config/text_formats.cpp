#include "config/text_formats.hpp"

#include <arpa/inet.h>
#include <cctz/time_zone.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include <crema/external/url.hpp>
#include <crema/money.hpp>
#include "config/registry.hpp"
#include "core/base/text/text.hpp"

namespace crema::config {

namespace {

bool is_number_up_to(std::string_view s, unsigned max) {
  const auto n = number_from<unsigned>(s);
  return n && *n <= max;
}

}  // namespace

text_formats built_in_formats() {
  const auto checked_by = [](bool (*is_valid)(std::string_view), const char* rule) {
    return [=](std::string_view text) -> result<std::string> {
      if (!is_valid(text)) return rejection::invalid({}, rule);
      return std::string(text);
    };
  };
  text_formats formats;
  formats.parsers[&text_format::time_zone] = checked_by(is_time_zone, "be a time zone of the IANA database, such as \"Asia/Seoul\"");
  formats.parsers[&text_format::currency] = checked_by(is_currency_code, "be a current currency code of ISO 4217, such as \"KRW\"");
  return formats;
}

std::function<timestamp(timestamp)> local_time_in(const std::string& name) {
  cctz::time_zone zone;
  if (!is_time_zone(name) || !cctz::load_time_zone(name, &zone))
    throw config_error("node.timeZone: unknown time zone '" + name + "'; give a name from the IANA database, such as Asia/Seoul");
  return [zone](timestamp t) -> timestamp {
    using namespace std::chrono;
    // Cache the last UTC offset. The local time is computed for every decision of an aggregate, usually within the same second as the
    // previous time.
    thread_local std::optional<std::pair<cctz::time_zone, sys_seconds>> asked;
    thread_local int offset = 0;
    if (const std::pair now(zone, floor<seconds>(sys_time<milliseconds>(milliseconds(t.ms)))); now != asked) {
      offset = zone.lookup(now.second).offset;
      asked = now;
    }
    return {t.ms + offset * 1000LL};
  };
}

bool is_host_and_port(std::string_view s) {
  const auto colon = s.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  const auto host = s.substr(0, colon);
  const bool bare_v6 = host.find(':') != std::string_view::npos && !(host.starts_with('[') && host.ends_with(']'));
  return !bare_v6 && host.find_first_of(" /\t") == std::string_view::npos && is_number_up_to(s.substr(colon + 1), 65535);
}

bool is_address_or_network(std::string_view s) {
  const auto slash = std::min(s.find('/'), s.size());
  const std::string address(s.substr(0, slash));
  in6_addr parsed{};
  const bool v4 = ::inet_pton(AF_INET, address.c_str(), &parsed) == 1;
  if (!v4 && ::inet_pton(AF_INET6, address.c_str(), &parsed) != 1) return false;
  return slash == s.size() || is_number_up_to(s.substr(slash + 1), v4 ? 32 : 128);
}

bool is_origin(std::string_view s) {
  if (s == "*") return true;
  const auto url = parse_url(s);
  return url && !url->has_user && url->rest.empty() && s.find('*') == std::string_view::npos &&
         std::none_of(s.begin(), s.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
}

bool is_http_url(std::string_view s) { return s.empty() || ((s.starts_with("http://") || s.starts_with("https://")) && parse_url(s)); }
bool is_assignment(std::string_view s) { return s.find('=') != std::string_view::npos && s.front() != '='; }

bool is_plain_name(std::string_view s) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
  return s.size() <= 63 && s.find_first_not_of(allowed) == std::string_view::npos;
}

bool is_host(std::string_view s) {
  const auto is_other = [](char c) { return !is_plain_name({&c, 1}) && c != '.' && c != ':'; };
  return !s.empty() && s.size() <= 253 && s.front() != '.' && std::none_of(s.begin(), s.end(), is_other);
}

bool is_loopback(std::string_view host_and_port) {
  const auto host = host_and_port.substr(0, host_and_port.rfind(':'));
  return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

bool is_directory_name(std::string_view s) { return !s.empty() && s.find('\0') == std::string_view::npos; }

bool is_host_pattern(std::string_view s) {
  return s == "*" || (!s.empty() && !s.ends_with('.') && is_host(s.substr(s.starts_with('.') ? 1 : 0)));
}

}  // namespace crema::config
