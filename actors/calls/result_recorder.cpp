#include "actors/calls/result_recorder.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "actors/dispatch/delivery.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/queries/backlog.hpp"
#include "storage/layout/step_seed.hpp"

namespace crema::actors {

bool result_recorder::record(const call_attempt& c, call_result v, durable_callback when_durable) {
  const auto& m = *c.message;
  const auto& sender = shared_.system.contexts[m.from.context];
  if (v.result && sender.handler_of(v.result.type()) == nullptr)
    v = call_result::unknown("its result is '" + std::string(v.result.type().name) + "', which '" + sender.name + "' does not handle");
  const auto r = shared_.records.new_record({context_.index, 0, {}});
  copy_origin(*r, m);
  if (c.state->is_resolved) r->principal = principal(principal_kind::node_operator);
  r->consumed = {c.state->ref};
  if (v.result) {
    auto& result = r->messages.emplace_back();
    result.ref.where = shared_.locations.queue_of(m.from);
    result.to = m.from;
    result.from = m.to;
    result.correlation = m.correlation;
    result.trace = m.trace;
    result.principal = r->principal;
    result.is_external_fact = true;
    result.seed = storage::seed_sequence(m.seed).next("result", v.result.type().stored_name);
    result.payload = std::move(v.result);
  } else if (v.is != call_result::kind::succeeded) {
    r->dead_lettered = storage::dead_letter{m, v.reason, std::max(1U, c.state->tries), r->at};
  }
  const auto written = shared_.journal.append({.guard = guard_, .record = r, .on_durable = {std::move(when_durable)}, .deferrable = true});
  if (!written) return false;
  for (const auto& result : written->messages) shared_.dispatcher.dispatch(result);
  if (!written->dead_lettered) return true;
  ++shared_.status.dead_letters;
  telemetry::log(telemetry::level::error,
                 (m.call ? "a call did not succeed" : "a notification could not be delivered") +
                     with_program_name(" and went to the dead letters; see: crema deadletters list"),
                 {{"context", context_.name}, {"reason", v.reason}, {"id", entry_id_of(shared_.settings.place, written->sequence).text()}});
  return true;
}

bool result_recorder::acknowledge(const storage::outbox_ref& ref) {
  delivered_.push_back(ref);
  return consume_delivered();
}

bool result_recorder::on_consumed() {
  consuming_ = false;
  return consume_delivered();
}

// Appends one record that removes from the outbox all notifications that were delivered since the previous such record.
bool result_recorder::consume_delivered() {
  if (consuming_ || delivered_.empty()) return true;
  const auto r = shared_.records.new_record({context_.index, 0, {}});
  r->consumed = delivered_;
  consuming_ = true;
  return shared_.journal.append_and_notify({.guard = guard_, .record = r, .deferrable = true}, owner_,
                                           notifications_consumed{std::exchange(delivered_, {})}) != nullptr;
}

}  // namespace crema::actors
