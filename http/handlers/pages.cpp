#include "http/handlers/pages.hpp"

#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/values/currency_codes.hpp"
#include "http/message/problem.hpp"
#include "http/message/representation.hpp"

namespace crema::http {

namespace {

constexpr std::string_view index_name = "index.html";
constexpr std::string_view html = "text/html;charset=UTF-8";

// The security headers of the web UI. They let a page load only this node's resources, and forbid other sites to show it in a frame.
constexpr std::string_view security_headers =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
    "font-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\nReferrer-Policy: same-origin\r\nX-Frame-Options: DENY\r\n";

constexpr std::pair<std::string_view, std::string_view> types[] = {{".html", html},
                                                                   {".js", "text/javascript;charset=UTF-8"},
                                                                   {".mjs", "text/javascript;charset=UTF-8"},
                                                                   {".css", "text/css;charset=UTF-8"},
                                                                   {".svg", "image/svg+xml"},
                                                                   {".json", "application/json"},
                                                                   {".webmanifest", "application/manifest+json"},
                                                                   {".woff", "font/woff"},
                                                                   {".woff2", "font/woff2"},
                                                                   {".png", "image/png"},
                                                                   {".jpg", "image/jpeg"},
                                                                   {".jpeg", "image/jpeg"},
                                                                   {".gif", "image/gif"},
                                                                   {".webp", "image/webp"},
                                                                   {".avif", "image/avif"},
                                                                   {".ico", "image/x-icon"},
                                                                   {".txt", content::text},
                                                                   {".map", "application/json"}};

// Returns the media type for the name's extension, or an empty string if the name has no known extension.
std::string_view type_of(std::string_view name) noexcept {
  for (const auto& [ending, type] : types)
    if (name.ends_with(ending)) return type;
  return {};
}

// Whether the name contains a content hash, as "app-5QZ3K2AB.js" does. Such a file never changes, so browsers may cache it forever.
bool has_hash(std::string_view name) noexcept {
  constexpr std::size_t digits_min = 8;
  const auto dash = name.rfind('-');
  if (dash == std::string_view::npos) return false;
  const auto hash = name.substr(dash + 1, name.find('.', dash) - dash - 1);
  const auto only = [&](std::string_view digits) { return hash.find_first_not_of(digits) == std::string_view::npos; };
  return hash.size() >= digits_min && (only("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") || only("0123456789abcdef"));
}

std::string joined(std::span<const std::string> segments) {
  std::string path;
  for (const auto& s : segments) path.append(path.empty() ? "" : "/").append(s);
  return path;
}

std::string with_prefix(std::string page, std::string_view prefix) {
  constexpr std::string_view named = "\"/ui/";
  for (auto at = page.find(named); at != std::string::npos; at = page.find(named, at + 1 + prefix.size())) page.insert(at + 1, prefix);
  return page;
}

// Inserts `value` into an empty attribute of the page. `named` is the text before the value, such as `data-system="`.
std::string with_value(std::string page, std::string_view named, std::string_view value) {
  if (const auto at = page.find(named); at != std::string::npos) page.insert(at + named.size(), value);
  return page;
}

// Lists the microservice of each shard, as in ",order,payment", so that the UI can name the microservice of a missing shard. A shard that
// belongs to no microservice has an empty name.
std::string microservices_by_shard(const system_declaration& system, shard_id shards) {
  std::string names;
  for (shard_id shard = 0; shard < shards; ++shard) {
    if (shard > 0) names += ',';
    if (const auto owner = microservice_of(system, {shard, shards})) names += microservice_name(system, *owner);
  }
  return names;
}

}  // namespace

pages::pages(const server_settings& settings, const system_declaration& system, shard_id shards)
    : compresses_(settings.compress_bytes_min > 0) {
  for (const auto& f : settings.pages) {
    if (f.name == index_name) {
      index_ = with_value(std::string(f.plain), "data-system=\"", system.name);
      index_ = with_value(index_, "data-microservices=\"", microservices_by_shard(system, shards));
      index_ = with_value(index_, "data-program=\"", program_name());
      index_ = with_value(index_, "data-time-zone=\"", settings.time_zone);
      index_ = with_value(index_, "data-modules=\"", settings.module_names);
      index_ = with_value(index_, "data-heartbeat-ms=\"", std::to_string(settings.event_heartbeat_ms));
      index_ = with_value(index_, "data-currencies=\"", currency_codes);
    }
    const auto type = type_of(f.name);
    files_.emplace(f.name,
                   served_file{&f, type.empty() ? "application/octet-stream" : type, has_hash(f.name), make_tag({}, type, f.plain)});
  }
}

std::optional<response> pages::browser_redirect(const request& r, const std::string& prefix) const {
  if (index_.empty() || !is_reading(r.verb) || !prefers_page(r.accept)) return std::nullopt;
  auto there = redirect(prefix + "/ui/");
  return std::move(there.header("Vary", "Accept"));
}

response pages::answer(const request& r, std::span<const std::string> below, const std::string& prefix) const {
  const auto missing = [&](const char* why) { return render(problem{problem_code::not_found, why}, r); };
  if (index_.empty()) return missing("This node has no web UI, because it was built without one (CREMA_WEB=OFF).");
  if (below.empty() && !r.path().ends_with('/')) return redirect(prefix + "/ui/");
  const auto name = joined(below);
  if (const auto found = files_.find(name); found != files_.end() && name != index_name) return send(found->second, r);
  // An unknown file, such as a script of an older build, gets 404. Other unknown paths get index.html, but a browser that expects a script
  // could not parse that page.
  if (name != index_name && !type_of(name).empty())
    return missing("The web UI has no such file. The node may have been upgraded; reload the page.");
  return {200, html, with_prefix(index_, prefix), std::string(security_headers)};
}

response pages::send(const served_file& f, const request& r) const {
  response answer{200, f.type, {}, std::string(security_headers)};
  answer.tag = f.tag;
  answer.has_immutable_content = f.is_immutable;
  answer.constant = f.file->plain;
  if (compresses_ && preferred_coding(r.accept_encoding, false) == coding::gzip && f.file->gzip.size() < f.file->plain.size()) {
    answer.constant = f.file->gzip;
    answer.encoding = name_of(coding::gzip);
    answer.tag.append("-").append(answer.encoding);
  }
  return answer;
}

}  // namespace crema::http
