#include "core/queries/book_sums.hpp"

#include <algorithm>
#include <utility>
#include "core/declaration/schema.hpp"
#include "core/encoding/codec.hpp"

namespace crema {

namespace {

// Numbers are allocated in sequence, so a group of adjacent numbers balances soon after its last order, even under continuous load.
constexpr std::uint64_t numbers_in_a_group = 1024;
constexpr std::size_t groups_max = 1024;

std::size_t group_of(std::uint64_t number) noexcept { return static_cast<std::size_t>(number / numbers_in_a_group % groups_max); }

// The finaliser of SplitMix64 (Steele, Lea, Flood 2014). Odd, so that one number's difference alone never makes a sum of zero.
std::uint64_t factor_of(std::uint64_t number) noexcept {
  auto x = number + 0x9E3779B97F4A7C15ULL;
  x = (x ^ x >> 30U) * 0xBF58476D1CE4E5B9ULL;
  x = (x ^ x >> 27U) * 0x94D049BB133111EBULL;
  return (x ^ x >> 31U) | 1U;
}

void put_signed(std::string& out, std::uint64_t v) { wire::put_varint(out, wire::zigzag(static_cast<std::int64_t>(v))); }
std::uint64_t read_signed(wire::reader& in) { return static_cast<std::uint64_t>(wire::unzigzag(in.varint())); }

// Each number differs from the others, whatever the order of the fields.
void fill_sample(const field_spec& f, void* object) {
  const std::int64_t n = to_number(f.id) + 1;
  if (f.kind == field_kind::integer) f.set(object, n % f.member_max + 1);
  if (f.kind == field_kind::decimal) f.set(object, decimal{n});
  if (f.kind == field_kind::boolean) f.set(object, true);
  if (f.kind == field_kind::list) fill_sample(f.parts.front(), f.append(f.reset(object)));
  if (f.kind == field_kind::record)
    for (void* const record = f.reset(object); const auto& part : f.parts) fill_sample(part, record);
}

// Functions cannot be compared. Their result for a sample reveals the sign and the members that they read.
std::string definition_of(const book_entry& e) {
  const auto sample = e.event->make();
  for (const auto& f : e.event->fields) fill_sample(f, sample.get());
  auto text = std::string(e.event->stored_name) + " " + conversions_of(*e.event);
  try {
    text += " " + std::to_string(e.amount(sample.get()));
    if (e.number) text += " " + std::to_string(e.number(sample.get()));
  } catch (const std::exception&) { text += " refuses the sample"; }
  return text;
}

}  // namespace

book_sums::book_sums(const system_declaration& system, std::size_t open_max)
    : declared_(system.books), open_max_(open_max), books_(declared_.size()), exceptions_(declared_.size()) {
  for (std::size_t i = 0; i < declared_.size(); ++i)
    for (const auto& e : declared_[i].entries) lines_.push_back({e.event, i, &e});
  std::ranges::stable_sort(lines_, {}, &line::event);
}

void book_sums::count(const value& event, std::uint64_t number, timestamp at) {
  const auto* type = &event.type();
  for (auto l = std::ranges::lower_bound(lines_, type, {}, &line::event); l != lines_.end() && l->event == type; ++l) {
    const auto& e = *l->entry;
    const auto amount = static_cast<std::uint64_t>(e.amount(event.data()));
    if (amount != 0) add(l->book, e.number ? e.number(event.data()) : number, e.side, amount, at);
  }
}

void book_sums::count(const value& event, std::uint64_t number, timestamp at, const entry_filter& is_wanted) {
  const auto* const type = &event.type();
  for (auto next = std::ranges::lower_bound(lines_, type, {}, &line::event); next != lines_.end() && next->event == type; ++next) {
    const auto& l = *next;
    const auto& e = *l.entry;
    const auto amount = static_cast<std::uint64_t>(e.amount(event.data()));
    if (amount == 0) continue;
    const auto under = e.number ? e.number(event.data()) : number;
    if (is_wanted(declared_[l.book], e, under)) add(l.book, under, e.side, amount, at);
  }
}

bool book_sums::balanced() const noexcept {
  for (std::size_t place = 0; place < books_.size(); ++place) {
    const auto& b = books_[place];
    if (!std::ranges::all_of(b.open, [&](const auto& o) { return is_written_off(place, o.first, o.second); })) return false;
    if (std::ranges::any_of(b.groups, [](const group& g) { return g.sum != 0; })) return false;
  }
  return true;
}

std::optional<std::int64_t> book_sums::difference_of(std::size_t place, std::uint64_t number) const {
  const auto& b = books_[place];
  if (const auto found = b.open.find(number); found != b.open.end())
    return static_cast<std::int64_t>(found->second.left - found->second.right);
  if (!b.groups.empty() && b.groups[group_of(number)].sum != 0 && may_group(place, number)) return std::nullopt;
  return 0;
}

std::int64_t book_sums::accepted_of(std::size_t place, std::uint64_t number) const {
  const auto& accepted = exceptions_[place].accepted;
  const auto found = accepted.find(number);
  return found == accepted.end() ? 0 : found->second;
}

void book_sums::accept(const number_difference& d) {
  auto& accepted = exceptions_[d.book].accepted;
  if (d.amount == 0)
    accepted.erase(d.number);
  else
    accepted[d.number] = d.amount;
}

void book_sums::clear(bool ungroups) {
  for (std::size_t place = 0; place < books_.size(); ++place) {
    const auto before = std::exchange(books_[place], {});
    for (std::size_t i = 0; ungroups && i < before.groups.size(); ++i)
      if (before.groups[i].sum != 0) exceptions_[place].ungrouped.insert(i);
  }
}

bool book_sums::is_written_off(std::size_t place, std::uint64_t number, const sides& s) const {
  return !exceptions_[place].accepted.empty() && static_cast<std::int64_t>(s.left - s.right) == accepted_of(place, number);
}

bool book_sums::may_group(std::size_t place, std::uint64_t number) const {
  return !exceptions_[place].accepted.contains(number) && !exceptions_[place].ungrouped.contains(group_of(number));
}

void book_sums::add(std::size_t place, std::uint64_t number, book_side side, std::uint64_t amount, timestamp at) {
  auto& b = books_[place];
  (side == book_side::left ? b.left : b.right) += amount;
  auto found = b.open.find(number);
  if (found == b.open.end()) {
    if (add_to_group(place, number, side == book_side::left ? amount : 0 - amount, at)) return;
    found = b.open.emplace(number, sides{0, 0, at.ms}).first;
  }
  auto& s = found->second;
  if (is_written_off(place, number, s)) s.since_ms = at.ms;  // a new saga has its usual time
  (side == book_side::left ? s.left : s.right) += amount;
  if (s.left == s.right) b.open.erase(found);
}

// An unbalanced group may already include this number, so the number is still counted in the group.
bool book_sums::add_to_group(std::size_t place, std::uint64_t number, std::uint64_t ahead, timestamp at) {
  auto& b = books_[place];
  const bool full = b.open.size() - std::min(b.open.size(), exceptions_[place].accepted.size()) >= open_max_;
  if ((b.groups.empty() && !full) || !may_group(place, number)) return false;
  b.groups.resize(groups_max);
  auto& g = b.groups[group_of(number)];
  if (g.sum == 0) {
    if (!full) return false;
    g.since_ms = at.ms;
  }
  g.sum += ahead * factor_of(number);
  return true;
}

book_sums::summary book_sums::of(std::size_t place, timestamp broken_before, std::size_t listed_max) const {
  const auto& b = books_[place];
  summary s;
  s.left = static_cast<std::int64_t>(b.left);
  s.right = static_cast<std::int64_t>(b.right);
  for (const auto& g : b.groups) {
    if (g.sum == 0) continue;
    ++s.groups;
    if (g.since_ms < broken_before.ms) ++s.groups_broken;
  }
  for (const auto& [number, of] : b.open) {
    if (is_written_off(place, number, of)) {
      ++s.written_off;
      s.written_off_amount += static_cast<std::int64_t>(of.left - of.right);
      continue;
    }
    ++s.open;
    if (of.since_ms < broken_before.ms) ++s.broken;
    if (listed_max == 0) continue;
    const auto left = static_cast<std::int64_t>(of.left), right = static_cast<std::int64_t>(of.right);
    const auto raised = std::max<std::int64_t>(0, -std::min(left, right));
    s.oldest.push_back({number, left + raised, right + raised, {of.since_ms}});
  }
  const auto end = s.oldest.begin() + static_cast<std::ptrdiff_t>(std::min(listed_max, s.oldest.size()));
  std::ranges::partial_sort(s.oldest, end, {}, [](const difference& d) { return std::pair(d.since.ms, d.number); });
  s.oldest.erase(end, s.oldest.end());
  return s;
}

std::uint64_t book_sums::fingerprint(std::size_t place) const {
  const auto& b = books_[place];
  auto sum = b.left * factor_of(1) + b.right * factor_of(2);
  for (const auto& [number, of] : b.open) sum += (of.left - of.right) * factor_of(number);
  for (const auto& g : b.groups) sum += g.sum;
  return sum;
}

std::string book_sums::names() const {
  std::string all;
  for (const auto& b : declared_) {
    all.append(b.name);
    for (const auto& e : b.entries) all.append(e.side == book_side::left ? "<" : ">").append(definition_of(e));
    all.push_back(';');
  }
  return all;
}

std::string book_sums::encode() const {
  std::string out;
  wire::put_bytes(out, names());
  for (const auto& b : books_) {
    put_signed(out, b.left);
    put_signed(out, b.right);
    wire::put_varint(out, b.open.size());
    for (const auto& [number, of] : b.open) {
      wire::put_varint(out, number);
      put_signed(out, of.left);
      put_signed(out, of.right);
      put_signed(out, static_cast<std::uint64_t>(of.since_ms));
    }
    wire::put_varint(out, static_cast<std::uint64_t>(std::ranges::count_if(b.groups, [](const auto& g) { return g.sum != 0; })));
    for (std::size_t i = 0; i < b.groups.size(); ++i) {
      if (b.groups[i].sum == 0) continue;
      wire::put_varint(out, i);
      wire::put_fixed64(out, b.groups[i].sum);
      put_signed(out, static_cast<std::uint64_t>(b.groups[i].since_ms));
    }
  }
  return out;
}

bool book_sums::decode(std::string_view bytes) {
  wire::reader in(bytes);
  if (in.bytes() != names()) return false;
  std::vector<book> read(declared_.size());
  for (auto& b : read) {
    b.left = read_signed(in);
    b.right = read_signed(in);
    for (auto n = in.varint(); n > 0; --n) {
      const auto number = in.varint();
      auto& of = b.open[number];
      of.left = read_signed(in);
      of.right = read_signed(in);
      of.since_ms = static_cast<std::int64_t>(read_signed(in));
    }
    auto n = in.varint();
    if (n > 0) b.groups.resize(groups_max);
    for (; n > 0; --n) {
      const auto at = in.varint();
      if (at >= groups_max) throw decode_error("the books have no group " + std::to_string(at));
      b.groups[at].sum = in.fixed64();
      b.groups[at].since_ms = static_cast<std::int64_t>(read_signed(in));
    }
  }
  books_ = std::move(read);
  return true;
}

}  // namespace crema
