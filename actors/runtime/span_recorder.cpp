#include "actors/runtime/span_recorder.hpp"

#include <bit>

namespace crema::actors {

std::array<std::uint8_t, 8> span_recorder::new_id(random_source& from) noexcept {
  return std::bit_cast<std::array<std::uint8_t, 8>>(from.next() | 1U);  // all zero is not a span id
}

void span_recorder::record(const ended_span& ended) {
  const auto took = (ended.ended_us != 0 ? ended.ended_us : time_.steady_us()) - ended.began_us;
  if (!ring_.wants(ended.own.sampled, ended.failed, took)) return;
  telemetry::span s;
  s.context = ended.own;
  if (s.context.span_id == std::array<std::uint8_t, 8>{}) s.context.span_id = new_id();
  s.parent = ended.parent;
  s.kind = ended.kind;
  s.what = ended.what;
  s.where = system_.contexts[ended.context].name;
  s.id = ended.id;
  s.start_us = ended.began_us;
  s.duration_us = took;
  s.failed = ended.failed;
  s.note = ended.note;
  s.http = ended.http;
  ring_.record(std::move(s));
}

void span_recorder::mark_fault(std::string_view what, const storage::address& who, const trace_context& at, std::uint64_t fault) {
  telemetry::span s;
  s.context = at;
  s.context.span_id = new_id();
  s.parent = at.span_id;
  s.kind = "mark";
  s.what = what;
  s.where = system_.contexts[who.context].name;
  s.id = who.id;
  s.start_us = time_.steady_us();
  s.note = "fault=" + std::to_string(fault);
  ring_.record(std::move(s));
}

}  // namespace crema::actors
