// Content negotiation (media type and coding), entity tags, conditional requests and cache policy. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message/message.hpp"

namespace crema::http {

/// application/json rather than application/hal+json? HAL where the client does not care.
bool prefers_plain_json(std::string_view accept);
/// text/html rather than links? Only where it is named, as browsers do.
bool prefers_page(std::string_view accept);
/// text/event-stream rather than NDJSON? Only where it is named.
bool prefers_event_stream(std::string_view accept);
/// text/csv rather than JSON? Only where it is named.
bool prefers_csv(std::string_view accept);
/// The value of the first parameter with this name, in any media type of `accept`.
std::optional<std::string_view> media_parameter(std::string_view accept, std::string_view name);
/// The constant media type for HAL or plain JSON.
std::string_view rows_media(std::string_view accept);
/// application/json or anything +json that is a document, in UTF-8; a JSON Patch is a program.
bool is_json(std::string_view content_type);
bool is_json_patch(std::string_view content_type);

enum class coding : std::uint8_t { identity, gzip, zstd };

/// Its name in Content-Encoding, and at the end of an entity tag.
constexpr std::string_view name_of(coding c) noexcept { return c == coding::zstd ? "zstd" : c == coding::gzip ? "gzip" : "identity"; }

/// Each thread keeps one compressor of each kind, as setting one up costs more than compressing a page of rows. Throws std::runtime_error
/// where the library cannot (it has no memory).
std::string compress(coding c, std::string_view text);

/// The coding that Accept-Encoding prefers. Ties go to zstd, then gzip, then identity. Only listed codings count; `*` means gzip.
/// `has_zstd`: whether zstd is available.
coding preferred_coding(std::string_view accept_encoding, bool has_zstd = true);

// An entity tag is `"<version>-<scope>-<hash>"` for an aggregate, and `"<hash>"` otherwise, plus `-gzip` or `-zstd` for a compressed
// body. The hash covers media type and body. So each representation has its own tag, and a restored or rebuilt row does not get an old tag
// just by reusing a version. If-Match compares the version, whichever representation was read. A tag from another scope matches no version.

/// Without quotes.
std::string make_tag(std::optional<std::uint64_t> version, std::string_view media_type, std::string_view body, version_scope scope = {});

struct listed_tag {
  std::string_view text;  ///< without quotes
  bool weak = false;
};
struct tag_list {
  bool any = false;  ///< "*"
  std::vector<listed_tag> tags;
};
/// Points into the header. Nothing where that is not a list of tags; empty members are ignored.
std::optional<tag_list> parse_tags(std::string_view header);

/// For If-None-Match: one of them is this tag, W/ or not (weak comparison, RFC 9110, 8.8.3.2).
bool names_representation(const tag_list& list, std::string_view tag) noexcept;
/// Those versions that the list names in this scope. `weak`: a W/ counts too.
std::vector<std::uint64_t> versions_in(const tag_list& list, bool weak, version_scope scope = {});

/// Which caches may store a route's GET and HEAD responses. Reads must never be stale, so caches always revalidate.
enum class cache_policy : std::uint8_t {
  no_store,       ///< commands, problems and operator paths: no entity tag, and conditions are ignored
  private_cache,  ///< customers' data and links: only their reader
  shared_cache    ///< documents without user data
};

/// Appends Cache-Control and Vary. `has_immutable_content`: the content is immutable; `is_compressed`: for clients that accept it.
void append_cache_lines(std::string& head, cache_policy by, bool has_immutable_content, bool is_compressed);

/// Headers for event streams, which vary by Accept and over time. Without the last line, nginx and its derivatives buffer the events.
inline constexpr std::string_view stream_lines = "Cache-Control: no-store\r\nVary: Accept\r\nX-Accel-Buffering: no\r\n";

/// Adds the entity tag if the response has a version or `kept` is true, and evaluates If-Match and If-None-Match for a read (RFC 9110,
/// 13.2.2). The response may become 304, 412, or 400 for a malformed condition.
/// `as`: the body's content coding, which is part of the tag.
void validate(response& r, const request& q, bool kept, coding as = coding::identity, version_scope scope = {});

/// The coding for an answer, by its length and Accept-Encoding. `bytes_min` 0: none.
coding coding_for(const response& r, const request& q, std::size_t bytes_min);

}  // namespace crema::http
