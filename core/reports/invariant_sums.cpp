#include "core/reports/invariant_sums.hpp"

#include <algorithm>
#include <utility>
#include "core/declaration/schema.hpp"
#include "core/encoding/codec.hpp"

namespace crema {

namespace {

// When too many ids have a difference, adjacent ids share one sum, in groups of this size. Ids are allocated in sequence, so a group soon
// gets no new ids, and its sum returns to zero even under continuous load.
constexpr std::uint64_t ids_in_a_group = 1024;
constexpr std::size_t groups_max = 1024;

std::size_t group_of(std::uint64_t id) noexcept { return static_cast<std::size_t>(id / ids_in_a_group % groups_max); }

// A pseudo-random factor by which an id's difference is multiplied in the sum of its group. It is computed with the finalizer of SplitMix64
// (Steele, Lea, Flood 2014). The factor is odd, so a nonzero difference never gives a product of zero modulo 2^64.
std::uint64_t factor_of(std::uint64_t id) noexcept {
  auto x = id + 0x9E3779B97F4A7C15ULL;
  x = (x ^ x >> 30U) * 0xBF58476D1CE4E5B9ULL;
  x = (x ^ x >> 27U) * 0x94D049BB133111EBULL;
  return (x ^ x >> 31U) | 1U;
}

void put_signed(std::string& out, std::uint64_t v) { wire::put_varint(out, wire::zigzag(static_cast<std::int64_t>(v))); }
std::uint64_t read_signed(wire::reader& in) { return static_cast<std::uint64_t>(wire::unzigzag(in.varint())); }

// Gives each numeric field a distinct value, which does not depend on the order of the fields.
void fill_sample(const field_spec& f, void* object) {
  const std::int64_t n = to_number(f.id) + 1;
  if (f.kind == field_kind::integer) f.set(object, n % f.member_max + 1);
  if (f.kind == field_kind::decimal) f.set(object, decimal{n});
  if (f.kind == field_kind::boolean) f.set(object, true);
  if (f.kind == field_kind::list) fill_sample(f.parts.front(), f.append(f.reset(object)));
  if (f.kind == field_kind::record)
    for (void* const record = f.reset(object); const auto& part : f.parts) fill_sample(part, record);
}

// Describes how an invariant counts one type of event, so that a changed declaration can be detected. The entry's functions cannot be
// inspected, so the description contains their results for a sample event.
std::string definition_of(const invariant_entry& e) {
  const auto sample = e.event->make();
  for (const auto& f : e.event->fields) fill_sample(f, sample.get());
  auto text = std::string(e.event->stored_name) + " " + conversions_of(*e.event);
  try {
    text += " " + std::to_string(e.amount(sample.get()));
    if (e.id) text += " " + std::to_string(e.id(sample.get()));
  } catch (const std::exception&) { text += " rejects the sample"; }
  return text;
}

}  // namespace

invariant_sums::invariant_sums(const system_declaration& system, std::size_t open_max)
    : declared_(system.invariants), open_max_(open_max), invariants_(declared_.size()), exceptions_(declared_.size()) {
  for (std::size_t i = 0; i < declared_.size(); ++i)
    for (const auto& e : declared_[i].entries) lines_.push_back({e.event, i, &e});
  std::ranges::stable_sort(lines_, {}, &line::event);
}

void invariant_sums::count(const value& event, std::uint64_t id, timestamp at) {
  const auto* type = &event.type();
  for (auto l = std::ranges::lower_bound(lines_, type, {}, &line::event); l != lines_.end() && l->event == type; ++l) {
    const auto& e = *l->entry;
    const auto amount = static_cast<std::uint64_t>(e.amount(event.data()));
    if (amount != 0) add(l->invariant, e.id ? e.id(event.data()) : id, e.side, amount, at);
  }
}

void invariant_sums::count(const value& event, std::uint64_t id, timestamp at, const entry_filter& is_wanted) {
  const auto* const type = &event.type();
  for (auto next = std::ranges::lower_bound(lines_, type, {}, &line::event); next != lines_.end() && next->event == type; ++next) {
    const auto& l = *next;
    const auto& e = *l.entry;
    const auto amount = static_cast<std::uint64_t>(e.amount(event.data()));
    if (amount == 0) continue;
    const auto under = e.id ? e.id(event.data()) : id;
    if (is_wanted(declared_[l.invariant], e, under)) add(l.invariant, under, e.side, amount, at);
  }
}

bool invariant_sums::satisfied() const noexcept {
  for (std::size_t place = 0; place < invariants_.size(); ++place) {
    const auto& b = invariants_[place];
    if (!std::ranges::all_of(b.open, [&](const auto& o) { return is_written_off(place, o.first, o.second); })) return false;
    if (std::ranges::any_of(b.groups, [](const group& g) { return g.sum != 0; })) return false;
  }
  return true;
}

std::optional<std::int64_t> invariant_sums::difference_of(std::size_t place, std::uint64_t id) const {
  const auto& b = invariants_[place];
  if (const auto found = b.open.find(id); found != b.open.end()) return static_cast<std::int64_t>(found->second.left - found->second.right);
  if (!b.groups.empty() && b.groups[group_of(id)].sum != 0 && may_group(place, id)) return std::nullopt;
  return 0;
}

std::int64_t invariant_sums::accepted_of(std::size_t place, std::uint64_t id) const {
  const auto& accepted = exceptions_[place].accepted;
  const auto found = accepted.find(id);
  return found == accepted.end() ? 0 : found->second;
}

void invariant_sums::accept(const id_difference& d) {
  auto& accepted = exceptions_[d.invariant].accepted;
  if (d.amount == 0)
    accepted.erase(d.id);
  else
    accepted[d.id] = d.amount;
}

void invariant_sums::clear(bool ungroups) {
  for (std::size_t place = 0; place < invariants_.size(); ++place) {
    const auto before = std::exchange(invariants_[place], {});
    for (std::size_t i = 0; ungroups && i < before.groups.size(); ++i)
      if (before.groups[i].sum != 0) exceptions_[place].ungrouped.insert(i);
  }
}

bool invariant_sums::is_written_off(std::size_t place, std::uint64_t id, const sides& s) const {
  return !exceptions_[place].accepted.empty() && static_cast<std::int64_t>(s.left - s.right) == accepted_of(place, id);
}

bool invariant_sums::may_group(std::size_t place, std::uint64_t id) const {
  return !exceptions_[place].accepted.contains(id) && !exceptions_[place].ungrouped.contains(group_of(id));
}

void invariant_sums::add(std::size_t place, std::uint64_t id, invariant_side side, std::uint64_t amount, timestamp at) {
  auto& b = invariants_[place];
  (side == invariant_side::left ? b.left : b.right) += amount;
  auto found = b.open.find(id);
  if (found == b.open.end()) {
    if (add_to_group(place, id, side == invariant_side::left ? amount : 0 - amount, at)) return;
    found = b.open.emplace(id, sides{0, 0, at.ms}).first;
  }
  auto& s = found->second;
  // A difference that equals the amount that an operator has written off counts as no difference. If that was the case so far, the new
  // amount creates a new difference. So restart the time after which the difference counts as a violation.
  if (is_written_off(place, id, s)) s.since_ms = at.ms;
  (side == invariant_side::left ? s.left : s.right) += amount;
  if (s.left == s.right) b.open.erase(found);
}

// When too many aggregate ids have a difference, further ids are counted in groups that share one sum (see invariant_sums.hpp). If this id
// must be counted in its group, adds the amount to the group's sum and returns true. While a group's sum is not zero, its ids must still be
// counted in the group, because the sum may include their earlier amounts.
bool invariant_sums::add_to_group(std::size_t place, std::uint64_t id, std::uint64_t ahead, timestamp at) {
  auto& b = invariants_[place];
  const bool full = b.open.size() - std::min(b.open.size(), exceptions_[place].accepted.size()) >= open_max_;
  if ((b.groups.empty() && !full) || !may_group(place, id)) return false;
  b.groups.resize(groups_max);
  auto& g = b.groups[group_of(id)];
  if (g.sum == 0) {
    if (!full) return false;
    g.since_ms = at.ms;
  }
  g.sum += ahead * factor_of(id);
  return true;
}

invariant_sums::summary invariant_sums::of(std::size_t place, timestamp violated_before, std::size_t listed_max) const {
  const auto& b = invariants_[place];
  summary s;
  s.left = static_cast<std::int64_t>(b.left);
  s.right = static_cast<std::int64_t>(b.right);
  for (const auto& g : b.groups) {
    if (g.sum == 0) continue;
    ++s.groups;
    if (g.since_ms < violated_before.ms) ++s.groups_violated;
  }
  for (const auto& [id, of] : b.open) {
    if (is_written_off(place, id, of)) {
      ++s.written_off;
      s.written_off_amount += static_cast<std::int64_t>(of.left - of.right);
      continue;
    }
    ++s.open;
    if (of.since_ms < violated_before.ms) ++s.violated;
    if (listed_max == 0) continue;
    const auto left = static_cast<std::int64_t>(of.left), right = static_cast<std::int64_t>(of.right);
    const auto raised = std::max<std::int64_t>(0, -std::min(left, right));
    s.oldest.push_back({id, left + raised, right + raised, {of.since_ms}});
  }
  const auto end = s.oldest.begin() + static_cast<std::ptrdiff_t>(std::min(listed_max, s.oldest.size()));
  std::ranges::partial_sort(s.oldest, end, {}, [](const difference& d) { return std::pair(d.since.ms, d.id); });
  s.oldest.erase(end, s.oldest.end());
  return s;
}

std::uint64_t invariant_sums::fingerprint(std::size_t place) const {
  const auto& b = invariants_[place];
  auto sum = b.left * factor_of(1) + b.right * factor_of(2);
  for (const auto& [id, of] : b.open) sum += (of.left - of.right) * factor_of(id);
  for (const auto& g : b.groups) sum += g.sum;
  return sum;
}

std::string invariant_sums::names() const {
  std::string all;
  for (const auto& b : declared_) {
    all.append(b.name);
    for (const auto& e : b.entries) all.append(e.side == invariant_side::left ? "<" : ">").append(definition_of(e));
    all.push_back(';');
  }
  return all;
}

std::string invariant_sums::encode() const {
  std::string out;
  wire::put_bytes(out, names());
  for (const auto& b : invariants_) {
    put_signed(out, b.left);
    put_signed(out, b.right);
    wire::put_varint(out, b.open.size());
    for (const auto& [id, of] : b.open) {
      wire::put_varint(out, id);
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

bool invariant_sums::decode(std::string_view bytes) {
  wire::reader in(bytes);
  if (in.bytes() != names()) return false;
  std::vector<invariant> read(declared_.size());
  for (auto& b : read) {
    b.left = read_signed(in);
    b.right = read_signed(in);
    for (auto n = in.varint(); n > 0; --n) {
      const auto id = in.varint();
      auto& of = b.open[id];
      of.left = read_signed(in);
      of.right = read_signed(in);
      of.since_ms = static_cast<std::int64_t>(read_signed(in));
    }
    auto n = in.varint();
    if (n > 0) b.groups.resize(groups_max);
    for (; n > 0; --n) {
      const auto at = in.varint();
      if (at >= groups_max)
        throw decode_error("the stored totals for checking invariants are damaged: index " + std::to_string(at) + " is out of range");
      b.groups[at].sum = in.fixed64();
      b.groups[at].since_ms = static_cast<std::int64_t>(read_signed(in));
    }
  }
  invariants_ = std::move(read);
  return true;
}

}  // namespace crema
