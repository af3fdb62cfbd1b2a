#include "http/connection/request_executor.hpp"

#include <cstddef>
#include <exception>
#include <utility>
#include <variant>

#include "core/queries/read_sources.hpp"
#include "core/reads/current_reads.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "http/access/authenticator.hpp"
#include "http/message/problem.hpp"

namespace crema::http {

namespace {

// Whether the request is a read whose client has asked for data that may lack a committed transaction.
bool accepts_older_data(const request& r) { return is_reading(r.verb) && (prefers_partial(r.prefer) || r.crema_read == "local"); }

// The 503 for a request that depends on an intent whose outcome is unknown. `r.pending_shards` are the shards that have not answered.
response reject_unknown_outcome(const system_facade& facade, request& r) {
  r.missing_shards = r.pending_shards;
  return render(unknown_transaction_outcome(facade, r.pending_shards), r);
}

}  // namespace

void request_executor::dispatch() {
  if (auto allowed = engine_.cross_origin.preflight(request_)) return writer_.write(std::move(*allowed));
  if (current_.at == nullptr || !(current_.at->facade.may_lag() ? reads_rows() : current_.at->reads_view(request_)))
    return execute_action(find_route());
  if (request_.crema_read != "local") return await_linearizable();
  if (!current_.at->facade.may_lag()) return execute_action(find_route());
  current_.local_read_lag_ms = current_.at->facade.lag_ms();
  const bool may_be_partial = current_.at->fallback_for(request_) != site::fallback::rejection;
  const auto shards = current_.at->facade.shards();
  shard_mask leaderless;
  for (std::size_t s = 0; s < shards.size(); ++s) {
    const auto* const others = shards[s]->others();
    leaderless[s] = others != nullptr && (others->is_down() || !others->has_leader());
    if (may_be_partial) request_.missing_shards[s] = shards[s]->queries_wait({}) && !others->has_leader();
  }
  if (leaderless.none() || !current_.at->awaits_steps(request_)) return route_read_request();
  // The lag of the local replica does not cover an intent whose coordinator has no leader, so look for such intents and name their shards.
  connection_.begin_waiting();
  connection_.set_deadline_ms(engine_.settings.request_time_limit_ms);
  current_.at->facade.await_committed_steps(current_.at->reads_of(request_), leaderless,
                                            connection_.back_on_loop([this](shard_mask silent) {
                                              request_.pending_shards = silent;
                                              route_read_request();
                                            }));
}

// Whether this node reads rows to handle the request, and so must first be up to date. This is true for reads, and for two kinds of writes:
// - a write for which this node checks a precondition, or the client's permission to see the row
// - a write to an aggregate that has a key. The key is read from the aggregate's row. If a transaction in another shard creates the
//   aggregate, that row may not exist yet, even though the transaction has committed.
bool request_executor::reads_rows() const {
  const auto is_keyed = [this] {
    const auto named = current_.at->shards.empty() || is_reading(request_.verb) ? std::nullopt : current_.at->item_in(request_);
    return named && !named->of.view && current_.at->facade.system().contexts[named->of.index].key_of;
  };
  const bool looks_first = !request_.if_match.empty() || !request_.if_none_match.empty() || !request_.certificate_name.empty() ||
                           presents_credentials(request_) || current_.at->is_anonymous(request_) || is_keyed();
  const auto changes_row = [&] {
    return request_.verb == method::post ? current_.at->item_in(request_).has_value() : request_.verb != method::options;
  };
  const bool reads =
      is_reading(request_.verb) || (looks_first && changes_row()) || (request_.verb != method::options && current_.at->key_in(request_));
  return reads && current_.at->reads_data(request_);
}

void request_executor::await_linearizable() {
  connection_.begin_waiting();
  connection_.set_deadline_ms(engine_.settings.request_time_limit_ms);
  const auto reads = current_.at->reads_of(request_);
  const bool may_be_partial = current_.at->fallback_for(request_) != site::fallback::rejection;
  const auto named = may_be_partial ? std::nullopt : current_.at->item_in(request_);
  if (named && named->is_whole_path && !named->of.view && is_reading(request_.verb) && current_.at->facade.queries_wait(reads)) {
    auto on_row_read = connection_.back_on_loop([this](result<std::optional<stored_row>> row, shard_mask silent) {
      if (!row) {
        request_.pending_shards = silent;
        return silent.any() ? route_read_request() : reject_read(row.why());
      }
      request_.fetched.emplace(std::move(*row));
      execute_action(find_route());
    });
    return current_.at->facade.fetch(named->of, named->id, std::move(on_row_read));
  }
  const read_tolerance tolerates{may_be_partial, accepts_older_data(request_), current_.at->awaits_steps(request_)};
  await_acknowledged(current_.at->facade, reads, tolerates, connection_.back_on_loop([this](const result<read_gaps>& gaps) {
    if (!gaps) return reject_read(gaps.why());
    request_.missing_shards = gaps->missing;
    request_.pending_shards = gaps->pending;
    request_.stale_shards = gaps->stale;
    route_read_request();
  }));
}

void request_executor::reject_read(const rejection& why) {
  request_.missing_shards = current_.at->unavailable_for(current_.at->reads_of(request_));
  waiter_.end_wait_with(render(why, request_));
}

// Routes a request whose handler may read rows. If those reads may wait for another node, the handler runs in a pool.
void request_executor::route_read_request() {
  const auto meter = account_.meter();
  if (request_.pending_shards.any() && is_reading(request_.verb) && !accepts_older_data(request_))
    return waiter_.end_wait_with(reject_unknown_outcome(current_.at->facade, request_));
  // Some shards are unavailable, so the result may be incomplete. It cannot prove that the client's cached response is current, so never
  // respond with 304.
  if (request_.missing_shards.any()) request_.if_none_match.clear();
  // If shards are unavailable, the row may be read from a copy in any other shard. So consider all shards, and not only the row's own.
  const auto named = request_.missing_shards.any() ? std::nullopt : current_.at->item_in(request_);
  if (!current_.at->facade.queries_wait(named ? query_scope{named->of, named->id} : query_scope{})) return execute_action(find_route());
  connection_.begin_waiting();
  connection_.no_deadline();  // the pool reads the request, so no timeout may start the next request
  const auto work = [this] { return find_route(); };
  waiter_.start_off_loop(account_.pool_for(false), work, [this](action todo) { execute_action(std::move(todo)); });
}

action request_executor::find_route() const {
  return current_.guarded(
      [this] { return current_.at != nullptr ? route(*current_.at, request_) : engine_.systems.route_server_wide(request_); });
}

void request_executor::execute_action(action a) {
  current_.route = static_cast<route_id>((current_.at != nullptr ? current_.at->first_route : 0) + a.route);
  if (auto* ready = std::get_if<response>(&a.what)) {
    // A write that reaches its aggregate meets the intent there. But a write must not be rejected here for a row that the intent may
    // change.
    const bool depends_on_row = ready->status == 404 || ready->status == 412;
    if (depends_on_row && request_.pending_shards.any() && !accepts_older_data(request_))
      return writer_.write(reject_unknown_outcome(current_.at->facade, request_));
    return writer_.write(std::move(*ready));
  }
  if (auto* plan = std::get_if<reader_plan>(&a.what)) return run_reader(std::move(*plan));
  if (auto* plan = std::get_if<state_plan>(&a.what)) return open_state(std::move(*plan), a.route);
  if (auto rejected = account_.pay_for_write(a)) return writer_.write(std::move(*rejected));
  if (auto* stream = std::get_if<stream_plan>(&a.what)) return streamer_.start_stream(std::move(*stream));
  if (!waiter_.try_begin_in_flight())
    return writer_.write(
        render(problem{problem_code::overloaded, "The node is overloaded: too many requests are in flight. Try again later.", {}, 1000},
               request_));
  if (auto* plan = std::get_if<ask_plan>(&a.what)) return ask(std::move(*plan));
  if (auto* plan = std::get_if<wait_plan>(&a.what)) return waiter_.await_row(std::move(*plan), !plan_);
  connection_.no_deadline();
  if (auto* plan = std::get_if<background_plan>(&a.what)) return run_in_background(std::move(*plan));
  if (auto* plan = std::get_if<chunked_plan>(&a.what)) return streamer_.respond_chunked(std::move(*plan));
  operate(std::move(std::get<operation_plan>(a.what)));
}

void request_executor::ask(ask_plan plan) {
  connection_.set_deadline_ms(engine_.settings.request_time_limit_ms + 1000);
  auto command = std::move(plan.command);
  command.client = connection_.socket.peer();
  plan_.emplace(std::move(plan));
  try {
    current_.at->facade.ask(std::move(command), connection_.back_on_loop([this](const command_response& answer) { on_answer(answer); }));
  } catch (const std::exception& e) { waiter_.end_wait_with(current_.failed(e)); }
}

void request_executor::on_answer(const command_response& answer) {
  if (answer.rejected && plan_->command.id &&
      // Explaining the rejection may read the aggregate's row. If that read would wait for another node, do it in a pool.
      current_.at->facade.queries_wait({collection_ref{false, plan_->command.context}, plan_->command.id})) {
    connection_.no_deadline();
    const auto work = [this, answer] {
      return current_.guarded([&] { return render_command_response(*current_.at, request_, *plan_, answer); });
    };
    return account_.off_loop(account_.pool_for(false), work, [this](response r) { waiter_.end_wait_with(std::move(r)); });
  }
  if (plan_->wait_s > 0)
    if (auto wait = wait_after(*current_.at, request_, *plan_, answer)) return waiter_.await_row(std::move(*wait), false);
  waiter_.end_wait_with(current_.guarded([&] { return render_command_response(*current_.at, request_, *plan_, answer); }));
}

void request_executor::run_in_background(background_plan plan) {
  auto work = [this, run = std::move(plan.run)] { return current_.guarded(run); };
  waiter_.start_off_loop(account_.pool_for(plan.is_scan), std::move(work), [this](response r) { waiter_.end_wait_with(std::move(r)); });
}

void request_executor::run_reader(reader_plan plan) {
  connection_.begin_waiting();
  connection_.no_deadline();  // runtime.stepTimeoutMs already limits the function that reads the webhook
  auto read = [who = account_.who(), unmetered = std::move(plan.read)] {
    const processor_meter meter(who, processor_meter::work::lengthy);
    return unmetered();
  };
  engine_.readers.post({std::move(read), connection_.back_on_loop([this, then = std::move(plan.then)](result<webhook_result> webhook) {
                          execute_action(current_.guarded([&] { return then(request_, std::move(webhook)); }));
                        })});
}

void request_executor::open_state(state_plan plan, route_id route) {
  connection_.begin_waiting();
  connection_.set_deadline_ms(engine_.settings.request_time_limit_ms);
  plan.wanted.missing = request_.missing_shards;
  plan.wanted.is_stale = request_.pending_shards.any() || request_.stale_shards.any();
  plan.wanted.is_local = request_.crema_read == "local";
  auto with_state = connection_.back_on_loop([this, route, then = std::move(plan.then)](result<state_ptr> state) {
    if (!state) return reject_read(state.why());
    const auto meter = account_.meter();
    const bool may_block = (*state)->queries_wait({});
    auto work = [this, route, then, state = std::move(*state)]() mutable {
      auto next = current_.guarded([&] { return then(std::move(state)); });
      next.route = route;
      return next;
    };
    if (!may_block) return execute_action(work());
    connection_.no_deadline();  // the pool reads the request, so no timeout may start the next request
    waiter_.start_off_loop(account_.pool_for(false), std::move(work), [this](action next) { execute_action(std::move(next)); });
  });
  open_current_state(current_.at->facade, std::move(plan.wanted), plan.awaited, std::move(with_state));
}

void request_executor::operate(operation_plan plan) {
  auto answer = connection_.back_on_loop([this](const make_response& make) {
    request_.client_has_gone = connection_.socket.peer()->has_disconnected();
    waiter_.end_wait_with(current_.guarded([&] { return make(request_); }));
  });
  auto try_start = [start = std::move(plan.start), answer = std::move(answer)]() -> std::exception_ptr {
    try {
      start(answer);
      return nullptr;
    } catch (const std::exception&) { return std::current_exception(); }
  };
  const auto on_started = [this](const std::exception_ptr& error) {
    if (error) waiter_.end_wait_with(current_.guarded([&]() -> response { std::rethrow_exception(error); }));
  };
  plan.start_may_block ? waiter_.start_off_loop(account_.pool_for(false), std::move(try_start), on_started) : on_started(try_start());
}

void request_executor::time_out() {
  if (waiter_.awaits_row()) return waiter_.end_wait_early();
  engine_.recorder.timeouts_answer.add();
  if (plan_ && plan_->respond)
    return waiter_.end_wait_with(plan_->respond(request_, {rejection::outcome_unknown("The node did not answer in time"), {}, false}));
  problem p{problem_code::outcome_unknown, {}, {}, 1000};
  if (!plan_)
    p = {problem_code::overloaded,
         "Nothing was done, because a majority of the cluster's nodes did not answer in time. Try again later.",
         {},
         1000};
  p.close = true;
  waiter_.end_wait_with(render(p, request_));
}

}  // namespace crema::http
