// The part of a session that applies quotas (quotas.md). It decides which client is charged for the connection, and rejects requests
// when a quota is exceeded.
#include <variant>

#include "core/base/process/sender_quarantine.hpp"
#include "http/access/scope.hpp"
#include "http/connection/session.hpp"

namespace crema::http {

// Until its first request, a connection is charged to the peer's address. An idle connection of a trusted proxy is charged to no client,
// because its next request may come from any client.
payer session::payer_of_peer() const { return request_.trusted_peer ? payer() : payer_without_credentials(); }

// Returns whose quota pays for a request without credentials. On a node without authentication no quota pays, because such a client has
// full access (the role "manager").
payer session::payer_without_credentials() const { return engine_->systems.auth.requires_credentials() ? payer_at_address() : payer(); }

payer session::payer_at_address() const {
  return engine_->settings.quota.enabled ? payer{&engine_->shares, client_at(client_address(request_, engine_->trusted))} : payer();
}

// Identifies the client of the current request. Returns nullopt for staff, who have no quota.
std::optional<client_id> session::client_of_request() const {
  const auto& auth = engine_->systems.auth;
  if (at_ != nullptr && at_->is_anonymous(request_)) return request_.network;
  if (!auth.requires_credentials()) return std::nullopt;
  if (const auto requester = known_requester()) {
    if (is_staff(*requester, at_ != nullptr ? at_->staff_roles : engine_->settings.staff_roles)) return std::nullopt;
    return user_named(identity::stable_name_of(*requester));
  }
  return auth.management.carries_token(request_) ? std::nullopt : std::optional(client_at(client_address(request_, engine_->trusted)));
}

// Returns the request's principal if it is known without waiting, and otherwise null. A sign-in session is read from this node's replica,
// which may be stale. That is good enough here, because the result only decides whether a quota applies, for example while staff load the
// web UI.
principal_ptr session::known_requester() const try {
  if (request_.session_principal) return request_.session_principal;
  const auto& sessions = engine_->settings.sessions;
  if (const auto stored = sessions && at_ != nullptr ? sessions->parse(token_of(request_)) : std::nullopt)
    return at_->facade.timeline().empty() || at_->facade.queries_wait(at_->reads_of(*stored)) ? nullptr : at_->principal_of(*stored);
  const auto admitted = engine_->systems.auth.admit(request_);
  const auto* const requester = std::get_if<principal_ptr>(&admitted);
  return requester != nullptr ? *requester : nullptr;
} catch (const std::exception&) {  // the shard that stores the sign-in session is unavailable
  return nullptr;
}

void session::set_payer(const payer& next) {
  if (payer_ && !next) payer_.shares->remove(holder_, steady_ms());
  payer_ = next;
  hold_buffers(0);
}

void session::hold_buffers(std::size_t response_bytes) {
  if (!payer_) return;
  const auto request_bytes = buffer_.capacity() + request_.body.capacity() + request_.all_headers.capacity() * sizeof(http_header);
  const auto unsent_bytes = stream_ ? body_.capacity() : body_.size();  // a stream reuses its buffer, so its whole capacity counts
  payer_.shares->hold(holder_, payer_.client, connection_bytes(request_.over_tls) + request_bytes + unsent_bytes + response_bytes,
                      steady_ms());
}

// Called on any thread when fair_shares evicts this connection to free a scarce resource. The connection is closed later, on its own loop.
// It stays open if it has made progress by then, and has therefore been registered with fair_shares again.
void session::on_evicted(quota exceeded) {
  net::post(loop_.get_executor(), [weak = weak_from_this(), exceeded] {
    const auto self = weak.lock();
    if (!self || !self->payer_ || self->payer_.shares->contains(self->holder_)) return;
    self->report(exceeded);
    if (self->phase_ == phase::writing) self->record_completion(self->body_bytes_);
    // Close with a TCP reset, which makes the kernel free the unsent data.
    if (self->phase_ == phase::writing || self->phase_ == phase::streaming) self->socket_.set_reset_on_close(true);
    self->hard_close();
  });
}

void session::apply_quota() {
  const auto client = client_of_request();
  const auto next = client && engine_->settings.quota.enabled ? payer{&engine_->shares, *client} : payer();
  request_.is_staff = !client;
  request_.has_quota = static_cast<bool>(next);
  request_.is_on_site = next && client->is_anonymous() && next.shares->is_on_site(*client);
  if (!client) note_staff();
  if (next && client->is_anonymous()) note_untrusted_proxy();
  // Behind a proxy, respond with 429 instead of evicting the connection. The proxy might treat a closed connection as a failure of this
  // node.
  if (next && request_.trusted_peer && next != payer_ && !is_probe())
    if (const auto scarce = next.shares->scarce_quota(*client, connection_bytes(request_.over_tls))) return write(over_quota(*scarce, 0));
  set_payer(next);
  const processor_meter meter(payer_);
  if (try_enter_turn({})) return dispatch();
  // A health probe without keep-alive skips the queue. Queueing it would save little processor time, because accepting its connection has
  // already cost more than answering the probe will.
  if (is_probe() && !keep_alive_) return dispatch();
  await_turn(
      {.wait_ms = is_probe() ? std::nullopt : std::optional<std::int64_t>(engine_->settings.request_time_limit_ms)},
      [this](const fair_shares::retry_delay& rejected) { rejected ? write(over_quota(quota::processor_ms, *rejected)) : dispatch(); });
}

// Tells fair_shares that a staff member is active at this address. Does so at most once per second, because each call takes the lock of
// fair_shares.
void session::note_staff() {
  const auto now_s = request_.ticks_ms / 1000;
  if (std::exchange(staff_noted_at_s_, now_s) == now_s || !engine_->settings.quota.enabled) return;
  const auto address = payer_without_credentials();  // empty on a node without authentication
  engine_->shares.note_staff(address ? std::optional(address.client) : std::nullopt, request_.ticks_ms);
}

// Any client can send forwarding headers. To avoid false warnings, only a peer in a private network is reported as a possible proxy.
void session::note_untrusted_proxy() {
  static const address_list nearby({"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "::1", "fc00::/7"});
  if (!request_.trusted_peer && was_forwarded(request_) && nearby.contains(request_.remote_address))
    engine_->quotas.note_untrusted_proxy(request_.remote_address, request_.ticks_ms);
}

bool session::try_enter_turn(const fair_shares::turn& t) {
  return !payer_ || (has_turn_ = payer_.shares->try_enter(holder_, payer_.client, t, steady_ms()));
}

void session::await_turn(const fair_shares::turn& t, std::function<void(fair_shares::retry_delay)> then) {
  phase_ = phase::paused;
  no_deadline();
  has_turn_ = true;
  payer_.shares->enter(holder_, payer_.client, t, steady_ms(),
                       [this, on_loop = on_loop_afterwards(), then = std::move(then)](fair_shares::retry_delay rejected) {
                         on_loop([this, then, rejected] {
                           const processor_meter meter(payer_);
                           then(rejected);
                         });
                       });
}

void session::leave_turn() {
  if (std::exchange(has_turn_, false) && payer_) payer_.shares->leave_requests(holder_, steady_ms());
}

// Runs `work` in `pool` when fair_shares grants it a seat (a concurrency slot). The work waits in fair_shares and not in the pool's FIFO
// queue, so that clients are served in a fair order.
void session::post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms, std::function<void(fair_shares::retry_delay)> work) {
  leave_turn();
  const auto in = *engine_->fair_queue_of(pool);
  auto then = [&e = *engine_, &pool, in, work = std::move(work)](fair_shares::retry_delay rejected) {
    if (rejected) return work(rejected);
    pool.post([&e, in, work] {
      work(std::nullopt);
      e.shares.leave_queries(steady_ms(), in);
    });
  };
  const fair_shares::turn turn{.in = in, .wait_ms = wait_ms};
  if (payer_.shares->try_enter(holder_, payer_.client, turn, steady_ms())) return then(std::nullopt);
  payer_.shares->enter(holder_, payer_.client, turn, steady_ms(), std::move(then));
}

bool session::rejects_failing_sender(const command_request& command) {
  auto& senders = process::sender_quarantine::of_process();
  const auto retry_after_ms = senders.rejected_for_ms(command.sender, process::sender_quarantine::steady_ms());
  if (!retry_after_ms) return false;
  const auto address = client_address(request_, engine_->trusted);
  const auto& who = command.principal;
  auto name = who.id().empty() ? who.text() + " at " + std::string(address) : who.text();
  engine_->quotas.note(quota::failures, address, steady_ms(), name);
  senders.set_name(command.sender, std::move(name));
  const auto* const detail =
      "Your commands are rejected for a short time, because your recent requests caused errors in the application's code. Retry after the "
      "time in the Retry-After header.";
  write(render(problem{problem_code::too_many_requests, detail, {}, *retry_after_ms}, request_));
  return true;
}

// Charges one write to the quota of an anonymous client. The charge comes before the command runs, because the command's effects cannot be
// dropped later. The client also pays in these cases:
// - The command is rejected later. Other aggregates that took part in the command may still have written to the journal.
// - The request is not a command but an operation, such as a sign-in. An operation may call the token issuer.
bool session::pay_for_write(const action& a) {
  const auto* const plan = std::get_if<ask_plan>(&a.what);
  if (plan != nullptr && plan->command.is_external_fact) set_payer({});
  if (plan != nullptr && payer_ && rejects_failing_sender(plan->command)) return false;
  if (!payer_.client.is_anonymous() || (plan == nullptr && !std::holds_alternative<operation_plan>(a.what))) return true;
  const auto rejected = payer_.shares->spend(payer_.client, quota::writes, steady_ms());
  if (rejected) write(over_quota(quota::writes, *rejected));
  return !rejected;
}

// Most of a large response is encrypted and sent outside any processor_meter, so that time is estimated from the size.
void session::pay_for_sending(std::size_t bytes) {
  if (!payer_) return;
  constexpr double ms_per_byte = 2e-6;
  payer_.charge(ms_per_byte * static_cast<double>(bytes));
  if (!std::exchange(limits_unsent_bytes_, true)) socket_.limit_unsent_bytes();
  hold_buffers(0);
}

// Returns false if a client that already uses much processor time keeps sending input that never becomes a request, such as empty lines.
// The caller then closes the connection.
bool session::may_keep_reading() {
  constexpr std::uint64_t free_reads = 64;
  if (++reads_ <= free_reads || !payer_ || !payer_.shares->is_heavy(payer_.client)) return true;
  report(quota::processor_ms);
  return false;
}

void session::report(quota exceeded) { engine_->quotas.note(exceeded, client_address(request_, engine_->trusted), steady_ms()); }

// Builds the 429 response for a client that has exceeded a quota. `retry_after_ms` is 0 if waiting does not help, because the client must
// first end one of its requests.
response session::over_quota(quota exceeded, std::int64_t retry_after_ms) {
  report(exceeded);
  const auto* const detail =
      exceeded == quota::writes ? "You have sent more writes than your share of http.quota.writesPerMinute allows. Retry after the time in "
                                  "the Retry-After header."
      : exceeded == quota::processor_ms
          ? "The node is busy, and is serving clients first that have used less processor time than you. Try again later."
          : "The node is short of connections or memory, and you have more open requests than any other client. End one of your requests, "
            "and try again.";
  auto error_response = render(problem{problem_code::too_many_requests, detail, {}, retry_after_ms}, request_);
  // The header Refresh makes a browser retry by itself. This matters when, for example, a customer returns from a payment page.
  if (request_.verb == method::get) error_response.header("Refresh", std::to_string(std::max<std::int64_t>(retry_after_ms / 1000 + 1, 3)));
  return error_response;
}

query_pool& session::pool_for(bool is_scan) const {
  if (payer_) return at_ == nullptr ? *engine_->quota_pool : engine_->quota_pool_for(at_->facade);
  return at_ == nullptr ? *engine_->slow_pool : is_scan ? engine_->scan_pool_for(at_->facade) : engine_->pool_for(at_->facade);
}

processor_meter::work session::work_off_loop() const {
  return payer_ && at_ != nullptr && at_->facade.queries_wait({}) ? processor_meter::work::remote : processor_meter::work::lengthy;
}

}  // namespace crema::http
