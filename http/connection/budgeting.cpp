// The part of a session that applies budgets (docs/budgets.md): who pays for the connection, and what happens when a budget is exceeded.
//
// A refusal costs about as much as a small response, so refusing at once would not slow a flood. The connection pauses first.
#include <algorithm>
#include <variant>

#include "http/connection/session.hpp"

namespace crema::http {

// Until it sends a request, a connection belongs to its address. A proxy's belongs to nobody, since its next request may be anybody's.
payer session::payer_of_peer() const { return request_.trusted_peer ? payer() : payer_without_credentials(); }

// Without authentication, every client except a guest is a manager.
payer session::payer_without_credentials() const { return engine_->systems.auth.asks() ? payer_at_address() : payer(); }

payer session::payer_at_address() const {
  return engine_->settings.budget.enabled ? payer{&engine_->strangers, client_at(client_address(request_, engine_->trusted))} : payer();
}

payer session::payer_of_request() const {
  const auto& auth = engine_->systems.auth;
  if (at_ != nullptr && at_->is_anonymous(request_)) return payer_at_address();
  if (!auth.asks() || !engine_->settings.budget.enabled) return {};
  const auto requester = known_requester();
  if (!requester) return auth.management.knows(request_) ? payer() : payer_at_address();
  if (requester->has(identity::manager) || requester->has(identity::operator_role)) return {};
  if (at_ != nullptr && std::ranges::any_of(at_->staff_roles, [&](const auto& role) { return requester->has(role); })) return {};
  return {&engine_->users, std::hash<std::string>()(identity::stable_name_of(*requester))};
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
  if (payer_ && payer_.pool != next.pool) {
    payer_.pool->remove(holder_);
    if (!next && std::exchange(has_paid_handshake_, false)) payer_.charge(budget::handshakes, -1);
  }
  payer_ = next;
  hold_buffers(0);
}

void session::hold_buffers(std::size_t response_bytes) {
  if (!payer_) return;
  const auto request_bytes = buffer_.capacity() + request_.body.capacity() + request_.all_headers.capacity() * sizeof(http_header);
  const auto unsent_bytes = stream_ ? body_.capacity() : body_.size();  // a stream reuses its buffer
  payer_.pool->hold(holder_, payer_.client, request_bytes + unsent_bytes + response_bytes, steady_ms());
}

// On any thread. A connection that has made progress meanwhile has been counted again, and stays.
void session::on_evicted(budget exceeded) {
  net::post(loop_.get_executor(), [weak = weak_from_this(), exceeded] {
    const auto self = weak.lock();
    if (!self || !self->payer_ || self->payer_.pool->contains(self->holder_)) return;
    self->report(exceeded);
    if (self->phase_ == phase::writing) self->account(self->body_bytes_);
    if (self->phase_ == phase::writing || self->phase_ == phase::streaming) self->socket_.set_reset_on_close(true);  // frees unsent data
    self->hard_close();
  });
}

void session::apply_budget() {
  const auto next = payer_of_request();
  request_.has_budget = static_cast<bool>(next);
  request_.is_on_site = next && next.pool->is_on_site(next.client);
  if (!next) note_staff_address();
  // A proxy may take a closed connection for a failure of this node.
  if (next && request_.trusted_peer && next != payer_ && !next.pool->may_connect(next.client))
    return write(over_budget(budget::connections));
  set_payer(next);
  const processor_meter meter(payer_);
  if (payer_.has_processor_time()) return dispatch();
  const auto path = request_.path().substr(at_ != nullptr ? at_->prefix.size() : 0);
  const bool is_probe = path == "/actuator/health/liveness" || path == "/actuator/health/readiness";
  if (is_probe && !keep_alive_) return dispatch();  // it costs less than its connection did
  pause(budget::processor_ms,
        [this, is_probe] { is_probe || payer_.has_processor_time() ? dispatch() : write(over_budget(budget::processor_ms)); });
}

// At most once a second, since it takes the pool's lock.
void session::note_staff_address() {
  const auto now_s = request_.ticks_ms / 1000;
  if (std::exchange(staff_noted_at_s_, now_s) == now_s) return;
  if (const auto address = payer_without_credentials()) address.pool->mark_on_site(address.client, request_.ticks_ms);
}

// A command pays in advance for the records, notifications and calls that it may cause, since none of them can be dropped later. A
// rejected command pays too: its partners may have recorded steps. An operation, such as a sign-in, may call the issuer.
bool session::pay_for_write(const action& a) {
  const auto* const plan = std::get_if<ask_plan>(&a.what);
  if (plan != nullptr && plan->command.is_external_fact) set_payer({});
  if ((plan == nullptr && !std::holds_alternative<operation_plan>(a.what)) || payer_.try_spend(budget::writes, 1)) return true;
  pause(budget::writes, [this] { write(over_budget(budget::writes)); });
  return false;
}

// Most of a large response is encrypted and sent where no meter runs, so that time is estimated.
void session::pay_for_sending(std::size_t bytes) {
  if (!payer_) return;
  constexpr double ms_per_byte = 2e-6;
  payer_.charge(budget::processor_ms, ms_per_byte * static_cast<double>(bytes));
  socket_.limit_unsent_bytes();
  hold_buffers(0);
}

// For input that never becomes a request, such as empty lines.
bool session::may_read_on() {
  constexpr std::uint64_t free_reads = 64;
  if (++reads_ <= free_reads || payer_.has_processor_time()) return true;
  report(budget::processor_ms);
  return false;
}

// Random, so that the connections of a flood do not resume together. Shorter than the usual timeout of a probe.
void session::pause(budget exceeded, std::function<void()> then) {
  report(exceeded);
  std::array<std::uint8_t, 1> jitter_ms{};
  fill_id(jitter_ms, id_state_);
  phase_ = phase::paused;
  resume_ = std::move(then);
  set_deadline_ms(600U + jitter_ms[0]);
}

void session::report(budget exceeded) { engine_->budgets.note(exceeded, client_address(request_, engine_->trusted), steady_ms()); }

response session::over_budget(budget exceeded) {
  if (phase_ != phase::paused) report(exceeded);
  const auto share = "your share of " + setting_of(exceeded);
  auto detail = exceeded == budget::buffer_bytes ? "The response is larger than " + share + ". Ask for fewer rows with 'size'."
                                                 : "You have used up " + share + ". Try again later.";
  auto refusal = render(problem{problem_code::too_many_requests, std::move(detail), {}, 1000}, request_);
  // A browser then tries again by itself. Its return from a payment page, for example, must not be lost.
  if (request_.verb == method::get && exceeded != budget::buffer_bytes) refusal.header("Refresh", "3");
  return refusal;
}

query_pool& session::pool_for(bool is_scan) const {
  if (payer_ && (at_ == nullptr || !at_->facade.queries_wait({}))) return *engine_->budgeted;
  return at_ == nullptr ? *engine_->slow : is_scan ? engine_->scan_pool_for(at_->facade) : engine_->pool_for(at_->facade);
}

}  // namespace crema::http
