// A client's record of one request, across all its attempts.
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "core/ports/system_facade.hpp"
#include "http/message/message.hpp"

namespace crema::sim {

/// The first 2xx response.
struct grant {
  unsigned status = 0;
  std::string location;                  ///< path of the created resource; empty if there is none
  std::optional<std::uint64_t> version;  ///< ETag
  nlohmann::json body;
  std::size_t position = 0;  ///< how many grants the clients had received before this one
};

/// A read did not show an aggregate that the reader knew of. That is right only if the aggregate has changed accordingly.
struct missed_row {
  std::string location;                        ///< "/orders/11"
  const finder_declaration* finder = nullptr;  ///< null: it was read by its number
};

struct asked {
  std::size_t number = 0;  ///< from 1; the trace id carries it
  http::method verb = http::method::get;
  std::string path;
  nlohmann::json body;
  bool keyed = false;                     ///< under an Idempotency-Key of its own
  std::optional<std::uint64_t> if_match;  ///< the version that it must meet
  int sent = 0;
  int refused = 0;           ///< how many attempts returned `outcome: not-done`
  unsigned last_status = 0;  ///< 0: never answered
  std::optional<grant> granted;
  const record_type* command = nullptr;  ///< copied from the operation
  std::string last_problem;              ///< the detail of the last error response
  std::optional<missed_row> missed;
  std::string role{}, token{};    ///< no role: it is sent by staff
  std::size_t grants_before = 0;  ///< how many grants the clients had received when it was first sent

  std::string key() const { return "sim-" + std::to_string(number); }
  /// Whether its transaction may have only read, and so has stored no key: it got a rule's answer, or it has created nothing.
  bool may_have_only_read() const {
    return granted && !granted->version && (granted->status == 200 || (granted->status == 204 && verb == http::method::post));
  }
  trace_context trace() const;
  /// The HTTP request.
  std::string bytes() const;
  /// The request number that a trace id carries.
  static std::size_t number_of(const std::array<std::uint8_t, 16>& trace_id) noexcept;
};

/// A JSON value as a query parameter or a claim has it.
std::string parameter_text(const nlohmann::json& v);
std::string percent_encoded(std::string_view text);
/// "/orders/11" of "/orders/11/refund".
std::string resource_path(std::string_view path);
/// The number at a path's end, as in "/orders/11".
std::uint64_t number_at_end(std::string_view path);
/// "orders" of "/orders/11".
std::string collection_of(std::string_view path);

}  // namespace crema::sim
