#include "actors/messaging/arrivals.hpp"

#include "base/telemetry/log.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {
struct predecessor_is_on_disk {};
}  // namespace

caf::behavior arrivals::make_behavior() {
  shared_.journal.after_durable(this, predecessor_is_on_disk{});
  return handle([this](predecessor_is_on_disk) { is_ready_ = true; },
                [this](const arriving& a) {
                  if (!is_ready_ || !shared_.dispatcher.has_room(a.what.context)) return;
                  try {
                    take(a);
                  } catch (const decode_error& e) {
                    telemetry::log(telemetry::level::error, "what another shard sends cannot be read, and waits there",
                                   {{"shard", std::to_string(a.what.from)}, {"why", e.what()}});
                  }
                });
}

storage::message_id& arrivals::last_from(shard_id from, std::uint16_t context) {
  const auto [at, fresh] = last_.try_emplace({from, context});
  if (fresh) at->second = storage::read_arrivals(*shared_.store.read(), from, context);
  return at->second;
}

void arrivals::take(const arriving& a) {
  const auto& b = a.what;
  auto& last = last_from(b.from, b.context);
  append_request request;
  request.on_durable.push_back([done = a.done, receipt = batch_receipt{b.from, b.to, b.context, b.last}, &log = shared_.journal]() mutable {
    receipt.next_sequence = log.durable();
    done(receipt);
  });
  if (b.last <= last) {
    shared_.journal.append(std::move(request));
    return;
  }
  request.record = shared_.new_record({b.context, 0, {}});
  request.record->arrived_from = b.from;
  for (wire::reader in(b.messages); !in.done();) {
    auto m = storage::decode_message(in, shared_.types);
    if (m.ref.id <= last) continue;
    m.first_id = m.ref.id;
    m.causation = 0;  // this record's: sequences of another shard mean nothing here
    m.ref.where = shared_.lane_of(m.to);
    request.record->messages.push_back(std::move(m));
  }
  request.not_before = b.last.sequence + 1;  // so that what follows comes later in the events of all shards
  const auto written = shared_.journal.append(std::move(request));
  if (!written) return quit();
  last = b.last;
  for (const auto& m : written->messages) shared_.dispatcher.dispatch(m);
}

}  // namespace crema::actors
