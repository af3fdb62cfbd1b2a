// Gives each message to its aggregate, and restarts the ones that fail: one supervisor for each partition of a context. Owns no business
// data: losing it loses nothing.
//
// Every message to an aggregate comes through here, so that there is one writer for each. A failed aggregate restarts from its
// durable state with a back-off and gets the message again; a message that fails too often goes to the dead letters.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "actors/entity/active_entities.hpp"
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/inbox.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

/// What came lately over a link that repeats, bounded: the second of two is known again.
class recently_heard {
 public:
  using name = std::pair<std::uint64_t, std::uint64_t>;
  bool first_time(name n) {
    if (!names_.insert(n).second) return false;
    order_.push_back(n);
    if (order_.size() > names_max) {
      names_.erase(order_.front());
      order_.pop_front();
    }
    return true;
  }

 private:
  static constexpr std::size_t names_max = 10000;
  std::set<name> names_;
  std::deque<name> order_;
};

class partition_supervisor : public base_actor {
 public:
  partition_supervisor(caf::actor_config& cfg, services& shared, const context_declaration& context, fence guard);

  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.partition"; }

 private:
  void open_lane();
  void read_lane();
  void forward_from_disk(delivery_ptr d);
  void cannot_read(const std::string& why);
  void go_live();
  bool admit_requests();
  void unstash(std::initializer_list<delivery_kind> kinds);
  void receive(delivery_ptr d);
  void receive_parked();
  bool came_before(const delivery& d);
  void forward(delivery_ptr d);
  void on_handler_failed(handler_failed& m);
  void restart_later(std::uint64_t id);
  void give_up(delivery_ptr d, const std::string& error);
  void undo_later(delivery_ptr d, const std::string& error);
  void dead_letter(delivery& d, const std::string& error);

  services& shared_;
  const context_declaration& context_;
  const fence guard_;
  inbox inbox_;
  std::deque<delivery_ptr> stash_;  // until the reading from disk is done
  active_entities entities_;
  std::map<storage::outbox_ref, delivery_ptr> failing_undos_;  // each until its next try
  recently_heard heard_asks_, heard_messages_;
  bool admits_requests_ = false;  // requests, asks and undos wait until the first barrier
};

}  // namespace crema::actors
