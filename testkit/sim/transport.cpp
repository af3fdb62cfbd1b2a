#include "testkit/sim/transport.hpp"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>

#include "core/base/process/sender_quarantine.hpp"
#include "core/reads/current_reads.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "http/connection/parser.hpp"
#include "http/connection/request_telemetry.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/problem.hpp"
#include "http/message/representation.hpp"
#include "http/resources/feed.hpp"
#include "storage/store.hpp"

namespace crema::sim {

using namespace http;

namespace {

void answer(exchange& x, const std::function<response()>& make, bool granted) {
  auto made = x.cut ? std::nullopt : std::optional(make());  // the connection may break meanwhile
  ++x.answers;
  if (x.cut)
    x.granted_after_cut = x.granted_after_cut || granted;
  else
    validate(x.answer.emplace(std::move(*made)), x.request, x.kept);
}

void reject_read(exchange& x, const rejection& why) {
  x.lacked_majority = true;
  answer(
      x, [&] { return render(why, x.request); }, false);
}

bool parse(std::string_view bytes, request& into, const server_settings& limits) {
  request_parser parser(into, limits);
  parser.eager(true);
  boost::beast::error_code ec;
  parser.put(boost::asio::buffer(bytes.data(), bytes.size()), ec);
  return !ec && parser.is_done() && !check_header(into, parser.chunked());
}

}  // namespace

transport::transport(system_facade& facade, const actors::clock& time, std::uint64_t seed, webhook_dependencies webhooks,
                     server_settings settings)
    : settings_(std::move(settings)),
      facade_(facade),
      time_(time),
      systems_(settings_, {{.prefix = "", .facade = &facade, .webhooks = std::move(webhooks)}}),
      id_state_(seed) {
  systems_.handle_other_nodes([open = std::weak_ptr(open_token_)](const std::function<void()>& work) {
    if (!open.expired()) work();
  });
  systems_.run_later_by([this](std::int64_t delay_ms, auto work) { delayed_.emplace(time_.steady_ms() + delay_ms, std::move(work)); });
}

void transport::run_due() {
  while (!delayed_.empty() && delayed_.begin()->first <= time_.steady_ms()) delayed_.extract(delayed_.begin()).mapped()(time_.steady_ms());
}

transport::~transport() { close(); }

void transport::close() {
  if (std::exchange(is_closed_, true)) return;
  open_token_.reset();
  systems_.handle_other_nodes({});
  for (const auto& x : open_) x->cut = true;
}

exchange_ptr transport::send(std::string_view bytes) {
  auto x = std::make_shared<exchange>();
  std::erase_if(open_, [](const auto& o) { return o->answers > 0; });
  open_.push_back(x);
  auto& r = x->request;
  r.remote_address = "127.0.0.1";
  r.local_authority = "127.0.0.1:8080";
  if (!parse(bytes, r, settings_)) {
    answer(
        *x,
        [&] {
          return render(problem{problem_code::bad_request, "The request cannot be read."}, r);
        },
        false);
    return x;
  }
  r.now = time_.wall();
  r.times = systems_.time_format_at(r.target);
  read_forwarded(r, address_list({}));
  if (auto sent = parse_traceparent(r.traceparent)) {
    r.trace = *sent;
    fill_id(r.trace.span_id, id_state_);
  } else {
    r.trace = new_trace(id_state_);
  }
  if (!confirms_reads || !facade_.may_lag() || !is_reading(r.verb) || !systems_.find(r.target)->reads_data(r)) {
    route(x);
    return x;
  }
  const auto* const at = systems_.find(r.target);
  const auto go = [this, weak = std::weak_ptr(x)](const result<read_gaps>& gaps) {
    const auto waiting = weak.lock();
    if (!waiting || waiting->cut) return;
    if (!gaps || gaps->pending.any()) return reject_read(*waiting, gaps ? unknown_transaction_outcome(facade_, gaps->pending) : gaps.why());
    waiting->request.stale_shards = gaps->stale;
    route(waiting);
  };
  await_acknowledged(facade_, at->reads_of(r), {.awaits_steps = at->awaits_steps(r)}, go);
  return x;
}

void transport::route(const exchange_ptr& x) {
  continue_with(x, facade_.queries_wait({}), [this, x] { return http::route(*systems_.find(x->request.target), x->request); });
}

void transport::continue_with(const exchange_ptr& x, bool may_block, std::function<action()> make) {
  if (!may_block) return continue_now(x, make);
  run_blocking([this, x, make = std::move(make)] { is_closed_ ? void() : continue_now(x, make); });
}

void transport::open_state(const exchange_ptr& x, state_plan todo, route_id route) {
  todo.wanted.is_stale = x->request.stale_shards.any();
  todo.wanted.is_local = !confirms_reads;
  auto with_state = [this, weak = std::weak_ptr(x), route, then = std::move(todo.then)](const result<state_ptr>& state) {
    const auto waiting = weak.lock();
    if (!waiting || waiting->cut) return;
    if (!state) return reject_read(*waiting, state.why());
    continue_with(waiting, (*state)->queries_wait({}), [route, then, state = *state] {
      auto next = then(state);
      next.route = route;
      return next;
    });
  };
  open_current_state(facade_, std::move(todo.wanted), todo.awaited, std::move(with_state));
}

void transport::continue_now(const exchange_ptr& x, const std::function<action()>& make) try {
  execute_action(x, make());
} catch (const query_rejected& e) {
  answer(
      *x, [&] { return render(e.why(), x->request); }, false);
} catch (const storage::storage_error& e) {
  // An I/O error is expected if the read comes after a failed write and before the node exits. Any other storage error, such as corruption,
  // fails the run.
  if (e.code() != storage::storage_errc::io) throw;
  const problem failed{problem_code::internal, e.what()};
  x->store_failed = true;
  x->answers = 1;
  if (!x->cut) x->answer = render(failed, x->request);
}

void transport::execute_action(const exchange_ptr& x, action todo) {
  if (auto* plan = std::get_if<reader_plan>(&todo.what)) return execute_action(x, plan->then(x->request, plan->read()));
  if (auto* with_state = std::get_if<state_plan>(&todo.what)) return open_state(x, std::move(*with_state), todo.route);
  x->kept = systems_.cache_policy_of(todo.route) != cache_policy::no_store && !std::holds_alternative<stream_plan>(todo.what);
  if (auto* plan = std::get_if<ask_plan>(&todo.what)) return ask(x, std::move(*plan));
  if (auto* plan = std::get_if<operation_plan>(&todo.what)) return operate(x, *plan);
  answer(
      *x,
      [&]() -> response {
        if (auto* ready = std::get_if<response>(&todo.what)) return std::move(*ready);
        if (auto* plan = std::get_if<background_plan>(&todo.what)) return plan->run();
        if (auto* plan = std::get_if<wait_plan>(&todo.what)) return plan->respond(plan->row);
        if (auto* plan = std::get_if<chunked_plan>(&todo.what)) return whole_body(std::move(*plan), x->request);
        return whole_stream(std::get<stream_plan>(todo.what));
      },
      false);
}

void transport::ask(const exchange_ptr& x, ask_plan plan) {
  using process::sender_quarantine;
  if (const auto retry_after_ms = rejects_senders
                                      ? sender_quarantine::of_process().rejected_for_ms(plan.command.sender, sender_quarantine::steady_ms())
                                      : std::nullopt)
    return answer(
        *x,
        [&] {
          return render(problem{problem_code::too_many_requests, {}, {}, *retry_after_ms}, x->request);
        },
        false);
  auto command = plan.command;
  x->plan.emplace(std::move(plan));
  const auto* at = systems_.find(x->request.target);
  facade_.ask(std::move(command), [this, x, at](const command_response& a) {
    const auto respond = [x, at, a] {
      const auto make = [&] {
        try {
          return render_command_response(*at, x->request, *x->plan, a);
        } catch (const query_rejected& e) { return render(e.why(), x->request); }
      };
      x->row = {a.resource.id, a.resource.version};
      answer(*x, make, !a.rejected);
    };
    // Rendering a rejection may read the aggregate's row.
    !x->cut&& a.rejected&& facade_.queries_wait({}) ? run_blocking(respond) : respond();
  });
}

void transport::operate(const exchange_ptr& x, const operation_plan& plan) {
  plan.start([x](const make_response& make) {
    answer(
        *x, [&] { return make(x->request); }, false);
  });
}

response transport::whole_body(chunked_plan plan, const request& r) {
  for (auto more = result<bool>(true); *more;)
    if (more = plan.next(plan.head.body); !more) return render(more.why(), r);
  return std::move(plan.head);
}

// Reads all pages up to the current end, without following the stream.
response transport::whole_stream(stream_plan plan) const {
  response r{200, plan.sse ? content::sse : content::ndjson, {}, {}, false};
  if (!plan.lost.empty()) append_feed_reset(r.body, facade_, plan.lost);
  for (bool at_end = !plan.lost.empty(); !at_end && !is_closed_;) {
    const auto found = facade_.events(plan.query);
    for (const auto& e : found.events) append_feed_entry(r.body, facade_, e, plan.sse);
    plan.query.from = found.next;
    at_end = found.at_end;
    r.close = found.waits;  // a real connection would wait for the rest
  }
  return r;
}

}  // namespace crema::sim
