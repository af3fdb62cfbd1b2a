#include "actors/dispatch/open_item_guard.hpp"

#include <algorithm>
#include <limits>

namespace crema::actors {

open_item_guard::open_item_guard(const system_declaration& system, const storage::snapshot& stored) : system_(system) {
  const lock_guard lock(mutex_);
  for (const auto& e : storage::read_open_item_entries(stored, {}, std::numeric_limits<std::size_t>::max())) add(e);
}

void open_item_guard::add(const storage::meta_entry& stored) {
  const auto item = storage::loss_item::decode(stored.second);
  if (item.settlement) return;
  const auto [at, is_new] = entries_.try_emplace(stored.first, entry{item.id, item.lost, item.conversation, item.message});
  if (!is_new) return;
  auto& e = at->second;
  for (const auto& aggregate : item.fenced) e.in_fenced.push_back(by_fenced_.emplace(aggregate, &*at));
  if (item.lost == storage::lost_part::coordinator) e.in_lost_coordinator = by_lost_coordinator_.emplace(item.conversation, &*at);
  if (item.message) e.in_route = by_route_.emplace(item.message->route, &*at);
  has_any_ = true;
}

void open_item_guard::erase(const std::string& key) {
  const auto which = entries_.find(key);
  if (which == entries_.end()) return;
  const auto& e = which->second;
  for (const auto place : e.in_fenced) by_fenced_.erase(place);
  if (e.lost == storage::lost_part::coordinator) by_lost_coordinator_.erase(e.in_lost_coordinator);
  if (e.message) by_route_.erase(e.in_route);
  entries_.erase(which);
  has_any_ = !entries_.empty();
}

void open_item_guard::change(std::vector<storage::meta_entry> entries, append_request& request) {
  const lock_guard lock(mutex_);
  for (auto& e : entries) {
    if (!e.second.empty())
      add(e);
    else
      erase(e.first);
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
  std::vector<const entry_map::value_type*> closed;
  const auto find_entry = [&](const storage::message_digest& sent, auto member) REQUIRES(mutex_) -> const entry_map::value_type* {
    for (auto [at, end] = by_route_.equal_range(sent.route); at != end; ++at)
      if (*at->second->second.message.*member == sent.*member && std::ranges::count(closed, at->second) == 0) return at->second;
    return nullptr;
  };
  for (auto* const step : steps)
    std::erase_if(step->record->messages, [&](const storage::stored_message& m) REQUIRES(mutex_) {
      if (by_route_.empty() || !m.payload || m.due_ms > 0) return false;
      const auto sent = storage::digest_of(m, system_);
      const auto* same = find_entry(sent, &storage::message_digest::content);
      if (same == nullptr) same = find_entry(sent, &storage::message_digest::trace);
      if (same == nullptr) return false;
      step->derived.meta.emplace_back(closed.emplace_back(same)->first, "");
      return true;
    });
  // Keep the entries after a failed append, because the step may run again and must then find them.
  if (!journal.append_all(steps)) return false;
  for (const auto* const which : closed) erase(which->first);
  return true;
}

}  // namespace crema::actors
