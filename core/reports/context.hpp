// The report of one context in /actuator/contexts. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view context_states[] = {"running", "starting", "stopped", "unavailable"};
inline constexpr std::string_view build_states[] = {"removing", "building", "clearing", "failed"};

struct context {
  /// The traffic from this context to another context, per second.
  struct link {
    std::string name{};
    std::optional<bool> asks{};
    std::optional<double> messages{}, notifications{}, calls{}, events{};

    static void fields(auto&& f, auto&... r) {
      f("name", first, r.name...);
      f("asks", first, r.asks...);
      f("messages", sum, r.messages...);
      f("notifications", sum, r.notifications...);
      f("calls", sum, r.calls...);
      f("events", sum, r.events...);
    }
  };
  struct build {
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
    f("kind", first, r.kind...);
    f("active", sum, r.active...);
    f("outbox", sum, r.outbox...);
    f("timers", sum, r.timers...);
    f("mailbox", sum, r.mailbox...);
    f("restarts", sum, r.restarts...);
    f("deadLetters", sum, r.dead_letters...);
    f("links", by_name(), r.links...);
    f("builds", by_name(), r.builds...);
  }
};

}  // namespace crema::reports
