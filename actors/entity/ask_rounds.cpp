#include "actors/entity/ask_rounds.hpp"

#include <algorithm>

#include "actors/transactions/remote/ask_client.hpp"

namespace crema::actors {

bool may_bypass_actors(const entity_dependencies& shared, std::uint16_t context) {
  const auto& status = shared.contexts[context];
  // A batch bypasses the mailboxes, and must not overtake a durable message that waits there.
  if (status.outbox.load() > 0) return false;
  // Injected faults and simulated delays act only on an aggregate's own actor.
  return !shared.faults.watching() && status.settings.slow_max.count() <= 0;
}

std::vector<storage::address> ask_rounds::receivers_of(const entity_context& entity, const outcome& o) {
  const auto& own = entity.declaration();
  std::vector<storage::address> receivers;
  receivers.reserve(o.asks.size());
  for (const auto& request : o.asks) {
    const auto command = request.command.type().name;
    const auto* receiver = entity.shared.system.receiver_of(request.command.type());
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
    receivers.push_back({receiver->index, receiver->key_of ? 0 : request.to.value_or(entity.identity.id),
                         entity.steps().key_of(*receiver, request.command)});
  }
  return receivers;
}

std::int64_t ask_rounds::deadline_of_asks(const entity_dependencies& shared, const delivery& d, std::int64_t now_ms) {
  const auto limit_ms = now_ms + shared.settings.ask_time_limit.count();
  return d.deadline_ms != 0 ? std::min(limit_ms, d.deadline_ms) : limit_ms;
}

void ask_rounds::ask_for_rule(std::vector<storage::address> receivers, outcome&& o) {
  const bool continues_work = !d_.is<delivery::request>() || !c_.replies.empty();
  storage::seed_sequence seeds(d_.seed ? d_.seed.derive("asks " + std::to_string(c_.replies.size())) : d_.seed);
  c_.if_rejected = std::move(o.if_rejected);
  c_.begin_round(open_decision::round::rule, o.asks.size(), e_.asks + 1);
  const auto now_us = shared_.time.steady_us();
  const auto here = shared_.settings.place.shard;
  // One batch of asks for each receiving context. The batch is null if the asks to that context must be sent one by one.
  std::vector<std::pair<std::uint16_t, std::shared_ptr<ask_batch>>> batches;
  for (std::size_t i = 0; i < o.asks.size(); ++i) {
    auto& request = o.asks[i];
    const auto shard = shared_.locations.shard_of(receivers[i], request.command, !request.to);
    auto ask = add_pending_ask(std::move(receivers[i]), std::move(request.command), now_us);
    if (d_.seed) ask.seed = seeds.next("ask", ask.command.type().stored_name, request.to ? std::to_string(*request.to) : ask.to.key);
    auto batch = std::ranges::find(batches, ask.to.context, [](const auto& b) { return b.first; });
    if (shard == here && batch == batches.end())
      batch = batches.emplace(batch, ask.to.context, may_batch(ask.to) ? std::make_shared<ask_batch>() : nullptr);
    if (shard != here || !batch->second) {
      send(make_ask(std::move(ask), continues_work), shard);
      continue;
    }
    auto& entries = batch->second->entries;
    if (entries.size() == 1) entries.reserve(1 + o.asks.size() - i);
    entries.push_back(std::move(ask));
  }
  for (auto& [context, batch] : batches) {
    if (!batch) continue;
    batch->continues_work = continues_work;
    auto ask = make_ask(ask_batch::entry(batch->entries.front()), continues_work);
    ask->as<delivery::ask>().batch = std::move(batch);
    // If the context has no bulkhead at the moment, the message is destroyed, and its destructor returns the batch to this entity
    // undecided.
    send_to(shared_.directory.bulkhead(context).get(), std::move(ask));
  }
}

// Whether the asks that the rule has just made to one context may be sent as a batch. `first` is the receiver of the first of these asks.
bool ask_rounds::may_batch(const storage::address& first) const {
  const auto& context = shared_.contexts[first.context];
  // A batch is decided without starting the actors of its receivers. A new aggregate is likely to get further messages soon, so send it an
  // ordinary ask, which starts its actor.
  if (first.key.empty() && !context.recorded.may_contain(first.id)) return false;
  return may_bypass_actors(shared_, first.context);
}

void ask_rounds::search() {
  const auto& asks = c_.searches->pending.asks;
  c_.begin_round(open_decision::round::search, asks.size(), e_.asks + 1);
  for (const auto& [of, in] : asks) ask_runtime({of->what.context->index, 0, {}}, encode_search(of->what), in);
}

// A shard whose processes have all ended has no valid copy. Its next leader will ask this shard, and learn of the change, because the row
// is already invalid here.
bool ask_rounds::invalidate_copies(const kernel::row_name& row) {
  const auto place = shared_.settings.place;
  c_.begin_round(open_decision::round::invalidation, place.shards - 1, e_.asks + 1);
  const auto command = value::of(invalidate_row{static_cast<std::int64_t>(row.by_id), static_cast<std::int64_t>(row.by_key)});
  for (shard_id to = 0; to < place.shards; ++to)
    if (to != place.shard && !shared_.partners->network().has_ended(to)) ask_runtime({e_.declaration().index, 0, {}}, command, to);
  return !c_.pending_asks.empty();
}

void ask_rounds::prepare(bool will_commit) {
  c_.begin_round(open_decision::round::preparation, c_.unprepared.size(), e_.asks + 1);
  for (const auto& [reply, index] : c_.unprepared)
    ask_runtime(reply.from, value::of(prepare_step{static_cast<std::int64_t>(reply.token), will_commit}), reply.shard);
}

// Asks each other shard in which the transaction has read to confirm that it still holds the transaction's shared locks. The transaction
// acquires no more locks from now on. The confirmations therefore prove that it held all its locks at the same time, as two-phase locking
// requires.
void ask_rounds::validate() {
  const auto reads = shared_.transactions.with([&](kernel::protocol&) { return c_.transaction->remote.reads; });
  c_.begin_round(open_decision::round::validation, reads.size(), e_.asks + 1);
  for (const auto& read : reads) ask_runtime({read.context, 0, {}}, value::of(validate_reads{read.participation}), read.shard);
}

void ask_rounds::ask_runtime(storage::address to, value command, shard_id in) {
  send(make_ask(add_pending_ask(std::move(to), std::move(command), shared_.time.steady_us()), true), in);
}

ask_batch::entry ask_rounds::add_pending_ask(storage::address to, value command, std::int64_t now_us) {
  c_.pending_asks.push_back({++e_.asks, new_span_id(e_.random), command_name(command), to.context, to.id, now_us});
  return {e_.asks, std::move(to), std::move(command), {}, c_.pending_asks.back().span_id};
}

// Builds the delivery for one ask. `continues_work` is true if the transaction has already done earlier work, which gives the ask priority.
// All asks that the rule makes together get the same deadline.
delivery_ptr ask_rounds::make_ask(ask_batch::entry&& what, bool continues_work) const {
  auto a = std::make_shared<delivery>(shared_.dispatcher, delivery::ask{caf::actor_cast<caf::actor>(&e_.actor),
                                                                        what.ask,
                                                                        c_.transaction,
                                                                        c_.path->last.span,
                                                                        continues_work,
                                                                        e_.step.identity,
                                                                        {},
                                                                        {},
                                                                        c_.path});
  a->to = std::move(what.to);
  a->from = e_.self();
  a->payload = std::move(what.command);
  a->causation = d_.causation;
  a->correlation = d_.correlation;
  a->principal = d_.principal;
  a->seed = what.seed;
  a->sender = d_.sender;
  a->uses_stored_data = d_.uses_stored_data;
  a->forbids_overlap = d_.forbids_overlap;
  a->was_deadlocked = d_.was_deadlocked;
  a->trace = e_.own_span;
  a->trace.span_id = what.span_id;
  a->deadline_ms = deadline_of_asks(shared_, d_, c_.pending_asks.front().began_us / 1000);
  if (!continues_work) a->client = d_.client;
  return a;
}

void ask_rounds::send(delivery_ptr ask, shard_id to) const {
  if (to == shared_.settings.place.shard) return shared_.dispatcher.deliver_ask(std::move(ask));
  send_to(shared_.directory.ask_client.get(), std::make_unique<outgoing_ask>(std::move(ask), to));
}

std::optional<rejection> ask_rounds::on_reply(ask_reply& r, std::int64_t now_us) {
  if (!r.batch) return handle_reply(*c_.find_pending(r.ask), r, now_us);
  for (auto& entry : r.batch->entries) {
    auto* const q = c_.find_pending(entry.ask);
    if (q == nullptr) break;
    if (!entry.reply)
      send(make_ask(std::move(entry), r.batch->continues_work), shared_.settings.place.shard);
    else if (auto failure = handle_reply(*q, *entry.reply, now_us))
      return failure;
  }
  return std::nullopt;
}

std::optional<rejection> ask_rounds::handle_reply(open_decision::pending_ask& q, ask_reply& r, std::int64_t now_us) {
  // A preparation meets the transaction's own steps, which look like stored data. It brings other data only if it revises a reply.
  if (r.uses_stored_data && c_.present != open_decision::round::preparation) e_.note_stored_data(d_);
  auto own = d_.trace;
  own.span_id = q.span_id;
  const bool failed = r.rejected && is_operational_error(r.rejected->kind);
  if (failed) shared_.spans.mark(mark_kind::rejection, q.what, {q.context, q.id, {}}, own, r.rejected->detail);
  const auto note = r.rejected ? name_of(r.rejected->kind) : std::string_view();
  shared_.spans.record({"ask", q.what, q.context, q.id, own, e_.own_span.span_id, q.began_us, now_us, failed, note, {}, r.marked});
  d_.depends_on = std::max(d_.depends_on, r.depends_on);
  if (failed) return std::move(r.rejected);
  if (r.rejected) {
    c_.on_rejection(q, std::move(*r.rejected), std::move(r.tentative));
    return std::nullopt;
  }
  if (c_.present == open_decision::round::search) try {
      c_.searches->on_reply(static_cast<std::size_t>(&q - c_.pending_asks.data()), r.answer);
    } catch (const decode_error& e) {
      return rejection::stopped(std::string("The result of a search in another shard cannot be read: ") + e.what() + ".");
    }
  if (!c_.rejected) d_.causes.insert(d_.causes.end(), r.causes.begin(), r.causes.end());
  c_.on_answer(q, std::move(r.answer), std::move(r.tentative));
  if (c_.has_revised_replies) e_.note_stored_data(d_);
  return std::nullopt;
}

}  // namespace crema::actors
