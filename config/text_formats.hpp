// Validates strings in settings and commands. Time zones come from cctz.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <crema/calendar.hpp>
#include <crema/declaration.hpp>

namespace crema::config {

/// Returns the parsers for the text formats of time zones and currencies.
text_formats built_in_formats();

/// Returns a function that adds the zone's UTC offset to a timestamp. Deciders are pure, so they receive both UTC and local time.
/// Throws config_error if the time zone is unknown.
std::function<timestamp(timestamp)> local_time_in(const std::string& zone);

// Validators for setting values. Pure functions.
bool is_host_and_port(std::string_view s);         ///< "0.0.0.0:8080", "localhost:0", "[::1]:8080"
bool is_loopback(std::string_view host_and_port);  ///< whether only this machine can reach the address
bool is_address_or_network(std::string_view s);    ///< "10.0.0.0/8", "::1"
/// "*", or an origin as browsers send it: lowercase scheme and host, and the port unless it is the default.
bool is_origin(std::string_view s);
bool is_http_url(std::string_view s);    ///< also true if empty
bool is_assignment(std::string_view s);  ///< "key=value"
bool is_directory_name(std::string_view s);
bool is_plain_name(std::string_view s);    ///< "n1": letters, digits and dashes
bool is_host(std::string_view s);          ///< "app.example", "10.0.0.1", "::1"
bool is_host_pattern(std::string_view s);  ///< a host, ".example" or "*"

}  // namespace crema::config
