// The reports of unfinished work: locks, durable messages, calls and dead letters. Each entry says why it is still waiting.
#pragma once

#include <cstdint>

#include "core/reports/external_service.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

/// The reasons why a message or a call waits. Lists are sorted in this order, so problems come first.
inline constexpr std::string_view waiting_states[] = {"failing",      "receiver down", "context stopped", "paused",
                                                      "circuit open", "queued",        "in transit",      "not due"};

struct lock {
  static constexpr std::string_view schema_name = "lock";
  static constexpr std::string_view states[] = {"waiting for another shard", "transaction in progress"};

  std::string aggregate{}, state{}, coordinator{}, since{};
  std::uint64_t waiting = 0;
  std::optional<std::uint64_t> coordinator_shard{};
  std::optional<std::string> oldest_waiter{};

  static void fields(auto&& f, auto&... r) {
    f("aggregate", first, r.aggregate...);
    f("state", one_of(states), r.state...);
    f("coordinator", about("The aggregate at which the transaction began."), r.coordinator...);
    f("since", first, r.since...);
    f("waiting", about("The messages that wait for the aggregate."), r.waiting...);
    f("coordinatorShard", first, r.coordinator_shard...);
    f("oldestWaiter", about("The coordinator of the oldest transaction that waits."), r.oldest_waiter...);
  }
};

struct locks {
  static constexpr std::string_view schema_name = "locks";

  std::vector<lock> listed{};
  std::uint64_t more = 0;

  static void fields(auto&& f, auto&... r) {
    f("locks", appended, r.listed...);
    f("more", sum, r.more...);
  }
};

struct waiting_message {
  static constexpr std::string_view schema_name = "waitingMessage";
  static constexpr std::string_view kinds[] = {"message", "call", "result", "webhook", "timer"};

  std::string id{}, state{};
  std::optional<std::int64_t> tries{}, next_try_in_ms{};
  std::optional<std::string> last_error{};
  std::string from{}, to{}, message{}, kind{};
  std::optional<std::string> due_at{}, since{};

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("state", one_of(waiting_states), r.state...);
    f("tries", first, r.tries...);
    f("nextTryInMs", first, r.next_try_in_ms...);
    f("lastError", first, r.last_error...);
    f("from", first, r.from...);
    f("to", first, r.to...);
    f("message", first, r.message...);
    f("kind", one_of(kinds), r.kind...);
    f("dueAt", first, r.due_at...);
    f("since", first, r.since...);
  }
};

struct outbox {
  static constexpr std::string_view schema_name = "outbox";

  std::vector<waiting_message> listed{};
  std::int64_t more = 0;

  static void fields(auto&& f, auto&... r) {
    f("messages", appended, r.listed...);
    f("more", sum, r.more...);
  }
};

/// A call's fields and its request are left out, because they may contain personal data.
struct waiting_call {
  static constexpr std::string_view schema_name = "waitingCall";
  static constexpr std::string_view states[] = {"failing", "context stopped", "paused", "circuit open", "queued", "in transit"};

  std::string id{}, state{};
  std::optional<std::int64_t> tries{}, next_try_in_ms{};
  std::optional<std::string> last_error{};
  std::string service{}, call{}, aggregate{}, key{}, since{};
  std::int64_t age_ms = 0;

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("state", one_of(states), r.state...);
    f("tries", first, r.tries...);
    f("nextTryInMs", first, r.next_try_in_ms...);
    f("lastError", first, r.last_error...);
    f("service", first, r.service...);
    f("call", first, r.call...);
    f("aggregate", first, r.aggregate...);
    f("key", about("The idempotency key that every attempt sends."), r.key...);
    f("since", first, r.since...);
    f("ageMs", first, r.age_ms...);
  }
};

struct calls {
  static constexpr std::string_view schema_name = "calls";

  std::vector<waiting_call> listed{};
  std::int64_t more = 0;
  std::vector<external_service> services{};

  static void fields(auto&& f, auto&... r) {
    f("calls", appended, r.listed...);
    f("more", sum, r.more...);
    f("services", by_name(), r.services...);
  }
};

struct dead_letter {
  static constexpr std::string_view schema_name = "deadLetter";
  static constexpr std::string_view kinds[] = {"message", "request", "ask", "call", "result", "webhook"};
  static constexpr std::string_view states[] = {"replayable", "given up"};

  std::uint64_t id = 0;
  std::string context{};
  std::uint64_t aggregate = 0;
  std::string kind{}, message{};
  json payload{};
  std::string state{}, error{};
  std::uint64_t attempts = 0;
  std::string at{}, trace_id{};
  std::optional<std::string> reason{}, from{}, key{};
  std::optional<std::uint64_t> shard{};

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("context", first, r.context...);
    f("aggregate", first, r.aggregate...);
    f("kind", one_of(kinds), r.kind...);
    f("message", first, r.message...);
    f("fields", first, r.payload...);
    f("state", one_of(states), r.state...);
    f("error", first, r.error...);
    f("attempts", first, r.attempts...);
    f("at", first, r.at...);
    f("traceId", first, r.trace_id...);
    f("reason", first, r.reason...);
    f("from", first, r.from...);
    f("key", first, r.key...);
    f("shard", first, r.shard...);
  }
};

}  // namespace crema::reports
