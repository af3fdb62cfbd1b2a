#include "http/connection/request_admission.hpp"

#include <exception>
#include <utility>

#include "http/access/authenticator.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/revoked_tokens.hpp"
#include "http/message/forwarded.hpp"

namespace crema::http {

void request_admission::admit() {
  if (!request_.cookie.empty()) join_session_cookies(request_);
  if (const auto rejected = check_source()) return writer_.write(render(*rejected, request_));
  if (current_.at != nullptr && current_.at->is_anonymous(request_))
    request_.network = client_at(client_address(request_, engine_.trusted));
  if (const auto key = current_.at != nullptr ? current_.at->stored_session_in(request_) : std::nullopt) return look_up_session(*key);
  const auto& tokens = engine_.systems.auth.tokens();
  if (tokens && tokens->is_behind() && current_.at != nullptr && presents_credentials(request_)) return await_sign_outs();
  check_signing_key();
}

std::optional<problem> request_admission::check_source() const {
  if (engine_.systems.auth.requires_credentials()) return reject_foreign_change(request_, engine_.settings);
  if (current_.at != nullptr && current_.at->is_webhook(request_)) return std::nullopt;  // a webhook is public on every node
  const auto path = current_.path_in_system();
  const bool is_for_page = is_reading(request_.verb) && (path.size() <= 1 || path == "/ui" || path.starts_with("/ui/"));
  return reject_foreign_request(request_, engine_.settings, is_for_page);
}

// The node has just started, and the token's user may have signed out at another node while this node was down. If this round
// does not catch up, the authenticator rejects the token.
void request_admission::await_sign_outs() {
  connection_.begin_waiting();
  connection_.no_deadline();  // the request to the other nodes has its own time limit
  const auto& cluster = current_.at->facade;
  fetch_revoked_tokens(*cluster.others(), answers_to_catch_up(cluster), engine_.systems.auth.tokens(), request_.now.ms / 1000,
                       [this, on_loop = connection_.on_loop_afterwards()] { on_loop([this] { check_signing_key(); }); });
}

void request_admission::check_signing_key() {
  const auto& auth = engine_.systems.auth;
  if (auth.refresh_keys && auth.lacks_key_of(token_of(request_))) return await_issuer_keys();
  apply_quota();
}

// The token names an unknown signing key. An issuer may sign with a new key as soon as it has published it, so fetch the keys before
// rejecting the token.
void request_admission::await_issuer_keys() {
  connection_.begin_waiting();
  connection_.no_deadline();  // the fetch has its own time limit
  engine_.systems.auth.refresh_keys([this, on_loop = connection_.on_loop_afterwards()] { on_loop([this] { apply_quota(); }); });
}

// Looks up the client's sign-in session in the aggregate that stores it. The read is linearizable even if the request accepts stale data
// (Crema-Read: local), so that a revoked session is never accepted.
void request_admission::look_up_session(const stored_session& key) {
  connection_.begin_waiting();
  connection_.set_deadline_ms(engine_.settings.request_time_limit_ms);
  if (current_.at->missing_for_sessions().any()) return look_up_copied_session(key);
  const auto fall_back = [this, key](const rejection& why) {
    // The shard that stores the sign-in session is unavailable. Other shards keep copies of the session, so use those if there are other
    // shards.
    current_.at->shards.empty() ? waiter_.end_wait_with(render(why, request_)) : look_up_copied_session(key);
  };
  if (current_.at->facade.queries_wait(current_.at->reads_of(key)))
    return current_.at->facade.fetch(
        current_.at->settings.sessions->rows(), key.id,
        connection_.back_on_loop([this, key, fall_back](const result<std::optional<stored_row>>& row, shard_mask) {
          row ? on_session_found(find_session([&] { return current_.at->settings.sessions->principal_of(*current_.at, key, *row); }))
              : fall_back(row.why());
        }));
  current_.at->facade.await_linearizable_of(
      current_.at->reads_of(key), connection_.back_on_loop([this, key, fall_back](const std::optional<rejection>& why) {
        why ? fall_back(*why) : on_session_found(find_session([&] { return current_.at->principal_of(key); }));
      }));
}

// Looks up a sign-in session while its own shard is unavailable, in the copies that the other shards keep. The newest copy includes every
// acknowledged revocation, because a revocation is acknowledged only when the other shards have stored it.
void request_admission::look_up_copied_session(const stored_session& key) {
  const auto read_copies = [this, key](const result<shard_mask>& missing) {
    if (!missing) return waiter_.end_wait_with(render(missing.why(), request_));
    // A proxy sends the requests of many clients over one connection. Do not charge this request to the client of the previous request.
    if (request_.trusted_peer && account_.who()) account_.set_payer(account_.payer_without_credentials());
    connection_.no_deadline();
    const auto work = [this, key, without = *missing] { return find_session([&] { return current_.at->principal_of(key, without); }); };
    waiter_.start_off_loop(account_.pool_for(false), work, [this](found_session found) { on_session_found(std::move(found)); });
  };
  current_.at->facade.await_available_shards(current_.at->reads_of(key), connection_.back_on_loop(read_copies));
}

request_admission::found_session request_admission::find_session(const std::function<principal_ptr()>& find) const {
  if (current_.at->facade.timeline().empty()) return render(rejection::stopped("This node is starting; try again."), request_);
  return current_.guarded([&] { return found_session(find()); });
}

void request_admission::on_session_found(found_session found) {
  if (auto* const error_response = std::get_if<response>(&found)) return waiter_.end_wait_with(std::move(*error_response));
  request_.session_principal = std::get<principal_ptr>(std::move(found));
  apply_quota();
}

// Identifies the client of the current request. Returns nullopt for staff, who have no quota.
std::optional<client_id> request_admission::client_of_request() const {
  const auto& auth = engine_.systems.auth;
  if (current_.at != nullptr && current_.at->is_anonymous(request_)) return request_.network;
  if (!auth.requires_credentials()) return std::nullopt;
  if (const auto requester = known_requester()) {
    if (is_staff(*requester, current_.at != nullptr ? current_.at->staff_roles : engine_.settings.staff_roles)) return std::nullopt;
    return user_named(identity::stable_name_of(*requester));
  }
  return auth.management.carries_token(request_) ? std::nullopt : std::optional(client_at(client_address(request_, engine_.trusted)));
}

// Returns the request's principal if it is known without waiting, and otherwise null. A sign-in session is read from this node's replica,
// which may be stale. That is good enough here, because the result only decides whether a quota applies, for example while staff load the
// web UI.
principal_ptr request_admission::known_requester() const try {
  if (request_.session_principal) return request_.session_principal;
  const auto& sessions = engine_.settings.sessions;
  if (const auto stored = sessions && current_.at != nullptr ? sessions->parse(token_of(request_)) : std::nullopt)
    return current_.at->facade.timeline().empty() || current_.at->facade.queries_wait(current_.at->reads_of(*stored))
               ? nullptr
               : current_.at->principal_of(*stored);
  const auto admitted = engine_.systems.auth.admit(request_);
  const auto* const requester = std::get_if<principal_ptr>(&admitted);
  return requester != nullptr ? *requester : nullptr;
} catch (const std::exception&) {  // the shard that stores the sign-in session is unavailable
  return nullptr;
}

void request_admission::apply_quota() {
  const auto client = client_of_request();
  const auto next = client && engine_.settings.quota.enabled ? payer{&engine_.shares, *client} : payer();
  request_.is_staff = !client;
  request_.has_quota = static_cast<bool>(next);
  request_.is_on_site = next && client->is_anonymous() && next.shares->is_on_site(*client);
  if (!client) note_staff();
  if (next && client->is_anonymous()) note_untrusted_proxy();
  // Behind a proxy, respond with 429 instead of evicting the connection. The proxy might treat a closed connection as a failure of this
  // node.
  if (next && request_.trusted_peer && next != account_.who() && !current_.is_probe())
    if (const auto scarce = next.shares->scarce_quota(*client, connection_bytes(request_.over_tls)))
      return writer_.write(account_.over_quota(*scarce, 0));
  account_.set_payer(next);
  const auto meter = account_.meter();
  if (account_.try_enter_turn({})) return executor_.dispatch();
  // A health probe without keep-alive skips the queue. Queueing it would save little processor time, because accepting its connection has
  // already cost more than answering the probe will.
  if (current_.is_probe() && !current_.keep_alive) return executor_.dispatch();
  account_.await_turn({.wait_ms = current_.is_probe() ? std::nullopt : std::optional<std::int64_t>(engine_.settings.request_time_limit_ms)},
                      [this](const fair_shares::retry_delay& rejected) {
                        rejected ? writer_.write(account_.over_quota(quota::processor_ms, *rejected)) : executor_.dispatch();
                      });
}

// Tells fair_shares that a staff member is active at this address. Does so at most once per second, because each call takes the lock of
// fair_shares.
void request_admission::note_staff() {
  const auto now_s = request_.ticks_ms / 1000;
  if (std::exchange(staff_noted_at_s_, now_s) == now_s || !engine_.settings.quota.enabled) return;
  const auto address = account_.payer_without_credentials();  // empty on a node without authentication
  engine_.shares.note_staff(address ? std::optional(address.client) : std::nullopt, request_.ticks_ms);
}

// Any client can send forwarding headers. To avoid false warnings, only a peer in a private network is reported as a possible proxy.
void request_admission::note_untrusted_proxy() {
  static const address_list nearby({"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "::1", "fc00::/7"});
  if (!request_.trusted_peer && was_forwarded(request_) && nearby.contains(request_.remote_address))
    engine_.quotas.note_untrusted_proxy(request_.remote_address, request_.ticks_ms);
}

}  // namespace crema::http
