#pragma once

#include <cstdint>
#include <optional>

#include "actors/entity/entity_context.hpp"
#include "actors/transactions/open_decision.hpp"

namespace crema::actors {

/// Whether a batch may decide commands for the aggregates of this context, in place of their own actors.
bool may_bypass_actors(const entity_dependencies& shared, std::uint16_t context);

/// Sends the asks of a decision's rounds (kernel/decision.hpp), and hands their replies to the decision. `d` is the decision's command. All
/// constructor arguments must outlive this object.
class ask_rounds {
 public:
  ask_rounds(entity_context& entity, delivery& d, open_decision& decision) : e_(entity), shared_(entity.shared), d_(d), c_(decision) {}

  /// Returns the receivers of the asks that a rule has made. Throws if the declaration does not allow one of them.
  static std::vector<storage::address> receivers_of(const entity_context& entity, const outcome& o);
  static std::int64_t deadline_of_asks(const entity_dependencies& shared, const delivery& d, std::int64_t now_ms);

  void ask_for_rule(std::vector<storage::address> receivers, outcome&& o);
  /// Sends the asks that the command's searches need.
  void search();
  /// Returns false if there is no other shard that could answer a lookup.
  bool invalidate_copies(const kernel::row_name& row);
  void prepare(bool will_commit);
  void validate();

  /// Returns the operational error, such as a timeout, if the reply has one. It ends the decision.
  std::optional<rejection> on_reply(ask_reply& r, std::int64_t now_us);

 private:
  bool may_batch(const storage::address& first) const;
  ask_batch::entry add_pending_ask(storage::address to, value command, std::int64_t now_us);
  delivery_ptr make_ask(ask_batch::entry&& what, bool continues_work) const;
  void send(delivery_ptr ask, shard_id to) const;
  void ask_runtime(storage::address to, value command, shard_id in);
  std::optional<rejection> handle_reply(open_decision::pending_ask& q, ask_reply& r, std::int64_t now_us);

  entity_context& e_;
  const entity_dependencies& shared_;
  delivery& d_;
  open_decision& c_;
};

}  // namespace crema::actors
