#include "cluster/host/driver/commit_proposer.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace crema::cluster {

namespace {

storage::superseded lost_leadership() { return storage::superseded("This node is no longer the leader; another node takes over."); }

}  // namespace

void commit_proposer::commit(std::string_view changes) {
  const awaited_value<proposal_result> result;
  const auto end = [has_ended = std::make_shared<std::atomic_flag>(), tell = result.handler()](proposal_result r) {
    if (!has_ended->test_and_set()) tell(r);
  };
  wake_on_failure([end] { end(proposal_result::unknown); });
  inputs_.post(input::proposal{std::string(changes), actors_.term(), end});
  if (result.wait(env_, environment::no_limit) != proposal_result::committed) throw lost_leadership();
}

bool commit_proposer::try_commit(std::string_view changes, const storage::waker& wake) {
  const auto propose = [&](std::function<void(progress)> end) {
    inputs_.post(input::proposal{std::string(changes), actors_.term(), [end = std::move(end)](proposal_result r) {
                                   end(r == proposal_result::committed ? progress::succeeded : progress::failed);
                                 }});
  };
  return poll_request(propose, wake);
}

// If no majority answers, the next call asks again. That cannot go on forever, because a leader without a majority steps down.
bool commit_proposer::confirm_leadership(const storage::waker& wake) {
  if (request_ == progress::none && status_.leads_alone()) return true;
  const auto ask = [this](std::function<void(progress)> end) {
    inputs_.post(input::leadership_check{actors_.term(), [end = std::move(end)](std::optional<bool> leads) {
                                           end(!leads ? progress::none : *leads ? progress::succeeded : progress::failed);
                                         }});
  };
  return poll_request(ask, wake);
}

bool commit_proposer::poll_request(const std::function<void(std::function<void(progress)>)>& begin, const storage::waker& wake) {
  const auto found = request_.load();
  wake_on_failure(found == progress::none || found == progress::waiting ? wake : nullptr);
  if (found == progress::waiting) return false;
  request_ = found == progress::none ? progress::waiting : progress::none;
  if (found == progress::failed) throw lost_leadership();
  if (found == progress::succeeded) return true;
  begin([this, wake](progress reached) {
    request_ = reached;
    wake();
  });
  return false;
}

// Registers `wake` to be called if the state machine fails. Throws storage_error if the machine has already failed.
void commit_proposer::wake_on_failure(storage::waker wake) {
  const lock_guard lock(mutex_);
  if (!machine_failure_.empty()) throw storage::storage_error(storage::storage_errc::io, machine_failure_);
  wake_journal_ = std::move(wake);
}

void commit_proposer::fail(const std::string& why) {
  unique_lock lock(mutex_);
  machine_failure_ = why;
  const auto wake = std::exchange(wake_journal_, nullptr);
  lock.unlock();
  if (wake) wake();
}

}  // namespace crema::cluster
