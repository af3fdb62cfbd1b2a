#include "actors/entity/entity.hpp"

#include <algorithm>

#include "base/telemetry/log.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/queries.hpp"

namespace crema::actors {

namespace {

struct go_on {};    // entity → itself: a slowed delivery's time has come
struct caught_up {  // to an entity that waits for reference data
  std::optional<rejection> why_not;
};
constexpr milliseconds look_whether_over_every{100};

}  // namespace

entity::entity(caf::actor_config& cfg, services& shared, identity who, caf::actor supervisor)
    : base_actor(cfg), shared_(shared), who_(std::move(who)), supervisor_(std::move(supervisor)) {}

caf::behavior entity::make_behavior() {
  return handle(
      [this](become_aggregate& m) {
        who_.id = m.id;
        who_.key = std::move(m.key);
        receive(std::move(m.first));
        show_progress();
      },
      [this](delivery_ptr& d) {
        receive(std::move(d));
        show_progress();
      },
      [this](const ask_reply_ptr& r) {
        on_reply(*r);
        show_progress();
      },
      [this](const seen_elsewhere& seen) {
        on_seen(seen);
        show_progress();
      },
      [this](go_on) { go_on_with_slowed(); }, [this](const caught_up& c) { on_caught_up(c.why_not); },
      [this](retire) {
        ending_ = true;
        quit();
      });
}

void entity::on_exit() {
  // A caller whose chain was cut half-way is told so: its partners' steps undo themselves, and asking again might overtake that.
  if (const auto cause = chain_ ? chain_->cause.get() : nullptr) {
    const auto why =
        "The '" + declaration().name + "' that handled the request was restarted; what others did for the request is being undone.";
    if (!must_arrive(*cause)) shared_.dispatcher.refuse(*cause, rejection::failed(why));
    record_handled(*cause, true, "restarted");
  }
  chain_.reset();
  obstacle_.reset();
  if (!ending_) send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
}

// ---- one message at a time

void entity::receive(delivery_ptr d) {
  if (ending_) return;  // goes back to the supervisor
  ++taken_;
  if (!busy_) {
    begin(std::move(d));
    handle_backlog();
  } else if (backlog() < shared_.settings.mailbox_max || must_arrive(*d)) {
    make_obstacle().backlog.push_back(std::move(d));
  } else {
    shared_.dispatcher.refuse(*d, rejection::overloaded("Too many requests wait for " + declaration().name + " " + std::to_string(who_.id) +
                                                        " (runtime.mailboxMax)."));
  }
}

void entity::handle_backlog() {
  while (!busy_ && !ending_ && backlog() > 0) {
    auto next = std::move(obstacle_->backlog.front());
    obstacle_->backlog.pop_front();
    if (backlog() == 0) obstacle_.reset();
    begin(std::move(next));
  }
}

void entity::show_progress() {
  if (!busy_ && !ending_ && backlog() == 0) who_.gauge->finished.store(taken_, std::memory_order_release);
}

void entity::load() {
  state_.fields = value::defaults_of(*declaration().state);
  if (!shared_.contexts[declaration().index].recorded.may_have(who_.id)) return;  // new: there is nothing to read
  const auto now = shared_.store.read();
  const auto read = [&](collection_ref from) {
    const auto bytes = now->get(storage::table::state, storage::row_key(from, who_.id));
    if (!bytes) return false;
    auto row = storage::decode_row(*declaration().state, who_.id, *bytes);
    state_.fields = std::move(row.row);
    state_.version = row.version;
    state_.last_sequence = storage::decode_row_header(*bytes).sequence;
    state_.has_returned = true;
    return true;
  };
  if (read({false, declaration().index})) return;
  if (declaration().archived && read(storage::archive_of(declaration().index))) state_.archived = true;
}

void entity::begin(delivery_ptr d) {
  own_span_ = d->trace;
  own_span_.span_id = new_span_id(random_);
  began_us_ = shared_.time.steady_us();
  record_wait(*d);
  if (!state_.fields) {
    try {
      load();
    } catch (const std::exception& e) {
      record_handled(*d, true, "its state cannot be read");
      return report_failure(std::move(d), std::string("its state cannot be read: ") + e.what());
    }
  }
  if (shared_.faults.watching() && struck(d)) return;
  const auto& s = shared_.settings_of(declaration().index);
  if (must_arrive(*d) || s.slow_max.count() <= 0) return decide_and_act(std::move(d), nullptr);
  hold_back(std::move(d));
  send_after(this, milliseconds(shared_.random.between(s.slow_min.count(), s.slow_max.count())), go_on{});
}

void entity::hold_back(delivery_ptr d) {
  busy_ = true;
  make_obstacle().slowed = std::move(d);
}

void entity::go_on_with_slowed() {
  auto& h = make_obstacle();
  if (h.hung_by != 0 && shared_.faults.lasts(h.hung_by, shared_.time.steady_ms()))
    return send_after(this, look_whether_over_every, go_on{});
  h.hung_by = 0;
  if (h.slowed) decide_and_act(std::exchange(h.slowed, nullptr), nullptr);
  handle_backlog();
  show_progress();
}

void entity::await_reference_data(delivery_ptr d) {
  hold_back(std::move(d));
  shared_.references->renew([self = caf::actor_cast<caf::actor_addr>(this)](std::optional<rejection> why) {
    send_to(caf::actor_cast<caf::actor>(self), caught_up{std::move(why)});
  });
}

void entity::on_caught_up(const std::optional<rejection>& why_not) {
  auto d = std::exchange(obstacle_->slowed, nullptr);
  busy_ = false;
  if (why_not) record_handled(*d, true, name_of(why_not->kind));
  if (!why_not)
    decide_and_act(std::move(d), nullptr, true);
  else if (must_arrive(*d))
    report_failure(std::move(d), why_not->detail, false);
  else
    refuse(d, *why_not);
  handle_backlog();
  show_progress();
}

// True: an injected fault has the delivery now.
bool entity::struck(delivery_ptr& d) {
  const auto hit = shared_.faults.at_handler(declaration().index, who_.id, shared_.time.steady_ms());
  if (!hit) return false;
  shared_.mark_fault(command_name(d->payload), d->to, own_span_, hit->fault);
  switch (hit->kind) {
    case fault_kind::throws: {
      const auto error = "the injected fault " + std::to_string(hit->fault) + " threw";
      record_handled(*d, true, error);
      report_failure(std::move(d), error);
      break;
    }
    case fault_kind::crash:
      // Its supervisor hears of the end before the delivery comes back to it.
      ending_ = true;
      send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
      quit(caf::exit_reason::kill);
      d.reset();
      break;
    default:
      hold_back(std::move(d));
      obstacle_->hung_by = hit->kind == fault_kind::hang ? hit->fault : 0;
      send_after(this, obstacle_->hung_by != 0 ? look_whether_over_every : milliseconds(hit->delay_ms), go_on{});
  }
  return true;
}

std::optional<rejection> entity::precondition(const delivery& d) const {
  if (d.deadline_ms != 0 && shared_.time.steady_ms() >= d.deadline_ms)
    return rejection::timed_out("The '" + declaration().name + "' had no time left to handle the request.");
  if (d.kind != delivery_kind::request) return std::nullopt;
  if (!d.creates && !exists())
    return rejection::not_found("There is no " + declaration().resource->singular + " " + std::to_string(who_.id) + ".");
  if (d.expected_version && *d.expected_version != state_.version)
    return rejection{rejection_kind::stale,
                     "The " + declaration().resource->singular + " has changed: its version is \"" + std::to_string(state_.version) +
                         "\". Read it again, then decide.",
                     {}};
  if (const auto* f = changed_since(d.read_only, state_.fields.data()))
    return rejection::invalid(std::string(f->name), "Field '" + std::string(f->name) +
                                                        "' cannot be changed so, and what was sent is not its present value: leave " +
                                                        "it out, or read the " + declaration().resource->singular + " again.");
  return std::nullopt;
}

void entity::decide_and_act(delivery_ptr d, std::unique_ptr<chain> so_far, bool has_caught_up) {
  busy_ = false;
  if (!so_far) {
    if (auto why = precondition(*d)) {
      record_handled(*d, is_trouble(why->kind), name_of(why->kind));
      return refuse(d, std::move(*why));
    }
    if (d->kind == delivery_kind::undo && !d->payload) return answer_unchanged(d, {});  // there is only its hold to consume
  }
  try {
    const auto* handler = declaration().handler_of(d->payload.type());
    if (handler == nullptr) throw std::logic_error("nobody handles " + std::string(d->payload.type().name));
    reference_data::reading references(*shared_.references);
    const auto g = shared_.circumstances(who_.id, exists(), so_far ? so_far->replies : std::span<const value>(), references);
    auto decided = handler->decide(state_.fields.data(), d->payload.data(), g);
    if (!so_far && !has_caught_up && references.may_be_stale(!decided)) {
      await_reference_data(std::move(d));
    } else if (!decided) {
      record_handled(*d, false, name_of(decided.why().kind));
      refuse(d, std::move(decided.why()));
    } else if (!decided->asks.empty()) {
      send_asks(d, std::move(*decided), so_far ? std::move(so_far) : std::make_unique<chain>());
    } else {
      const bool taken = record(d, *decided, so_far ? std::move(so_far->held) : tickets{}, g.now);
      record_handled(*d, !taken, taken ? std::string_view() : name_of(rejection_kind::overloaded));
    }
  } catch (const std::exception& e) {
    record_handled(*d, true, "it threw");
    // A caller's chain is not tried again: its partners' steps undo themselves, and asking again might overtake that.
    if (so_far && !must_arrive(*d)) d->attempts = shared_.settings.poison_attempts;
    report_failure(std::move(d), e.what());
  }
}

void entity::report_failure(delivery_ptr d, const std::string& error, bool counts) {
  ending_ = true;
  send_to(supervisor_, handler_failed{who_.id, who_.incarnation, std::move(d), error, counts});
  quit(caf::sec::runtime_error);
}

// ---- spans

// What came back from a predecessor that failed has told of its wait already.
void entity::record_wait(const delivery& d) {
  if (d.attempts > 0 || d.returns > 0) return;
  auto own = d.trace;
  own.span_id = {};
  shared_.record_span({"wait", command_name(d.payload), declaration().index, who_.id, own, d.trace.span_id, d.sent_us, began_us_});
}

void entity::record_handled(const delivery& d, bool failed, std::string_view note) {
  shared_.record_span(
      {"handle", command_name(d.payload), declaration().index, who_.id, own_span_, d.trace.span_id, began_us_, 0, failed, note});
}

void entity::record_answered(const delivery& asker, const question& q, bool failed, std::string_view note) {
  auto own = asker.trace;
  own.span_id = q.span_id;
  shared_.record_span({"ask", q.what, q.context, q.id, own, own_span_.span_id, q.began_us, 0, failed, note});
}

}  // namespace crema::actors
