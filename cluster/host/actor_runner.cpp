#include "cluster/host/actor_runner.hpp"

#include "base/telemetry/log.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::milliseconds poll_every{1};
constexpr std::chrono::seconds finishing_max{2};  // a command that takes longer has an unknown outcome, unless it has a key
constexpr std::chrono::seconds starting_max{2};   // after this, actors get requests even if they are not ready
constexpr std::chrono::seconds failing_max{1};    // actors fail shortly before the loss of leadership is known here

}  // namespace

instant actor_runner::step(command_desk& desk, const lead_state& lead, std::uint64_t lead_version, const std::string& failure,
                           instant now) {
  if (std::exchange(lead_version_, lead_version) != lead_version) {
    desk.set_leader({lead.term, lead.is_here ? std::string() : lead.node, nullptr});
    enter(phase::finishing, now);
  }
  if (!failure.empty() && (phase_ == phase::starting || phase_ == phase::serving)) {
    failure_ = failure;
    enter(phase::failing, now);
  }
  switch (phase_) {
    case phase::idle:
    case phase::serving: break;
    case phase::finishing:
      if (lead.hands_over && failure.empty() && desk.has_commands_here() && now - since_ < finishing_max) return now + poll_every;
      return change(desk, lead, now);
    case phase::starting:  // requests wait for a leader, and would be refused by one whose contexts are starting
      if (since_ > now) since_ = now;
      if (actors_.door && !actors_.door->ready() && now - since_ < starting_max) return now + poll_every;
      desk.set_leader({lead.term, lead.node, actors_.door});
      telemetry::log(telemetry::level::info, "this node leads", {{"term", std::to_string(lead.term)}});
      enter(phase::serving, now);
      break;
    case phase::failing:
      if (since_ > now) since_ = now;
      if (now - since_ < failing_max) return since_ + failing_max;
      enter(phase::idle, now);
      ports_.on_failure(failure_);
  }
  return event_loop::when_woken;
}

// This takes a while, so the next phase counts from its first step.
instant actor_runner::change(command_desk& desk, const lead_state& lead, instant now) try {
  end(desk);
  enter(lead.is_here ? phase::starting : phase::idle, instant::max());
  if (!lead.is_here) {
    ports_.on_ended(lead_version_);
    return event_loop::when_woken;
  }
  term_ = lead.term;
  actors_ = ports_.start();
  return now;
} catch (const std::exception& e) {
  failure_ = e.what();
  enter(phase::failing, instant::max());
  return now;
}

void actor_runner::end(command_desk& desk) {
  if (!actors_.door) return;
  std::exchange(actors_, {}).stop();
  desk.node_ended();
}

}  // namespace crema::cluster
