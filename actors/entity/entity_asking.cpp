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
  const auto now_us = begin_round(c, open_decision::round::rule, o.asks.size());
  for (auto to = receivers.begin(); auto& request : o.asks) {
    const auto shard = shared_.locations.shard_of(*to, request.command, !request.to);
    send_ask(*d, c, {shard, std::move(*to++), std::move(request.command), continues_work}, now_us);
  }
  await_replies(d, so_far);
}

void entity::lock_for_lookup(delivery_ptr& d, decision_ptr& so_far, lookup_results&& first_lookups, reference_data::reading::need what) {
  if (!so_far) so_far = begin_decision(*d, std::move(first_lookups));
  const auto now_us = begin_round(*so_far, open_decision::round::lookup, 1);
  send_ask(*d, *so_far, {*what.lock_in, {what.context, 0, {}}, value::of(what.request)}, now_us);
  so_far->lookups.of(what.context).locked_shards |= std::uint64_t{1} << *what.lock_in;
  await_replies(d, so_far);
}

// The coordinator has all its locks now. If each shard still has its shared locks after this moment, they were all held at this moment.
void entity::validate_remote_reads(delivery_ptr& d, decision_ptr& so_far) {
  const auto reads = shared_.transactions.remote_reads_of(*so_far->chain);
  const auto now_us = begin_round(*so_far, open_decision::round::validation, reads.size());
  for (const auto& read : reads)
    send_ask(*d, *so_far, {read.shard, {read.context, 0, {}}, value::of(validate_reads{read.participation})}, now_us);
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

// Returns the present time.
std::int64_t entity::begin_round(open_decision& c, open_decision::round kind, std::size_t asks) const {
  c.present = kind;
  c.questions.clear();
  c.questions.reserve(asks);
  return shared_.time.steady_us();
}

std::int64_t entity::deadline_of_asks(const delivery& d, std::int64_t now_ms) const {
  const auto limit_ms = now_ms + shared_.settings.ask_time_limit.count();
  return d.deadline_ms != 0 ? std::min(limit_ms, d.deadline_ms) : limit_ms;
}

void entity::send_ask(const delivery& d, open_decision& c, addressed_ask&& what, std::int64_t now_us) {
  auto a = std::make_shared<delivery>(
      shared_.dispatcher, delivery::ask{this, ++asks_, c.chain, c.path->last.span, what.continues_work, step_.identity, {}, {}, c.path});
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
  a->trace.span_id = new_span_id(random_);
  a->deadline_ms = deadline_of_asks(d, now_us / 1000);
  if (!what.continues_work) a->client = d.client;
  c.questions.push_back({asks_, a->trace.span_id, command_name(a->payload), a->to.context, a->to.id, now_us});
  if (what.shard != shared_.settings.place.shard)
    return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(a), what.shard));
  if (const auto bulkhead = shared_.directory.bulkhead(a->to.context).get()) return send_to(bulkhead, std::move(a));
  shared_.dispatcher.deliver(std::move(a));
}

void entity::await_replies(delivery_ptr& d, decision_ptr& so_far) {
  d->stop_own_time();
  so_far->cause = std::move(d);
  open_ = std::move(so_far);
}

// The first ask that a rule rejects gives the response, in whichever order the replies arrive.
void entity::on_reply(ask_reply& r) {
  if (!open_) return;  // its chain has failed
  auto& c = *open_;
  const auto at = std::ranges::find(c.questions, r.ask, &open_decision::question::ask);
  if (at == c.questions.end()) return;
  enter(*c.cause);
  if (r.uses_stored_data) note_stored_data(*c.cause);
  record_answered(*c.cause, *at, r);
  at->ask = 0;
  c.cause->depends_on = std::max(c.cause->depends_on, r.depends_on);
  if (r.refused && is_operational_error(r.refused->kind)) return fail_decision(std::move(open_), *r.refused);
  if (r.refused) {
    c.rejected = std::move(r.refused);
    c.questions.erase(at, c.questions.end());
  } else if (c.present == open_decision::round::lookup) {
    c.lookups.of(at->context).add(*r.answer.as<collection_contents>());
  } else if (c.present == open_decision::round::rule && !c.rejected) {
    for (const auto& cause : r.causes) c.cause->causes.push_back(cause);
    *(c.replies.end() - (c.questions.end() - at)) = std::move(r.answer);
  }
  if (std::ranges::any_of(c.questions, [](const auto& q) { return q.ask != 0; })) return;
  if (c.cause->is<delivery::ask>()) c.cause->start_own_time(shared_.time.steady_us());
  continue_decision();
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
