// The representation that an answer is: its media type and coding (by Accept), its entity tag and the conditions on it, its cache policy.
// Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/json.hpp"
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
/// Which times an answer has: RFC 3339 where a media type of `accept` has the parameter times=rfc3339.
time_form asked_times(std::string_view accept);
/// HAL or plain JSON, as a constant that tells of the times, too.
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

/// What Accept-Encoding wants most; of what it wants as much, zstd before gzip before neither. Only what it names: `*` means gzip.
/// `has_zstd`: whether that is there to choose.
coding preferred_coding(std::string_view accept_encoding, bool has_zstd = true);

// A tag is `"<version>-<history>-<hash>"`, where an aggregate is shown, and `"<hash>"` elsewhere; `-gzip` or `-zstd` follows where the body
// is sent so. The hash is of media type and body, so each representation has a tag of its own, and a restored or rebuilt row that has its
// old version again has not its old tag. The version is what If-Match means: whichever representation was read, it was of that state.
// Versions are given out again in a new history, so a tag that names another history names no version.

/// Without quotes.
std::string make_tag(std::optional<std::uint64_t> version, std::string_view media_type, std::string_view body,
                     std::string_view history = {});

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
/// Those versions that the list names in this history. `weak`: a W/ counts too.
std::vector<std::uint64_t> versions_in(const tag_list& list, bool weak, std::string_view history = {});

/// Who may keep the answers of a route to GET and HEAD. What is read must never be older than what was written, so caches ask each time.
enum class cache_policy : std::uint8_t {
  no_store,       ///< commands, problems, what is for operators: these carry no tag, and conditions on them mean nothing
  private_cache,  ///< customers' data and links: only their reader
  shared_cache    ///< documents that hold nobody's data
};

/// Appends Cache-Control and Vary. `never_changes`: what is under its path; `is_compressed`: for clients that accept it.
void append_cache_lines(std::string& head, cache_policy by, bool never_changes, bool is_compressed);

/// Of event streams: what is read depends on Accept, and on the moment. nginx and those built on it hold events back without the last line.
inline constexpr std::string_view stream_lines = "Cache-Control: no-store\r\nVary: Accept\r\nX-Accel-Buffering: no\r\n";

/// Gives an answer its entity tag where it shows a version or `kept` holds, and carries out If-Match and If-None-Match of a read
/// (RFC 9110, 13.2.2): the answer stays, or becomes 304, 412, or 400 where the condition cannot be read.
/// `as`: the coding that the body will be sent in, which is part of its tag.
void validate(response& r, const request& q, bool kept, coding as = coding::identity, std::string_view history = {});

/// The coding for an answer, by its length and Accept-Encoding. `bytes_min` 0: none.
coding coding_for(const response& r, const request& q, std::size_t bytes_min);

}  // namespace crema::http
