// A command in transit to an aggregate. It is never lost: the destructor returns an unhandled delivery to the receiver's supervisor, or
// rejects an unanswered ask. Any actor can therefore be killed at any time.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "core/completion.hpp"
#include "core/ports/command_port.hpp"
#include "storage/journal/record.hpp"

namespace crema::actors {

class message_dispatcher;

enum class delivery_kind : std::uint8_t {
  request,  ///< from the system facade: answered through on_answer
  ask,      ///< from another aggregate's chain: answered to reply_to
  message,  ///< durable: consumed by the receiver's record
  undo,     ///< durable: reverts a step that an asker did not confirm
};

struct delivery {
  delivery(message_dispatcher& by, delivery_kind is) : dispatcher(&by), kind(is) {}
  delivery(delivery&&) = default;
  delivery& operator=(delivery&&) = default;
  ~delivery();  ///< unless acknowledged, goes back to the receiver's supervisor

  /// Whether nobody waits for it any more. Ask only after it has waited in a queue: see caller::has_gone().
  bool is_abandoned() const { return client && client->has_gone(); }

  message_dispatcher* dispatcher;
  delivery_kind kind;
  completion progress = completion::not_done;  ///< unknown once its step is appended: only the journal can tell more
  bool acknowledged = false;                   ///< handled, refused or consumed
  std::uint8_t returns = 0;                    ///< how often it came back unhandled
  std::uint32_t attempts = 0;                  ///< how often its handler failed
  std::uint64_t epoch = 0;                     ///< the epoch in which its partition accepted it; 0: not yet
  storage::address to, from;
  value payload;  ///< empty for an undo that only consumes the hold
  std::uint64_t causation = 0;
  storage::address correlation;
  trace_context trace;
  bool compensating = false;
  std::int64_t deadline_ms = 0;          ///< steady clock; 0: none
  std::int64_t sent_us = 0;              ///< steady clock
  std::uint64_t depends_on = 0;          ///< the response waits until this record is durable
  bool may_be_duplicate = false;         ///< a fault may have duplicated it, so the receiver deduplicates
  std::shared_ptr<const caller> client;  ///< of a request and its first asks, if known
  bool marked = false;                   ///< it has a mark (span_recorder), so the spans that tie the mark to its step are kept too

  // request
  bool creates = false;
  std::optional<std::uint64_t> expected_version;
  as_read read_only;
  std::optional<idempotency_key> idempotency;
  response_handler on_answer;
  std::uint64_t replays = 0;  ///< the dead letter that its record removes; 0: none
  // ask
  std::uint64_t ask = 0;
  std::uint64_t chain = 0;      ///< shared by all asks of one step; 0 if it is not an ask
  bool continues_work = false;  ///< an earlier step has already been done for it, so it is served before new work
  caf::actor reply_to;
  value undo_command;
  // message, undo
  storage::outbox_ref ref;
  bool is_external_fact = false;
  bool is_named_timer = false;
};
using delivery_ptr = std::shared_ptr<delivery>;
/// The command's name, for spans and logs. An undo may have none.
inline std::string_view command_name(const value& command) noexcept { return command ? command.type().name : std::string_view("undo"); }
/// Copies the members that identify the conversation, which deliveries, stored messages and records share.
template <class To, class From>
void copy_origin(To& to, const From& from) {
  to.causation = from.causation;
  to.correlation = from.correlation;
  to.trace = from.trace;
}
/// Copies the members that a delivery and a stored message share, except the outbox position.
template <class To, class From>
void copy_message(To& copy, const From& original) {
  copy.to = original.to;
  copy.from = original.from;
  copy.payload = original.payload;
  copy.compensating = original.compensating;
  copy.is_external_fact = original.is_external_fact;
  copy_origin(copy, original);
}
/// Whether the delivery is durable, and so is redelivered until consumed. Any other delivery has a waiting caller.
inline bool is_guaranteed(const delivery& d) noexcept { return d.kind == delivery_kind::message || d.kind == delivery_kind::undo; }
/// Distinguishes operational failures from business rejections.
constexpr bool is_operational_error(rejection_kind k) noexcept {
  return k == rejection_kind::failed || k == rejection_kind::timed_out || k == rejection_kind::stopped || k == rejection_kind::overloaded;
}

/// The key as stored in the table `idempotency`.
inline std::string_view stored_key(const idempotency_key& k) noexcept {
  return {reinterpret_cast<const char*>(k.key.data()), k.key.size()};
}

using stored_message_ptr = std::shared_ptr<const storage::stored_message>;

}  // namespace crema::actors
