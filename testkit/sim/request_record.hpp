// A simulated client's record of one request and all its attempts. The final checks compare these records with the journal.
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "core/ports/system_facade.hpp"
#include "http/message/message.hpp"

namespace crema::sim {

/// The first successful (2xx) response to a request.
struct grant {
  unsigned status = 0;
  std::string location;                  ///< path of the created resource; empty if there is none
  std::optional<std::uint64_t> version;  ///< the aggregate's version, from the ETag header
  nlohmann::json body;
  std::size_t position = 0;  ///< how many other requests had succeeded before this response arrived
};

/// An aggregate that a read did not return, although the client knew that the aggregate had been created. This is correct only if the
/// aggregate has since been archived, or has changed in a field that the finder searches.
struct missed_row {
  std::string location;                        ///< the aggregate's path, such as "/orders/11"
  const finder_declaration* finder = nullptr;  ///< the declared query that was used; null if the aggregate was read by its id
};

struct request_record {
  /// The request's number, starting at 1. The trace id contains it, which links journal records to the request.
  std::size_t number = 0;
  http::method verb = http::method::get;
  std::string path;
  nlohmann::json body;
  bool keyed = false;                     ///< whether the request has an Idempotency-Key
  std::optional<std::uint64_t> if_match;  ///< the expected version, sent in If-Match
  /// How many times the request was sent, including retries.
  int sent = 0;
  int rejected = 0;          ///< how many attempts returned `outcome: not-done`
  unsigned last_status = 0;  ///< the status of the latest response; 0 if there was none
  std::optional<grant> granted;
  const record_type* command = nullptr;  ///< the command's type, copied from the client_operation
  std::string last_problem;              ///< the detail of the last error response
  std::optional<missed_row> missed;
  /// The sender's role and bearer token. An empty role means that a staff member sends the request.
  std::string role{}, token{};
  std::size_t grants_before = 0;  ///< how many requests had succeeded when this request was first sent

  std::string key() const { return "sim-" + std::to_string(number); }
  /// Whether the request's transaction may have been read-only, in which case no idempotency key was stored. This is possible if the
  /// response is a rule's own answer, or if a POST has created nothing.
  bool may_have_only_read() const {
    return granted && !granted->version && (granted->status == 200 || (granted->status == 204 && verb == http::method::post));
  }
  trace_context trace() const;
  /// The request serialized as HTTP/1.1.
  std::string bytes() const;
  /// The request number that a trace id carries.
  static std::size_t number_of(const std::array<std::uint8_t, 16>& trace_id) noexcept;
};

/// Formats a JSON value for a query parameter or a token's claim. A string loses its quotes.
std::string parameter_text(const nlohmann::json& v);
/// The resource's part of a path: "/orders/11/refund" gives "/orders/11".
std::string resource_path(std::string_view path);
/// The id at a path's end, as in "/orders/11".
std::uint64_t id_at_end(std::string_view path);
/// The collection's name in a path: "/orders/11" gives "orders".
std::string collection_of(std::string_view path);

}  // namespace crema::sim
