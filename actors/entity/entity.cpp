#include "actors/entity/entity.hpp"

#include <algorithm>
#include <bit>

#include "actors/messaging/ask_client.hpp"
#include "actors/runtime/actor_scheduler.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/messages/addressing.hpp"
#include "core/messages/forgotten.hpp"
#include "core/values/nested.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/sweep_cursor.hpp"
#include "storage/queries/queries.hpp"

namespace crema::actors {

namespace {

struct go_on {};      // entity → itself: a slowed delivery is due
struct load_more {};  // entity → itself: the next step of a refold
constexpr milliseconds hang_check_interval{100};
constexpr milliseconds look_for_verdict_every{3}, verdict_wait_max{500};

// A caller's chain is not retried. The partners' steps are undone automatically, and a retry could overtake those undos.
handler_failed::cause cause_of(const std::exception& e, const delivery& d, bool has_asked) {
  const bool is_fatal = dynamic_cast<const process::quarantined*>(&e) != nullptr || (has_asked && !d.is_durable());
  return is_fatal ? handler_failed::cause::fatal : handler_failed::cause::error;
}

const field_spec* owner_field(const owner_claim& claim, const value& state) {
  const auto& fields = state.type().fields;
  const auto f = std::ranges::find(fields, claim.field, &field_spec::id);
  return f == fields.end() ? nullptr : &*f;
}

}  // namespace

entity::entity(caf::actor_config& cfg, const entity_dependencies& shared, identity who, caf::actor supervisor)
    : base_actor(cfg), shared_(shared), who_(std::move(who)), supervisor_(std::move(supervisor)) {
  run_in_context(who_.guard.where.context);
}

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
      [this](load_more) { resume_loading(); }, [this](go_on) { resume_delayed(); },
      [this](const reference_data::sync_result& r) { on_synced(r); },
      [this](retire) {
        ending_ = true;
        quit();
      });
}

void entity::on_exit() {
  for (auto* const d : {chain_ ? chain_->cause.get() : nullptr, blocked_state_ ? blocked_state_->slowed.get() : nullptr})
    if (d != nullptr) shared_.spans.mark(mark_kind::crash, *d, "its actor was terminated");
  // An interrupted chain fails its caller. The partners' steps are undone automatically, and a retry could overtake those undos.
  if (const auto cause = chain_ ? chain_->cause.get() : nullptr) {
    const auto why =
        "The '" + declaration().name + "' that handled the request was restarted; the request's steps in other contexts are being undone.";
    if (!cause->is_durable()) shared_.dispatcher.refuse(*cause, rejection::failed(why));
    record_handled(*cause, true, "restarted");
  }
  chain_.reset();
  blocked_state_.reset();
  if (!ending_) send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
}

// The delivery and the chain stay on the lost thread's stack, where the step may still read the command and the replies.
void entity::on_abandoned(const std::string& report) {
  auto d = std::make_shared<delivery>(std::move(*current_));
  current_->payload = d->payload;
  current_->acknowledged = true;
  if (deciding_ != nullptr) deciding_->held.clear();
  chain_.reset();
  record_handled(*d, true, "the handler did not return");
  report_failure(std::move(d), report, handler_failed::cause::fatal);
}

void entity::receive(delivery_ptr d) {
  if (ending_) return;  // goes back to the supervisor
  ++taken_;
  if (busy_) return make_blocked_state().backlog.push_back(std::move(d));
  begin(std::move(d));
  handle_backlog();
}

void entity::handle_backlog() {
  while (!busy_ && !ending_ && backlog() > 0) {
    show_progress();
    auto next = std::move(blocked_state_->backlog.front());
    blocked_state_->backlog.pop_front();
    if (backlog() == 0) blocked_state_.reset();
    if (next->is_abandoned())
      shared_.dispatcher.refuse(*next, caller_has_gone());
    else
      begin(std::move(next));
  }
}

void entity::show_progress() {
  auto& gauge = *who_.gauge;
  if (ending_ || busy_) return;
  if (gauge.step_began_us.exchange(0, std::memory_order_relaxed) != 0 && !was_late_ && gauge.is_timed.load(std::memory_order_relaxed))
    gauge.last_step_us.store(shared_.time.steady_us() - began_us_, std::memory_order_relaxed);
  gauge.finished.store(taken_ - backlog(), std::memory_order_release);
}

// Returns false while an outdated state is being folded again. Each call takes one step of that.
bool entity::load() {
  auto outdated = blocked_state_ ? std::move(blocked_state_->outdated) : nullptr;
  if (!outdated && shared_.contexts[declaration().index].recorded.may_contain(who_.id)) {
    const auto now = shared_.store.read();
    auto key = storage::row_key(declaration().resource->id, who_.id);
    auto row = now->get(storage::table::state, key);
    const bool is_archived = !row && declaration().archived;
    if (is_archived) row = now->get(storage::table::state, key = storage::row_key(storage::archive_of(declaration().id), who_.id));
    if (row && storage::is_outdated(declaration(), *row)) {
      outdated = std::make_unique<storage::refold>(declaration(), shared_.types);
      outdated->add(key, *row);
    } else if (row) {
      set_state(*row, is_archived);
    }
  }
  if (outdated) return continue_refold(std::move(outdated));
  if (!state_.fields) state_.fields = value::defaults_of(*declaration().state);
  return true;
}

// The replacement precedes this aggregate's next record in the log, so the index changes of that record start from the new state.
bool entity::continue_refold(std::unique_ptr<storage::refold> outdated) {
  if (!outdated->advance(shared_.store, shared_.settings.build_step_size)) {
    make_blocked_state().outdated = std::move(outdated);
    return false;
  }
  const auto& folded_again = outdated->aggregates().front();
  append_request request{.guard = who_.guard, .deferrable = true};
  request.derived.replacements.push_back(outdated->replacement_of(folded_again));
  shared_.journal.append(std::move(request));
  set_state(outdated->row_of(folded_again), outdated->is_archived(folded_again));
  return true;
}

void entity::set_state(std::string_view row, bool is_archived) {
  const auto header = storage::decode_row_header(row);
  state_ = {
      storage::decode_row(*declaration().state, who_.id, row).row, header.version, header.sequence, header.created, is_archived, true};
}

void entity::begin(delivery_ptr d) {
  assert_that(!busy_ && !chain_, "an aggregate handles one delivery at a time");
  assert_that(d->to.id == who_.id && d->epoch == who_.guard.epoch, "a delivery reaches its own aggregate, through its partition");
  if (shared_.dispatcher.is_closing()) {  // its step could not be recorded, and may be slow
    ending_ = true;
    return quit();
  }
  if (d->is_named_timer()) switch (shared_.dispatcher.timer_names().classify(d->ref())) {
      case named_timers::verdict::handle: break;
      case named_timers::verdict::wait: return shared_.dispatcher.park(std::move(d));
      case named_timers::verdict::drop: return shared_.dispatcher.acknowledge(*d);
    }
  own_span_ = d->trace;
  own_span_.span_id = new_span_id(random_);
  began_us_ = shared_.time.steady_us();
  who_.gauge->step_began_us.store(began_us_, std::memory_order_relaxed);
  was_late_ = d->deadline_ms != 0 && began_us_ / 1000 >= d->deadline_ms;
  if (!was_late_) d->start_own_time(began_us_);
  current_ = d.get();
  deciding_ = nullptr;
  d->causes.clear();  // of an earlier attempt
  step_ = {command_name(d->payload), declaration().name, who_.id, d->identity()};
  record_wait(*d);
  load_and_decide(std::move(d));
}

void entity::resume_loading() {
  busy_ = false;
  load_and_decide(std::exchange(blocked_state_->slowed, nullptr));
  handle_backlog();
  show_progress();
}

void entity::load_and_decide(delivery_ptr d) {
  if (!state_.fields) {
    try {
      if (!load()) {
        stash_delivery(std::move(d));
        return send_after(this, milliseconds(1), load_more{});  // a plain message would keep this thread from other actors
      }
    } catch (const std::exception& e) {
      record_handled(*d, true, "its state cannot be read");
      return report_failure(std::move(d), std::string("its state cannot be read: ") + e.what());
    }
  }
  if (was_late_) return decide_and_act(std::move(d), nullptr);
  if (shared_.faults.watching() && intercept_by_fault(d)) return;
  const auto& s = shared_.contexts[declaration().index].settings;
  if (d->is_durable() || s.slow_max.count() <= 0) return decide_and_act(std::move(d), nullptr);
  stash_delivery(std::move(d));
  send_after(this, milliseconds(shared_.random.between(s.slow_min.count(), s.slow_max.count())), go_on{});
}

void entity::stash_delivery(delivery_ptr d) {
  assert_that(!blocked_state_ || !blocked_state_->slowed, "an aggregate delays one delivery at a time");
  busy_ = true;
  make_blocked_state().slowed = std::move(d);
}

void entity::resume_delayed() {
  auto& h = make_blocked_state();
  if (h.hung_by != 0 && shared_.faults.lasts(h.hung_by, shared_.time.steady_ms())) return send_after(this, hang_check_interval, go_on{});
  h.hung_by = 0;
  if (h.slowed) decide_and_act(std::exchange(h.slowed, nullptr), nullptr);
  handle_backlog();
  show_progress();
}

void entity::await_sync(reference_data::sync_goal goal, delivery_ptr d, std::unique_ptr<chain> so_far) {
  busy_ = true;
  chain_ = std::move(so_far);
  (chain_ ? chain_->cause : make_blocked_state().slowed) = std::move(d);
  shared_.references->sync(goal, [self = caf::actor_cast<caf::actor_addr>(this)](const reference_data::sync_result& r) {
    send_to(caf::actor_cast<caf::actor>(self), r);
  });
}

void entity::on_synced(const reference_data::sync_result& synced) {
  auto d = std::exchange(chain_ ? chain_->cause : blocked_state_->slowed, nullptr);
  decide_and_act(std::move(d), std::move(chain_), &synced);
  handle_backlog();
  show_progress();
}

// Returns true if an injected fault took over the delivery.
bool entity::intercept_by_fault(delivery_ptr& d) {
  const auto hit = shared_.faults.at_handler(declaration().index, who_.id, shared_.time.steady_ms());
  if (!hit) return false;
  shared_.spans.mark(hit->kind == fault_kind::crash ? mark_kind::crash : mark_kind::fault, *d, note_of(*hit));
  // Virtual time has no thread to hold and no process to crash, so there these faults are imitated.
  if (is_real_bug(hit->kind) && actor_scheduler::pool_of(home_system()) != nullptr) return misbehave_in_step(*hit, d);
  switch (hit->kind) {
    case fault_kind::throws: {
      const auto error = "the injected fault " + std::to_string(hit->fault) + " threw";
      record_handled(*d, true, error);
      report_failure(std::move(d), error);
      break;
    }
    case fault_kind::segfault:
    case fault_kind::crash:
      // The supervisor must learn of the termination before the delivery returns to it.
      ending_ = true;
      send_to(supervisor_, entity_ended{who_.id, who_.incarnation});
      quit(caf::exit_reason::kill);
      d.reset();
      break;
    default:
      stash_delivery(std::move(d));
      blocked_state_->hung_by = hit->kind == fault_kind::hang || hit->kind == fault_kind::loop ? hit->fault : 0;
      send_after(this, blocked_state_->hung_by != 0 ? hang_check_interval : milliseconds(hit->delay_ms), go_on{});
  }
  return true;
}

// Returns true if the delivery is quarantined.
bool entity::misbehave_in_step(const fired_fault& f, delivery_ptr& d) try {
  run_step([&f, now_ms = shared_.time.steady_ms()] { misbehave(f, now_ms); });
  return false;
} catch (const process::quarantined& e) {
  report_failure(std::move(d), e.what(), handler_failed::cause::fatal);
  return true;
}

std::optional<rejection> entity::precondition(const delivery& d) const {
  if (d.deadline_ms != 0 && shared_.time.steady_ms() >= d.deadline_ms)
    return rejection::timed_out("The deadline passed before '" + declaration().name + "' could handle the request.");
  if (who_.id == 0 && d.is<delivery::request>() && !d.as<delivery::request>().creates)
    return rejection::no_such(declaration().resource->singular);
  if (who_.id == 0 && declaration().key_of)
    return rejection::invalid({}, "The command '" + std::string(command_name(d.payload)) + "' has no key to find its " +
                                      declaration().resource->singular + " by: the key is empty, or keyed_by does not list the command.");
  if (!d.is<delivery::request>()) return std::nullopt;
  const auto& request = d.as<delivery::request>();
  // This comes before the checks that would reveal the state. Every claim must hold, because each has given the command a role. A create
  // continues an archived state, so that stays its owner's until the owner field is cleared.
  const auto holds = [&](const owner_claim& claim) {
    const auto* const f = state_.archived ? owner_field(claim, state_.fields) : nullptr;
    return (f != nullptr && f->get(state_.fields.data()) == f->stored_default) || claim.matches(state_.fields, shared_.system.formats);
  };
  const bool is_foreign = state_.version > 0 && !std::ranges::all_of(request.owners, holds);
  if (request.creates && is_foreign)
    return rejection{rejection_kind::forbidden, "This " + declaration().resource->singular + " already exists, and is not yours.", {}};
  if (request.creates && state_.version > 0 && !declaration().key_of)
    return rejection::overloaded("A message has reached the new number " + std::to_string(who_.id) + " first; try again.");
  if (!request.creates && (!exists() || is_foreign)) return not_found();
  if (request.expected_version && *request.expected_version != state_.version)
    return rejection{rejection_kind::stale,
                     "The " + declaration().resource->singular + " has changed: its version is \"" + std::to_string(state_.version) +
                         "\". Read it again, then decide.",
                     {}};
  if (const auto* f = changed_since(request.read_only, state_.fields.data()))
    return rejection::invalid(std::string(f->name), "Field '" + std::string(f->name) +
                                                        "' cannot be changed by this request, and differs from its current value: leave " +
                                                        "it out, or read the " + declaration().resource->singular + " again.");
  return std::nullopt;
}

rejection entity::not_found() const {
  return rejection::not_found("There is no " + declaration().resource->singular + " " + std::to_string(who_.id) + ".");
}

// Why a decision that its rule has accepted must not be carried out.
std::optional<rejection> entity::objection(const delivery& d, const outcome& o) const {
  const auto& own = declaration();
  if (!d.is<delivery::request>()) {  // a later create would get this number
    const bool is_unallocated = state_.version == 0 && who_.id > shared_.contexts[own.index].last_id && own.allocates_numbers();
    return is_unallocated && (!o.events.empty() || !o.asks.empty() || o.has_effects()) ? std::optional(not_found()) : std::nullopt;
  }
  if (d.as<delivery::request>().creates) return std::nullopt;
  if (std::ranges::count(own.keyed_commands, &d.payload.type()) > 0 && run_step([&] { return own.key_of(d.payload); }) != who_.key)
    return rejection::invalid({}, "The command has the key of another " + own.resource->singular + "; send it to that one.");
  if (const auto* const action = run_step([&] { return own.impossible_action(d.payload.type(), state_.fields.data()); }))
    return rejection::conflict("In its current state, " + own.resource->singular + " " + std::to_string(who_.id) + " does not offer '" +
                               action->action + "'. Its _links name the actions that it offers.");
  return std::nullopt;
}

void entity::decide_and_act(delivery_ptr d, std::unique_ptr<chain> so_far, const reference_data::sync_result* synced) {
  busy_ = false;
  deciding_ = so_far.get();
  const bool has_asked = so_far != nullptr;
  if (!has_asked) {
    if (auto why = precondition(*d)) {
      record_handled(*d, is_operational_error(why->kind), name_of(why->kind));
      return refuse(d, std::move(*why));
    }
    // There is only a hold to consume, or a crash has kept the erasure from giving the aggregate this key.
    if ((d->is<delivery::undo>() && !d->payload) || (state_.version == 0 && d->payload.as<announce_erasure>() != nullptr)) {
      answer_unchanged(d, {});
      return;
    }
  }
  try {
    const auto* handler = declaration().handler_of(d->payload.type());
    if (handler == nullptr) throw std::logic_error("no context handles " + std::string(d->payload.type().name));
    reference_data::reading references(*shared_.references, synced);
    const auto g = decision_inputs(*d, who_.id, exists(), so_far ? so_far->replies : std::span<const value>(), references);
    auto decided = run_step([&] { return handler->decide(state_.fields.data(), d->payload.data(), g); });
    if (auto why = decided && !so_far ? objection(*d, *decided) : std::nullopt) decided = std::move(*why);
    if (const auto goal = references.needs()) {
      await_sync(*goal, d, std::move(so_far));
    } else if (const auto& failure = references.failure()) {
      record_handled(*d, true, name_of(failure->kind));
      d->is_durable() ? report_failure(std::move(d), failure->detail, handler_failed::cause::partner_unavailable) : refuse(d, *failure);
    } else if (!decided) {
      record_handled(*d, false, name_of(decided.why().kind));
      refuse(d, std::move(decided.why()));
    } else if (!decided->asks.empty()) {
      send_asks(d, std::move(*decided), so_far ? std::move(so_far) : std::make_unique<chain>());
    } else if (auto next = folded(*decided); auto why = postcondition(*d, *decided, next)) {
      if (d->is_durable()) throw std::length_error(why->detail);  // it has no caller to refuse, so it becomes a dead letter
      record_handled(*d, false, name_of(why->kind));
      refuse(d, std::move(*why));
    } else {
      static const tickets no_tickets;
      const bool taken = record(d, *decided, std::move(next), so_far ? so_far->held : no_tickets, g.now);
      so_far.reset();
      record_handled(*d, !taken, taken ? std::string_view() : name_of(rejection_kind::overloaded));
    }
  } catch (const std::exception& e) {
    record_handled(*d, true, "the handler threw an exception");
    const auto cause = cause_of(e, *d, has_asked);
    report_failure(std::move(d), e.what(), cause);
  }
}

given entity::decision_inputs(const delivery& d, std::uint64_t id, bool is_there, std::span<const value> replies, lookups& look_up) const {
  const auto now = shared_.records.now();
  const auto& s = shared_.settings;
  return {now, s.local_time(now), id, is_there, &s.system, replies, &look_up, d.principal};
}

void entity::report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is) {
  shared_.spans.mark(mark_kind::crash, *d,
                     is == handler_failed::cause::partner_unavailable ? "a partner was unavailable" : "its handler failed");
  ending_ = true;
  send_to(supervisor_, handler_failed{who_.id, who_.incarnation, std::move(d), error, is});
  quit(caf::sec::runtime_error);
}

void entity::send_asks(delivery_ptr d, outcome&& o, std::unique_ptr<chain> under_way) {
  auto& c = *under_way;
  const auto now_us = shared_.time.steady_us();
  const bool continues_work = !d->is<delivery::request>() || !c.replies.empty();
  c.replies.resize(c.replies.size() + o.asks.size());
  c.questions.clear();
  c.questions.reserve(o.asks.size());
  c.open = o.asks.size();
  auto path = process::mix(d->is<delivery::ask>() ? d->as<delivery::ask>().path : step_.identity, c.replies.size() - o.asks.size());
  for (auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = shared_.system.receiver_of(request.command.type());
    if (receiver == nullptr) throw std::logic_error("no context handles " + std::string(command));
    const auto& own = declaration();
    if (!own.may_ask(request.command.type()))
      throw std::logic_error("the declaration of '" + own.name + "' does not say that it asks for this: .asks<" + std::string(command) +
                             ">()");
    if (request.to && receiver->key_of)
      throw std::logic_error("'" + receiver->name + "' is found by a key, not by a number: ask for " + std::string(command) +
                             " without .at()");
    auto key = key_of(*receiver, request.command);
    const auto number = ++asks_;
    auto a = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{this, number, std::bit_cast<std::uint64_t>(own_span_.span_id),
                                                                          std::move(request.undo), continues_work, step_.identity, ++path});
    a->to = {receiver->index, request.to.value_or(who_.id), std::move(key)};
    if (receiver->key_of) a->to.id = 0;
    a->from = self();
    a->payload = std::move(request.command);
    a->causation = d->causation;
    a->correlation = d->correlation;
    a->principal = d->principal;
    a->trace = own_span_;
    a->trace.span_id = new_span_id(random_);
    a->compensating = d->compensating;
    a->deadline_ms = now_us / 1000 + shared_.settings.ask_time_limit.count();
    if (d->deadline_ms != 0) a->deadline_ms = std::min(a->deadline_ms, d->deadline_ms);
    if (!continues_work) a->client = d->client;
    c.questions.push_back({number, a->trace.span_id, command, receiver->index, a->to.id, now_us});
    send_ask(std::move(a),
             shared_.settings.place.shards > 1 && (request.to || receiver->key_of || shared_.locations.is_foreign(*receiver)));
  }
  d->stop_own_time();
  c.if_rejected = std::move(o.if_rejected);
  c.cause = std::move(d);
  chain_ = std::move(under_way);
  busy_ = true;
}

std::string entity::key_of(const context_declaration& receiver, const value& command) const {
  if (!receiver.key_of) return {};
  return run_step([&, is_sharded = shared_.settings.place.shards > 1] {
    return is_sharded ? address_key(receiver, command) : receiver.key_of(command);
  });
}

// A partner with the asker's own number lives in its shard, unless it belongs to another microservice.
inline void entity::send_ask(delivery_ptr ask, bool may_be_elsewhere) {
  if (may_be_elsewhere)
    if (const auto shard = shared_.locations.shard_of(ask->to, ask->payload); shard != shared_.settings.place.shard)
      return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(ask), shard));
  if (const auto bulkhead = shared_.directory.bulkhead(ask->to.context).get()) return send_to(bulkhead, std::move(ask));
  shared_.dispatcher.deliver(std::move(ask));
}

void entity::on_reply(ask_reply& r) {
  if (!chain_) return;  // a late success: its ticket undoes it
  const auto at = std::find_if(chain_->questions.begin(), chain_->questions.end(), [&](const question& q) { return q.ask == r.ask; });
  if (at == chain_->questions.end()) return;
  record_answered(*chain_->cause, *at, r);
  at->ask = 0;
  chain_->cause->depends_on = std::max(chain_->cause->depends_on, r.depends_on);
  for (const auto& cause : r.causes) chain_->cause->causes.push_back(cause);
  if (!chain_->refused) chain_->refused = std::move(r.refused);
  *(chain_->replies.end() - (chain_->questions.end() - at)) = std::move(r.answer);
  if (r.ticket) chain_->held.push_back(std::move(r.ticket));
  // Wait for all asks even after a rejection. A retry could otherwise overtake an open ask, and see its step before the undo.
  if (--chain_->open > 0) return;
  auto complete = std::move(chain_);
  if (complete->refused) {
    busy_ = false;
    fail_chain(*complete, *complete->refused);
  } else {
    auto cause = std::move(complete->cause);
    if (cause->is<delivery::ask>()) cause->start_own_time(shared_.time.steady_us());
    decide_and_act(std::move(cause), std::move(complete));
  }
  handle_backlog();
}

void entity::fail_chain(chain& c, const rejection& why) {
  assert_that(c.open == 0, "a chain fails only after all of its asks have ended");
  c.held.clear();  // undoes the successful steps
  deciding_ = nullptr;
  record_handled(*c.cause, is_operational_error(why.kind), name_of(why.kind));
  // A partner's failure does not consume a durable message. It is redelivered, and eventually dead-lettered. A stopped or overloaded
  // partner does not count as a failed attempt.
  const bool out_of_reach = why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded;
  if (c.cause->is_durable() && is_operational_error(why.kind))
    return report_failure(std::move(c.cause), why.detail,
                          out_of_reach ? handler_failed::cause::partner_unavailable : handler_failed::cause::error);
  if (c.if_rejected.empty()) return refuse(c.cause, why);
  try {
    record_rejected_chain(c.cause, std::move(c.if_rejected), why);
  } catch (const std::exception& e) {
    const auto cause = cause_of(e, *c.cause, true);
    report_failure(std::move(c.cause), e.what(), cause);
  }
}

std::shared_ptr<storage::journal_record> entity::make_record(const delivery& d, timestamp at) const {
  auto record = std::make_shared<storage::journal_record>();
  auto& r = *record;
  r.partition = who_.guard.where.partition;
  r.at = at;
  r.subject = self();
  r.version = state_.version;
  r.causation = d.causation;
  if (!d.causes.empty()) r.causes = d.causes;
  r.correlation = d.correlation;
  r.principal = d.principal;
  r.trace = own_span_;
  r.compensating = d.compensating;
  if (d.is_durable()) r.consumed.push_back(d.ref());
  if (d.is_replay()) r.dead_letters_removed.push_back(d.as<delivery::request>().replays);
  return record;
}

// Adds the messages of the events' policies and notifications, and the decision's timers and calls.
void entity::add_messages(std::vector<storage::stored_message>& all, const delivery& d, const outcome& o, timestamp at) const {
  const auto add = [&](storage::address to, storage::lane where, value payload) -> storage::stored_message& {
    auto& m = all.emplace_back();
    m.ref.where = where;
    m.to = std::move(to);
    m.from = self();
    m.correlation = d.correlation;
    m.principal = d.principal;
    m.trace = own_span_;
    m.compensating = d.compensating;
    m.payload = std::move(payload);
    return m;
  };
  const auto add_call = [&](const call_request& c) {
    const auto& service = shared_.system.service_for(c);
    auto& m = add({service.index, who_.id, {}}, {service.index, storage::call_partition}, c.call);
    m.compensating = false;  // an undo is complete once its call is recorded
    m.call = stored_call_of(*service.service, c.call, at);
  };
  const event_meta meta{who_.id, 0, at, d.principal};
  for (const auto& event : o.events) {
    for (const auto& p : shared_.system.policies) {
      if (p.event != &event.type()) continue;
      const auto& receiver = shared_.system.contexts[p.receiver];
      for (auto& [command, number] : run_step([&] { return p.commands_for(event.data(), meta); })) {
        storage::address to{p.receiver, who_.id, {}};
        if (receiver.key_of) to = {p.receiver, 0, key_of(receiver, command)};
        if (number) to.id = *number;
        if (receiver.creates_child(command.type())) to.id = allocate_child(receiver, command);
        auto where = shared_.locations.lane_of(to);
        // A receiver with the sender's own number lives in the same shard, unless it is foreign.
        if (const auto in = shared_.settings.place; in.shards > 1 && (number || receiver.key_of || shared_.locations.is_foreign(receiver)))
          if (const auto shard = shared_.locations.shard_of(to, command); shard != in.shard)
            where = storage::lane_to_shard(to.context, shard);
        add(std::move(to), where, std::move(command));
      }
    }
    for (const auto& s : shared_.system.sweeps) {
      const auto command = s.event == &event.type() ? run_step([&] { return s.make(event.data(), meta); }) : value();
      const auto receivers = shared_.locations.shards_of(shared_.system.contexts[s.receiver]);
      for (auto shard = receivers.first; command && shard < receivers.end(); ++shard) {
        const bool is_here = shard == shared_.settings.place.shard;
        auto& m = add({s.receiver, 0, {}},
                      is_here ? storage::lane{s.receiver, storage::sweep_partition} : storage::lane_to_shard(s.receiver, shard), command);
        m.compensating = false;
        m.sweep_cursor = std::make_shared<const std::string>(run_step([&] { return storage::first_cursor(s, command); }));
      }
    }
    if (d.compensating) continue;  // no notifications for compensating steps
    for (const auto& n : shared_.system.notifications) {
      auto text = n.event == &event.type() ? run_step([&] { return n.make(event.data(), meta); }) : std::nullopt;
      if (!text) continue;
      if (const auto& service = shared_.settings.notification_service; !service.empty() && !text->to.empty()) {
        add_call({value::of(std::move(*text)), service});
        continue;
      }
      auto& m = add({n.context, who_.id, {}}, {n.context, storage::call_partition}, value::of(std::move(*text)));
      if (const auto& notifier = shared_.system.contexts[n.context]; shared_.locations.is_foreign(notifier)) {
        m.ref.where = storage::lane_to_shard(n.context, notifier.microservice.beside(shared_.settings.place));
        m.first_history = std::stoull(shared_.history, nullptr, 16);  // its id stays the one that it has here
      }
    }
  }
  for (const auto& c : o.calls) add_call(c);
  for (const auto& t : o.timers) {
    if (!t.command && t.name.empty()) throw std::logic_error("cancelling_timer() needs a name");
    auto& m = add(self(), who_.guard.where, t.command);
    if (t.command) m.due_ms = std::max<std::int64_t>(1, t.at ? t.at->ms : shared_.time.wall().ms + t.after.count());
    m.is_due_at_instant = t.at.has_value();
    m.timer_name = t.name;
    m.compensating = d.compensating && t.name.empty();  // an undo does not wait for a named timer, which may be cancelled
  }
}

// The number becomes durable with the message that carries it, so a redelivery reaches the same child.
std::uint64_t entity::allocate_child(const context_declaration& child, const value& command) const {
  if (run_step([&] { return child.placement_hash(command); }) != who_.id)
    throw std::logic_error("'" + std::string(command.type().name) + "' must have its parent's number in '" +
                           std::string(child.state->fields[child.parent->field].name) + "'; use number_as<…> in the policy");
  return shared_.contexts[child.index].allocate_id(child, shared_.settings.place);
}

std::shared_ptr<const storage::stored_call> entity::stored_call_of(const service_declaration& service, const value& call,
                                                                   timestamp at) const {
  auto stored = std::make_shared<storage::stored_call>(storage::stored_call{shared_.settings.random_token(), at, {}});
  const call_context context{stored->key, at, at, &shared_.settings.system};
  stored->request = run_step([&] { return service.call_of(call.type())->make_request(call.data(), context); });
  if (!stored->request.target.starts_with('/'))
    throw std::logic_error("the target of the call '" + std::string(call.type().name) + "' must begin with /");
  return stored;
}

// Captures the delivery, so that it is redelivered to a successor if the append is refused.
void entity::release_answer(append_request& request, const delivery_ptr& d) {
  if (!d->is<delivery::request>()) return;
  request.on_durable.push_back([this_node = &shared_, d, handling = own_span_, appended_us = shared_.time.steady_us(),
                                resource = stored_row{who_.id, state_.version, state_.fields}] {
    auto own = handling;
    own.span_id = {};
    this_node->spans.record({"commit", command_name(d->payload), d->to.context, d->to.id, own, handling.span_id, appended_us});
    this_node->dispatcher.acknowledge(*d);
    if (const auto& on_answer = d->as<delivery::request>().on_answer) on_answer({std::nullopt, resource, false});
  });
}

// Whether the record sends a message to an aggregate with the same number that can be pending. That aggregate's record is then urgent, and
// both share a commit.
bool entity::wakes_pending_aggregate(const storage::journal_record& r) const {
  return std::ranges::any_of(r.messages, [&](const auto& m) {
    return m.to.id == who_.id && m.to.context != declaration().index && shared_.system.contexts[m.to.context].is_pending;
  });
}

// Appends the record and updates the counters. Returns null if the append was refused; this actor then terminates.
std::shared_ptr<const storage::journal_record> entity::append(append_request&& request, delivery& d, bool was_pending) {
  request.guard = who_.guard;
  // An ask's step waits for its asker's record. A client may be waiting for a call's result, or for a pending aggregate.
  const bool may_be_awaited = d.is_external_fact() || was_pending;
  request.deferrable = !d.is<delivery::request>() && (!may_be_awaited || wakes_pending_aggregate(*request.record));
  const bool consumes = request.record && !request.record->consumed.empty();
  if (d.is<delivery::undo>()) std::ranges::copy(d.as<delivery::undo>().discards, std::back_inserter(request.record->messages));
  shared_.contexts[declaration().index].recorded.add(who_.id);  // first: its next activation looks for its row
  const bool has_names = request.record && (d.is_named_timer() || d.is<delivery::undo>() || named_timers::affected_by(*request.record));
  auto written = has_names ? shared_.dispatcher.timer_names().append(std::move(request)) : shared_.journal.append(std::move(request));
  if (!written) {
    ending_ = true;
    quit();
    return nullptr;
  }
  if (d.is<delivery::request>()) d.as<delivery::request>().progress = completion::unknown;
  who_.gauge->last_appended.store(std::max(last_appended(), written->sequence), std::memory_order_relaxed);
  if (d.is<delivery::undo>()) shared_.holds.leave(self(), d.ref());
  if (d.compensating && consumes) shared_.dispatcher.compensated(d.ref());
  return written;
}

value entity::folded(const outcome& o) const {
  if (o.events.empty()) return state_.fields;
  auto next = declaration().state->copy(state_.fields.data());
  run_step([&, &own = declaration()] { storage::fold(own, next.get(), o.events); });
  return {*declaration().state, std::move(next)};
}

bool entity::satisfies(const std::function<bool(const void* state)>& predicate, const value& state) const {
  return predicate && run_step([&] { return predicate(state.data()); });
}

std::optional<rejection> entity::postcondition(const delivery& d, const outcome& o, const value& next) const {
  if (d.compensating) return std::nullopt;                                                  // an undo must never fail
  if (o.events.empty()) return state_.archived ? check_next_owner(d, next) : std::nullopt;  // the response would show the archived state
  if (auto why = check_next_owner(d, next)) return why;
  return declaration().state->is_flat ? std::nullopt : exceeds_bounds(state_.fields, next);
}

// The sender must still be an owner after the command, unless the command removes the aggregate.
std::optional<rejection> entity::check_next_owner(const delivery& d, const value& next) const {
  if (!d.is<delivery::request>()) return std::nullopt;
  const auto& owners = d.as<delivery::request>().owners;
  const auto matches = [&](const owner_claim& claim) { return claim.matches(next, shared_.system.formats); };
  if (owners.empty() || std::ranges::any_of(owners, matches)) return std::nullopt;
  if (exists() && satisfies(declaration().archived, next)) return std::nullopt;
  rejection why{rejection_kind::forbidden, "After this request, the " + declaration().resource->singular + " would not be yours.", {}};
  if (const auto* const f = owner_field(owners.front(), next); f != nullptr && !f->hidden) {
    why.field = f->name;
    why.detail += " Field '" + why.field + "' must have your own value.";
  }
  return why;
}

// Backpressure applies only to requests and asks. Durable messages are always accepted.
std::optional<rejection> entity::no_capacity(const delivery& d, const std::vector<storage::stored_message>& messages) const {
  if (d.acknowledged || d.is_durable() || d.compensating) return std::nullopt;
  for (const auto& m : messages) {
    if (m.due_ms > 0 && std::cmp_greater_equal(shared_.contexts[m.to.context].timers.load(), shared_.settings.timers_max))
      return rejection::overloaded("'" + shared_.system.contexts[m.to.context].name + "' has too many timers (runtime.timersMax).");
    if (const auto* full = m.payload ? shared_.dispatcher.without_capacity(m) : nullptr)
      return rejection::overloaded("Too many messages wait for '" + full->name + "' (runtime.outboxMax).");
    if (auto why = m.call ? shared_.dispatcher.rejection_of_call(m) : std::nullopt) return why;
  }
  return std::nullopt;
}

bool entity::record(const delivery_ptr& d, outcome& o, value next, const tickets& held, timestamp at) {
  if (o.events.empty()) return answer_unchanged(d, o);
  append_request request{.record = make_record(*d, at)};
  auto& r = *request.record;
  r.previous = state_.last_sequence;
  r.version = state_.version + o.events.size();
  for (const auto& t : held)
    if (!t->messages().empty()) r.messages.reserve(t->messages().size() + 1);
  add_messages(r.messages, *d, o, r.at);
  r.events = std::move(o.events);
  for (const auto& t : held) t->add_to(r);
  if (auto why = no_capacity(*d, r.messages)) {
    refuse(d, std::move(*why));
    return false;
  }
  if (d->is<delivery::ask>()) {
    // This step and its messages are held until the asker records its own step.
    const auto& ask = d->as<delivery::ask>();
    r.held = storage::hold{self(), d->correlation, own_span_, ask.undo_command, std::move(r.messages), d->principal, ask.remote};
    r.messages.clear();
  }
  r.idempotency = d->idempotency();
  if (state_.version == 0 && shared_.keeps_creation_times) state_.created = r.at;
  const bool is_archived = satisfies(declaration().archived, next);
  storage::derive_rows(request.derived, current_aggregate(), next, r.version);

  const bool was_pending = d->is_durable() && satisfies(declaration().is_pending, state_.fields);
  state_.fields = std::move(next);
  state_.version = r.version;
  if (declaration().is_reference_data) request.on_durable.push_back([all = shared_.references] { all->note_change(); });
  release_answer(request, d);
  const auto written = append(std::move(request), *d, was_pending);
  if (!written) return true;
  state_.archived = is_archived;
  state_.last_sequence = written->sequence;
  for (const auto& t : held) t->confirm();
  conclude(*d, written, o.answer ? o.answer : written->events.front());
  return true;
}

// Runs immediately after an append. A request is answered later, by release_answer.
void entity::conclude(delivery& d, const std::shared_ptr<const storage::journal_record>& written, const value& answer) {
  if (d.is<delivery::ask>()) {
    shared_.holds.enter(written->subject, written->hold_ref(), d.from, d.as<delivery::ask>().chain, written->held->asker != nullptr);
    d.causes.clear();  // its record has them
    depend_on_own_records(d);
    shared_.dispatcher.reply(d, answer, std::make_shared<hold_ticket>(shared_.dispatcher, written));
  } else if (!d.is<delivery::request>()) {
    shared_.dispatcher.acknowledge(d);
  }
  shared_.dispatcher.dispatch_all(*written);
}

// Records the `if_rejected` events of a failed chain. The caller still gets the rejection.
void entity::record_rejected_chain(const delivery_ptr& d, std::vector<value> events, rejection why) {
  outcome o;
  o.events = std::move(events);
  auto next = folded(o);
  if (exists() && check_next_owner(*d, next)) return refuse(d, std::move(why));
  if (d->is_durable()) {
    record(d, o, std::move(next), {}, shared_.records.now());
    return;
  }
  auto history = std::make_shared<delivery>(shared_.dispatcher, delivery::request{});  // a placeholder; the real caller gets the rejection
  history->acknowledged = true;
  history->to = d->to;
  copy_origin(*history, *d);
  record(history, o, std::move(next), {}, shared_.records.now());
  refuse(d, std::move(why));
}

// Succeeds without events: a duplicate command, or one that only sets timers or makes calls. A message is still consumed, and an
// idempotency key is stored with the response.
bool entity::answer_unchanged(const delivery_ptr& d, const outcome& o) {
  const bool is_asked = d->is<delivery::ask>();
  const auto pending =
      d->is_durable() ? pending_holds::askers::none : shared_.holds.askers_of(self(), is_asked ? d->as<delivery::ask>().chain : 0);
  if (pending != pending_holds::askers::none) {
    if (waits_for_verdict(d, pending)) return true;
    refuse(d, rejection::overloaded("The last step of " + declaration().name + " " + std::to_string(who_.id) +
                                    " may still be undone; try again."));
    return false;
  }
  if (is_asked && !o.has_effects()) {
    depend_on_own_records(*d);
    if (const auto in = shared_.settings.place; in.shards > 1 && state_.last_sequence != 0)
      d->causes.push_back({in.shard, state_.last_sequence});
    shared_.dispatcher.reply(*d, o.answer);
    return true;
  }
  append_request request;
  const bool keep_answer = d->idempotency() && exists();
  if (!d->is<delivery::request>() || keep_answer || d->is_replay() || o.has_effects()) {
    request.record = make_record(*d, shared_.records.now());
    auto& r = *request.record;
    add_messages(r.messages, *d, o, r.at);
    if (auto why = no_capacity(*d, r.messages)) {
      refuse(d, std::move(*why));
      return false;
    }
    // Timers and calls wait for the asker's record. The state has not changed, so there is nothing to undo.
    if (is_asked)
      r.held =
          storage::hold{self(), d->correlation, own_span_, {}, std::exchange(r.messages, {}), d->principal, d->as<delivery::ask>().remote};
  }
  if (keep_answer) {
    request.record->idempotency = d->idempotency();
    request.record->previous = state_.last_sequence;
    storage::derive_same_row(request.derived, current_aggregate());
  }
  release_answer(request, d);
  const auto written = append(std::move(request), *d);
  if (!written) return true;
  if (keep_answer) state_.last_sequence = written->sequence;
  conclude(*d, written, o.answer);
  return true;
}

// A verdict from another shard arrives after the asker's client has its response. That client's next request must not be refused for it, so
// the delivery is decided again shortly. Meanwhile the aggregate handles others.
bool entity::waits_for_verdict(const delivery_ptr& d, pending_holds::askers pending) {
  const auto again_ms = shared_.time.steady_ms() + look_for_verdict_every.count();
  if (pending != pending_holds::askers::only_remote || deciding_ != nullptr || again_ms >= d->sent_us / 1000 + verdict_wait_max.count() ||
      (d->deadline_ms != 0 && again_ms + look_for_verdict_every.count() >= d->deadline_ms))
    return false;
  d->stop_own_time();
  send_after(supervisor_, look_for_verdict_every, d);
  return true;
}

// A durable message has no caller that could learn of its rejection, so it is kept for an operator.
void entity::store_dead_letter(delivery& d, const rejection& why) {
  assert_that(d.is_durable(), "a rejection is stored only if no caller can receive it");
  const auto r = make_record(d, shared_.records.now());
  r->dead_lettered = dead_letter_of(d, why.detail, 1, who_.guard.where, r->at);
  const auto written = append({.record = r}, d);
  if (!written) return;
  ++shared_.contexts[declaration().index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a message was rejected by its rule and went to the dead letters; see: crema deadletters list"),
                 {{"aggregate", declaration().name + "/" + std::to_string(who_.id)},
                  {"command", std::string(command_name(d.payload))},
                  {"reason", why.detail},
                  {"id", entry_id_of(shared_.settings.place, written->sequence).text()}});
  shared_.dispatcher.acknowledge(d);
  shared_.dispatcher.dispatch_all(*written);
}

// Consumes the message, and sends the answer in the same record. The sender is found by its number, as the answer need not have its key.
void entity::answer_sender(delivery& d, const rejection_handler& handler, const rejection& why) {
  storage::stored_message m;
  try {
    m.payload = run_step([&] { return handler.make(d.payload.data(), why); });
  } catch (const std::exception& e) { return store_dead_letter(d, rejection::failed(why.detail + " on_rejected has failed: " + e.what())); }
  m.to = d.from;
  m.from = self();
  m.correlation = d.correlation;
  m.principal = d.principal;
  m.trace = own_span_;
  m.compensating = d.compensating;
  const auto here = shared_.settings.place;
  const auto shard = here.shards == 1 ? here.shard : shared_.locations.shard_map->of(m.to.context, m.to.id);
  m.ref.where = shard == here.shard ? shared_.locations.lane_of(m.to) : storage::lane_to_shard(m.to.context, shard);
  const auto r = make_record(d, shared_.records.now());
  r->messages.push_back(std::move(m));
  if (const auto written = append({.record = r}, d)) conclude(d, written, {});
}

void entity::refuse(const delivery_ptr& d, rejection why) {
  if (d->is<delivery::message>() && d->from.id != 0)
    if (const auto* const handler = shared_.system.contexts[d->from.context].rejection_handler_of(d->payload.type()))
      return answer_sender(*d, *handler, why);
  if (d->is_durable()) return store_dead_letter(*d, why);
  depend_on_own_records(*d);
  shared_.dispatcher.refuse(*d, std::move(why));
}

// A response may depend on state that is not durable yet.
void entity::depend_on_own_records(delivery& d) const noexcept { d.depends_on = std::max(d.depends_on, last_appended()); }

// A delivery returned by a failed predecessor already has its wait span.
void entity::record_wait(const delivery& d) {
  if (d.attempts > 0 || d.returns > 0) return;
  auto own = d.trace;
  own.span_id = {};
  shared_.spans.record({"wait", command_name(d.payload), declaration().index, who_.id, own, d.trace.span_id, d.sent_us, began_us_});
}

void entity::record_handled(const delivery& d, bool failed, std::string_view note) {
  shared_.spans.record({"handle",
                        command_name(d.payload),
                        declaration().index,
                        who_.id,
                        own_span_,
                        d.trace.span_id,
                        began_us_,
                        0,
                        failed,
                        note,
                        {},
                        d.marked});
}

void entity::record_answered(const delivery& asker, const question& q, const ask_reply& r) {
  auto own = asker.trace;
  own.span_id = q.span_id;
  const bool failed = r.refused && is_operational_error(r.refused->kind);
  if (failed) shared_.spans.mark(mark_kind::refusal, q.what, {q.context, q.id, {}}, own, r.refused->detail);
  const auto note = r.refused ? name_of(r.refused->kind) : std::string_view();
  shared_.spans.record({"ask", q.what, q.context, q.id, own, own_span_.span_id, q.began_us, 0, failed, note, {}, r.marked});
}

}  // namespace crema::actors
