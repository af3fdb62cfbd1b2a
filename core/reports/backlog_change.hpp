// The outcome of a retry, a replay or a drop.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct backlog_change {
  static constexpr std::string_view schema_name = "backlogOutcome";

  struct entry {
    static constexpr std::string_view schema_name = "backlogEntry";
    static constexpr std::string_view outcomes[] = {"done", "skipped", "unknown"};

    std::string id{}, outcome{};
    std::optional<std::string> message{}, from{}, to{}, reason{};

    static void fields(auto&& f, auto&... r) {
      f("id", first, r.id...);
      f("outcome", one_of(outcomes), r.outcome...);
      f("message", first, r.message...);
      f("from", first, r.from...);
      f("to", first, r.to...);
      f("reason", first, r.reason...);
    }
  };
  struct failed_shard {
    static constexpr std::string_view schema_name = "failedShard";
    static constexpr std::string_view outcomes[] = {"skipped", "unknown"};

    std::uint64_t shard = 0;
    std::string outcome{}, reason{};

    static void fields(auto&& f, auto&... r) {
      f("shard", first, r.shard...);
      f("outcome", one_of(outcomes), r.outcome...);
      f("reason", first, r.reason...);
    }
  };

  bool is_dry_run = false;
  std::uint64_t done = 0, skipped = 0, unknown = 0, more = 0;
  std::vector<entry> entries{};
  std::vector<failed_shard> failed_shards{};

  static void fields(auto&& f, auto&... r) {
    f("dryRun", first, r.is_dry_run...);
    f("done", about("To see whether the change is complete, check `skipped`, `unknown`, `more` and `failedShards`.", sum), r.done...);
    f("skipped", sum, r.skipped...);
    f("unknown", sum, r.unknown...);
    f("more",
      about("The number of matching entries that were left unchanged, because one request changes at most 10,000 in each shard. Repeat the "
            "request to change them.",
            sum),
      r.more...);
    f("entries", appended, r.entries...);
    f("failedShards", appended, r.failed_shards...);
  }
};

}  // namespace crema::reports
