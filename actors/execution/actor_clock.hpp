// Delivers the delayed messages of one actor system, on a thread that all actor systems share. It replaces CAF's own clock, which needs a
// thread for each system, and wakes that thread for each message. Receive timeouts, request timeouts and groups are not supported, because
// Crema's actors do not use them. Thread-safe.
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/mailbox_element.hpp>
#include <map>
#include <memory>
#include <utility>

#include "core/base/process/loop_pool.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

class actor_clock final : public caf::actor_clock {
 public:
  explicit actor_clock(process::loop_pool& threads) : loop_(threads.make_loop([this] { return deliver_due(); })) {}

  /// Stops the clock. No message is delivered after this call.
  void stop() { loop_->stop(); }

  void schedule_message(time_point at, caf::strong_actor_ptr receiver, caf::mailbox_element_ptr content) override;
  void cancel_all() override;

  void schedule_message(time_point, caf::group, caf::strong_actor_ptr, caf::message) override;
  void set_ordinary_timeout(time_point, caf::abstract_actor*, caf::atom_value, std::uint64_t) override { reject(); }
  void set_multi_timeout(time_point, caf::abstract_actor*, caf::atom_value, std::uint64_t) override { reject(); }
  void set_request_timeout(time_point, caf::abstract_actor*, caf::message_id) override { reject(); }
  void cancel_ordinary_timeout(caf::abstract_actor*, caf::atom_value) override {}
  void cancel_request_timeout(caf::abstract_actor*, caf::message_id) override {}
  void cancel_timeouts(caf::abstract_actor*) override {}

 private:
  static void reject();
  process::instant deliver_due();

  // Never destroy a message while holding this mutex, because the message's destructor may schedule another message.
  mutex mutex_;
  std::multimap<time_point, std::pair<caf::strong_actor_ptr, caf::mailbox_element_ptr>> waiting_ GUARDED_BY(mutex_);
  const std::unique_ptr<process::event_loop> loop_;
};

}  // namespace crema::actors
