// How a decision asks its partners, and goes on with their replies.
#include <algorithm>
#include <bit>

#include "actors/entity/entity.hpp"
#include "actors/transactions/remote/ask_client.hpp"

namespace crema::actors {

// Nothing is sent unless all of it can be.
void entity::send_asks(delivery_ptr& d, decision_ptr& so_far, lookup_results&& first_lookups, outcome&& o) {
  const auto& own = declaration();
  std::vector<storage::address> receivers;
  receivers.reserve(o.asks.size());
  for (const auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = shared_.system.receiver_of(request.command.type());
    if (receiver == nullptr) throw std::logic_error("no context handles " + std::string(command));
    if (!own.may_ask(request.command.type()))
      throw std::logic_error("the declaration of '" + own.name + "' does not say that it asks for this: .asks<" + std::string(command) +
                             ">()");
    if (request.to && receiver->key_of)
      throw std::logic_error("'" + receiver->name + "' is found by a key, not by a number: ask for " + std::string(command) +
                             " without .at()");
    receivers.push_back({receiver->index, receiver->key_of ? 0 : request.to.value_or(who_.id), steps().key_of(*receiver, request.command)});
  }

  if (!so_far) so_far = begin_decision(*d, std::move(first_lookups));
  auto& c = *so_far;
  const bool continues_work = !d->is<delivery::request>() || !c.replies.empty();
  c.replies.resize(c.replies.size() + o.asks.size());
  c.if_rejected = std::move(o.if_rejected);
  begin_round(c, open_decision::round::rule, o.asks.size());
  const auto now_us = shared_.time.steady_us();
  const auto here = shared_.settings.place.shard;
  std::vector<std::pair<std::uint16_t, std::shared_ptr<ask_batch>>> batches;  // by context; null: it takes none
  for (std::size_t i = 0; i < o.asks.size(); ++i) {
    auto& request = o.asks[i];
    const auto shard = shared_.locations.shard_of(receivers[i], request.command, !request.to);
    auto ask = add_question(c, std::move(receivers[i]), std::move(request.command), now_us);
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
    send_to(shared_.directory.bulkhead(context).get(), std::move(ask));  // without a bulkhead, the batch returns undecided
  }
  await_replies(d, so_far);
}

// Whether the asks of this round to a context form a batch. `first` is the receiver of the first ask.
bool entity::may_batch(const storage::address& first) const {
  const auto& context = shared_.contexts[first.context];
  if (first.key.empty() && !context.recorded.may_contain(first.id)) return false;  // a new aggregate is likely to get messages soon
  if (context.outbox.load() > 0) return false;                                     // an ask must not overtake a message in a mailbox
  return !shared_.faults.watching() && context.settings.slow_max.count() <= 0;     // these delay or crash an aggregate's own actor
}

void entity::lock_for_lookup(delivery_ptr& d, decision_ptr& so_far, lookup_results&& first_lookups, reference_data::reading::need what) {
  if (!so_far) so_far = begin_decision(*d, std::move(first_lookups));
  auto& c = *so_far;
  begin_round(c, open_decision::round::lookup, 1);
  auto ask = add_question(c, {what.context, 0, {}}, value::of(what.request), shared_.time.steady_us());
  send_ask(make_ask(*d, c, std::move(ask), true), *what.lock_in);
  c.lookups.of(what.context).locked_shards |= std::uint64_t{1} << *what.lock_in;
  await_replies(d, so_far);
}

// The coordinator has all its locks now. If each shard still has its shared locks after this moment, they were all held at this moment.
void entity::validate_remote_reads(delivery_ptr& d, decision_ptr& so_far) {
  auto& c = *so_far;
  const auto reads = shared_.transactions.remote_reads_of(*c.chain);
  begin_round(c, open_decision::round::validation, reads.size());
  for (const auto& read : reads) {
    auto ask = add_question(c, {read.context, 0, {}}, value::of(validate_reads{read.participation}), shared_.time.steady_us());
    send_ask(make_ask(*d, c, std::move(ask), true), read.shard);
  }
  await_replies(d, so_far);
}

entity::decision_ptr entity::begin_decision(delivery& d, lookup_results&& lookups) {
  auto& transactions = shared_.transactions;
  const decision_id own{std::bit_cast<std::uint64_t>(own_span_.span_id), declaration().index, who_.id};
  decision_ptr made;
  if (d.is<delivery::ask>()) {
    auto& ask = d.as<delivery::ask>();
    ask.has_asked = true;
    made = std::make_unique<open_decision>(ask.chain, nullptr, decision_path{own, ask.asker});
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
  c.questions.clear();
  c.questions.reserve(asks);
  c.first_ask = asks_ + 1;
  c.answered = 0;
}

std::int64_t entity::deadline_of_asks(const delivery& d, std::int64_t now_ms) const {
  const auto limit_ms = now_ms + shared_.settings.ask_time_limit.count();
  return d.deadline_ms != 0 ? std::min(limit_ms, d.deadline_ms) : limit_ms;
}

ask_batch::entry entity::add_question(open_decision& c, storage::address to, value command, std::int64_t now_us) {
  c.questions.push_back({++asks_, new_span_id(random_), command_name(command), to.context, to.id, now_us});
  return {asks_, std::move(to), std::move(command), {}, c.questions.back().span_id};
}

// `continues_work`: see delivery::ask. The time limit counts from the beginning of the round.
delivery_ptr entity::make_ask(const delivery& d, const open_decision& c, ask_batch::entry&& what, bool continues_work) {
  auto a = std::make_shared<delivery>(
      shared_.dispatcher, delivery::ask{this, what.ask, c.chain, c.path->last.span, continues_work, step_.identity, {}, {}, c.path});
  a->to = std::move(what.to);
  a->from = self();
  a->payload = std::move(what.command);
  a->causation = d.causation;
  a->correlation = d.correlation;
  a->principal = d.principal;
  a->sender = d.sender;
  a->uses_stored_data = d.uses_stored_data;
  a->locks_lookups = d.locks_lookups;
  a->trace = own_span_;
  a->trace.span_id = what.span_id;
  a->deadline_ms = deadline_of_asks(d, c.questions.front().began_us / 1000);
  if (!continues_work) a->client = d.client;
  return a;
}

void entity::send_ask(delivery_ptr ask, shard_id to) const {
  if (to != shared_.settings.place.shard) return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(ask), to));
  if (const auto bulkhead = shared_.directory.bulkhead(ask->to.context).get()) return send_to(bulkhead, std::move(ask));
  shared_.dispatcher.deliver(std::move(ask));
}

void entity::await_replies(delivery_ptr& d, decision_ptr& so_far) {
  d->stop_own_time();
  so_far->cause = std::move(d);
  open_ = std::move(so_far);
}

// Null if the ask's transaction has failed, or its reply no longer counts.
open_decision::question* entity::open_question(std::uint64_t ask) const noexcept {
  if (!open_ || ask < open_->first_ask || ask - open_->first_ask >= open_->questions.size()) return nullptr;
  auto& q = open_->questions[ask - open_->first_ask];
  return q.ask == ask ? &q : nullptr;
}

void entity::on_reply(ask_reply& r) {
  auto* const first = open_question(r.ask);
  if (first == nullptr) return;
  enter(*open_->cause);
  const auto now_us = shared_.time.steady_us();
  if (!r.batch && !take_reply(*first, r, now_us)) return;
  for (auto& e : r.batch ? std::span(r.batch->entries) : std::span<ask_batch::entry>()) {
    auto* const q = open_question(e.ask);
    if (q == nullptr) break;
    if (!e.reply)
      send_ask(make_ask(*open_->cause, *open_, std::move(e), r.batch->continues_work), shared_.settings.place.shard);
    else if (!take_reply(*q, *e.reply, now_us))
      return;
  }
  auto& c = *open_;
  while (c.answered < c.questions.size() && c.questions[c.answered].ask == 0) ++c.answered;
  if (c.answered < c.questions.size()) return;
  if (c.cause->is<delivery::ask>()) c.cause->start_own_time(now_us);
  continue_decision();
}

// The first ask that a rule rejects gives the response, in whichever order the replies arrive. Returns false if the decision has failed.
bool entity::take_reply(open_decision::question& q, ask_reply& r, std::int64_t now_us) {
  auto& c = *open_;
  const auto position = static_cast<std::size_t>(&q - c.questions.data());
  if (r.uses_stored_data) note_stored_data(*c.cause);
  record_answered(*c.cause, q, r, now_us);
  q.ask = 0;
  c.cause->depends_on = std::max(c.cause->depends_on, r.depends_on);
  if (r.refused && is_operational_error(r.refused->kind)) {
    fail_decision(std::move(open_), *r.refused);
    return false;
  }
  if (r.refused) {
    c.rejected = std::move(r.refused);
    c.questions.resize(position);
  } else if (c.present == open_decision::round::lookup) {
    c.lookups.of(q.context).add(*r.answer.as<collection_contents>());
  } else if (c.present == open_decision::round::rule && !c.rejected) {
    for (const auto& cause : r.causes) c.cause->causes.push_back(cause);
    c.replies[c.replies.size() - c.questions.size() + position] = std::move(r.answer);
  }
  return true;
}

// For a decision that cannot be concluded, because an ask got no answer, or its transaction has ended.
void entity::fail_decision(decision_ptr failed, rejection why) {
  if (blocked_) blocked_->waiting.remove_decision();
  auto d = std::move(failed->cause);
  enter(*d);
  failed->abort();
  const auto& transaction = *failed->chain;
  if (failed->root_of != nullptr && transaction.failure)
    why = *transaction.failure;
  else if (transaction.must_repeat)
    return repeat(std::move(d), *failed);
  // A partner's failure does not consume a durable message. It is redelivered, and eventually dead-lettered. A partner that is stopped,
  // overloaded or held by another chain does not count as a failed attempt.
  const bool is_redelivered = d->is_durable() && is_operational_error(why.kind);
  if (!is_redelivered && failed->root_of != nullptr && failed->present == open_decision::round::rule && !failed->if_rejected.empty()) {
    auto recording = begin_decision(*d, {});  // it may have to wait for the readers of this aggregate
    recording->if_rejected = std::move(failed->if_rejected);
    recording->rejected = std::move(why);
    return decide(std::move(d), std::move(recording));
  }
  record_handled(*d, is_operational_error(why.kind), name_of(why.kind));
  if (!is_redelivered) return refuse(d, std::move(why));
  const bool has_waited = why.kind == rejection_kind::timed_out && transaction.has_waited;
  const bool out_of_reach =
      why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded || why.kind == rejection_kind::fenced || has_waited;
  report_failure(std::move(d), why.detail, out_of_reach ? handler_failed::cause::partner_unavailable : handler_failed::cause::error);
}

// The root keeps its age, so that in the end it is the oldest.
void entity::repeat(delivery_ptr d, const open_decision& aborted) {
  aborted.abort();
  record_handled(*d, false, "its chain runs again");
  if (aborted.root_of == nullptr) {
    aborted.chain->must_repeat = true;
    return refuse(d, chain_has_ended());
  }
  shared_.transactions.note_repeat();
  shared_.spans.mark(mark_kind::repeat, *d);
  d->span_id = new_span_id(random_);
  d->causes.clear();
  put_back(std::move(d));
}

}  // namespace crema::actors
