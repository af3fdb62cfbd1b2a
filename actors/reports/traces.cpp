// Trace reports: recent spans, and an aggregate's causal tree from the journal.
#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>

#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/json.hpp"
#include "storage/journal/causal_tree.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

using storage::causal_step;

// Adds details from the span ring, if still there: sub-millisecond times, the commit and failed attempts.
class span_lookup {
 public:
  explicit span_lookup(const telemetry::trace_ring& ring) : ring_(ring) {}

  const std::vector<telemetry::span>& of(const trace_context& t) {
    const auto id = trace_id_text(t);
    const auto known = by_trace_.find(id);
    return known != by_trace_.end() ? known->second : by_trace_.emplace(id, ring_.recent(spans_max, id)).first->second;
  }

 private:
  static constexpr std::size_t spans_max = 1000;
  const telemetry::trace_ring& ring_;
  std::map<std::string, std::vector<telemetry::span>> by_trace_;
};

// Wall clock, in µs; absent: not known.
struct hop {
  std::optional<std::int64_t> queued, handled, committed;
  std::size_t failed_attempts = 0;
  std::vector<std::string> notes;
};

std::int64_t end_of(const telemetry::span& s) { return s.start_us + s.duration_us; }

// Attempts of one message have the same parent and receiver, and spans of their own.
void add_spans(hop& h, const telemetry::span& handled, const std::vector<telemetry::span>& all) {
  // The wait span restarts when a message is read from disk. The journal's time is then more accurate.
  constexpr std::int64_t same_moment_us = 2000;
  const auto sent = h.queued;
  h.handled = end_of(handled);
  h.queued = handled.start_us;
  if (!handled.note.empty()) h.notes.push_back(handled.note);
  for (const auto& s : all) {
    if (s.kind == "commit" && s.parent == handled.context.span_id) h.committed = end_of(s);
    if (s.kind == "mark" && s.parent == handled.context.span_id) h.notes.push_back(s.note);
    if (s.parent != handled.parent || s.where != handled.where || s.what != handled.what) continue;
    if (s.kind == "wait" && s.start_us < *h.queued) h.queued = s.start_us;
    if (s.kind == "handle" && s.failed && s.context.span_id != handled.context.span_id) ++h.failed_attempts;
  }
  if (sent && *h.queued - *sent > same_moment_us) h.queued = sent;
}

hop hop_of(const causal_step& step, span_lookup& spans) {
  hop h;
  if (step.queued) h.queued = step.queued->ms * 1000;
  if (!step.record) return h;
  h.handled = step.record->at.ms * 1000;
  if (step.cause == storage::step_cause::notification || step.call || step.record->dead_lettered) return h;
  const auto& all = spans.of(step.record->trace);
  const auto handled = std::find_if(all.begin(), all.end(), [&](const telemetry::span& s) {
    return s.kind == "handle" && s.context.span_id == step.record->trace.span_id;
  });
  if (handled != all.end()) add_spans(h, *handled, all);
  return h;
}

// First and last moment of all steps.
struct period {
  std::int64_t first_us = std::numeric_limits<std::int64_t>::max(), last_us = 0;

  void receive_batch(const std::vector<causal_step>& steps, span_lookup& spans) {
    for (const auto& s : steps) {
      const auto h = hop_of(s, spans);
      for (const auto& at : {h.queued, h.handled, h.committed}) {
        if (!at) continue;
        first_us = std::min(first_us, *at);
        last_us = std::max(last_us, *at);
      }
      receive_batch(s.steps, spans);
    }
  }
};

class tree_writer {
 public:
  tree_writer(const services& shared, span_lookup& spans, std::int64_t first_us) : shared_(shared), spans_(spans), first_us_(first_us) {}

  json write(const std::vector<causal_step>& steps) {
    json all = json::array();
    for (const auto& s : steps) all.push_back(write(s));
    return all;
  }

 private:
  json write(const causal_step& s) {
    json j{{"aggregate", name_of(s.subject)}, {"cause", storage::name_of(s.cause)}, {"state", storage::name_of(s.state)}};
    if (!s.message.empty()) j["message"] = s.message;
    if (s.due_ms > 0) j["dueAt"] = to_iso_text({s.due_ms});
    if (s.undone) j["undone"] = true;
    if (s.record) {
      j["sequence"] = offset_of(s.record->sequence, s.shard);
      if (s.cause != storage::step_cause::notification) add_record(j, s);
    }
    add_hop(j, hop_of(s, spans_));
    if (s.call) add_call(j, *s.call, s);
    if (s.record && s.record->held && s.shard == shared_.settings.place.shard) add_failing_undo(j, s.record->hold_ref());
    j["steps"] = write(s.steps);
    return j;
  }

  // Lists the call's last attempts, from the spans that this node still has for its time in the outbox.
  void add_call(json& j, const storage::stored_message& call, const causal_step& step) {
    constexpr std::size_t tries_listed_max = 20;
    constexpr std::int64_t same_moment_us = 2000;
    j["key"] = call.call->key;
    json tries = json::array();
    std::size_t failed = 0;
    for (const auto& s : spans_.of(call.trace)) {
      if ((s.kind != "call" && s.kind != "lookup") || s.parent != call.trace.span_id || s.what != step.message) continue;
      if (s.start_us < step.queued->ms * 1000 - same_moment_us || (step.record && s.start_us > step.record->at.ms * 1000 + same_moment_us))
        continue;
      json one{{"kind", s.kind},
               {"startMs", static_cast<double>(s.start_us - first_us_) / 1000},
               {"durationMs", static_cast<double>(s.duration_us) / 1000},
               {"failed", s.failed}};
      if (s.http && s.http->status != 0) one["status"] = s.http->status;
      if (!s.note.empty()) one["note"] = s.note;
      failed += s.failed ? 1 : 0;
      if (tries.size() == tries_listed_max) tries.erase(0);
      tries.push_back(std::move(one));
    }
    if (failed > 0) j["failedTries"] = failed;
    if (!tries.empty()) j["tries"] = std::move(tries);
  }

  void add_hop(json& j, const hop& h) const {
    const auto put = [&](const char* name, std::optional<std::int64_t> at) {
      if (!at) return;
      const auto us = *at - first_us_;
      if (us % 1000 == 0)
        j[name] = us / 1000;
      else
        j[name] = static_cast<double>(us) / 1000;
    };
    put("queuedMs", h.queued);
    put("handledMs", h.handled);
    put("committedMs", h.committed);
    if (h.failed_attempts > 0) j["failedTries"] = h.failed_attempts;
    if (!h.notes.empty()) j["notes"] = h.notes;
  }

  // The offset in the merged event stream of all shards.
  std::uint64_t offset_of(std::uint64_t sequence, shard_id shard) const noexcept {
    return sequence * shared_.settings.place.shards + shard;
  }

  void add_record(json& j, const causal_step& s) const {
    const auto& r = *s.record;
    auto& events = j["events"] = json::array();
    for (const auto& e : r.events) events.push_back(e.type().name);
    j["version"] = r.version;
    j["traceId"] = trace_id_text(r.trace);
    j["spanId"] = span_id_text(r.trace.span_id);
    if (r.causation != 0) j["causation"] = offset_of(r.causation, s.shard);
    if (r.compensating) j["compensating"] = true;
    if (r.dead_lettered) j["deadLetter"] = {{"id", r.sequence}, {"attempts", r.dead_lettered->attempts}};
  }

  void add_failing_undo(json& j, const storage::outbox_ref& ref) const {
    const auto undo = shared_.undos.find(ref);
    if (!undo || undo->tries == 0) return;
    j["notes"].push_back("its undo (" + undo->command + ") failed " + std::to_string(undo->tries) +
                         " times and is being retried: " + undo->last_error);
  }

  std::string name_of(const storage::address& a) const { return aggregate_name(shared_.system.contexts[a.context].name, a.id); }

  const services& shared_;
  span_lookup& spans_;
  const std::int64_t first_us_;
};

}  // namespace

std::optional<storage::causal_forest> read_causes(const services& shared, const storage::snapshot& now, std::uint16_t context,
                                                  std::uint64_t id) {
  const auto [here, count] = shared.settings.place;
  std::vector<std::unique_ptr<storage::snapshot>> others(count);
  std::vector<const storage::snapshot*> shards(count, &now);
  for (shard_id s = 0; s < count; ++s)
    if (s != here) shards[s] = (others[s] = shared.locations.shard_map->state_of(s).read()).get();
  return storage::read_causal_forest(shards, here, shared.settings.partitions, shared.types, context, id);
}

json causal_tree_report(const services& shared, const storage::causal_forest& forest, std::uint16_t context, std::uint64_t id) {
  span_lookup spans(shared.traces);
  period all;
  all.receive_batch(forest.roots, spans);
  return {{"aggregate", shared.system.contexts[context].name + "/" + std::to_string(id)},
          {"startedAt", to_iso_text({all.first_us / 1000})},
          {"durationMs", static_cast<double>(all.last_us - all.first_us) / 1000},
          {"complete", forest.complete},
          {"steps", tree_writer(shared, spans, all.first_us).write(forest.roots)}};
}

json recent_spans(const telemetry::trace_ring& ring, std::string_view trace_id, const std::string& node) {
  json all = json::array();
  for (const auto& s : ring.recent(1000, trace_id)) {
    json j{{"traceId", trace_id_text(s.context)},
           {"spanId", span_id_text(s.context.span_id)},
           {"kind", s.kind},
           {"name", s.what},
           {"startUs", s.start_us},
           {"durationUs", s.duration_us},
           {"failed", s.failed}};
    if (s.parent != std::array<std::uint8_t, 8>{}) j["parentSpanId"] = span_id_text(s.parent);
    if (!node.empty()) j["node"] = node;
    if (s.shard) j["shard"] = *s.shard;
    if (!s.note.empty()) j["note"] = s.note;
    if (!s.where.empty()) j["aggregate"] = aggregate_name(s.where, s.id);
    all.push_back(std::move(j));
  }
  if (all.empty() && !trace_id.empty()) return {};
  return {{"spans", all}};
}

}  // namespace crema::actors
