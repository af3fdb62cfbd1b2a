#include "testkit/service_requests.hpp"

#include <charconv>
#include <utility>

namespace crema::testing {

const context_declaration& service_named(const system_declaration& system, std::string_view name) {
  std::string known;
  for (const auto& c : system.contexts) {
    if (c.service && c.name == name) return c;
    if (c.service) known.append(known.empty() ? "" : ", ").append(c.name);
  }
  throw failure(system.name + " has no external service '" + std::string(name) + "'; it has " + (known.empty() ? "none" : known) + ".");
}

http_request authorized(http_request request, const context_declaration& service, const service_secrets& secrets) {
  if (service.service->authorize)
    for (auto& header : service.service->authorize(secrets)) request.headers.push_back(std::move(header));
  return request;
}

exchange_report report_of(http_response response) {
  exchange_report report;
  std::uint32_t seconds = 0;
  if (const auto retry_after_header = response.header("Retry-After");
      retry_after_header && std::from_chars(retry_after_header->begin(), retry_after_header->end(), seconds).ec == std::errc{})
    report.retry_after = std::chrono::seconds(seconds);
  report.response = std::move(response);
  return report;
}

http::webhook_dependencies webhook_dependencies_of(const system_settings& settings, std::map<std::string, service_secrets> secrets) {
  return {&settings, [secrets = std::move(secrets)](const context_declaration& service) {
            const auto found = secrets.find(service.name);
            return std::make_shared<const service_secrets>(found == secrets.end() ? service_secrets() : found->second);
          }};
}

std::string bytes_of(const http_request& request) {
  auto bytes = request.method + " " + request.target + " HTTP/1.1\r\n";
  if (!request.header("Host")) http::append_header(bytes, "Host", "localhost");
  for (const auto& [name, text] : request.headers) http::append_header(bytes, name, text);
  if (!request.body.empty()) http::append_header(bytes, "Content-Length", std::to_string(request.body.size()));
  return bytes.append("\r\n").append(request.body);
}

http_response plain(const http::response& response) {
  http_response seen{response.status, {}, std::string(response.content())};
  if (!response.content_type.empty()) seen.headers.push_back({"Content-Type", std::string(response.content_type)});
  for (std::string_view lines = response.headers; !lines.empty(); lines.remove_prefix(lines.find('\n') + 1)) {
    const auto line = lines.substr(0, lines.find('\r'));
    const auto colon = line.find(':');
    seen.headers.push_back({std::string(line.substr(0, colon)), std::string(line.substr(colon + 2))});
  }
  return seen;
}

}  // namespace crema::testing
