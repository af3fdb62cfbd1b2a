#include "cluster/host/driver/actor_loop.hpp"

namespace crema::cluster {

actor_loop::actor_loop(environment& env, const actor_starter& start_actors, const published_status& status, input_queue& inputs,
                       read_access& readers)
    : env_(env),
      status_(status),
      readers_(readers),
      runner_({.start =
                   [this, &start_actors] {
                     set_failure({});
                     return start_actors(readers_.state, [this](const std::string& why) { set_failure(why); });
                   },
               .on_ended = [&inputs](std::uint64_t version) { inputs.post(input::actors_ended{version}); },
               .on_failure =
                   [&inputs](std::uint64_t version, const std::string& why) {
                     inputs.post(input::actors_failed{version, why});
                   }}),
      loop_(env.make_loop(loop_kind::waiting, [this] { return step(); })) {}

void actor_loop::attach(command_forwarder& forwarder, const node_requests& requests) noexcept {
  forwarder_ = &forwarder;
  requests_ = &requests;
}

instant actor_loop::step() {
  unique_lock lock(mutex_);
  const auto failure = failure_;
  lock.unlock();
  // Read after the failure, so that a failure is never judged by an older leadership than the one that has caused it.
  const auto [lead, version] = status_.leadership();
  const bool had_leader = requests_->has_leader();
  const auto next = runner_.step(*forwarder_, lead, version, failure, env_.now());
  if (had_leader != requests_->has_leader()) readers_.subscribers.wake();
  return next;
}

void actor_loop::set_failure(const std::string& why) {
  unique_lock lock(mutex_);
  failure_ = why;
  lock.unlock();
  wake();
}

}  // namespace crema::cluster
