#include "cluster/log_retention.hpp"

#include <algorithm>

#include "storage/kv/directory/data_directory.hpp"

namespace crema::cluster {

// The retained log is limited by the size of the state, because beyond that size, sending a new copy is cheaper than sending the log.
void log_retention::retain_after(storage::write_ahead_log& log, std::uint16_t stream, std::uint64_t index) {
  log.retain_after(stream, index, std::filesystem::file_size(directory_ / storage::data_file_name) * log.streams().size());
  if (!active_) active_ = retention{&log, stream};
}

// The receiver of a snapshot gets as much time to install the snapshot as it took to copy and send the snapshot. The entries are released
// earlier if all members have caught up, because retained entries delay the removal of erased data from disk.
void log_retention::age(bool is_copying, const consensus_status& status) {
  constexpr std::uint64_t election_timeouts_min = 120;
  auto& r = *active_;
  if (is_copying || !r.receivers.empty()) {
    ++r.busy_ticks;
    r.quiet_ticks = 0;
  }
  const bool is_over = ++r.quiet_ticks > std::max(r.busy_ticks, election_timeouts_min * election_ticks_);
  if (is_over || status.current_role != role::leader || (status.is_replicated && !is_copying)) end();
}

void log_retention::end() {
  if (const auto ended = std::exchange(active_, {})) ended->log->end_retention(ended->stream);
}

void log_retention::on_transfer_begun(replica_id to) {
  if (active_) active_->receivers.insert(to);
}

void log_retention::on_transfer_ended(replica_id to) {
  if (active_) active_->receivers.erase(to);
}

void log_retention::on_fetch() noexcept {
  if (active_) active_->quiet_ticks = 0;
}

}  // namespace crema::cluster
