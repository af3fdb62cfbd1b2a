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

struct lane_is_on_disk {};

// Sends one outbox lane to a context in another shard, one batch at a time, and waits for each receipt. This preserves order, and limits a
// stalled receiver to one batch. If a batch or receipt is lost, the request layer repeats the batch, and `arrivals` deduplicates it.
class relay : public base_actor {
 public:
  relay(caf::actor_config& cfg, const relay_dependencies& shared, fence guard)
      : base_actor(cfg), shared_(shared), guard_(guard), to_(*storage::destination_shard(guard.where)) {}

  caf::behavior make_behavior() override {
    // Register before the barrier, so that later messages have a receiver.
    shared_.directory.relay(guard_.where).set(caf::actor_cast<caf::actor>(this));
    // After the barrier, messages that a predecessor consumed are also gone from disk.
    if (!shared_.journal.append_and_notify({.guard = guard_, .deferrable = true}, this, lane_is_on_disk{})) quit();
    return handle(
        [this](relay_wakeup m) {
          recorded_in_ = std::max(recorded_in_, m.sequence);
          wait_for_disk();
        },
        [this](lane_is_on_disk) {
          waits_for_disk_ = false;
          wait_for_disk();
          send_next();
        },
        [this](const response_to<message_batch>& receipt) {
          if (batch_.accept(receipt)) consume(receipt.what);
        });
  }

  void on_exit() override { batch_.cancel_all(); }

  const char* name() const override { return "crema.relay"; }

 private:
  // Only durable messages are sent.
  void wait_for_disk() {
    if (recorded_in_ == 0 || std::exchange(waits_for_disk_, true)) return;
    shared_.journal.when_durable(std::exchange(recorded_in_, 0),
                                 [self = caf::actor_cast<caf::actor>(this)] { send_to(self, lane_is_on_disk{}); });
  }

  void send_next() {
    if (!under_way_.empty()) return;
    message_batch next{shared_.types.contexts[guard_.where.context]};
    const auto prefix = storage::lane_prefix(guard_.where, shared_.types);
    const auto now = shared_.store.read();
    const auto at = storage::open_lane(*now, prefix);
    for (bool there = at->seek(storage::outbox_key({guard_.where, {taken_.sequence, taken_.index + 1}}, shared_.types));
         there && at->key().starts_with(prefix) && under_way_.size() < batch_messages_max && next.messages.size() < batch_bytes_max;
         there = at->next()) {
      under_way_.push_back(storage::parse_outbox_key(at->key(), shared_.types));
      next.messages.append(at->value().substr(1));  // skips the tag that distinguishes open records
    }
    if (under_way_.empty()) return;
    assert_that(taken_ < under_way_.front().id, "only messages without a receipt are sent");
    batch_.send(to_, std::move(next));
  }

  void consume(const batch_receipt& r) {
    taken_ = under_way_.back().id;
    const auto consumption = shared_.records.new_record({guard_.where.context, 0, {}});
    consumption->consumed = std::exchange(under_way_, {});
    if (!shared_.journal.append(
            {.guard = guard_, .record = consumption, .not_before = r.next_sequence, .deferrable = true, .is_bookkeeping = true}))
      return quit();
    send_next();
  }

  const relay_dependencies shared_;
  const fence guard_;
  const shard_id to_;
  storage::message_id taken_;                   // the last one that the other shard has
  std::vector<storage::outbox_ref> under_way_;  // the messages of the batch that has no receipt yet
  shard_requests<message_batch> batch_{&shared_.network, address()};
  std::uint64_t recorded_in_ = 0;  // the last record with a message, unless it is awaited
  bool waits_for_disk_ = true;
};

}  // namespace

caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard) {
  return parent.spawn<relay, caf::monitored>(shared, guard);
}

}  // namespace crema::actors
