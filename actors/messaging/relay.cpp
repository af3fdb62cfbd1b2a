#include "actors/messaging/relay.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t batch_messages_max = 1000, batch_bytes_max = 256U << 10U;
constexpr milliseconds send_again_after{500};

struct lane_is_on_disk {};
struct look_for_receipt {
  storage::message_id of;
};

// Sends one outbox lane to a context in another shard, one batch at a time, and waits for each receipt. This preserves order, and limits a
// stalled receiver to one batch. If a batch or receipt is lost, the batch is resent to that shard's leader, where `arrivals` deduplicates
// it.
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
        [this](const batch_receipt& r) { receive_receipt(r); },
        [this](const look_for_receipt& m) {
          if (under_way_ && under_way_->what.last == m.of) send_now();
        });
  }

  const char* name() const override { return "crema.relay"; }

 private:
  struct sent {
    message_batch what;
    std::vector<storage::outbox_ref> refs;
  };

  // Only durable messages are sent.
  void wait_for_disk() {
    if (recorded_in_ == 0 || std::exchange(waits_for_disk_, true)) return;
    shared_.journal.when_durable(std::exchange(recorded_in_, 0),
                                 [self = caf::actor_cast<caf::actor>(this)] { send_to(self, lane_is_on_disk{}); });
  }

  void send_next() {
    if (under_way_) return;
    under_way_ = read_next();
    if (under_way_) send_now();
  }

  void send_now() {
    assert_that(under_way_ && taken_ < under_way_->what.last, "only messages without a receipt are sent");
    shared_.send_to_shard(under_way_->what);
    send_after(this, send_again_after, look_for_receipt{under_way_->what.last});
  }

  std::optional<sent> read_next() const {
    sent next{{shared_.settings.place.shard, to_, shared_.types.contexts[guard_.where.context], {}, {}}, {}};
    auto& messages = next.what.messages;
    const auto prefix = storage::lane_prefix(guard_.where, shared_.types);
    const auto now = shared_.store.read();
    const auto at = storage::open_lane(*now, prefix);
    for (bool there = at->seek(storage::outbox_key({guard_.where, {taken_.sequence, taken_.index + 1}}, shared_.types));
         there && at->key().starts_with(prefix) && next.refs.size() < batch_messages_max && messages.size() < batch_bytes_max;
         there = at->next()) {
      next.refs.push_back(storage::parse_outbox_key(at->key(), shared_.types));
      messages.append(at->value().substr(1));  // skips the tag that distinguishes open records
    }
    if (next.refs.empty()) return std::nullopt;
    next.what.last = next.refs.back().id;
    return next;
  }

  void receive_receipt(const batch_receipt& r) {
    if (!under_way_ || r.last != under_way_->what.last) return;  // a duplicate receipt for a resent batch
    const auto consumption = shared_.records.new_record({guard_.where.context, 0, {}});
    consumption->consumed = std::move(under_way_->refs);
    if (!shared_.journal.append(
            {.guard = guard_, .record = consumption, .not_before = r.next_sequence, .deferrable = true, .is_bookkeeping = true}))
      return quit();
    taken_ = r.last;
    under_way_.reset();
    send_next();
  }

  const relay_dependencies shared_;
  const fence guard_;
  const shard_id to_;
  storage::message_id taken_;  // the last one that the other shard has
  std::optional<sent> under_way_;
  std::uint64_t recorded_in_ = 0;  // the last record with a message, unless it is awaited
  bool waits_for_disk_ = true;
};

}  // namespace

caf::actor spawn_relay(base_actor& parent, const relay_dependencies& shared, fence guard) {
  return parent.spawn<relay, caf::monitored>(shared, guard);
}

}  // namespace crema::actors
