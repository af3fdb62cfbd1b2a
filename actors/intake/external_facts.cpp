#include "actors/intake/external_facts.hpp"

#include <memory>
#include <utility>

#include "actors/intake/pending_operation.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/queries/backlog.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Handles a webhook's message whose receiving aggregate does not exist. The declaration of the external service that sent the webhook may
// replace the message's command with a command for another aggregate. Returns false if it does not.
bool redirect(const services& shared, storage::stored_message& m) {
  const auto* const sender = shared.system.find_context(m.principal.id());
  auto command = sender != nullptr && sender->service && sender->service->redirect ? sender->service->redirect(m.payload) : value();
  const auto* const receiver = command ? shared.system.receiver_of(command.type()) : nullptr;
  if (receiver == nullptr || !receiver->key_of) return false;
  m.to = {receiver->index, 0, receiver->key_of(command)};
  m.ref.where = shared.locations.queue_to(m.to, shared.locations.shard_of(m.to, command));
  m.payload = std::move(command);
  return true;
}

}  // namespace

bool has_aggregate(const services& shared, const storage::address& a) {
  if (!a.key.empty()) return true;
  const auto& context = shared.system.contexts[a.context];
  const auto now = shared.store.read();
  const auto is_in = [&](collection_id rows) { return now->get(storage::table::state, storage::row_key(rows, a.id)).has_value(); };
  return context.resource && (is_in(context.resource->id) || (context.archived && is_in(storage::archive_of(context.id))));
}

void store_external_fact(services& shared, command_request request, response_handler on_answer) {
  const auto pending = std::make_shared<pending_operation>([respond_with = std::move(on_answer)](std::optional<rejection> why) {
    respond_with({std::move(why), {}, false});
  });
  const auto& context = shared.system.contexts[request.context];
  const auto r = shared.records.new_record({context.index, 0, {}});
  storage::stored_message m;
  m.to = {context.index, request.id.value_or(0), request.id ? std::string() : context.key_of(request.command)};
  m.ref.where = shared.locations.queue_of(m.to);
  m.from = r->subject;
  m.trace = r->trace = request.trace;
  m.principal = r->principal = request.principal;
  m.is_external_fact = true;
  m.seed = shared.dispatcher.new_seed(r->at);
  m.payload = std::move(request.command);
  if (shared.dispatcher.without_capacity(m) != nullptr)
    return pending->answer(rejection::overloaded(
        "Too many messages are waiting for the context that receives this webhook (runtime.outboxMax). Send the webhook again later."));
  bool has_receiver = false;
  try {
    has_receiver = has_aggregate(shared, m.to);
  } catch (const storage::storage_error& e) {
    telemetry::log(telemetry::level::error, "the aggregate that receives a webhook cannot be read from the store", {{"error", e.what()}});
    return pending->answer(
        rejection::failed("The aggregate that receives this webhook cannot be read from the store. The node's log has the cause."));
  }
  m.correlation = r->correlation = has_receiver ? m.to : r->subject;
  has_receiver = has_receiver || redirect(shared, m);
  if (has_receiver)
    r->messages.push_back(std::move(m));
  else
    r->dead_lettered = storage::dead_letter{m, "There is no " + context.name + " " + std::to_string(m.to.id) + ".", 1, r->at};
  const auto written = shared.journal.append({.record = r, .on_durable = {[pending] { pending->answer({}); }}});
  if (!written) return pending->answer(rejection::stopped("The node is stopping."));
  if (has_receiver) return shared.dispatcher.dispatch(written->messages.front());
  ++shared.contexts[context.index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a webhook belongs to no aggregate and went to the dead letters; see: crema deadletters list"),
                 {{"reason", written->dead_lettered->error}, {"id", entry_id_of(shared.settings.place, written->sequence).text()}});
}

}  // namespace crema::actors
