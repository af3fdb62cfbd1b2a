// Reports locks, unconsumed durable messages and dead letters, with reasons and ages.
//
// Reads one short-lived snapshot. Uncommitted entries are omitted, since they have not waited yet.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <span>
#include <tuple>

#include "actors/reports/backlog_scan.hpp"
#include "actors/reports/reports.hpp"
#include "actors/supervision/services.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

using nlohmann::json;

namespace {

constexpr std::size_t listed_max = 100;

/// The reason why a message is waiting. The report lists messages in this order, so that problems come first.
enum class reason : std::uint8_t { failing, receiver_down, context_stopped, paused, circuit_open, queued, in_transit, not_due };

std::string_view name_of(reason r) noexcept { return reports::waiting_states[static_cast<std::size_t>(r)]; }

struct waiting {
  reason why = reason::in_transit;
  storage::outbox_ref ref;
  failed_attempts::entry failed = {};
  stored_message_ptr message = nullptr;
};

bool sorts_before(const waiting& a, const waiting& b) { return std::tie(a.why, a.ref.id) < std::tie(b.why, b.ref.id); }

// Sorts the entries, and truncates them to the report's limit.
void choose(std::vector<waiting>& all) {
  std::sort(all.begin(), all.end(), sorts_before);
  if (all.size() > listed_max) all.resize(listed_max);
}

// Returns a key such that messages with the same key are delivered in order. The key names the receiving aggregate. For a notification, it
// names the recipient instead, and for a call to an external service, it names the calling aggregate.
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
    if ((w.why == reason::failing || w.why > reason::paused) && first.at(receiver_of(*w.message)) < w.ref.id) w.why = reason::queued;
}

class lister {
 public:
  lister(const services& shared, const storage::snapshot& now) : shared_(shared), now_(now) {}

  waiting classify(stored_message_ptr message) const {
    const auto ref = message->ref;
    waiting w{reason::in_transit, ref, failures_of(shared_, ref), std::move(message)};
    const auto& context = shared_.contexts[ref.where.context];
    if (const auto shard = storage::destination_shard(ref.where); shard && shared_.is_shard_down(*shard))
      w.why = reason::receiver_down;
    else if (context.stopped)
      w.why = reason::context_stopped;
    else if (w.failed.tries > 0)
      w.why = reason::failing;
    if (w.message->call && w.why != reason::context_stopped) w.why = reason_of_call(w);
    return w;
  }

  struct selection {
    std::vector<waiting> listed;
    std::int64_t more = 0;
  };

  // Selects the entries to list, and counts the other matching entries. If the filter names at most a context, existing counters give the
  // total, so only the head of each outbox queue is read. Any other filter needs a full scan.
  selection select(backlog of, const backlog_filter& filter) const {
    const bool scans_all = filter != backlog_filter{filter.context};
    const backlog_scan scan(shared_, now_, filter);
    std::vector<waiting> all;
    std::map<storage::outbox_queue, std::size_t> in_queue;
    std::int64_t matches = 0;
    scan.messages(of, [&](stored_message_ptr m) {
      ++matches;
      if (++in_queue[m->ref.where] > listed_max) return scans_all;
      all.push_back(classify(std::move(m)));
      return true;
    });
    choose(all);
    mark_queued(all);
    std::sort(all.begin(), all.end(), sorts_before);
    if (of == backlog::outbox)
      scan.timers([&](const stored_message_ptr& m) {
        ++matches;
        if (all.size() == listed_max) return scans_all;
        // A timer that is already due is listed like a message in transit. If it stays in the list, it is stuck.
        all.push_back({m->due_ms > shared_.time.wall().ms ? reason::not_due : reason::in_transit, m->ref, {}, m});
        return true;
      });
    if (!scans_all && all.size() == listed_max) matches = std::max(matches, count(of, filter.context));
    const auto more = matches - std::ssize(all);
    return {std::move(all), more};
  }

  reports::waiting_call shown_call(const waiting& w) const {
    const auto& m = *w.message;
    auto shown = with_common_fields<reports::waiting_call>(w);
    shown.service = aggregate(m.to.context, 0);
    shown.call = m.payload.type().name;
    shown.aggregate = aggregate(m.from.context, m.from.id);
    shown.key = m.call->key;
    shown.since = to_iso_text(m.call->recorded_at);
    shown.age_ms = std::max<std::int64_t>(0, shared_.time.wall().ms - m.call->recorded_at.ms);
    return shown;
  }

  reports::waiting_message shown(const waiting& w) const {
    const auto& m = *w.message;
    auto shown = with_common_fields<reports::waiting_message>(w);
    shown.from = aggregate(m.from.context, m.from.id);
    shown.to = aggregate(m.to.context, m.call ? 0 : m.to.id);
    shown.message = m.payload.type().name;
    shown.kind = backlog_kind_of(shared_.system, m);
    if (m.due_ms > 0) shown.due_at = to_iso_text({m.due_ms});
    if (const auto put = storage::read_record(now_, w.ref.id.sequence, shared_.types)) shown.since = to_iso_text(put->at);
    return shown;
  }

 private:
  reason reason_of_call(const waiting& w) const {
    const auto& status = shared_.contexts[w.ref.where.context];
    const auto& service = shared_.system.contexts[w.ref.where.context].service;
    const auto* const declared = service ? service->call_of(w.message->payload.type()) : nullptr;
    if (status.service.paused && declared != nullptr && !declared->only_reads) return reason::paused;
    return w.why == reason::in_transit && status.bulkhead.state == circuit_state::open ? reason::circuit_open : w.why;
  }

  std::int64_t count(backlog of, std::optional<std::uint16_t> context) const {
    std::int64_t sum = 0;
    for (const auto& c : shared_.system.contexts)
      if (context.value_or(c.index) == c.index && (of != backlog::calls || c.service)) sum += shared_.contexts[c.index].all_waiting();
    return sum;
  }

  template <class Entry>
  Entry with_common_fields(const waiting& w) const {
    Entry shown{.id = entry_id_of(shared_.settings.place, w.ref.id.sequence, w.ref.id.index).text(), .state = std::string(name_of(w.why))};
    if (w.why != reason::failing) return shown;
    shown.tries = w.failed.tries;
    shown.last_error = w.failed.last_error;
    if (const auto wait_ms = w.failed.next_attempt_ms - shared_.time.steady_ms(); wait_ms > 0) shown.next_try_in_ms = wait_ms;
    return shown;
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

reports::dead_letter report_of_letter(const services& shared, std::uint64_t id, const storage::dead_letter& d) {
  const auto kind = backlog_kind_of(shared.system, d.message, d.was);
  const auto given_up = why_not_replayable(shared, id, d);
  reports::dead_letter shown{.id = entry_id_of(shared.settings.place, id).offset,
                             .context = shared.system.contexts[d.message.to.context].name,
                             .aggregate = d.message.to.id,
                             .kind = std::string(kind),
                             .message = std::string(d.message.payload.type().name),
                             .payload = fields_of(d.message.payload),
                             .state = given_up ? "given up" : "replayable",
                             .error = d.error,
                             .attempts = d.attempts,
                             .at = to_iso_text(d.at),
                             .trace_id = trace_id_text(d.message.trace),
                             .reason = given_up};
  const auto& from = d.message.from;
  if (d.message.call) shown.key = d.message.call->key;
  if (kind == "call" || kind == "result")
    shown.from = aggregate_name(shared.system.contexts[from.context].name, d.message.call ? from.id : 0);
  if (has_several_shards(shared.system, shared.settings.place.shards)) shown.shard = shared.settings.place.shard;
  return shown;
}

}  // namespace

reports::locks locks_report(services& shared, std::optional<std::uint16_t> context) {
  auto all = shared.transactions.held_locks();
  std::erase_if(all, [&](const auto& h) { return context && h.subject.context != *context; });
  std::ranges::sort(all, {}, [](const auto& h) { return std::tuple(h.since, h.by->id, h.subject.context, h.subject.id); });
  const auto name = [&](const storage::address& a) { return aggregate_name(shared.system.contexts[a.context].name, a.id); };
  std::vector<reports::lock> rows;
  for (const auto& h : std::span(all).first(std::min(all.size(), listed_max))) {
    const bool is_remote = h.by->id.shard != shared.settings.place.shard;
    auto& row = rows.emplace_back(reports::lock{name(h.subject), is_remote ? "waiting for another shard" : "transaction in progress",
                                                name(h.by->coordinator), to_iso_text(h.since), h.waiting});
    if (is_remote && has_several_shards(shared.system, shared.settings.place.shards)) row.coordinator_shard = h.by->id.shard;
    if (h.oldest_waiter) row.oldest_waiter = name(h.oldest_waiter->coordinator);
  }
  return {rows, all.size() - rows.size()};
}

reports::outbox outbox_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter) {
  const lister list(shared, now);
  const auto found = list.select(backlog::outbox, filter);
  reports::outbox report{.more = found.more};
  for (const auto& w : found.listed) report.listed.push_back(list.shown(w));
  return report;
}

pending_effect pending_effect_of(const services& shared, const storage::snapshot& now, storage::stored_message message) {
  const auto w = lister(shared, now).classify(std::make_shared<storage::stored_message>(std::move(message)));
  const auto* const kind = w.message->call ? "call" : w.message->is_outbound() ? "notification" : "message";
  return {kind, shared.system.contexts[w.ref.where.context].name, std::string(name_of(w.why)), w.failed.last_error,
          w.why == reason::context_stopped || w.why == reason::paused};
}

reports::calls calls_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter) {
  const lister list(shared, now);
  const auto found = list.select(backlog::calls, filter);
  reports::calls report{.more = found.more, .services = services_report(shared, filter.context)};
  for (const auto& w : found.listed) report.listed.push_back(list.shown_call(w));
  return report;
}

namespace {

// Whether the dead letter's idempotency key now belongs to another shard. This happens if the dead letter's request and a later request had
// the same key, and a restore with a new number of shards has put them into different shards. The key then belongs to the shard of the
// later request.
bool has_lost_its_key(const services& shared, const storage::dead_letter& letter) {
  const auto& context = shared.system.contexts[letter.message.to.context];
  if (shared.settings.place.shards == 1 || !letter.creates || context.key_of || (context.placement_hash && !context.parent)) return false;
  return shared.locations.shard_map->of_request(context.index, *letter.idempotency) != shared.settings.place.shard;
}

}  // namespace

// Replaying a request or an ask may duplicate an effect, because its caller may have retried it since.
std::optional<std::string> why_not_replayable(const services& shared, std::uint64_t id, const storage::dead_letter& letter) {
  if (letter.was == storage::dead_letter_kind::message) return std::nullopt;
  if (letter.was == storage::dead_letter_kind::ask)
    return "it is an ask, and its transaction has already been aborted. The caller has received an error.";
  if (!letter.idempotency) return "it is a request without an Idempotency-Key, so its caller may already have retried it.";
  const auto now = shared.store.read();
  if (shared.ages.has_expired(letter.at, id) || storage::key_may_have_expired(*now, id))
    return "its Idempotency-Key is older than runtime.idempotencyHours, so its caller may already have retried it.";
  if (has_lost_its_key(shared, letter))
    return "the caller has already retried the request with the same Idempotency-Key, and that retry is in another shard.";
  try {
    if (now->get(storage::table::idempotency, stored_key(*letter.idempotency))) return key_answered;
  } catch (const std::exception& e) { return std::string("the stored response for its Idempotency-Key cannot be read: ") + e.what(); }
  return std::nullopt;
}

std::vector<reports::dead_letter> dead_letters_report(const services& shared, const storage::snapshot& now, const backlog_filter& filter) {
  constexpr std::size_t letters_listed_max = 1000;
  std::vector<reports::dead_letter> all;
  backlog_scan(shared, now, filter).dead_letters([&](std::uint64_t sequence, const storage::dead_letter& letter) {
    all.push_back(report_of_letter(shared, sequence, letter));
    return all.size() < letters_listed_max;
  });
  return all;
}

}  // namespace crema::actors
