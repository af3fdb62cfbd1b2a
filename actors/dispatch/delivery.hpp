// A command in transit to an aggregate. It is never lost: the destructor returns an unhandled delivery to the receiver's supervisor, or
// rejects an unanswered ask. Any actor can therefore be killed at any time.
#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <compare>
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
#include "storage/layout/record.hpp"

namespace crema::actors {

class message_dispatcher;
struct ask_batch;
struct chain;
struct decision_path;

/// When a command first began its chain, or first waited. It stays when the chain runs again. In a conflict, the older one goes first.
struct chain_age {
  std::int64_t began_ms = 0;  ///< wall clock
  std::uint64_t number = 0;   ///< 0: it has none yet
  shard_id shard = 0;
  friend auto operator<=>(const chain_age&, const chain_age&) = default;
};

struct delivery {
  /// From the system facade.
  struct request {
    bool creates = false;
    std::optional<std::uint64_t> expected_version = {};
    as_read read_only = {};
    std::optional<idempotency_key> idempotency = {};
    owner_claims owners = {};
    std::uint64_t replays = 0;  ///< the dead letter that its record removes; 0: none
    response_handler on_answer = {};
    completion progress = completion::not_done;  ///< unknown once its step is appended: only the journal can tell more
  };
  /// From another aggregate's chain.
  struct ask {
    caf::actor reply_to = {};
    std::uint64_t number = 0;  ///< identifies the reply at reply_to
    std::shared_ptr<actors::chain> chain = {};
    std::uint64_t asker_span = 0;  ///< see storage::journal_record::asker_span
    bool continues_work = false;   ///< an earlier step has already been done for it, so it is served before new work
    std::uint64_t origin = 0;      ///< the identity() of the request or message that began the chain
    /// Shared with the bulkhead: since when the receiver itself has been at work on it, on the steady clock. 0 while it waits behind other
    /// deliveries, or for the receiver's own partners.
    std::shared_ptr<std::atomic<std::int64_t>> own_time_since_us = {};
    std::shared_ptr<std::atomic<bool>> has_arrived = {};  ///< shared with the duplicate that a fault has made
    std::shared_ptr<const decision_path> asker = {};
    bool has_asked = false;                 ///< its receiver has asked others for it, so it must not be handled again in this attempt
    std::shared_ptr<ask_batch> batch = {};  ///< set: the delivery stands for these asks, and `to` and `payload` are those of one of them
  };
  /// Durable: consumed by the receiver's record.
  struct message {
    storage::outbox_ref ref;
    bool is_external_fact = false;
    bool is_named_timer = false;
  };
  using any_kind = std::variant<request, ask, message>;

  delivery(message_dispatcher& by, any_kind of) : dispatcher(&by), kind(std::move(of)) {}
  delivery(delivery&&) = default;
  delivery& operator=(delivery&&) = default;
  ~delivery();  ///< unless acknowledged, goes back to the receiver's supervisor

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

  /// Whether it is redelivered until it is consumed. Any other delivery has a waiting caller.
  bool is_durable() const noexcept { return is<message>(); }
  /// Its position in the outbox. Requires is_durable().
  const storage::outbox_ref& ref() const noexcept { return as<message>().ref; }
  bool is_external_fact() const noexcept { return is<message>() && as<message>().is_external_fact; }
  bool is_named_timer() const noexcept { return is<message>() && as<message>().is_named_timer; }
  /// Of an ask; else null.
  const std::shared_ptr<actors::chain>& chain() const noexcept {
    static const std::shared_ptr<actors::chain> none;
    return is<ask>() ? as<ask>().chain : none;
  }
  bool is_batch() const noexcept { return is<ask>() && as<ask>().batch; }
  bool is_replay() const noexcept { return is<request>() && as<request>().replays != 0; }
  bool is_import() const noexcept { return is<request>() && as<request>().idempotency && as<request>().idempotency->is_of_import; }
  std::optional<idempotency_key> idempotency() const { return is<request>() ? as<request>().idempotency : std::nullopt; }
  /// Whether nobody waits for it any more. Ask only after it has waited in a queue: see caller::has_gone().
  bool is_abandoned() const { return client && client->has_gone(); }

  /// Recognizes it when it is delivered again, also by another node or after a client's retry with the same key. An operator's replay or
  /// retry changes it.
  std::uint64_t identity() const noexcept;
  /// See ask::own_time_since_us. These do nothing for other kinds. A time that is already running is not started again.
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
  bool acknowledged = false;   ///< handled, refused or consumed
  std::uint8_t retries = 0;    ///< by an operator
  std::uint8_t returns = 0;    ///< how often it came back unhandled
  std::uint32_t attempts = 0;  ///< how often its handler failed
  std::uint64_t epoch = 0;     ///< the epoch in which its partition accepted it; 0: not yet
  storage::address to, from;
  value payload;
  std::uint64_t causation = 0;
  storage::address correlation;
  trace_context trace;
  crema::principal principal;
  process::sender_id sender;                ///< of a durable message, only if it is a customer who has signed in
  bool uses_stored_data = false;            ///< in its command, its state or a reply, so no failure counts against `sender`
  std::int64_t deadline_ms = 0;             ///< steady clock; 0: none
  std::int64_t sent_us = 0;                 ///< steady clock
  std::uint64_t depends_on = 0;             ///< the response waits until this record is durable
  std::vector<storage::record_ref> causes;  ///< what its partners have told it, for its record
  chain_age age;
  bool locks_lookups = false;             ///< its rule, and those of its participants, lock the reference data that they look up
  bool has_looked_up = false;             ///< its rule has used more than its state and command, so a second decision could differ
  std::array<std::uint8_t, 8> span_id{};  ///< of its handling
  std::int64_t began_us = 0;              ///< likewise; steady clock
  bool may_be_duplicate = false;          ///< a fault may have duplicated it, so the receiver deduplicates
  std::shared_ptr<const caller> client;   ///< of a request and its first asks, if known
  bool marked = false;                    ///< it has a mark (span_recorder), so the spans that tie the mark to its step are kept too
};
using delivery_ptr = std::shared_ptr<delivery>;
/// See delivery::identity().
std::uint64_t identity_of_request(const std::optional<idempotency_key>& key, const trace_context& trace) noexcept;
/// The command's name, for spans and logs.
inline std::string_view command_name(const value& command) noexcept { return command ? command.type().name : std::string_view(); }
/// Copies the members that identify the conversation, which deliveries, stored messages and records share.
template <class To, class From>
void copy_origin(To& to, const From& from) {
  to.causation = from.causation;
  to.correlation = from.correlation;
  to.trace = from.trace;
  to.principal = from.principal;
}
/// Copies the members that every delivery shares with a stored message.
template <class To, class From>
void copy_message(To& copy, const From& original) {
  copy.to = original.to;
  copy.from = original.from;
  copy.payload = original.payload;
  copy_origin(copy, original);
}
/// `where`: the receiver's lane.
storage::dead_letter dead_letter_of(const delivery& d, std::string error, std::uint32_t attempts, storage::lane where, timestamp at);
/// Distinguishes operational failures from business rejections.
constexpr bool is_operational_error(rejection_kind k) noexcept {
  return k == rejection_kind::failed || k == rejection_kind::timed_out || k == rejection_kind::stopped || k == rejection_kind::overloaded ||
         k == rejection_kind::fenced;
}

/// The key as stored in the table `idempotency`.
inline std::string_view stored_key(const idempotency_key& k) noexcept {
  return {reinterpret_cast<const char*>(k.key.data()), k.key.size()};
}

using stored_message_ptr = std::shared_ptr<const storage::stored_message>;

}  // namespace crema::actors
