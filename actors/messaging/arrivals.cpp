#include "actors/messaging/arrivals.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include <crema/text.hpp>
#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

struct predecessor_is_on_disk {};
struct check_senders {};
struct inquiry_is_due {
  incoming<outbox_inquiry> inquiry;
};

// Records each message from another shard exactly once: the record that stores the messages also stores the id of the sender's last
// message, so duplicates are recognized. The messages are then dispatched like local messages.
class arrivals : public base_actor {
 public:
  arrivals(caf::actor_config& cfg, const arrivals_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.journal.after_durable(this, predecessor_is_on_disk{});
    return handle([this](predecessor_is_on_disk) { is_ready_ = true; },
                  [this](const incoming_batch& a) {
                    if (is_ready_ && admits(a.what) && take(a.from, a.what)) confirm_when_durable(a.done);
                    gate_.proceed();
                  },
                  [this](const lost_batches& lost) {
                    const auto is_taken = [this](const auto& batch) { return take(batch.first, batch.second); };
                    if (is_ready_ && std::ranges::all_of(lost.by_sender, is_taken)) confirm_when_durable(lost.done);
                  },
                  [this](const timer_clearance& wanted) {
                    gate_.request(wanted);
                    schedule_check();
                  },
                  [this](check_senders) {
                    is_check_scheduled_ = false;
                    gate_.check_timeouts();
                    schedule_check();
                  },
                  [this](const response_to<outbox_inquiry>& answer) { gate_.handle_response(answer); },
                  [this](const incoming<outbox_inquiry>& inquiry) { shared_.journal.after_durable(this, inquiry_is_due{inquiry}); },
                  [this](const inquiry_is_due& m) { m.inquiry.respond(gate_.answer(m.inquiry.from, m.inquiry.what)); });
  }

  void on_exit() override { gate_.cancel(); }

  const char* name() const override { return "crema.arrivals"; }

 private:
  std::uint16_t index_of(const message_batch& b) const { return index_of_context(shared_.types, to_number(b.context)); }

  bool admits(const message_batch& b) const {
    return !shared_.admission.rejection_for(change_source::other_shard) && shared_.dispatcher.has_capacity(index_of(b));
  }

  void schedule_check() {
    if (gate_.is_waiting() && !std::exchange(is_check_scheduled_, true)) send_after(this, timer_gate::check_interval, check_senders{});
  }

  storage::message_id& last_from(shard_id from, stored_id context) {
    const auto [at, fresh] = last_.try_emplace({from, context});
    if (fresh) at->second = storage::read_arrivals(*shared_.store.read(), from, context);
    return at->second;
  }

  // Decodes the batch into `into`. Returns false at the first message that this version cannot read. That message and all later messages
  // stay in the sender's outbox.
  bool decode(shard_id from, const message_batch& b, std::vector<storage::stored_message>& into) const {
    const auto reader = "The context " + in_quotes(shared_.system.contexts[index_of(b)].name);
    try {
      for (wire::reader in(b.messages); !in.done();) into.push_back(storage::decode_message(in, shared_.types));
    } catch (const decode_error& e) {
      shared_.unreadable.report(reader, from, e.what());
      return false;
    }
    shared_.unreadable.clear(reader, from);
    return true;
  }

  // Records the batch's new messages. Returns true if all messages of the batch are now recorded.
  bool take(shard_id from, const message_batch& b) {
    std::vector<storage::stored_message> fresh;
    const bool is_readable = decode(from, b, fresh);
    std::erase_if(fresh, [&](const auto& m) { return m.ref.id <= last_from(from, b.context); });
    if (record(from, b, std::move(fresh))) return is_readable;
    quit();
    return false;
  }

  void confirm_when_durable(const std::function<void(const batch_receipt&)>& done) {
    const auto confirm = [done, &log = shared_.journal, recorded_in = recorded_in_] {
      const batch_receipt receipt{log.durable()};
      assert_that(recorded_in < receipt.next_sequence, "a receipt leaves only after its messages are durable");
      done(receipt);
    };
    shared_.journal.append({.on_durable = {confirm}});
  }

  // Returns false if the journal rejects the record.
  bool record(shard_id from, const message_batch& b, std::vector<storage::stored_message> messages) {
    if (messages.empty()) return true;
    const auto last = messages.back().ref.id;
    assert_that(is_ready_, "messages are recorded only after the predecessor's position is durable");
    assert_that(last_from(from, b.context) < messages.front().ref.id, "a message from another shard is recorded once");
    for (auto& m : messages) {
      m.first_id = m.ref.id;
      // Clear the id of the causing record, because a sequence of the sending shard would mean nothing in this shard. The journal replaces
      // the 0 with the sequence of the new record.
      m.causation = 0;
      m.ref.where = m.fan_out_cursor  ? storage::outbox_queue{m.to.context, storage::fan_out_partition}
                    : m.is_outbound() ? storage::outbox_queue{m.to.context, storage::call_partition}
                                      : shared_.locations.queue_of(m.to);
    }
    // `not_before` gives this record a higher sequence than the sender's record, so that effects follow their cause when the shards' events
    // are merged. The append can be deferrable, because confirm_when_durable() then requests a commit anyway.
    append_request request{.record = shared_.records.new_record({index_of(b), 0, {}}), .not_before = last.sequence + 1, .deferrable = true};
    request.record->arrived_from = from;
    request.record->messages = std::move(messages);
    const auto written = shared_.journal.append(std::move(request));
    if (!written) return false;
    last_from(from, b.context) = last;
    recorded_in_ = written->sequence;
    for (const auto& m : written->messages) {
      if (shared_.system.contexts[m.to.context].creates_child(m.payload.type())) shared_.contexts[m.to.context].note_allocated(m.to.id);
      shared_.dispatcher.dispatch(m);
    }
    return true;
  }

  const arrivals_dependencies shared_;
  bool is_ready_ = false;  // true once all records of this actor's predecessor are durable
  // The id of the last message that was appended, by sending shard and receiving context.
  std::map<std::pair<shard_id, stored_id>, storage::message_id> last_;
  timer_gate gate_{shared_, address(),
                   [this](shard_id from, stored_id context) { return is_ready_ ? last_from(from, context) : storage::message_id{}; }};
  std::uint64_t recorded_in_ = 0;  // the sequence of the last record that this actor appended
  bool is_check_scheduled_ = false;
};

}  // namespace

caf::actor spawn_arrivals(base_actor& parent, const arrivals_dependencies& shared) {
  return parent.spawn<arrivals, caf::monitored>(shared);
}

}  // namespace crema::actors
