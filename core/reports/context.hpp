// The report of one context in /actuator/contexts. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view context_states[] = {"running", "starting", "stopped", "unavailable"};
inline constexpr std::string_view context_kinds[] = {"service"};
inline constexpr std::string_view build_states[] = {"removing", "building", "clearing", "failed"};

struct context {
  static constexpr std::string_view schema_name = "context";

  /// The traffic from this context to another context, per second.
  struct link {
    static constexpr std::string_view schema_name = "contextLink";

    std::string name{};
    std::optional<bool> asks{};
    std::optional<double> messages{}, notifications{}, calls{}, events{};

    static void fields(auto&& f, auto&... r) {
      f("name", about("The receiving context."), r.name...);
      f("asks", about("Whether the receiving context gets asks over this link. Their number is in the report of its circuit breaker."),
        r.asks...);
      f("messages", about("Messages of policies per second, during the last 5 seconds.", sum), r.messages...);
      f("notifications", about("Notifications per second, during the last 5 seconds.", sum), r.notifications...);
      f("calls", about("Calls per second, during the last 5 seconds.", sum), r.calls...);
      f("events", about("Events for its views per second, during the last 5 seconds.", sum), r.events...);
    }
  };
  struct build {
    static constexpr std::string_view schema_name = "build";

    std::string name{}, state{};
    std::uint64_t done = 0, total = 0;

    static void fields(auto&& f, auto&... r) {
      f("name", first, r.name...);
      f("state", worst{build_states}, r.state...);
      f("done", sum, r.done...);
      f("total", sum, r.total...);
    }
  };

  std::string name{}, state{};
  std::optional<std::string> kind{};
  std::int64_t active = 0, outbox = 0, timers = 0, mailbox = 0;
  std::uint64_t restarts = 0, dead_letters = 0;
  std::vector<link> links{};
  std::optional<std::vector<build>> builds{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("state", worst{context_states}, r.state...);
    f("kind", one_of(context_kinds), r.kind...);
    f("active", sum, r.active...);
    f("outbox", sum, r.outbox...);
    f("timers", about("How many of the messages in `outbox` are timers that are not due yet.", sum), r.timers...);
    f("mailbox", sum, r.mailbox...);
    f("restarts", sum, r.restarts...);
    f("deadLetters", about("How many dead letters are stored now.", sum), r.dead_letters...);
    f("links", by_name(), r.links...);
    f("builds", by_name(), r.builds...);
  }
};

/// The response to a start or a stop.
struct context_state {
  static constexpr std::string_view schema_name = "contextState";
  static constexpr std::string_view states[] = {"running", "stopped"};

  std::string name{}, state{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("state", one_of(states), r.state...);
  }
};

}  // namespace crema::reports
