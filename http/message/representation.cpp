#include "http/message/representation.hpp"

#include <xxhash.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <memory>
#include <stdexcept>

#include "core/base/text/text.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

// Parses a q-value such as "0.5". A malformed value counts as 1, which is the default.
double quality(std::string_view text) noexcept {
  if (text.empty() || (text[0] != '0' && text[0] != '1')) return 1;
  double q = text[0] - '0';
  double digit = 0.1;
  for (std::size_t i = 2; i < std::min<std::size_t>(text.size(), 5) && text[i] >= '0' && text[i] <= '9'; ++i, digit /= 10)
    q += digit * (text[i] - '0');
  return std::min(q, 1.0);
}

// Parses one member of a weighted list, such as "gzip;q=0.5". The default weight is 1.
std::pair<std::string_view, double> parse_weighted(std::string_view member) {
  const auto name = take(member, ';');
  double q = 1;
  while (!member.empty()) {
    auto parameter = take(member, ';');
    if (equal_ignoring_case(take(parameter, '='), "q")) q = quality(trimmed(parameter));
  }
  return {name, q};
}

int specificity_of(std::string_view range, std::string_view type, std::string_view subtype) {
  const auto range_type = take(range, '/');
  if (range_type == "*" && range == "*") return 1;
  if (!equal_ignoring_case(range_type, type)) return 0;
  if (range == "*") return 2;
  return equal_ignoring_case(range, subtype) ? 3 : 0;
}

// How strongly an Accept header prefers a media type: the q-value of the most specific media range that matches the type, and how specific
// that range is.
struct preference {
  double q = 0;
  int specificity = 0;  // 0 nothing matched, 1 */*, 2 type/*, 3 exact
  int order = 0;        // position in the list
};
preference preference_for(std::string_view accept, std::string_view type, std::string_view subtype) {
  if (trimmed(accept).empty()) return {1, 1, 0};
  preference best;
  for (int order = 0; !accept.empty(); ++order) {
    const auto [range, q] = parse_weighted(take(accept, ','));
    if (const int specificity = specificity_of(range, type, subtype); specificity > best.specificity) best = {q, specificity, order};
  }
  return best;
}

// Whether Accept lists the media type of `named` explicitly, and does not prefer the media type of `other` to it.
bool is_preferred(const preference& named, const preference& other) noexcept {
  if (named.specificity < 3 || named.q <= 0) return false;
  return other.specificity < 3 || named.q > other.q || (named.q == other.q && named.order < other.order);
}

// Whether Accept prefers text/`subtype` to both application/json and application/hal+json.
bool prefers_text(std::string_view accept, std::string_view subtype) {
  const auto named = preference_for(accept, "text", subtype);
  return is_preferred(named, preference_for(accept, "application", "hal+json")) &&
         is_preferred(named, preference_for(accept, "application", "json"));
}

std::string_view state_of(std::string_view tag) noexcept { return tag.substr(0, tag.find('-')); }

// Whether the tag was issued in the current scope: the same timeline (the history since the last restore) and the same version of the
// context's logic. A tag that names no timeline, such as a bare version number, is treated as current.
bool is_in_scope(std::string_view tag, version_scope scope) noexcept {
  take(tag, '-');
  auto named = state_of(tag);
  const auto timeline = take(named, '.');
  if (timeline.empty() || timeline.size() != scope.timeline.size() || timeline.starts_with('h')) return true;
  return timeline == scope.timeline && parse_number(named).value_or(1) == scope.context_version;
}

// For If-Match: whether a strong tag in the list has the same first part as `tag`. That part is the version, or the hash if the resource
// has no version.
bool names_state(const tag_list& list, std::string_view tag, version_scope scope) noexcept {
  const auto names_it = [&](const auto& t) { return !t.weak && state_of(t.text) == state_of(tag) && is_in_scope(t.text, scope); };
  return list.any || std::ranges::any_of(list.tags, names_it);
}

problem etag_mismatch(const tag_list& wanted, const std::string& tag) {
  return {problem_code::stale, "If-Match does not match the resource. The current ETag is \"" + tag + "\"" +
                                   (names_representation(wanted, tag) ? "; a weak ETag (W/) never matches." : ".")};
}

// Use the fastest level. It already shrinks the JSON of rows to about a tenth, with either library.
constexpr int gzip_level = 1, zstd_level = 1;

[[noreturn]] void fail_to_compress(std::string_view what) {
  throw std::runtime_error("a body could not be compressed: " + std::string(what));
}

struct gzip_stream {
  z_stream z{};
  gzip_stream() {
    constexpr int window_bits = 15 + 16;  // with gzip's header and checksum
    if (deflateInit2(&z, gzip_level, Z_DEFLATED, window_bits, 8, Z_DEFAULT_STRATEGY) != Z_OK) fail_to_compress("gzip");
  }
  ~gzip_stream() { deflateEnd(&z); }
  gzip_stream(const gzip_stream&) = delete;
  gzip_stream& operator=(const gzip_stream&) = delete;
};

std::string gzip(std::string_view text) {
  thread_local gzip_stream stream;
  auto& z = stream.z;
  deflateReset(&z);
  std::string out(deflateBound(&z, static_cast<uLong>(text.size())), '\0');
  z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));  // zlib only reads it
  z.avail_in = static_cast<uInt>(text.size());
  z.next_out = reinterpret_cast<Bytef*>(out.data());
  z.avail_out = static_cast<uInt>(out.size());
  if (deflate(&z, Z_FINISH) != Z_STREAM_END) fail_to_compress("gzip");
  out.resize(z.total_out);
  return out;
}

std::string zstd(std::string_view text) {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), &ZSTD_freeCCtx);
  if (!context) fail_to_compress("zstd");
  std::string out(ZSTD_compressBound(text.size()), '\0');
  const auto size = ZSTD_compressCCtx(context.get(), out.data(), out.size(), text.data(), text.size(), zstd_level);
  if (ZSTD_isError(size) != 0) fail_to_compress(ZSTD_getErrorName(size));
  out.resize(size);
  return out;
}

}  // namespace

bool prefers_plain_json(std::string_view accept) {
  if (accept.empty() || accept == "*/*") return false;  // a fast path for the most common case
  const auto json = preference_for(accept, "application", "json");
  const auto hal = preference_for(accept, "application", "hal+json");
  // Use HAL even if neither type is acceptable, because the server never sends 406.
  if (json.q <= 0) return false;
  if (json.q != hal.q) return json.q > hal.q;
  return json.specificity == 3 && (hal.specificity != 3 || json.order < hal.order);
}

bool prefers_page(std::string_view accept) { return prefers_text(accept, "html"); }

bool prefers_csv(std::string_view accept) { return prefers_text(accept, "csv"); }

bool prefers_event_stream(std::string_view accept) {
  return is_preferred(preference_for(accept, "text", "event-stream"), preference_for(accept, "application", "x-ndjson"));
}

std::optional<std::string_view> media_parameter(std::string_view accept, std::string_view name) {
  if (accept.find('=') == std::string_view::npos) return std::nullopt;  // a fast path for the most common case
  while (!accept.empty()) {
    auto range = take(accept, ',');
    take(range, ';');
    while (!range.empty()) {
      auto parameter = take(range, ';');
      if (equal_ignoring_case(take(parameter, '='), name)) return unquoted(trimmed(parameter));
    }
  }
  return std::nullopt;
}

std::string_view rows_media(std::string_view accept) { return prefers_plain_json(accept) ? content::json : content::hal; }

bool is_json_patch(std::string_view content_type) { return equal_ignoring_case(take(content_type, ';'), "application/json-patch+json"); }

bool is_json(std::string_view content_type) {
  auto name = take(content_type, ';');
  const auto type = take(name, '/');
  const bool json = equal_ignoring_case(type, "application") &&
                    (equal_ignoring_case(name, "json") || (name.size() > 5 && equal_ignoring_case(name.substr(name.size() - 5), "+json")));
  if (!json || equal_ignoring_case(name, "json-patch+json")) return false;
  while (!content_type.empty()) {
    auto parameter = take(content_type, ';');
    if (!equal_ignoring_case(take(parameter, '='), "charset")) continue;
    const auto charset = unquoted(trimmed(parameter));
    if (!equal_ignoring_case(charset, "utf-8") && !equal_ignoring_case(charset, "us-ascii")) return false;
  }
  return true;
}

coding preferred_coding(std::string_view accept_encoding, bool has_zstd) {
  constexpr double unsaid = -1;
  double any = unsaid, gzip_q = unsaid, zstd_q = unsaid, identity_q = unsaid;
  while (!accept_encoding.empty()) {
    const auto [name, q] = parse_weighted(take(accept_encoding, ','));
    if (equal_ignoring_case(name, "zstd"))
      zstd_q = q;
    else if (equal_ignoring_case(name, "gzip") || equal_ignoring_case(name, "x-gzip"))
      gzip_q = q;
    else if (equal_ignoring_case(name, "identity"))
      identity_q = q;
    else if (name == "*")
      any = q;
  }
  if (gzip_q == unsaid) gzip_q = any;
  if (has_zstd && zstd_q > 0 && zstd_q >= gzip_q && zstd_q >= identity_q) return coding::zstd;
  return gzip_q > 0 && gzip_q >= identity_q ? coding::gzip : coding::identity;
}

std::string make_tag(std::optional<std::uint64_t> version, std::string_view media_type, std::string_view body, version_scope scope) {
  auto hash = XXH3_64bits_withSeed(body.data(), body.size(), XXH3_64bits(media_type.data(), media_type.size()));
  std::string tag;
  text_appender out(tag);
  if (version) out.append_number(*version).append("-");
  if (version && !scope.timeline.empty()) {
    out.append(scope.timeline);
    if (scope.context_version != 1) out.append(".").append_number(scope.context_version);
    out.append("-");
  }
  out.push_back('h');  // a hash of digits only must not look like a version
  constexpr std::string_view digits = "0123456789abcdef";
  for (int i = 0; i < 15; ++i, hash >>= 4) out.push_back(digits[hash & 15]);
  out.flush();
  return tag;
}

std::optional<tag_list> parse_tags(std::string_view header) {
  header = trimmed(header);
  if (header == "*") return tag_list{true, {}};
  tag_list list;
  while (true) {
    while (header.starts_with(',')) header = trimmed(header.substr(1));  // a list may have empty members (RFC 9110, 5.6.1)
    if (header.empty()) return list.tags.empty() ? std::nullopt : std::optional(std::move(list));
    const bool weak = header.starts_with("W/");
    if (weak) header.remove_prefix(2);
    if (!header.starts_with('"')) return std::nullopt;
    const auto end = header.find('"', 1);
    if (end == std::string_view::npos) return std::nullopt;
    list.tags.push_back({header.substr(1, end - 1), weak});
    header = trimmed(header.substr(end + 1));
    if (!header.empty() && header.front() != ',') return std::nullopt;
  }
}

bool names_representation(const tag_list& list, std::string_view tag) noexcept {
  return list.any || std::any_of(list.tags.begin(), list.tags.end(), [&](const auto& t) { return t.text == tag; });
}

std::vector<std::uint64_t> versions_in(const tag_list& list, bool weak, version_scope scope) {
  std::vector<std::uint64_t> versions;
  for (const auto& t : list.tags)
    if (const auto version = parse_number(state_of(t.text)); version && (weak || !t.weak) && is_in_scope(t.text, scope))
      versions.push_back(*version);
  return versions;
}

void append_cache_lines(std::string& head, cache_policy by, bool has_immutable_content, bool is_compressed) {
  if (by == cache_policy::no_store) {
    head.append("Cache-Control: no-store\r\n");
  } else if (by == cache_policy::private_cache) {
    head.append("Cache-Control: private, no-cache\r\nVary: Accept").append(is_compressed ? ", Accept-Encoding\r\n" : "\r\n");
  } else {
    head.append(has_immutable_content ? "Cache-Control: public, max-age=31536000, immutable\r\n" : "Cache-Control: no-cache\r\n");
    if (is_compressed) head.append("Vary: Accept-Encoding\r\n");
  }
}

coding coding_for(const response& r, const request& q, std::size_t bytes_min) {
  if (q.accept_encoding.empty() || bytes_min == 0 || r.body.size() < bytes_min) return coding::identity;
  return preferred_coding(q.accept_encoding);
}

void validate(response& r, const request& q, bool kept, coding as, version_scope scope) {
  const bool read = is_reading(q.verb) && r.status == 200 && kept;
  if (!read && !r.version) return;
  if (r.tag.empty()) {
    r.tag = make_tag(r.version, r.content_type, r.body, scope);
    if (as != coding::identity) r.tag.append("-").append(name_of(as));
  }
  if (!read) return;
  if (!q.if_match.empty()) {
    const auto wanted = parse_tags(q.if_match);
    if (!wanted || !names_state(*wanted, r.tag, scope)) {
      r = render(wanted ? etag_mismatch(*wanted, r.tag) : unreadable_tags("If-Match"), q);
      return;
    }
  }
  const auto known = parse_tags(q.if_none_match);  // a malformed If-None-Match is ignored, so the full response is sent
  if (known && names_representation(*known, r.tag)) {
    r.status = 304;
    r.drop_content();
  }
}

std::string compress(coding c, std::string_view text) {
  switch (c) {
    case coding::gzip: return gzip(text);
    case coding::zstd: return zstd(text);
    case coding::identity: break;
  }
  return std::string(text);
}

}  // namespace crema::http
