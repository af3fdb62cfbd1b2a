#include "config/text_formats.hpp"

#include <arpa/inet.h>
#include <cctz/time_zone.h>
#include <phonenumbers/phonenumberutil.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <chrono>
#include <optional>
#include <string>

#include "config/registry.hpp"
#include "core/currency_codes.hpp"
#include "core/nested.hpp"

namespace crema::config {

namespace {

using i18n::phonenumbers::PhoneNumber;
using i18n::phonenumbers::PhoneNumberUtil;

// ISO 3166-1.
constexpr std::string_view country_codes =
    "AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ CA CC CD CF CG CH "
    "CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH GI GL GM GN "
    "GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI "
    "LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM "
    "PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD "
    "TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW";

// `table` contains codes of equal length, separated by spaces.
bool is_among(std::string_view table, std::string_view code) {
  const auto length = table.find(' ');
  for (std::size_t at = 0; at < table.size(); at += length + 1)
    if (table.substr(at, length) == code) return true;
  return false;
}

rejection must(std::string rule) { return rejection::invalid({}, std::move(rule)); }

class numbering_plan {
 public:
  explicit numbering_plan(std::string country) : country_(std::move(country)), code_(library_->GetCountryCodeForRegion(country_)) {
    if (code_ == 0)
      throw config_error("shop.country: there is no numbering plan for '" + country_ + "'; leave it empty to accept any string");
    library_->GetNddPrefixForRegion(country_, true, &trunk_prefix_);
    PhoneNumber mobile;
    if (!library_->GetExampleNumberForType(country_, PhoneNumberUtil::MOBILE, &mobile)) library_->GetExampleNumber(country_, &mobile);
    example_ = spelled(mobile);
  }

  result<std::string> canonical(std::string_view text) const {
    if (is_like_example(text)) return std::string(text);
    // libphonenumber would skip leading words and convert other letters to keypad digits.
    const bool has_letters = std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::isalpha(c) != 0; });
    const auto number = has_letters ? std::nullopt : parse(text);
    // Each parse strips one trunk prefix, so a number with two would change again after it is stored.
    if (number && is_read_as(e164(*number), *number)) return spelled(*number);
    return must("be a phone number of " + country_ + " such as \"" + example_ + "\", or begin with + and its country code");
  }

 private:
  // Fast path for the common case: libphonenumber takes 10 µs per number.
  bool is_like_example(std::string_view text) const {
    const auto head = trunk_prefix_.size() + 2;
    return text.size() == example_.size() && text.compare(0, head, example_, 0, head) == 0 &&
           text.find_first_not_of("0123456789") == std::string_view::npos;
  }

  std::optional<PhoneNumber> parse(std::string_view text) const {
    PhoneNumber number;
    if (library_->Parse(std::string(text), country_, &number) != PhoneNumberUtil::NO_PARSING_ERROR || number.has_extension() ||
        library_->IsPossibleNumberWithReason(number) != PhoneNumberUtil::IS_POSSIBLE)
      return std::nullopt;
    return number;
  }

  std::string e164(const PhoneNumber& number) const {
    std::string text;
    library_->Format(number, PhoneNumberUtil::E164, &text);
    return text;
  }

  bool is_read_as(std::string_view text, const PhoneNumber& number) const {
    const auto read = parse(text);
    return read && e164(*read) == e164(number);
  }

  // Avoids libphonenumber's national format, which varies by version. Uses E.164 if the national digits would parse as another number.
  std::string spelled(const PhoneNumber& number) const {
    auto international = e164(number);
    if (number.country_code() != code_) return international;
    auto national = trunk_prefix_;
    library_->GetNationalSignificantNumber(number, &national);  // appends
    return is_read_as(national, number) ? national : international;
  }

  const PhoneNumberUtil* library_ = PhoneNumberUtil::GetInstance();
  std::string country_;
  int code_;
  std::string trunk_prefix_, example_;
};

bool has_phone_numbers(const record_type* type) { return has_format(*type, text_format::phone_number); }

// cctz also accepts file paths and "localtime", which could mean a different zone on each node.
std::optional<cctz::time_zone> find_time_zone(const std::string& name) {
  if (name.empty() || name[0] < 'A' || name[0] > 'Z' || name.find_first_of(".:") != std::string::npos) return std::nullopt;
  cctz::time_zone zone;
  return cctz::load_time_zone(name, &zone) ? std::optional(zone) : std::nullopt;
}

bool is_number_up_to(std::string_view s, unsigned max) {
  unsigned n = 0;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), n);
  return error == std::errc{} && end == s.data() + s.size() && n <= max;
}

}  // namespace

bool is_country(std::string_view code) { return code.empty() || is_among(country_codes, code); }

bool is_currency(std::string_view code) { return code.empty() || is_among(currency_codes, code); }

text_formats formats_of(const system_declaration& system, std::string country) {
  const auto types = system.all_types();
  if (std::none_of(types.begin(), types.end(), has_phone_numbers)) country.clear();
  const auto plan = country.empty() ? std::nullopt : std::optional(numbering_plan(country));
  return {std::move(country), [plan](text_format format, std::string_view text) -> result<std::string> {
            if (format == text_format::phone_number && plan) return plan->canonical(text);
            if (format == text_format::time_zone && !is_time_zone(text))
              return must("be a time zone of the IANA database, such as \"Asia/Seoul\"");
            if (format == text_format::currency && !is_currency(text))
              return must("be a current currency code of ISO 4217, such as \"KRW\"");
            return std::string(text);
          }};
}

bool is_time_zone(std::string_view name) { return find_time_zone(std::string(name)).has_value(); }

std::function<timestamp(timestamp)> local_time_in(const std::string& name) {
  const auto zone = find_time_zone(name);
  if (!zone) throw config_error("shop.timeZone: unknown time zone '" + name + "'");
  return [zone = *zone](timestamp t) -> timestamp {
    using namespace std::chrono;
    // Cached: every decision needs the offset, usually for the same second as the previous one.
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
  const auto end = s.find("://");
  if (end == 0 || end == std::string_view::npos) return false;
  const auto host = s.substr(end + 3);
  return !host.empty() && s.find_first_of("/ \t?#@*\"", end + 3) == std::string_view::npos &&
         std::none_of(s.begin(), s.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
}

bool is_http_url(std::string_view s) { return s.empty() || s.starts_with("http://") || s.starts_with("https://"); }
bool is_assignment(std::string_view s) { return s.find('=') != std::string_view::npos && s.front() != '='; }

bool is_rate_of_role(std::string_view s) {
  const auto equals = s.find('=');
  if (equals == 0 || equals == std::string_view::npos) return false;
  const auto rate = s.substr(equals + 1);
  return !rate.starts_with('0') && is_number_up_to(rate, 1000000);
}

bool is_plain_name(std::string_view s) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
  return s.size() <= 63 && s.find_first_not_of(allowed) == std::string_view::npos;
}

bool is_host(std::string_view s) {
  const auto is_other = [](char c) { return !is_plain_name({&c, 1}) && c != '.' && c != ':'; };
  return !s.empty() && s.size() <= 253 && s.front() != '.' && std::none_of(s.begin(), s.end(), is_other);
}

bool is_postgresql_url(std::string_view s) { return s.empty() || s.starts_with("postgresql://"); }

bool has_password(std::string_view url) {
  const auto scheme = url.find("://");
  if (scheme == std::string_view::npos) return false;
  const auto user = url.substr(scheme + 3, url.rfind('@') == std::string_view::npos ? 0 : url.rfind('@') - scheme - 3);
  return user.find(':') != std::string_view::npos || url.find("password=") != std::string_view::npos;
}

bool is_loopback(std::string_view host_and_port) {
  const auto host = host_and_port.substr(0, host_and_port.rfind(':'));
  return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

bool is_directory_name(std::string_view s) { return !s.empty() && s.find('\0') == std::string_view::npos; }

}  // namespace crema::config
