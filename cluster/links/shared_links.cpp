#include "cluster/links/shared_links.hpp"

#include <utility>

namespace crema::cluster {

namespace {

// "state", "state-2": a file's name tells whose it is.
std::string name_for(const std::string& name, shard_id shard) { return shard == 0 ? name : name + "-" + std::to_string(shard); }

shard_id shard_in(const std::string& name) {
  const auto dash = name.rfind('-');
  return dash == std::string::npos ? 0 : static_cast<shard_id>(std::strtoul(name.c_str() + dash + 1, nullptr, 10));
}

}  // namespace

class shared_links::port final : public link_port {
 public:
  port(std::shared_ptr<shared_links> all, shard_id shard, link_events events)
      : all_(std::move(all)), shard_(shard), events_(std::move(events)) {
    const std::lock_guard lock(all_->mutex_);
    all_->events_[shard_] = &events_;
  }
  ~port() override {
    const std::lock_guard lock(all_->mutex_);
    all_->events_[shard_] = nullptr;
  }

  std::string address() const override { return links().address(); }
  // The nodes know each other by the cluster of their first shard.
  void set_cluster(std::uint64_t id) override {
    if (shard_ == 0) links().set_cluster(id);
  }
  void set_peer(const std::string& node, const std::string& address) override {
    {
      const std::lock_guard lock(all_->mutex_);
      all_->peers_[node].insert(shard_);
    }
    links().set_peer(node, address);
  }
  void remove_peer(const std::string& node) override {
    {
      const std::lock_guard lock(all_->mutex_);
      const auto at = all_->peers_.find(node);
      if (at == all_->peers_.end() || at->second.erase(shard_) == 0 || !at->second.empty()) return;
      all_->peers_.erase(at);
    }
    links().remove_peer(node);
  }
  void strike(const std::string& node, const link_fault& fault) override { links().strike(node, fault); }
  bool send(const std::string& node, std::uint32_t channel, std::string message) override {
    return links().send(node, channel + shard_ * channels, std::move(message));
  }
  void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                 std::function<void(const std::string& error)> done) override {
    links().send_file(node, file, name_for(name, shard_), std::move(done));
  }
  void reload_certificates() override {
    if (shard_ == 0) links().reload_certificates();
  }
  // Whether another shard has a cluster is told by messages, and not here.
  std::vector<link_state> state() const override {
    auto all = links().state();
    if (shard_ != 0)
      for (auto& l : all) l.cluster_id = 0;
    return all;
  }
  refusals refused() const override { return links().refused(); }

 private:
  link_port& links() const noexcept { return *all_->links_; }

  const std::shared_ptr<shared_links> all_;
  const shard_id shard_;
  const link_events events_;
};

// Events may not wait, so they are told under the lock: a port that closes has heard the last one.
template <class Tell>
void shared_links::tell(shard_id shard, Tell tell) {
  const std::lock_guard lock(mutex_);
  if (shard < events_.size() && events_[shard] != nullptr) tell(*events_[shard]);
}

shared_links::shared_links(const link_settings& settings, const link_owner& owner, shard_id shards) : events_(shards) {
  link_events events;
  events.message = [this](const std::string& node, std::uint32_t channel, std::string message) {
    tell(channel / channels, [&](const link_events& e) { e.message(node, channel % channels, std::move(message)); });
  };
  events.unreachable = [this](const std::string& node) {
    for (shard_id shard = 0; shard < events_.size(); ++shard) tell(shard, [&](const link_events& e) { e.unreachable(node); });
  };
  events.file = [this](const std::string& node, const std::filesystem::path& file) {
    tell(shard_in(file.filename()), [&](const link_events& e) { e.file(node, file); });
  };
  links_ = open_links(settings, owner, std::move(events));
}

std::unique_ptr<link_port> shared_links::open(shard_id shard, link_events events) {
  return std::make_unique<port>(shared_from_this(), shard, std::move(events));
}

}  // namespace crema::cluster
