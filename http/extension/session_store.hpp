#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/ports/query_port.hpp"
#include "http/identity/principal.hpp"
#include "http/message/message.hpp"

namespace crema::http {

struct action;
struct site;

/// A token that is valid for as long as an aggregate says so.
struct stored_session {
  std::uint64_t id = 0;  ///< of the aggregate
  std::string digest;    ///< of the token's secret
};

/// Sessions that are aggregates of the served system. The server reads the aggregate for each request, linearizably, so no node accepts a
/// session after its revocation was acknowledged (docs/adr/0059). Their context must be reference data: while its shards are unavailable,
/// the server reads the newest copy. Changes to these aggregates are audited. Called on any thread.
class session_store {
 public:
  virtual ~session_store() = default;

  virtual collection_ref rows() const noexcept = 0;
  /// Returns nullopt if the token is of another kind.
  virtual std::optional<stored_session> parse(std::string_view token) const = 0;
  /// Returns null if the aggregate does not have this session. Otherwise the session counts as used.
  virtual std::shared_ptr<const identity::principal> principal_of(const site& s, const stored_session& session,
                                                                  const std::optional<stored_row>& row) const = 0;
  /// The sentence for a client whose session has ended.
  virtual std::string signed_out_text() const = 0;

  /// Serves a request for /session that has passed the CSRF check. Returns nullopt to leave it to the server.
  virtual std::optional<action> handle(const site& s, const request& r) const = 0;
  /// Adds members to each response of /session.
  virtual void describe_session(const site& s, nlohmann::json& session) const = 0;
};

}  // namespace crema::http
