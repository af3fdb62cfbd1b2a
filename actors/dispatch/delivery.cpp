#include "actors/dispatch/delivery.hpp"

#include <bit>

#include "actors/dispatch/message_dispatcher.hpp"
#include "core/base/process/step_label.hpp"

namespace crema::actors {

namespace {

std::uint64_t folded_id(const std::array<std::uint8_t, 16>& id) noexcept {
  const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(id);
  return process::mix(halves[0], halves[1]);
}

}  // namespace

delivery::~delivery() {
  if (!acknowledged) dispatcher->redeliver(std::move(*this));
}

// If a record is never committed, a later record gets the same position in the journal. The position alone therefore does not identify a
// message, and the trace id is included.
std::uint64_t delivery::identity() const noexcept {
  using process::mix;
  if (is<ask>()) return as<ask>().origin;
  if (is_durable()) return mix(mix(mix(folded_id(trace.trace_id), ref().id.sequence), ref().id.index), retries);
  return identity_of_request(as<request>().idempotency, trace) + as<request>().replays;
}

std::uint64_t identity_of_request(const std::optional<idempotency_key>& key, const trace_context& trace) noexcept {
  return key ? process::mix(folded_id(key->key), key->fingerprint)
             : process::mix(folded_id(trace.trace_id), std::bit_cast<std::uint64_t>(trace.span_id));
}

storage::dead_letter dead_letter_of(const delivery& d, std::string error, std::uint32_t attempts, storage::outbox_queue where,
                                    timestamp at) {
  storage::dead_letter letter{{}, std::move(error), attempts, at};
  copy_message(letter.message, d);
  letter.message.is_external_fact = d.is_external_fact();
  letter.message.ref.where = where;
  if (d.is<delivery::ask>()) letter.was = storage::dead_letter_kind::ask;
  if (d.is<delivery::request>()) {
    const auto& request = d.as<delivery::request>();
    letter.was = storage::dead_letter_kind::request;
    letter.creates = request.creates;
    letter.expected_version = request.expected_version;
    // The dead letter of an imported command gets no idempotency key, which prevents an operator from replaying it. The import itself sends
    // the command again.
    if (!d.is_import()) letter.idempotency = request.idempotency;
    letter.owners = request.owners;
    letter.kept = request.kept;
  }
  return letter;
}

}  // namespace crema::actors
