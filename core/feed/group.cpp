#include "core/feed/group.hpp"

#include <algorithm>
#include <atomic>
#include <memory>

#include "core/encoding/codec.hpp"
#include "core/reports/consumer_group.hpp"

namespace crema::feed {

namespace {

std::size_t bytes_of(const assignment& a) noexcept { return a.bytes.size() + a.partitions.size() * sizeof a.partitions[0]; }

// Estimates a member's memory use. The protocol metadata is counted twice, because the member also keeps a copy of the topic names in it.
std::size_t bytes_of(const member& m) noexcept {
  auto bytes = sizeof m + m.client.size() + m.instance.size() + m.topics.size() * sizeof(std::string) + bytes_of(m.assigned);
  for (const auto& [name, metadata] : m.protocols) bytes += name.size() + 2 * metadata.size();
  return bytes;
}

// The key prefix under which a group's members are stored. It is FROZEN (must never change); see docs/internals/formats/tables.md.
constexpr const char* members_prefix = "members/";

std::size_t text_bytes_of(const offset_map& offsets) noexcept {
  std::size_t sum = 0;
  for (const auto& [key, at] : offsets) sum += at.metadata.size();
  return sum;
}

template <class Value>
bool has_topic(const std::map<partition_key, Value>& by_partition, const topic& t) {
  const auto first = by_partition.lower_bound({t.key, 0});
  return first != by_partition.end() && first->first.first == t.key;
}

// Combines the writes to several stores into one result. The callback of each write holds a shared pointer to this object. So the
// destructor runs, and reports the result, when the last write has finished.
struct joint_write {
  explicit joint_write(coordinator::outcome to) : done(std::move(to)) {}
  ~joint_write() { done(why); }

  const coordinator::outcome done;
  std::atomic<group_error> why = group_error::none;
};

bool write_as_part(const std::shared_ptr<joint_write>& all, feed_source& to, std::uint64_t term, feed_source::notes notes) {
  const bool is_taken = to.write_notes(term, std::move(notes), [all](bool is_durable) {
    if (!is_durable) all->why = group_error::not_coordinator;
  });
  if (!is_taken) all->why = group_error::coordinator_not_available;
  return is_taken;
}

}  // namespace

bool group_memory::replace(std::size_t old_bytes, std::size_t new_bytes) noexcept {
  if (new_bytes <= old_bytes) return true;
  if (used_bytes + new_bytes - old_bytes > bytes_max) return false;
  used_bytes += new_bytes - old_bytes;
  return true;
}

std::string_view name_of(group_state s) noexcept {
  const auto& names = reports::consumer_group::states;
  return names[static_cast<std::size_t>(s)];
}

const std::string* member::metadata(std::string_view protocol) const noexcept {
  for (const auto& [name, bytes] : protocols)
    if (name == protocol) return &bytes;
  return nullptr;
}

void group::session::reject_waiting(group_error why) {
  if (joining) std::exchange(joining, nullptr)({why, is.id});
  if (syncing) std::exchange(syncing, nullptr)(why, {});
}

std::vector<const member*> group::members() const {
  std::vector<const member*> all;
  for (const auto& m : members_) all.push_back(&m.is);
  return all;
}

std::size_t group::bytes() const noexcept {
  auto sum = pending_ids_.size() * sizeof(member);
  for (const auto& m : members_) sum += bytes_of(m.is);
  return sum;
}

group::session* group::find(std::string member::*by, const std::string& wanted) {
  for (auto& m : members_)
    if (!wanted.empty() && m.is.*by == wanted) return &m;
  return nullptr;
}

group_error group::identify(const member_identity& requester) {
  if (const auto* const m = find(&member::instance, requester.instance); m != nullptr && m->is.id != requester.id)
    return group_error::fenced_instance_id;
  return find(&member::id, requester.id) == nullptr ? group_error::unknown_member_id : group_error::none;
}

group_error group::record_heartbeat(const member_identity& requester, std::int64_t now_ms) {
  if (const auto why = identify(requester); why != group_error::none) return why;
  if (requester.generation != generation_) return group_error::illegal_generation;
  find(&member::id, requester.id)->last_heartbeat_ms = now_ms;
  return group_error::none;
}

// Checks a joining member's limits, and that it supports a protocol that all other members support. So the members always have a protocol
// in common.
group_error group::check(const member& requester) const {
  if (requester.session_ms < settings_.session_ms_min || requester.session_ms > settings_.session_ms_max)
    return group_error::invalid_session_timeout;
  auto bytes = requester.client.size() + requester.instance.size();
  for (const auto& [name, metadata] : requester.protocols) bytes += name.size() + metadata.size();
  if (bytes > settings_.member_bytes_max || requester.protocols.size() > settings_.assignors_max) return group_error::policy_violation;
  for (const auto& p : requester.protocols) {
    const auto agrees = [&](const session& m) {
      return m.is.id == requester.id || (!requester.instance.empty() && m.is.instance == requester.instance) ||
             m.is.metadata(p.first) != nullptr;
    };
    if (std::all_of(members_.begin(), members_.end(), agrees)) return group_error::none;
  }
  return group_error::inconsistent_group_protocol;
}

void group::join(member requester, const std::string& new_id, bool confirms_id, std::int64_t now_ms, join_reply reply) {
  if (const auto why = check(requester); why != group_error::none) return reply({why, requester.id});
  auto* at = requester.id.empty() ? find(&member::instance, requester.instance) : find(&member::id, requester.id);
  if (!requester.id.empty()) {
    const auto why = identify({requester.id, requester.instance});
    const bool was_pending = why == group_error::unknown_member_id && pending_ids_.erase(requester.id) > 0;
    if (why != group_error::none && !was_pending) return reply({why, requester.id});
  } else if (at == nullptr && members_.size() + pending_ids_.size() >= settings_.members_max) {
    return reply({group_error::group_max_size_reached, {}});
  } else if (confirms_id && requester.instance.empty()) {
    if (!memory_.replace(0, sizeof(member))) return reply({group_error::policy_violation, {}});
    pending_ids_[new_id] = now_ms + requester.session_ms;
    return reply({group_error::member_id_required, new_id});
  } else {
    requester.id = new_id;
  }
  if (at != nullptr) requester.assigned = at->is.assigned;  // keeps memory reserved for the member's next assignment
  if (!memory_.replace(at != nullptr ? bytes_of(at->is) : 0, bytes_of(requester))) return reply({group_error::policy_violation, {}});
  if (at == nullptr) at = &members_.emplace_back();
  at->reject_waiting(at->is.id == requester.id ? group_error::rebalance_in_progress : group_error::fenced_instance_id);
  *at = {std::move(requester), now_ms, std::move(reply)};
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
      m.last_heartbeat_ms = now_ms;
      m.reject_waiting(group_error::rebalance_in_progress);
    }
}

// Each member votes for its most preferred protocol among the protocols that all members support.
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
    join_response answer{group_error::none, m.is.id, generation_, protocol_, members_.front().is.id};
    if (m.is.id == answer.leader)
      for (const auto& each : members_) answer.members.push_back(each.is);
    m.last_heartbeat_ms = now_ms;
    std::exchange(m.joining, nullptr)(answer);
  }
}

void group::sync(const member_identity& requester, std::map<std::string, assignment> assignments, std::int64_t now_ms, sync_reply reply) {
  if (const auto why = heartbeat(requester, now_ms); why != group_error::none) return reply(why, {});
  auto& own = *find(&member::id, requester.id);
  if (state_ == group_state::stable) return reply(group_error::none, own.is.assigned.bytes);
  for (const auto& [id, share] : assignments)
    if (share.bytes.size() > settings_.member_bytes_max) return reply(group_error::policy_violation, {});
  const bool leads = &own == &members_.front();
  std::size_t old_bytes = 0, new_bytes = 0;
  for (const auto& m : members_) {
    old_bytes += bytes_of(m.is.assigned);
    new_bytes += bytes_of(assignments[m.is.id]);
  }
  if (leads && !memory_.replace(old_bytes, new_bytes)) return reply(group_error::policy_violation, {});
  own.reject_waiting(group_error::rebalance_in_progress);
  own.syncing = std::move(reply);
  if (!leads) return;
  state_ = group_state::stable;
  for (auto& m : members_) {
    m.is.assigned = std::move(assignments[m.is.id]);
    if (!m.syncing) continue;
    m.last_heartbeat_ms = now_ms;
    std::exchange(m.syncing, nullptr)(group_error::none, m.is.assigned.bytes);
  }
}

group_error group::heartbeat(const member_identity& requester, std::int64_t now_ms) {
  const auto why = record_heartbeat(requester, now_ms);
  return why == group_error::none && state_ == group_state::preparing_rebalance ? group_error::rebalance_in_progress : why;
}

// Commits are allowed while a rebalance is being prepared: members still own their partitions, and commit what they have read before they
// give the partitions up.
group_error group::admit_commit(const member_identity& requester, std::int64_t now_ms) {
  if (requester.generation < 0 && members_.empty()) return group_error::none;
  const auto why = record_heartbeat(requester, now_ms);
  return why == group_error::none && state_ == group_state::completing_rebalance ? group_error::rebalance_in_progress : why;
}

group_error group::leave(const member_identity& requester, std::int64_t now_ms) {
  if (pending_ids_.erase(requester.id) > 0) return group_error::none;
  const auto* const named = requester.id.empty() ? find(&member::instance, requester.instance) : nullptr;
  const auto id = named != nullptr ? named->is.id : requester.id;
  const auto why = identify({id, requester.instance});
  if (why == group_error::none) remove_if([&](const session& m) { return m.is.id == id; }, now_ms);
  return why;
}

void group::remove_if(const std::function<bool(const session&)>& is_removed, std::int64_t now_ms) {
  for (auto& m : members_)
    if (is_removed(m)) m.reject_waiting(group_error::unknown_member_id);
  if (std::erase_if(members_, is_removed) > 0) begin_rebalance(now_ms);
  complete_join(now_ms);
}

// A member that is waiting for a join or sync response does not time out, because it cannot send heartbeats meanwhile.
void group::tick(std::int64_t now_ms) {
  std::erase_if(pending_ids_, [&](const auto& p) { return now_ms >= p.second; });
  const bool is_over = state_ != group_state::stable && now_ms >= deadline_ms_;
  remove_if([&](const session& m) { return !m.joining && !m.syncing && (is_over || now_ms >= m.last_heartbeat_ms + m.is.session_ms); },
            now_ms);
}

void group::resign() {
  for (auto& m : members_) m.reject_waiting(group_error::not_coordinator);
}

// This format is stored, so it is FROZEN (must never change); see docs/internals/formats/tables.md.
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

bool is_group_name(std::string_view name) noexcept {
  return !name.empty() && name.size() <= 255 && std::none_of(name.begin(), name.end(), [](unsigned char c) { return c < ' ' || c == 127; });
}

const committed_offset* consumer_group::committed(const topic& t, std::uint32_t partition) const {
  const auto at = offsets[t.system].find({t.key, partition});
  return at == offsets[t.system].end() ? nullptr : &at->second;
}

bool consumer_group::has_committed(const topic& t) const { return has_topic(offsets[t.system], t); }

bool consumer_group::is_reading(const topic& t) const {
  const auto subscribes = [&](const member* m) { return std::ranges::count(m->topics, t.name) > 0; };
  return std::ranges::any_of(members.members(), subscribes) || has_topic(partition_claims, t);
}

bool consumer_group::is_unused() const {
  return members.is_unused() && partition_claims.empty() && stored_generation == members.generation() &&
         std::all_of(offsets.begin(), offsets.end(), [](const offset_map& o) { return o.empty(); });
}

bool coordinator::is_active(std::int64_t now_ms) {
  std::vector<std::uint64_t> terms;
  for (const auto* const s : stores_) terms.push_back(s->term());
  if (terms == terms_) return true;
  for (auto& [name, g] : groups_) g.members.resign();
  groups_.clear();
  terms_.clear();
  if (std::find(terms.begin(), terms.end(), 0U) != terms.end()) return false;
  load(now_ms);
  terms_ = std::move(terms);
  return true;
}

void coordinator::load(std::int64_t now_ms) {
  for (std::size_t system = 0; system < stores_.size(); ++system)
    for (const auto& [name, bytes] : stores_[system]->read_notes(group_offsets_prefix)) add(name).offsets[system] = decode_offsets(bytes);
  for (const auto& [name, bytes] : stores_.front()->read_notes(members_prefix)) {
    auto& g = add(name);
    g.members.restore(bytes, now_ms);
    g.stored_generation = g.members.generation();
  }
  measure();
}

void coordinator::measure() {
  memory_.used_bytes = 0;
  for (const auto& [name, g] : groups_) {
    memory_.used_bytes += g.members.bytes();
    for (const auto& offsets : g.offsets) memory_.used_bytes += text_bytes_of(offsets);
  }
}

consumer_group& coordinator::add(const std::string& name) {
  return groups_.try_emplace(name, consumer_group{group(settings_, memory_), std::vector<offset_map>(stores_.size())}).first->second;
}

consumer_group* coordinator::find(const std::string& name) {
  const auto at = groups_.find(name);
  return at == groups_.end() ? nullptr : &at->second;
}

consumer_group* coordinator::open(const std::string& name, std::int64_t now_ms, group_error& why) {
  why = !is_group_name(name)                                                ? group_error::invalid_group_id
        : !is_active(now_ms)                                                ? group_error::not_coordinator
        : !groups_.contains(name) && groups_.size() >= settings_.groups_max ? group_error::policy_violation
                                                                            : group_error::none;
  return why == group_error::none ? &add(name) : nullptr;
}

void coordinator::replace(const std::string& name, std::map<std::size_t, offset_map> by_system, outcome done) {
  const auto all = std::make_shared<joint_write>(std::move(done));
  for (auto& [system, offsets] : by_system)
    if (write_as_part(all, *stores_[system], terms_.at(system), {{group_offsets_prefix + name, encode_offsets(offsets)}}))
      groups_.at(name).offsets[system] = std::move(offsets);
}

void coordinator::commit(const std::string& name, const std::vector<commit_entry>& entries, outcome done) {
  std::map<std::size_t, offset_map> changed;
  for (const auto& e : entries) {
    auto& offsets = changed.try_emplace(e.of->system, groups_.at(name).offsets[e.of->system]).first->second;
    offsets.erase({e.of->key, e.partition});
    if (e.to) offsets[{e.of->key, e.partition}] = *e.to;
  }
  std::size_t old_bytes = 0, new_bytes = 0;
  for (const auto& [system, offsets] : changed) {
    old_bytes += text_bytes_of(groups_.at(name).offsets[system]);
    new_bytes += text_bytes_of(offsets);
  }
  if (!memory_.replace(old_bytes, new_bytes)) return done(group_error::policy_violation);
  replace(name, std::move(changed), std::move(done));
}

void coordinator::confirm(outcome done) {
  if (terms_.empty()) return done(group_error::not_coordinator);
  const auto all = std::make_shared<joint_write>(std::move(done));
  for (std::size_t system = 0; system < stores_.size(); ++system) write_as_part(all, *stores_[system], terms_[system], {});
}

void coordinator::remove(const std::string& name, std::optional<std::size_t> system, outcome done) {
  auto* const g = find(name);
  if (g == nullptr) return done(group_error::group_id_not_found);
  if (!g->members.is_unused() || !g->partition_claims.empty()) return done(group_error::non_empty_group);
  store_members(name);
  std::map<std::size_t, offset_map> emptied;
  for (std::size_t s = 0; s < stores_.size(); ++s)
    if (system.value_or(s) == s) emptied.try_emplace(s);
  replace(name, std::move(emptied), std::move(done));
  if (g->is_unused()) groups_.erase(name);
}

// Stores the group's members without waiting for the write. If the write is lost, the next coordinator loads an older generation of the
// group, and the members simply rejoin.
void coordinator::store_members(const std::string& name) {
  auto& g = groups_.at(name);
  const auto state = g.members.state();
  if (g.stored_generation == g.members.generation() || (state != group_state::stable && state != group_state::empty)) return;
  if (stores_.front()->write_notes(terms_.at(0), {{members_prefix + name, g.members.encode()}}, [](bool) {}))
    g.stored_generation = g.members.generation();
}

void coordinator::tick(std::int64_t now_ms) {
  if (!is_active(now_ms)) return;
  for (auto& [name, g] : groups_) {
    g.members.tick(now_ms);
    store_members(name);
    std::erase_if(g.partition_claims, [&](const auto& l) { return now_ms >= l.second.until_ms; });
  }
  std::erase_if(groups_, [](const auto& g) { return g.second.is_unused(); });
  measure();
}

}  // namespace crema::feed
