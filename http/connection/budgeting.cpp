// The part of a session that applies budgets (docs/budgets.md): who pays for the connection, and what happens when a budget is exceeded.
#include <variant>

#include "core/base/process/sender_quarantine.hpp"
#include "http/access/scope.hpp"
#include "http/connection/session.hpp"

namespace crema::http {

// Until it sends a request, a connection belongs to its address. A proxy's belongs to nobody, since its next request may be anybody's.
payer session::payer_of_peer() const { return request_.trusted_peer ? payer() : payer_without_credentials(); }

// Without authentication, every client except a guest is a manager.
payer session::payer_without_credentials() const { return engine_->systems.auth.asks() ? payer_at_address() : payer(); }

payer session::payer_at_address() const {
  return engine_->settings.budget.enabled ? payer{&engine_->shares, client_at(client_address(request_, engine_->trusted))} : payer();
}

// nullopt: it is staff.
std::optional<client_id> session::client_of_request() const {
  const auto& auth = engine_->systems.auth;
  if (at_ != nullptr && at_->is_anonymous(request_)) return request_.network;
  if (!auth.asks()) return std::nullopt;
  if (const auto requester = known_requester()) {
    if (is_staff(*requester, at_ != nullptr ? at_->staff_roles : engine_->settings.staff_roles)) return std::nullopt;
    return user_named(identity::stable_name_of(*requester));
  }
  return auth.management.knows(request_) ? std::nullopt : std::optional(client_at(client_address(request_, engine_->trusted)));
}

// A stored session is not looked up for public paths. This node's copy is enough to let staff load their pages.
principal_ptr session::known_requester() const try {
  if (request_.session_principal) return request_.session_principal;
  const auto& sessions = engine_->settings.sessions;
  if (const auto stored = sessions && at_ != nullptr ? sessions->parse(token_of(request_)) : std::nullopt)
    return at_->facade.history().empty() || at_->facade.queries_wait(at_->reads_of(*stored)) ? nullptr : at_->principal_of(*stored);
  const auto admitted = engine_->systems.auth.admit(request_);
  const auto* const requester = std::get_if<principal_ptr>(&admitted);
  return requester != nullptr ? *requester : nullptr;
} catch (const std::exception&) {  // the shard is unavailable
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
  const auto unsent_bytes = stream_ ? body_.capacity() : body_.size();  // a stream reuses its buffer
  payer_.shares->hold(holder_, payer_.client, connection_bytes(request_.over_tls) + request_bytes + unsent_bytes + response_bytes,
                      steady_ms());
}

// On any thread. A connection that has made progress meanwhile has been counted again, and stays.
void session::on_evicted(budget exceeded) {
  net::post(loop_.get_executor(), [weak = weak_from_this(), exceeded] {
    const auto self = weak.lock();
    if (!self || !self->payer_ || self->payer_.shares->contains(self->holder_)) return;
    self->report(exceeded);
    if (self->phase_ == phase::writing) self->account(self->body_bytes_);
    if (self->phase_ == phase::writing || self->phase_ == phase::streaming) self->socket_.set_reset_on_close(true);  // frees unsent data
    self->hard_close();
  });
}

void session::apply_budget() {
  const auto client = client_of_request();
  const auto next = client && engine_->settings.budget.enabled ? payer{&engine_->shares, *client} : payer();
  request_.is_staff = !client;
  request_.has_budget = static_cast<bool>(next);
  request_.is_on_site = next && client->is_stranger() && next.shares->is_on_site(*client);
  if (!client) note_staff();
  if (next && client->is_stranger()) note_untrusted_proxy();
  // A proxy may take a closed connection for a failure of this node.
  if (next && request_.trusted_peer && next != payer_)
    if (const auto scarce = next.shares->lacks_room(*client, connection_bytes(request_.over_tls))) return write(over_budget(*scarce, 0));
  set_payer(next);
  const processor_meter meter(payer_);
  if (try_enter_turn({})) return dispatch();
  const auto path = request_.path().substr(at_ != nullptr ? at_->prefix.size() : 0);
  const bool is_probe = path == "/actuator/health/liveness" || path == "/actuator/health/readiness";
  if (is_probe && !keep_alive_) return dispatch();  // it costs less than its connection did
  await_turn({.wait_ms = is_probe ? std::nullopt : std::optional<std::int64_t>(engine_->settings.request_time_limit_ms)},
             [this](const fair_shares::refusal& refused) { refused ? write(over_budget(budget::processor_ms, *refused)) : dispatch(); });
}

// At most once a second, since it takes the lock.
void session::note_staff() {
  const auto now_s = request_.ticks_ms / 1000;
  if (std::exchange(staff_noted_at_s_, now_s) == now_s || !engine_->settings.budget.enabled) return;
  const auto address = payer_without_credentials();  // a node without sign-in does not know who is staff
  engine_->shares.note_staff(address ? std::optional(address.client) : std::nullopt, request_.ticks_ms);
}

// Anybody can send such a header, so only a peer in a private network is named.
void session::note_untrusted_proxy() {
  static const address_list nearby({"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "::1", "fc00::/7"});
  if (!request_.trusted_peer && was_forwarded(request_) && nearby.contains(request_.remote_address))
    engine_->budgets.note_untrusted_proxy(request_.remote_address, request_.ticks_ms);
}

bool session::try_enter_turn(const fair_shares::turn& t) {
  return !payer_ || (has_turn_ = payer_.shares->try_enter(holder_, payer_.client, t, steady_ms()));
}

void session::await_turn(const fair_shares::turn& t, std::function<void(fair_shares::refusal)> then) {
  phase_ = phase::paused;
  no_deadline();
  has_turn_ = true;
  payer_.shares->enter(holder_, payer_.client, t, steady_ms(),
                       [this, on_loop = on_loop_afterwards(), then = std::move(then)](fair_shares::refusal refused) {
                         on_loop([this, then, refused] {
                           const processor_meter meter(payer_);
                           then(refused);
                         });
                       });
}

void session::leave_turn() {
  if (std::exchange(has_turn_, false) && payer_) payer_.shares->leave_requests(holder_, steady_ms());
}

// The pool's own queue stays short, so that the order is that of the shares.
void session::post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms, std::function<void(fair_shares::refusal)> work) {
  leave_turn();
  const auto in = *engine_->queue_before(pool);
  auto then = [&e = *engine_, &pool, in, work = std::move(work)](fair_shares::refusal refused) {
    if (refused) return work(refused);
    pool.post([&e, in, work] {
      work(std::nullopt);
      e.shares.leave_queries(steady_ms(), in);
    });
  };
  const fair_shares::turn turn{.in = in, .wait_ms = wait_ms};
  if (payer_.shares->try_enter(holder_, payer_.client, turn, steady_ms())) return then(std::nullopt);
  payer_.shares->enter(holder_, payer_.client, turn, steady_ms(), std::move(then));
}

bool session::refuses_failing_sender(const command_request& command) {
  auto& senders = process::sender_quarantine::of_process();
  const auto retry_after_ms = senders.refused_for_ms(command.sender, process::sender_quarantine::steady_ms());
  if (!retry_after_ms) return false;
  const auto address = client_address(request_, engine_->trusted);
  const auto& who = command.principal;
  auto name = who.id().empty() ? who.text() + " at " + std::string(address) : who.text();
  engine_->budgets.note(budget::failures, address, steady_ms(), name);
  senders.set_name(command.sender, std::move(name));
  const auto* const detail = "Recent requests of yours have made a rule fail. Wait as long as Retry-After says.";
  write(render(problem{problem_code::too_many_requests, detail, {}, *retry_after_ms}, request_));
  return true;
}

// A stranger's command counts in advance for the records, notifications and calls that it may cause, since none of them can be dropped
// later. A rejected command counts too: its partners may have recorded steps. An operation, such as a sign-in, may call the issuer.
bool session::pay_for_write(const action& a) {
  const auto* const plan = std::get_if<ask_plan>(&a.what);
  if (plan != nullptr && plan->command.is_external_fact) set_payer({});
  if (plan != nullptr && payer_ && refuses_failing_sender(plan->command)) return false;
  if (!payer_.client.is_stranger() || (plan == nullptr && !std::holds_alternative<operation_plan>(a.what))) return true;
  const auto refused = payer_.shares->spend(payer_.client, budget::writes, steady_ms());
  if (refused) write(over_budget(budget::writes, *refused));
  return !refused;
}

// Most of a large response is encrypted and sent where no meter runs, so that time is estimated.
void session::pay_for_sending(std::size_t bytes) {
  if (!payer_) return;
  constexpr double ms_per_byte = 2e-6;
  payer_.charge(ms_per_byte * static_cast<double>(bytes));
  if (!std::exchange(limits_unsent_bytes_, true)) socket_.limit_unsent_bytes();
  hold_buffers(0);
}

// For input that never becomes a request, such as empty lines.
bool session::may_read_on() {
  constexpr std::uint64_t free_reads = 64;
  if (++reads_ <= free_reads || !payer_ || !payer_.shares->is_heavy(payer_.client)) return true;
  report(budget::processor_ms);
  return false;
}

void session::report(budget exceeded) { engine_->budgets.note(exceeded, client_address(request_, engine_->trusted), steady_ms()); }

// `retry_after_ms`: 0 if that depends on the client.
response session::over_budget(budget exceeded, std::int64_t retry_after_ms) {
  report(exceeded);
  const auto* const detail = exceeded == budget::writes         ? "You have used up your share of http.budget.writesPerMinute."
                             : exceeded == budget::processor_ms ? "The node is busy, and others have used less of it than you."
                                                                : "You have more open requests than anybody else; end one of them first.";
  auto refusal = render(problem{problem_code::too_many_requests, detail, {}, retry_after_ms}, request_);
  // A browser then tries again by itself. Its return from a payment page, for example, must not be lost.
  if (request_.verb == method::get) refusal.header("Refresh", std::to_string(std::max<std::int64_t>(retry_after_ms / 1000 + 1, 3)));
  return refusal;
}

query_pool& session::pool_for(bool is_scan) const {
  if (payer_) return at_ == nullptr ? *engine_->budgeted : engine_->budgeted_pool_for(at_->facade);
  return at_ == nullptr ? *engine_->slow : is_scan ? engine_->scan_pool_for(at_->facade) : engine_->pool_for(at_->facade);
}

processor_meter::work session::work_off_loop() const {
  return payer_ && at_ != nullptr && at_->facade.queries_wait({}) ? processor_meter::work::remote : processor_meter::work::lengthy;
}

}  // namespace crema::http
