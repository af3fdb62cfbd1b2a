// Trace reports: the recent spans, and the causal tree of an aggregate. The tree is read from the journal, and is annotated with marks:
// spans that record a wait or a failure.
#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <span>

#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/base/telemetry/span_excerpt.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/encoding/principal_codec.hpp"
#include "storage/queries/causal_tree.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

using storage::causal_step;
using telemetry::span;
using telemetry::span_excerpt;
using span_id = std::array<std::uint8_t, 8>;

// Two times that are at most this far apart count as the same moment, because the journal stores only whole milliseconds.
constexpr std::int64_t same_moment_us = 2000;
// The maximum length of three lists in the report: the attempts of a call, the rejected asks of a step, and the rejected requests of an
// aggregate. A longer list keeps only its latest entries.
constexpr std::size_t recent_max = 20;

std::int64_t end_of(const span& s) { return s.start_us + s.duration_us; }

void keep_last(json& list) {
  if (list.size() > recent_max) list.erase(list.begin(), list.end() - recent_max);
}

// Identifies the spans of one delivery of a message: its time in the queue, its attempts, and its marks (spans that record a wait or a
// failure).
struct delivery_key {
  trace_context sender;
  std::string_view where, what;  // the receiving context and the message's name; `what` is empty if unknown
  std::uint64_t id = 0;          // 0 if the aggregate was addressed by a key that was not resolved yet

  static delivery_key of(const span& s) {
    delivery_key key{s.context, s.where, s.what, s.id};
    key.sender.span_id = s.parent;
    return key;
  }
  bool has(const span& s) const {
    return (s.parent == sender.span_id || s.parent == serving_span_of(sender.span_id)) && s.where == where &&
           (what.empty() || s.what == what) && (id == 0 || s.id == 0 || s.id == id);
  }
};

// Calls `visit` for each timestamp in the steps and their descendants.
template <class Visit>
void for_each_time(json& steps, const Visit& visit) {
  for (auto& step : steps) {
    for (const auto* const name : {"queuedMs", "handledMs", "committedMs", "startMs"})
      if (step.contains(name)) visit(step[name]);
    for (const auto* const name : {"tries", "marks", "steps"})
      if (step.contains(name)) for_each_time(step[name], visit);
  }
}

void sort_by_end(std::vector<span>& spans) { std::ranges::stable_sort(spans, {}, end_of); }

// Returns the spans that record a rejected request or ask to the aggregate that `of` names, oldest first.
std::vector<span> rejections_in(std::span<const span_excerpt> excerpts, const telemetry::span_query& of) {
  std::vector<span> all;
  for (const auto& e : excerpts)
    for (const auto& s : e.spans)
      if (s.id == of.id && s.kind == of.kind && s.where == of.context) all.push_back(s);
  sort_by_end(all);
  return all;
}

struct tree_setting {
  const system_declaration& system;
  shard_id shards;
  milliseconds ask_time_limit;
};

// Converts the journal's steps to JSON, and adds details from the tracing spans that the nodes still have in memory: sub-millisecond times,
// waits and failures, and the steps that left no journal record. Timestamps are microseconds of the wall clock, until make_times_relative()
// converts them.
class tree_writer {
 public:
  tree_writer(const tree_setting& shared, std::span<const span_excerpt> excerpts) : shared_(shared), excerpts_(excerpts) {
    for (const auto& e : excerpts)
      for (const auto& s : e.spans) by_trace_[s.context.trace_id].push_back(s);
    for (auto& [trace, spans] : by_trace_) sort_by_end(spans);
  }

  json conversation(const causal_step& root) {
    has_all_marks_ = true;
    auto j = write(root, {});
    j["marksComplete"] = has_all_marks_;
    return j;
  }

  /// Returns the rejected requests and asks to this aggregate, except those that already appear in the causal tree.
  json rejections(const telemetry::span_query& asked, bool& complete) {
    auto found = rejections_in(excerpts_, asked);
    std::erase_if(found, [&](const span& s) { return shown_.contains(s.context.span_id); });
    complete = complete && found.size() <= recent_max;
    // Leave out each rejection whose trace was not fetched. Such a rejection is either too old to be listed, or happened after the traces
    // to fetch were chosen.
    std::erase_if(found, [&](const span& s) { return !asked.traces.contains(s.context.trace_id); });
    json all = json::array();
    for (const auto& rejection_mark : std::span(found).last(std::min(found.size(), recent_max))) {
      const auto* const ask = find_span(rejection_mark.context, "ask", rejection_mark.parent);
      has_all_marks_ = true;
      auto j = write_unrecorded(delivery_key::of(rejection_mark), ask != nullptr ? *ask : rejection_mark, false);
      j["marksComplete"] = has_all_marks_;
      all.push_back(std::move(j));
    }
    return all;
  }

 private:
  // The trace and the time of a step, or of the step that caused it.
  struct origin {
    telemetry::trace_id_bytes trace{};
    std::int64_t at_us = 0;
  };

  const std::vector<span>& spans_of(const trace_context& t) { return by_trace_[t.trace_id]; }

  const span* find_span(const trace_context& t, std::string_view kind, const span_id& id) {
    const auto& all = spans_of(t);
    const auto at = std::ranges::find_if(all, [&](const span& s) { return s.context.span_id == id && s.kind == kind; });
    return at == all.end() ? nullptr : &*at;
  }

  // Returns the periods of the shard's leadership for which all marks of the step `of` are available. A mark is a span that records a wait
  // or a failure, and is kept only in the memory of the node that led the shard at the time. A period is therefore returned only if its
  // node has responded, and has not dropped any of these marks. The marks are needed from one `ask_time_limit` before the step's time,
  // because a request can have begun that much earlier.
  std::vector<telemetry::leader_period> known_periods(shard_id shard, const origin& of) const {
    std::vector<telemetry::leader_period> known;
    for (const auto& e : excerpts_)
      if (e.has_all_failures(of.trace, of.at_us - shared_.ask_time_limit.count() * 1000))
        std::ranges::copy_if(e.periods, std::back_inserter(known), [&](const auto& p) { return p.shard == shard; });
    return known;
  }

  // Whether the step's spans of waits and failures are available from every node that led the shard while its journal advanced from the
  // sequence `first` to the sequence `last`.
  bool covers(shard_id shard, std::uint64_t first, std::uint64_t last, const origin& of) const {
    auto known = known_periods(shard, of);
    std::ranges::sort(known, {}, &telemetry::leader_period::first_sequence);
    for (const auto& p : known)
      if (p.first_sequence <= first) first = std::max(first, p.end_sequence);
    return first > last;
  }

  bool has_all_marks(const causal_step& s, const origin& of) const {
    constexpr auto until_now = std::numeric_limits<std::uint64_t>::max() - 1;
    if (!s.record) return !s.stored_at || covers(s.shard, *s.stored_at, until_now, of);
    // Find the participants through the references in the coordinator's record. `s.steps` cannot be used, because it lacks each participant
    // whose shard is down.
    const auto is_covered = [&](const storage::record_ref& r) { return covers(r.shard, r.sequence, r.sequence, of); };
    return covers(s.shard, s.stored_at.value_or(s.record->sequence), s.record->sequence, of) &&
           std::ranges::all_of(s.record->participant_steps, is_covered);
  }

  // Whether all marks (spans of waits and failures) are known for a step that left no record. The step may have run in any shard of its
  // context, so the marks of all these shards are needed.
  bool has_all_marks(std::string_view context, const origin& of) const {
    const auto* const declared = shared_.system.find_context(context);
    if (declared == nullptr) return false;  // only a newer version declares this context
    const auto includes_it = [&](const auto& p) { return p.began_us <= of.at_us && of.at_us <= p.ended_us; };
    const auto range = declared->microservice.shards(shared_.shards);
    for (auto shard = range.first; shard < range.end(); ++shard)
      if (std::ranges::none_of(known_periods(shard, of), includes_it)) return false;
    return true;
  }

  json write(const causal_step& s, origin from) {
    json j{{"aggregate", subject_of(s)}, {"cause", storage::name_of(s.cause)}, {"state", storage::name_of(s.state)}};
    if (!s.message.empty()) j["message"] = s.message;
    if (s.due_ms > 0) j["dueAt"] = to_iso_text({s.due_ms});
    if (s.next_trace) j["nextTraceId"] = trace_id_text(*s.next_trace);
    if (s.previous_trace) {
      j["previousTraceId"] = trace_id_text(*s.previous_trace);
      j["traceId"] = trace_id_text(*s.sender);
    }
    if (s.queued) j["queuedMs"] = s.queued->ms * 1000;
    if (s.record) {
      j["sequence"] = offset_of(s.record->sequence, s.shard);
      j["handledMs"] = s.record->at.ms * 1000;
      if (has_several_shards(shared_.system, shared_.shards)) j["shard"] = s.shard;
      if (!s.node.empty()) j["node"] = s.node;
      if (s.cause != storage::step_cause::notification) add_record(j, s);
    }
    if (s.sender)
      from = {s.sender->trace_id, s.queued->ms * 1000};
    else if (s.record)
      from = {s.record->trace.trace_id, s.record->at.ms * 1000};
    has_all_marks_ = has_all_marks_ && has_all_marks(s, from);
    std::optional<delivery_key> key;
    if (s.call)
      add_call(j, *s.call, s);
    else if (s.cause == storage::step_cause::notification)
      add_failed_notifications(j, s);
    else
      key = add_delivery(j, s);
    json recorded = json::array();
    for (const auto& next : s.steps) recorded.push_back(write(next, from));
    // Write the steps without a record after the recorded steps, because each mark (a span of a wait or failure) is shown only at the first
    // step that it matches.
    auto& steps = j["steps"] = key ? unrecorded_asks(*key, s.record ? s.record->trace.span_id : span_id{}) : json::array();
    for (auto& next : recorded) steps.push_back(std::move(next));
    return j;
  }

  // Adds the times, waits and failures of the delivery of the message that caused the step.
  std::optional<delivery_key> add_delivery(json& j, const causal_step& s) {
    if (!s.record && !s.sender) return std::nullopt;
    const bool is_dead = s.record && s.record->dead_lettered;
    delivery_key key{s.sender ? *s.sender : s.record->trace, shared_.system.contexts[s.subject.context].name, s.message, s.subject.id};
    if (const auto* const handled = s.record && !is_dead ? find_span(s.record->trace, "handle", s.record->trace.span_id) : nullptr) {
      key = delivery_key::of(*handled);
      add_times(j, s, *handled);
    } else if (!s.sender && !is_dead) {  // a dead letter's record has its sender's span
      key.sender.span_id = {};           // the sender's span is unknown, so match no span
    }
    // The failed delivery of a dead letter and its later replay have the same parent span, so only the time tells their spans apart. Spans
    // that begin after the dead letter was recorded belong to the replay.
    const auto until_us = is_dead && !s.steps.empty() ? s.record->at.ms * 1000 + same_moment_us : std::numeric_limits<std::int64_t>::max();
    add_marks(j, key.sender, [&](const span& mark) { return key.has(mark) && mark.start_us <= until_us; });
    return key;
  }

  void add_times(json& j, const causal_step& step, const span& handled) {
    const auto key = delivery_key::of(handled);
    auto queued_us = handled.start_us;
    for (const auto& s : spans_of(handled.context)) {
      if (s.kind == "commit" && s.parent == handled.context.span_id) j["committedMs"] = end_of(s);
      if (key.has(s)) queued_us = std::min(queued_us, s.start_us);
    }
    // If a message was read back from disk, its spans show only the part of its wait since that read. So if the spans begin later than the
    // time at which the journal says that the message was queued, keep the journal's time.
    if (!step.queued || queued_us - step.queued->ms * 1000 <= same_moment_us) j["queuedMs"] = queued_us;
    j["handledMs"] = end_of(handled);
    if (!handled.note.empty()) j["notes"].push_back(handled.note);
  }

  // Adds the marks (spans of waits and failures) that `belongs` selects. Equal marks are merged into one mark with a count. No mark is
  // shown twice.
  template <class Belongs>
  void add_marks(json& j, const trace_context& t, const Belongs& belongs) {
    json marks = json::array();
    for (const auto kind : mark_names)
      for (const auto& s : spans_of(t)) {
        if (s.kind != kind || !belongs(s) || !shown_.insert(s.context.span_id).second) continue;
        const auto is_same = [&](const json& m) { return m["kind"] == kind && m.value("note", "") == s.note; };
        if (const auto same = std::find_if(marks.begin(), marks.end(), is_same); same != marks.end()) {
          (*same)["count"] = (*same)["count"].template get<std::uint64_t>() + 1;
          continue;
        }
        auto& mark = marks.emplace_back(json{{"kind", kind}, {"count", std::uint64_t{1}}, {"startMs", s.start_us}});
        if (kind == name_of(mark_kind::queue)) mark["durationMs"] = static_cast<double>(s.duration_us) / 1000;
        if (!s.note.empty()) mark["note"] = s.note;
      }
    if (!marks.empty()) j["marks"] = std::move(marks);
  }

  // Returns the asks that left spans but no journal record, from any attempt of this delivery. `recorded` is the span of the attempt that
  // succeeded, if that is known.
  json unrecorded_asks(const delivery_key& of, const span_id& recorded, bool has_failed = false) {
    const auto& all = spans_of(of.sender);
    std::map<span_id, bool> attempts{{recorded, false}};  // whether each attempt has failed, by its span
    for (const auto& s : all)
      if (s.kind == "handle" && of.has(s)) attempts[s.context.span_id] |= has_failed || !s.note.empty();
    json asks = json::array();
    for (const auto& s : all) {
      if (s.kind != "ask" || !attempts.contains(s.parent)) continue;
      auto j = write_unrecorded({s.context, s.where, s.what, s.id}, s, attempts[s.parent]);
      if (j.contains("marks")) asks.push_back(std::move(j));
    }
    keep_last(asks);
    return asks;
  }

  // Writes a step that left no journal record. `outcome` is the span of the ask, or the span that records the request's rejection.
  json write_unrecorded(const delivery_key& key, const span& outcome, bool is_dropped) {
    has_all_marks_ = has_all_marks_ && has_all_marks(key.where, {key.sender.trace_id, outcome.start_us});
    const bool is_rejected = !outcome.note.empty() || outcome.failed;
    json j{
        {"aggregate", aggregate_name(key.where, key.id)},
        {"cause", storage::name_of(outcome.kind == "ask" ? storage::step_cause::ask : storage::step_cause::request)},
        {"state", is_rejected ? "rejected" : storage::name_of(is_dropped ? storage::step_state::dropped : storage::step_state::recorded)},
        {"message", key.what},
        {"traceId", trace_id_text(key.sender)},
        {"handledMs", end_of(outcome)}};
    auto queued_us = outcome.start_us;
    for (const auto& s : spans_of(key.sender))
      if (key.has(s)) queued_us = std::min(queued_us, s.start_us);
    j["queuedMs"] = queued_us;
    add_marks(j, key.sender, [&](const span& mark) { return key.has(mark); });
    if (j.contains("marks")) j["steps"] = unrecorded_asks(key, {}, is_rejected || is_dropped);
    return j;
  }

  void add_failed_notifications(json& j, const causal_step& s) {
    const delivery_key key{*s.sender, shared_.system.contexts[s.subject.context].name, {}, s.subject.id};
    const auto has_failed = [&](const span& one) { return one.kind == "notify" && one.failed && key.has(one); };
    if (const auto failed = std::ranges::count_if(spans_of(key.sender), has_failed); failed > 0) j["failedTries"] = failed;
  }

  // Lists the last attempts of a call to an external service. They are taken from the spans that the nodes still have in memory. Only the
  // spans that began while the call was in the outbox count.
  void add_call(json& j, const storage::stored_message& call, const causal_step& step) {
    j["key"] = call.call->key;
    json tries = json::array();
    std::size_t failed = 0;
    std::set<span_id> attempts;
    for (const auto& s : spans_of(call.trace)) {
      if ((s.kind != "call" && s.kind != "lookup") || s.parent != call.trace.span_id || s.what != step.message) continue;
      if (s.start_us < step.queued->ms * 1000 - same_moment_us || (step.record && s.start_us > step.record->at.ms * 1000 + same_moment_us))
        continue;
      json one{{"kind", s.kind}, {"startMs", s.start_us}, {"durationMs", static_cast<double>(s.duration_us) / 1000}, {"failed", s.failed}};
      if (s.http && s.http->status != 0) one["status"] = s.http->status;
      if (!s.note.empty()) one["note"] = s.note;
      failed += s.failed ? 1 : 0;
      attempts.insert(s.context.span_id);
      tries.push_back(std::move(one));
    }
    keep_last(tries);
    add_marks(j, call.trace, [&](const span& mark) { return attempts.contains(mark.parent); });
    if (failed > 0) j["failedTries"] = failed;
    if (!tries.empty()) j["tries"] = std::move(tries);
  }

  // The offset in the merged event stream of all shards.
  std::uint64_t offset_of(std::uint64_t sequence, shard_id shard) const noexcept { return sequence * shared_.shards + shard; }

  void add_record(json& j, const causal_step& s) const {
    const auto& r = *s.record;
    auto& events = j["events"] = json::array();
    for (const auto& e : r.events) events.push_back(e.type().name);
    j["version"] = r.version;
    j["traceId"] = trace_id_text(r.trace);
    j["spanId"] = span_id_text(r.trace.span_id);
    if (r.causation != 0) j["causation"] = offset_of(r.causation, s.shard);
    if (r.principal.is_known()) {
      std::string text;
      append_principal_json(text, r.principal);
      j["principal"] = json::parse(text);
    }
    if (r.dead_lettered) j["deadLetter"] = {{"id", offset_of(r.sequence, s.shard)}, {"attempts", r.dead_lettered->attempts}};
  }

  std::string subject_of(const causal_step& s) const {
    return aggregate_name(shared_.system.contexts[s.subject.context].name, s.subject.id);
  }

  const tree_setting& shared_;
  const std::span<const span_excerpt> excerpts_;
  std::map<telemetry::trace_id_bytes, std::vector<span>> by_trace_;
  std::set<span_id> shown_;    // the spans of waits and failures that are already in the output
  bool has_all_marks_ = true;  // no span of a wait or failure is missing from the subtree being written
};

// Converts the times of the steps to milliseconds since the earliest time, and sets the start time and the duration of the tree.
void make_times_relative(json& tree) {
  std::int64_t first_us = std::numeric_limits<std::int64_t>::max(), last_us = 0;
  for_each_time(tree["steps"], [&](const json& at) {
    first_us = std::min(first_us, at.get<std::int64_t>());
    last_us = std::max(last_us, at.get<std::int64_t>());
  });
  for_each_time(tree["steps"], [&](json& at) {
    const auto us = at.get<std::int64_t>() - first_us;
    at = us % 1000 == 0 ? json(us / 1000) : json(static_cast<double>(us) / 1000);
  });
  tree["startedAt"] = to_iso_text({first_us / 1000});
  tree["durationMs"] = static_cast<double>(last_us - first_us) / 1000;
}

class tree_draft final : public causal_tree_draft {
 public:
  tree_draft(const services& shared, storage::causal_forest forest, std::uint16_t context, std::uint64_t id)
      : setting_{shared.system, shared.settings.place.shards, shared.settings.ask_time_limit},
        ring_(shared.traces),
        forest_(std::move(forest)),
        wanted_{{}, std::string(name_of(mark_kind::rejection)), shared.system.contexts[context].name, id} {
    for (const auto& root : forest_.roots) want_traces_of(root);
    excerpts_.push_back(ring_.excerpt(wanted_));
    want_rejected_traces();
  }

  const telemetry::span_query& query_for_other_nodes() const noexcept override { return wanted_; }

  bool set_remote_spans(std::vector<span_excerpt> of_others) override {
    excerpts_.resize(1);
    std::ranges::move(of_others, std::back_inserter(excerpts_));
    return !std::exchange(has_taken_, true) && want_rejected_traces();
  }

  json write() const override {
    tree_writer writer(setting_, excerpts_);
    json roots = json::array();
    for (const auto& root : forest_.roots) roots.push_back(writer.conversation(root));
    bool complete = forest_.complete;
    for (auto& rejected : writer.rejections(wanted_, complete)) {
      const auto is_later = [&](const json& root) { return root.value("handledMs", json()) > rejected["handledMs"]; };
      roots.insert(std::find_if(roots.begin(), roots.end(), is_later), std::move(rejected));
    }
    if (roots.empty()) return {};
    json tree{{"aggregate", wanted_.context + "/" + std::to_string(wanted_.id)}, {"complete", complete}, {"steps", std::move(roots)}};
    make_times_relative(tree);
    return tree;
  }

 private:
  void want_traces_of(const causal_step& s) {
    if (s.sender) wanted_.traces.insert(s.sender->trace_id);
    if (s.record && s.cause != storage::step_cause::notification) wanted_.traces.insert(s.record->trace.trace_id);
    for (const auto& next : s.steps) want_traces_of(next);
  }

  // Adds the traces of rejected requests to the query, and returns true if any trace was new. A rejected request is in no journal, so its
  // trace is found only through the span of its rejection.
  bool want_rejected_traces() {
    auto rejections = rejections_in(excerpts_, wanted_);
    std::erase_if(rejections, [&](const span& s) { return wanted_.traces.contains(s.context.trace_id); });
    if (rejections.empty()) return false;
    for (const auto& s : std::span(rejections).last(std::min(rejections.size(), recent_max))) wanted_.traces.insert(s.context.trace_id);
    excerpts_.front() = ring_.excerpt(wanted_);
    return true;
  }

  const tree_setting setting_;
  const telemetry::trace_ring& ring_;
  const storage::causal_forest forest_;
  telemetry::span_query wanted_;
  std::vector<span_excerpt> excerpts_;  // the first excerpt is from this node
  bool has_taken_ = false;
};

}  // namespace

std::optional<storage::causal_forest> read_causes(const services& shared, const storage::snapshot& now, std::uint16_t context,
                                                  std::uint64_t id) {
  const auto [here, count] = shared.settings.place;
  std::vector<std::unique_ptr<storage::snapshot>> others(count);
  std::vector<const storage::snapshot*> shards(count, &now);
  for (shard_id s = 0; s < count; ++s)
    if (s != here) shards[s] = shared.is_shard_down(s) ? nullptr : (others[s] = shared.locations.shard_map->state_of(s).read()).get();
  return storage::read_causal_forest(shards, here, shared.settings.partitions, shared.types, context, id);
}

std::unique_ptr<causal_tree_draft> draft_causal_tree(const services& shared, storage::causal_forest forest, std::uint16_t context,
                                                     std::uint64_t id) {
  return std::make_unique<tree_draft>(shared, std::move(forest), context, id);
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
    if (s.link) j["previousTraceId"] = trace_id_text(*s.link);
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
