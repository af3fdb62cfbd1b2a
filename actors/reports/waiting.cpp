// Reports pending holds, unconsumed durable messages and dead letters, with reasons and ages.
//
// Reads one short-lived snapshot. Uncommitted entries are omitted, since they have not waited yet.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <tuple>

#include "actors/reports/reports.hpp"
#include "actors/runtime/inbox.hpp"
#include "actors/supervision/services.hpp"
#include "core/call_id.hpp"
#include "core/json.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

constexpr std::size_t listed_max = 100;
constexpr int timers_read_max = 10000;

/// In report order: problems first.
enum class reason : std::uint8_t { failing, context_stopped, paused, circuit_open, queued, in_transit, caller_in_progress, not_due };

std::string_view name_of(reason r) noexcept {
  constexpr std::string_view names[] = {"failing",    "context stopped",    "paused", "circuit open", "queued",
                                        "in transit", "caller in progress", "not due"};
  return names[static_cast<std::size_t>(r)];
}

struct waiting {
  reason why = reason::in_transit;
  storage::outbox_ref ref;
  failed_attempts::entry failed = {};
  pending_holds::step step = {};         // of a hold
  stored_message_ptr message = nullptr;  // set unless it is a hold
};

bool goes_first(const waiting& a, const waiting& b) { return std::tie(a.why, a.ref.id) < std::tie(b.why, b.ref.id); }

// Sorts the entries, and truncates them to the report's limit.
void choose(std::vector<waiting>& all) {
  std::sort(all.begin(), all.end(), goes_first);
  if (all.size() > listed_max) all.resize(listed_max);
}

// The oldest messages of each lane, up to the report's limit per lane.
std::vector<storage::outbox_ref> oldest_messages(const storage::snapshot& now, const type_catalog& types,
                                                 std::optional<std::uint16_t> context) {
  std::vector<storage::outbox_ref> found;
  storage::lane where;
  std::size_t of_this_lane = 0;
  const auto at = now.open(storage::table::outbox);
  bool there = at->seek(context ? storage::lane_prefix({*context, 0}, types) : std::string());
  while (there) {
    const auto ref = storage::parse_outbox_key(at->key(), types);
    if (context && ref.where.context != *context) break;
    if (ref.where != where) of_this_lane = 0;
    where = ref.where;
    if (of_this_lane == listed_max) {
      there = at->seek(storage::after_prefix(storage::lane_prefix(where, types)));
      continue;
    }
    if (!is_hold(ref)) {
      found.push_back(ref);
      ++of_this_lane;
    }
    there = at->next();
  }
  return found;
}

stored_message_ptr decode(std::string_view bytes, const type_catalog& types) {
  return std::make_shared<const storage::stored_message>(decode_waiting(bytes, types));
}

// The unit of ordered delivery: an aggregate, a notification's recipient, or one aggregate's calls to a service.
std::string receiver_of(const storage::stored_message& m) {
  const auto* n = m.payload.as<notification>();
  if (n != nullptr ? n->to.empty() : m.call != nullptr)
    return std::to_string(m.to.context) + "/" + std::to_string(m.from.context) + "/" + std::to_string(m.from.id);
  return std::to_string(m.to.context) + "/" + (n != nullptr ? n->to : m.to.key.empty() ? std::to_string(m.to.id) : m.to.key);
}

void mark_queued(std::vector<waiting>& all) {
  std::map<std::string, storage::message_id> first;
  for (const auto& w : all) {
    const auto [at, fresh] = first.try_emplace(receiver_of(*w.message), w.ref.id);
    if (!fresh) at->second = std::min(at->second, w.ref.id);
  }
  for (auto& w : all)
    if (w.why != reason::context_stopped && w.why != reason::paused && first.at(receiver_of(*w.message)) < w.ref.id) w.why = reason::queued;
}

class lister {
 public:
  lister(const services& shared, const storage::snapshot& now) : shared_(shared), now_(now) {}

  // Describes a message without reading it.
  waiting look_at(const storage::outbox_ref& ref) const {
    waiting w{reason::in_transit, ref};
    if (const auto undo = shared_.undos.find(ref))
      w.failed = {undo->tries, undo->last_error, undo->next_attempt_ms};
    else if (const auto failed = shared_.failed.find(ref))
      w.failed = *failed;
    const auto& context = shared_.contexts[ref.where.context];
    if (context.stopped)
      w.why = reason::context_stopped;
    else if (w.failed.tries > 0)
      w.why = reason::failing;
    return w;
  }

  std::vector<waiting> messages(std::optional<std::uint16_t> context) const {
    auto all = read(oldest_messages(now_, shared_.types, context));
    add_timers(all, context);
    return all;
  }

  std::vector<waiting> read(const std::vector<storage::outbox_ref>& refs) const {
    std::vector<waiting> all;
    for (const auto& ref : refs) all.push_back(look_at(ref));
    choose(all);
    for (auto& w : all) {
      w.message = decode(now_.get(storage::table::outbox, storage::outbox_key(w.ref, shared_.types)).value(), shared_.types);
      if (w.message->call && w.why != reason::context_stopped) w.why = reason_of_call(w);
    }
    mark_queued(all);
    std::sort(all.begin(), all.end(), goes_first);
    return all;
  }

  /// Without its fields and its request, which may be personal.
  json shown_call(const waiting& w) const {
    const auto& m = *w.message;
    const auto [shard, shards] = shared_.settings.place;
    auto j = common_fields(w);
    j["id"] = call_id{w.ref.id.sequence * shards + shard, w.ref.id.index}.text();
    j["service"] = aggregate(m.to.context, 0);
    j["call"] = m.payload.type().name;
    j["aggregate"] = aggregate(m.from.context, m.from.id);
    j["key"] = m.call->key;
    j["since"] = to_iso_text(m.call->recorded_at);
    j["ageMs"] = std::max<std::int64_t>(0, shared_.time.wall().ms - m.call->recorded_at.ms);
    return j;
  }

  json shown(const waiting& w) const {
    const auto& m = *w.message;
    auto j = common_fields(w);
    j["from"] = aggregate(m.from.context, m.from.id);
    j["to"] = aggregate(m.to.context, m.call ? 0 : m.to.id);
    j["message"] = m.payload.type().name;
    if (m.call) j["isCall"] = true;
    if (m.due_ms > 0) j["dueAt"] = to_iso_text({m.due_ms});
    if (const auto put = storage::read_record(now_, w.ref.id.sequence, shared_.types)) j["since"] = to_iso_text(put->at);
    return j;
  }

  /// Null: it is not on disk yet.
  json shown_hold(const waiting& w) const {
    const auto record = storage::read_record(now_, w.ref.id.sequence, shared_.types);
    if (!record || !record->held) return {};
    auto j = common_fields(w);
    j["aggregate"] = aggregate(w.step.whose.context, w.step.whose.id);
    if (w.step.asker.id != 0) j["asker"] = aggregate(w.step.asker.context, w.step.asker.id);
    if (record->held->undo) j["undo"] = record->held->undo.type().name;
    j["since"] = to_iso_text(record->at);
    return j;
  }

 private:
  reason reason_of_call(const waiting& w) const {
    const auto& status = shared_.contexts[w.ref.where.context];
    const auto& service = shared_.system.contexts[w.ref.where.context].service;
    const auto* const declared = service ? service->call_of(w.message->payload.type()) : nullptr;
    if (status.service.paused && declared != nullptr && !declared->only_reads) return reason::paused;
    return w.why == reason::in_transit && status.bulkhead.state == circuit_state::open ? reason::circuit_open : w.why;
  }

  // Earliest due time first. A timer that is due counts as a message: if it remains, it is stuck.
  void add_timers(std::vector<waiting>& all, std::optional<std::uint16_t> context) const {
    const auto at = now_.open(storage::table::timers);
    int read = 0;
    for (bool there = at->seek({}); there && all.size() < listed_max && read < timers_read_max; there = at->next(), ++read) {
      const auto m = decode(at->value(), shared_.types);
      const auto why = m->due_ms > shared_.time.wall().ms ? reason::not_due : reason::in_transit;
      if (!context || m->to.context == *context) all.push_back({why, m->ref, {}, {}, m});
    }
  }

  json common_fields(const waiting& w) const {
    json j{{"state", name_of(w.why)}};
    if (w.why != reason::failing) return j;
    j["tries"] = w.failed.tries;
    j["lastError"] = w.failed.last_error;
    const auto next_try_in = w.failed.next_attempt_ms - shared_.time.steady_ms();
    if (next_try_in > 0) j["nextTryInMs"] = next_try_in;
    return j;
  }

  std::string aggregate(std::uint16_t context, std::uint64_t id) const { return aggregate_name(shared_.system.contexts[context].name, id); }

  const services& shared_;
  const storage::snapshot& now_;
};

json fields_of(const value& v) {
  std::string text = "{";
  append_json_fields(text, v.type(), v.data());
  return json_or_throw(text + "}");
}

std::string_view kind_of(const services& shared, const storage::dead_letter& d) {
  constexpr std::string_view kinds[] = {"message", "request", "ask"};
  if (d.message.call) return "call";
  if (d.message.is_external_fact) return shared.system.contexts[d.message.from.context].service ? "result" : "webhook";
  return kinds[static_cast<std::size_t>(d.was)];
}

json json_of(const services& shared, std::uint64_t id, const storage::dead_letter& d) {
  const auto kind = kind_of(shared, d);
  const auto given_up = why_not_replayable(shared, id, d);
  json j{{"id", id},
         {"context", shared.system.contexts[d.message.to.context].name},
         {"aggregate", d.message.to.id},
         {"kind", kind},
         {"message", d.message.payload.type().name},
         {"fields", fields_of(d.message.payload)},
         {"state", given_up ? "given up" : "replayable"},
         {"error", d.error},
         {"attempts", d.attempts},
         {"at", to_iso_text(d.at)},
         {"traceId", trace_id_text(d.message.trace)}};
  const auto& from = d.message.from;
  if (d.message.call) j["key"] = d.message.call->key;
  if (kind == "call" || kind == "result")
    j["from"] = aggregate_name(shared.system.contexts[from.context].name, d.message.call ? from.id : 0);
  if (given_up) j["reason"] = *given_up;
  return j;
}

}  // namespace

json holds_report(services& shared, const storage::snapshot& now, std::optional<std::uint16_t> context) {
  const lister list(shared, now);
  std::vector<waiting> all;
  for (const auto& step : shared.holds.all()) {
    if (context && step.whose.context != *context) continue;
    const bool undone = shared.undos.find(step.ref).has_value();
    all.push_back(undone ? list.look_at(step.ref) : waiting{reason::caller_in_progress, step.ref});
    all.back().step = step;
  }
  const auto open = all.size();
  choose(all);
  json rows = json::array();
  for (const auto& w : all)
    if (auto row = list.shown_hold(w); !row.is_null()) rows.push_back(std::move(row));
  return {{"holds", std::move(rows)}, {"more", open - all.size()}};
}

json outbox_report(const services& shared, const storage::snapshot& now, std::optional<std::uint16_t> context) {
  const lister list(shared, now);
  json rows = json::array();
  for (const auto& w : list.messages(context)) rows.push_back(list.shown(w));
  std::int64_t more = 0;
  if (rows.size() == listed_max) {
    for (const auto& c : shared.system.contexts)
      if (!context || c.index == *context) more += shared.contexts[c.index].all_waiting();
    more = std::max<std::int64_t>(0, more - static_cast<std::int64_t>(listed_max));
  }
  return {{"messages", std::move(rows)}, {"more", more}};
}

json calls_report(const services& shared, const storage::snapshot& now, std::optional<std::uint16_t> service) {
  std::vector<storage::outbox_ref> refs;
  std::int64_t open = 0;
  for (const auto& c : shared.system.contexts) {
    if (!c.service || service.value_or(c.index) != c.index) continue;
    std::ranges::copy(oldest_messages(now, shared.types, c.index), std::back_inserter(refs));
    open += shared.contexts[c.index].all_waiting();
  }
  const lister list(shared, now);
  json rows = json::array();
  for (const auto& w : list.read(refs))
    if (w.message->call) rows.push_back(list.shown_call(w));
  const auto more = rows.size() < listed_max ? 0 : std::max<std::int64_t>(0, open - static_cast<std::int64_t>(listed_max));
  return {{"calls", std::move(rows)}, {"more", more}};
}

namespace {

// A restore that reshards may separate two requests with one key. The key goes with the later one.
bool has_lost_its_key(const services& shared, const storage::dead_letter& letter) {
  const auto& context = shared.system.contexts[letter.message.to.context];
  if (shared.settings.place.shards == 1 || !letter.creates || context.key_of || context.placement_hash) return false;
  return shared.locations.shard_map->of_request(context.index, *letter.idempotency) != shared.settings.place.shard;
}

}  // namespace

// Replaying a request or an ask may duplicate an effect, because its caller may have retried it since.
std::optional<std::string> why_not_replayable(const services& shared, std::uint64_t id, const storage::dead_letter& letter) {
  if (letter.was == storage::dead_letter_kind::message) return std::nullopt;
  if (letter.was == storage::dead_letter_kind::ask) return "it is an ask; its caller already has a reply, and its chain was undone.";
  if (!letter.idempotency) return "it is a request without an Idempotency-Key, so its caller may already have retried it.";
  const auto now = shared.store.read();
  if (shared.ages.has_expired(letter.at, id) || storage::key_may_be_forgotten(*now, id))
    return "its Idempotency-Key is older than runtime.idempotencyHours, so its caller may already have retried it.";
  if (has_lost_its_key(shared, letter)) return "its caller has retried it with the same Idempotency-Key in another shard.";
  try {
    if (now->get(storage::table::idempotency, stored_key(*letter.idempotency))) return key_answered;
  } catch (const std::exception& e) { return std::string("the stored response for its Idempotency-Key cannot be read: ") + e.what(); }
  return std::nullopt;
}

json dead_letters_report(const services& shared, const storage::snapshot& now) {
  constexpr std::size_t letters_listed_max = 1000;
  json all = json::array();
  const auto at = now.open(storage::table::deadletters);
  for (bool there = at->seek({}); there && all.size() < letters_listed_max; there = at->next())
    all.push_back(json_of(shared, storage::tail_number(at->key()), storage::decode_dead_letter(at->value(), shared.types)));
  return all;
}

}  // namespace crema::actors
