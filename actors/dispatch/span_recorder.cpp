#include "actors/dispatch/span_recorder.hpp"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace crema::actors {

void span_recorder::record(const ended_span& ended) {
  const auto took = (ended.ended_us != 0 ? ended.ended_us : time_.steady_us()) - ended.began_us;
  if (ended.marked || traces_.wants(ended.own.sampled, ended.failed, took)) keep(ended, took);
}

void span_recorder::record_after(const storage::journal_record& r, std::string_view kind, std::uint16_t context, std::int64_t began_us,
                                 bool failed, std::string_view note) {
  auto own = r.trace;
  own.span_id = {};
  const auto& events = r.intent ? r.intent->events : r.events;
  const auto what = events.empty() ? std::string_view("record") : events.front().type().name;
  record({kind, what, context, r.subject.id, own, r.trace.span_id, began_us, 0, failed, note});
}

void span_recorder::keep(const ended_span& ended, std::int64_t took_us) {
  telemetry::span s;
  s.context = ended.own;
  if (s.context.span_id == std::array<std::uint8_t, 8>{}) s.context.span_id = new_span_id(random_);
  s.parent = ended.parent;
  s.kind = ended.kind;
  s.what = ended.what;
  s.where = system_.contexts[ended.context].name;
  s.id = ended.id;
  if (place_.shards > 1) s.shard = static_cast<std::uint16_t>(place_.shard);
  s.start_us = ended.began_us;
  s.duration_us = took_us;
  s.failed = ended.failed;
  s.note = ended.note;
  s.http = ended.http;
  if (ended.link != nullptr) s.link = std::make_shared<trace_context>(*ended.link);
  traces_.record(std::move(s), ended.marked);
}

// The new trace id is deterministic: it depends neither on the time nor on a random span id. If a loss of data makes the timer fire a
// second time, the timer gets the same trace id, by which recovery recognizes the duplicate.
trace_context span_recorder::begin_trace(const storage::stored_message& timer) {
  auto seed = storage::checksum(command_name(timer.payload), storage::checksum(timer.timer_name, 0));
  for (const auto part : {std::uint64_t{to_number(system_.contexts[timer.to.context].id)}, timer.to.id, std::uint64_t{timer.ref.id.index}})
    seed = random_source(seed).next() ^ part;
  random_source ids(storage::checksum(storage::as_bytes(timer.trace.trace_id), seed));
  random_source span_ids(ids.next() ^ std::bit_cast<std::uint64_t>(timer.trace.span_id) ^ static_cast<std::uint64_t>(timer.due_ms));
  trace_context next;
  next.trace_id = std::bit_cast<decltype(next.trace_id)>(std::array{ids.next(), ids.next()});
  next.span_id = new_span_id(span_ids);
  next.sampled = timer.trace.sampled;
  record({.kind = "timer",
          .what = command_name(timer.payload),
          .context = timer.to.context,
          .id = timer.to.id,
          .own = next,
          .began_us = time_.steady_us(),
          .link = &timer.trace});
  return next;
}

void span_recorder::record_queue(delivery& d, std::int64_t began_us, std::int64_t ended_us, bool rejected) {
  d.marked = d.marked || traces_.wants(false, rejected, ended_us - began_us);
  auto own = d.trace;
  own.span_id = {};
  record({name_of(mark_kind::queue),
          command_name(d.payload),
          d.to.context,
          d.to.id,
          own,
          d.trace.span_id,
          began_us,
          ended_us,
          rejected,
          rejected ? name_of(rejection_kind::overloaded) : std::string_view(),
          {},
          d.marked});
}

void span_recorder::mark(mark_kind kind, delivery& d, std::string_view note) {
  d.marked = true;
  mark(kind, command_name(d.payload), d.to, d.trace, note);
}

void span_recorder::mark(mark_kind kind, std::string_view what, const storage::address& to, const trace_context& sender,
                         std::string_view note) {
  auto own = sender;
  own.span_id = {};
  const bool failed = kind == mark_kind::crash || kind == mark_kind::rejection;
  keep({name_of(kind), what, to.context, to.id, own, sender.span_id, time_.steady_us(), 0, failed, note, {}, true}, 0);
}

}  // namespace crema::actors
