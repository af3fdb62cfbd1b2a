#include "http/feed/group.hpp"

#include <algorithm>

#include "behaviors/core/codec.hpp"

namespace crema::feed {

namespace {

std::size_t bytes_of(const assignment& a) noexcept { return a.bytes.size() + a.partitions.size() * sizeof a.partitions[0]; }

// The names of its topics are copies from its metadata.
std::size_t bytes_of(const member& m) noexcept {
  auto bytes = sizeof m + m.client.size() + m.instance.size() + m.topics.size() * sizeof m.topics[0] + bytes_of(m.assigned);
  for (const auto& [name, metadata] : m.protocols) bytes += name.size() + 2 * metadata.size();
  return bytes;
}

}  // namespace

bool group_memory::replace(std::size_t old_bytes, std::size_t new_bytes) noexcept {
  if (new_bytes <= old_bytes) return true;
  if (used_bytes + new_bytes - old_bytes > bytes_max) return false;
  used_bytes += new_bytes - old_bytes;
  return true;
}

std::string_view name_of(group_state s) noexcept {
  constexpr std::string_view names[] = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"};
  return names[static_cast<std::size_t>(s)];
}

const std::string* member::metadata(std::string_view protocol) const noexcept {
  for (const auto& [name, bytes] : protocols)
    if (name == protocol) return &bytes;
  return nullptr;
}

void group::session::refuse_waiting(group_error why) {
  if (joining) std::exchange(joining, nullptr)({why, is.id});
  if (syncing) std::exchange(syncing, nullptr)(why, {});
}

std::vector<const member*> group::members() const {
  std::vector<const member*> all;
  for (const auto& m : members_) all.push_back(&m.is);
  return all;
}

std::size_t group::bytes() const noexcept {
  auto sum = promised_.size() * sizeof(member);
  for (const auto& m : members_) sum += bytes_of(m.is);
  return sum;
}

group::session* group::find(std::string member::*by, const std::string& wanted) {
  for (auto& m : members_)
    if (!wanted.empty() && m.is.*by == wanted) return &m;
  return nullptr;
}

group_error group::identify(const member_claim& who) {
  if (const auto* const m = find(&member::instance, who.instance); m != nullptr && m->is.id != who.id)
    return group_error::fenced_instance_id;
  return find(&member::id, who.id) == nullptr ? group_error::unknown_member_id : group_error::none;
}

group_error group::hear(const member_claim& who, std::int64_t now_ms) {
  if (const auto why = identify(who); why != group_error::none) return why;
  if (who.generation != generation_) return group_error::illegal_generation;
  find(&member::id, who.id)->heard_ms = now_ms;
  return group_error::none;
}

// So the members always have a protocol in common.
group_error group::check(const member& who) const {
  if (who.session_ms < settings_.session_ms_min || who.session_ms > settings_.session_ms_max) return group_error::invalid_session_timeout;
  auto bytes = who.client.size() + who.instance.size();
  for (const auto& [name, metadata] : who.protocols) bytes += name.size() + metadata.size();
  if (bytes > settings_.member_bytes_max || who.protocols.size() > settings_.assignors_max) return group_error::policy_violation;
  for (const auto& p : who.protocols) {
    const auto agrees = [&](const session& m) {
      return m.is.id == who.id || (!who.instance.empty() && m.is.instance == who.instance) || m.is.metadata(p.first) != nullptr;
    };
    if (std::all_of(members_.begin(), members_.end(), agrees)) return group_error::none;
  }
  return group_error::inconsistent_group_protocol;
}

void group::join(member who, const std::string& new_id, bool confirms_id, std::int64_t now_ms, join_reply reply) {
  if (const auto why = check(who); why != group_error::none) return reply({why, who.id});
  auto* at = who.id.empty() ? find(&member::instance, who.instance) : find(&member::id, who.id);
  if (!who.id.empty()) {
    const auto why = identify({who.id, who.instance});
    const bool was_promised = why == group_error::unknown_member_id && promised_.erase(who.id) > 0;
    if (why != group_error::none && !was_promised) return reply({why, who.id});
  } else if (at == nullptr && members_.size() + promised_.size() >= settings_.members_max) {
    return reply({group_error::group_max_size_reached, {}});
  } else if (confirms_id && who.instance.empty()) {
    if (!memory_.replace(0, sizeof(member))) return reply({group_error::policy_violation, {}});
    promised_[new_id] = now_ms + who.session_ms;
    return reply({group_error::member_id_required, new_id});
  } else {
    who.id = new_id;
  }
  if (at != nullptr) who.assigned = at->is.assigned;  // keeps the room for its next one
  if (!memory_.replace(at != nullptr ? bytes_of(at->is) : 0, bytes_of(who))) return reply({group_error::policy_violation, {}});
  if (at == nullptr) at = &members_.emplace_back();
  at->refuse_waiting(at->is.id == who.id ? group_error::rebalance_in_progress : group_error::fenced_instance_id);
  *at = {std::move(who), now_ms, std::move(reply)};
  begin_rebalance(now_ms);
  complete_join(now_ms);
}

void group::enter(group_state next, std::int64_t now_ms) {
  state_ = next;
  std::int64_t longest_ms = 0;
  for (const auto& m : members_) longest_ms = std::max(longest_ms, m.is.rebalance_ms > 0 ? m.is.rebalance_ms : m.is.session_ms);
  deadline_ms_ = now_ms + std::min(longest_ms, settings_.session_ms_max);
}

void group::begin_rebalance(std::int64_t now_ms) {
  if (state_ == group_state::preparing_rebalance) return;
  not_before_ms_ = now_ms + (state_ == group_state::empty ? settings_.join_delay_ms : 0);
  enter(group_state::preparing_rebalance, now_ms);
  for (auto& m : members_)
    if (m.syncing) {
      m.heard_ms = now_ms;
      m.refuse_waiting(group_error::rebalance_in_progress);
    }
}

// Each member votes for its first protocol that all know.
std::string group::elect_protocol() const {
  std::map<std::string, std::size_t> votes;
  std::string best;
  for (const auto& voter : members_)
    for (const auto& p : voter.is.protocols) {
      if (!std::all_of(members_.begin(), members_.end(), [&](const session& m) { return m.is.metadata(p.first) != nullptr; })) continue;
      if (const auto count = ++votes[p.first]; count > votes[best]) best = p.first;
      break;
    }
  return best;
}

void group::complete_join(std::int64_t now_ms) {
  if (state_ != group_state::preparing_rebalance || (now_ms < not_before_ms_ && !members_.empty())) return;
  if (!std::all_of(members_.begin(), members_.end(), [](const session& m) { return m.joining != nullptr; })) return;
  generation_ = generation_ % INT32_MAX + 1;
  protocol_ = elect_protocol();
  enter(members_.empty() ? group_state::empty : group_state::completing_rebalance, now_ms);
  for (auto& m : members_) {
    join_answer answer{group_error::none, m.is.id, generation_, protocol_, members_.front().is.id};
    if (m.is.id == answer.leader)
      for (const auto& each : members_) answer.members.push_back(each.is);
    m.heard_ms = now_ms;
    std::exchange(m.joining, nullptr)(answer);
  }
}

void group::sync(const member_claim& who, std::map<std::string, assignment> shares, std::int64_t now_ms, sync_reply reply) {
  if (const auto why = heartbeat(who, now_ms); why != group_error::none) return reply(why, {});
  auto& own = *find(&member::id, who.id);
  if (state_ == group_state::stable) return reply(group_error::none, own.is.assigned.bytes);
  for (const auto& [id, share] : shares)
    if (share.bytes.size() > settings_.member_bytes_max) return reply(group_error::policy_violation, {});
  const bool leads = &own == &members_.front();
  std::size_t old_bytes = 0, new_bytes = 0;
  for (const auto& m : members_) {
    old_bytes += bytes_of(m.is.assigned);
    new_bytes += bytes_of(shares[m.is.id]);
  }
  if (leads && !memory_.replace(old_bytes, new_bytes)) return reply(group_error::policy_violation, {});
  own.refuse_waiting(group_error::rebalance_in_progress);
  own.syncing = std::move(reply);
  if (!leads) return;
  state_ = group_state::stable;
  for (auto& m : members_) {
    m.is.assigned = std::move(shares[m.is.id]);
    if (!m.syncing) continue;
    m.heard_ms = now_ms;
    std::exchange(m.syncing, nullptr)(group_error::none, m.is.assigned.bytes);
  }
}

group_error group::heartbeat(const member_claim& who, std::int64_t now_ms) {
  const auto why = hear(who, now_ms);
  return why == group_error::none && state_ == group_state::preparing_rebalance ? group_error::rebalance_in_progress : why;
}

// While a rebalance is prepared, members still have their partitions, and commit what they have read before they give them up.
group_error group::admit_commit(const member_claim& who, std::int64_t now_ms) {
  if (who.generation < 0 && members_.empty()) return group_error::none;
  const auto why = hear(who, now_ms);
  return why == group_error::none && state_ == group_state::completing_rebalance ? group_error::rebalance_in_progress : why;
}

group_error group::leave(const member_claim& who, std::int64_t now_ms) {
  if (promised_.erase(who.id) > 0) return group_error::none;
  const auto* const named = who.id.empty() ? find(&member::instance, who.instance) : nullptr;
  const auto id = named != nullptr ? named->is.id : who.id;
  const auto why = identify({id, who.instance});
  if (why == group_error::none) remove_if([&](const session& m) { return m.is.id == id; }, now_ms);
  return why;
}

void group::remove_if(const std::function<bool(const session&)>& goes, std::int64_t now_ms) {
  for (auto& m : members_)
    if (goes(m)) m.refuse_waiting(group_error::unknown_member_id);
  if (std::erase_if(members_, goes) > 0) begin_rebalance(now_ms);
  complete_join(now_ms);
}

// Who waits for an answer cannot send heartbeats.
void group::tick(std::int64_t now_ms) {
  std::erase_if(promised_, [&](const auto& p) { return now_ms >= p.second; });
  const bool is_over = state_ != group_state::stable && now_ms >= deadline_ms_;
  remove_if([&](const session& m) { return !m.joining && !m.syncing && (is_over || now_ms >= m.heard_ms + m.is.session_ms); }, now_ms);
}

void group::resign() {
  for (auto& m : members_) m.refuse_waiting(group_error::not_coordinator);
}

// FROZEN: docs/formats/tables.md.
std::string group::encode() const {
  std::string out;
  if (members_.empty()) return out;
  wire::put_varint(out, static_cast<std::uint64_t>(generation_));
  wire::put_bytes(out, protocol_);
  for (const auto* const m : members()) {
    for (const auto* text : {&m->id, &m->instance, &m->client, &m->host, &m->assigned.bytes}) wire::put_bytes(out, *text);
    for (const auto ms : {m->session_ms, m->rebalance_ms}) wire::put_varint(out, wire::zigzag(ms));
    wire::put_varint(out, m->protocols.size());
    for (const auto& p : m->protocols)
      for (const auto* text : {&p.first, &p.second}) wire::put_bytes(out, *text);
    wire::put_varint(out, m->topics.size());
    for (const auto& name : m->topics) wire::put_bytes(out, name);
    wire::put_varint(out, m->assigned.partitions.size());
    for (const auto& [name, partition] : m->assigned.partitions) {
      wire::put_bytes(out, name);
      wire::put_varint(out, partition);
    }
  }
  return out;
}

void group::restore(std::string_view encoded, std::int64_t now_ms) {
  wire::reader in(encoded);
  generation_ = static_cast<std::int32_t>(in.varint());
  protocol_ = in.bytes();
  while (!in.done()) {
    member m;
    for (auto* text : {&m.id, &m.instance, &m.client, &m.host, &m.assigned.bytes}) *text = in.bytes();
    for (auto* ms : {&m.session_ms, &m.rebalance_ms}) *ms = wire::unzigzag(in.varint());
    for (auto n = in.varint(); n > 0; --n) m.protocols.push_back({std::string(in.bytes()), std::string(in.bytes())});
    for (auto n = in.varint(); n > 0; --n) m.topics.emplace_back(in.bytes());
    for (auto n = in.varint(); n > 0; --n)
      m.assigned.partitions.push_back({std::string(in.bytes()), static_cast<std::uint32_t>(in.varint())});
    members_.push_back({std::move(m), now_ms});
    state_ = group_state::stable;
  }
}

}  // namespace crema::feed
