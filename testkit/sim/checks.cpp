#include "testkit/sim/checks.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <tuple>

#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "core/operations/operations.hpp"
#include "core/reports/invariant_sums.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/tables/format.hpp"
#include "testkit/service_requests.hpp"

namespace crema::sim {

using http::method;
using nlohmann::json;
using storage::journal_record;

namespace {

using aggregate_name = std::pair<std::uint16_t, std::uint64_t>;

std::string place_of(const final_state& end, const aggregate_name& who) {
  return end.system.contexts[who.first].name + "/" + std::to_string(who.second);
}

std::string name_of(const storage::outbox_ref& r) { return std::to_string(r.id.sequence) + "-" + std::to_string(r.id.index); }

/// The records of each aggregate, in order.
std::map<aggregate_name, std::vector<const journal_record*>> by_aggregate(const final_state& end) {
  std::map<aggregate_name, std::vector<const journal_record*>> all;
  for (const auto& r : end.journal) all[{r.subject.context, r.subject.id}].push_back(&r);
  return all;
}

/// The aggregate's state at a version; an empty value if it never reached that version.
value state_at(const final_state& end, const aggregate_name& who, const std::vector<const journal_record*>& records,
               std::uint64_t version) {
  const auto& context = end.system.contexts[who.first];
  auto state = context.state->make();
  std::uint64_t reached = 0;
  for (const auto* r : records) {
    if (reached >= version) break;
    storage::fold(context, state.get(), r->events);
    reached += r->events.size();
  }
  return reached == version ? value(*context.state, std::move(state)) : value{};
}

const context_declaration* context_of(const final_state& end, const std::string& collection) {
  for (const auto& c : end.system.contexts)
    if (c.resource && c.resource->collection == collection) return &c;
  return nullptr;
}

json fields_of(const value& v, time_format times) {
  std::string text = "{";
  append_json_fields(text, v.type(), v.data(), times);
  return json::parse(text + "}");
}

/// The resource that the request created or targeted.
std::string subject_of(const request_record& a) { return a.granted->location.empty() ? resource_path(a.path) : a.granted->location; }

/// Whether the record may have been written by `recording_if_rejected` for a failed transaction. Such a record does not prove that the
/// request succeeded.
bool may_be_rejection(const final_state& end, const journal_record& r) {
  if (r.is_failure) return true;
  if (r.idempotency || !r.participant_steps.empty()) return false;
  if (r.events.empty()) return true;
  return r.events.size() != 1 || (end.rejection_may_be_one_event && !end.system.contexts[r.subject.context].asks.empty());
}

bool is_answered_read(const exchange& x) { return x.request.verb == method::get && x.answer && x.answer->status == 200; }

}  // namespace

std::vector<journal_record> read_journal(const storage::store& store, const system_declaration& system) {
  std::vector<journal_record> all;
  const auto types = system.catalog();
  storage::journal_follower(types).for_each(*store.read(), [&](const storage::record_ptr& r) { all.push_back(*r); });
  return all;
}

void check_exchanges(const std::vector<exchange_ptr>& all, violations& found) {
  for (const auto& x : all) {
    const auto what = std::string(http::name_of(x->request.verb)) + " " + x->request.target;
    if (x->cut) {
      found.expect(x->answers <= 1, what, " was answered ", x->answers, " times");
      found.expect(!x->granted_after_cut, what, " was acknowledged after its node had died");
    } else {
      found.expect(x->answers == 1, what, " was answered ", x->answers, " times");
    }
  }
}

void check_acknowledged(const final_state& end, violations& found) {
  const auto records = by_aggregate(end);
  for (const auto& a : end.requests) {
    if (!a.granted || !a.granted->version) continue;
    const auto* context = context_of(end, collection_of(subject_of(a)));
    if (context == nullptr) continue;
    const aggregate_name who{context->index, id_at_end(subject_of(a))};
    const auto own = records.find(who);
    const auto then = own == records.end() ? value{} : state_at(end, who, own->second, *a.granted->version);
    if (!then) {
      found.add("request ", a.number, " was acknowledged with version ", *a.granted->version, " of ", place_of(end, who),
                ", which is not in the journal");
      continue;
    }
    auto answered = a.granted->body;
    answered.erase("_links");
    answered.erase("id");
    const auto stored = fields_of(then, time_format_of(end.system));
    found.expect(answered == stored, "request ", a.number, " returned ", answered.dump(), ", but version ", *a.granted->version, " of ",
                 place_of(end, who), " is ", stored.dump());
  }
}

void check_reads(const final_state& end, violations& found) {
  auto records = by_aggregate(end);
  for (const auto& a : end.requests) {
    const auto* context = a.missed ? context_of(end, collection_of(a.missed->location)) : nullptr;
    if (context == nullptr) continue;
    const auto differ = [&](const void* one, const void* other) {
      const auto* const finder = a.missed->finder;
      return finder != nullptr && std::ranges::any_of(finder->fields, [&](std::size_t at) {
               return context->state->fields[at].get(one) != context->state->fields[at].get(other);
             });
    };
    const auto state = context->state->make();
    object_ptr first;
    bool has_changed = false;
    for (const auto* r : records[{context->index, id_at_end(a.missed->location)}]) {
      if (r->events.empty()) continue;
      storage::fold(*context, state.get(), r->events);
      if (!first) first = context->state->copy(state.get());
      has_changed = has_changed || (context->archived && context->archived(state.get())) || differ(first.get(), state.get());
    }
    found.expect(has_changed, a.path, " does not find ", a.missed->location, ", although its creation had been acknowledged");
  }
}

void check_shown_rows(const final_state& end, const std::vector<exchange_ptr>& all, violations& found) {
  std::map<aggregate_name, std::set<json>> committed;
  for (const auto& [who, records] : by_aggregate(end)) {
    const auto& context = end.system.contexts[who.first];
    if (!context.resource) continue;
    auto state = value::defaults_of(*context.state);
    for (const auto* r : records) {
      if (r->events.empty()) continue;
      auto next = context.state->copy(state.data());
      storage::fold(context, next.get(), r->events);
      state = {*context.state, std::move(next)};
      committed[who].insert(fields_of(state, time_format_of(end.system)));
    }
  }
  for (const auto& x : all) {
    const auto& target = x->request.target;
    const auto* const context = is_answered_read(*x) ? context_of(end, collection_of(target)) : nullptr;
    const auto body = context == nullptr ? json() : json::parse(x->answer->body);
    if (!body.contains("_links")) continue;  // the response is a query's total or a plain array, so it has no rows to check
    for (auto row : body.contains("_embedded") ? body["_embedded"].front() : json::array({body})) {
      if (!row.contains("_links")) continue;  // a group of totals
      const aggregate_name who{context->index, id_at_end(row["_links"]["self"].value("href", ""))};
      row.erase("_links");
      row.erase("id");
      if (!committed[who].contains(row))
        found.add(target, " returned ", place_of(end, who), " as ", row.dump(), ", but no committed step produced that state");
    }
  }
}

void check_shown_feed(const final_state& end, const std::vector<exchange_ptr>& all, violations& found) {
  const auto shards = std::max<std::uint64_t>(1, end.shards.size());
  std::map<std::uint64_t, const value*> committed;  // by offset
  for (const auto& r : end.journal)
    for (auto sequence = r.sequence; const auto& e : r.events) committed[sequence++ * shards + r.shard] = &e;
  std::set<std::string> with_own_offset;
  for (const auto& c : end.system.contexts)
    for (const auto& e : c.events)
      if (e.type->find("offset") != nullptr) with_own_offset.emplace(e.type->name);
  for (const auto& x : all) {
    if (!is_answered_read(*x) || !x->request.target.starts_with("/events")) continue;
    std::istringstream lines(x->answer->body);
    for (std::string line; std::getline(lines, line);) {
      const auto shown = json::parse(line, nullptr, false);
      // If an event has its own field named "offset", that field replaces the feed's offset in the JSON, so the event cannot be checked.
      if (!shown.contains("offset") || with_own_offset.contains(shown.value("eventType", ""))) continue;
      const auto at = committed.find(shown["offset"].get<std::uint64_t>());
      const auto has_fields = [&](const value& e) {
        const auto fields = fields_of(e, time_format_of(end.system));
        for (const auto& [name, is] : fields.items())
          if (shown.value(name, is) != is) return false;
        return shown.value("eventType", "") == e.type().name;
      };
      found.expect(at != committed.end() && has_fields(*at->second), "the event feed returned ", line, ", which is not in the journal");
    }
  }
}

void check_effects_once(const final_state& end, violations& found) {
  std::map<std::size_t, std::vector<const journal_record*>> keyed, failures;
  std::set<std::size_t> committed_without_key;
  std::map<std::pair<std::size_t, std::uint16_t>, std::size_t> made, maybe_made;  // by request and context
  for (const auto& r : end.journal) {
    const auto number = request_record::number_of(r.trace.trace_id);
    if (r.idempotency) (r.is_failure ? failures : keyed)[number].push_back(&r);
    if (!r.idempotency && !r.participant_steps.empty() && r.consumed.empty()) committed_without_key.insert(number);
    if (r.causation != 0 || r.is_asked() || r.events.empty() || r.version != r.events.size()) continue;
    // Nodes retry forwarded requests, and each attempt may record its rejection.
    ++(end.of_cluster && may_be_rejection(end, r) ? maybe_made : made)[{number, r.subject.context}];
  }
  for (const auto& a : end.requests) {
    const auto uses = keyed[a.number].size();
    found.expect(uses <= 1, "the idempotency key of request ", a.number, " was used for ", uses, " records");
    found.expect(!a.keyed || failures[a.number].size() <= 1, "the failure of request ", a.number, " was recorded several times");
    found.expect(!a.keyed || !committed_without_key.contains(a.number), "request ", a.number,
                 " has committed the steps of its participants without storing its idempotency key");
    if (a.keyed && a.granted && !a.may_have_only_read()) {
      found.expect(uses == 1, "request ", a.number, " succeeded, but no record has its idempotency key");
      if (uses == 1)
        found.expect(keyed[a.number].front()->subject.id == id_at_end(subject_of(a)), "request ", a.number, " returned the resource ",
                     subject_of(a), ", but the record with its idempotency key belongs to another aggregate");
    }
    if (a.verb != method::post || a.sent != 1) continue;
    const auto* context = context_of(end, collection_of(a.path));
    if (context == nullptr) continue;
    const auto count = made[{a.number, context->index}];
    found.expect(count <= 1, "request ", a.number, " was sent once, but created ", count, " aggregates");
    const bool is_new = a.granted && !a.granted->location.empty() && !context->key_of;
    found.expect(!is_new || count + maybe_made[{a.number, context->index}] > 0, "request ", a.number, " succeeded, but created ", count,
                 " aggregates");
  }
}

void check_principals(const final_state& end, violations& found) {
  std::map<decltype(trace_context::trace_id), std::optional<principal>> senders;
  for (const auto& a : end.requests) senders.try_emplace(a.trace().trace_id);
  for (const auto& r : end.journal) {
    if (r.events.empty() || r.principal.kind() == principal_kind::timer || r.principal.kind() == principal_kind::node_operator) continue;
    const auto request = senders.find(r.trace.trace_id);
    if (request == senders.end()) continue;
    const auto& first = request->second ? *request->second : request->second.emplace(r.principal);
    found.expect(r.principal == first, "record ", r.sequence, " names the principal ", r.principal.text(), ", but its request came from ",
                 first.text());
  }
}

void check_rejections(const final_state& end, violations& found) {
  std::set<std::size_t> rejected;
  for (const auto& a : end.requests)
    if (a.sent > 0 && a.rejected == a.sent) rejected.insert(a.number);
  for (const auto& r : end.journal) {
    const bool answers_request = r.causation == 0 && !r.intent && (r.is_asked() || !may_be_rejection(end, r));
    const auto number = request_record::number_of(r.trace.trace_id);
    found.expect(!answers_request || !rejected.contains(number), "request ", number, " was rejected with the outcome not-done, but record ",
                 r.sequence, " contains its effect");
  }
}

void check_messages_once(const final_state& end, violations& found) {
  std::map<storage::outbox_ref, int> completed;  // an entry for every message sent
  std::map<std::pair<std::int64_t, storage::message_id>, int> fired;
  for (const auto& r : end.journal) {
    for (const auto& m : r.messages) {
      if (m.due_ms > 0)
        fired.try_emplace({m.due_ms, m.ref.id}, 0);
      else
        completed.try_emplace(m.ref, 0);
    }
    if (r.is_open()) completed.try_emplace(r.open_ref(), 0);
    for (const auto& ref : r.consumed) {
      const auto at = completed.find(ref);
      found.expect(at != completed.end(), "record ", r.sequence, " consumes message ", name_of(ref), ", which was never sent");
      if (at != completed.end()) ++at->second;
    }
    for (const auto& f : r.fired) ++fired[f];
    for (const auto& t : r.cancelled) ++(t.due_ms > 0 ? fired[{t.due_ms, t.ref.id}] : completed[t.ref]);
  }
  for (const auto& [ref, times] : completed)
    found.expect(times == 1, "message ", name_of(ref), " to ", end.system.contexts[ref.where.context].name, " was consumed ", times,
                 " times instead of once");
  for (const auto& [timer, times] : fired)
    found.expect(times == 1 || (times == 0 && timer.first > end.timers_end_ms), "timer ", timer.second.sequence, "-", timer.second.index,
                 " fired ", times, " times instead of once");
}

void check_order(const final_state& end, violations& found) {
  using party = std::tuple<std::uint16_t, std::uint64_t, std::string>;
  const auto name = [](const storage::address& a) { return party{a.context, a.id, a.key}; };
  struct sent {
    std::pair<party, party> between;
    std::size_t place = 0;
  };
  std::map<storage::outbox_ref, sent> put;
  std::map<std::pair<party, party>, std::size_t> last;
  std::size_t place = 0;
  for (const auto& r : end.journal) {
    for (const auto& m : r.messages)
      if (m.due_ms == 0 && m.timer_name.empty() && !m.fan_out_cursor && m.ref.where.partition < storage::fan_out_partition)
        put[m.ref] = {{name(m.from), name(m.to)}, ++place};
    if (r.dead_lettered) continue;
    for (const auto& ref : r.consumed) {
      const auto at = put.find(ref);
      if (at == put.end()) continue;
      auto& before = last[at->second.between];
      found.expect(before < at->second.place, "message ", name_of(ref), " was consumed after a later message from the same sender");
      before = std::max(before, at->second.place);
    }
  }
}

void check_folds(const final_state& end, violations& found) {
  std::map<std::uint16_t, std::uint64_t> shown;
  for (const auto& [who, records] : by_aggregate(end)) {
    const auto& context = end.system.contexts[who.first];
    if (context.state == nullptr || !context.resource) continue;
    std::uint64_t version = 0;
    for (const auto* r : records) version += r->events.size();
    const auto folded = state_at(end, who, records, version);
    const auto row = end.facade.get({false, who.first}, who.second);
    const bool there = version > 0 && !(context.archived && context.archived(folded.data()));
    if (there) ++shown[who.first];
    found.expect(row.has_value() == there, place_of(end, who),
                 there ? " exists in the journal, but cannot be read" : " can be read, but is archived or has no events");
    if (!there || !row) continue;
    found.expect(row->version == version, place_of(end, who), " has version ", row->version,
                 ", but its events in the journal give version ", version);
    std::string kept, made;
    encode_fields(*context.state, row->row.data(), kept);
    encode_fields(*context.state, folded.data(), made);
    found.expect(kept == made, place_of(end, who), " has a stored state that differs from the result of its events");
  }
  for (const auto& c : end.system.contexts) {
    if (!c.resource) continue;
    const auto total = end.facade.list({false, c.index}, {})->total;
    found.expect(total == shown[c.index], c.resource->collection, " has ", total, " rows, but according to the journal it should have ",
                 shown[c.index]);
  }
}

void check_delivered_notifications(const final_state& end, violations& found) {
  if (end.is_restored) return;
  std::map<std::string, std::string> due, delivered;
  for (const auto& r : end.journal)
    for (const auto& m : r.messages) {
      const auto* const n = m.call || storage::destination_shard(m.ref.where) ? nullptr : m.payload.as<notification>();
      if (n == nullptr) continue;
      const auto timeline = m.first_timeline != 0 ? to_hex(storage::number_key(m.first_timeline)) : storage::timeline_of(end.store);
      const auto id = end.system.name + "-" + timeline + "-" + name_of({{}, m.external_id()});
      found.expect(due.emplace(id, n->to + ": " + n->text).second, "two notifications have the id ", id);
    }
  for (const auto& l : end.letters) {
    delivered[l.id] = l.to + ": " + l.text;
    const auto at = due.find(l.id);
    if (at == due.end())
      found.add("notification ", l.id, " to ", l.to, " was delivered, but is not in the journal");
    else
      found.expect(at->second == delivered[l.id], "notification ", l.id, " was delivered as ", delivered[l.id]);
  }
  for (const auto& [id, text] : due) found.expect(delivered.contains(id), "notification ", id, " (", text, ") was not delivered");
}

void check_calls(const final_state& end, violations& found) {
  // The sequence of the first record that contains each call, by service and request bytes.
  std::map<std::pair<std::uint16_t, std::string>, std::uint64_t> released_by;
  std::set<std::string_view> keys;
  for (const auto& r : end.journal)
    for (const auto& m : r.messages) {
      if (!m.call) continue;
      released_by.try_emplace({m.to.context, testing::bytes_of(m.call->request)}, r.sequence);
      found.expect(keys.insert(m.call->key).second, "two calls have the key ", m.call->key);
    }
  for (const auto& s : end.sent) {
    if (s.request.method == "GET") continue;
    const auto what = s.request.method + " " + s.request.target + " was sent to '" + end.system.contexts[s.service].name + "'";
    if (const auto record = released_by.find({s.service, testing::bytes_of(s.request)}); record == released_by.end())
      found.add(what, ", but no record contains a call with the same request");
    else
      found.expect(record->second < s.durable_before, what, " before record ", record->second, " was durable");
  }
}

void check_results(const final_state& end, violations& found) {
  std::map<storage::outbox_ref, const storage::stored_message*> calls;
  for (const auto& r : end.journal) {
    for (const auto& ref : r.consumed) {
      const auto call = calls.find(ref);
      if (call == calls.end()) continue;
      const auto is_result = [&](const auto& m) { return m.is_external_fact && m.to == call->second->from; };
      found.expect(r.messages.size() + (r.dead_lettered ? 1 : 0) <= 1 && std::ranges::all_of(r.messages, is_result), "call ", name_of(ref),
                   " ended with messages other than a single result for its caller");
    }
    for (const auto& m : r.messages)
      if (m.call) calls[m.ref] = &m;
  }
}

void check_no_dead_letters(const final_state& end, violations& found) {
  const auto is_webhook_of_lost_aggregate = [&](const auto& letter) {
    return end.is_restored && letter.message.is_external_fact && letter.error.starts_with("There is no ");
  };
  for (const auto& r : end.journal)
    if (r.dead_lettered && !is_webhook_of_lost_aggregate(*r.dead_lettered))
      found.add("record ", r.sequence, " makes a dead letter of ", r.dead_lettered->message.payload.type().name, ": ",
                r.dead_lettered->error);
}

static invariant_sums count_invariants(const final_state& end) {
  constexpr std::size_t enough = 100000;
  invariant_sums counted(end.system, enough);
  for (const auto& r : end.journal)
    for (const auto& e : r.events) counted.count(e, r.subject.id, r.at);
  return counted;
}

void check_invariants(const final_state& end, violations& found) {
  const auto counted = count_invariants(end);
  for (std::size_t i = 0; i < end.system.invariants.size(); ++i)
    for (const auto& invariant = end.system.invariants[i]; const auto& d : counted.of(i, {}, 1).oldest)
      found.add("the invariant '", invariant.name, "' is violated: ", place_of(end, {invariant.context, d.id}), " has ", d.left, " ",
                invariant.left, " and ", d.right, " ", invariant.right);
}

void check_reported_invariants(const final_state& end, violations& found) {
  // A shard's report omits an invariant that has no amounts and belongs to an unused context. So both sums of a missing invariant count as
  // zero.
  std::map<std::string, std::pair<std::int64_t, std::int64_t>> shown;
  bool says_satisfied = true, is_overdue = false;
  for (auto* const shard : end.shards) {
    const auto told = shard->node().show(operations::show_invariants{});
    found.expect(told["behind"] == 0, "the invariant checker has not yet counted ", told["behind"], " events");
    says_satisfied = says_satisfied && told["status"] == "satisfied";
    for (const auto& invariant : told["invariants"]) {
      is_overdue = is_overdue || invariant.contains("overdue");
      auto& [left, right] = shown[invariant["name"]];
      left += invariant["left"]["sum"].get<std::int64_t>();
      right += invariant["right"]["sum"].get<std::int64_t>();
    }
  }
  const auto counted = count_invariants(end);
  bool all_hold = true;
  for (std::size_t i = 0; i < end.system.invariants.size(); ++i) {
    const auto& name = end.system.invariants[i].name;
    const auto sums = counted.of(i, {}, 1);
    const auto [left, right] = shown[name];
    all_hold = all_hold && sums.oldest.empty();
    found.expect(left == sums.left && right == sums.right, "the invariant '", name, "' has the sums ", sums.left, " and ", sums.right,
                 " in the journal, but the node reports ", left, " and ", right);
  }
  found.expect(says_satisfied == (all_hold && !is_overdue), "the node wrongly reports that its invariants are ",
               says_satisfied ? "satisfied" : "not satisfied");
}

void verify_shards(const std::vector<testing::virtual_node*>& shards, violations& found) {
  const storage::progress_handler silent = [](const std::string&, std::uint64_t) {};
  const auto& system = shards.front()->system();
  std::vector<std::shared_ptr<storage::store>> stores;
  for (auto* const n : shards)
    for (const auto& fault : storage::verify(*stores.emplace_back(n->disk()), system, silent).faults) found.add("verify: ", fault);
  if (shards.size() == 1) return;
  for (const auto& fault : storage::verify_across_shards(storage::data_source(stores), system, silent).faults) found.add("verify: ", fault);
}

void check_verify(const final_state& end, violations& found) { verify_shards(end.shards, found); }

void check_system(const final_state& end, violations& found) {
  for (const auto check : {check_acknowledged, check_reads, check_effects_once, check_rejections, check_principals, check_folds,
                           check_no_dead_letters, check_invariants, check_reported_invariants, check_verify})
    check(end, found);
}

void check_shard(const final_state& end, violations& found) {
  for (const auto check : {check_messages_once, check_order, check_delivered_notifications, check_calls, check_results}) check(end, found);
}

}  // namespace crema::sim
