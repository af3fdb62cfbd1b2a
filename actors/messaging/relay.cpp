#include "actors/messaging/relay.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/network/message_batch.hpp"
#include "actors/network/shard_requests.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t batch_messages_max = 1000, batch_bytes_max = 256U << 10U;

struct queue_is_on_disk {};

// Sends one outbox queue to a context in another shard, one batch at a time, and waits for each receipt. This preserves order, and limits a
// stalled receiver to one batch. If a batch or receipt is lost, the request layer repeats the batch, and `arrivals` deduplicates it.
class relay : public base_actor {
 public:
  relay(caf::actor_config& cfg, const relay_dependencies& shared, fence guard)
      : base_actor(cfg), shared_(shared), guard_(guard), to_(*storage::destination_shard(guard.where)) {}

  caf::behavior make_behavior() override {
    // Register in the directory before the first read of the outbox is scheduled, so that each message is either found by that read or
    // wakes this actor.
    shared_.directory.relay(guard_.where).set(caf::actor_cast<caf::actor>(this));
    // Wait until all earlier appends are durable. The stored outbox then no longer has the messages that the previous relay has delivered.
    if (!shared_.journal.append_and_notify({.guard = guard_, .deferrable = true}, this, queue_is_on_disk{})) quit();
    return handle(
        [this](relay_wakeup m) {
          recorded_in_ = std::max(recorded_in_, m.sequence);
          wait_for_disk();
        },
        [this](queue_is_on_disk) {
          waits_for_disk_ = false;
          wait_for_disk();
          send_next();
        },
        [this](const response_to<message_batch>& receipt) {
          if (batch_.accept(receipt)) consume_in_flight(receipt.what);
        });
  }

  void on_exit() override { batch_.cancel_all(); }

  const char* name() const override { return "crema.relay"; }

 private:
  // Waits until the latest recorded message is durable, because only durable messages are sent.
  void wait_for_disk() {
    if (recorded_in_ == 0 || std::exchange(waits_for_disk_, true)) return;
    shared_.journal.when_durable(std::exchange(recorded_in_, 0),
                                 [self = caf::actor_cast<caf::actor>(this)] { send_to(self, queue_is_on_disk{}); });
  }

  void send_next() {
    if (!in_flight_.empty()) return;
    message_batch next{shared_.types.contexts[guard_.where.context]};
    const auto prefix = storage::queue_prefix(guard_.where, shared_.types);
    const auto now = shared_.store.read();
    const auto at = storage::open_queue(*now, prefix);
    for (bool there = at->seek(storage::outbox_key({guard_.where, {acknowledged_.sequence, acknowledged_.index + 1}}, shared_.types));
         there && at->key().starts_with(prefix) && in_flight_.size() < batch_messages_max && next.messages.size() < batch_bytes_max;
         there = at->next()) {
      in_flight_.push_back(storage::parse_outbox_key(at->key(), shared_.types));
      // Skips the first byte, a tag that distinguishes messages from intents and commit decisions.
      next.messages.append(at->value().substr(1));
    }
    if (in_flight_.empty()) return;
    assert_that(acknowledged_ < in_flight_.front().id, "only messages without a receipt are sent");
    batch_.send(to_, std::move(next));
  }

  void consume_in_flight(const batch_receipt& r) {
    acknowledged_ = in_flight_.back().id;
    const auto consumption = shared_.records.new_record({guard_.where.context, 0, {}});
    consumption->consumed = std::exchange(in_flight_, {});
    if (!shared_.journal.append(
            {.guard = guard_, .record = consumption, .not_before = r.next_sequence, .deferrable = true, .is_control_record = true}))
      return quit();
    send_next();
  }

  const relay_dependencies shared_;
  const fence guard_;
  const shard_id to_;
  storage::message_id acknowledged_;            // the last message that the other shard has confirmed
  std::vector<storage::outbox_ref> in_flight_;  // the messages of the batch that has no receipt yet
  shard_requests<message_batch> batch_{&shared_.network, address()};
  // The sequence of the newest record with a message for this relay. It is reset to 0 when the relay begins to wait for that record to
  // become durable.
  std::uint64_t recorded_in_ = 0;
  bool waits_for_disk_ = true;
};

}  // namespace

caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard) {
  return parent.spawn<relay, caf::monitored>(shared, guard);
}

}  // namespace crema::actors
