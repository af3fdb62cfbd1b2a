#include <algorithm>
#include <functional>

#include "storage/maintenance/verify_parts.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"

namespace crema::storage {

chain_check::chain_check(const verify_scope& in) : in_(in) {}

void chain_check::take(const raw_record& r) {
  ++in_.report.records;
  if (r.partition >= in_.partitions) in_.fault(place_of(r.sequence, r.partition) + " is of a partition that there is not.");
  if (!r.intact())
    in_.fault(place_of(r.sequence, r.partition) + " does not match its checksum.");
  else if (r.previous_checksum != end_.checksum)
    in_.fault(place_of(r.sequence, r.partition) + " does not follow the record before it: one is missing or was exchanged.");
  end_ = {r.sequence, r.checksum};
}

void chain_check::finish() const {
  in_.guarded([&] {
    const auto noted = read_chain_end(in_.now);
    if (noted.sequence != end_.sequence || noted.checksum != end_.checksum)
      in_.fault("The journal should end with record " + std::to_string(noted.sequence) + ", but its last one is " +
                std::to_string(end_.sequence) + ".");
  });
}

// ---- folding

aggregates_check::aggregates_check(const verify_scope& in, derived_totals& totals, std::size_t aggregates_max)
    : in_(in), totals_(totals), aggregates_max_(aggregates_max) {}

void aggregates_check::take(const journal_record& r) {
  if (r.events.empty() && !r.idempotency) return;  // bookkeeping: it leaves the row as it is
  if (r.subject.context >= in_.system.contexts.size() || in_.system.contexts[r.subject.context].state == nullptr) {
    if (first_walk_)
      in_.fault(place_of(r.sequence, r.partition) + " names context " + std::to_string(r.subject.context) +
                ", which has no aggregates in this system.");
    return;
  }
  auto* const a = find(r);
  if (a == nullptr) return;
  const bool seen_before = r.sequence < now_.from;
  if (!seen_before) check_order(*a, r);
  try {
    fold(in_.system.contexts[r.subject.context], a->state.get(), r.events);
  } catch (const std::exception& e) {
    if (!seen_before) in_.fault(place_of(r.sequence, r.partition) + " cannot be folded: " + e.what() + ".");
  }
  a->version = r.version;
  a->last = r.sequence;
  if (r.idempotency && !seen_before) in_.guarded([&] { check_idempotency(*a, r); });
  const name who{r.subject.context, r.subject.id};
  if (a->last == a->row_names) {
    if (!seen_before) complete(who, *a);
    aggregates_.erase(who);
  } else if (aggregates_.size() > aggregates_max_ && now_.bits < share::bits_max) {
    put_half_off(r.sequence);
  }
}

// Nothing where another walk sees to it, or where the row names an earlier record as its last.
aggregates_check::aggregate* aggregates_check::find(const journal_record& r) {
  const name who{r.subject.context, r.subject.id};
  if (!now_.has(name_hash{}(who))) return nullptr;
  if (const auto known = aggregates_.find(who); known != aggregates_.end()) return &known->second;
  const auto& context = in_.system.contexts[who.first];
  const auto row_names = last_in_row(context, who.second);
  if (row_names != 0 && row_names < r.sequence && r.previous != 0) {
    if (r.sequence >= now_.from)
      in_.fault("The state row of " + place_of(in_.system, who.first, who.second) + " names record " + std::to_string(row_names) +
                " as its last, the journal has " + place_of(r.sequence, r.partition) + ".");
    return nullptr;
  }
  return &aggregates_.emplace(who, aggregate{context.state->make(), r.subject.key, 0, 0, row_names}).first->second;
}

std::uint64_t aggregates_check::last_in_row(const context_declaration& context, std::uint64_t id) const try {
  auto row = in_.now.get(table::state, row_key({false, context.index}, id));
  if (!row && context.archived) row = in_.now.get(table::state, row_key(archive_of(context.index), id));
  return row ? decode_row_header(*row).sequence : 0;
} catch (const std::exception&) {  // told of when it is compared
  return 0;
}

void aggregates_check::put_half_off(std::uint64_t at) {
  share other{now_.bits + 1, now_.ending | std::size_t{1} << now_.bits, std::max(now_.from, at + 1)};
  ++now_.bits;
  std::erase_if(aggregates_, [&](const auto& a) { return other.has(name_hash{}(a.first)); });
  put_off_.push_back(other);
}

bool aggregates_check::finish_walk() {
  for (const auto& [who, a] : aggregates_) complete(who, a);
  aggregates_.clear();
  first_walk_ = false;
  if (put_off_.empty()) return false;
  now_ = put_off_.back();
  put_off_.pop_back();
  return true;
}

void aggregates_check::complete(const name& who, const aggregate& a) {
  ++in_.report.aggregates;
  in_.guarded([&] { compare(who, a); });
}

void aggregates_check::check_order(const aggregate& a, const journal_record& r) const {
  const auto who = place_of(in_.system, r.subject.context, r.subject.id);
  if (r.previous != a.last)
    in_.fault(place_of(r.sequence, r.partition) + " says that " + who + " wrote record " + std::to_string(r.previous) +
              " before it, but that was record " + std::to_string(a.last) + ".");
  if (r.version != a.version + r.events.size())
    in_.fault(place_of(r.sequence, r.partition) + " brings " + who + " from version " + std::to_string(a.version) + " to " +
              std::to_string(r.version) + " with " + std::to_string(r.events.size()) + " events.");
}

// ---- idempotency keys

void aggregates_check::check_idempotency(const aggregate& a, const journal_record& r) {
  const std::string_view key(reinterpret_cast<const char*>(r.idempotency->key.data()), r.idempotency->key.size());
  const auto stored = in_.now.get(table::idempotency, key);
  const auto of = "The idempotency key of " + place_of(r.sequence, r.partition);
  if (!stored) {
    if (!key_may_be_forgotten(in_.now, r.sequence, r.at)) in_.fault(of + " is missing.");
    return;
  }
  try {
    const auto entry = decode_idempotency(*stored);
    const auto sequence = decode_row_header(entry.row_bytes).sequence;
    if (sequence > r.sequence) return;  // the key was used again when it had grown too old: that record has its own check
    ++totals_.idempotency_keys;
    const auto& type = *in_.system.contexts[r.subject.context].state;
    const bool same_answer = entry.context == r.subject.context && entry.id == r.subject.id && sequence == r.sequence &&
                             encode_row({0, decode_row_header(entry.row_bytes).version}, decode_row(type, entry.id, entry.row_bytes).row) ==
                                 encode_row({0, a.version}, value(type, a.state));
    if (!same_answer || entry.fingerprint != r.idempotency->fingerprint || entry.at != r.at)
      in_.fault(of + " keeps another answer than the journal's.");
  } catch (const decode_error& e) { in_.fault(of + " cannot be read: " + e.what() + "."); }
}

// ---- rows and index entries

void aggregates_check::compare(const name& who, const aggregate& a) {
  const auto& context = in_.system.contexts[who.first];
  const value state(*context.state, a.state);
  const bool archived = a.version > 0 && context.archived && context.archived(state.data());
  const auto where = archived ? archive_of(who.first) : collection_ref{false, who.first};
  const bool in_collection = a.version > 0 && !archived;
  ++totals_.state_rows;
  if (in_collection) ++totals_.collection_rows[who.first];
  in_.guarded([&] { compare_indexes(context, who, a, state, in_collection); });

  const auto bytes = in_.now.get(table::state, row_key(where, who.second));
  if (!bytes) {
    in_.fault(place_of(in_.system, who.first, who.second) + " has no state row" + (archived ? " among those that are gone" : "") +
              ", but " + std::to_string(a.version) + " events in the journal.");
    return;
  }
  ++in_.report.rows;
  compare_row(context, who, a, state, *bytes);
}

void aggregates_check::compare_row(const context_declaration& context, const name& who, const aggregate& a, const value& state,
                                   std::string_view bytes) const {
  if (encode_row({a.last, a.version}, state) == bytes) return;
  const auto of = "The state row of " + place_of(in_.system, who.first, who.second);
  try {
    const auto header = decode_row_header(bytes);
    if (header.version != a.version)
      in_.fault(of + " has version " + std::to_string(header.version) + ", the journal leads to " + std::to_string(a.version) + ".");
    else if (header.sequence != a.last)
      in_.fault(of + " names record " + std::to_string(header.sequence) + " as its last, the journal has record " + std::to_string(a.last) +
                ".");
    // Written before a field was added, the bytes may differ while every field is the same. Values are not told: they may be personal.
    const auto row = decode_row(*context.state, who.second, bytes).row;
    for (const auto& f : context.state->fields)
      if (f.get(row.data()) != f.get(state.data())) in_.fault(of + " has another '" + std::string(f.name) + "' than the journal leads to.");
  } catch (const decode_error& e) { in_.fault(of + " cannot be read: " + e.what() + "."); }
}

void aggregates_check::compare_indexes(const context_declaration& context, const name& who, const aggregate& a, const value& state,
                                       bool in_collection) {
  if (in_collection) {
    for (const auto& key : index_keys({false, who.first}, *context.resource, who.second, state)) {
      const auto finder = owner_of(key).finder;
      const bool is_there = in_.now.get(table::index, key).has_value();
      if (!is_there && finder >= finders_indexed(in_.now, *context.resource)) continue;  // it is made at the next start
      ++totals_.index_entries;
      if (!is_there)
        in_.fault(place_of(in_.system, who.first, who.second) + " is missing from the index of '" + context.resource->finders[finder].name +
                  "'.");
    }
  }
  if (a.key.empty() || a.version == 0) return;
  ++totals_.index_entries;
  if (read_number(in_.now, table::index, unique_key(who.first, a.key)) != who.second)
    in_.fault(place_of(in_.system, who.first, who.second) + " is not the one that is found under its key.");
}

// ---- what no record accounts for

namespace {

// The row's last record is there and is about it.
bool has_history(const verify_scope& in, std::uint16_t context, std::uint64_t id, std::string_view row_bytes) {
  const auto r = read_record(in.now, decode_row_header(row_bytes).sequence, in.types);
  return r && r->subject.context == context && r->subject.id == id;
}

void name_strange_rows(const verify_scope& in) {
  const auto at = in.now.open(table::state);
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto id = tail_number(at->key());
    const auto place = static_cast<std::uint16_t>(static_cast<std::uint8_t>(at->key()[0]) << 8U | static_cast<std::uint8_t>(at->key()[1]));
    const auto context = static_cast<std::uint16_t>(place & 0x7FFFU);
    const auto of = "The state row of " + place_of(in.system, context, id);
    if (!has_history(in, context, id, at->value()))
      in.fault(of + " has no record in the journal.");
    else if (place == context && in.now.get(table::state, row_key(archive_of(context), id)))
      in.fault(of + " is there twice: in its collection and among those that are gone.");
  }
}

// An entry of a finder must be one of those that its row makes.
void name_strange_index_entries(const verify_scope& in) {
  const auto at = in.now.open(table::index);
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto owner = owner_of(at->key());
    if (owner.kind != 's') continue;
    if (owner.index >= in.system.contexts.size() || !in.system.contexts[owner.index].resource) {
      in.fault("A finder's index has an entry of a context that the system does not have.");
      continue;
    }
    const auto& context = in.system.contexts[owner.index];
    const collection_ref here{false, context.index};
    const auto id = tail_number(at->key());
    const auto row = in.now.get(table::state, row_key(here, id));
    const auto keys = row ? index_keys(here, *context.resource, id, decode_row(*context.state, id, *row).row) : std::vector<std::string>{};
    if (std::find(keys.begin(), keys.end(), at->key()) == keys.end())
      in.fault("A finder's index has an entry of " + place_of(in.system, context.index, id) + " that its row does not make.");
  }
}

void check_row_counts(const verify_scope& in, const derived_totals& totals) {
  for (const auto& context : in.system.contexts) {
    const auto at = totals.collection_rows.find(context.index);
    const auto rows = at == totals.collection_rows.end() ? 0 : at->second;
    const auto counted = read_number(in.now, table::meta, row_count_key({false, context.index})).value_or(0);
    if (counted != rows)
      in.fault("The count of '" + context.name + "' says " + std::to_string(counted) + " rows, the journal leads to " +
               std::to_string(rows) + ".");
  }
}

}  // namespace

void check_totals(const verify_scope& in, const derived_totals& totals, std::uint64_t view_index_entries) {
  in.guarded([&] { check_row_counts(in, totals); });
  const auto count = [&](table t, std::uint64_t expected, const std::string& what) {
    const auto there = in.now.count(t);
    if (there != expected)
      in.fault("There are " + std::to_string(there) + " " + what + ", the journal leads to " + std::to_string(expected) + ".");
    return there;
  };
  in.guarded([&] {
    if (count(table::state, totals.state_rows, "state rows") != totals.state_rows) name_strange_rows(in);
  });
  in.guarded([&] {
    const auto expected = totals.index_entries + view_index_entries;
    in.report.index_entries = count(table::index, expected, "index entries");
    if (in.report.index_entries != expected) name_strange_index_entries(in);
  });
  in.guarded([&] { in.report.idempotency_keys = count(table::idempotency, totals.idempotency_keys, "idempotency keys"); });
}

}  // namespace crema::storage
