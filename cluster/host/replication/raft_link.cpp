#include "cluster/host/replication/raft_link.hpp"

#include <utility>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

void raft_link::send(const outgoing& o) {
  ++sent_;
  const auto to = o.what.to;
  const auto& node = shard_.peers.name_of(to);
  if (node.empty()) return shard_.ports.post(input::send_failed{to});
  auto bytes = encode(envelope{shard_.own_row(), o.what.snapshot, o.what.payload});
  if (o.state.empty() && pacing_.may_hold(o.what.payload.size())) return pacing_.hold({node, std::move(bytes)}, shard_.now);
  send_notices();
  if (o.state.empty()) {
    if (!shard_.send(node, raft_channel, std::move(bytes))) shard_.ports.post(input::send_failed{to});
    return;
  }
  shard_.ports.peer_connections.port().send_file(node, o.state / storage::data_file_name, "state",
                                                 [post = shard_.ports.post, to, offer = std::move(bytes)](const std::string& error) {
                                                   post(input::snapshot_sent{to, error.empty() ? offer : std::string()});
                                                 });
}

void raft_link::send_notices() {
  for (auto& [node, message] : pacing_.take_notices()) shard_.send(node, raft_channel, std::move(message));
}

envelope raft_link::open(const std::string& node, std::string_view message) {
  auto e = decode<envelope>(message);
  shard_.peers.learn(node, e.from);
  shard_.members.record_contact(e.from.replica, shard_.now);
  return e;
}

void raft_link::receive(const std::string& node, std::string_view message) { shard_.replica->receive(open(node, message).payload); }

void raft_link::receive_offer(const std::string& node, std::string_view message, bool has_actors) {
  const auto e = open(node, message);
  // Actors that are stopping still write to the current state. The leader will offer the snapshot again.
  if (has_actors) return;
  // Install the received state right away, before another snapshot can overwrite its file. All readers are excluded meanwhile.
  const auto alone = shard_.readers.state.replacing();
  shard_.replica->receive(e.payload, shard_.settings.replica.directory / "incoming", e.snapshot);
  shard_.replica->advance();
}

void raft_link::keep_snapshot(const std::filesystem::path& file) const {
  // After a change of leader, a second snapshot can overwrite the first file before it was moved. The first notification then moves the
  // second snapshot, and the second notification finds no file.
  if (!std::filesystem::exists(file)) return;
  const auto incoming = shard_.settings.replica.directory / "incoming";
  storage::make_private_directories(incoming);
  storage::rename_durably(file, incoming / storage::data_file_name);
}

void raft_link::finish_snapshot(input::snapshot_sent s) {
  shard_.replica->report_snapshot(s.to,
                                  !s.offer.empty() && shard_.send(shard_.peers.name_of(s.to), raft_with_state_channel, std::move(s.offer)));
}

}  // namespace crema::cluster
