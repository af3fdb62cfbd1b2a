// How an entity sends the asks of a decision to the participants, and continues the decision when their replies arrive.
#include <algorithm>
#include <bit>

#include "actors/entity/entity.hpp"
#include "actors/transactions/remote/ask_client.hpp"

namespace crema::actors {

// Sends the asks that the rule has made. All asks are validated before the first is sent, so either all of them are sent or none.
void entity::send_asks(delivery_ptr& d, decision_ptr& decision, lookup_results&& first_lookups, outcome&& o) {
  const auto& own = declaration();
  std::vector<storage::address> receivers;
  receivers.reserve(o.asks.size());
  for (const auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = shared_.system.receiver_of(request.command.type());
    if (receiver == nullptr)
      throw std::logic_error("no context handles " + std::string(command) +
                             ", which a rule asks for; add the command to a context's handles<…>()");
    if (!own.may_ask(request.command.type()))
      throw std::logic_error("the declaration of '" + own.name + "' does not allow its rules to ask for this command: add .asks<" +
                             std::string(command) + ">()");
    if (request.to && receiver->key_of)
      throw std::logic_error("An aggregate of '" + receiver->name +
                             "' is addressed by the key in the command, not by an id: send the ask " + std::string(command) +
                             " without .at()");
    receivers.push_back(
        {receiver->index, receiver->key_of ? 0 : request.to.value_or(identity_.id), steps().key_of(*receiver, request.command)});
  }

  if (!decision) decision = begin_decision(*d, std::move(first_lookups));
  auto& c = *decision;
  const bool continues_work = !d->is<delivery::request>() || !c.replies.empty();
  storage::seed_sequence seeds(d->seed ? d->seed.derive("asks " + std::to_string(c.replies.size())) : d->seed);
  c.replies.resize(c.replies.size() + o.asks.size());
  c.if_rejected = std::move(o.if_rejected);
  begin_round(c, open_decision::round::rule, o.asks.size());
  const auto now_us = shared_.time.steady_us();
  const auto here = shared_.settings.place.shard;
  // One batch of asks for each receiving context. The batch is null if the asks to that context must be sent one by one.
  std::vector<std::pair<std::uint16_t, std::shared_ptr<ask_batch>>> batches;
  for (std::size_t i = 0; i < o.asks.size(); ++i) {
    auto& request = o.asks[i];
    const auto shard = shared_.locations.shard_of(receivers[i], request.command, !request.to);
    auto ask = add_pending_ask(c, std::move(receivers[i]), std::move(request.command), now_us);
    if (d->seed) ask.seed = seeds.next("ask", ask.command.type().stored_name, request.to ? std::to_string(*request.to) : ask.to.key);
    auto batch = std::ranges::find(batches, ask.to.context, [](const auto& b) { return b.first; });
    if (shard == here && batch == batches.end())
      batch = batches.emplace(batch, ask.to.context, may_batch(ask.to) ? std::make_shared<ask_batch>() : nullptr);
    if (shard != here || !batch->second) {
      send_ask(make_ask(*d, c, std::move(ask), continues_work), shard);
      continue;
    }
    auto& entries = batch->second->entries;
    if (entries.size() == 1) entries.reserve(1 + o.asks.size() - i);
    entries.push_back(std::move(ask));
  }
  for (auto& [context, batch] : batches) {
    if (!batch) continue;
    batch->continues_work = continues_work;
    auto ask = make_ask(*d, c, ask_batch::entry(batch->entries.front()), continues_work);
    ask->as<delivery::ask>().batch = std::move(batch);
    // If the context has no bulkhead at the moment, the message is destroyed, and its destructor returns the batch to this entity
    // undecided.
    send_to(shared_.directory.bulkhead(context).get(), std::move(ask));
  }
  await_replies(d, decision);
}

// Whether the asks that the rule has just made to one context may be sent as a batch. `first` is the receiver of the first of these asks.
bool entity::may_batch(const storage::address& first) const {
  const auto& context = shared_.contexts[first.context];
  // A batch is decided without starting the actors of its receivers. A new aggregate is likely to get further messages soon, so send it an
  // ordinary ask, which starts its actor.
  if (first.key.empty() && !context.recorded.may_contain(first.id)) return false;
  // A batch bypasses the mailboxes, and an ask must not overtake a durable message that waits there.
  if (context.outbox.load() > 0) return false;
  // Injected faults and simulated delays act only on an aggregate's own actor.
  return !shared_.faults.watching() && context.settings.slow_max.count() <= 0;
}

void entity::lock_for_lookup(delivery_ptr& d, decision_ptr& decision, lookup_results&& first_lookups, reference_data::reading::need what) {
  if (!decision) decision = begin_decision(*d, std::move(first_lookups));
  auto& c = *decision;
  begin_round(c, open_decision::round::lookup, 1);
  auto ask = add_pending_ask(c, {what.context, 0, {}}, value::of(what.request), shared_.time.steady_us());
  send_ask(make_ask(*d, c, std::move(ask), true), *what.lock_in);
  c.lookups.of(what.context).locked_shards |= std::uint64_t{1} << *what.lock_in;
  await_replies(d, decision);
}

// Asks each other shard in which the transaction has read to confirm that it still holds the transaction's shared locks. The transaction
// acquires no more locks from now on. The confirmations therefore prove that it held all its locks at the same time, as two-phase locking
// requires.
void entity::validate_remote_reads(delivery_ptr& d, decision_ptr& decision) {
  auto& c = *decision;
  const auto reads = shared_.transactions.remote_reads_of(*c.transaction);
  begin_round(c, open_decision::round::validation, reads.size());
  for (const auto& read : reads) {
    auto ask = add_pending_ask(c, {read.context, 0, {}}, value::of(validate_reads{read.participation}), shared_.time.steady_us());
    send_ask(make_ask(*d, c, std::move(ask), true), read.shard);
  }
  await_replies(d, decision);
}

entity::decision_ptr entity::begin_decision(delivery& d, lookup_results&& lookups) {
  auto& transactions = shared_.transactions;
  const decision_id own{std::bit_cast<std::uint64_t>(own_span_.span_id), declaration().index, identity_.id};
  decision_ptr made;
  if (d.is<delivery::ask>()) {
    auto& ask = d.as<delivery::ask>();
    ask.has_asked = true;
    made = std::make_unique<open_decision>(ask.transaction, nullptr, decision_path{own, ask.asker});
  } else {
    if (d.age.number == 0) d.age = transactions.next_age();
    made = std::make_unique<open_decision>(transactions.begin(self(), d.age, caf::actor_cast<caf::actor>(this)), &transactions,
                                           decision_path{own, nullptr});
  }
  made->lookups = std::move(lookups);
  return made;
}

void entity::begin_round(open_decision& c, open_decision::round kind, std::size_t asks) const {
  c.present = kind;
  c.pending_asks.clear();
  c.pending_asks.reserve(asks);
  c.first_ask = asks_ + 1;
  c.answered = 0;
}

std::int64_t entity::deadline_of_asks(const delivery& d, std::int64_t now_ms) const {
  const auto limit_ms = now_ms + shared_.settings.ask_time_limit.count();
  return d.deadline_ms != 0 ? std::min(limit_ms, d.deadline_ms) : limit_ms;
}

ask_batch::entry entity::add_pending_ask(open_decision& c, storage::address to, value command, std::int64_t now_us) {
  c.pending_asks.push_back({++asks_, new_span_id(random_), command_name(command), to.context, to.id, now_us});
  return {asks_, std::move(to), std::move(command), {}, c.pending_asks.back().span_id};
}

// Builds the delivery for one ask. `continues_work` is true if the transaction has already done earlier work, which gives the ask priority.
// All asks that the rule makes together get the same deadline.
delivery_ptr entity::make_ask(const delivery& d, const open_decision& c, ask_batch::entry&& what, bool continues_work) {
  auto a = std::make_shared<delivery>(
      shared_.dispatcher, delivery::ask{this, what.ask, c.transaction, c.path->last.span, continues_work, step_.identity, {}, {}, c.path});
  a->to = std::move(what.to);
  a->from = self();
  a->payload = std::move(what.command);
  a->causation = d.causation;
  a->correlation = d.correlation;
  a->principal = d.principal;
  a->seed = what.seed;
  a->sender = d.sender;
  a->uses_stored_data = d.uses_stored_data;
  a->locks_lookups = d.locks_lookups;
  a->trace = own_span_;
  a->trace.span_id = what.span_id;
  a->deadline_ms = deadline_of_asks(d, c.pending_asks.front().began_us / 1000);
  if (!continues_work) a->client = d.client;
  return a;
}

void entity::send_ask(delivery_ptr ask, shard_id to) const {
  if (to != shared_.settings.place.shard) return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(ask), to));
  if (const auto bulkhead = shared_.directory.bulkhead(ask->to.context).get()) return send_to(bulkhead, std::move(ask));
  shared_.dispatcher.deliver(std::move(ask));
}

void entity::await_replies(delivery_ptr& d, decision_ptr& decision) {
  d->stop_own_time();
  decision->cause = std::move(d);
  open_ = std::move(decision);
}

// Returns null if the reply to this ask is no longer needed, for example because its transaction has failed.
open_decision::pending_ask* entity::find_pending_ask(std::uint64_t ask) const noexcept {
  if (!open_ || ask < open_->first_ask || ask - open_->first_ask >= open_->pending_asks.size()) return nullptr;
  auto& q = open_->pending_asks[ask - open_->first_ask];
  return q.ask == ask ? &q : nullptr;
}

void entity::on_reply(ask_reply& r) {
  auto* const first = find_pending_ask(r.ask);
  if (first == nullptr) return;
  enter(*open_->cause);
  const auto now_us = shared_.time.steady_us();
  if (!r.batch && !handle_reply(*first, r, now_us)) return;
  for (auto& e : r.batch ? std::span(r.batch->entries) : std::span<ask_batch::entry>()) {
    auto* const q = find_pending_ask(e.ask);
    if (q == nullptr) break;
    if (!e.reply)
      send_ask(make_ask(*open_->cause, *open_, std::move(e), r.batch->continues_work), shared_.settings.place.shard);
    else if (!handle_reply(*q, *e.reply, now_us))
      return;
  }
  auto& c = *open_;
  while (c.answered < c.pending_asks.size() && c.pending_asks[c.answered].ask == 0) ++c.answered;
  if (c.answered < c.pending_asks.size()) return;
  if (c.cause->is<delivery::ask>()) c.cause->start_own_time(now_us);
  continue_decision();
}

// Stores the reply to one ask. Returns false if the reply is an operational error, such as a timeout, which ends the decision. If
// participants reject several asks, the rejection of the ask that was made first is kept, so the result does not depend on the order of the
// replies.
bool entity::handle_reply(open_decision::pending_ask& q, ask_reply& r, std::int64_t now_us) {
  auto& c = *open_;
  const auto position = static_cast<std::size_t>(&q - c.pending_asks.data());
  if (r.uses_stored_data) note_stored_data(*c.cause);
  record_answered(*c.cause, q, r, now_us);
  q.ask = 0;
  c.cause->depends_on = std::max(c.cause->depends_on, r.depends_on);
  if (r.rejected && is_operational_error(r.rejected->kind)) {
    fail_decision(std::move(open_), *r.rejected);
    return false;
  }
  if (r.rejected) {
    c.rejected = std::move(r.rejected);
    c.pending_asks.resize(position);
  } else if (c.present == open_decision::round::lookup) {
    c.lookups.of(q.context).add(*r.answer.as<collection_contents>());
  } else if (c.present == open_decision::round::rule && !c.rejected) {
    for (const auto& cause : r.causes) c.cause->causes.push_back(cause);
    c.replies[c.replies.size() - c.pending_asks.size() + position] = std::move(r.answer);
  }
  return true;
}

// Ends a decision that cannot be completed, because an ask failed with an operational error, or because the transaction has ended.
void entity::fail_decision(decision_ptr failed, rejection why) {
  if (blocked_) blocked_->waiting.remove_decision();
  auto d = std::move(failed->cause);
  enter(*d);
  failed->abort();
  const auto& transaction = *failed->transaction;
  if (failed->coordinator_of != nullptr && transaction.failure)
    why = *transaction.failure;
  else if (transaction.must_repeat)
    return repeat(std::move(d), *failed);
  // If a participant fails, for example with a timeout, a durable message is redelivered, and becomes a dead letter after too many failed
  // attempts. An attempt is not counted if the participant was only unavailable: stopped, overloaded, fenced or locked by another
  // transaction.
  const bool is_redelivered = d->is_durable() && is_operational_error(why.kind);
  if (!is_redelivered && failed->coordinator_of != nullptr && failed->present == open_decision::round::rule &&
      !failed->if_rejected.empty()) {
    // The rule has named events to record if its transaction fails (`if_rejected`). They are recorded in a new decision, because they may
    // have to wait for read locks on this aggregate.
    auto recording = begin_decision(*d, {});
    recording->if_rejected = std::move(failed->if_rejected);
    recording->rejected = std::move(why);
    return decide(std::move(d), std::move(recording));
  }
  record_handled(*d, is_operational_error(why.kind), name_of(why.kind));
  if (!is_redelivered) return reject(d, std::move(why));
  const bool has_waited = why.kind == rejection_kind::timed_out && transaction.has_waited;
  const bool is_unavailable =
      why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded || why.kind == rejection_kind::fenced || has_waited;
  report_failure(std::move(d), why.detail, is_unavailable ? handler_failed::cause::participant_unavailable : handler_failed::cause::error);
}

// Aborts the transaction, and has its coordinator run it again. The command keeps its age, so it eventually becomes the oldest, and is no
// longer chosen as the victim of a deadlock.
void entity::repeat(delivery_ptr d, const open_decision& aborted) {
  aborted.abort();
  record_handled(*d, false, "its transaction runs again");
  if (aborted.coordinator_of == nullptr) {
    aborted.transaction->must_repeat = true;
    return reject(d, transaction_has_ended());
  }
  shared_.transactions.note_repeat();
  shared_.spans.mark(mark_kind::repeat, *d);
  d->span_id = new_span_id(random_);
  d->causes.clear();
  requeue(std::move(d));
}

}  // namespace crema::actors
