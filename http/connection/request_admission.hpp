// Decides whether and when a request is executed. It checks where the request comes from, fetches what is needed to identify the client,
// and applies that client's quota. It then passes the request to the executor, or responds with the rejection.
//
//   source ──▶ sign-in session, or sign-outs and signing keys ──▶ quota ──▶ turn ──▶ request_executor
//
// It runs on the connection's I/O loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "http/connection/client_account.hpp"
#include "http/connection/connection_state.hpp"
#include "http/connection/current_request.hpp"
#include "http/connection/request_executor.hpp"
#include "http/connection/response_writer.hpp"
#include "http/connection/result_waiter.hpp"
#include "http/extension/session_store.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

class request_admission {
 public:
  request_admission(connection_state& connection, current_request& current, client_account& account, response_writer& writer,
                    result_waiter& waiter, request_executor& next)
      : connection_(connection), current_(current), account_(account), writer_(writer), waiter_(waiter), executor_(next) {}

  void admit();

 private:
  using found_session = std::variant<principal_ptr, response>;

  std::optional<problem> check_source() const;
  void await_sign_outs();
  void check_signing_key();
  void await_issuer_keys();
  void look_up_session(const stored_session& key);
  void look_up_copied_session(const stored_session& key);
  found_session find_session(const std::function<principal_ptr()>& find) const;  // callable on any thread
  void on_session_found(found_session found);
  std::optional<client_id> client_of_request() const;
  principal_ptr known_requester() const;
  void apply_quota();
  void note_staff();
  void note_untrusted_proxy();

  connection_state& connection_;
  current_request& current_;
  client_account& account_;
  response_writer& writer_;
  result_waiter& waiter_;
  request_executor& executor_;
  engine& engine_ = *connection_.shared_engine;
  request& request_ = current_.message;
  std::int64_t staff_noted_at_s_ = -1;
};

}  // namespace crema::http
