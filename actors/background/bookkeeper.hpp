// Sees to it that the books are counted from committed events, and stored. After a start it reads from the
// journal what came after the last checkpoint. Runs under the root; losing it loses nothing.
#pragma once

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

class bookkeeper : public base_actor {
 public:
  bookkeeper(caf::actor_config& cfg, services& shared);
  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "crema.bookkeeper"; }

 private:
  void read_journal();
  bool count_from_journal();
  void count();
  void write_down();

  services& shared_;
  int listener_ = 0;
  std::uint64_t written_up_to_;
  bool will_write_ = false;
};

}  // namespace crema::actors
