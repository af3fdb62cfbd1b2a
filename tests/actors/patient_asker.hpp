// Acts as account 1: asks a ledger to book, and holds the ticket until the test releases it. The step is durable and pending.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/supervision/services.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/actors/test_system.hpp"

namespace crema::testing {

class patient_asker {
 public:
  patient_asker(stepped_node& n, const std::string& name) : replies_(std::make_shared<std::vector<actors::ask_reply_ptr>>()) {
    const auto self = n.node().actor_system().spawn<keeper>(replies_);
    auto d =
        std::make_shared<actors::delivery>(n.shared().dispatcher, actors::delivery::ask{self, 1, 0, value::of(unbook{name, "patient", 1})});
    d->to = {n.system().context_named("ledger").index, 0, name};
    d->from = {0, 1, {}};
    d->payload = value::of(book{name, "patient", 1});
    d->correlation = d->from;
    n.shared().dispatcher.deliver(std::move(d));
    n.run_until_idle();
    REQUIRE(replies_->size() == 1);
    REQUIRE(replies_->front()->ticket);
  }
  void give_up() { replies_->clear(); }

 private:
  struct keeper final : actors::base_actor {
    keeper(caf::actor_config& config, std::shared_ptr<std::vector<actors::ask_reply_ptr>> into)
        : base_actor(config), all(std::move(into)) {}
    caf::behavior make_behavior() override {
      return handle([this](const actors::ask_reply_ptr& r) { all->push_back(r); });
    }
    std::shared_ptr<std::vector<actors::ask_reply_ptr>> all;
  };
  std::shared_ptr<std::vector<actors::ask_reply_ptr>> replies_;
};

}  // namespace crema::testing
