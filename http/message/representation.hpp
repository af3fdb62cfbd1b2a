// Content negotiation (media type and coding), entity tags, conditional requests and cache policy. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message/message.hpp"

namespace crema::http {

/// Whether Accept prefers application/json to application/hal+json. Without a preference, HAL is used.
bool prefers_plain_json(std::string_view accept);
/// Whether Accept names text/html explicitly and prefers it to JSON, as a browser's Accept does.
bool prefers_page(std::string_view accept);
/// Whether Accept names text/event-stream explicitly and prefers it to NDJSON.
bool prefers_event_stream(std::string_view accept);
/// Whether Accept names text/csv explicitly and prefers it to JSON.
bool prefers_csv(std::string_view accept);
/// The value of the first parameter with this name, in any media type of `accept`.
std::optional<std::string_view> media_parameter(std::string_view accept, std::string_view name);
/// Returns content::json or content::hal, whichever Accept prefers.
std::string_view rows_media(std::string_view accept);
/// Whether the type is application/json or application/*+json, in UTF-8. JSON Patch is excluded, because it is a list of operations and not
/// a document.
bool is_json(std::string_view content_type);
bool is_json_patch(std::string_view content_type);

enum class coding : std::uint8_t { identity, gzip, zstd };

/// Returns the coding's name, as used in Content-Encoding and at the end of an entity tag.
constexpr std::string_view name_of(coding c) noexcept { return c == coding::zstd ? "zstd" : c == coding::gzip ? "gzip" : "identity"; }

/// Compresses the text. Each thread keeps one compressor of each kind, because creating a compressor costs more than compressing a page of
/// rows. Throws std::runtime_error if the library fails, for example for lack of memory.
std::string compress(coding c, std::string_view text);

/// The coding that Accept-Encoding prefers. Ties go to zstd, then gzip, then identity. Only listed codings count; `*` means gzip.
/// `has_zstd`: whether zstd is available.
coding preferred_coding(std::string_view accept_encoding, bool has_zstd = true);

// An entity tag is `"<version>-<scope>-<hash>"` for an aggregate, and `"<hash>"` otherwise. A compressed body adds `-gzip` or `-zstd`.
//
// The hash covers the media type and the body. So each representation has its own tag, and a restored or rebuilt row does not get an old
// tag just by reusing a version.
//
// If-Match compares the version and not the hash, so the client may have read any representation. The scope (version_scope.hpp) changes
// with a restore or a new version of the context. A tag from another scope matches no version.

/// Returns the entity tag for this body, without quotes. `version` is given only for an aggregate.
std::string make_tag(std::optional<std::uint64_t> version, std::string_view media_type, std::string_view body, version_scope scope = {});

struct listed_tag {
  std::string_view text;  ///< without quotes
  bool weak = false;
};
struct tag_list {
  bool any = false;  ///< the header is "*", which matches every tag
  std::vector<listed_tag> tags;
};
/// Parses If-Match or If-None-Match. The tags point into `header`. Empty list members are ignored. Returns nullopt if the header is
/// malformed.
std::optional<tag_list> parse_tags(std::string_view header);

/// Whether the list contains this tag, with or without W/. If-None-Match uses this weak comparison (RFC 9110, 8.8.3.2).
bool names_representation(const tag_list& list, std::string_view tag) noexcept;
/// Returns the aggregate versions that the list's tags name in this scope. Weak tags (W/) count only if `weak` is true.
std::vector<std::uint64_t> versions_in(const tag_list& list, bool weak, version_scope scope = {});

/// Which caches may store a route's GET and HEAD responses. Reads must never be stale, so caches always revalidate.
enum class cache_policy : std::uint8_t {
  no_store,       ///< for commands, errors and operator paths: no ETag is sent, and conditional reads are not supported
  private_cache,  ///< for customers' data and links: only the client's own cache may store the response
  shared_cache    ///< for documents without user data: any cache may store the response
};

/// Appends Cache-Control and Vary. `has_immutable_content` lets caches keep the response for a year. `is_compressed` says that the body is
/// compressed for clients that accept it, so the response varies by Accept-Encoding.
void append_cache_lines(std::string& head, cache_policy by, bool has_immutable_content, bool is_compressed);

/// Headers for event streams, which vary by Accept and over time. Without X-Accel-Buffering, nginx and its derivatives buffer the events.
inline constexpr std::string_view stream_lines = "Cache-Control: no-store\r\nVary: Accept\r\nX-Accel-Buffering: no\r\n";

/// Adds the entity tag to a response that has a version, or to a successful read that caches may store (`kept`). For such a read, also
/// evaluates If-Match and If-None-Match (RFC 9110, 13.2.2). The response may then become 304, 412, or 400 for a malformed If-Match. `as` is
/// the body's content coding, which is part of the tag.
void validate(response& r, const request& q, bool kept, coding as = coding::identity, version_scope scope = {});

/// Chooses the coding for a response by Accept-Encoding. A body shorter than `bytes_min` is not compressed. A `bytes_min` of 0 turns
/// compression off.
coding coding_for(const response& r, const request& q, std::size_t bytes_min);

}  // namespace crema::http
