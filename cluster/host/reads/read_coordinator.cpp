#include "cluster/host/reads/read_coordinator.hpp"

#include <optional>
#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::cluster {

bool read_coordinator::advance() {
  auto& readers = shard_.readers;
  const auto& replica = shard_.replica;
  const auto& metadata = replica.leader_metadata();
  const auto readable = readers.has_replica || (replica->is_damaged() && !metadata) ? replica->applied() : metadata ? metadata->applied : 0;
  readers.reads.close(shard_.now, to_ms(shard_.now));
  if (shard_.status().is_restarting) readers.reads.postpone_expiry(shard_.now);
  readers.is_advancing = true;
  readers.reads.advance(shard_.now, readable);
  readers.is_advancing = false;
  readers.unconfirmed.advance(shard_.now);
  const auto request_id = readers.pending_read_request.exchange(0);
  // If this node is no longer the leader, drop the request here. The request layer resends it to the next leader.
  if (request_id == 0 || shard_.raft().current_role != role::leader) return false;
  lease_.asked(request_id, shard_.raft().term, to_ms(shard_.now));
  // A new leader accepts no read index request until it has committed an entry in its term. In that case, put the request back for the next
  // step, unless a newer request has arrived.
  if (auto none = std::uint64_t{0}; !replica->raft().read_index(request_id))
    readers.pending_read_request.compare_exchange_strong(none, request_id);
  return true;
}

void read_coordinator::answer(const read_state& s) {
  assert_that(shard_.raft().current_role != role::leader || s.index <= shard_.raft().committed, "a leader's read index is committed");
  lease_.answered(s.read);
  shard_.readers.reads.answer(s.read, s.index);
}

void read_coordinator::receive(const actors::responder<read_index_response>& respond) {
  const auto reply = [this, respond](const std::optional<rejection>& why) {
    // Check the leadership again. If the replica's data were discarded in the meantime, the response would wrongly be index 0.
    if (why || !shard_.replica->is_ready_to_lead()) return respond.decline();
    if (const auto& node = *respond.origin().node; !shard_.view().is_voter(node)) metadata_.send_to(node);
    respond({shard_.replica->applied()});
  };
  if (!shard_.replica->is_ready_to_lead()) return respond.decline();
  shard_.readers.is_lease_wanted = true;
  if (!shard_.readers.use_lease(to_ms(shard_.now))) return ask_majority(reply);
  assert_that(shard_.status().lead.is_here, "only a leader that runs the actors answers from its lease");
  reply(std::nullopt);
}

void read_coordinator::ask_majority(read_handler resume) {
  shard_.readers.reads.gather([this, resume = std::move(resume)](const std::optional<rejection>& why) {
    shard_.ports.post(input::quorum_reply{resume, why});
  });
}

void read_coordinator::check_leadership(input::leadership_check q) {
  ask_majority([this, q = std::move(q)](const std::optional<rejection>& why) {
    const auto raft = shard_.raft();
    const bool leads = raft.current_role == role::leader && raft.term == q.term;
    q.done(leads && why ? std::nullopt : std::optional(leads));
  });
}

void read_coordinator::refresh_if(std::atomic<bool>& is_wanted) {
  if (is_wanted.exchange(false)) shard_.readers.reads.gather([](const std::optional<rejection>&) {});
}

void read_coordinator::seek_confirmation() {
  if (!shard_.readers.unconfirmed.is_confirmed() && shard_.readers.has_replica && !shard_.leader_name().empty())
    shard_.readers.reads.gather([](const std::optional<rejection>&) {});
}

void read_coordinator::give_up_lease(std::uint64_t term) {
  shard_.readers.lease_until_ms = 0;
  lease_.handed_over(term);
}

}  // namespace crema::cluster
