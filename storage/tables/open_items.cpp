#include "storage/tables/open_items.hpp"

#include <algorithm>

#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "core/encoding/json.hpp"
#include "core/values/nested.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view open_items_prefix = "loss/open/", settlements_prefix = "loss/settled/",
                           accepted_prefix = "loss/accepted/";  // FROZEN
constexpr std::size_t losses_listed_max = 1000;

std::string prefix_of_item(std::string_view id) { return std::string(open_items_prefix).append(id).append(1, '\0'); }

// Calls visit(key, value) for each key with the prefix, until `visit` returns false. Returns true if all keys were visited.
template <class Visit>
bool scan_losses(const snapshot& s, std::string_view prefix, Visit visit) {
  const auto at = s.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    if (!visit(at->key(), at->value())) return false;
  return true;
}

void put_loss_time(std::string& out, timestamp at) { wire::put_varint(out, wire::zigzag(at.ms)); }
timestamp read_loss_time(wire::reader& in) { return {wire::unzigzag(in.varint())}; }

void put_aggregate_id(std::string& out, const aggregate_id& a) {
  wire::put_varint(out, to_number(a.first));
  wire::put_varint(out, a.second);
}
aggregate_id read_aggregate_id(wire::reader& in) { return {static_cast<stored_id>(in.varint()), in.varint()}; }

std::string encode_item(const loss_item& item) {
  std::string out;
  wire::put_bytes(out, item.id);
  put_loss_time(out, item.at);
  wire::put_bytes(out, item.lost_by);
  wire::put_varint(out, static_cast<std::uint8_t>(item.lost));
  put_aggregate_id(out, item.conversation);
  wire::put_varint(out, item.aggregates.size());
  for (const auto& name : item.aggregates) wire::put_bytes(out, name);
  wire::put_varint(out, item.fenced.size());
  for (const auto& aggregate : item.fenced) put_aggregate_id(out, aggregate);
  wire::put_varint(out, item.events.size());
  for (const auto& [offset, text] : item.events) {
    wire::put_varint(out, offset);
    wire::put_bytes(out, text);
  }
  wire::put_varint(out, item.ids.size());
  for (const auto& [invariant, ids] : item.ids) {
    wire::put_bytes(out, invariant);
    wire::put_varint(out, ids.size());
    for (const auto id : ids) wire::put_varint(out, id);
  }
  wire::put_varint(out, item.message ? 1 : 0);
  if (item.message)
    for (const auto hash : {item.message->route, item.message->trace, item.message->content}) wire::put_fixed64(out, hash);
  if (!item.settlement) return out;
  wire::put_varint(out, item.settlement->is_written_off ? 1 : 0);
  put_loss_time(out, item.settlement->at);
  wire::put_bytes(out, item.settlement->by);
  wire::put_bytes(out, item.settlement->reason);
  return out;
}

const address& conversation_of_message(const stored_message& m) { return m.correlation.id != 0 ? m.correlation : m.from; }

aggregate_id id_of(const address& a, const system_declaration& system) { return {system.contexts.at(a.context).id, a.id}; }

const context_declaration* find_context(const system_declaration& system, stored_id id) {
  const auto at = std::ranges::find(system.contexts, id, &context_declaration::id);
  return at == system.contexts.end() ? nullptr : &*at;
}

// Describes an event as JSON, without its personal fields. `shows_fields` is false for notifications and calls, because their texts may
// quote personal data.
std::string describe_event(const std::string& aggregate, const value& event, bool shows_fields) {
  std::string fields;
  for (const auto& f : event.type().fields) {
    bool is_shown = shows_fields && !f.hidden && !f.personal && !f.identifying;
    for_each_field(f.parts, [&](const field_spec& part) { is_shown = is_shown && !part.personal && !part.identifying; });
    if (!is_shown) continue;
    append_json_text(fields.append(fields.empty() ? "" : ","), f.name);
    fields.append(":").append(to_json_text(f, f.get(event.data())));
  }
  std::string text = R"({"aggregate":)";
  append_json_text(text, aggregate);
  append_json_text(text.append(R"(,"type":)"), event.type().name);
  return text + R"(,"fields":{)" + fields + "}}";
}

// The record `r` has survived, but depends on a lost record. An invariant keeps its sums per aggregate id. This function returns, for each
// invariant, the ids to whose sums either of the two records may have added an amount.
std::map<std::string, std::set<std::uint64_t>> affected_ids(const journal_record& r, const system_declaration& system) {
  std::map<std::string, std::set<std::uint64_t>> ids;
  invariant_sums unused(system, 0);
  for (const auto& e : r.decided_events()) try {
      unused.count(e, r.subject.id, r.at, [&](const invariant_declaration& invariant, const invariant_entry&, std::uint64_t id) {
        ids[invariant.name].insert(id);
        return false;
      });
      // Ignore an event whose amount cannot be computed. The invariant checker does not count that event either.
    } catch (const std::exception&) {}
  std::vector<const address*> named{&r.subject, &r.correlation};
  for (const auto& m : r.messages) named.insert(named.end(), {&m.from, &m.to, &m.correlation});
  for (const auto& invariant : system.invariants)
    for (const auto* const a : named)
      if (a->context == invariant.context && a->id != 0) ids[invariant.name].insert(a->id);
  // If `r` is a coordinator's record, the lost record may be that of a participant, and `r` does not give the participant's id. But an
  // invariant of the coordinator's context may count the participant's events under the participant's own id. That shows that the
  // coordinator and the participant have the same id. In that case, add the coordinator's id to the invariants of the participant's context
  // too, because the loss may affect them.
  const auto counts_by_own_id = [&](const invariant_declaration& invariant, std::uint16_t context) {
    return std::ranges::any_of(invariant.entries, [&](const invariant_entry& entry) {
      return !entry.id && std::ranges::any_of(system.contexts[context].events, [&](const auto& e) { return e.type == entry.event; });
    });
  };
  for (const auto& shared : system.invariants)
    for (const auto& own : system.invariants)
      if (!r.participant_steps.empty() && shared.context == r.subject.context && counts_by_own_id(shared, own.context))
        ids[own.name].insert(r.subject.id);
  return ids;
}

// Builds the open-item entry for one record. The record is either an aggregate's step, or stores exactly one message that arrived from
// another shard.
loss_item item_of_record(const journal_record& r, shard_position holder, loss what, const system_declaration& system) {
  const auto* const arrived = r.arrived_from ? &r.messages.front() : nullptr;
  const auto conversation = id_of(arrived != nullptr      ? conversation_of_message(*arrived)
                                  : r.correlation.id != 0 ? r.correlation
                                                          : r.subject,
                                  system);
  loss_item item{name_of_aggregate(conversation, system), r.at, describe_shard(system, {what.shard, holder.shards}), what.part,
                 conversation};
  item.ids = affected_ids(r, system);

  const auto subject = id_of(arrived != nullptr ? arrived->to : r.subject, system);
  const auto subject_name = *item.aggregates.insert(name_of_aggregate(subject, system)).first;
  const auto offset_of = [&](std::uint64_t event) { return (r.sequence + event) * holder.shards + holder.shard; };
  for (std::uint64_t i = 0; i < r.events.size(); ++i) item.events.emplace(offset_of(i), describe_event(subject_name, r.events[i], true));
  if (arrived != nullptr) {
    item.events.emplace(offset_of(0), describe_event(subject_name, arrived->payload, !arrived->is_outbound()));
    item.message = digest_of(*arrived, system);
    item.fenced.insert(id_of(arrived->from, system));
  } else if (item.breaks_transaction()) {
    item.fenced.insert(subject);
    for (const auto& p : r.participants) item.fenced.emplace(p.context, p.id);
  }
  std::erase_if(item.fenced, [](const aggregate_id& a) { return a.second == 0; });
  for (const auto& aggregate : item.fenced) item.aggregates.insert(name_of_aggregate(aggregate, system));
  return item;
}

}  // namespace

std::optional<loss> find_loss(const journal_record& r, const std::function<bool(const record_ref&)>& is_lost) {
  if (r.coordinator && is_lost(*r.coordinator)) return loss{r.coordinator->shard, lost_part::coordinator};
  for (const auto& p : r.participants)
    if (p.intent.sequence != 0 && is_lost(p.intent)) return loss{p.intent.shard, lost_part::step};
  for (const auto& participant : r.participant_steps)
    if (is_lost(participant)) return loss{participant.shard, lost_part::step};
  for (const auto& other : dependencies_of(r))
    if (is_lost(other)) return loss{other.shard, r.arrived_from ? lost_part::sender : lost_part::cause};
  return std::nullopt;
}

// Hashes a message so that a repetition of it can be recognized. A step that runs again may allocate different aggregate ids, so the hash
// avoids such ids. An aggregate with a key is identified by that key. A child aggregate is identified by the aggregate at which the work
// began.
message_digest digest_of(const stored_message& m, const system_declaration& system) {
  wire::writer route, content;
  const auto conversation = id_of(conversation_of_message(m), system);
  route.varint(to_number(conversation.first));
  route.varint(conversation.second);
  for (const auto* const a : {&m.from, &m.to}) {
    const auto& context = system.contexts.at(a->context);
    route.varint(to_number(context.id));
    route.varint(context.parent || !a->key.empty() ? 0 : a->id);
    route.bytes(a->key);
  }
  route.bytes(m.payload.type().stored_name);
  encode_value(m.payload, content);
  return {checksum(route.view(), 0), checksum(as_bytes(m.trace.trace_id), 0), checksum(content.view(), 0)};
}

bool loss_item::fences_in(shard_position shard, const system_declaration& system) const {
  return std::ranges::any_of(fenced, [&](const aggregate_id& a) {
    const auto* const context = find_context(system, a.first);
    return context == nullptr || context->microservice.shards(shard.shards).contains(shard.shard);
  });
}

loss_item loss_item::decode(std::string_view bytes) {
  wire::reader in(bytes);
  loss_item item{std::string(in.bytes()), read_loss_time(in), std::string(in.bytes()), static_cast<lost_part>(in.varint()),
                 read_aggregate_id(in)};
  for (auto left = in.varint(); left > 0; --left) item.aggregates.emplace(in.bytes());
  for (auto left = in.varint(); left > 0; --left) item.fenced.insert(read_aggregate_id(in));
  for (auto left = in.varint(); left > 0; --left) item.events.insert({in.varint(), std::string(in.bytes())});
  for (auto invariants = in.varint(); invariants > 0; --invariants) {
    auto& ids = item.ids[std::string(in.bytes())];
    for (auto left = in.varint(); left > 0; --left) ids.insert(in.varint());
  }
  if (in.varint() != 0) item.message = message_digest{in.fixed64(), in.fixed64(), in.fixed64()};
  if (!in.done()) item.settlement = loss_settlement{in.varint() == 1, read_loss_time(in), std::string(in.bytes()), std::string(in.bytes())};
  return item;
}

std::string name_of_aggregate(const aggregate_id& aggregate, const system_declaration& system) {
  const auto* const context = find_context(system, aggregate.first);
  const auto name = context != nullptr ? context->name : "context-" + std::to_string(to_number(aggregate.first));
  return aggregate.second == 0 ? name : name + "/" + std::to_string(aggregate.second);
}

std::vector<meta_entry> open_item_entries(const journal_record& r, shard_position holder, loss what, const system_declaration& system) {
  std::vector<meta_entry> entries;
  const auto add = [&](const journal_record& part) {
    const auto item = item_of_record(part, holder, what, system);
    const auto suffix = number_key(what.shard) + number_key(holder.shard) + number_key(r.sequence) + number_key(entries.size());
    entries.emplace_back(prefix_of_item(item.id) + suffix, encode_item(item));
  };
  if (!r.arrived_from) add(r);
  for (std::size_t i = 0; r.arrived_from && i < r.messages.size(); ++i) {
    journal_record part;
    part.sequence = r.sequence;
    part.at = r.at;
    part.arrived_from = r.arrived_from;
    part.messages = {r.messages[i]};
    add(part);
  }
  return entries;
}

std::vector<meta_entry> read_open_item_entries(const snapshot& s, const std::string& after, std::size_t count_max) {
  std::vector<meta_entry> entries;
  const auto at = s.open(table::meta);
  for (bool there = at->seek(after.empty() ? std::string(open_items_prefix) : after + '\0');
       there && at->key().starts_with(open_items_prefix) && entries.size() < count_max; there = at->next())
    entries.emplace_back(at->key(), at->value());
  return entries;
}

bool has_open_items(const snapshot& s) {
  const auto at = s.open(table::meta);
  return at->seek(open_items_prefix) && at->key().starts_with(open_items_prefix);
}

std::string describe_open_items() { return with_program_name("A loss of records has left open items; see 'crema losses list'."); }

open_item_list read_open_items(const snapshot& s, const std::string& id) {
  std::vector<loss_item> items;
  const auto prefix = id.empty() ? std::string(open_items_prefix) : prefix_of_item(id);
  const bool is_complete = scan_losses(s, prefix, [&](std::string_view, std::string_view bytes) {
    auto entry = loss_item::decode(bytes);
    entry.message.reset();
    if (items.empty() || items.back().id != entry.id) {
      if (items.size() == losses_listed_max) return false;
      items.push_back(std::move(entry));
      return true;
    }
    auto& item = items.back();
    item.at = std::min(item.at, entry.at);
    item.lost = std::max(item.lost, entry.lost);
    item.aggregates.merge(entry.aggregates);
    item.fenced.merge(entry.fenced);
    item.events.merge(entry.events);
    for (auto& [invariant, ids] : entry.ids) item.ids[invariant].merge(ids);
    return true;
  });
  std::ranges::stable_sort(items, {}, [](const loss_item& item) { return item.at.ms; });
  return {std::move(items), is_complete};
}

std::vector<loss_item> read_settled_items(const snapshot& s) {
  std::vector<loss_item> all;
  scan_losses(s, settlements_prefix, [&](std::string_view, std::string_view bytes) {
    all.push_back(loss_item::decode(bytes));
    return all.size() < losses_listed_max;
  });
  return all;
}

std::optional<loss_item> find_settled_item(const snapshot& s, const std::string& id) {
  std::optional<loss_item> found;
  scan_losses(s, settlements_prefix, [&](std::string_view key, std::string_view bytes) {
    if (key.substr(settlements_prefix.size() + 2 * sizeof(std::uint64_t)) == id) found = loss_item::decode(bytes);
    return !found;
  });
  return found;
}

std::vector<meta_entry> close_open_item(const snapshot& s, const std::string& id, const loss_settlement& settlement, bool may_repeat) {
  std::vector<meta_entry> changes;
  scan_losses(s, prefix_of_item(id), [&](std::string_view key, std::string_view) {
    changes.emplace_back(key, "");
    return true;
  });
  auto item = !changes.empty() ? read_open_items(s, id).items.front() : may_repeat ? find_settled_item(s, id) : std::nullopt;
  if (!item) return changes;
  item->settlement = settlement;
  const auto newest_first = number_key(~static_cast<std::uint64_t>(settlement.at.ms));
  changes.emplace_back(std::string(settlements_prefix) + newest_first + number_key(read_shard_position(s).shard) + id, encode_item(*item));
  return changes;
}

meta_entry accepted_difference_entry(const system_declaration& system, const invariant_sums::id_difference& d, timestamp now) {
  meta_entry entry{std::string(accepted_prefix) + system.invariants[d.invariant].name + number_key(d.id), ""};
  if (d.amount == 0) return entry;
  put_loss_time(entry.second, now);
  wire::put_varint(entry.second, wire::zigzag(d.amount));
  return entry;
}

void load_accepted_differences(const snapshot& s, const system_declaration& system, invariant_sums& sums) {
  scan_losses(s, accepted_prefix, [&](std::string_view key, std::string_view bytes) {
    const auto name = key.substr(accepted_prefix.size(), key.size() - accepted_prefix.size() - sizeof(std::uint64_t));
    wire::reader in(bytes);
    read_loss_time(in);
    const auto amount = wire::unzigzag(in.varint());
    for (std::size_t invariant = 0; invariant < system.invariants.size(); ++invariant)
      if (system.invariants[invariant].name == name) sums.accept({invariant, tail_number(key), amount});
    return true;
  });
}

std::vector<meta_entry> losses_until(const snapshot& from, timestamp until) {
  std::vector<meta_entry> kept;
  for (const auto prefix : {open_items_prefix, settlements_prefix})
    scan_losses(from, prefix, [&](std::string_view key, std::string_view bytes) {
      auto item = loss_item::decode(bytes);
      if (until < item.at) return true;
      const bool is_open_again = item.settlement && until < item.settlement->at;
      if (is_open_again) item.settlement.reset();
      kept.emplace_back(is_open_again ? prefix_of_item(item.id).append(key) : std::string(key), encode_item(item));
      return true;
    });
  scan_losses(from, accepted_prefix, [&](std::string_view key, std::string_view bytes) {
    if (wire::reader in(bytes); read_loss_time(in) <= until) kept.emplace_back(key, bytes);
    return true;
  });
  return kept;
}

void restore_loss_entry(write_transaction& tx, const meta_entry& entry, shard_id from, shard_position to, bool moves,
                        const system_declaration& system) {
  const auto& [key, bytes] = entry;
  bool belongs = moves ? to.shard == 0 || key.starts_with(accepted_prefix) : from == to.shard;
  if (!belongs && key.starts_with(open_items_prefix)) {
    const auto item = loss_item::decode(bytes);
    belongs = (moves || item.breaks_transaction()) && item.fences_in(to, system);
  }
  if (belongs) tx.put(table::meta, key, bytes);
}

}  // namespace crema::storage
