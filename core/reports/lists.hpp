// The reports that list entries from each shard, such as locks or waiting messages, together with a few totals.
#pragma once

#include <cstdint>

#include "core/reports/external_service.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

/// The reasons why a message or a call waits. Lists are sorted in this order, so problems come first.
inline constexpr std::string_view waiting_states[] = {"failing",      "receiver down", "context stopped", "paused",
                                                      "circuit open", "queued",        "in transit",      "not due"};

struct active_actors {
  struct mailboxes {
    std::string name{};  ///< the context's name
    std::int64_t waiting = 0, oldest_age_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("name", first, r.name...);
      f("waiting", sum, r.waiting...);
      f("oldestAgeMs", highest, r.oldest_age_ms...);
    }
  };

  rows actors{}, stuck{};
  std::uint64_t more = 0;
  std::vector<mailboxes> contexts{};

  static void fields(auto&& f, auto&... r) {
    f("actors", appended, r.actors...);
    f("stuck", appended, r.stuck...);
    f("more", sum, r.more...);
    f("contexts", by_name(), r.contexts...);
  }
};

struct locks {
  rows listed{};
  std::uint64_t more = 0;

  static void fields(auto&& f, auto&... r) {
    f("locks", appended, r.listed...);
    f("more", sum, r.more...);
  }
};

struct outbox {
  rows listed{};
  std::int64_t more = 0;

  static void fields(auto&& f, auto&... r) {
    f("messages", appended, r.listed...);
    f("more", sum, r.more...);
  }
};

struct calls {
  rows listed{};
  std::int64_t more = 0;
  std::vector<external_service> services{};

  static void fields(auto&& f, auto&... r) {
    f("calls", appended, r.listed...);
    f("more", sum, r.more...);
    f("services", by_name(), r.services...);
  }
};

/// The outcome of a retry, a replay or a drop.
struct backlog_change {
  bool is_dry_run = false;
  std::uint64_t done = 0, skipped = 0, unknown = 0, more = 0;
  rows entries{}, failed_shards{};

  static void fields(auto&& f, auto&... r) {
    f("dryRun", first, r.is_dry_run...);
    f("done", sum, r.done...);
    f("skipped", sum, r.skipped...);
    f("unknown", sum, r.unknown...);
    f("more", sum, r.more...);
    f("entries", appended, r.entries...);
    f("failedShards", appended, r.failed_shards...);
  }
};

struct losses {
  rows open{}, settled{};
  bool is_complete = true;

  static void fields(auto&& f, auto&... r) {
    f("open", appended, r.open...);
    f("settled", appended, r.settled...);
    f("complete", everywhere, r.is_complete...);
  }
};

struct imported_lines {
  rows blocks{};

  static void fields(auto&& f, auto&... r) { f("blocks", appended, r.blocks...); }
};

}  // namespace crema::reports
