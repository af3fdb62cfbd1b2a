// Validates strings in settings and commands, including phone numbers (libphonenumber), currencies and time
// zones (cctz).
//
// Domestic phone numbers are stored in national form ("01012345678"), others in E.164 ("+4915123456789"). Only the length is validated,
// because the numbering plans that distributions ship can be years out of date.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>

namespace crema::config {

bool is_country(std::string_view code);   ///< "KR" (ISO 3166-1); also true if empty
bool is_currency(std::string_view code);  ///< "KRW" (ISO 4217); also true if empty

/// Returns the formats for a shop in `country`. Loads numbering plans only if the system has phone number fields.
text_formats formats_of(const system_declaration& system, std::string country);

/// Whether this machine's time zone database contains the name, such as "Asia/Seoul" or "UTC".
bool is_time_zone(std::string_view name);

/// Returns a function that adds the zone's UTC offset to a timestamp. Deciders are pure, so they receive both UTC and local time.
/// Throws config_error if the time zone is unknown.
std::function<timestamp(timestamp)> local_time_in(const std::string& zone);

// Validators for setting values. Pure functions.
bool is_host_and_port(std::string_view s);         ///< "0.0.0.0:8080", "localhost:0", "[::1]:8080"
bool is_postgresql_url(std::string_view s);        ///< also true if empty
bool has_password(std::string_view url);           ///< in "postgresql://user:password@host/database", or in the query
bool is_loopback(std::string_view host_and_port);  ///< reachable only from this machine
bool is_address_or_network(std::string_view s);    ///< "10.0.0.0/8", "::1"
/// "*", or an origin as browsers send it: lowercase scheme and host, and the port unless it is the default.
bool is_origin(std::string_view s);
/// "customer=5".
bool is_rate_of_role(std::string_view s);
bool is_http_url(std::string_view s);    ///< also true if empty
bool is_assignment(std::string_view s);  ///< "key=value"
bool is_directory_name(std::string_view s);
bool is_plain_name(std::string_view s);  ///< "n1": letters, digits and dashes
bool is_host(std::string_view s);        ///< "shop.example", "10.0.0.1", "::1"

}  // namespace crema::config
