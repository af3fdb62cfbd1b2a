#include "storage/journal/journal_writer.hpp"
#include "storage/journal/journal_reader.hpp"
#include "storage/tables/idempotency.hpp"

#include <algorithm>

namespace crema::storage {

namespace {

std::string encode_outbox(const stored_message* message, const hold* held) {
  std::string out(1, held != nullptr ? '\1' : '\0');
  if (held != nullptr)
    out.append(encode_hold(*held));
  else
    encode_message(*message, out);
  return out;
}

}  // namespace

// ---- writing

namespace {

// Of the changes of one place, the last one: in the order of the places, as the store likes it best.
template <class Change>
void keep_last_of_each(std::vector<Change>& changes) {
  std::stable_sort(changes.begin(), changes.end(), [](const Change& a, const Change& b) { return a.place() < b.place(); });
  const auto same = [](const Change& a, const Change& b) { return a.place() == b.place(); };
  changes.erase(changes.begin(), std::unique(changes.rbegin(), changes.rend(), same).base());
}

std::string encode_chain_end(const chain_end& end) {
  std::string out;
  wire::put_fixed64(out, end.sequence);
  wire::put_fixed64(out, end.checksum);
  return out;
}

}  // namespace

chain_end read_chain_end(const snapshot& s) {
  const auto bytes = s.get(table::meta, chain_key());
  if (!bytes) return {};
  wire::reader in(*bytes);
  chain_end end;
  end.sequence = in.fixed64();
  end.checksum = in.fixed64();
  return end;
}

journal_writer::journal_writer(store& s, std::size_t contexts) : store_(s), counters_(contexts) {
  const auto now = s.read();
  chain_ = read_chain_end(*now);
  if (chain_.sequence != 0) {
    journal_reader end(*now, chain_.sequence);
    const auto last = end.next();
    if (!last || last->sequence != chain_.sequence || last->checksum != chain_.checksum || !last->intact())
      throw storage_error(storage_errc::corrupt,
                          "the journal's last record does not match its checksum; run 'crema verify', then 'crema restore' from a backup");
  }
  next_sequence_ = crema::storage::next_sequence(*now);
  for (std::size_t c = 0; c < contexts; ++c)
    counters_[c] = read_number(*now, table::meta, counter_key(static_cast<std::uint16_t>(c))).value_or(0);
}

void journal_writer::gather(batch& into, commit_item given) {
  const auto& step = into.steps_.emplace_back(std::move(given));
  if (step.record) gather_record(into, step);
  for (const auto& r : step.rows) into.rows_.push_back({r.where, r.id, r.bytes});
  for (const auto& k : step.index_erase) into.index_.push_back({k, false, 0});
  for (const auto& k : step.index_put) into.index_.push_back({k, true, 0});
  for (const auto& [k, id] : step.unique_put) into.index_.push_back({k, true, id});
  for (const auto& [c, n] : step.row_delta) count(into, c, n);
  into.forgotten_.insert(into.forgotten_.end(), step.idempotency_erase.begin(), step.idempotency_erase.end());
  for (const auto& [k, v] : step.meta) into.meta_[k] = v;
}

void journal_writer::gather_record(batch& into, const commit_item& step) {
  const auto& r = *step.record;
  const auto put = [&](table t, std::string key, std::string value) { into.in_order_.push_back({t, std::move(key), std::move(value)}); };
  const auto erase = [&](table t, std::string key) { into.in_order_.push_back({t, std::move(key), std::nullopt}); };

  const auto sum = seal(step.body, chain_.checksum, r.partition, r.sequence);
  into.block_.add({r.partition, r.sequence, chain_.checksum, sum, step.body});
  if (into.block_.full()) close_block(into);
  into.chain_ = chain_ = {r.sequence, sum};
  next_sequence_ = std::max(next_sequence_, r.sequence + r.width());
  into.next_sequence_ = next_sequence_;

  for (const auto& m : r.messages) into.fresh_[m.ref] = {&m, nullptr};
  if (r.held) into.fresh_[r.hold_ref()] = {nullptr, &*r.held};
  // Put and consumed within one batch, an entry never touches the disk.
  for (const auto* refs : {&r.consumed, &r.confirmed})
    for (const auto& ref : *refs)
      if (into.fresh_.erase(ref) == 0) erase(table::outbox, outbox_key(ref));
  for (const auto& timer : r.fired) {
    const auto is_it = [&](const auto& e) { return e.first.id == timer.second; };
    if (std::erase_if(into.fresh_, is_it) == 0) erase(table::timers, timer_key(timer.first, timer.second));
  }
  if (r.idempotency && !step.rows.empty())
    put(table::idempotency, std::string(reinterpret_cast<const char*>(r.idempotency->key.data()), r.idempotency->key.size()),
        idempotency_value(r.idempotency->fingerprint, r.at, r.subject, step.rows.front().bytes));
  if (r.dead_lettered) put(table::deadletters, number_key(r.sequence), encode_dead_letter(*r.dead_lettered));
  for (const auto id : r.dead_letters_removed) erase(table::deadletters, number_key(id));
  if (r.arrived_from) into.meta_[arrivals_key(*r.arrived_from, r.subject.context)] = arrivals_value(r.messages.back().first_id);
  // The number of whoever the conversation began with counts as allocated, too: a chain that failed half-way left records under it.
  note_allocated(into, r.subject);
  note_allocated(into, r.correlation);
}

void journal_writer::close_block(batch& into) {
  auto key = journal_key(into.block_.first());
  into.in_order_.push_back({table::journal, std::move(key), into.block_.finish()});
}

void journal_writer::note_allocated(batch& into, const address& a) {
  if (a.context >= counters_.size() || counters_[a.context] >= a.id) return;
  counters_[a.context] = a.id;
  into.counters_[a.context] = a.id;
}

void journal_writer::count(batch& into, collection_ref c, int n) {
  auto at = row_counts_.find(c);
  // Not counted yet in this run: no batch before this one changed it, so what is committed is what counts.
  if (at == row_counts_.end()) at = row_counts_.emplace(c, read_number(*store_.read(), table::meta, row_count_key(c)).value_or(0)).first;
  at->second += static_cast<std::uint64_t>(static_cast<std::int64_t>(n));
  into.row_counts_[c] = at->second;
}

void journal_writer::write(batch& gathered) const {
  if (!gathered.block_.empty()) close_block(gathered);
  const auto tx = store_.write();
  const auto put_or_erase = [&](table t, std::string_view key, const std::optional<std::string_view>& value) {
    if (value)
      tx->put(t, key, *value);
    else
      tx->erase(t, key);
  };
  for (const auto& c : gathered.in_order_) put_or_erase(c.where, c.key, c.value);
  keep_last_of_each(gathered.rows_);
  for (const auto& r : gathered.rows_)
    put_or_erase(table_of(r.where), row_key(r.where, r.id), r.bytes.empty() ? std::nullopt : std::optional(r.bytes));
  keep_last_of_each(gathered.index_);
  for (const auto& c : gathered.index_) {
    const auto id = c.id != 0 ? number_key(c.id) : std::string();
    put_or_erase(table::index, c.key, c.stays ? std::optional<std::string_view>(id) : std::nullopt);
  }
  for (const auto& [ref, e] : gathered.fresh_) {
    const auto& m = e.message;
    if (m != nullptr && m->due_ms > 0)
      tx->put(table::timers, timer_key(m->due_ms, ref.id), encode_outbox(m, e.held));
    else
      tx->put(table::outbox, outbox_key(ref), encode_outbox(m, e.held));
  }
  // A key that was used again meanwhile has a new entry, which stays.
  for (const auto& [key, sequence] : gathered.forgotten_)
    if (const auto entry = tx->get(table::idempotency, key);
        entry && decode_row_header(decode_idempotency(*entry).row_bytes).sequence == sequence)
      tx->erase(table::idempotency, key);
  if (gathered.next_sequence_ > 0) {
    tx->put(table::meta, next_sequence_key(), number_key(gathered.next_sequence_));
    tx->put(table::meta, chain_key(), encode_chain_end(gathered.chain_));
  }
  for (const auto& [context, highest] : gathered.counters_) tx->put(table::meta, counter_key(context), number_key(highest));
  for (const auto& [collection, rows] : gathered.row_counts_) tx->put(table::meta, row_count_key(collection), number_key(rows));
  for (const auto& [k, v] : gathered.meta_) v.empty() ? tx->erase(table::meta, k) : tx->put(table::meta, k, v);
  tx->commit();
}

void journal_writer::write(std::span<commit_item> steps) {
  batch all;
  for (auto& s : steps) gather(all, std::move(s));
  write(all);
}

}  // namespace crema::storage
