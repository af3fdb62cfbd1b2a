#include <crema/external/url.hpp>

#include <curl/curl.h>

#include <algorithm>
#include <memory>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

std::optional<std::string> lower_case_part(CURLU* url, CURLUPart which, unsigned flags = 0) {
  char* text = nullptr;
  if (curl_url_get(url, which, &text, flags) != CURLUE_OK) return std::nullopt;
  std::string copy(std::unique_ptr<char, decltype(&curl_free)>(text, curl_free).get());
  std::ranges::transform(copy, copy.begin(), ascii_lower);
  return copy;
}

}  // namespace

bool url_parts::is_loopback() const {
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

// libcurl parses the URL, so that the host is the one to which a request would go. It gets only the origin, because it would reject or
// rewrite parts of the rest.
std::optional<url_parts> parse_url(std::string_view text) {
  const auto scheme_end = text.find("://");
  if (scheme_end == std::string_view::npos) return std::nullopt;
  const std::string origin(text.substr(0, text.find_first_of("/?#", scheme_end + 3)));
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), curl_url_cleanup);
  if (curl_url_set(url.get(), CURLUPART_URL, origin.c_str(), CURLU_NON_SUPPORT_SCHEME) != CURLUE_OK) return std::nullopt;
  const auto scheme = lower_case_part(url.get(), CURLUPART_SCHEME), host = lower_case_part(url.get(), CURLUPART_HOST);
  if (!scheme || !host || scheme->size() != scheme_end) return std::nullopt;
  const auto user_end = origin.rfind('@');
  return url_parts{
      .scheme = *scheme,
      .authority = origin.substr(user_end == std::string::npos ? scheme_end + 3 : user_end + 1),
      .host = host->starts_with('[') ? host->substr(1, host->size() - 2) : *host,
      .port = number_from<std::uint16_t>(lower_case_part(url.get(), CURLUPART_PORT, CURLU_DEFAULT_PORT).value_or("")).value_or(0),
      .rest = std::string(text.substr(origin.size())),
      .has_user = user_end != std::string::npos};
}

}  // namespace crema
