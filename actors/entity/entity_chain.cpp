// The part of an entity that asks partners, and goes on once all of them have answered, or one has refused.
#include <algorithm>

#include "actors/entity/entity.hpp"

namespace crema::actors {

void entity::send_asks(delivery_ptr d, outcome&& o, std::unique_ptr<chain> under_way) {
  auto& c = *under_way;
  const auto now_us = shared_.time.steady_us();
  c.replies.resize(c.replies.size() + o.asks.size());
  c.questions.clear();
  c.open = o.asks.size();
  for (auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = shared_.system.receiver_of(request.command.type());
    if (receiver == nullptr) throw std::logic_error("nobody handles " + std::string(command));
    const auto& own = declaration();
    const auto* const declared = own.ask_of(request.command.type());
    if (declared == nullptr)
      throw std::logic_error("the declaration of '" + own.name + "' does not say that it asks for this: .asks<" + std::string(command) +
                             ">()");
    auto a = std::make_shared<delivery>(shared_, delivery_kind::ask);
    a->to = {receiver->index, request.to.value_or(who_.id), receiver->key_of ? receiver->key_of(request.command) : std::string()};
    if (receiver->key_of) a->to.id = 0;
    a->from = self();
    a->payload = std::move(request.command);
    a->undo_command = std::move(request.undo);
    a->causation = d->causation;
    a->correlation = d->correlation;
    a->trace = own_span_;
    a->trace.span_id = new_span_id(random_);
    a->compensating = d->compensating;
    a->deadline_ms = now_us / 1000 + shared_.settings.ask_time_limit.count();
    if (d->deadline_ms != 0) a->deadline_ms = std::min(a->deadline_ms, d->deadline_ms);
    a->reply_to = this;
    a->ask = ++asks_;
    c.questions.push_back({a->ask, a->trace.span_id, command, receiver->index, a->to.id, now_us});
    const bool may_be_elsewhere = shared_.settings.place.shards > 1 && (request.to || receiver->key_of);
    if (may_be_elsewhere && ask_elsewhere(*a, *declared))
      a->acknowledged = true;  // it goes to nobody
    else
      shared_.dispatcher.deliver_by_bulkhead(std::move(a));
  }
  c.if_refused = std::move(o.if_refused);
  c.cause = std::move(d);
  chain_ = std::move(under_way);
  busy_ = true;
}

// False: whom it asks lives in this shard.
bool entity::ask_elsewhere(const delivery& asked, const ask_declaration& declared) {
  const auto& receiver = shared_.system.contexts[asked.to.context];
  if (shared_.shard_of(asked.to, asked.payload) == shared_.settings.place.shard) return false;
  if (!declared.only_reads || receiver.key_of)
    throw std::logic_error("'" + declaration().name + "' asks '" + receiver.name + "' for " + std::string(declared.command->name) +
                           ", which lives in another shard; place both by the same value (placed_by, lives_with)");
  const auto self = caf::actor_cast<caf::actor_addr>(this);  // weak: nobody waits for the answer where this actor ends
  shared_.read({false, receiver.index}, asked.to.id,
               [self, ask = asked.ask, to = asked.to, command = asked.payload](result<std::optional<stored_row>> row) {
                 send_to(caf::actor_cast<caf::actor>(self), seen_elsewhere{ask, to, command, std::move(row)});
               });
  return true;
}

// Its rules decide here: they are the same, and record nothing.
void entity::on_seen(const seen_elsewhere& seen) {
  ask_reply r{.ask = seen.ask};
  const auto& context = shared_.system.contexts[seen.partner.context];
  if (!seen.row) {
    r.refused = seen.row.why();
  } else {
    const auto& row = *seen.row;
    const auto empty = row ? std::shared_ptr<void>() : context.state->make();
    reference_data::reading references(*shared_.references);
    const auto g = shared_.circumstances(seen.partner.id, row.has_value(), {}, references);
    auto decided = context.handler_of(seen.command.type())->decide(row ? row->row.data() : empty.get(), seen.command.data(), g);
    if (!decided)
      r.refused = std::move(decided.why());
    else if (!decided->events.empty() || !decided->asks.empty())
      r.refused = rejection::failed("'" + context.name + "' was asked for what only reads, and wants to do more.");
    else
      r.answer = std::move(decided->answer);
  }
  on_reply(r);
}

void entity::on_reply(ask_reply& r) {
  if (!chain_) return;  // a late success: its ticket undoes it
  const auto at = std::find_if(chain_->questions.begin(), chain_->questions.end(), [&](const question& q) { return q.ask == r.ask; });
  if (at == chain_->questions.end()) return;
  record_answered(*chain_->cause, *at, r.refused && is_trouble(r.refused->kind), r.refused ? name_of(r.refused->kind) : std::string_view{});
  at->ask = 0;
  chain_->cause->depends_on = std::max(chain_->cause->depends_on, r.depends_on);
  if (r.refused) {
    const auto failed = std::move(chain_);
    busy_ = false;
    fail_chain(*failed, *r.refused);
    return handle_backlog();
  }
  *(chain_->replies.end() - (chain_->questions.end() - at)) = std::move(r.answer);
  if (r.ticket) chain_->held.push_back(r.ticket);
  if (--chain_->open > 0) return;
  auto complete = std::move(chain_);
  auto cause = std::move(complete->cause);
  decide_and_act(std::move(cause), std::move(complete));
  handle_backlog();
}

void entity::fail_chain(chain& c, const rejection& why) {
  c.held.clear();  // what did succeed is undone
  for (const auto& q : c.questions)
    if (q.ask != 0) record_answered(*c.cause, q, false, "not waited for");
  record_handled(*c.cause, is_trouble(why.kind), name_of(why.kind));
  // What must arrive is not consumed by a partner's failure: it comes again, and where that does not help, it is a dead letter. A partner
  // that is switched off or full says nothing about the message.
  const bool out_of_reach = why.kind == rejection_kind::stopped || why.kind == rejection_kind::overloaded;
  if (must_arrive(*c.cause) && is_trouble(why.kind)) return report_failure(std::move(c.cause), why.detail, !out_of_reach);
  if (c.if_refused.empty()) return refuse(c.cause, why);
  try {
    record_refused_chain(c.cause, std::move(c.if_refused), why);
  } catch (const std::exception& e) {
    if (!must_arrive(*c.cause)) c.cause->attempts = shared_.settings.poison_attempts;
    report_failure(std::move(c.cause), e.what());
  }
}

}  // namespace crema::actors
