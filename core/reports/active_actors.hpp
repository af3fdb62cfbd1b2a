// The report of /actuator/actors.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct stuck_step {
  static constexpr std::string_view schema_name = "stuckStep";

  std::string step{}, context{}, message{};
  std::int64_t age_ms = 0;
  bool is_abandoned = false;
  std::vector<std::string> stack{};
  std::optional<std::string> aggregate{}, node{};
  std::optional<std::uint64_t> shard{};

  static void fields(auto&& f, auto&... r) {
    f("step", first, r.step...);
    f("context", first, r.context...);
    f("message", first, r.message...);
    f("ageMs", first, r.age_ms...);
    f("abandoned", about("Whether the step has exceeded runtime.stepTimeoutMs, so that the node has given up its thread."),
      r.is_abandoned...);
    f("stack", first, r.stack...);
    f("aggregate", first, r.aggregate...);
    f("node", first, r.node...);
    f("shard", first, r.shard...);
  }
  /// `step` is a process::stuck_step.
  static stuck_step of(const auto& step) {
    return {step.name(),
            step.context,
            step.message,
            step.age.count(),
            step.is_abandoned,
            step.stack,
            step.aggregate != 0 ? std::optional(step.subject()) : std::nullopt};
  }
};

struct active_actor {
  static constexpr std::string_view schema_name = "activeActor";
  static constexpr std::string_view states[] = {"stuck", "running", "waiting", "queued", "restarting", "idle"};

  struct running_step {
    std::string message{};
    std::int64_t age_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("message", first, r.message...);
      f("ageMs", first, r.age_ms...);
    }
  };
  struct queued_message {
    static constexpr std::string_view kinds[] = {"request", "ask", "message"};

    std::string message{}, kind{};
    std::int64_t age_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("message", first, r.message...);
      f("kind", one_of(kinds), r.kind...);
      f("ageMs", first, r.age_ms...);
    }
  };

  std::string aggregate{}, state{};
  std::int64_t partition = 0;
  std::uint64_t mailbox = 0, restarts = 0;
  std::int64_t oldest_age_ms = 0;
  std::optional<std::string> node{}, locked_by{};
  std::optional<std::uint64_t> shard{};
  std::optional<running_step> step{};
  std::optional<std::vector<queued_message>> messages{};

  static void fields(auto&& f, auto&... r) {
    f("aggregate", first, r.aggregate...);
    f("state", one_of(states), r.state...);
    f("partition", first, r.partition...);
    f("mailbox", about("Unfinished messages, including the running one."), r.mailbox...);
    f("restarts", first, r.restarts...);
    f("oldestAgeMs", first, r.oldest_age_ms...);
    f("node", first, r.node...);
    f("lockedBy", about("The coordinator of the transaction that has locked this aggregate."), r.locked_by...);
    f("shard", first, r.shard...);
    f("step", first, r.step...);
    f("messages", about("The oldest 100 messages in the mailbox. Present only if the request names an aggregate."), r.messages...);
  }
};

struct active_actors {
  static constexpr std::string_view schema_name = "actors";

  /// The mailboxes of one context.
  struct mailboxes {
    std::string name{};
    std::int64_t waiting = 0, oldest_age_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("name", first, r.name...);
      f("waiting", sum, r.waiting...);
      f("oldestAgeMs", highest, r.oldest_age_ms...);
    }
  };

  std::vector<active_actor> actors{};
  std::vector<stuck_step> stuck{};
  std::uint64_t more = 0;
  std::vector<mailboxes> contexts{};

  static void fields(auto&& f, auto&... r) {
    f("actors", about("At most 100 actors of each shard. The actor with the oldest message comes first.", appended), r.actors...);
    f("stuck", appended, r.stuck...);
    f("more", sum, r.more...);
    f("contexts", by_name(), r.contexts...);
  }
};

}  // namespace crema::reports
