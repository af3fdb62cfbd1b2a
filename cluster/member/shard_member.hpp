#pragma once

#include <memory>
#include <span>

#include "actors/stored_feed.hpp"
#include "cluster/member/faulty_machine.hpp"
#include "cluster/member/member.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::cluster {

/// Opens the peer transport of a node in the named cluster.
transport_factory transport_factory_of(const member_dependencies& p, const std::string& cluster);

/// One shard on this node: its host, its facade and, while the node leads it, its actors. Thread-safe.
class shard_member final : public member {
 public:
  struct parts : member_dependencies {
    transport_factory connect;
    std::function<void(const actors::batch_receipt&)> on_receipt = {};  ///< of what another shard here has sent to this one
    std::function<void(actors::journal_gap)> on_promise = {};           ///< by this shard's leader on another node
    timestamp started_at = {};                                          ///< the same for all shards
    std::shared_ptr<faulty_machine> machine = {};
    std::shared_ptr<fitness_monitor> fitness = {};
    std::uint64_t shards_led = 1;                                  ///< by each node, about
    member* whole = nullptr;                                       ///< that has all shards; null: this is the only one
    std::function<std::optional<std::string>()> old_numbers = {};  ///< storage::shard_map::list_old(); nothing: not known yet

    /// Makes what all shards of a node share.
    static parts of_node(const member_dependencies& p, transport_factory connect);
  };
  explicit shard_member(parts p);
  ~shard_member() override { stop(); }

  shard_facade& facade() noexcept override { return facade_; }
  shard_host& host(shard_id /*shard*/) noexcept override { return host_; }
  bool is_confirmed_leader(shard_id shard) override;
  std::vector<feed_source*> feeds() override { return {&feed_}; }
  void start() override;
  void stop() override;
  void cancel_backups() override { copies_.cancel(); }
  void reload_certificates() override { host_.reload_certificates(); }

  /// Its actors are null where another node leads.
  actors::stored_feed::leader leading() const;
  shard_reader& reader() noexcept { return *reader_; }
  /// Sends messages to this shard's leader. Lost messages are resent.
  void bring(const actors::message_batch& messages);
  /// Asks the leader on another node, as shard_levelling::shard has it. The question may be lost.
  void ask_for_watermark(std::uint64_t wanted);

 private:
  member& whole() noexcept { return parts_.whole != nullptr ? *parts_.whole : *this; }
  host_dependencies host_dependencies_of();
  void prepare_for_total_loss(host_settings& h, std::span<const std::uint16_t> contexts);
  shard_reader::parts reader_dependencies_of();
  node_faults::parts fault_dependencies_of();
  facade_dependencies facade_dependencies_of();
  void on_shard_message(const std::string& from, std::string_view message);
  void on_watermark_message(const std::string& from, watermark_message m);
  running_actors start_actors(storage::store& on, std::function<void(const std::string&)> on_failure);

  const parts parts_;
  mutable mutex leading_mutex_;
  std::weak_ptr<actors::shard> leading_ GUARDED_BY(leading_mutex_);  // while this node leads
  std::uint64_t leads_begun_ GUARDED_BY(leading_mutex_) = 0;
  shard_host host_;
  const std::shared_ptr<shard_reader> reader_;
  const actors::stored_queries queries_;
  actors::stored_feed feed_;
  storage::store_copier copies_;
  cluster_facade facade_;
};

}  // namespace crema::cluster
