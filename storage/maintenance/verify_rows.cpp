// The check of `verify` that rebuilds each aggregate's state from its events, and compares the result with the aggregate's stored row, its
// key, and the responses that are stored for idempotency keys.
#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

#include "core/encoding/codec.hpp"
#include "storage/layout/imported_lines.hpp"
#include "storage/layout/layout.hpp"
#include "storage/maintenance/verify_parts.hpp"
#include "storage/states/state_rebuild.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

// An aggregate's stored row contains the sequence of the aggregate's last record. The check keeps the aggregate in memory until it has read
// that record, and then compares the aggregate with the row and drops it. If more than `aggregates_max` aggregates are in memory, half of
// them, chosen by hash, are deferred to another pass.
class aggregates_check final : public rows_check {
 public:
  aggregates_check(const verify_context& in, std::size_t aggregates_max, unsigned share_bits, std::size_t ending)
      : in_(in), aggregates_max_(aggregates_max), now_{share_bits, ending} {}

  void handle(const std::shared_ptr<const journal_record>& record) override {
    const auto& r = *record;
    // A record with neither events nor an idempotency key does not change the row.
    if (r.events.empty() && !r.idempotency) return;
    if (const auto& context = in_.system.contexts[r.subject.context]; context.state == nullptr) {
      if (first_walk_ && now_.ending == 0 && !context.is_removed)
        in_.fault(place_of(r) + " names context '" + context.name + "', which has no aggregates in this system.");
      return;
    }
    if (r.has_key_without_row()) return check_key_without_row(r);
    auto* const a = find(r);
    if (a == nullptr) return;
    const bool seen_before = r.sequence < now_.from;
    if (!seen_before) check_order(*a, r);
    try {
      fold(in_.system.contexts[r.subject.context], a->state.get(), r.events);
    } catch (const std::exception& e) {
      if (!seen_before) in_.fault(place_of(r) + " cannot be applied to its aggregate's state: " + e.what() + ".");
    }
    if (a->version == 0 && keeps_times_) a->created = r.at;
    a->version = r.version;
    a->last = r.sequence;
    if (r.idempotency && !seen_before) in_.guarded([&] { check_idempotency(*a, r); });
    const name who{r.subject.context, r.subject.id};
    if (a->last == a->stored_last) {
      if (!seen_before) complete(who, *a);
      aggregates_.erase(who);
    } else if (aggregates_.size() > aggregates_max_ && now_.bits < share::bits_max) {
      defer_half(r.sequence);
    }
  }

  bool finish() override {
    for (const auto& [who, a] : aggregates_) complete(who, a);
    aggregates_.clear();
    first_walk_ = false;
    if (deferred_.empty()) return false;
    now_ = deferred_.back();
    deferred_.pop_back();
    return true;
  }

 private:
  struct aggregate {
    object_ptr state;
    std::string key;
    std::uint64_t version = 0;
    std::uint64_t last = 0;  // the sequence of the last record read so far that writes the row
    // The sequence that the stored row names as its last record, or 0 if there is no readable row.
    std::uint64_t stored_last = 0;
    timestamp created{};  // the creation time that the row should have
  };
  using name = std::pair<std::uint16_t, std::uint64_t>;  // context, id
  struct name_hash {
    std::size_t operator()(const name& n) const noexcept {
      const auto mixed = (n.second ^ (static_cast<std::uint64_t>(n.first) << 48U)) * 0x9E3779B97F4A7C15ULL;
      return static_cast<std::size_t>(mixed ^ mixed >> 32U);
    }
  };
  // The subset of aggregates that one pass checks: those whose hash has the value `ending` in its lowest `bits` bits. Aggregates whose last
  // record is before the sequence `from` were already compared in an earlier pass.
  struct share {
    unsigned bits = 0;
    std::size_t ending = 0;
    std::uint64_t from = 0;
    static constexpr unsigned bits_max = 60;
    bool has(std::size_t hash) const noexcept { return (hash & ((std::size_t{1} << bits) - 1)) == ending; }
  };

  // Returns the record's aggregate. Returns null if another pass checks the aggregate, or if its stored row names an earlier record as its
  // last.
  aggregate* find(const journal_record& r) {
    const name who{r.subject.context, r.subject.id};
    if (!now_.has(name_hash{}(who))) return nullptr;
    if (const auto known = aggregates_.find(who); known != aggregates_.end()) return &known->second;
    const auto& context = in_.system.contexts[who.first];
    const auto stored_last = last_in_row(context, who.second);
    if (stored_last != 0 && stored_last < r.sequence && r.previous != 0) {
      if (r.sequence >= now_.from)
        in_.fault("The state row of " + in_.name_of(who.first, who.second) + " names record " + std::to_string(stored_last) +
                  " as its last record, but the journal also has " + place_of(r) + ".");
      return nullptr;
    }
    return &aggregates_.emplace(who, aggregate{context.state->make(), r.subject.key, 0, 0, stored_last}).first->second;
  }

  void defer_half(std::uint64_t at) {
    share other{now_.bits + 1, now_.ending | std::size_t{1} << now_.bits, std::max(now_.from, at + 1)};
    ++now_.bits;
    erase_if(aggregates_, [&](const auto& a) { return other.has(name_hash{}(a.first)); });
    deferred_.push_back(other);
  }

  void complete(const name& who, const aggregate& a) {
    ++in_.report.aggregates;
    in_.guarded([&] { compare(who, a); });
  }

  std::uint64_t last_in_row(const context_declaration& context, std::uint64_t id) const try {
    auto row = in_.now.get(table::state, row_key(context.resource->id, id));
    if (!row && context.archived) row = in_.now.get(table::state, row_key(archive_of(context.id), id));
    return row ? decode_row_header(*row).sequence : 0;
    // An unreadable row is ignored here, and is reported later, when the row is compared.
  } catch (const std::exception&) { return 0; }

  void check_order(const aggregate& a, const journal_record& r) const {
    if (r.previous == a.last && r.version == a.version + r.events.size()) return;
    const auto who = in_.name_of(r.subject.context, r.subject.id);
    if (r.previous != a.last)
      in_.fault(place_of(r) + " says that " + who + " wrote record " + std::to_string(r.previous) + " before it, but that was record " +
                std::to_string(a.last) + ".");
    if (r.version != a.version + r.events.size())
      in_.fault(place_of(r) + " brings " + who + " from version " + std::to_string(a.version) + " to " + std::to_string(r.version) +
                " with " + std::to_string(r.events.size()) + " events.");
  }

  void check_key_without_row(const journal_record& r) {
    if (!now_.has(name_hash{}({r.subject.context, r.subject.id})) || r.sequence < now_.from) return;  // another pass checks this key
    in_.guarded([&] { check_idempotency({in_.system.contexts[r.subject.context].state->make(), {}}, r); });
  }

  void check_idempotency(const aggregate& a, const journal_record& r) {
    if (r.idempotency->is_of_import) {
      const auto checksum = imported_lines::checksum_of(in_.now, *r.idempotency);
      if (!checksum) in_.fault("The imported line of " + place_of(r) + " is not marked as imported.");
      if (checksum.value_or(0) != 0 && checksum != r.idempotency->fingerprint)  // data in format 11 have no checksums yet
        in_.fault("The imported line of " + place_of(r) + " has another checksum than its record.");
      return;
    }
    const auto stored = in_.now.get(table::idempotency, as_bytes(r.idempotency->key));
    const auto of = "The idempotency key of " + place_of(r);
    if (!stored) {
      if (!key_may_have_expired(in_.now, r.sequence)) in_.fault(of + " is missing.");
      return;
    }
    try {
      const auto entry = decode_idempotency(*stored);
      const auto sequence = decode_row_header(entry.row_bytes).sequence;
      // The idempotency key expired, and a later record has used it again. The stored response is checked against that later record.
      if (sequence > r.sequence) return;
      ++in_.totals.idempotency_keys;
      const auto& context = in_.system.contexts[r.subject.context];
      const auto& type = *context.state;
      const bool same_answer =
          entry.context == in_.types.contexts[r.subject.context] && entry.id == r.subject.id && sequence == r.sequence &&
          (is_outdated(context, entry.row_bytes) ||  // a response from an older version of the context stays as it was first given
           encode_row({0, decode_row_header(entry.row_bytes).version}, decode_row(type, entry.id, entry.row_bytes).row) ==
               encode_row({0, a.version}, value(type, a.state)));
      if (!same_answer || entry.fingerprint != r.idempotency->fingerprint || entry.at != r.at)
        in_.fault(of + " has a response that differs from the journal.");
    } catch (const decode_error& e) { in_.fault(of + " cannot be read: " + e.what() + "."); }
  }

  // Returns the expected state, and whether it is archived. This program cannot reproduce a state from another version of the context, so
  // such a state is accepted as it is stored.
  std::pair<value, bool> expected_state(const context_declaration& context, std::uint64_t id, const aggregate& a) const {
    if (in_.phase_of({context.resource->id}) == build_phase::filling)
      for (const auto where : {context.resource->id, archive_of(context.id)})
        if (const auto row = in_.now.get(table::state, row_key(where, id)); row && is_outdated(context, *row))
          return {decode_row(*context.state, id, *row).row, where != context.resource->id};
    return {value(*context.state, a.state), a.version > 0 && context.archived && context.archived(a.state.get())};
  }

  void compare(const name& who, const aggregate& a) {
    const auto& context = in_.system.contexts[who.first];
    const auto& [state, archived] = expected_state(context, who.second, a);
    const auto where = archived ? archive_of(context.id) : context.resource->id;
    const bool in_collection = a.version > 0 && !archived;
    ++in_.totals.state_rows;
    if (in_collection) ++in_.totals.collection_rows[who.first];
    if (in_collection) in_.totals.index_digest += index_digest_of(*context.resource, who.second, state);
    if (!a.key.empty() && a.version > 0) in_.guarded([&] { compare_key(who, unique_key(context.id, a.key)); });

    const auto bytes = in_.now.get(table::state, row_key(where, who.second));
    if (!bytes)
      return in_.fault(in_.name_of(who.first, who.second) + " has no state row" + (archived ? " in the archive" : "") + ", but " +
                       std::to_string(a.version) + " events in the journal.");
    ++in_.report.rows;
    compare_row(context, who, a, state, *bytes);
  }

  void compare_row(const context_declaration& context, const name& who, const aggregate& a, const value& state,
                   std::string_view bytes) const {
    if (encode_row({a.last, a.version, a.created, context.version}, state) == bytes) return;
    const auto of = "The state row of " + in_.name_of(who.first, who.second);
    try {
      const auto header = decode_row_header(bytes);
      if (header.version != a.version)
        in_.fault(of + " has version " + std::to_string(header.version) + ", but the journal implies " + std::to_string(a.version) + ".");
      else if (header.sequence != a.last)
        in_.fault(of + " names record " + std::to_string(header.sequence) + " as its last record, but in the journal the last is record " +
                  std::to_string(a.last) + ".");
      else if (header.created.ms != 0 && header.created != a.created)
        in_.fault(of + " has a different creation time than its first record.");
      // If the row was written before a field was added, the bytes may differ although every field is the same. Values are not reported,
      // because they may be personal data.
      const auto row = decode_row(*context.state, who.second, bytes).row;
      for (const auto& f : context.state->fields)
        if (f.get(row.data()) != f.get(state.data()))
          in_.fault(of + " has a value of '" + std::string(f.name) + "' that differs from the journal.");
    } catch (const decode_error& e) { in_.fault(of + " cannot be read: " + e.what() + "."); }
  }

  // Uses a cursor instead of get(), because the results of get() stay in memory as long as the snapshot.
  void compare_key(const name& who, const std::string& key) {
    ++in_.totals.aggregate_keys;
    const auto at = in_.now.open(table::index);
    if (!at->seek_before(key + '\0') || at->key() != key || tail_number(at->value()) != who.second)
      in_.fault(in_.name_of(who.first, who.second) + " is not the aggregate that its key refers to.");
  }

  const verify_context& in_;
  const bool keeps_times_ = keeps_creation_times(in_.now);
  const std::size_t aggregates_max_;
  bool first_walk_ = true;
  share now_;
  std::vector<share> deferred_;
  boost::unordered_flat_map<name, aggregate, name_hash> aggregates_;
};

// Whether the record that the row names as its last exists, and belongs to the row's aggregate.
bool has_history(const verify_context& in, std::uint16_t context, std::uint64_t id, std::string_view row_bytes) {
  const auto r = read_record(in.now, decode_row_header(row_bytes).sequence, in.types);
  return r && r->subject.context == context && r->subject.id == id;
}

void report_unexpected_rows(const verify_context& in) {
  const auto at = in.now.open(table::state);
  for (bool there = at->seek({}); there; there = at->next()) {
    const auto id = tail_number(at->key());
    const auto stored = collection_of_row(at->key());
    const auto context = index_of_context(in.types, to_number(stored));
    const auto of = "The state row of " + in.name_of(context, id);
    if (!has_history(in, context, id, at->value()))
      in.fault(of + " has no record in the journal.");
    else if (at->key() == row_key({false, stored}, id) && in.now.get(table::state, row_key(archive_of(stored), id)))
      in.fault(of + " is stored twice: in its collection and in the archive.");
  }
}

// Counts the rows, keys and stored responses of contexts that were removed from the system. Nothing reads them, so they are not compared.
// They stay on disk until the next erasure, or until a restore replays the journal.
void count_leftovers(const verify_context& in) {
  const auto count = [&](table t, std::uint64_t& total, const auto& context_of) {
    const auto at = in.now.open(t);
    for (bool there = at->seek({}); there; there = at->next())
      total += static_cast<std::uint64_t>(
          std::ranges::count_if(in.system.contexts, [id = context_of(*at)](const auto& c) { return c.is_removed && c.id == id; }));
  };
  if (std::ranges::none_of(in.system.contexts, &context_declaration::is_removed)) return;
  count(table::state, in.totals.state_rows, [](const cursor& at) { return collection_of_row(at.key()); });
  count(table::idempotency, in.totals.idempotency_keys, [](const cursor& at) { return decode_idempotency(at.value()).context; });
  count(table::index, in.totals.aggregate_keys, [](const cursor& at) {
    const auto owner = owner_of(at.key());
    return owner.kind == 'k' ? std::optional(owner.collection) : std::nullopt;
  });
}

void check_row_counts(const verify_context& in) {
  for (const auto& context : in.system.contexts) {
    const auto rows = in.totals.collection_rows[context.index];
    const auto counted = read_number(in.now, table::meta, row_count_key({false, context.id})).value_or(0);
    if (counted != rows && !context.is_removed)
      in.fault("The count of '" + context.name + "' says " + std::to_string(counted) + " rows, but the journal implies " +
               std::to_string(rows) + ".");
  }
}

}  // namespace

std::unique_ptr<rows_check> make_aggregates_check(const verify_context& in, std::size_t aggregates_max, unsigned share_bits,
                                                  std::size_t share) {
  return std::make_unique<aggregates_check>(in, aggregates_max, share_bits, share);
}

void inspect_builds(verify_context& in) {
  const derived_catalog catalog(in.system);
  const auto note = [&](const std::string& name, const std::string& what) { in.report.notes.push_back("/" + name + " " + what); };
  for (const auto& [what, planned] : changed_builds(in.now, in.system)) {
    if (!what.is_states() || planned->phase == build_phase::complete) continue;
    note(planned->name, "has another version, and its old states were not compared; a node rebuilds them from their events");
    in.builds.emplace(what, *planned);
  }
  for (auto& state : read_build_states(in.now)) {
    if (state.of.is_states() && !catalog.state_of(in.now, state.of)) continue;
    const auto* const declared = catalog.find(state.of);
    if (declared == nullptr) {
      note(state.name, "is no longer declared; a node deletes its remaining data");
      state.phase = build_phase::removing;
    } else if (declared->complete.fingerprint != state.fingerprint) {
      note(declared->complete.name, "has changed and was not compared; a node rebuilds it");
      state.phase = build_phase::clearing;
    } else if (state.phase != build_phase::complete && !state.failed) {
      note(state.name, "is being built, and a node continues the build: " + state.progress());
    }
    in.builds.emplace(state.of, std::move(state));
  }
  for (const auto& [what, declared] : catalog.entries())
    if (!in.builds.contains(what) && !what.is_states()) note(declared.complete.name, "is new; a node builds it");
}

void check_totals(const verify_context& in) {
  const auto& totals = in.totals;
  in.guarded([&] { count_leftovers(in); });
  in.guarded([&] { check_row_counts(in); });
  const auto count = [&](table t, std::uint64_t expected, const std::string& what) {
    const auto there = in.now.count(t);
    if (there != expected)
      in.fault("There are " + std::to_string(there) + " " + what + ", but the journal implies " + std::to_string(expected) + ".");
    return there;
  };
  in.guarded([&] {
    if (count(table::state, totals.state_rows, "state rows") != totals.state_rows) report_unexpected_rows(in);
  });
  in.guarded([&] { in.report.idempotency_keys = count(table::idempotency, totals.idempotency_keys, "idempotency keys"); });
}

}  // namespace crema::storage
