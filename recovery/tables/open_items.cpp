#include "recovery/tables/open_items.hpp"

#include <algorithm>

#include "core/base/text/program_name.hpp"
#include "core/declaration/microservices.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view open_items_prefix = "loss/open/", settlements_prefix = "loss/settled/",
                           accepted_prefix = "loss/accepted/";  // FROZEN
constexpr std::size_t losses_listed_max = 1000;

std::string prefix_of_item(std::string_view id) { return std::string(open_items_prefix).append(id).append(1, '\0'); }

// Calls visit(key, value) until it returns false. Returns whether it came to the end.
template <class Visit>
bool scan_losses(const snapshot& s, std::string_view prefix, Visit visit) {
  const auto at = s.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    if (!visit(at->key(), at->value())) return false;
  return true;
}

void put_loss_time(std::string& out, timestamp at) { wire::put_varint(out, wire::zigzag(at.ms)); }
timestamp read_loss_time(wire::reader& in) { return {wire::unzigzag(in.varint())}; }

std::string encode_item(const loss_item& item) {
  std::string out;
  wire::put_bytes(out, item.id);
  put_loss_time(out, item.at);
  wire::put_bytes(out, item.lost_by);
  wire::put_varint(out, item.aggregates.size());
  for (const auto& name : item.aggregates) wire::put_bytes(out, name);
  wire::put_varint(out, item.numbers.size());
  for (const auto& [book, numbers] : item.numbers) {
    wire::put_bytes(out, book);
    wire::put_varint(out, numbers.size());
    for (const auto number : numbers) wire::put_varint(out, number);
  }
  if (!item.settlement) return out;
  wire::put_varint(out, item.settlement->is_written_off ? 1 : 0);
  put_loss_time(out, item.settlement->at);
  wire::put_bytes(out, item.settlement->by);
  wire::put_bytes(out, item.settlement->reason);
  return out;
}

loss_item decode_item(std::string_view bytes) {
  wire::reader in(bytes);
  loss_item item{std::string(in.bytes()), read_loss_time(in), std::string(in.bytes())};
  for (auto left = in.varint(); left > 0; --left) item.aggregates.emplace(in.bytes());
  for (auto books = in.varint(); books > 0; --books) {
    auto& numbers = item.numbers[std::string(in.bytes())];
    for (auto left = in.varint(); left > 0; --left) numbers.insert(in.varint());
  }
  if (!in.done()) item.settlement = loss_settlement{in.varint() == 1, read_loss_time(in), std::string(in.bytes()), std::string(in.bytes())};
  return item;
}

const address& conversation_of_message(const stored_message& m) { return m.correlation.id != 0 ? m.correlation : m.from; }

// By book: the numbers under which the lost record, or this one, may have counted.
std::map<std::string, std::set<std::uint64_t>> affected_numbers(const journal_record& r, const system_declaration& system) {
  std::map<std::string, std::set<std::uint64_t>> numbers;
  book_sums unused(system, 0);
  for (const auto& e : r.decided_events()) try {
      unused.count(e, r.subject.id, r.at, [&](const book_declaration& book, const book_entry&, std::uint64_t number) {
        numbers[book.name].insert(number);
        return false;
      });
    } catch (const std::exception&) {}  // the books skip such an event, too
  std::vector<const address*> named{&r.subject, &r.correlation};
  for (const auto& m : r.messages) named.insert(named.end(), {&m.from, &m.to, &m.correlation});
  for (const auto& book : system.books)
    for (const auto* const a : named)
      if (a->context == book.context && a->id != 0) numbers[book.name].insert(a->id);
  // A lost partner that shares the root's numbers in one book may have a book of its own, which this record does not name.
  const auto counts_by_own_number = [&](const book_declaration& book, std::uint16_t context) {
    return std::ranges::any_of(book.entries, [&](const book_entry& entry) {
      return !entry.number && std::ranges::any_of(system.contexts[context].events, [&](const auto& e) { return e.type == entry.event; });
    });
  };
  for (const auto& shared : system.books)
    for (const auto& own : system.books)
      if (!r.partners.empty() && shared.context == r.subject.context && counts_by_own_number(shared, own.context))
        numbers[own.name].insert(r.subject.id);
  return numbers;
}

meta_entry open_item_entry(const journal_record& r, shard_id holder, shard_id lost, const system_declaration& system) {
  const auto name = [&](const address& a) { return system.contexts.at(a.context).name + (a.id == 0 ? "" : "/" + std::to_string(a.id)); };
  const bool is_arrival = r.arrived_from && !r.messages.empty();
  const auto id = name(is_arrival ? conversation_of_message(r.messages.front()) : r.correlation.id != 0 ? r.correlation : r.subject);
  loss_item entry{.id = id, .at = r.at, .numbers = affected_numbers(r, system)};
  if (is_arrival)
    for (const auto& m : r.messages) entry.aggregates.insert(name(m.to));
  else
    entry.aggregates.insert(name(r.subject));
  return {prefix_of_item(id) + number_key(lost) + number_key(holder) + number_key(r.sequence), encode_item(entry)};
}

}  // namespace

std::vector<meta_entry> open_item_entries(const journal_record& r, shard_id holder, shard_id lost, const system_declaration& system) {
  if (!r.arrived_from) return {open_item_entry(r, holder, lost, system)};
  std::map<std::pair<std::uint16_t, std::uint64_t>, journal_record> parts;
  for (const auto& m : r.messages) {
    auto& part = parts[{conversation_of_message(m).context, conversation_of_message(m).id}];
    part.sequence = r.sequence;
    part.at = r.at;
    part.arrived_from = r.arrived_from;
    part.messages.push_back(m);
  }
  std::vector<meta_entry> entries;
  entries.reserve(parts.size());
  for (const auto& [conversation, part] : parts) entries.push_back(open_item_entry(part, holder, lost, system));
  return entries;
}

bool has_open_items(const snapshot& s) {
  const auto at = s.open(table::meta);
  return at->seek(open_items_prefix) && at->key().starts_with(open_items_prefix);
}

std::string describe_open_items() { return with_program_name("A loss of records has left open items; see 'crema losses list'."); }

open_item_list read_open_items(const snapshot& s, const system_declaration& system, const std::string& id) {
  std::vector<loss_item> items;
  const auto prefix = id.empty() ? std::string(open_items_prefix) : prefix_of_item(id);
  const bool is_complete = scan_losses(s, prefix, [&](std::string_view, std::string_view bytes) {
    auto entry = decode_item(bytes);
    if (items.empty() || items.back().id != entry.id) {
      if (items.size() == losses_listed_max) return false;
      items.push_back(std::move(entry));
      return true;
    }
    auto& item = items.back();
    item.at = std::min(item.at, entry.at);
    item.aggregates.merge(entry.aggregates);
    for (auto& [book, numbers] : entry.numbers) item.numbers[book].merge(numbers);
    return true;
  });
  for (const auto here = describe_shard(system, read_shard_position(s)); auto& item : items)
    if (item.lost_by.empty()) item.lost_by = here;
  std::ranges::stable_sort(items, {}, [](const loss_item& item) { return item.at.ms; });
  return {std::move(items), is_complete};
}

std::vector<loss_item> read_settled_items(const snapshot& s) {
  std::vector<loss_item> all;
  scan_losses(s, settlements_prefix, [&](std::string_view, std::string_view bytes) {
    all.push_back(decode_item(bytes));
    return all.size() < losses_listed_max;
  });
  return all;
}

std::vector<meta_entry> close_open_item(const snapshot& s, const system_declaration& system, const std::string& id,
                                        const loss_settlement& settlement) {
  std::vector<meta_entry> changes;
  scan_losses(s, prefix_of_item(id), [&](std::string_view key, std::string_view) {
    changes.emplace_back(key, "");
    return true;
  });
  if (changes.empty()) return changes;
  auto item = read_open_items(s, system, id).items.front();
  item.settlement = settlement;
  const auto newest_first = number_key(~static_cast<std::uint64_t>(settlement.at.ms));
  changes.emplace_back(std::string(settlements_prefix) + newest_first + number_key(read_shard_position(s).shard) + id, encode_item(item));
  return changes;
}

meta_entry accepted_difference_entry(const system_declaration& system, const book_sums::number_difference& d, timestamp now) {
  meta_entry entry{std::string(accepted_prefix) + system.books[d.book].name + number_key(d.number), ""};
  if (d.amount == 0) return entry;
  put_loss_time(entry.second, now);
  wire::put_varint(entry.second, wire::zigzag(d.amount));
  return entry;
}

void load_accepted_differences(const snapshot& s, const system_declaration& system, book_sums& sums) {
  scan_losses(s, accepted_prefix, [&](std::string_view key, std::string_view bytes) {
    const auto name = key.substr(accepted_prefix.size(), key.size() - accepted_prefix.size() - sizeof(std::uint64_t));
    wire::reader in(bytes);
    read_loss_time(in);
    const auto amount = wire::unzigzag(in.varint());
    for (std::size_t book = 0; book < system.books.size(); ++book)
      if (system.books[book].name == name) sums.accept({book, tail_number(key), amount});
    return true;
  });
}

std::vector<meta_entry> losses_until(const snapshot& from, timestamp until) {
  std::vector<meta_entry> kept;
  for (const auto prefix : {open_items_prefix, settlements_prefix})
    scan_losses(from, prefix, [&](std::string_view key, std::string_view bytes) {
      auto item = decode_item(bytes);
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

void restore_loss_entry(transaction& tx, const meta_entry& entry, shard_id from, shard_id to, bool moves) {
  const auto& [key, bytes] = entry;
  if (moves ? key.starts_with(accepted_prefix) : from == to) {
    tx.put(table::meta, key, bytes);
  } else if (moves && to == 0) {
    auto item = decode_item(bytes);
    if (item.lost_by.empty()) item.lost_by = "the former shard " + std::to_string(from);
    tx.put(table::meta, key, encode_item(item));
  }
}

}  // namespace crema::storage
