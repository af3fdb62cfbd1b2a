// How a delivery ends if it makes no step: with a rejection to the caller, a message back to the sending aggregate, a dead letter, or a
// failure report to the supervisor.
#include "actors/entity/entity.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"

namespace crema::actors {

// Classifies an exception from a rule. If the rule has already made asks, and a caller is waiting, the command fails at once. Retrying it
// would make the participants repeat their work for each attempt.
handler_failed::cause entity::cause_of(const std::exception& e, const delivery& d, bool has_asked) {
  const bool is_fatal = dynamic_cast<const process::quarantined*>(&e) != nullptr || (has_asked && !d.is_durable());
  return is_fatal ? handler_failed::cause::fatal : handler_failed::cause::error;
}

void entity::report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is) {
  shared_.spans.mark(mark_kind::crash, *d,
                     is == handler_failed::cause::participant_unavailable ? "a participant was unavailable" : "its handler failed");
  ending_ = true;
  send_to(supervisor_ ? supervisor_ : shared_.directory.partition(identity_.guard.where).get(),
          handler_failed{identity_.id, identity_.incarnation, std::move(d), error, is});
  quit(caf::sec::runtime_error);
}

// A durable message has no caller that could learn of its rejection, so it is kept for an operator.
void entity::store_dead_letter(delivery& d, const rejection& why) {
  assert_that(d.is_durable(), "a rejection is stored only if no caller can receive it");
  const auto r = make_record(d, shared_.records.now());
  r->dead_lettered = dead_letter_of(d, why.detail, 1, identity_.guard.where, r->at);
  if (!consume_without_step(d, r)) return;
  ++shared_.contexts[declaration().index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a message was rejected by its rule and went to the dead letters; see: crema deadletters list"),
                 {{"aggregate", declaration().name + "/" + std::to_string(identity_.id)},
                  {"command", std::string(command_name(d.payload))},
                  {"reason", why.detail},
                  {"id", entry_id_of(shared_.settings.place, r->sequence).text()}});
}

// Consumes a rejected durable message, and sends the sender's on_rejected command in the same record. The sender is addressed by its id,
// because that command need not contain the sender's key.
void entity::send_rejection_to_sender(delivery& d, const rejection_handler& handler, const rejection& why) {
  storage::stored_message m;
  try {
    m.payload = steps().run([&] { return handler.make(d.payload.data(), why); });
  } catch (const std::exception& e) {
    return store_dead_letter(
        d, rejection::failed(why.detail +
                             " The sender could not be told of this rejection, because its on_rejected function failed: " + e.what()));
  }
  m.to = d.from;
  m.from = self();
  m.correlation = d.correlation;
  m.principal = d.principal;
  m.trace = own_span_;
  m.seed = d.seed.derive("rejection");
  m.ref.where = shared_.locations.queue_to(m.to, shared_.locations.shard_of(m.to));
  const auto r = make_record(d, shared_.records.now());
  r->messages.push_back(std::move(m));
  consume_without_step(d, r);
}

void entity::reject(const delivery_ptr& d, rejection why) {
  if (d->is<delivery::message>() && d->from.id != 0)
    if (const auto* const handler = shared_.system.contexts[d->from.context].rejection_handler_of(d->payload.type()))
      return send_rejection_to_sender(*d, *handler, why);
  if (d->is_durable()) return store_dead_letter(*d, why);
  depend_on_own_records(*d);
  if (entry_ != nullptr)
    entry_->reply = {entry_->ask, std::move(why), {}, d->depends_on};
  else
    shared_.dispatcher.reject(*d, std::move(why));
}

}  // namespace crema::actors
