#include "storage/journal/stored_journal.hpp"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <tuple>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/imported_lines.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/layout/schedule_marks.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// The first byte of a block, which says how its records are compressed. FROZEN.
constexpr char plain = 0;
constexpr char zstd = 1;

// Blocks are small, because reading one record decompresses its whole block.
constexpr std::size_t full_bytes = 32U << 10U;
// A block is compressed from this size on. The threshold is low, because even the records of a single transaction compress well: they share
// ids, trace context and most fields.
constexpr std::size_t packed_from_bytes = 512;
constexpr std::size_t unpacked_bytes_max = 1U << 30U;
// The best zstd level that does not entropy-code literals. Faster levels miss many repeated ids.
constexpr int records_level = -1;
// The zstd level that adds entropy coding. Text that does not repeat, such as imported names and addresses, shrinks only with entropy
// coding. It is too slow for every commit, so it is used only for a large block that still has over 60 % of its size after fast
// compression.
constexpr int text_level = 1;
constexpr std::size_t entropy_coded_from_bytes = 8U << 10U;

[[noreturn]] void reject(std::uint64_t first, const std::string& why) {
  throw storage_error(storage_errc::corrupt, "the journal's entry at offset " + std::to_string(first) + " cannot be read: " + why +
                                                 with_program_name("; run: crema verify"));
}

// Returns the compressed block, beginning with the byte `zstd`. Returns an empty string if compression does not save space.
// `has_text` says whether the previous block needed entropy coding, and is updated. Such blocks come in series, as in an import, so the
// fast attempt is skipped until a block shrinks so much that it may be of another kind.
std::string packed(std::string_view records, bool& has_text) {
  // Each thread reuses one zstd context, because a context is larger than the data that it compresses and would be costly to allocate.
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> packer(ZSTD_createCCtx(), &ZSTD_freeCCtx);
  std::string out(1 + ZSTD_compressBound(records.size()), zstd);
  const auto pack = [&](int level) {
    return ZSTD_compressCCtx(packer.get(), out.data() + 1, out.size() - 1, records.data(), records.size(), level);
  };
  const bool is_large = records.size() >= entropy_coded_from_bytes, expects_text = is_large && has_text;
  auto size = pack(expects_text ? text_level : records_level);
  if (is_large) has_text = size > records.size() * (expects_text ? 2 : 3) / 5;
  if (is_large && has_text && !expects_text) size = pack(text_level);
  if (ZSTD_isError(size) != 0U || size >= records.size()) return {};
  out.resize(1 + size);
  return out;
}

std::string_view unpack(std::uint64_t first, std::string_view bytes, wire::writer& out) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> unpacker(ZSTD_createDCtx(), &ZSTD_freeDCtx);
  const auto size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN || size > unpacked_bytes_max) reject(first, "it is damaged");
  const auto done = ZSTD_decompressDCtx(unpacker.get(), out.extend(size), size, bytes.data(), bytes.size());
  if (ZSTD_isError(done) != 0U) reject(first, std::string("it is damaged (") + ZSTD_getErrorName(done) + ")");
  if (done != size) reject(first, "it is damaged");
  return out.view();
}

// Moves the cursor to the block that contains the offset, or to the next block. Only a block's first offset is a key of the table.
bool seek_block(cursor& at, std::uint64_t offset) {
  const auto key = journal_key(offset);
  if (at.seek(key) && at.key() == key) return true;
  return at.prev() || at.seek(key);
}

void encode_subject_row(const commit_item& step, wire::writer& out) {
  auto header = step.row.header;
  header.sequence = step.record->sequence;
  encode_row(header, step.row.state, out);
}

// Collects changes, and writes the last change of each key in key order, which is fastest for the store. The bytes of the changes must
// outlive this object.
class sorted_changes {
 public:
  explicit sorted_changes(std::size_t expected) { all_.reserve(expected); }

  /// Adds a change. If `row_of` is set, the value is the row of the aggregate that this step changed. The row is encoded later, and only if
  /// no later change replaces it.
  void add(const change& c, const commit_item* row_of = nullptr) {
    auto& places = by_table_[static_cast<std::size_t>(c.where)];
    if (places.empty()) places.reserve(all_.capacity() / 2);
    places.push_back({key_prefix::of(c.key), all_.size()});
    all_.push_back({c, row_of});
  }
  void write_to(write_transaction& tx) {
    const auto is_before = [this](const place& a, const place& b) {
      return a.prefix != b.prefix ? a.prefix < b.prefix : all_[a.at].what.key < all_[b.at].what.key;
    };
    wire::writer row;
    for (auto& places : by_table_) {
      if (!std::is_sorted(places.begin(), places.end(), is_before)) std::stable_sort(places.begin(), places.end(), is_before);
      for (auto p = places.begin(); p != places.end(); ++p) {
        if (p + 1 != places.end() && !is_before(p[0], p[1])) continue;
        auto [c, row_of] = all_[p->at];
        if (row_of != nullptr) {
          row.clear();
          encode_subject_row(*row_of, row);
          c.value = row.view();
        }
        apply_change(tx, c);
      }
    }
  }

 private:
  struct place {
    key_prefix prefix;
    std::size_t at;
  };
  struct entry {
    change what;
    const commit_item* row_of;
  };
  std::vector<entry> all_;
  std::array<std::vector<place>, table_count> by_table_;
};

std::string encode_chain_end(const chain_end& end) {
  std::string out;
  wire::put_fixed64(out, end.sequence);
  wire::put_fixed64(out, end.checksum);
  return out;
}

}  // namespace

std::uint64_t seal(std::string_view body, std::uint64_t previous, std::uint16_t partition, std::uint64_t sequence) {
  return checksum(body, (sequence * 0x9E3779B97F4A7C15ULL) ^ partition) ^ (previous << 32U);
}

bool raw_record::intact() const noexcept { return seal(body, previous_checksum, partition, sequence) == checksum; }

bool block_builder::full() const noexcept { return records_.size() >= full_bytes; }

void block_builder::add(const raw_record& r) {
  if (empty()) {
    first_ = last_ = r.sequence;
    records_.reserve(full_bytes + packed_from_bytes);
    records_.fixed64(r.previous_checksum);
  }
  records_.varint(r.sequence - std::exchange(last_, r.sequence));
  records_.varint(r.partition);
  records_.fixed64(r.checksum);
  records_.bytes(r.body);
}

std::string block_builder::finish() {
  const auto records = records_.view();
  auto out = records.size() >= packed_from_bytes ? packed(records, has_text_) : std::string();
  if (out.empty()) out.append(1, plain).append(records);
  records_.clear();
  return out;
}

block_reader::block_reader(std::uint64_t first, std::string_view value) : first_(first), sequence_(first), rest_({}) {
  const auto content = value.substr(value.empty() ? 0 : 1);
  if (content.empty()) reject(first, "it is empty");
  switch (value.front()) {
    case plain: rest_ = wire::reader(content); break;
    case zstd: rest_ = wire::reader(unpack(first, content, unpacked_)); break;
    default: reject(first, "it is of an unknown kind");
  }
  try {
    checksum_ = rest_.fixed64();
  } catch (const decode_error& e) { reject(first, e.what()); }
}

std::optional<raw_record> block_reader::next() try {
  if (rest_.done()) return std::nullopt;
  raw_record r;
  r.sequence = sequence_ += rest_.varint();
  r.partition = static_cast<std::uint16_t>(rest_.varint());
  r.checksum = rest_.fixed64();
  r.previous_checksum = std::exchange(checksum_, r.checksum);
  r.body = rest_.bytes();
  return r;
} catch (const decode_error& e) { reject(first_, e.what()); }

void block_reader::seek(std::uint64_t offset) {
  const auto here = [this] { return std::tuple(sequence_, checksum_, rest_); };
  auto found = here();
  for (auto before = found; next() && sequence_ <= offset; before = here()) found = before;
  std::tie(sequence_, checksum_, rest_) = found;
}

journal_reader::journal_reader(const snapshot& s, std::uint64_t from) : at_(s.open(table::journal)), there_(seek_block(*at_, from)) {
  if (!there_ || tail_number(at_->key()) >= from) return;
  block_.emplace(tail_number(at_->key()), at_->value()).seek(from);
}

std::optional<raw_record> journal_reader::next() try {
  while (there_) {
    if (!block_) block_.emplace(tail_number(at_->key()), at_->value());
    if (auto r = block_->next()) return r;
    to_next_block();
  }
  return std::nullopt;
} catch (...) {
  to_next_block();
  throw;
}

void journal_reader::to_next_block() {
  block_.reset();
  // Clear `there_` first, in case the cursor throws. Otherwise a caller that skips unreadable blocks would loop forever.
  there_ = false;
  there_ = at_->next();
}

const raw_record* record_finder::find(std::uint64_t sequence) {
  if (records_.empty() || sequence < records_.front().sequence || sequence > records_.back().sequence) {
    records_.clear();
    if (!seek_block(*at_, sequence)) return nullptr;
    const auto stored = at_->value();
    bytes_read_ += stored.size();
    for (block_.emplace(tail_number(at_->key()), stored); const auto r = block_->next();) records_.push_back(*r);
  }
  const auto found = std::ranges::lower_bound(records_, sequence, {}, &raw_record::sequence);
  return found != records_.end() && found->sequence == sequence ? &*found : nullptr;
}

std::uint64_t next_sequence(const snapshot& s) { return read_number(s, table::meta, next_sequence_key()).value_or(1); }

address read_address(const snapshot& s, const context_declaration& context, std::uint64_t id, const type_catalog& types) {
  const auto row = s.get(table::state, row_key(context.resource->id, id));
  if (!row) return {context.index, 0, {}};
  const auto last = read_record(s, decode_row_header(*row).sequence, types);
  if (!last) throw decode_error("the last record of " + context.name + " " + std::to_string(id) + " is missing");
  return last->subject;
}

std::vector<std::shared_ptr<journal_record>> read_open_records(const snapshot& s, const type_catalog& types) {
  std::vector<std::shared_ptr<journal_record>> all;
  const auto at = s.open(table::outbox);
  for (bool there = at->seek(first_open_key); there; there = at->next()) {
    const auto ref = parse_open_key(at->key(), types);
    const auto& r = all.emplace_back(read_record(s, ref.id.sequence, types));
    if (!r || !r->is_open())
      reject(ref.id.sequence, "the outbox lists it as an open intent or commit decision, but the journal has no such record");
  }
  std::ranges::sort(all, {}, &journal_record::sequence);
  return all;
}

std::shared_ptr<journal_record> read_record(const snapshot& s, std::uint64_t sequence, const type_catalog& types) {
  journal_reader at(s, sequence);
  const auto r = at.next();
  if (!r || r->sequence != sequence) return nullptr;
  return std::make_shared<journal_record>(decode_body(sequence, r->partition, r->body, types));
}

chain_end read_chain_end(const snapshot& s) {
  const auto bytes = s.get(table::meta, chain_key());
  if (!bytes) return {};
  wire::reader in(*bytes);
  return {.sequence = in.fixed64(), .checksum = in.fixed64()};
}

bool rewrite_records(const snapshot& s, const std::set<std::uint64_t>& sequences, const std::function<std::string(const raw_record&)>& edit,
                     wire::writer& changes) {
  const auto at = s.open(table::journal);
  std::optional<chain_end> resealed;  // set while the checksum of the preceding record has changed
  for (auto next = sequences.begin(); resealed ? at->next() : next != sequences.end() && seek_block(*at, *next);) {
    block_builder rewritten;
    bool has_changed = resealed.has_value();
    for (block_reader block(tail_number(at->key()), at->value()); auto r = block.next();) {
      if (!r->intact()) reject(r->sequence, "it does not match its checksum");
      std::string body;
      if (next != sequences.end() && *next == r->sequence) {
        r->body = body = edit(*r);
        ++next;
      }
      if (resealed) r->previous_checksum = resealed->checksum;
      const auto before = std::exchange(r->checksum, seal(r->body, r->previous_checksum, r->partition, r->sequence));
      resealed = r->checksum != before ? std::optional(chain_end{r->sequence, r->checksum}) : std::nullopt;
      has_changed = has_changed || resealed;
      rewritten.add(*r);
    }
    if (has_changed) append_change(changes, {table::journal, at->key(), rewritten.finish()});
  }
  if (resealed) append_change(changes, {table::meta, chain_key(), encode_chain_end(*resealed)});
  return resealed.has_value();
}

journal_writer::journal_writer(store& s, const system_declaration& system)
    : store_(s), types_(system.catalog()), counters_(system.contexts.size()) {
  const auto now = s.read();
  chain_ = read_chain_end(*now);
  if (chain_.sequence != 0) {
    journal_reader end(*now, chain_.sequence);
    const auto last = end.next();
    if (!last || last->sequence != chain_.sequence || last->checksum != chain_.checksum || !last->intact())
      throw storage_error(
          storage_errc::corrupt,
          with_program_name(
              "the journal's last record does not match its checksum; run 'crema verify', then 'crema restore' from a backup"));
  }
  next_sequence_ = crema::storage::next_sequence(*now);
  for (const auto& c : system.contexts) {
    counters_[c.index] = read_number(*now, table::meta, counter_key(c.id)).value_or(0);
    if (c.parent) child_commands_.insert(c.placed_commands.begin(), c.placed_commands.end());
  }
}

// The combined changes of several steps, which must outlive the batch.
class journal_writer::batch {
 public:
  batch(journal_writer& log, std::size_t steps) : log_(log), tx_(log.store_.write()), sorted_(5 * steps), counters_before_(log.counters_) {
    fresh_.reserve(steps);
    row_keys_.reserve(steps);
    own_.reserve(64 * steps);
  }

  void add(const commit_item& step) {
    assert_that(row_keys_.size() < row_keys_.capacity(), "the keys of a batch are never reallocated");
    for (const auto& r : step.replacements) replace(r);
    if (step.row.state && step.record->writes_row())
      sorted_.add({table::state, row_keys_.emplace_back(row_key(step.row.where, step.record->subject.id)), {}}, &step);
    visit_changes(step.changes.view(), [this](const change& c) { sorted_.add(c); });
    if (step.record) add_record(step);
    for (const auto& [collection, more] : step.row_delta) rows_added_[collection] += more;
    expired_keys_.insert(expired_keys_.end(), step.idempotency_erase.begin(), step.idempotency_erase.end());
    for (const auto& [k, v] : step.meta) v.empty() ? erase(table::meta, k) : put(table::meta, k, v);
    if (step.before_commit) last_.push_back(&step);
  }

  std::unique_ptr<write_transaction> finish() {
    if (!block_.empty()) close_block();
    for (const auto& [ref, m] : fresh_) put_waiting(ref, *m);
    for (const auto& [ref, r] : opened_) put_open(*r);
    put_counters();
    visit_changes(own_.view(), [this](const change& c) { sorted_.add(c); });
    sorted_.write_to(*tx_);
    // An expired idempotency key that was used again meanwhile has a new entry, which must not be erased.
    for (const auto& [key, sequence] : expired_keys_)
      if (const auto entry = tx_->get(table::idempotency, key);
          entry && decode_row_header(decode_idempotency(*entry).row_bytes).sequence == sequence)
        tx_->erase(table::idempotency, key);
    imported_lines::add(*tx_, imported_);
    for (const auto* const step : last_) step->before_commit(*tx_);
    return std::move(tx_);
  }

 private:
  void put(table t, std::string_view key, std::string_view value) { append_change(own_, {t, key, value}); }
  void erase(table t, std::string_view key) { append_change(own_, {t, key, std::nullopt}); }

  void replace(const row_replacement& r) {
    if (tx_->get(table::state, r.key) != r.expected) return;
    visit_changes(r.changes, [this](const change& c) { apply_change(*tx_, c); });
    if (r.rows_added != 0) rows_added_[{false, collection_of_row(r.key)}] += r.rows_added;
  }

  void add_record(const commit_item& step) {
    const auto& r = *step.record;
    const auto body = step.body.view();
    const auto sum = seal(body, log_.chain_.checksum, r.partition, r.sequence);
    block_.add({r.partition, r.sequence, log_.chain_.checksum, sum, body});
    if (block_.full()) close_block();
    log_.chain_ = {r.sequence, sum};
    log_.next_sequence_ = std::max(log_.next_sequence_, r.sequence + r.width());
    has_records_ = true;

    for (const auto& m : r.messages) fresh_[m.ref] = &m;
    if (r.is_open()) opened_[r.open_ref()] = &r;
    // An outbox entry that is created and consumed within one batch is never written to disk.
    for (const auto& ref : r.consumed)
      if (ref.is_open_record() ? opened_.erase(ref) == 0 : fresh_.erase(ref) == 0)
        erase(table::outbox, ref.is_open_record() ? open_key(ref, r.subject.id, log_.types_) : outbox_key(ref, log_.types_));
    for (const auto& timer : r.fired) {
      const auto is_it = [&](const auto& e) { return e.first.id == timer.second; };
      if (erase_if(fresh_, is_it) == 0) erase(table::timers, timer_key(timer.first, timer.second));
    }
    for (const auto& [due_ms, ref] : r.cancelled)
      if (fresh_.erase(ref) == 0)
        due_ms > 0 ? erase(table::timers, timer_key(due_ms, ref.id)) : erase(table::outbox, outbox_key(ref, log_.types_));
    if (r.scheduled) put(table::meta, schedule_key(r.scheduled->name), schedule_mark{r.scheduled->due, true}.encode());
    const auto context = log_.types_.contexts.at(r.subject.context);
    if (r.idempotency && r.idempotency->is_of_import) {
      imported_.push_back(*r.idempotency);
    } else if (r.idempotency && step.row.state) {
      wire::writer row;
      encode_subject_row(step, row);
      put(table::idempotency, as_bytes(r.idempotency->key),
          idempotency_value(r.idempotency->fingerprint, r.at, context, r.subject.id, row.view()));
    }
    if (r.dead_lettered) put(table::deadletters, number_key(r.sequence), encode_dead_letter(*r.dead_lettered, log_.types_));
    for (const auto id : r.dead_letters_removed) erase(table::deadletters, number_key(id));
    if (r.arrived_from) put(table::meta, arrivals_key(*r.arrived_from, context), arrivals_value(r.messages.back().first_id));
    // `correlation` names the aggregate at which the work that led to this record began. Mark that aggregate's id as allocated. Even if the
    // aggregate's transaction failed, intents (the participants' provisional changes) may still refer to the id, so the id must not be
    // given out again.
    note_allocated(r.correlation);
    if (r.proves_id()) note_allocated(r.subject);
    for (const auto& m : r.messages)
      if (log_.child_commands_.contains(&m.payload.type())) note_allocated(m.to);
  }

  void note_allocated(const address& a) {
    if (a.context < log_.counters_.size()) log_.counters_[a.context] = std::max(log_.counters_[a.context], a.id);
  }

  void close_block() {
    const auto key = journal_key(block_.first());
    tx_->put(table::journal, key, block_.finish());
  }

  void put_waiting(const outbox_ref& ref, const stored_message& m) {
    const bool is_timer = m.due_ms > 0;
    append_head(own_, is_timer ? table::timers : table::outbox, false);
    own_.bytes(is_timer ? timer_key(m.due_ms, ref.id) : outbox_key(ref, log_.types_));
    own_.delimited([&] {
      own_.byte(0);
      encode_message(m, own_, log_.types_);
    });
  }

  void put_open(const journal_record& r) {
    append_head(own_, table::outbox, false);
    own_.bytes(open_key(r, log_.types_));
    own_.delimited([&] { encode_open_entry(r, own_); });
  }

  // Runs before the other writes to `meta`, so that a value that a step writes explicitly overrides these counters.
  void put_counters() {
    if (has_records_) {
      tx_->put(table::meta, next_sequence_key(), number_key(log_.next_sequence_));
      tx_->put(table::meta, chain_key(), encode_chain_end(log_.chain_));
    }
    for (std::size_t c = 0; c < counters_before_.size(); ++c)
      if (log_.counters_[c] != counters_before_[c])
        tx_->put(table::meta, counter_key(log_.types_.contexts[c]), number_key(log_.counters_[c]));
    for (const auto& [collection, more] : rows_added_) {
      const auto key = row_count_key(collection);
      const auto [rows, is_first] = log_.row_counts_.try_emplace(collection);
      if (is_first) rows->second = read_number(*tx_, table::meta, key).value_or(0);
      tx_->put(table::meta, key, number_key(rows->second += static_cast<std::uint64_t>(more)));
    }
  }

  journal_writer& log_;
  std::unique_ptr<write_transaction> tx_;
  sorted_changes sorted_;
  std::vector<std::string> row_keys_;  // must never reallocate, because sorted_ points to these keys
  wire::writer own_;                   // the changes that are derived from the records
  block_builder& block_ = log_.block_;
  boost::unordered_flat_map<outbox_ref, const stored_message*> fresh_;
  boost::unordered_flat_map<outbox_ref, const journal_record*> opened_;
  const std::vector<std::uint64_t> counters_before_;
  std::map<collection_id, std::int64_t> rows_added_;
  // Expired idempotency keys, each with the sequence of the record that stored it.
  std::vector<std::pair<std::string, std::uint64_t>> expired_keys_;
  std::vector<idempotency_key> imported_;
  std::vector<const commit_item*> last_;  // the steps that have a before_commit callback
  bool has_records_ = false;
};

std::unique_ptr<write_transaction> journal_writer::prepare(std::span<const commit_item> steps) {
  batch all(*this, steps.size());
  for (const auto& step : steps) all.add(step);
  return all.finish();
}

}  // namespace crema::storage
