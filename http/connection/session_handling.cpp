// The part of a session that has a request carried out and takes the answer.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "base/telemetry/log.hpp"
#include "http/access/session_cookie.hpp"
#include "http/connection/ids.hpp"
#include "http/connection/session.hpp"

namespace crema::http {

namespace {

problem too_many_open(const server_settings& s) {
  return {problem_code::too_many_requests,
          "You have " + std::to_string(s.open_per_client_max) + " requests and event streams open, which is the most. Wait until one ends.",
          {},
          1000};
}

}  // namespace

void session::begin_request() {
  request_.now = wall_clock();
  request_.ticks_ms = std::chrono::duration_cast<std::chrono::milliseconds>(started_.time_since_epoch()).count();
  read_forwarded(request_, engine_->trusted);
  caller_span_ = {};
  if (auto sent = parse_traceparent(request_.traceparent)) {
    request_.trace = std::move(*sent);
    request_.trace.state = parse_tracestate(request_.tracestate);
    caller_span_ = sent->span_id;
    fill_id(request_.trace.span_id, id_state_);  // the trace goes on with a step of ours
  } else {
    request_.trace = new_trace(id_state_);
    const auto now_s = std::chrono::duration_cast<std::chrono::seconds>(started_.time_since_epoch()).count();
    request_.trace.sampled = engine_->sampler.take(next_random(id_state_), static_cast<std::uint32_t>(now_s));
  }
}

response session::failed(const std::exception& why) {
  telemetry::log(telemetry::level::error, "a request failed", {{"what", why.what()}, {"trace", trace_id_text(request_.trace)}});
  return render(problem{problem_code::internal, {}}, request_);
}

void session::handle() {
  started_ = steady::now();
  keep_alive_ = parser_->keep_alive();
  route_ = unmatched;
  begin_request();
  if (is_sent_to_https_) {
    response there{308, {}, {}, {}, true};
    return write(std::move(there.header("Location", base_url(request_, {}) + request_.target)));
  }
  at_ = engine_->systems.find(request_.target);
  if (auto refused = refuse_for_load()) return write(std::move(*refused));
  if (auto allowed = engine_->cross_origin.preflight(request_)) return write(std::move(*allowed));
  local_read_lag_ms_.reset();
  if (at_ == nullptr || !at_->door.may_lag() || !reads_rows()) return route();
  if (request_.crema_read != "local") return wait_until_current();
  local_read_lag_ms_ = at_->door.lag_ms();
  route_reader();
}

// Commands are decided by whoever leads, but whether their row is there for who sends them, and as it was, is looked at here.
bool session::reads_rows() const {
  const bool looks_first =
      !request_.if_match.empty() || !request_.if_none_match.empty() || !request_.certificate_name.empty() || tries_to_prove(request_);
  const bool reads = is_reading(request_.verb) || (looks_first && request_.verb != method::post && request_.verb != method::options);
  return reads && at_->routes.reads_data(request_);
}

void session::wait_until_current() {
  phase_ = phase::waiting;
  set_deadline_ms(engine_->settings.request_time_limit_ms);
  const auto named = at_->routes.item_in(request_);
  if (named && named->is_all && is_reading(request_.verb) && at_->door.queries_wait(named->id)) return fetch_row(*named);
  auto go = [weak = weak_from_this(), turn = ++turn_](std::optional<rejection> why) {
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak, turn, why = std::move(why)] {
        const auto s = weak.lock();
        if (!s || turn != s->turn_ || s->phase_ != phase::waiting) return;
        if (why)
          s->answer_waiting(render(*why, s->request_));
        else
          s->route_reader();
      });
  };
  if (named)
    at_->door.await_linearizable_of(named->id, std::move(go));
  else
    at_->door.await_linearizable(std::move(go));
}

void session::fetch_row(const router::item& named) {
  at_->door.fetch(named.of, named.id, [weak = weak_from_this(), turn = ++turn_](result<std::optional<stored_row>> row) {
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak, turn, row = std::move(row)]() mutable {
        const auto s = weak.lock();
        if (!s || turn != s->turn_ || s->phase_ != phase::waiting) return;
        if (!row) return s->answer_waiting(render(row.why(), s->request_));
        s->request_.fetched.emplace(std::move(*row));
        s->route();
      });
  });
}

bool session::queries_wait() const {
  const auto named = at_->routes.item_in(request_);
  return at_->door.queries_wait(named ? std::optional(named->id) : std::nullopt);
}

// Of a request whose handler may read rows.
void session::route_reader() {
  if (!queries_wait()) return route();
  phase_ = phase::waiting;
  no_deadline();  // the request stays as it is meanwhile
  net::post(engine_->pool_for(at_->door), [self = shared_from_this(), turn = ++turn_] {
    net::post(self->socket_.get_executor(), [self, turn, todo = self->find_route()]() mutable {
      if (turn == self->turn_ && self->phase_ == phase::waiting) self->take_route(std::move(todo));
    });
  });
}

void session::route() { take_route(find_route()); }

action session::find_route() {
  action todo;
  if (auto failed = failure_of([&] { todo = at_ != nullptr ? at_->routes.route(request_) : engine_->systems.route_above(request_); }))
    return std::move(*failed);
  return todo;
}

void session::take_route(action todo) {
  if (!todo.limits.empty()) limits_ = std::move(todo.limits);
  carry_out(std::move(todo));
}

std::optional<response> session::refuse_for_load() {
  auto& limiter = engine_->limiter;
  if (!limiter.on()) return std::nullopt;
  const auto prefix_size = at_ != nullptr ? at_->routes.prefix().size() : 0;
  const bool is_probe = request_.path().substr(prefix_size).starts_with("/actuator/health") && !tries_to_prove(request_);
  if (is_probe) return std::nullopt;  // they must get through; who tries tokens there must not
  const auto verdict = limiter.take(client_address(request_, engine_->trusted), request_.ticks_ms);
  limits_ = header_lines(verdict);
  if (verdict.allowed) return std::nullopt;
  return render(problem{problem_code::too_many_requests, {}, {}, std::max<std::int64_t>(1, verdict.retry_after_ms)}, request_);
}

void session::carry_out(action a) {
  route_ = static_cast<route_id>((at_ != nullptr ? at_->first_route : 0) + a.route);
  if (auto* ready = std::get_if<response>(&a.what)) return write(std::move(*ready));
  auto place = engine_->open.enter(a.client != 0 ? a.client : client_at(client_address(request_, engine_->trusted)));
  if (!place) return write(render(too_many_open(engine_->settings), request_));
  place_ = std::move(*place);
  if (auto* stream = std::get_if<stream_plan>(&a.what)) return start_stream(std::move(*stream));
  if (!engine::enter(engine_->in_flight, engine_->settings.in_flight_max))
    return write(render(problem{problem_code::overloaded, "Too many requests wait for their answers.", {}, 1000}, request_));
  counted_ = true;
  engine_->metrics.in_flight.add(1);
  phase_ = phase::waiting;
  ++turn_;
  if (auto* plan = std::get_if<ask_plan>(&a.what)) return ask(std::move(*plan));
  no_deadline();
  if (auto* plan = std::get_if<background_plan>(&a.what)) return run_in_background(std::move(*plan));
  if (auto* plan = std::get_if<pieces_plan>(&a.what)) return answer_in_pieces(std::move(*plan));
  operate(std::move(std::get<operation_plan>(a.what)));
}

void session::ask(ask_plan plan) {
  set_deadline_ms(engine_->settings.request_time_limit_ms + 1000);
  auto command = std::move(plan.command);
  plan_.emplace(std::move(plan));
  // Weak: the runtime may keep the handler for longer than this server exists.
  auto handler = [weak = weak_from_this(), turn = turn_](command_answer answer) {
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak, turn, answer = std::move(answer)] {
        if (const auto s = weak.lock()) s->on_answer(turn, answer);
      });
  };
  if (auto failed = failure_of([&] { at_->door.ask(std::move(command), std::move(handler)); })) answer_waiting(std::move(*failed));
}

void session::run_in_background(background_plan plan) {
  auto& pool = at_ != nullptr ? engine_->pool_for(at_->door) : *engine_->slow;
  net::post(pool, [self = shared_from_this(), turn = turn_, run = std::move(plan.run)] {
    auto made = self->guarded(run);
    net::post(self->socket_.get_executor(), [self, turn, made = std::move(made)]() mutable {
      if (turn == self->turn_ && self->phase_ == phase::waiting) self->answer_waiting(std::move(made));
    });
  });
}

void session::operate(operation_plan plan) {
  auto done = [weak = weak_from_this(), turn = turn_](make_response make) {
    if (const auto self = weak.lock())
      net::post(self->socket_.get_executor(), [weak, turn, make = std::move(make)] {
        if (const auto s = weak.lock()) s->on_made(turn, make);
      });
  };
  if (auto failed = failure_of([&] { plan.start(std::move(done)); })) answer_waiting(std::move(*failed));
}

void session::on_answer(std::uint64_t turn, const command_answer& answer) {
  if (turn != turn_ || phase_ != phase::waiting) return;  // too late: the client was told that the outcome is unknown
  if (answer.refused && plan_->command.id && at_->door.queries_wait(plan_->command.id)) {  // to say why, its row may be read
    no_deadline();
    return run_in_background({[this, answer] { return at_->routes.answered(request_, *plan_, answer); }});
  }
  answer_waiting(guarded([&] { return at_->routes.answered(request_, *plan_, answer); }));
}

void session::on_made(std::uint64_t turn, const make_response& make) {
  if (turn != turn_ || phase_ != phase::waiting) return;
  request_.has_left = socket_.has_left();
  answer_waiting(guarded([&] { return make(request_); }));
}

void session::stop_waiting() {
  if (std::exchange(counted_, false)) {
    engine_->in_flight.fetch_sub(1, std::memory_order_relaxed);
    engine_->metrics.in_flight.add(-1);
  }
  ++turn_;
}

void session::answer_waiting(response r) {
  stop_waiting();
  write(std::move(r));
}

}  // namespace crema::http
