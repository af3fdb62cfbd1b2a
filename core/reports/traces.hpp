// The reports of spans, and the causal tree of an aggregate. The times in a tree are milliseconds since its `startedAt`.
#pragma once

#include <cstdint>

#include <crema/principal.hpp>
#include "core/reports/report.hpp"

namespace crema::reports {

struct span {
  static constexpr std::string_view schema_name = "span";
  static constexpr std::string_view kinds[] = {"request", "timer",      "wait",      "handle",   "ask",   "serve", "commit",
                                               "view",    "notify",     "call",      "lookup",   "queue", "fault", "crash",
                                               "restart", "redelivery", "rejection", "conflict", "repeat"};

  std::string trace_id{}, span_id{}, kind{}, name{};
  std::int64_t start_us = 0, duration_us = 0;
  bool has_failed = false;
  std::optional<std::string> parent_span_id{}, previous_trace_id{}, aggregate{}, note{}, node{};
  std::optional<std::uint64_t> shard{};

  static void fields(auto&& f, auto&... r) {
    f("traceId", first, r.trace_id...);
    f("spanId", first, r.span_id...);
    f("kind", one_of(kinds), r.kind...);
    f("name", first, r.name...);
    f("startUs", first, r.start_us...);
    f("durationUs", first, r.duration_us...);
    f("failed", first, r.has_failed...);
    f("parentSpanId", first, r.parent_span_id...);
    f("previousTraceId", first, r.previous_trace_id...);
    f("aggregate", first, r.aggregate...);
    f("note", first, r.note...);
    f("node", first, r.node...);
    f("shard", first, r.shard...);
  }
};

struct spans {
  static constexpr std::string_view schema_name = "spans";

  std::vector<span> listed{};

  static void fields(auto&& f, auto&... r) { f("spans", first, r.listed...); }
};

struct recorded_principal {
  static constexpr std::string_view schema_name = "recordedPrincipal";
  static constexpr std::string_view description = "Who made the change. Only managers and operators see it. Omitted if it is unknown.";

  std::string kind{};
  std::optional<std::string> id{}, name{};

  static void fields(auto&& f, auto&... r) {
    f("kind", one_of(std::span(principal_kind_names).subspan(1)), r.kind...);
    f("id", first, r.id...);
    f("name", first, r.name...);
  }
};

/// A wait or a failure.
struct mark {
  static constexpr std::string_view schema_name = "mark";
  static constexpr std::string_view kinds[] = {"queue", "fault", "crash", "restart", "redelivery", "rejection", "conflict", "repeat"};

  std::string kind{};
  std::uint64_t count = 0;
  double start_ms = 0;
  std::optional<double> duration_ms{};
  std::optional<std::string> note{};

  static void fields(auto&& f, auto&... r) {
    f("kind", one_of(kinds), r.kind...);
    f("count", first, r.count...);
    f("startMs", first, r.start_ms...);
    f("durationMs", first, r.duration_ms...);
    f("note", first, r.note...);
  }
};

struct call_try {
  static constexpr std::string_view schema_name = "callTry";
  static constexpr std::string_view kinds[] = {"call", "lookup"};

  std::string kind{};
  double start_ms = 0, duration_ms = 0;
  bool has_failed = false;
  std::optional<std::uint64_t> status{};
  std::optional<std::string> note{};

  static void fields(auto&& f, auto&... r) {
    f("kind", one_of(kinds), r.kind...);
    f("startMs", first, r.start_ms...);
    f("durationMs", first, r.duration_ms...);
    f("failed", first, r.has_failed...);
    f("status", first, r.status...);
    f("note", first, r.note...);
  }
};

struct causal_step {
  static constexpr std::string_view schema_name = "causalStep";
  static constexpr std::string_view causes[] = {"request", "ask",  "message", "timer",  "notification",
                                                "replay",  "call", "result",  "webhook"};
  static constexpr std::string_view states[] = {"recorded",  "waiting", "dead",  "dropped", "unknown",
                                                "cancelled", "fired",   "ended", "rejected"};

  struct letter {
    std::uint64_t id = 0, attempts = 0;

    static void fields(auto&& f, auto&... r) {
      f("id", first, r.id...);
      f("attempts", first, r.attempts...);
    }
  };

  std::string aggregate{}, cause{}, state{};
  std::vector<causal_step> steps{};
  std::optional<std::string> message{}, due_at{}, trace_id{}, previous_trace_id{}, next_trace_id{}, span_id{}, key{}, node{};
  std::optional<recorded_principal> by{};
  std::optional<std::vector<call_try>> tries{};
  std::optional<std::vector<mark>> marks{};
  std::optional<std::vector<std::string>> events{}, notes{};
  std::optional<double> queued_ms{}, handled_ms{}, committed_ms{};
  std::optional<std::uint64_t> sequence{}, version{}, causation{}, failed_tries{}, shard{};
  std::optional<bool> has_all_marks{};
  std::optional<letter> dead_letter{};

  static void fields(auto&& f, auto&... r) {
    f("aggregate", first, r.aggregate...);
    f("cause", one_of(causes), r.cause...);
    f("state", one_of(states), r.state...);
    f("steps", first, r.steps...);
    f("message", first, r.message...);
    f("dueAt", first, r.due_at...);
    f("traceId", first, r.trace_id...);
    f("previousTraceId", first, r.previous_trace_id...);
    f("nextTraceId", first, r.next_trace_id...);
    f("spanId", first, r.span_id...);
    f("key", first, r.key...);
    f("node", first, r.node...);
    f("principal", first, r.by...);
    f("tries", first, r.tries...);
    f("marks", first, r.marks...);
    f("events", first, r.events...);
    f("notes", first, r.notes...);
    f("queuedMs", first, r.queued_ms...);
    f("handledMs", first, r.handled_ms...);
    f("committedMs", first, r.committed_ms...);
    f("sequence", first, r.sequence...);
    f("version", first, r.version...);
    f("causation", first, r.causation...);
    f("failedTries", first, r.failed_tries...);
    f("shard", first, r.shard...);
    f("marksComplete",
      about("Whether `marks` is complete. False if a node that ran one of the steps does not answer, or no longer has its spans."),
      r.has_all_marks...);
    f("deadLetter", first, r.dead_letter...);
  }
};

struct causal_tree {
  static constexpr std::string_view schema_name = "causalTree";

  std::string aggregate{}, started_at{};
  double duration_ms = 0;
  bool is_complete = true;
  std::vector<causal_step> steps{};
  std::optional<std::set<std::string>> hidden_contexts{};

  static void fields(auto&& f, auto&... r) {
    f("aggregate", first, r.aggregate...);
    f("startedAt", first, r.started_at...);
    f("durationMs", first, r.duration_ms...);
    f("complete", first, r.is_complete...);
    f("steps", first, r.steps...);
    f("hiddenContexts", about("The contexts whose steps are omitted, because the reader may not read all rows of these contexts."),
      r.hidden_contexts...);
  }
};

}  // namespace crema::reports
