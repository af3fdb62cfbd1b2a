#include "cluster/host/leadership/actor_runner.hpp"

#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::milliseconds poll_every{1};
// How long running commands get to finish during a leadership transfer. A command that takes longer has an unknown outcome, unless it has
// an idempotency key, which allows a retry at the next leader.
constexpr std::chrono::seconds finishing_max{2};
// When the node stops, open transactions get `abort_after` to finish, and are then aborted. Finishing and aborting together are limited to
// `ending_max`, so that waiting callers do not time out.
constexpr std::chrono::milliseconds abort_after{1000}, ending_max{1500};
constexpr std::chrono::seconds starting_max{2};  // after this, actors get requests even if they are not ready

}  // namespace

instant actor_runner::step(command_forwarder& forwarder, const leadership_state& lead, std::uint64_t leadership_version,
                           const std::string& failure, instant now) {
  if (std::exchange(leadership_version_, leadership_version) != leadership_version) {
    forwarder.stop_serving();
    enter(phase::finishing, now);
  }
  if (!failure.empty() && (phase_ == phase::starting || phase_ == phase::serving)) return fail(failure);
  switch (phase_) {
    case phase::idle:
    case phase::serving: break;
    case phase::finishing:
      if (lead.is_transferring && failure.empty() && forwarder.has_unrepeatable_command() && now - since_ < finishing_max)
        return now + poll_every;
      enter(phase::ending_transactions, now);
      [[fallthrough]];
    // A stopping node first ends its open transactions. If no other node takes over, the shard will have no leader that could tell other
    // shards to release the locks of these transactions.
    case phase::ending_transactions:
      if (lead.is_stopping && failure.empty() && actors_.end_transactions && now - since_ < ending_max &&
          !actors_.end_transactions(now - since_ >= abort_after))
        return now + poll_every;
      return change(forwarder, lead, now);
    // Keep the requests waiting until the actors are ready. Contexts that are still starting would reject them.
    case phase::starting:
      if (since_ > now) since_ = now;
      if (actors_.facade && !actors_.facade->ready() && now - since_ < starting_max) return now + poll_every;
      if (actors_.facade) forwarder.serve(lead.term, actors_.facade);
      telemetry::log(telemetry::level::info, "this node is now the leader", {{"term", std::to_string(lead.term)}});
      enter(phase::serving, now);
  }
  return event_loop::when_woken;
}

// Stops the old actors, and starts new actors if this node leads. Both can take a while, so the timeout for becoming ready starts only with
// the next call of step().
instant actor_runner::change(command_forwarder& forwarder, const leadership_state& lead, instant now) try {
  end(forwarder);
  enter(lead.is_here ? phase::starting : phase::idle, instant::max());
  if (!lead.is_here) {
    ports_.on_ended(leadership_version_);
    return event_loop::when_woken;
  }
  term_ = lead.term;
  actors_ = ports_.start();
  return now;
} catch (const std::exception& e) { return fail(e.what()); }

instant actor_runner::fail(const std::string& why) {
  phase_ = phase::idle;
  ports_.on_failure(leadership_version_, why);
  return event_loop::when_woken;
}

void actor_runner::end(command_forwarder& forwarder) {
  if (!actors_.facade) return;
  std::exchange(actors_, {}).stop();
  forwarder.actors_ended();
}

}  // namespace crema::cluster
