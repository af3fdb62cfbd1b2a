// A delivery is a command on its way to an aggregate. A delivery is never lost: if it is destroyed before it was acknowledged, its
// destructor sends it to the receiver's supervisor again, or rejects it. Any actor can therefore be killed at any time.
#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "core/messages/completion.hpp"
#include "core/ports/command_port.hpp"
#include "core/values/merge_patch.hpp"
#include "kernel/retry_rule.hpp"
#include "kernel/transaction_age.hpp"
#include "storage/layout/record.hpp"

namespace crema::kernel {
struct transaction;
struct decision_path;
}  // namespace crema::kernel

namespace crema::actors {

class message_dispatcher;
struct ask_batch;
using kernel::decision_path;
using kernel::is_operational_error;
using kernel::transaction;

struct delivery {
  /// A command from a client, which arrives through the system facade.
  struct request {
    bool creates = false;
    std::optional<std::uint64_t> expected_version = {};
    echoed_fields read_only = {};
    std::optional<idempotency_key> idempotency = {};
    owner_claims owners = {};
    kept_fields kept = {};  ///< see command_request::kept
    /// If an operator replays a dead letter with this request, the id of that dead letter. The request's record removes the dead letter.
    /// The value is 0 for any other request.
    std::uint64_t replays = 0;
    response_handler on_answer = {};
    /// Whether the request has taken effect. It becomes `unknown` when the request's step is appended to the journal, because the append
    /// may or may not become durable.
    completion progress = completion::not_done;
    std::function<void()> on_appended = {};  ///< if set, it is called when the journal has accepted the request's step
    bool is_failure = false;                 ///< true if this stands for a rejected request whose failure is being recorded
  };
  /// A command from another aggregate, as part of a transaction.
  struct ask {
    caf::actor reply_to = {};
    std::uint64_t number = 0;  ///< the number by which the actor `reply_to` matches the reply to this ask
    std::shared_ptr<actors::transaction> transaction = {};
    std::uint64_t caller_span = 0;  ///< the id of the trace span in which the asking aggregate made this ask
    /// True if the transaction has already done earlier work. Such an ask is served before new work, so that the earlier work is not
    /// wasted.
    bool continues_work = false;
    std::uint64_t origin = 0;  ///< the identity() of the request or message that began the transaction
    /// The time, on the steady clock, since which the receiver has been working on this ask. It is 0 while the ask waits in a mailbox, and
    /// while the receiver waits for replies to its own asks. The bulkhead reads this time, so that its circuit breaker does not count
    /// waiting as slowness of the receiver.
    std::shared_ptr<std::atomic<std::int64_t>> own_time_since_us = {};
    /// If an injected fault has duplicated the ask, both copies share this flag, and the first copy to arrive sets it.
    std::shared_ptr<std::atomic<bool>> has_arrived = {};
    std::shared_ptr<const decision_path> asker = {};
    /// True once the receiver, while handling this ask, has asked further aggregates. The ask must then not be handled again in the same
    /// attempt of the transaction, because those aggregates would take their steps twice.
    bool has_asked = false;
    /// Set if the delivery carries a batch of asks. `to` and `payload` are then copied from one entry of the batch.
    std::shared_ptr<ask_batch> batch = {};
    std::uint64_t token = 0;  ///< set by the receiver if its reply is tentative (see kernel::tentative_reply)
  };
  /// A durable message. It stays in the outbox until a record of the receiver consumes it.
  struct message {
    storage::outbox_ref ref;
    bool is_external_fact = false;
    bool is_named_timer = false;
  };
  using any_kind = std::variant<request, ask, message>;

  delivery(message_dispatcher& by, any_kind of) : dispatcher(&by), kind(std::move(of)) {}
  delivery(delivery&&) = default;
  delivery& operator=(delivery&&) = default;
  /// Redelivers or rejects the delivery, unless it was acknowledged.
  ~delivery();

  template <class Kind>
  bool is() const noexcept {
    return std::holds_alternative<Kind>(kind);
  }
  template <class Kind>
  const Kind& as() const noexcept {
    assert_that(is<Kind>(), "a delivery is used only as its own kind");
    return *std::get_if<Kind>(&kind);
  }
  template <class Kind>
  Kind& as() noexcept {
    return const_cast<Kind&>(std::as_const(*this).as<Kind>());
  }

  /// Whether this is a durable message, which is redelivered until it is consumed. Requests and asks have a waiting caller instead.
  bool is_durable() const noexcept { return is<message>(); }
  /// The message's position in the outbox. Requires is_durable().
  const storage::outbox_ref& ref() const noexcept { return as<message>().ref; }
  bool is_external_fact() const noexcept { return is<message>() && as<message>().is_external_fact; }
  bool is_named_timer() const noexcept { return is<message>() && as<message>().is_named_timer; }
  /// The transaction to which this ask belongs. Null if the delivery is not an ask.
  const std::shared_ptr<actors::transaction>& transaction() const noexcept {
    static const std::shared_ptr<actors::transaction> none;
    return is<ask>() ? as<ask>().transaction : none;
  }
  bool is_batch() const noexcept { return is<ask>() && as<ask>().batch; }
  bool is_replay() const noexcept { return is<request>() && as<request>().replays != 0; }
  bool is_import() const noexcept { return is<request>() && as<request>().idempotency && as<request>().idempotency->is_of_import; }
  std::optional<idempotency_key> idempotency() const { return is<request>() ? as<request>().idempotency : std::nullopt; }
  /// Whether the client has disconnected, and so no longer waits for the response. Call this only after the delivery has waited in a queue:
  /// see caller::has_disconnected().
  bool is_abandoned() const { return client && client->has_disconnected(); }

  /// A hash that stays the same when this command is delivered again, even by another node or after a client's retry with the same
  /// idempotency key. A replay or retry by an operator gets a different hash.
  std::uint64_t identity() const noexcept;
  /// These two functions stop and start the measurement of how long the receiver works on an ask (ask::own_time_since_us). They do nothing
  /// if the delivery is not an ask. start_own_time() does not restart a measurement that is running.
  void stop_own_time() const noexcept {
    if (auto* const since_us = own_time_since_us()) since_us->store(0, std::memory_order_relaxed);
  }
  void start_own_time(std::int64_t now_us) const noexcept {
    if (auto* const since_us = own_time_since_us(); since_us != nullptr && *since_us == 0)
      since_us->store(now_us, std::memory_order_relaxed);
  }
  std::atomic<std::int64_t>* own_time_since_us() const noexcept { return is<ask>() ? as<ask>().own_time_since_us.get() : nullptr; }

  message_dispatcher* dispatcher;
  any_kind kind;
  bool acknowledged = false;   ///< true once the delivery has been handled, rejected or consumed
  std::uint8_t retries = 0;    ///< how often an operator has retried the message
  std::uint8_t returns = 0;    ///< how often the delivery came back unhandled from a terminated actor
  std::uint32_t attempts = 0;  ///< how often the handler has failed on this delivery
  /// The epoch of the partition supervisor that accepted the delivery; each restart of a supervisor begins a new epoch. The value is 0
  /// until a supervisor has accepted the delivery.
  std::uint64_t epoch = 0;
  storage::address to, from;
  value payload;
  std::uint64_t causation = 0;
  storage::address correlation;
  trace_context trace;
  crema::principal principal;
  storage::step_seed seed;  ///< absent if no stored message has caused the command, so that a restore cannot repeat its step
  /// The client that caused the command. For a durable message, this is set only if the client is a signed-in customer.
  process::sender_id sender;
  /// True if handling the command involves stored data, in the command itself, in the aggregate's state or in a reply. If the handler then
  /// crashes, the client `sender` is not blamed, because another client may have stored the data that caused the crash.
  bool uses_stored_data = false;
  std::int64_t deadline_ms = 0;  ///< on the steady clock; 0 if there is no deadline
  std::int64_t sent_us = 0;      ///< when the delivery was first sent, on the steady clock
  /// The response must wait until the record with this sequence is durable.
  std::uint64_t depends_on = 0;
  /// The journal records on which the replies of the participants depend. The record that this delivery produces lists these records as its
  /// causes.
  std::vector<storage::record_ref> causes;
  kernel::transaction_age age;
  /// If true, no step of the transaction overlaps, because a tentative step of an earlier attempt has not held.
  bool forbids_overlap = false;
  /// If true, the transaction's searches are for update, because an earlier attempt was the victim of a deadlock. Otherwise many
  /// transactions that search and then write would all deadlock again, each time that one of them commits.
  bool was_deadlocked = false;
  /// True if the rule has looked up reference data. Running the rule again on the same state could then give a different result.
  bool has_looked_up = false;
  std::array<std::uint8_t, 8> span_id{};  ///< the id of the span in which the delivery is handled
  std::int64_t began_us = 0;              ///< when the handling began, on the steady clock
  /// True if an injected fault may have duplicated the delivery, so that the receiver must check for duplicates.
  bool may_be_duplicate = false;
  /// The waiting client, if it is known. It is set on a request, and on the asks that the request's rule makes before it has got any reply.
  std::shared_ptr<const caller> client;
  /// True if a delay or a failure of this delivery has been recorded as a trace span (a mark, see mark_kind). The delivery's other spans
  /// are then kept too, even if the trace is not sampled.
  bool marked = false;
};
using delivery_ptr = std::shared_ptr<delivery>;
/// The value that delivery::identity() returns for a request with this idempotency key and trace.
std::uint64_t identity_of_request(const std::optional<idempotency_key>& key, const trace_context& trace) noexcept;
/// The command's name, for spans and logs.
inline std::string_view command_name(const value& command) noexcept { return command ? command.type().name : std::string_view(); }
/// Copies the members that say where a command came from: causation, correlation, trace, principal and seed. Deliveries, stored messages
/// and records all have these members.
template <class To, class From>
void copy_origin(To& to, const From& from) {
  to.causation = from.causation;
  to.correlation = from.correlation;
  to.trace = from.trace;
  to.principal = from.principal;
  to.seed = from.seed;
}
/// Copies the members that every delivery shares with a stored message.
template <class To, class From>
void copy_message(To& copy, const From& original) {
  copy.to = original.to;
  copy.from = original.from;
  copy.payload = original.payload;
  copy_origin(copy, original);
}
/// Builds the dead letter for a delivery. `where` is the receiver's outbox queue.
storage::dead_letter dead_letter_of(const delivery& d, std::string error, std::uint32_t attempts, storage::outbox_queue where,
                                    timestamp at);

/// The bytes under which an idempotency key is stored in the table `idempotency`.
inline std::string_view stored_key(const idempotency_key& k) noexcept {
  return {reinterpret_cast<const char*>(k.key.data()), k.key.size()};
}

using stored_message_ptr = std::shared_ptr<const storage::stored_message>;

}  // namespace crema::actors
