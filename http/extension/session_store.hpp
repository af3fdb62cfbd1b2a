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

/// Identifies a sign-in session whose state is stored in an aggregate. The session's token is valid for as long as that aggregate lists it.
struct stored_session {
  std::uint64_t id = 0;  ///< the id of the aggregate that stores the session
  std::string digest;    ///< the digest of the token's secret
};

/// Implemented by a module that stores sign-in sessions in aggregates. Called on any thread.
///
/// The server reads the session's aggregate for each request, linearizably, so no node accepts a session after its revocation was
/// acknowledged (ADR 59). The aggregates must be declared as reference data, which is copied to every shard. If a session's own
/// shard is unavailable, the server reads the newest copy. Changes to these aggregates are written to the audit log.
class session_store {
 public:
  virtual ~session_store() = default;

  /// Returns the collection in which the sessions are stored.
  virtual collection_ref rows() const noexcept = 0;
  /// Parses a session token. Returns nullopt if the token is of another kind, such as a JWT or an API key.
  virtual std::optional<stored_session> parse(std::string_view token) const = 0;
  /// Returns the session's principal, and records that the session was used. Returns null if `row` does not contain this session.
  virtual std::shared_ptr<const identity::principal> principal_of(const site& s, const stored_session& session,
                                                                  const std::optional<stored_row>& row) const = 0;
  /// Returns the error message for a client whose session has ended.
  virtual std::string signed_out_text() const = 0;

  /// Serves a request for /session that has passed the CSRF check. Returns nullopt if the server's default handler should serve it.
  virtual std::optional<action> handle(const site& s, const request& r) const = 0;
  /// Adds members to each response of /session.
  virtual void describe_session(const site& s, nlohmann::json& session) const = 0;
};

}  // namespace crema::http
