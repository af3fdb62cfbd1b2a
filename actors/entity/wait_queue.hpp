#pragma once

#include <cstddef>
#include <functional>
#include <list>

#include "actors/transactions/chain.hpp"

namespace crema::actors {

/// The deliveries that wait for an aggregate while a chain holds it. Each has an age, and the oldest goes first. An ask that may overlap
/// lets others pass, because it may only wait for the steps that it would contradict.
class wait_queue {
 public:
  using predicate = std::function<bool(const delivery&)>;
  struct server {
    std::function<bool()> is_ready;
    predicate may_overlap;
    predicate holds_aggregate;                     ///< the chain of this ask does, so it goes before all commands
    std::function<bool(delivery_ptr& d)> try_now;  ///< returns false, and leaves the delivery, if it must still wait
  };

  bool empty() const noexcept { return commands_.empty() && asks_.empty(); }
  std::size_t size() const noexcept { return commands_.size() + asks_.size(); }
  /// Of the asks; null if there is none.
  chain_ptr oldest_chain() const { return asks_.empty() ? nullptr : asks_.front()->chain(); }
  /// Whether serve() would reach this ask, were it waiting.
  bool lets_pass(const delivery& ask, const predicate& may_overlap) const;

  void add(delivery_ptr d);
  /// For one whose turn had come.
  void put_back(delivery_ptr d);
  /// Offers each delivery whose turn it is.
  void serve(const server& by);
  void remove_asks_if(const std::function<bool(const delivery_ptr&)>& ends) { asks_.remove_if(ends); }
  void remove_commands_if(const std::function<bool(const delivery_ptr&)>& ends) { commands_.remove_if(ends); }

 private:
  bool has_command_before(const delivery& ask) const noexcept { return !commands_.empty() && commands_.front()->age < ask.chain()->age; }

  std::list<delivery_ptr> commands_;  // requests and messages, in the order of their arrival
  std::list<delivery_ptr> asks_;      // oldest chain first
};

}  // namespace crema::actors
