#include "recovery/protocol/open_item_guard.hpp"

#include <algorithm>
#include <limits>

namespace crema::actors {

namespace {

// Removes one entry from an index. The entries under the key are searched from the front. So if a key has many entries, removing them is
// fast only in the order in which they were added. Entries are normally closed in about that order, by an operator's settlement or by a
// repeated message.
template <class Index, class Key, class Entry>
void erase_from_index(Index& index, const Key& key, Entry which) {
  const auto [first, end] = index.equal_range(key);
  index.erase(std::find_if(first, end, [&](const auto& indexed) { return indexed.second == which; }));
}

}  // namespace

open_item_guard::open_item_guard(const system_declaration& system, const storage::snapshot& stored) : system_(system) {
  const lock_guard lock(mutex_);
  for (const auto& e : storage::read_open_item_entries(stored, {}, std::numeric_limits<std::size_t>::max())) add(e);
}

void open_item_guard::add(const storage::meta_entry& stored) {
  const auto item = storage::loss_item::decode(stored.second);
  if (item.settlement) return;
  const auto [at, is_new] = entries_.try_emplace(
      stored.first, entry{item.id, item.lost, item.conversation, {item.fenced.begin(), item.fenced.end()}, item.message});
  if (!is_new) return;
  for (const auto& aggregate : item.fenced) by_fenced_.emplace(aggregate, at);
  if (item.lost == storage::lost_part::coordinator) by_lost_coordinator_.emplace(item.conversation, at);
  if (item.message) by_route_.emplace(item.message->route, at);
  has_any_ = true;
}

void open_item_guard::erase(entry_map::const_iterator which) {
  const auto& e = which->second;
  for (const auto& aggregate : e.fenced) erase_from_index(by_fenced_, aggregate, which);
  if (e.lost == storage::lost_part::coordinator) erase_from_index(by_lost_coordinator_, e.conversation, which);
  if (e.message) erase_from_index(by_route_, e.message->route, which);
  entries_.erase(which);
  has_any_ = !entries_.empty();
}

void open_item_guard::change(std::vector<storage::meta_entry> entries, append_request& request) {
  const lock_guard lock(mutex_);
  for (auto& e : entries) {
    if (!e.second.empty())
      add(e);
    else if (const auto at = entries_.find(e.first); at != entries_.end())
      erase(at);
    request.derived.meta.push_back(std::move(e));
  }
}

open_item_guard::ruling open_item_guard::find_ruling(const delivery& d, std::uint64_t id) const {
  const storage::aggregate_id receiver{system_.contexts[d.to.context].id, id};
  const storage::aggregate_id conversation{system_.contexts[d.correlation.context].id, d.correlation.id};
  const lock_guard lock(mutex_);
  if (const auto at = by_lost_coordinator_.find(conversation); d.is_durable() && at != by_lost_coordinator_.end())
    return {ruling::action::dead_letter,
            "This message may already have taken effect before a loss of data, so it was not handled again. It belongs to the open item " +
                at->second->second.item + ". Settle that item, and then replay or discard the message."};
  for (auto [at, end] = by_fenced_.equal_range(receiver); at != end; ++at) {
    const auto& e = at->second->second;
    const bool may_repeat_step = d.is_durable() || (d.is<delivery::ask>() && e.conversation == conversation);
    if (e.lost == storage::lost_part::sender && may_repeat_step) continue;
    return {d.is_durable() ? ruling::action::wait : ruling::action::reject,
            "The aggregate " + storage::name_of_aggregate(receiver, system_) +
                " is fenced after a loss of data. It accepts no commands until an " + "operator has settled the open item " + e.item + "."};
  }
  return {};
}

// Removes the messages that were already delivered before a loss of data from the steps, and then appends the steps.
//
// A message counts as a repetition of a delivered message if either its content or its trace id matches. Requiring both would miss
// repetitions: a step that runs again may see a different time, and a client that repeats its request may start a different trace.
bool open_item_guard::append_without_repeats(std::span<append_request* const> steps, named_timers& journal) {
  const lock_guard lock(mutex_);
  std::vector<entry_map::const_iterator> closed;
  const auto find_entry = [&](const storage::message_digest& sent, auto member) REQUIRES(mutex_) {
    for (auto [at, end] = by_route_.equal_range(sent.route); at != end; ++at)
      if (*at->second->second.message.*member == sent.*member && std::ranges::count(closed, at->second) == 0) return at->second;
    return entries_.cend();
  };
  for (auto* const step : steps)
    std::erase_if(step->record->messages, [&](const storage::stored_message& m) REQUIRES(mutex_) {
      if (by_route_.empty() || !m.payload || m.due_ms > 0) return false;
      const auto sent = storage::digest_of(m, system_);
      auto same = find_entry(sent, &storage::message_digest::content);
      if (same == entries_.cend()) same = find_entry(sent, &storage::message_digest::trace);
      if (same == entries_.cend()) return false;
      step->derived.meta.emplace_back(closed.emplace_back(same)->first, "");
      return true;
    });
  // Keep the entries after a failed append, because the step may run again and must then find them.
  if (!journal.append_all(steps)) return false;
  for (const auto which : closed) erase(which);
  return true;
}

}  // namespace crema::actors
