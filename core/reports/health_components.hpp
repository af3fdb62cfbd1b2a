// The details of each component of /actuator/health. health_report.hpp adds the statuses and the problems.
#pragma once

#include <cstdint>
#include <tuple>

#include "core/reports/active_actors.hpp"
#include "core/reports/context.hpp"
#include "core/reports/external_service.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view health_states[] = {"UP", "DEGRADED", "DOWN"};

struct journal_health {
  static constexpr const char* component = "journal";

  std::uint64_t queue = 0;

  static void fields(auto&& f, auto&... r) { f("queue", first, r.queue...); }
};

struct storage_health {
  static constexpr const char* component = "storage";

  static constexpr std::string_view shortages[] = {"disk", "mapBytesMax"};

  std::uint64_t bytes_used = 0, bytes_limit = 0, bytes_in_memory = 0, damaged_values = 0;
  bool slows_commits = false;
  std::optional<std::string> shortage{};

  static void fields(auto&& f, auto&... r) {
    f("bytesUsed", first, r.bytes_used...);
    f("bytesLimit", first, r.bytes_limit...);
    f("bytesInMemory", first, r.bytes_in_memory...);
    f("damagedValues", first, r.damaged_values...);
    f("slowsCommits", first, r.slows_commits...);
    f("shortage", one_of(shortages), r.shortage...);
  }
};

struct recovery_health {
  static constexpr const char* component = "recovery";

  std::vector<std::string> waits_for{};

  static void fields(auto&& f, auto&... r) { f("waitsFor", first, r.waits_for...); }
};

struct threads_health {
  static constexpr const char* component = "threads";

  std::int64_t lost = 0;
  std::uint64_t lost_max = 0;
  std::vector<stuck_step> stuck{};

  static void fields(auto&& f, auto&... r) {
    f("lost", first, r.lost...);
    f("lostMax", first, r.lost_max...);
    f("stuck", first, r.stuck...);
  }
};

struct outbox_health {
  static constexpr const char* component = "outbox";

  std::vector<std::string> full{};
  std::uint64_t limit = 0;

  static void fields(auto&& f, auto&... r) {
    f("full", first, r.full...);
    f("limit", first, r.limit...);
  }
};

struct notifications_health {
  static constexpr const char* component = "notifications";

  std::int64_t failing_receivers = 0, waiting_for_retry = 0;

  static void fields(auto&& f, auto&... r) {
    f("failingReceivers", first, r.failing_receivers...);
    f("waitingForRetry", first, r.waiting_for_retry...);
  }
};

struct services_health {
  static constexpr const char* component = "services";

  std::vector<external_service> details{};

  static void fields(auto&& f, auto&... r) { f("details", first, r.details...); }
};

struct clock_health {
  static constexpr const char* component = "clock";

  struct jump {
    std::string at{};
    std::int64_t by_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("at", first, r.at...);
      f("byMs", first, r.by_ms...);
    }
  };

  std::int64_t jumps = 0;
  std::optional<std::int64_t> machine_offset_ms{}, records_ahead_ms{};
  std::optional<jump> last_jump{};

  static void fields(auto&& f, auto&... r) {
    f("jumps", first, r.jumps...);
    f("machineOffsetMs", first, r.machine_offset_ms...);
    f("recordsAheadMs", first, r.records_ahead_ms...);
    f("lastJump", first, r.last_jump...);
  }
};

struct builds_health {
  static constexpr const char* component = "builds";

  std::vector<context::build> unfinished{};

  static void fields(auto&& f, auto&... r) { f("unfinished", first, r.unfinished...); }
};

struct asks_health {
  static constexpr const char* component = "asks";

  std::vector<std::uint64_t> open_circuits{};

  static void fields(auto&& f, auto&... r) { f("openCircuits", first, r.open_circuits...); }
};

struct jobs_health {
  static constexpr const char* component = "backgroundJobs";

  struct job {
    std::string status{};
    std::optional<std::string> succeeded_until{}, due_at{}, last_error{};

    static void fields(auto&& f, auto&... r) {
      f("status", one_of(health_states), r.status...);
      f("succeededUntil", first, r.succeeded_until...);
      f("dueAt", first, r.due_at...);
      f("lastError", first, r.last_error...);
    }
  };

  std::map<std::string, job> details{};

  static void fields(auto&& f, auto&... r) { f("details", first, r.details...); }
};

struct view_copy_health {
  static constexpr const char* component = "viewCopy";

  bool is_connected = false;
  std::optional<std::uint64_t> behind{};

  static void fields(auto&& f, auto&... r) {
    f("connected", first, r.is_connected...);
    f("behind", first, r.behind...);
  }
};

struct quotas_health {
  static constexpr const char* component = "quotas";

  std::map<std::string, std::string> details{};

  static void fields(auto&& f, auto&... r) { f("details", first, r.details...); }
};

struct backup_health {
  static constexpr const char* component = "backup";

  std::optional<std::int64_t> age_ms{};
  std::vector<std::uint64_t> shards{};
  std::optional<bool> is_append_only{};

  static void fields(auto&& f, auto&... r) {
    f("ageMs", first, r.age_ms...);
    f("shards", first, r.shards...);
    f("appendOnly", first, r.is_append_only...);
  }
};

struct contexts_health {
  static constexpr const char* component = "contexts";

  std::map<std::string, std::string> details{};

  static void fields(auto&& f, auto&... r) {
    f("details", with_keywords(R"({"additionalProperties": {"enum": ["UP", "STOPPED"]}})"), r.details...);
  }
};

struct constraints_health {
  static constexpr const char* component = "constraints";

  struct violation {
    std::string context{}, constraint{};
    std::vector<std::uint64_t> ids{};

    static void fields(auto&& f, auto&... r) {
      f("context", first, r.context...);
      f("constraint", first, r.constraint...);
      f("ids", first, r.ids...);
    }
  };

  std::vector<violation> violations{};

  static void fields(auto&& f, auto&... r) { f("violations", first, r.violations...); }
};

struct security_health {
  static constexpr const char* component = "security";

  bool is_insecure = false;

  static void fields(auto&& f, auto&... r) { f("insecure", first, r.is_insecure...); }
};

using health_components = std::tuple<journal_health, storage_health, recovery_health, threads_health, outbox_health, notifications_health,
                                     services_health, clock_health, builds_health, asks_health, jobs_health, view_copy_health,
                                     quotas_health, backup_health, contexts_health, constraints_health, security_health>;

}  // namespace crema::reports
