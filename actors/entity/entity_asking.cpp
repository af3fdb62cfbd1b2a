// How a decision asks its partners, and goes on with their replies.
#include <algorithm>
#include <bit>

#include "actors/entity/entity.hpp"
#include "actors/messaging/ask_client.hpp"

namespace crema::actors {

// Nothing is sent unless all of it can be.
void entity::send_asks(delivery_ptr& d, outcome&& o, decision_ptr& so_far) {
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

  auto& transactions = shared_.transactions;
  if (d->is<delivery::ask>()) d->as<delivery::ask>().has_asked = true;
  if (!d->chain() && d->age.number == 0) d->age = transactions.next_age();
  if (!so_far)
    so_far = d->chain()
                 ? std::make_unique<open_decision>(d->chain(), nullptr)
                 : std::make_unique<open_decision>(transactions.begin(self(), d->age, caf::actor_cast<caf::actor>(this)), &transactions);
  auto& c = *so_far;
  const auto now_us = shared_.time.steady_us();
  const bool continues_work = !d->is<delivery::request>() || !c.replies.empty();
  c.replies.resize(c.replies.size() + o.asks.size());
  c.questions.clear();
  c.questions.reserve(o.asks.size());
  for (auto to = receivers.begin(); auto& request : o.asks) {
    const auto& receiver = shared_.system.contexts[to->context];
    auto a = std::make_shared<delivery>(
        shared_.dispatcher,
        delivery::ask{this, ++asks_, c.chain, std::bit_cast<std::uint64_t>(own_span_.span_id), continues_work, step_.identity});
    a->to = std::move(*to++);
    a->from = self();
    a->payload = std::move(request.command);
    a->causation = d->causation;
    a->correlation = d->correlation;
    a->principal = d->principal;
    a->sender = d->sender;
    a->trace = own_span_;
    a->trace.span_id = new_span_id(random_);
    a->deadline_ms = now_us / 1000 + shared_.settings.ask_time_limit.count();
    if (d->deadline_ms != 0) a->deadline_ms = std::min(a->deadline_ms, d->deadline_ms);
    if (!continues_work) a->client = d->client;
    c.questions.push_back({asks_, a->trace.span_id, command_name(a->payload), receiver.index, a->to.id, now_us});
    send_ask(std::move(a), !request.to);
  }
  d->stop_own_time();
  c.if_rejected = std::move(o.if_rejected);
  c.cause = std::move(d);
  open_ = std::move(so_far);
}

inline void entity::send_ask(delivery_ptr ask, bool keeps_number) {
  if (const auto shard = shared_.locations.shard_of(ask->to, ask->payload, keeps_number); shard != shared_.settings.place.shard)
    return send_to(shared_.directory.ask_client.get(), outgoing_ask(std::move(ask), shard));
  if (const auto bulkhead = shared_.directory.bulkhead(ask->to.context).get()) return send_to(bulkhead, std::move(ask));
  shared_.dispatcher.deliver(std::move(ask));
}

// The first ask that a rule rejects gives the response, in whichever order the replies arrive.
void entity::on_reply(ask_reply& r) {
  if (!open_) return;  // its chain has failed
  auto& c = *open_;
  const auto at = std::ranges::find(c.questions, r.ask, &question::ask);
  if (at == c.questions.end()) return;
  enter(*c.cause);
  record_answered(*c.cause, *at, r);
  at->ask = 0;
  c.cause->depends_on = std::max(c.cause->depends_on, r.depends_on);
  if (r.refused && is_operational_error(r.refused->kind)) return fail_decision(std::move(open_), *r.refused);
  if (r.refused) {
    c.rejected = std::move(r.refused);
    c.questions.erase(at, c.questions.end());
  } else if (!c.rejected) {
    for (const auto& cause : r.causes) c.cause->causes.push_back(cause);
    *(c.replies.end() - (c.questions.end() - at)) = std::move(r.answer);
  }
  if (std::ranges::any_of(c.questions, [](const question& q) { return q.ask != 0; })) return;
  if (c.rejected) return fail_decision(std::move(open_), rejection(*c.rejected));
  auto cause = std::move(c.cause);
  if (cause->is<delivery::ask>()) cause->start_own_time(shared_.time.steady_us());
  decide(cause, std::move(open_), true);
}

void entity::fail_decision(decision_ptr failed, const rejection& why) {
  auto d = std::move(failed->cause);
  enter(*d);
  failed->abort();
  if (failed->chain->must_repeat) return repeat(std::move(d), *failed);
  record_handled(*d, is_operational_error(why.kind), name_of(why.kind));
  // A partner's failure does not consume a durable message. It is redelivered, and eventually dead-lettered. A partner that is stopped,
  // overloaded or held by another chain does not count as a failed attempt.
  const bool has_waited = why.kind == rejection_kind::timed_out && (failed->chain->conflicts & chain::waits) != 0;
  const bool out_of_reach = why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded || has_waited;
  if (d->is_durable() && is_operational_error(why.kind))
    return report_failure(std::move(d), why.detail,
                          out_of_reach ? handler_failed::cause::partner_unavailable : handler_failed::cause::error);
  if (failed->if_rejected.empty() || failed->root_of == nullptr) return refuse(d, why);
  try {
    record_rejected_chain(d, std::move(failed->if_rejected), why);
  } catch (const std::exception& e) {
    const auto cause = cause_of(e, *d, true);
    report_failure(std::move(d), e.what(), cause);
  }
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
  d->synced.reset();
  make_blocked_state().waiting.put_back(std::move(d));
}

}  // namespace crema::actors
