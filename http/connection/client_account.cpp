#include "http/connection/client_account.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <string>
#include <variant>

#include "core/base/process/sender_quarantine.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

payer client_account::payer_without_credentials() const {
  if (!engine_.systems.auth.requires_credentials() || !engine_.settings.quota.enabled) return {};
  return {&engine_.shares, client_at(client_address(request_, engine_.trusted))};
}

void client_account::set_payer(const payer& next) {
  if (payer_ && !next) payer_.shares->remove(holder_, steady_ms());
  payer_ = next;
  hold_buffers(0);
}

void client_account::release() {
  if (payer_) std::exchange(payer_, {}).shares->remove(holder_, steady_ms());
}

void client_account::hold_buffers(std::size_t response_bytes) {
  if (!payer_) return;
  const auto& buffers = connection_.buffers;
  const auto request_bytes = buffers.input.capacity() + request_.body.capacity() + request_.all_headers.capacity() * sizeof(http_header);
  // A stream reuses its buffer, so its whole capacity counts.
  const auto unsent_bytes = connection_.has_stream ? buffers.body.capacity() : buffers.body.size();
  payer_.shares->hold(holder_, payer_.client, connection_bytes(request_.over_tls) + request_bytes + unsent_bytes + response_bytes,
                      steady_ms());
}

// Called on any thread when fair_shares evicts this connection to free a scarce resource. The connection is closed later, on its own loop.
// It stays open if it has made progress by then, and has therefore been registered with fair_shares again.
void client_account::on_evicted(quota exceeded) {
  net::post(connection_.loop.get_executor(), [this, weak = connection_.owner.weak_from_this(), exceeded] {
    const auto owner = weak.lock();
    if (!owner || !payer_ || payer_.shares->contains(holder_)) return;
    report(exceeded);
    owner->on_evicted();
  });
}

bool client_account::try_enter_turn(const fair_shares::turn& t) {
  return !payer_ || (has_turn_ = payer_.shares->try_enter(holder_, payer_.client, t, steady_ms()));
}

void client_account::await_turn(const fair_shares::turn& t, std::function<void(fair_shares::retry_delay)> then) {
  connection_.enter(session_phase::paused);
  connection_.no_deadline();
  has_turn_ = true;
  payer_.shares->enter(holder_, payer_.client, t, steady_ms(),
                       [this, on_loop = connection_.on_loop_afterwards(), then = std::move(then)](fair_shares::retry_delay rejected) {
                         on_loop([this, then, rejected] {
                           const processor_meter meter(payer_);
                           then(rejected);
                         });
                       });
}

void client_account::leave_turn() {
  if (std::exchange(has_turn_, false) && payer_) payer_.shares->leave_requests(holder_, steady_ms());
}

void client_account::post_in_turn(query_pool& pool, std::optional<std::int64_t> wait_ms,
                                  std::function<void(fair_shares::retry_delay)> work) {
  leave_turn();
  const auto in = *engine_.fair_queue_of(pool);
  auto then = [&e = engine_, &pool, in, work = std::move(work)](fair_shares::retry_delay rejected) {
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

std::optional<response> client_account::reject_failing_sender(const command_request& command) {
  auto& senders = process::sender_quarantine::of_process();
  const auto retry_after_ms = senders.rejected_for_ms(command.sender, process::sender_quarantine::steady_ms());
  if (!retry_after_ms) return std::nullopt;
  const auto address = client_address(request_, engine_.trusted);
  const auto& who = command.principal;
  auto name = who.id().empty() ? who.text() + " at " + std::string(address) : who.text();
  engine_.quotas.note(quota::failures, address, steady_ms(), name);
  senders.set_name(command.sender, std::move(name));
  const auto* const detail =
      "Your commands are rejected for a short time, because your recent requests caused errors in the application's code. Retry after the "
      "time in the Retry-After header.";
  return render(problem{problem_code::too_many_requests, detail, {}, *retry_after_ms}, request_);
}

// Charges one write to the quota of an anonymous client. The charge comes before the command runs, because the command's effects cannot be
// dropped later. The client also pays in these cases:
// - The command is rejected later. Other aggregates that took part in the command may still have written to the journal.
// - The request is not a command but an operation, such as a sign-in. An operation may call the token issuer.
std::optional<response> client_account::pay_for_write(const action& a) {
  const auto* const plan = std::get_if<ask_plan>(&a.what);
  if (plan != nullptr && plan->command.is_external_fact) set_payer({});
  if (plan != nullptr && payer_)
    if (auto rejected = reject_failing_sender(plan->command)) return rejected;
  if (!payer_.client.is_anonymous() || (plan == nullptr && !std::holds_alternative<operation_plan>(a.what))) return std::nullopt;
  const auto rejected = payer_.shares->spend(payer_.client, quota::writes, steady_ms());
  if (!rejected) return std::nullopt;
  return over_quota(quota::writes, *rejected);
}

// Most of a large response is encrypted and sent outside any processor_meter, so that time is estimated from the size.
void client_account::pay_for_sending(std::size_t bytes) {
  if (!payer_) return;
  constexpr double ms_per_byte = 2e-6;
  payer_.charge(ms_per_byte * static_cast<double>(bytes));
  if (!std::exchange(limits_unsent_bytes_, true)) connection_.socket.limit_unsent_bytes();
  hold_buffers(0);
}

bool client_account::may_keep_reading() {
  constexpr std::uint64_t free_reads = 64;
  if (++reads_ <= free_reads || !payer_ || !payer_.shares->is_heavy(payer_.client)) return true;
  report(quota::processor_ms);
  return false;
}

void client_account::report(quota exceeded) { engine_.quotas.note(exceeded, client_address(request_, engine_.trusted), steady_ms()); }

response client_account::over_quota(quota exceeded, std::int64_t retry_after_ms) {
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

query_pool& client_account::pool_for(bool is_scan) const {
  const auto* const at = current_.at;
  if (payer_) return at == nullptr ? *engine_.quota_pool : engine_.quota_pool_for(at->facade);
  return at == nullptr ? *engine_.slow_pool : is_scan ? engine_.scan_pool_for(at->facade) : engine_.pool_for(at->facade);
}

processor_meter::work client_account::work_off_loop() const {
  const bool is_remote = payer_ && current_.at != nullptr && current_.at->facade.queries_wait({});
  return is_remote ? processor_meter::work::remote : processor_meter::work::lengthy;
}

}  // namespace crema::http
