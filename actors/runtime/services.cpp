#include "actors/runtime/services.hpp"

#include "base/telemetry/log.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

services::services(const system_declaration& declared, const runtime_settings& s, const clock& t, storage::store& st, actors::journal& j,
                   telemetry::metrics& m, telemetry::trace_ring& r, fault_board& f)
    : system(declared),
      types(declared.catalog()),
      settings(s),
      time(t),
      store(st),
      journal(j),
      metrics(m),
      traces(r),
      faults(f),
      random(s.seed),
      first_sequence(j.durable()),
      history(storage::history_of(st)),
      keeps_creation_times(storage::keeps_creation_times(*st.read())),
      ages(t, *st.read(), s.idempotency_ttl),
      contexts(declared.contexts.size()),
      books(declared, s.books_open_max, st),
      rejected_messages(m.make_counter("crema_messages_rejected_total", "Durable messages that their receiver's rules refused")),
      dispatcher(*this),
      directory(declared.contexts.size(), s.partitions, s.place.shards) {
  const auto now = st.read();
  if (const auto last = storage::read_chain_end(*now).sequence; last != 0) {
    const auto record = storage::read_record(*now, last, types);
    if (record) last_record_ms_ = record->at.ms;
    if (const auto ahead = last_record_ms_ - t.wall().ms; ahead > s.clock_jump_min.count())
      telemetry::log(
          telemetry::level::warn,
          "the last record is dated later than now: this machine's clock is wrong, or one was; 'crema verify' tells which records",
          {{"ahead_ms", std::to_string(ahead)}});
  }
  for (const auto& c : declared.contexts) {
    auto& status = contexts[c.index];
    status.last_id = storage::read_number(*now, storage::table::meta, storage::counter_key(c.index)).value_or(0);
    status.stopped = now->get(storage::table::meta, storage::stopped_key(c.name)).has_value();
    status.recorded.add_all_up_to(status.last_id);
    status.active_in = std::vector<std::atomic<std::int64_t>>(s.partitions);
    status.leaving = std::vector<std::atomic<std::int64_t>>(s.place.shards);
    const auto known = s.contexts.find(c.name);
    context_settings_.push_back(known == s.contexts.end() ? context_settings{} : known->second);
  }
}

std::shared_ptr<storage::journal_record> services::new_record(storage::address subject) {
  auto record = std::make_shared<storage::journal_record>();
  record->at = record_time();
  record->subject = std::move(subject);
  return record;
}

void services::record_span(const ended_span& ended) {
  const auto took = (ended.ended_us != 0 ? ended.ended_us : time.steady_us()) - ended.began_us;
  if (traces.wants(ended.own.sampled, ended.failed, took)) keep_span(ended, took);
}

void services::keep_span(const ended_span& ended, std::int64_t took_us) {
  telemetry::span s;
  s.context = ended.own;
  if (s.context.span_id == std::array<std::uint8_t, 8>{}) s.context.span_id = new_span_id(random);
  s.parent = ended.parent;
  s.kind = ended.kind;
  s.what = ended.what;
  s.where = system.contexts[ended.context].name;
  s.id = ended.id;
  s.start_us = ended.began_us;
  s.duration_us = took_us;
  s.failed = ended.failed;
  s.note = ended.note;
  s.http = ended.http;
  traces.record(std::move(s));
}

void services::mark_fault(std::string_view what, const storage::address& to, const trace_context& at, std::uint64_t fault) {
  auto own = at;
  own.span_id = {};
  keep_span({"mark", what, to.context, to.id, own, at.span_id, time.steady_us(), 0, false, "fault=" + std::to_string(fault)}, 0);
}

}  // namespace crema::actors
