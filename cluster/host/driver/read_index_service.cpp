#include "cluster/host/driver/read_index_service.hpp"

#include <functional>
#include <optional>
#include <utility>

#include "core/base/process/wake_batch.hpp"

namespace crema::cluster {

read_index_service::read_index_service(const host_settings& settings, environment& env, const actors::request_endpoint& endpoint,
                                       input_queue& inputs, const published_status& status, const process::lifetime_guard& guard)
    : shard_(settings.placement.shard),
      env_(env),
      endpoint_(endpoint),
      inputs_(inputs),
      status_(status),
      lifetime_guard_(guard),
      readers_(settings.seed, std::bind_front(&read_index_service::ask_leader, this), settings.is_one_of_several) {}

// After the node has started, reads also wait until the other shards have confirmed that this shard's data were not reverted to an older
// state. Only reads on a leader ever wait for that. On a follower, the read index from the leader counts as the confirmation.
void read_index_service::await_linearizable(read_handler resume) {
  if (!readers_.unconfirmed.is_confirmed())
    resume = [this, next = std::move(resume)](std::optional<rejection> why) {
      why ? next(std::move(why)) : readers_.unconfirmed.add(next, env_.now());
    };
  if (status_.leads_alone() || readers_.use_lease(to_ms(env_.now()))) return resume(std::nullopt);
  readers_.reads.gather(std::move(resume));
  const auto ask = [this] {
    const auto now = env_.now();
    readers_.reads.close(now, to_ms(now));
    readers_.reads.advance(now);
  };
  process::wake_batch::wake(&readers_, lifetime_guard_.guard(ask));
}

std::int64_t read_index_service::lag_ms() noexcept {
  readers_.is_age_wanted = true;
  const auto current_at_ms = readers_.reads.current_at_ms();
  return current_at_ms < 0 ? unknown_lag_ms : to_ms(env_.now()) - current_at_ms;
}

void read_index_service::confirm() {
  readers_.unconfirmed.confirm();
  inputs_.wake();
}

actors::request_handle read_index_service::ask_leader(std::uint64_t request_id) {
  return endpoint_.request(shard_, read_index_request{request_id}, "a linearizable read", [this, request_id](const read_index_response& r) {
    if (!readers_.unconfirmed.is_confirmed()) confirm();
    readers_.reads.answer(request_id, r.index);
    readers_.reads.advance(env_.now());
  });
}

// Answers a request for a read index directly if this leader holds the lease. Otherwise the request goes to the state machine, which asks a
// majority. A request from a node that is not a voter also goes to the state machine, because that node must receive the shard's metadata
// first.
void read_index_service::serve(const read_index_request& request, const actors::responder<read_index_response>& respond) {
  const auto& node = respond.origin().node;
  // A request from this node cannot be answered here, because the calling thread holds the mutex of `readers_.reads`. Only store the
  // request's id for the state machine. The machine passes Raft's answer directly to the waiting reads, so `respond` is not used.
  if (!node) {
    readers_.pending_read_request = request.request_id;
    if (!readers_.is_advancing) inputs_.wake();
    return;
  }
  if (!readers_.unconfirmed.is_confirmed()) return respond.decline();
  if (status_.is_voter(*node) && readers_.use_lease(to_ms(env_.now()))) return respond({readers_.readable_up_to});
  inputs_.post(input::read_index_wanted{respond});
}

}  // namespace crema::cluster
