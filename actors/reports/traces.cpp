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
#include "core/reports/traces.hpp"
#include "storage/queries/causal_tree.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

using storage::causal_step;
using telemetry::span;
using telemetry::span_excerpt;
using shown_step = reports::causal_step;
using span_id = std::array<std::uint8_t, 8>;

// Two times that are at most this far apart count as the same moment, because the journal stores only whole milliseconds.
constexpr std::int64_t same_moment_us = 2000;
// The maximum length of three lists in the report: the attempts of a call, the rejected asks of a step, and the rejected requests of an
// aggregate. A longer list keeps only its latest entries.
constexpr std::size_t recent_max = 20;

std::int64_t end_of(const span& s) { return s.start_us + s.duration_us; }

// A double holds a time in microseconds exactly.
double shown_time(std::int64_t us) { return static_cast<double>(us); }

void keep_last(auto& list) {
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
void for_each_time(std::vector<shown_step>& steps, const Visit& visit) {
  const auto visit_starts = [&visit](auto& list) {
    if (list)
      for (auto& one : *list) visit(one.start_ms);
  };
  for (auto& step : steps) {
    for (auto* const at : {&step.queued_ms, &step.handled_ms, &step.committed_ms})
      if (*at) visit(**at);
    visit_starts(step.tries);
    visit_starts(step.marks);
    for_each_time(step.steps, visit);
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

// Converts the journal's steps to a report, and adds details from the tracing spans that the nodes still have in memory: sub-millisecond
// times, waits and failures, and the steps that left no journal record. Timestamps are microseconds of the wall clock, until
// make_times_relative() converts them.
class tree_writer {
 public:
  tree_writer(const tree_setting& shared, std::span<const span_excerpt> excerpts) : shared_(shared), excerpts_(excerpts) {
    for (const auto& e : excerpts)
      for (const auto& s : e.spans) by_trace_[s.context.trace_id].push_back(s);
    for (auto& [trace, spans] : by_trace_) sort_by_end(spans);
  }

  shown_step conversation(const causal_step& root) {
    has_all_marks_ = true;
    auto shown = write(root, {});
    shown.has_all_marks = has_all_marks_;
    return shown;
  }

  /// Returns the rejected requests and asks to this aggregate, except those that already appear in the causal tree.
  std::vector<shown_step> rejections(const telemetry::span_query& asked, bool& complete) {
    auto found = rejections_in(excerpts_, asked);
    std::erase_if(found, [&](const span& s) { return shown_.contains(s.context.span_id); });
    complete = complete && found.size() <= recent_max;
    // Leave out each rejection whose trace was not fetched. Such a rejection is either too old to be listed, or happened after the traces
    // to fetch were chosen.
    std::erase_if(found, [&](const span& s) { return !asked.traces.contains(s.context.trace_id); });
    std::vector<shown_step> all;
    for (const auto& rejection_mark : std::span(found).last(std::min(found.size(), recent_max))) {
      const auto* const ask = find_span(rejection_mark.context, "ask", rejection_mark.parent);
      has_all_marks_ = true;
      auto shown = write_unrecorded(delivery_key::of(rejection_mark), ask != nullptr ? *ask : rejection_mark, false);
      shown.has_all_marks = has_all_marks_;
      all.push_back(std::move(shown));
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

  shown_step write(const causal_step& s, origin from) {
    shown_step shown{subject_of(s), std::string(storage::name_of(s.cause)), std::string(storage::name_of(s.state))};
    if (!s.message.empty()) shown.message = s.message;
    if (s.due_ms > 0) shown.due_at = to_iso_text({s.due_ms});
    if (s.next_trace) shown.next_trace_id = trace_id_text(*s.next_trace);
    if (s.previous_trace) {
      shown.previous_trace_id = trace_id_text(*s.previous_trace);
      shown.trace_id = trace_id_text(*s.sender);
    }
    if (s.queued) shown.queued_ms = shown_time(s.queued->ms * 1000);
    if (s.record) {
      shown.sequence = offset_of(s.record->sequence, s.shard);
      shown.handled_ms = shown_time(s.record->at.ms * 1000);
      if (has_several_shards(shared_.system, shared_.shards)) shown.shard = s.shard;
      if (!s.node.empty()) shown.node = s.node;
      if (s.cause != storage::step_cause::notification) add_record(shown, s);
    }
    if (s.sender)
      from = {s.sender->trace_id, s.queued->ms * 1000};
    else if (s.record)
      from = {s.record->trace.trace_id, s.record->at.ms * 1000};
    has_all_marks_ = has_all_marks_ && has_all_marks(s, from);
    std::optional<delivery_key> key;
    if (s.call)
      add_call(shown, *s.call, s);
    else if (s.cause == storage::step_cause::notification)
      add_failed_notifications(shown, s);
    else
      key = add_delivery(shown, s);
    std::vector<shown_step> recorded;
    for (const auto& next : s.steps) recorded.push_back(write(next, from));
    // Write the steps without a record after the recorded steps, because each mark (a span of a wait or failure) is shown only at the first
    // step that it matches.
    if (key) shown.steps = unrecorded_asks(*key, s.record ? s.record->trace.span_id : span_id{});
    std::ranges::move(recorded, std::back_inserter(shown.steps));
    return shown;
  }

  // Adds the times, waits and failures of the delivery of the message that caused the step.
  std::optional<delivery_key> add_delivery(shown_step& shown, const causal_step& s) {
    if (!s.record && !s.sender) return std::nullopt;
    const bool is_dead = s.record && s.record->dead_lettered;
    delivery_key key{s.sender ? *s.sender : s.record->trace, shared_.system.contexts[s.subject.context].name, s.message, s.subject.id};
    if (const auto* const handled = s.record && !is_dead ? find_span(s.record->trace, "handle", s.record->trace.span_id) : nullptr) {
      key = delivery_key::of(*handled);
      add_times(shown, s, *handled);
    } else if (!s.sender && !is_dead) {  // a dead letter's record has its sender's span
      key.sender.span_id = {};           // the sender's span is unknown, so match no span
    }
    // The failed delivery of a dead letter and its later replay have the same parent span, so only the time tells their spans apart. Spans
    // that begin after the dead letter was recorded belong to the replay.
    const auto until_us = is_dead && !s.steps.empty() ? s.record->at.ms * 1000 + same_moment_us : std::numeric_limits<std::int64_t>::max();
    add_marks(shown, key.sender, [&](const span& mark) { return key.has(mark) && mark.start_us <= until_us; });
    return key;
  }

  void add_times(shown_step& shown, const causal_step& step, const span& handled) {
    const auto key = delivery_key::of(handled);
    auto queued_us = handled.start_us;
    for (const auto& s : spans_of(handled.context)) {
      if (s.kind == "commit" && s.parent == handled.context.span_id) shown.committed_ms = shown_time(end_of(s));
      if (key.has(s)) queued_us = std::min(queued_us, s.start_us);
    }
    // If a message was read back from disk, its spans show only the part of its wait since that read. So if the spans begin later than the
    // time at which the journal says that the message was queued, keep the journal's time.
    if (!step.queued || queued_us - step.queued->ms * 1000 <= same_moment_us) shown.queued_ms = shown_time(queued_us);
    shown.handled_ms = shown_time(end_of(handled));
    if (!handled.note.empty()) shown.notes = {handled.note};
  }

  // Adds the marks (spans of waits and failures) that `belongs` selects. Equal marks are merged into one mark with a count. No mark is
  // shown twice.
  template <class Belongs>
  void add_marks(shown_step& shown, const trace_context& t, const Belongs& belongs) {
    std::vector<reports::mark> marks;
    for (const auto kind : mark_names)
      for (const auto& s : spans_of(t)) {
        if (s.kind != kind || !belongs(s) || !shown_.insert(s.context.span_id).second) continue;
        const auto is_same = [&](const reports::mark& m) { return m.kind == kind && m.note.value_or("") == s.note; };
        if (const auto same = std::ranges::find_if(marks, is_same); same != marks.end()) {
          ++same->count;
          continue;
        }
        auto& mark = marks.emplace_back(reports::mark{std::string(kind), 1, shown_time(s.start_us), {}, reports::unless_empty(s.note)});
        if (kind == name_of(mark_kind::queue)) mark.duration_ms = static_cast<double>(s.duration_us) / 1000;
      }
    if (!marks.empty()) shown.marks = std::move(marks);
  }

  // Returns the asks that left spans but no journal record, from any attempt of this delivery. `recorded` is the span of the attempt that
  // succeeded, if that is known.
  std::vector<shown_step> unrecorded_asks(const delivery_key& of, const span_id& recorded, bool has_failed = false) {
    const auto& all = spans_of(of.sender);
    std::map<span_id, bool> attempts{{recorded, false}};  // whether each attempt has failed, by its span
    for (const auto& s : all)
      if (s.kind == "handle" && of.has(s)) attempts[s.context.span_id] |= has_failed || !s.note.empty();
    std::vector<shown_step> asks;
    for (const auto& s : all) {
      if (s.kind != "ask" || !attempts.contains(s.parent)) continue;
      auto shown = write_unrecorded({s.context, s.where, s.what, s.id}, s, attempts[s.parent]);
      if (shown.marks) asks.push_back(std::move(shown));
    }
    keep_last(asks);
    return asks;
  }

  // Writes a step that left no journal record. `outcome` is the span of the ask, or the span that records the request's rejection.
  shown_step write_unrecorded(const delivery_key& key, const span& outcome, bool is_dropped) {
    has_all_marks_ = has_all_marks_ && has_all_marks(key.where, {key.sender.trace_id, outcome.start_us});
    const bool is_rejected = !outcome.note.empty() || outcome.failed;
    const auto state =
        is_rejected ? "rejected" : storage::name_of(is_dropped ? storage::step_state::dropped : storage::step_state::recorded);
    shown_step shown{
        .aggregate = aggregate_name(key.where, key.id),
        .cause = std::string(storage::name_of(outcome.kind == "ask" ? storage::step_cause::ask : storage::step_cause::request)),
        .state = std::string(state),
        .message = std::string(key.what),
        .trace_id = trace_id_text(key.sender),
        .handled_ms = shown_time(end_of(outcome))};
    auto queued_us = outcome.start_us;
    for (const auto& s : spans_of(key.sender))
      if (key.has(s)) queued_us = std::min(queued_us, s.start_us);
    shown.queued_ms = shown_time(queued_us);
    add_marks(shown, key.sender, [&](const span& mark) { return key.has(mark); });
    if (shown.marks) shown.steps = unrecorded_asks(key, {}, is_rejected || is_dropped);
    return shown;
  }

  void add_failed_notifications(shown_step& shown, const causal_step& s) {
    const delivery_key key{*s.sender, shared_.system.contexts[s.subject.context].name, {}, s.subject.id};
    const auto has_failed = [&](const span& one) { return one.kind == "notify" && one.failed && key.has(one); };
    if (const auto failed = std::ranges::count_if(spans_of(key.sender), has_failed); failed > 0) shown.failed_tries = failed;
  }

  // Lists the last attempts of a call to an external service. They are taken from the spans that the nodes still have in memory. Only the
  // spans that began while the call was in the outbox count.
  void add_call(shown_step& shown, const storage::stored_message& call, const causal_step& step) {
    shown.key = call.call->key;
    std::vector<reports::call_try> tries;
    std::size_t failed = 0;
    std::set<span_id> attempts;
    for (const auto& s : spans_of(call.trace)) {
      if ((s.kind != "call" && s.kind != "lookup") || s.parent != call.trace.span_id || s.what != step.message) continue;
      if (s.start_us < step.queued->ms * 1000 - same_moment_us || (step.record && s.start_us > step.record->at.ms * 1000 + same_moment_us))
        continue;
      reports::call_try one{std::string(s.kind),          shown_time(s.start_us), static_cast<double>(s.duration_us) / 1000, s.failed, {},
                            reports::unless_empty(s.note)};
      if (s.http && s.http->status != 0) one.status = s.http->status;
      failed += s.failed ? 1 : 0;
      attempts.insert(s.context.span_id);
      tries.push_back(std::move(one));
    }
    keep_last(tries);
    add_marks(shown, call.trace, [&](const span& mark) { return attempts.contains(mark.parent); });
    if (failed > 0) shown.failed_tries = failed;
    if (!tries.empty()) shown.tries = std::move(tries);
  }

  // The offset in the merged event stream of all shards.
  std::uint64_t offset_of(std::uint64_t sequence, shard_id shard) const noexcept { return sequence * shared_.shards + shard; }

  void add_record(shown_step& shown, const causal_step& s) const {
    const auto& r = *s.record;
    auto& events = shown.events.emplace();
    for (const auto& e : r.events) events.emplace_back(e.type().name);
    shown.version = r.version;
    shown.trace_id = trace_id_text(r.trace);
    shown.span_id = span_id_text(r.trace.span_id);
    if (r.causation != 0) shown.causation = offset_of(r.causation, s.shard);
    if (const auto& p = r.principal; p.is_known())
      shown.by = reports::recorded_principal{std::string(name_of(p.kind())), reports::unless_empty(std::string(p.id())),
                                             reports::unless_empty(std::string(p.name()))};
    if (r.dead_lettered) shown.dead_letter = shown_step::letter{offset_of(r.sequence, s.shard), r.dead_lettered->attempts};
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
void make_times_relative(reports::causal_tree& tree) {
  double first_us = shown_time(last_timestamp_ms * 1000), last_us = 0;
  for_each_time(tree.steps, [&](double at_us) {
    first_us = std::min(first_us, at_us);
    last_us = std::max(last_us, at_us);
  });
  for_each_time(tree.steps, [&](double& at) { at = (at - first_us) / 1000; });
  tree.started_at = to_iso_text({static_cast<std::int64_t>(first_us) / 1000});
  tree.duration_ms = (last_us - first_us) / 1000;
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

  std::optional<reports::causal_tree> write() const override {
    tree_writer writer(setting_, excerpts_);
    reports::causal_tree tree{.aggregate = wanted_.context + "/" + std::to_string(wanted_.id), .is_complete = forest_.complete};
    for (const auto& root : forest_.roots) tree.steps.push_back(writer.conversation(root));
    for (auto& rejected : writer.rejections(wanted_, tree.is_complete)) {
      const auto later = std::ranges::find_if(tree.steps, [&](const shown_step& root) { return root.handled_ms > rejected.handled_ms; });
      tree.steps.insert(later, std::move(rejected));
    }
    if (tree.steps.empty()) return std::nullopt;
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
  reports::spans all;
  for (const auto& s : ring.recent(1000, trace_id)) {
    auto& shown = all.listed.emplace_back(reports::span{trace_id_text(s.context), span_id_text(s.context.span_id), std::string(s.kind),
                                                        std::string(s.what), s.start_us, s.duration_us, s.failed});
    if (s.parent != span_id{}) shown.parent_span_id = span_id_text(s.parent);
    if (s.link) shown.previous_trace_id = trace_id_text(*s.link);
    if (!s.where.empty()) shown.aggregate = aggregate_name(s.where, s.id);
    shown.note = reports::unless_empty(s.note);
    shown.node = reports::unless_empty(node);
    shown.shard = s.shard;
  }
  return all.listed.empty() && !trace_id.empty() ? json() : reports::write(all);
}

}  // namespace crema::actors
