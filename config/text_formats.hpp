// What texts must look like: those that settings hold, and those of commands: phone numbers (libphonenumber), currencies and time
// zones (cctz).
//
// A phone number of the shop's country is stored as it is dialled there, "01012345678"; any other as E.164 has it, "+4915123456789". It has
// to have a length that its country has. Whether it is in use is not asked: a distribution's numbering plans are years old.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>

namespace crema::config {

bool is_country(std::string_view code);   ///< "KR" (ISO 3166-1); also where it is empty
bool is_currency(std::string_view code);  ///< "KRW" (ISO 4217); also where it is empty

/// For a shop in that country. Numbering plans are loaded here, and only for a system that has phone numbers.
text_formats formats_of(const system_declaration& system, std::string country);

/// "Asia/Seoul", "UTC": what this machine's time zone database has.
bool is_time_zone(std::string_view name);

/// A moment as the clocks there show it, as if they showed UTC. The rules are pure and know no time zones: they are given
/// both times. Throws config_error where there is no such time zone.
std::function<timestamp(timestamp)> local_time_in(const std::string& zone);

// The forms of settings. Pure.
bool is_host_and_port(std::string_view s);         ///< "0.0.0.0:8080", "localhost:0", "[::1]:8080"
bool is_postgresql_url(std::string_view s);        ///< also where it is empty
bool has_password(std::string_view url);           ///< in "postgresql://user:password@host/database", or behind it
bool is_loopback(std::string_view host_and_port);  ///< only this machine reaches it
bool is_address_or_network(std::string_view s);    ///< "10.0.0.0/8", "::1"
/// As a browser sends it: a scheme and a host, in small letters, with a port where it is not the scheme's own. Or "*".
bool is_origin(std::string_view s);
/// "customer=5".
bool is_rate_of_role(std::string_view s);
bool is_http_url(std::string_view s);    ///< also where it is empty
bool is_assignment(std::string_view s);  ///< "key=value"
bool is_directory_name(std::string_view s);
bool is_plain_name(std::string_view s);  ///< "n1": letters, digits and dashes
bool is_host(std::string_view s);        ///< "shop.example", "10.0.0.1", "::1"

}  // namespace crema::config
