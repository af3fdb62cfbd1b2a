#include "core/base/process/sender_quarantine.hpp"

#include <algorithm>
#include <chrono>

namespace crema::process {

sender_quarantine& sender_quarantine::of_process() {
  static auto* const only = new sender_quarantine;
  return *only;
}

std::int64_t sender_quarantine::wall_ms() noexcept {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

void sender_quarantine::add(const offense& o) {
  if (!o.sender.has_budget()) return;
  const lock_guard lock(mutex_);
  std::erase_if(offenses_, [&](const offense& old) { return o.at_ms - old.at_ms >= (old.has_returned ? first_term_ms : remembered_ms); });
  offenses_.push_back(o);
  has_offenses_ = true;
  update_own_terms();
}

void sender_quarantine::note_return(std::uint64_t names, std::uint64_t identity) {
  const lock_guard lock(mutex_);
  for (auto& o : offenses_)
    if (o.names == names && o.identity == identity) o.has_returned = true;
  update_own_terms();
}

void sender_quarantine::update_own_terms() {
  struct tally {
    std::size_t offenses = 0;
    std::int64_t last_ms = 0;
  };
  std::map<std::uint64_t, tally> of_senders, of_addresses;
  for (const auto& o : offenses_) {
    auto& own = of_senders[o.sender.bits];
    own = {own.offenses + (o.has_returned ? 0 : 1), std::max(own.last_ms, o.at_ms)};
  }
  own_.clear();
  const auto impose = [this](std::uint64_t on, tally t) REQUIRES(mutex_) {
    auto term_ms = first_term_ms;
    for (; t.offenses > 1; --t.offenses) term_ms = std::min(4 * term_ms, term_ms_max);
    own_[on] = t.last_ms + term_ms;
  };
  for (const auto& [sender, own] : of_senders) {
    impose(sender, own);
    auto& there = of_addresses[sender_id{sender}.origin()];
    if (own.offenses > 0) there = {there.offenses + 1, std::max(there.last_ms, own.last_ms)};
  }
  for (const auto& [address, there] : of_addresses)
    if (there.offenses > guests_per_address_max) impose(address, {there.offenses - guests_per_address_max, there.last_ms});
}

std::int64_t sender_quarantine::end_of_term(const ends& all, sender_id sender) {
  std::int64_t end_ms = 0;
  for (const auto key : {sender.bits, sender.origin()})
    if (const auto found = all.find(key); found != all.end()) end_ms = std::max(end_ms, found->second);
  return end_ms;
}

std::optional<std::int64_t> sender_quarantine::refusal(sender_id sender, std::int64_t now_ms) const {
  const lock_guard lock(mutex_);
  auto end_ms = end_of_term(own_, sender);
  for (const auto& [node, told] : of_nodes_) end_ms = std::max(end_ms, end_of_term(told, sender));
  return end_ms > now_ms ? std::optional(end_ms - now_ms) : std::nullopt;
}

bool sender_quarantine::bars(sender_id sender, std::uint64_t names, std::int64_t now_ms) const {
  const auto counts = [&](const offense& o) { return o.sender.origin() == sender.origin() && o.names == names && !o.has_returned; };
  const lock_guard lock(mutex_);
  return end_of_term(own_, sender) > now_ms && std::ranges::count_if(offenses_, counts) >= 2;
}

std::vector<sender_quarantine::term> sender_quarantine::own_terms(std::int64_t now_ms) const {
  std::vector<term> all;
  const lock_guard lock(mutex_);
  for (const auto& [sender, end_ms] : own_)
    if (end_ms > now_ms) all.push_back({sender, end_ms - now_ms});
  return all;
}

void sender_quarantine::set_terms_of(const std::string& node, const std::vector<term>& terms, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  of_nodes_.erase(node);
  for (const auto& t : terms) of_nodes_[node][t.sender] = now_ms + std::clamp<std::int64_t>(t.left_ms, 0, term_ms_max);
}

}  // namespace crema::process
