#include "http/feed/coordinator.hpp"

#include <algorithm>
#include <atomic>
#include <memory>

#include "behaviors/core/codec.hpp"

namespace crema::feed {

namespace {

// FROZEN, with the two functions below: docs/formats/tables.md.
constexpr const char* members_prefix = "members/";

std::string encode_offsets(const offset_map& offsets) {
  std::string out;
  for (const auto& [key, at] : offsets) {
    wire::put_bytes(out, key.first);
    wire::put_varint(out, key.second);
    wire::put_varint(out, at.offset);
    wire::put_bytes(out, at.metadata);
  }
  return out;
}

offset_map decode_offsets(std::string_view bytes) {
  offset_map offsets;
  for (wire::reader in(bytes); !in.done();) {
    const partition_key key{std::string(in.bytes()), static_cast<std::uint32_t>(in.varint())};
    offsets[key] = {in.varint(), std::string(in.bytes())};
  }
  return offsets;
}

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

// Commits in several stores. Reports when the last of them has ended.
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

bool is_group_name(std::string_view name) noexcept {
  return !name.empty() && name.size() <= 255 && std::none_of(name.begin(), name.end(), [](unsigned char c) { return c < ' ' || c == 127; });
}

const committed_offset* consumer_group::committed(const topic& t, std::uint32_t partition) const {
  const auto at = offsets[t.system].find({t.key, partition});
  return at == offsets[t.system].end() ? nullptr : &at->second;
}

bool consumer_group::has_committed(const topic& t) const { return has_topic(offsets[t.system], t); }

bool consumer_group::is_reading(const topic& t) const {
  for (const auto* const m : members.members())
    if (std::find(m->topics.begin(), m->topics.end(), t.name) != m->topics.end()) return true;
  return has_topic(leases, t);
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
  if (!g->members.is_unused() || !g->leases.empty()) return done(group_error::non_empty_group);
  store_members(name);
  std::map<std::size_t, offset_map> emptied;
  for (std::size_t s = 0; s < stores_.size(); ++s)
    if (system.value_or(s) == s) emptied.try_emplace(s);
  replace(name, std::move(emptied), std::move(done));
  if (g->is_unused()) groups_.erase(name);
}

// Nobody waits for it. Where it is lost, the next coordinator knows an older generation, and the members join again.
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
    std::erase_if(g.leases, [&](const auto& l) { return now_ms >= l.second.until_ms; });
  }
  std::erase_if(groups_, [](const auto& g) { return g.second.is_unused(); });
  measure();
}

bool consumer_group::is_unused() const {
  return members.is_unused() && leases.empty() && stored_generation == members.generation() &&
         std::all_of(offsets.begin(), offsets.end(), [](const offset_map& o) { return o.empty(); });
}

}  // namespace crema::feed
