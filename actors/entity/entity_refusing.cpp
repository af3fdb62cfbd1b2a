// How a delivery ends without a step: as a rejection, an answer to its sender, a dead letter or a failure.
#include "actors/entity/entity.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"

namespace crema::actors {

// A caller learns at once of a failure that follows the asks, so that its partners do not work for each further attempt.
handler_failed::cause entity::cause_of(const std::exception& e, const delivery& d, bool has_asked) {
  const bool is_fatal = dynamic_cast<const process::quarantined*>(&e) != nullptr || (has_asked && !d.is_durable());
  return is_fatal ? handler_failed::cause::fatal : handler_failed::cause::error;
}

void entity::report_failure(delivery_ptr d, const std::string& error, handler_failed::cause is) {
  shared_.spans.mark(mark_kind::crash, *d,
                     is == handler_failed::cause::partner_unavailable ? "a partner was unavailable" : "its handler failed");
  ending_ = true;
  send_to(supervisor_ ? supervisor_ : shared_.directory.partition(who_.guard.where).get(),
          handler_failed{who_.id, who_.incarnation, std::move(d), error, is});
  quit(caf::sec::runtime_error);
}

// A durable message has no caller that could learn of its rejection, so it is kept for an operator.
void entity::store_dead_letter(delivery& d, const rejection& why) {
  assert_that(d.is_durable(), "a rejection is stored only if no caller can receive it");
  const auto r = make_record(d, shared_.records.now());
  r->dead_lettered = dead_letter_of(d, why.detail, 1, who_.guard.where, r->at);
  if (!consume_by(d, r)) return;
  ++shared_.contexts[declaration().index].dead_letters;
  telemetry::log(telemetry::level::error,
                 with_program_name("a message was rejected by its rule and went to the dead letters; see: crema deadletters list"),
                 {{"aggregate", declaration().name + "/" + std::to_string(who_.id)},
                  {"command", std::string(command_name(d.payload))},
                  {"reason", why.detail},
                  {"id", entry_id_of(shared_.settings.place, r->sequence).text()}});
}

// Consumes the message, and sends the answer in the same record. The sender is found by its number, as the answer need not have its key.
void entity::answer_sender(delivery& d, const rejection_handler& handler, const rejection& why) {
  storage::stored_message m;
  try {
    m.payload = steps().run([&] { return handler.make(d.payload.data(), why); });
  } catch (const std::exception& e) { return store_dead_letter(d, rejection::failed(why.detail + " on_rejected has failed: " + e.what())); }
  m.to = d.from;
  m.from = self();
  m.correlation = d.correlation;
  m.principal = d.principal;
  m.trace = own_span_;
  m.ref.where = shared_.locations.lane_to(m.to, shared_.locations.shard_of(m.to));
  const auto r = make_record(d, shared_.records.now());
  r->messages.push_back(std::move(m));
  consume_by(d, r);
}

void entity::refuse(const delivery_ptr& d, rejection why) {
  if (d->is<delivery::message>() && d->from.id != 0)
    if (const auto* const handler = shared_.system.contexts[d->from.context].rejection_handler_of(d->payload.type()))
      return answer_sender(*d, *handler, why);
  if (d->is_durable()) return store_dead_letter(*d, why);
  depend_on_own_records(*d);
  if (entry_ != nullptr)
    entry_->reply = {entry_->ask, std::move(why), {}, d->depends_on};
  else
    shared_.dispatcher.refuse(*d, std::move(why));
}

}  // namespace crema::actors
