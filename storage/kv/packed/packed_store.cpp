#include "storage/kv/packed/packed_store.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <forward_list>
#include <limits>
#include <stdexcept>
#include <utility>
#include "core/base/text/program_name.hpp"
#include "core/encoding/wire.hpp"

namespace crema::storage {

namespace {

constexpr std::size_t number_bytes = 8;
constexpr std::size_t shared_max = 255;
// The flags of an entry's shape (the entry without its numbers and value). They are stored in the low bits of the key suffix's length.
constexpr unsigned ends_in_number = 1, has_value = 2, value_is_number = 4, flag_bits = 3;
// The maximum number of entries in a run (consecutive entries that are stored only as deltas). The run's length must fit into a one-byte
// header. The lowest `shapes_kept` values of that header are not available, because they stand for references to earlier entries.
constexpr std::size_t run_length_max = 64 - entry_writer::shapes_kept;

// The length of the common prefix. It compares eight bytes at a time, because adjacent keys share most of their bytes.
std::size_t bytes_shared(std::string_view a, std::string_view b) noexcept {
  const auto limit = std::min({a.size(), b.size(), shared_max});
  std::size_t n = 0;
  for (std::uint64_t x = 0, y = 0; n + sizeof x <= limit; n += sizeof x) {
    std::memcpy(&x, a.data() + n, sizeof x);
    std::memcpy(&y, b.data() + n, sizeof y);
    if (x != y) break;
  }
  while (n < limit && a[n] == b[n]) ++n;
  return n;
}

std::uint64_t swapped(std::uint64_t n) noexcept { return std::endian::native == std::endian::big ? n : __builtin_bswap64(n); }

std::uint64_t number_in(std::string_view big_endian) noexcept {
  std::uint64_t n = 0;
  std::memcpy(&n, big_endian.data(), number_bytes);
  return swapped(n);
}

void write_number(std::uint64_t n, char* to) noexcept {
  n = swapped(n);
  std::memcpy(to, &n, number_bytes);
}

// Whether a number is small enough that its delta from another such number needs fewer than eight bytes.
bool is_short(std::uint64_t n) noexcept { return n >> 49U == 0; }
constexpr auto not_short = std::numeric_limits<std::uint64_t>::max();

std::uint64_t difference(std::uint64_t n, std::uint64_t before) noexcept { return wire::zigzag(static_cast<std::int64_t>(n - before)); }
std::uint64_t apart(std::uint64_t before, std::uint64_t difference) noexcept {
  return before + static_cast<std::uint64_t>(wire::unzigzag(difference));
}

std::uint64_t last_number(std::string_view key) noexcept { return number_in({key.end() - number_bytes, key.end()}); }

bool differ_only_in_number(std::string_view before, std::string_view key) noexcept {
  return key.size() == before.size() && key.size() >= number_bytes && is_short(last_number(key)) &&
         before.starts_with(key.substr(0, key.size() - number_bytes));
}

// Iterates over an encoded block, and reconstructs each key from the previous key.
class entry_walk {
 public:
  explicit entry_walk(std::string_view encoded) : in_(encoded), left_(in_.varint()) {}

  std::uint64_t left() const noexcept { return left_; }
  bool next() {
    if (left_ == 0) return false;
    --left_;
    if (run_left_ > 0) return next_in_run();
    const auto head = in_.varint();
    if ((head & 1U) != 0 && head >> 1U >= entry_writer::shapes_kept) {
      run_left_ = (head >> 1U) - entry_writer::shapes_kept + 1;
      if (size_ < number_bytes || run_left_ > left_ + 1)
        throw decode_error("a sequence of delta-encoded index entries has no starting number, or is too long");
      number_ = last_number(key());
      value_ = {};
      continues_ = true;
      return next_in_run();
    }
    const auto& how = read_shape(head);
    const bool number = (how.flags & ends_in_number) != 0;
    if (how.shared > size_ || how.shared + how.rest.size() + (number ? number_bytes : 0) > max_key_bytes)
      throw decode_error("a block of entries has an invalid key");
    continues_ = false;
    size_ = how.shared;
    for (const char c : how.rest) key_[size_++] = c;  // a loop is enough, because a key suffix has only a few bytes
    if (number) {
      write_number(read_number(), key_ + size_);
      size_ += number_bytes;
    }
    if ((how.flags & has_value) == 0)
      value_ = {};
    else if ((how.flags & value_is_number) == 0)
      value_ = in_.bytes();
    else
      value_ = number_value();
    return true;
  }
  std::string_view key() const noexcept { return {key_, size_}; }
  std::string_view value() const noexcept { return value_; }
  bool continues() const noexcept { return continues_; }

 private:
  struct shape {
    std::size_t shared;
    std::string_view rest;
    unsigned flags;
  };

  bool next_in_run() {
    --run_left_;
    write_number(number_ += in_.varint(), key_ + size_ - number_bytes);
    return true;
  }
  const shape& read_shape(std::uint64_t head) {
    auto& here = shapes_[read_ % entry_writer::shapes_kept];
    if ((head & 1U) != 0) {
      const auto back = head >> 1U;
      if (back == 0 || back > read_) throw decode_error("an index entry refers to an earlier entry that its block does not have");
      here = shapes_[(read_ - back) % entry_writer::shapes_kept];
    } else {
      const auto length = in_.varint();
      here.shared = head >> 1U;
      here.rest = in_.take(length >> flag_bits);
      here.flags = static_cast<unsigned>(length & ((1U << flag_bits) - 1));
    }
    ++read_;
    return here;
  }
  std::uint64_t read_number() { return number_ = apart(number_, in_.varint()); }
  std::string_view number_value() {
    write_number(read_number(), number_value_);
    return {number_value_, number_bytes};
  }

  wire::reader in_;
  std::uint64_t left_, run_left_ = 0;
  std::array<shape, entry_writer::shapes_kept> shapes_;  // a ring buffer of the most recent shapes
  std::size_t read_ = 0;
  std::uint64_t number_ = 0;  // the last number that was read, which is the base of the next delta
  char key_[max_key_bytes];
  std::size_t size_ = 0;
  char number_value_[number_bytes];
  std::string_view value_;
  bool continues_ = false;
};

constexpr auto packed_table = table::index;
const std::string least_key(1, '\0');

// Moves the cursor to the row whose block covers `key`. Returns false if there is no such row.
bool seek_block(cursor& rows, std::string_view key) { return rows.seek_before(std::string(key) + '\0'); }

// Turns a block's decoding errors into storage errors.
template <class Read>
auto readable(Read read) {
  try {
    return read();
  } catch (const decode_error& e) {
    throw storage_error(
        storage_errc::corrupt,
        "A block of index entries is damaged (" + std::string(e.what()) +
            with_program_name("): recover the data from a backup with 'crema recover', or rebuild the index with 'crema restore'."));
  }
}

std::uint64_t count_entries(const snapshot& below) {
  std::uint64_t n = 0;
  const auto rows = below.open(packed_table);
  while (rows->next()) n += readable([&] { return entries_in_block(rows->value()); });
  return n;
}

// Looks up keys, and keeps a copy of each value that it returns. The copy is needed because the bytes of a stored row may become invalid
// when the cursor moves.
class lookups {
 public:
  std::optional<std::string_view> find(cursor& rows, std::string_view key) {
    if (!is_valid_key(key) || !seek_block(rows, key)) return std::nullopt;
    auto value = readable([&] { return find_in_block(rows.value(), key); });
    if (!value) return std::nullopt;
    if (value->empty()) return std::string_view();
    return found_.emplace_front(std::move(*value));
  }

 private:
  std::forward_list<std::string> found_;  // a list, because an empty one allocates no memory
};

// Buffers one block of a transaction at a time. Changes are mostly sorted, so consecutive ones hit the same block.
class block_writer {
 public:
  block_writer(write_transaction& below, std::size_t bytes_max) : below_(below), bytes_max_(bytes_max) {}

  void put(std::string_view key, std::string_view value) {
    require_open();
    go_to(key);
    block_.put(key, value);
    appended_ = block_.key(block_.size() - 1) == key;
    note_change();
  }
  void erase(std::string_view key) {
    require_open();
    go_to(key);
    if (block_.erase(key)) note_change();
  }
  /// Writes the buffered block to the wrapped transaction, if the block has changed.
  void write_back() {
    if (!changed_) return;
    if (block_.empty())
      below_.erase(packed_table, from_);
    else
      write_block();
    changed_ = loaded_ = false;
  }
  void end() noexcept {
    rows_.reset();
    ended_ = true;
  }
  /// The number of changes so far. A cursor compares it to detect that it must seek again.
  std::uint64_t changes() const {
    require_open();
    return changes_;
  }

 private:
  void require_open() const {
    if (ended_) throw std::logic_error("a transaction or a cursor of it is used after its end");
  }
  void note_change() {
    changed_ = true;
    ++changes_;
  }
  void go_to(std::string_view key) {
    if (loaded_ && from_ <= key && (!to_ || key < *to_)) return;
    write_back();
    if (!rows_) rows_ = below_.open(packed_table);
    bool more = false;
    if (seek_block(*rows_, key)) {
      from_ = rows_->key();
      readable([&] { block_.load(rows_->value()); });
      more = rows_->next();
    } else {
      from_ = least_key;
      block_.clear();
      more = rows_->seek({});
    }
    to_ = more ? std::optional<std::string>(rows_->key()) : std::nullopt;
    loaded_ = true;
    appended_ = false;
  }
  // Writes the block, and splits it if it is too large. A block that grew at its end will probably do so again, so it is split into full
  // blocks. Any other block is split evenly, which leaves space in each part.
  void write_block() {
    raise_bound();
    std::size_t next = 0;
    const auto whole = block_.encode(0, appended_ ? bytes_max_ : std::numeric_limits<std::size_t>::max(), next);
    if (next == block_.size() && whole.size() <= bytes_max_) return below_.put(packed_table, from_, whole);
    const auto parts = appended_ ? 1 : (whole.size() + bytes_max_ - 1) / bytes_max_;
    for (std::size_t first = 0, n = 1; first < block_.size(); first = next, ++n) {
      const auto part = block_.encode(first, n < parts ? whole.size() / parts : bytes_max_, next);
      below_.put(packed_table, first == 0 ? from_ : least_between(block_.key(first - 1), block_.key(first)), part);
    }
  }
  // A block is stored as one row, whose key is the block's lower bound. This function changes the row's key if it is no longer a prefix of
  // the block's first key. Otherwise the row's key could retain part of an erased key, which may be personal data.
  void raise_bound() {
    if (from_ == least_key || block_.key(0).starts_with(from_)) return;
    below_.erase(packed_table, from_);
    from_ = least_between(from_, block_.key(0));
  }
  // The shortest key that is greater than `left` and at most `right`.
  static std::string least_between(std::string_view left, std::string_view right) {
    const auto differs = std::mismatch(left.begin(), left.end(), right.begin(), right.end()).second;
    return std::string(right.begin(), differs + 1);
  }

  write_transaction& below_;
  const std::size_t bytes_max_;
  std::unique_ptr<cursor> rows_;
  bool loaded_ = false, changed_ = false, appended_ = false, ended_ = false;
  std::string from_;               // the row key of the buffered block
  std::optional<std::string> to_;  // the key of the next row, if any
  entry_block block_;
  std::uint64_t changes_ = 0;
};

class packed_cursor final : public cursor {
 public:
  packed_cursor(std::unique_ptr<cursor> rows, block_writer* owner) : rows_(std::move(rows)), owner_(owner) {}

  bool seek(std::string_view key) override {
    if (!is_current() || !holds(key)) return reseek(std::string(key));  // copied, because `key` may point into the old block
    at_ = block_.lower_bound(key);
    return stand();
  }
  bool next() override {
    if (place_ == place::end) return false;
    if (place_ == place::begin) return seek({});
    if (alone_ || !is_current()) {
      const std::string from(key());
      return reseek(from) && (key() != from || next());
    }
    if (++at_ < block_.size()) return true;
    return take(rows_->next()) ? first() : stand_at(place::end);
  }
  bool prev() override {
    if (place_ == place::begin) return false;
    if (alone_ || !is_current()) (void)reseek(place_ == place::end ? std::string(max_key_bytes, '\xFF') : std::string(key()));
    if (place_ == place::end) return take(rows_->seek_before(std::string(max_key_bytes, '\xFF'))) ? last() : stand_at(place::begin);
    if (at_ > 0) {
      --at_;
      return true;
    }
    return take(rows_->prev()) ? last() : stand_at(place::begin);
  }
  // Most callers want only the one entry before `key`, so the whole block is not loaded until the cursor moves on.
  bool seek_before(std::string_view key) override {
    const std::string wanted(key);  // copied, because `key` may point into the block
    write_back();
    alone_.reset();
    if (!seek_block(*rows_, wanted)) return stand_at(place::begin);
    alone_ = readable([&] { return last_before_in_block(rows_->value(), wanted); });
    if (alone_) return stand();
    return take(rows_->prev()) ? last() : stand_at(place::begin);
  }
  std::string_view key() const override { return alone_ ? std::string_view(alone_->key) : block_.key(at_); }
  std::string_view value() const override { return alone_ ? std::string_view(alone_->value) : block_.value(at_); }

 private:
  enum class place : std::uint8_t { begin, on, end };

  bool is_current() const { return owner_ == nullptr || owner_->changes() == seen_; }
  bool holds(std::string_view key) const {
    return place_ == place::on && !alone_ && block_.key(0) <= key && key <= block_.key(block_.size() - 1);
  }
  bool reseek(const std::string& wanted) {
    write_back();
    alone_.reset();
    if (take(seek_block(*rows_, wanted))) {
      at_ = block_.lower_bound(wanted);
      if (at_ < block_.size()) return stand();
      return take(rows_->next()) ? first() : stand_at(place::end);
    }
    return take(rows_->seek({})) ? first() : stand_at(place::end);
  }
  void write_back() {
    if (owner_ == nullptr) return;
    owner_->write_back();
    seen_ = owner_->changes();
  }
  bool take(bool there) {
    if (there) readable([&] { block_.load(rows_->value()); });
    return there;
  }
  bool first() {
    at_ = 0;
    return stand();
  }
  bool last() {
    at_ = block_.size() - 1;
    return stand();
  }
  bool stand() {
    place_ = place::on;
    return true;
  }
  bool stand_at(place p) {
    place_ = p;
    return false;
  }

  const std::unique_ptr<cursor> rows_;
  block_writer* const owner_;  // null in a snapshot, where nothing changes
  std::uint64_t seen_ = 0;
  entry_block block_;
  std::size_t at_ = 0;
  std::optional<found_entry> alone_;  // the current entry, if seek_before() found it without decoding its block
  place place_ = place::begin;
};

class packed_snapshot final : public snapshot {
 public:
  explicit packed_snapshot(std::unique_ptr<snapshot> below) : below_(std::move(below)) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    if (t != packed_table) return below_->get(t, key);
    if (!rows_) rows_ = below_->open(packed_table);
    return lookups_.find(*rows_, key);
  }
  std::unique_ptr<cursor> open(table t) const override {
    return t == packed_table ? std::make_unique<packed_cursor>(below_->open(t), nullptr) : below_->open(t);
  }
  std::uint64_t count(table t) const override { return t == packed_table ? count_entries(*below_) : below_->count(t); }
  // A block that lies entirely inside the range is counted without reconstructing its keys. Only the blocks at the two ends of the range
  // are fully decoded.
  std::uint64_t count_range(table t, std::string_view first, std::string_view end, std::uint64_t most) const override {
    if (t != packed_table) return below_->count_range(t, first, end, most);
    std::uint64_t keys = 0;
    std::string block;
    const auto rows = below_->open(packed_table);
    for (bool there = seek_block(*rows, first) || rows->seek({}); there && rows->key() < end && keys <= most;) {
      const bool begins_inside = rows->key() >= first;
      block = rows->value();
      there = rows->next();
      readable([&] {
        if (begins_inside && there && rows->key() <= end)
          keys += entries_in_block(block);
        else
          for (entry_walk in(block); in.next() && in.key() < end;) keys += in.key() >= first ? 1U : 0U;
      });
    }
    return keys;
  }

 private:
  const std::unique_ptr<snapshot> below_;
  mutable std::unique_ptr<cursor> rows_;
  mutable lookups lookups_;
};

class packed_transaction final : public wrapping_transaction {
 public:
  packed_transaction(std::unique_ptr<write_transaction> below, std::size_t bytes_max)
      : wrapping_transaction(std::move(below)), writer_(*below_, bytes_max) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override {
    if (t != packed_table) return below_->get(t, key);
    writer_.write_back();
    return lookups_.find(*below_->open(packed_table), key);
  }
  std::unique_ptr<cursor> open(table t) const override {
    return t == packed_table ? std::make_unique<packed_cursor>(below_->open(t), &writer_) : below_->open(t);
  }
  std::uint64_t count(table t) const override {
    if (t != packed_table) return below_->count(t);
    writer_.write_back();
    return count_entries(*below_);
  }
  void put(table t, std::string_view key, std::string_view value) override {
    if (t != packed_table || !is_valid_key(key)) return below_->put(t, key, value);
    writer_.put(key, value);
  }
  void erase(table t, std::string_view key) override {
    if (t != packed_table || !is_valid_key(key)) return below_->erase(t, key);
    writer_.erase(key);
  }
  void commit() override {
    writer_.write_back();
    writer_.end();
    below_->commit();
  }

 private:
  mutable block_writer writer_;  // reads first write the buffered block, which callers cannot observe
  mutable lookups lookups_;
};

class packed_store final : public wrapping_store {
 public:
  packed_store(std::shared_ptr<store> below, std::size_t bytes_max) : wrapping_store(std::move(below)), bytes_max_(bytes_max) {}

  std::unique_ptr<snapshot> read() const override { return std::make_unique<packed_snapshot>(below_->read()); }
  std::unique_ptr<write_transaction> write() override { return std::make_unique<packed_transaction>(below_->write(), bytes_max_); }

 private:
  const std::size_t bytes_max_;
};

}  // namespace

void entry_block::clear() noexcept {
  text_.clear();
  entries_.clear();
  last_put_ = 0;
}

entry_block::piece entry_block::keep(std::string_view bytes) {
  const piece p{static_cast<std::uint32_t>(text_.size()), static_cast<std::uint32_t>(bytes.size())};
  if (!bytes.empty()) std::memcpy(text_.extend(bytes.size()), bytes.data(), bytes.size());
  return p;
}

[[gnu::flatten]] void entry_block::load(std::string_view encoded) {
  clear();
  text_.reserve(encoded.size() * 4);
  entry_walk in(encoded);
  while (in.next()) {
    const auto key = keep(in.key());
    entries_.push_back({key, keep(in.value()), in.continues()});
  }
}

std::size_t entry_block::lower_bound(std::string_view key, std::size_t first, std::size_t end) const noexcept {
  const auto is_before = [this](const entry& e, std::string_view k) { return view(e.key) < k; };
  return static_cast<std::size_t>(std::lower_bound(entries_.data() + first, entries_.data() + end, key, is_before) - entries_.data());
}

// Keys mostly arrive in order, so this does an exponential search from the position of the last put.
void entry_block::put(std::string_view key, std::string_view value) {
  std::size_t first = 0, step = 1;
  for (auto at = last_put_; at < size() && this->key(at) < key; at += step, step *= 2) first = at + 1;
  const auto i = last_put_ = lower_bound(key, first, std::min(size(), last_put_ + step - 1));
  if (i < size()) entries_[i].continues = false;
  if (i < size() && this->key(i) == key) {
    entries_[i].value = keep(value);
    return;
  }
  const auto kept = keep(key);
  entries_.insert(entries_.begin() + static_cast<std::ptrdiff_t>(i), {kept, keep(value)});
}

bool entry_block::erase(std::string_view key) {
  const auto i = lower_bound(key);
  if (i == size() || this->key(i) != key) return false;
  entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(i));
  if (i < size()) entries_[i].continues = false;
  return true;
}

[[gnu::flatten]] std::string entry_block::encode(std::size_t first, std::size_t bytes_max, std::size_t& next) const {
  entry_writer out;
  for (next = first; next < size(); ++next)
    if (!out.add(key(next), value(next), next == first ? std::numeric_limits<std::size_t>::max() : bytes_max,
                 next > first && entries_[next].continues))
      break;
  return out.finish();
}

bool entry_writer::add(std::string_view key, std::string_view value, std::size_t bytes_max, bool continues) {
  const auto end = body_.size();
  const auto number_before = number_;
  const bool is_in_run = continues || (value.empty() && differ_only_in_number(before_, key));
  if (is_in_run) {
    if (run_length_ == 0) {
      run_head_ = end;
      body_.byte(0);
    }
    number_ = last_number(key);
    body_.varint(number_ - last_number(before_));
  } else {
    put_entry(key, value);
  }
  if (body_.size() > bytes_max) {
    body_.clear(end);
    number_ = number_before;
    return false;
  }
  if (is_in_run)
    body_.data()[run_head_] = static_cast<char>((shapes_kept + run_length_++) << 1U | 1U);
  else
    ++shape_count_;
  if (!is_in_run || run_length_ == run_length_max) run_length_ = 0;
  before_ = key;
  ++count_;
  return true;
}

void entry_writer::put_entry(std::string_view key, std::string_view value) {
  const auto number = key.size() >= number_bytes ? last_number(key) : not_short;
  const auto number_value = value.size() == number_bytes ? number_in(value) : not_short;
  const auto head = is_short(number) ? key.substr(0, key.size() - number_bytes) : key;
  const auto shared = bytes_shared(before_, head);
  put_shape(shared, head.substr(shared),
            (is_short(number) ? ends_in_number : 0U) | (value.empty() ? 0U : has_value) | (is_short(number_value) ? value_is_number : 0U));
  if (is_short(number)) put_number(number);
  if (is_short(number_value))
    put_number(number_value);
  else if (!value.empty())
    body_.bytes(value);
}

void entry_writer::put_number(std::uint64_t n) {
  body_.varint(difference(n, number_));
  number_ = n;
}

// Writes an entry's shape (the entry without its numbers and value), or a reference to an equal recent shape. Shapes tend to repeat at a
// fixed distance, so the distance of the previous match is tried first.
void entry_writer::put_shape(std::size_t shared, std::string_view rest, unsigned flags) {
  auto& here = shapes_[shape_count_ % shapes_kept];
  const auto kept = std::min(shape_count_, shapes_kept - 1);
  for (std::size_t tried = 0, back = distance_; tried <= kept; back = ++tried) {
    if (back == 0 || back > kept) continue;
    const auto& earlier = shapes_[(shape_count_ - back) % shapes_kept];
    if (earlier.shared != shared || earlier.flags != flags || earlier.length != rest.size()) continue;
    if (!rest.empty() && std::memcmp(body_.data() + earlier.at, rest.data(), rest.size()) != 0) continue;
    here = earlier;
    distance_ = back;
    return body_.varint(back << 1U | 1U);
  }
  body_.varint(shared << 1U);
  body_.varint(rest.size() << flag_bits | flags);
  here = {static_cast<std::uint32_t>(body_.size()), static_cast<std::uint16_t>(rest.size()), static_cast<std::uint8_t>(shared),
          static_cast<std::uint8_t>(flags)};
  body_.raw(rest);
}

std::string entry_writer::finish() const {
  std::string out;
  out.reserve(body_.size() + 2);
  wire::put_varint(out, count_);
  return out.append(body_.view());
}

std::optional<std::string> find_in_block(std::string_view encoded, std::string_view key) {
  entry_walk in(encoded);
  while (in.next()) {
    const auto order = in.key().compare(key);
    if (order == 0) return std::string(in.value());
    if (order > 0) break;
  }
  return std::nullopt;
}

std::optional<found_entry> last_before_in_block(std::string_view encoded, std::string_view key) {
  char last_key[max_key_bytes];
  std::size_t last_size = 0;
  std::string last_value;
  for (entry_walk in(encoded); in.next() && in.key() < key;) {
    last_size = in.key().copy(last_key, max_key_bytes);
    last_value.clear();
    if (!in.value().empty()) last_value.append(in.value());
  }
  if (last_size == 0) return std::nullopt;
  return found_entry{{last_key, last_size}, std::move(last_value)};
}

std::uint64_t entries_in_block(std::string_view encoded) { return wire::reader(encoded).varint(); }

std::unique_ptr<store> make_packed_store(std::shared_ptr<store> below, std::size_t bytes_max) {
  return std::make_unique<packed_store>(std::move(below), bytes_max);
}

}  // namespace crema::storage
