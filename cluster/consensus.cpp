#include "cluster/consensus.hpp"

#include "cluster/raft/crema_raft.h"
#include "core/base/process/assertion.hpp"

namespace crema::cluster {

namespace {

crema_raft_bytes view(std::string_view bytes) { return {reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()}; }
crema_raft_ids view(const std::vector<replica_id>& ids) { return {ids.data(), ids.size()}; }
crema_raft_members view(const members& m) {
  return {view(m.voters), view(m.learners), view(m.voters_outgoing), view(m.learners_next), static_cast<std::uint8_t>(m.auto_leave)};
}
crema_raft_snapshot view(const snapshot_metadata& state, std::string_view payload) {
  return {state.index, state.term, view(state.configuration), view(payload)};
}
std::vector<crema_raft_entry> view(const std::vector<entry>& entries) {
  std::vector<crema_raft_entry> all;
  all.reserve(entries.size());
  for (const auto& e : entries) all.push_back({e.index, e.term, static_cast<std::uint8_t>(e.kind), view(e.payload), nullptr});
  return all;
}

std::string copy(const crema_raft_bytes& b) { return {reinterpret_cast<const char*>(b.data), b.size}; }
// Sorts the ids, because raft-rs lists them in a different order on each node. The ids are stored in the replicated state, which must be
// byte for byte the same on all nodes.
std::vector<replica_id> copy(const crema_raft_ids& ids) {
  std::vector<replica_id> sorted(ids.data, ids.data + ids.size);
  std::ranges::sort(sorted);
  return sorted;
}
members copy(const crema_raft_members& m) {
  return {copy(m.voters), copy(m.learners), copy(m.voters_outgoing), copy(m.learners_next), m.auto_leave != 0};
}
std::vector<entry> copy(const crema_raft_entries& entries) {
  std::vector<entry> all;
  all.reserve(entries.size);
  for (const auto* e = entries.data; e != entries.data + entries.size; ++e) {
    all.push_back({e->index, e->term, static_cast<entry_kind>(e->kind), copy(e->payload)});
    if (e->members != nullptr) all.back().changed_to = copy(*e->members);
  }
  return all;
}
std::vector<message> copy(const crema_raft_messages& messages) {
  std::vector<message> all;
  all.reserve(messages.size);
  for (const auto* m = messages.data; m != messages.data + messages.size; ++m) all.push_back({m->to, m->snapshot, copy(m->payload)});
  return all;
}

}  // namespace

consensus::consensus(const consensus_options& o, const stored_replica& stored) : raft_(nullptr, crema_raft_close) {
  assert_that(o.heartbeat_ticks < o.election_ticks, "heartbeats are more frequent than elections");
  const auto entries = view(stored.entries);
  const crema_raft_ballot last{stored.last_ballot.term, stored.last_ballot.vote, stored.last_ballot.committed};
  const crema_raft_options options{o.id,
                                   o.seed,
                                   o.recent_bytes_max,
                                   o.election_ticks,
                                   o.heartbeat_ticks,
                                   last,
                                   view(stored.state, {}),
                                   {entries.data(), entries.size()}};
  raft_.reset(crema_raft_open(&options));
}

void consensus::tick() { crema_raft_tick(changing()); }

void consensus::skip_ticks(std::uint32_t ticks, std::uint32_t silence_max) { crema_raft_skip_ticks(changing(), ticks, silence_max); }

void consensus::defer_elections(bool yes) { crema_raft_defer_elections(changing(), static_cast<std::uint8_t>(yes)); }

step_result consensus::step(std::string_view message) { return static_cast<step_result>(crema_raft_step(changing(), view(message))); }

std::optional<work> consensus::take_work() {
  crema_raft_work found;
  if (crema_raft_take_work(raft_.get(), &found) == 0) return std::nullopt;
  status_.reset();
  work w;
  w.number = found.number;
  if (const auto* const b = found.ballot; b != nullptr) w.new_ballot = ballot{b->term, b->vote, b->committed};
  if (const auto* const s = found.install; s != nullptr)
    w.install = snapshot_offer{{s->index, s->term, copy(s->members)}, copy(s->payload)};
  w.append = copy(found.append);
  w.send = copy(found.send);
  w.send_when_durable = copy(found.send_when_durable);
  w.committed = copy(found.committed);
  for (const auto* r = found.reads; r != found.reads + found.read_count; ++r) w.reads.push_back({r->read, r->index});
  w.wanted_entries = found.wanted_entries;
  w.wanted_snapshot = found.wanted_snapshot;
  return w;
}

void consensus::persisted(std::uint64_t number) { crema_raft_persisted(changing(), number); }

std::optional<std::uint64_t> consensus::propose(std::string_view payload) {
  const auto index = crema_raft_propose(changing(), view(payload));
  return index != 0 ? std::optional(index) : std::nullopt;
}

bool consensus::change_members(const std::vector<replica_id>& voters, const std::vector<replica_id>& learners) {
  assert_that(std::ranges::none_of(learners, [&](replica_id id) { return has(voters, id); }), "no replica is both a voter and a learner");
  return crema_raft_change_members(changing(), view(voters), view(learners)) != 0;
}

bool consensus::read_index(std::uint64_t read) { return crema_raft_read_index(changing(), read) != 0; }
void consensus::campaign() { crema_raft_campaign(changing()); }
void consensus::transfer_to(replica_id next) { crema_raft_transfer(changing(), next); }

void consensus::supply(const std::vector<entry>& entries) {
  const auto all = view(entries);
  crema_raft_supply_entries(changing(), {all.data(), all.size()});
}
void consensus::supply(const snapshot_offer& snapshot) {
  const auto s = view(snapshot.of, snapshot.payload);
  crema_raft_supply_snapshot(changing(), &s);
}
void consensus::report_unreachable(replica_id to) { crema_raft_report_unreachable(changing(), to); }
void consensus::report_snapshot(replica_id to, bool arrived) {
  crema_raft_report_snapshot(changing(), to, static_cast<std::uint8_t>(arrived));
}

std::uint64_t consensus::term_of(std::uint64_t index) const { return crema_raft_term_of(raft_.get(), index); }

void consensus::read_status() const {
  const auto s = crema_raft_get_status(raft_.get());
  status_ = {s.term, s.leader, static_cast<role>(s.role), s.committed, s.last, s.is_replicated != 0};
}

}  // namespace crema::cluster
