#include "storage/kv/memtable/memtable.hpp"

#include <cstring>
#include <functional>
#include <new>
#include <string>
#include <utility>

namespace crema::storage {

namespace {

// Adapts the state store's cursor to the interface of memtable_walk.
struct state_walk {
  void seek(std::string_view key) { found = at->seek(key); }
  void seek_before(std::string_view key) { found = at->seek_before(key); }
  void to_last() {
    while (at->seek(std::string(max_key_bytes, '\xFF')) && at->next()) {}
    found = at->prev();
  }
  void next() { found = at->next(); }
  void prev() { found = at->prev(); }
  bool there() const { return found; }
  std::string_view key() const { return at->key(); }

  std::unique_ptr<cursor> at;
  bool found = false;
};

// Merges several cursors over one table. Newer layers hide the same key in older ones.
class merged_cursor final : public cursor {
 public:
  merged_cursor(std::unique_ptr<cursor> below, const layers& over, table t, bool changing) : changing_(changing), below_{std::move(below)} {
    for (const auto& l : over) over_.emplace_back(l.changes->of(t), l.number);
  }

  bool seek(std::string_view key) override {
    const std::string wanted(key);  // copied, because `key` may point into this cursor's own key
    move_all([&](auto& walk) { walk.seek(wanted); });
    return finish(way::up);
  }
  bool seek_before(std::string_view key) override {
    const std::string wanted(key);
    move_all([&](auto& walk) { walk.seek_before(wanted); });
    return finish(way::down);
  }
  bool next() override {
    if (place_ == place::at_end) return false;
    if (place_ == place::before_first) return seek({});
    if (way_ != way::up || changing_) move_all([&](auto& walk) { walk.seek(key_); });
    pass_key(way::up);
    return finish(way::up);
  }
  bool prev() override {
    if (place_ == place::before_first) return false;
    if (place_ == place::at_end) {
      move_all([&](auto& walk) { walk.to_last(); });
      return finish(way::down);
    }
    if (way_ != way::down || changing_)
      move_all([&](auto& walk) { walk.seek_before(key_); });
    else
      pass_key(way::down);
    return finish(way::down);
  }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return here_ != nullptr ? *here_->value() : below_.at->value(); }
  void stop_at(std::string_view end) override { end_ = end; }
  // Between two changed keys, the state store scans by itself.
  scan_end scan(scan_bound until, const run_visitor& visit) override {
    const auto w = until.is_backwards ? way::down : way::up;
    if (changing_ || way_ != w) return cursor::scan(until, visit);
    while (until.admits(key_)) {
      if (here_ != nullptr) {
        const entry_view changed{key_, value()};
        if (!visit({&changed, 1})) return scan_end::stopped;
        pass_key(w);
      } else {
        const auto unchanged_end = end_of_unchanged(until);
        const auto end = below_.at->scan({unchanged_end, until.is_backwards}, visit);
        if (end == scan_end::stopped) return end;
        below_.found = end == scan_end::bound;
      }
      if (!finish(w)) return scan_end::table;
    }
    return scan_end::bound;
  }

 private:
  enum class place : std::uint8_t { before_first, on_entry, at_end };
  enum class way : std::uint8_t { up, down };

  void move_all(auto step) {
    for (auto& walk : over_) step(walk);
    step(below_);
  }
  void pass_key(way w) {
    move_all([&](auto& walk) {
      if (!walk.there() || walk.key() != key_) return;
      if (w == way::up)
        walk.next();
      else
        walk.prev();
    });
  }

  // Narrows a bound, so that it admits no key of a layer.
  std::string end_of_unchanged(scan_bound until) const {
    const std::string_view given = until.key;
    for (const auto& walk : over_)
      if (walk.there() && until.admits(walk.key())) until.key = walk.key();
    const bool is_narrowed = until.key.data() != given.data();
    return until.is_backwards && is_narrowed ? std::string(until.key) + '\0' : std::string(until.key);
  }

  // Moves to the nearest key in this direction that is not erased. The newest layer with the key wins.
  bool finish(way w) {
    way_ = w;
    const auto is_nearer = [&](const auto& walk) {
      return walk.there() && (here_ == nullptr || (w == way::up ? walk.key() < here_->key() : walk.key() > here_->key()));
    };
    for (;;) {
      here_ = nullptr;
      for (const auto& walk : over_)
        if (is_nearer(walk)) here_ = &walk;
      const bool is_below = is_nearer(below_);
      if (!is_below && here_ == nullptr) break;
      if (is_below) here_ = nullptr;
      key_ = is_below ? below_.key() : here_->key();
      if (end_ && key_ >= *end_) break;
      if (is_below || here_->value()) {  // the state store's value is not read here, so a cursor can step over a damaged value
        place_ = place::on_entry;
        return true;
      }
      pass_key(w);
    }
    place_ = w == way::up ? place::at_end : place::before_first;
    return false;
  }

  const bool changing_;
  std::vector<memtable_walk> over_;  // the newest layer first
  state_walk below_;
  const memtable_walk* here_ = nullptr;  // the layer that has the current entry; null if below_ has it
  std::string key_;
  std::optional<std::string> end_;
  place place_ = place::before_first;
  way way_ = way::up;
};

constexpr std::uint64_t filter_bits_of(std::size_t hash) noexcept {
  return std::uint64_t{1} << (hash >> 58U) | std::uint64_t{1} << (hash >> 52U & 63U);
}

}  // namespace

skip_list::skip_list(arena& memory, bool has_filter)
    : memory_(memory), head_(make_node({}, height_max)), keys_until_filter_(has_filter ? filter_from_keys : 0) {
  before_.fill(head_);
}

// Call it after the key was inserted: when the filter is created, it is filled from the list.
void skip_list::add_to_filter(std::string_view key) {
  const auto add = [](filter_word* words, std::string_view added) {
    const auto hash = std::hash<std::string_view>()(added);
    auto& word = words[hash % filter_words];
    word.store(word.load(std::memory_order_relaxed) | filter_bits_of(hash), std::memory_order_relaxed);
  };
  if (auto* const words = filter_.load(std::memory_order_relaxed)) return add(words, key);
  if (keys_until_filter_ == 0 || --keys_until_filter_ > 0) return;
  auto* const words = static_cast<filter_word*>(memory_.allocate(filter_words * sizeof(filter_word)));
  std::uninitialized_value_construct_n(words, filter_words);
  for (const auto* n = first(); n != nullptr; n = n->next()) add(words, n->key());
  filter_.store(words, std::memory_order_release);
}

bool skip_list::may_contain(std::string_view key) const noexcept {
  const auto* const words = filter_.load(std::memory_order_acquire);
  if (words == nullptr) return true;
  const auto hash = std::hash<std::string_view>()(key);
  return (~words[hash % filter_words].load(std::memory_order_relaxed) & filter_bits_of(hash)) == 0;
}

skip_list::node* skip_list::make_node(std::string_view key, std::size_t height) {
  auto* const at = static_cast<std::byte*>(memory_.allocate(sizeof(node) + height * sizeof(node::level_pointer) + key.size()));
  auto* const made = new (at) node;
  made->key_size_ = static_cast<std::uint32_t>(key.size());
  made->height_ = static_cast<std::uint32_t>(height);
  std::uninitialized_default_construct_n(made->links(), height);
  if (!key.empty()) std::memcpy(static_cast<void*>(made->links() + height), key.data(), key.size());
  return made;
}

const skip_list::version* skip_list::make_version(std::optional<std::string_view> value, std::uint64_t number, const version* older) {
  const auto size = value ? value->size() : 0;
  auto* const at = static_cast<std::byte*>(memory_.allocate(sizeof(version) + size));
  auto* const made = new (at) version;
  made->number_ = number;
  made->older_ = older;
  made->size_ = static_cast<std::uint32_t>(size);
  made->erased_ = !value;
  if (size > 0) std::memcpy(at + sizeof(version), value->data(), size);
  return made;
}

[[gnu::flatten]] void skip_list::insert(std::string_view key, std::optional<std::string_view> value, std::uint64_t number) {
  const auto own = key_prefix::of(key);
  if (auto* const there = find(key, own)) {
    const auto* const newest = there->newest_.load(std::memory_order_relaxed);
    there->newest_.store(make_version(value, number, newest), std::memory_order_release);
    return;
  }
  const auto height = random_height();
  auto* const made = make_node(key, height);
  made->newest_.store(make_version(value, number, nullptr), std::memory_order_relaxed);
  for (std::size_t level = 0; level < height; ++level) {
    auto& before = before_[level]->link(level);
    made->link(level).store(before.load(std::memory_order_relaxed), std::memory_order_relaxed);
    made->next_prefix(level) = std::exchange(before_[level]->next_prefix(level), own);
    before.store(made, std::memory_order_release);
    before_[level] = made;
  }
  add_to_filter(key);
}

// A finger search: it starts at the position of the previously inserted key, and climbs only as many levels as it needs. So a key that
// closely follows the previous key needs no search from the top level.
skip_list::node* skip_list::find(std::string_view key, key_prefix wanted) {
  // Returns the next node on this level if its key is less than the wanted key, and otherwise null.
  const auto next_before = [&](node* at, std::size_t level) -> node* {
    auto* const next = at->link(level).load(std::memory_order_relaxed);
    if (next == nullptr) return nullptr;
    const auto& its = at->next_prefix(level);
    return its < wanted || (its == wanted && next->key() < key) ? next : nullptr;
  };
  std::size_t level = 0;
  if (!(std::exchange(last_, wanted) < wanted) && before_[0] != head_ && before_[0]->key() >= key) {
    before_.fill(head_);
    level = height_max - 1;
  } else {
    while (level + 1 < height_max && next_before(before_[level], level) != nullptr) ++level;
  }
  // `before_` holds the position of the previous search on each level. Once this search has moved forward on some level, it has passed
  // those positions on all lower levels too, so it continues from its own position instead.
  auto* at = before_[level];
  bool passed = false;
  for (;; --level) {
    if (!passed) at = before_[level];
    while (auto* const next = next_before(at, level)) {
      at = next;
      passed = true;
    }
    before_[level] = at;
    if (level == 0) break;
  }
  auto* const found = before_[0]->link(0).load(std::memory_order_relaxed);
  return found != nullptr && before_[0]->next_prefix(0) == wanted && found->key() == key ? found : nullptr;
}

// Returns the height of a new node: at least 1, and each further level is added with a probability of one in four.
std::size_t skip_list::random_height() noexcept {
  random_ ^= random_ << 13U;
  random_ ^= random_ >> 7U;
  random_ ^= random_ << 17U;
  std::size_t height = 1;
  for (auto bits = random_; height < height_max && (bits & 3U) == 0; bits >>= 2U) ++height;
  return height;
}

const skip_list::node* skip_list::last_where(auto is_before) const noexcept {
  const auto* at = head_;
  for (auto level = height_max; level-- > 0;)
    for (const auto* next = at->link(level).load(std::memory_order_acquire); next != nullptr && is_before(*next);
         next = at->link(level).load(std::memory_order_acquire))
      at = next;
  return at == head_ ? nullptr : at;
}

const skip_list::node* skip_list::last_before(std::string_view key) const noexcept {
  return last_where([key](const node& n) { return n.key() < key; });
}

const skip_list::node* skip_list::last() const noexcept {
  return last_where([](const node&) { return true; });
}

const skip_list::node* skip_list::first_from(std::string_view key) const noexcept {
  const auto* const before = last_before(key);
  const auto* at = before == nullptr ? first() : before->next();
  while (at != nullptr && at->key() < key) at = at->next();  // skips nodes that the writer has inserted meanwhile
  return at;
}

void memtable::insert_all(std::string_view changes, std::uint64_t number) {
  visit_changes(changes, [&](const change& c) { insert(c.where, c.key, c.value, number); });
}

const skip_list::version* find_in(const layers& over, table t, std::string_view key) noexcept {
  for (const auto& l : over) {
    const auto& list = l.changes->of(t);
    const auto* const n = list.may_contain(key) ? list.first_from(key) : nullptr;
    if (n == nullptr || n->key() != key) continue;
    if (const auto* const v = n->at(l.number)) return v;
  }
  return nullptr;
}

std::unique_ptr<cursor> open_merged(std::unique_ptr<cursor> below, const layers& over, table t, bool changing) {
  layers changed;
  for (const auto& l : over)
    if (changing || l.changes->of(t).first() != nullptr) changed.push_back(l);
  if (changed.empty()) return below;
  return std::make_unique<merged_cursor>(std::move(below), changed, t, changing);
}

std::uint64_t count_merged(const snapshot& below, const layers& over, table t) {
  auto n = below.count(t);
  for (std::size_t i = 0; i < over.size(); ++i) {
    const layers above(over.begin(), over.begin() + static_cast<std::ptrdiff_t>(i));
    memtable_walk at(over[i].changes->of(t), over[i].number);
    for (at.seek({}); at.there(); at.next()) {
      if (find_in(above, t, at.key()) != nullptr) continue;  // a key is counted only in the newest layer that changes it
      const bool there = below.get(t, at.key()).has_value();
      if (at.value() && !there) ++n;
      if (!at.value() && there) --n;
    }
  }
  return n;
}

}  // namespace crema::storage
