#include "actors/dispatch/message_dispatcher.hpp"

#include <algorithm>

#include "actors/dispatch/inbox.hpp"
#include "core/base/process/assertion.hpp"
#include "core/encoding/codec.hpp"
#include "core/messages/customer_principal.hpp"
#include "core/messages/transaction_commands.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// A delivery returns to the dispatcher each time its receiver terminates without handling it. After this many returns, a request or an ask
// is rejected, and a durable message is set aside to be tried later.
constexpr std::uint8_t returns_max = 8;

// The contexts to which the events of `context` may send messages, directly or through other contexts.
std::vector<std::uint16_t> downstream_contexts(const system_declaration& system, std::uint16_t context,
                                               const std::string& notification_service) {
  std::vector<std::uint16_t> found, to_visit{context};
  const auto add = [&](std::uint16_t receiver, bool is_aggregate) {
    if (std::find(found.begin(), found.end(), receiver) != found.end()) return;
    found.push_back(receiver);
    if (is_aggregate) to_visit.push_back(receiver);
  };
  while (!to_visit.empty()) {
    const auto& c = system.contexts[to_visit.back()];
    to_visit.pop_back();
    for (const auto& p : system.policies)
      if (c.evolver_of(*p.event) != nullptr) add(p.receiver, true);
    for (const auto& n : system.notifications) {
      if (c.evolver_of(*n.event) == nullptr) continue;
      add(n.context, false);
      if (!notification_service.empty()) add(system.context_named(notification_service).index, false);
    }
  }
  return found;
}

rejection node_is_stopping() { return rejection::stopped("The node is stopping."); }

}  // namespace

rejection not_running(const context_declaration& context, const context_status& status) {
  return rejection::stopped("The context '" + context.name +
                            (status.stopped ? "' is stopped; try again when it runs." : "' is starting; try again soon."));
}

message_dispatcher::message_dispatcher(const message_dispatcher_dependencies& shared)
    : shared_(shared),
      uses_seeds_(
          std::ranges::any_of(shared.system.contexts, [&](const auto& c) { return c.service && c.is_used(shared.settings.system); })) {
  for (const auto& c : shared.system.contexts)
    downstream_contexts_.push_back(downstream_contexts(shared.system, c.index, shared.settings.notification_service));
}

storage::step_seed message_dispatcher::new_seed(timestamp at) const {
  return uses_seeds_ ? storage::step_seed::of(shared_.settings.random_token(), at) : storage::step_seed{};
}

// While the shard stops, durable messages can be dropped from memory: they are on disk, so the next start delivers them.
bool message_dispatcher::stopping() const noexcept { return shared_.closing || shared_.journal.failed(); }

bool message_dispatcher::has_capacity(std::uint16_t context) const noexcept {
  return shared_.contexts[context].outbox.load(std::memory_order_relaxed) < static_cast<std::int64_t>(shared_.settings.outbox_max);
}

void message_dispatcher::count_stored() {
  const auto now = shared_.store.read();
  const auto outbox = now->open(storage::table::outbox);
  for (bool there = outbox->seek({}); there; there = outbox->next()) {
    const auto ref = storage::parse_outbox_key(outbox->key(), shared_.types);
    if (ref.is_open_record()) continue;
    ++waiting_in(ref.where);
    if (const auto m = decode_waiting(outbox->value(), shared_.types); !m.timer_name.empty()) timer_names_.add_stored(m);
  }
  const auto timers = now->open(storage::table::timers);
  for (bool there = timers->seek({}); there; there = timers->next()) {
    const auto m = decode_waiting(timers->value(), shared_.types);
    ++shared_.contexts[m.to.context].timers;
    if (!m.timer_name.empty()) timer_names_.add_stored(m);
  }
}

const context_declaration* message_dispatcher::without_capacity(const storage::stored_message& m) const noexcept {
  const auto waiting = waiting_in(m.ref.where).load(std::memory_order_relaxed);
  if (waiting >= static_cast<std::int64_t>(shared_.settings.outbox_max)) return &shared_.system.contexts[m.to.context];
  // If `m` is a call to an external service, a fan-out, or a message to another shard, only its own outbox queue is checked.
  if (m.ref.where.partition >= storage::first_relay_partition) return nullptr;
  for (const auto context : downstream_contexts_[m.to.context])
    if (!has_capacity(context)) return &shared_.system.contexts[context];
  return nullptr;
}

std::optional<rejection> message_dispatcher::rejection_of_call(const storage::stored_message& m) const {
  const auto& service = shared_.system.contexts[m.to.context];
  if (!service.service->call_of(m.payload.type())->fails_fast) return std::nullopt;
  auto& status = shared_.contexts[service.index];
  const auto& limits = status.settings.bulkhead;
  const auto unavailable = [&](const char* why, std::int64_t for_ms) {
    ++status.bulkhead.rejected;
    return rejection::overloaded("'" + service.name + "' " + why + ". Nothing was done; try again later.", for_ms);
  };
  if (status.stopped) return unavailable("is stopped", 1000);
  if (status.service.paused) return unavailable("is paused after a restore", 1000);
  if (const auto until_ms = status.service.rejects_until_ms.load(), now_ms = shared_.time.steady_ms(); until_ms > now_ms)
    return unavailable("is failing or slow, so its circuit is open", std::min(until_ms - now_ms, limits.open_time.count()));
  const auto queued = status.outbox - static_cast<std::int64_t>(status.waiting_for_receivers);
  if (queued >= std::min(status.service.calls_max.load(), std::int64_t{limits.concurrent_max} + limits.queued_max))
    return unavailable("has too many calls waiting", 1000);
  return std::nullopt;
}

void message_dispatcher::note_sent(delivery& d) {
  if (d.sent_us != 0) return;
  d.sent_us = shared_.time.steady_us();
  ++shared_.contexts[d.to.context].mailbox;
}

void message_dispatcher::deliver_batch(const caf::actor& entity, delivery_ptr d) {
  note_sent(*d);
  send_to(entity, std::move(d));
}

void message_dispatcher::deliver(delivery_ptr d) {
  note_sent(*d);
  if (shared_.faults.watching() && intercept_in_transit(d)) return;
  hand_over(std::move(d));
}

// A preparation continues work that the bulkhead has already admitted, and other transactions wait for it.
void message_dispatcher::deliver_ask(delivery_ptr ask) {
  const auto bulkhead = ask->payload.as<prepare_step>() == nullptr ? shared_.directory.bulkhead(ask->to.context).get() : nullptr;
  bulkhead ? send_to(bulkhead, std::move(ask)) : deliver(std::move(ask));
}

// Returns true if an injected fault has rejected the delivery, or if the delivery was sent to the fault injector. Faults of routes do not
// apply to requests, because a request does not travel between contexts.
bool message_dispatcher::intercept_in_transit(delivery_ptr& d) {
  if (d->epoch != 0) return false;  // the delivery is being sent again, and faults apply only to the first sending
  if (!d->is_durable()) {
    if (const auto hit = shared_.faults.at_mailbox(d->to.context, d->to.id, shared_.time.steady_ms())) {
      shared_.spans.mark(mark_kind::fault, *d, note_of(*hit));
      reject(*d, rejection::overloaded("Too many requests wait for " + shared_.system.contexts[d->to.context].name + ". Try again later."));
      return true;
    }
  }
  if (d->is<delivery::request>() || !shared_.faults.watching_routes()) return false;
  const auto keeper = shared_.directory.fault_injector.get();
  if (!keeper) return false;
  send_to(keeper, intercepted_delivery{std::move(d), shared_.faults.keep_watching_routes()});
  return true;
}

void message_dispatcher::hand_over(delivery_ptr d) {
  if (const auto handle = shared_.directory.partition(shared_.locations.queue_of(d->to)).get()) return send_to(handle, std::move(d));
  // The message is on disk, so the partition reads it from the outbox when it starts.
  if (d->is<delivery::message>()) return acknowledge(*d);
  reject(*d, not_running(shared_.system.contexts[d->to.context], shared_.contexts[d->to.context]));
}

delivery_ptr message_dispatcher::delivery_of(const storage::stored_message& m) {
  auto d = std::make_shared<delivery>(*this, delivery::message{m.ref, m.is_external_fact, !m.timer_name.empty()});
  copy_message(*d, m);
  if (is_customer(m.principal) && !m.principal.id().empty()) d->sender = process::sender_id::user(m.principal.id());
  d->uses_stored_data = !m.is_from_request;
  return d;
}

void message_dispatcher::dispatch(const storage::stored_message& m) {
  ++(m.due_ms > 0 ? shared_.contexts[m.to.context].timers : waiting_in(m.ref.where));
  if (storage::destination_shard(m.ref.where)) return send_to(shared_.directory.relay(m.ref.where).get(), relay_wakeup{m.ref.id.sequence});
  if (m.fan_out_cursor) return send_to(shared_.directory.fan_out_sender(m.to.context).get(), fan_out_sender_wakeup{});
  if (m.due_ms <= 0 && !m.ref.is_call()) return deliver(delivery_of(m));
  const auto& receiver = m.due_ms > 0 ? shared_.directory.timers : shared_.directory.calls(m.to.context);
  send_to(receiver.get(), stored_message_ptr(std::make_shared<storage::stored_message>(m)));
}

void message_dispatcher::count_consumed(const committed_batch& done) noexcept {
  for (const auto& r : done.records)
    if (!r->consumed.empty() && !r->consumed.front().is_open_record())
      waiting_in(r->consumed.front().where) -= static_cast<std::int64_t>(r->consumed.size());
}

void message_dispatcher::acknowledge(delivery& d) noexcept {
  if (d.acknowledged) return;
  d.acknowledged = true;
  if (d.is_durable()) shared_.failed.forget(d.ref());
  if (d.sent_us != 0) --shared_.contexts[d.to.context].mailbox;
}

bool message_dispatcher::drop(const waiting_change::entry& e, timestamp at, std::optional<fence> guard) {
  const auto& m = *e.message;
  const bool is_call = m.ref.is_call();
  if (!m.timer_name.empty() && timer_names_.is_cancelled(m.ref)) {
    e.done(rejection::conflict("This timer cannot be dropped, because its aggregate has already replaced or cancelled it."));
    return false;
  }
  const auto r = std::make_shared<storage::journal_record>();
  r->at = at;
  r->subject = is_call ? storage::address{m.to.context, 0, {}} : m.to;
  r->partition = is_call ? 0 : m.ref.where.partition;
  copy_origin(*r, m);
  r->principal = principal(principal_kind::node_operator);
  r->consumed = {m.ref};
  const auto failed = shared_.failed.find(m.ref);
  r->dead_lettered = storage::dead_letter{m, "dropped by an operator" + (failed ? "; last error: " + failed->last_error : ""),
                                          failed ? failed->tries : 0, at};
  r->dead_lettered->message.timer_name.clear();
  if (!is_call) r->dead_lettered->message.first_id = {};
  append_request request{.guard = guard, .record = r, .on_durable = {[done = e.done] { done(std::nullopt); }}};
  if (!timer_names_.append(std::move(request))) {
    e.done(context_in_transition());
    return false;
  }
  shared_.failed.forget(m.ref);
  ++shared_.contexts[m.to.context].dead_letters;
  return true;
}

void message_dispatcher::reject(delivery& d, rejection why) {
  assert_that(!d.is_durable(), "a durable delivery is never rejected");
  if (d.acknowledged) return;
  acknowledge(d);
  // The trace span for the rejection of an ask is recorded by the asking entity, not here, because only that entity also sees the timeouts.
  if (d.is<delivery::ask>()) {
    const auto& ask = d.as<delivery::ask>();
    return send_reply(ask.reply_to,
                      {.ask = ask.number, .rejected = std::move(why), .depends_on = d.depends_on, .tentative = tentative_reply_of(d)});
  }
  const auto& request = d.as<delivery::request>();
  if (d.payload && request.progress == completion::not_done && is_operational_error(why.kind))
    shared_.spans.mark(mark_kind::rejection, d, why.detail);
  if (request.on_answer) reject_when_durable(d, std::move(why));
}

void message_dispatcher::reject_when_durable(delivery& d, rejection why) {
  const bool ends = stopping(), confirms = shared_.journal.confirms();
  auto& request = d.as<delivery::request>();
  if (request.progress != completion::not_done)
    why = rejection::outcome_unknown("The node could not confirm its commit");
  else if (ends && confirms)
    // Report the shutdown instead of the original rejection, which may be based on an outdated state: another node may already be the
    // leader.
    why = node_is_stopping();
  if (d.depends_on < shared_.journal.durable() && (ends || !confirms)) return request.on_answer({std::move(why), {}, false});
  // The rejection is sent only once all earlier appends are durable. Until then, a new delivery object holds the client's callback. If the
  // journal drops that delivery instead, the delivery's destructor tells the client that the node is stopping.
  auto waiting = std::make_shared<delivery>(*this, delivery::request{.on_answer = std::move(request.on_answer)});
  waiting->to = d.to;
  append_request barrier;
  barrier.on_durable.push_back([waiting = std::move(waiting), no = std::move(why)] {
    waiting->acknowledged = true;
    waiting->as<delivery::request>().on_answer({no, {}, false});
  });
  shared_.journal.append(std::move(barrier));
}

void message_dispatcher::reply(delivery& d, value answer) {
  if (d.acknowledged) return;
  acknowledge(d);
  auto& ask = d.as<delivery::ask>();
  send_reply(ask.reply_to, {ask.number,
                            {},
                            std::move(answer),
                            d.depends_on,
                            d.marked,
                            std::move(d.causes),
                            d.uses_stored_data,
                            std::move(ask.batch),
                            tentative_reply_of(d)});
}

void message_dispatcher::redeliver(delivery&& d) {
  d.acknowledged = true;
  auto again = std::make_shared<delivery>(std::move(d));
  again->acknowledged = false;
  if (stopping()) {
    again->depends_on = 0;  // the rejection for a shutdown need not wait for any record
    if (shared_.closing) again->is_durable() ? acknowledge(*again) : reject(*again, node_is_stopping());
    again->acknowledged = true;
    return;
  }
  if (again->is_batch()) return reply(*again, {});
  if (++again->returns <= returns_max) return deliver(std::move(again));
  if (!again->is_durable())
    return reject(*again, rejection::failed("The request could not be handled, because the actor of its aggregate kept terminating. Look "
                                            "for the cause in the node's log."));
  again->returns = 0;
  const lock_guard lock(parked_mutex_);
  // The partition supervisor fetches the delivery with unpark(), and tries again shortly.
  parked_[shared_.locations.queue_of(again->to)].push_back(std::move(again));
}

std::vector<delivery_ptr> message_dispatcher::unpark(storage::outbox_queue where) {
  const lock_guard lock(parked_mutex_);
  const auto found = parked_.extract(where);
  return found ? std::move(found.mapped()) : std::vector<delivery_ptr>();
}

}  // namespace crema::actors
