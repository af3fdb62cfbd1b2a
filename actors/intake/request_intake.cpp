#include "actors/intake/request_intake.hpp"

#include <set>
#include <string>
#include <utility>

#include "actors/intake/external_facts.hpp"
#include "actors/reports/reports.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/values/nested.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

bool has_personal_text(const value& command, const std::set<std::string, std::less<>>& among) {
  bool has = false;
  for_each_value(command, [&](const field_place& at, const scalar& s) {
    const auto* const text = std::get_if<std::string_view>(&s);
    has = has || (at.field.personal && text != nullptr && among.contains(*text));
  });
  return has;
}

}  // namespace

rejection not_replayable(std::string_view why) { return rejection::conflict("This dead letter cannot be replayed: " + std::string(why)); }

void request_intake::execute(command_request r, response_handler on_answer) {
  if (r.is_external_fact) {
    if (auto why = rejection_of_request()) return on_answer({std::move(*why), {}, false});
    return store_external_fact(shared_, std::move(r), std::move(on_answer));
  }
  on_answer = after_copying(r.context, std::move(on_answer), r.time_limit);
  if (r.idempotency) {
    const auto key = *r.idempotency;
    assert_that(!key.is_of_import, "the lines of an import go through import_lines(), which skips those that are done");
    if (!keys_.enter(key, on_answer)) return;
    on_answer = [this, key, first = std::move(on_answer)](command_response a) {
      const auto others = keys_.leave(key);
      first(a);
      a.replayed = !a.rejected;
      for (const auto& also : others) also(a);
    };
    // The stored response is looked up only now, when no other request with this key can be in progress.
    if (auto before = stored_response(key)) return on_answer(std::move(*before));
  }
  const auto time_limit = r.time_limit;
  auto client = r.client && r.idempotency ? keys_.callers_of(*r.idempotency, std::move(r.client)) : std::move(r.client);
  auto d = prepare(std::move(r));
  if (!d) return on_answer({d.why(), {}, false});
  (*d)->client = std::move(client);
  submit(std::move(*d), time_limit, std::move(on_answer));
}

// The delivery is marked as acknowledged until it is submitted, so that destroying it has no effect.
result<delivery_ptr> request_intake::prepare(command_request&& r) {
  if (auto why = rejection_of_request()) return std::move(*why);
  if (const auto names = shared_.directory.names_being_erased.get(); names && has_personal_text(r.command, *names))
    return rejection::overloaded("This request names a person whose data is being erased. Nothing was changed; try again later.");
  const bool creates = !r.id;
  auto d = std::make_shared<delivery>(shared_.dispatcher, delivery::request{creates, r.expected_version, std::move(r.read_only),
                                                                            r.idempotency, std::move(r.owners), std::move(r.kept)});
  d->acknowledged = true;
  d->to = {r.context, r.id.value_or(0), {}};
  const auto& context = shared_.system.contexts[r.context];
  d->payload = std::move(r.command);
  d->trace = r.trace;
  d->principal = std::move(r.principal);
  d->sender = r.sender;
  if (creates && !context.key_of) d->to.id = shared_.contexts[r.context].allocate_id(context, shared_.settings);
  if (r.id && d->is_import() && context.lets_import_choose_id(d->payload.type())) shared_.contexts[r.context].note_allocated(*r.id);
  if (context.key_of) try {
      const process::step_label step{command_name(d->payload), context.name, 0, d->identity(), d->sender};
      if (creates) d->to.key = process::run_step(step, [&] { return context.key_of(d->payload); });
      if (!creates) d->to = storage::read_address(*shared_.store.read(), context, *r.id, shared_.types);
    } catch (const std::exception& e) {
      telemetry::log(telemetry::level::error, "a command was rejected, because the function that computes its aggregate's key failed",
                     {{"context", context.name}, {"error", e.what()}});
      return rejection::failed("The context '" + context.name + "' failed to handle the request.");
    }
  d->correlation = d->to;
  return d;
}

// Wraps `on_answer` for a command that changes reference data, so that a successful response waits until the other shards have copied the
// change. The wait lasts at most reference_data::sync_time_limit. It also ends after three quarters of `time_limit`, which leaves time to
// send the response.
//
// A stored response that is returned for a retry with the same idempotency key waits too. The first attempt may have been interrupted after
// its commit, but before the other shards had copied the change.
response_handler request_intake::after_copying(std::uint16_t context, response_handler on_answer, milliseconds time_limit) {
  if (shared_.settings.place.shards == 1 || !shared_.system.contexts[context].is_reference_data)
    return on_answer;  // a single shard has no copier
  return
      [this, respond_with = std::move(on_answer), deadline_ms = shared_.time.steady_ms() + time_limit.count() * 3 / 4](command_response a) {
        if (a.rejected) return respond_with(std::move(a));
        const auto answer = std::make_shared<command_response>(std::move(a));
        const auto pending = std::make_shared<pending_operation>([respond_with, answer](std::optional<rejection> why) {
          respond_with(why ? command_response{std::move(why), {}, false} : std::move(*answer));
        });
        const auto copied = [answer, pending](const sync_result& found) {
          for (const auto shard : found.missing)
            telemetry::log(telemetry::level::warn,
                           "a shard has not confirmed a change of reference data; the change is sent again until the shard confirms it",
                           {{"shard", std::to_string(shard)}});
          answer->pending_shards = found.missing;
          pending->answer({});
        };
        if (const auto running = answers_.enter())
          shared_.references->sync(answers_.guard(copied), milliseconds(deadline_ms - shared_.time.steady_ms()));
      };
}

// Returns the response that is stored for this idempotency key, if any. A stored response that cannot be read is an error and is not
// treated as absent, because the request may already have been executed.
std::optional<command_response> request_intake::stored_response(const idempotency_key& key) const try {
  const auto now = shared_.store.read();
  const auto bytes = now->get(storage::table::idempotency, stored_key(key));
  if (!bytes) return std::nullopt;
  const auto entry = storage::decode_idempotency(*bytes);
  const auto sequence = storage::decode_row_header(entry.row_bytes).sequence;
  if (shared_.ages.has_expired(entry.at, sequence)) return std::nullopt;
  // `state` is null if the context has been removed from the system.
  const auto* const state = shared_.system.contexts[index_of_context(shared_.types, to_number(entry.context))].state;
  if (entry.fingerprint != key.fingerprint || state == nullptr) return command_response{key_reused(), {}, false};
  command_response response{std::nullopt, storage::decode_row(*state, entry.id, entry.row_bytes), true};
  const auto r = storage::read_record(*now, sequence, shared_.types);
  if (!r) throw decode_error("record " + std::to_string(sequence) + " is missing");
  response.children = children_created_by(*r, shared_.system);
  response.answer = decode_answer(r->answer);
  return response;
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "cannot read the stored response of an idempotency key", {{"error", e.what()}});
  return command_response{
      rejection::internal(
          "The stored response for this Idempotency-Key cannot be read, so the request was not repeated. The node's log has the cause."),
      {},
      false};
}

std::optional<rejection> request_intake::rejection_of_request() const {
  if (!runs_()) return rejection::stopped("The node is stopping.");
  return shared_.admission.rejection_for(change_source::client);
}

void request_intake::submit(delivery_ptr d, milliseconds time_limit, response_handler on_answer) {
  d->acknowledged = false;
  auto& requests = shared_.requests;
  const bool must_wait = ++requests.in_flight > requests.running_max() || requests.queued > 0;
  const auto now_us = shared_.time.steady_us();
  d->deadline_ms = now_us / 1000 + time_limit.count();
  d->as<delivery::request>().on_answer = [&requests, respond_with = std::move(on_answer)](command_response a) {
    requests.note_response();
    respond_with(std::move(a));
  };
  if (const auto queue = must_wait ? shared_.directory.admission.get() : caf::actor())
    return send_to(queue, queued_request(std::move(d), now_us, requests));
  shared_.dispatcher.deliver(std::move(d));
}

void request_intake::replay(std::uint64_t id, const storage::dead_letter& letter, const pending_operation::done_handler& done) {
  const auto key = *letter.idempotency;
  if (!keys_.enter_alone(key)) return done(not_replayable("a request with its Idempotency-Key is being handled."));
  // The stored response is looked up again, now that no other request with this key can be in progress.
  if (const auto before = stored_response(key)) {
    for (const auto& also : keys_.leave(key)) also(*before);
    return done(not_replayable(key_answered));
  }
  auto answer_all = [this, key, done](command_response a) {
    a.replayed = !a.rejected;
    for (const auto& also : keys_.leave(key)) also(a);
    done(std::move(a.rejected));
  };
  if (auto why = rejection_of_request()) return answer_all({std::move(*why), {}, false});
  auto d = std::make_shared<delivery>(shared_.dispatcher,
                                      delivery::request{letter.creates, letter.expected_version, {}, key, letter.owners, letter.kept, id});
  d->to = letter.message.to;
  d->payload = letter.message.payload;
  copy_origin(*d, letter.message);
  submit(std::move(d), command_request().time_limit, std::move(answer_all));
}

}  // namespace crema::actors
