#include "actors/runtime/services.hpp"

#include "base/telemetry/log.hpp"
#include "storage/journal/journal_reader.hpp"
#include "storage/journal/journal_writer.hpp"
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
      faults(f),
      random(s.seed),
      first_sequence(j.durable()),
      history(storage::history_of(st)),
      ages(t, *st.read(), s.idempotency_ttl),
      contexts(declared.contexts.size()),
      books(declared, s.books_open_max, st),
      rejected_messages(m.make_counter("crema_messages_rejected_total", "Durable messages that their receiver's rules refused")),
      spans(declared, t, random, r),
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
    status.recorded.add_all_up_to(status.last_id);
    status.awake_in = std::vector<std::atomic<std::int64_t>>(s.partitions);
    status.leaving = std::vector<std::atomic<std::int64_t>>(s.place.shards);
    const auto known = s.contexts.find(c.name);
    context_settings_.push_back(known == s.contexts.end() ? context_settings{} : known->second);
  }
}

}  // namespace crema::actors
