#include "testkit/sim/cluster/network.hpp"

#include <algorithm>
#include <utility>

#include "cluster/transport/name_guard.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/log/segment.hpp"
#include "storage/store.hpp"

namespace crema::sim {

class network::port final : public cluster::peer_transport {
 public:
  port(network& all, std::size_t node, std::filesystem::path arrivals, cluster::transport_events told, std::function<bool()> paused)
      : directory(std::move(arrivals)),
        events(std::move(told)),
        is_paused(std::move(paused)),
        all_(all),
        node_(node),
        life_(++all.process_starts_) {}
  ~port() override { all_.detach(node_); }

  std::string address() const override { return address_of_node(node_); }
  void set_cluster(std::uint64_t id) override { cluster_ = id; }
  void set_peer(const std::string& node, const std::string& address) override {
    const auto [at, is_new] = peers_.try_emplace(node, peer{node_of(address), all_.now_});
    at->second.node = node_of(address);
    at->second.state.node = node;
    at->second.state.address = address;
  }
  void remove_peer(const std::string& node) override { peers_.erase(node); }
  void fire_fault(const std::string& /*node*/, const cluster::connection_fault& /*fault*/) override {
  }  // the simulated network injects the faults, so there is nothing to do here
  void reload_certificates() override {}
  cluster::rejections rejected() const override { return {0, {}, guard_.duplicates(time())}; }

  // All simulated nodes count as processes of one kernel, so the end of a process is proven at once, even across a cut link.
  bool has_ended(const std::string& node) const override {
    for (std::size_t other = 0; other < all_.ports_.size(); ++other)
      if (all_.names_[other] == node && all_.ports_[other] != nullptr) return false;
    return std::ranges::count(all_.names_, node) > 0;
  }

  bool send(const std::string& node, std::uint32_t channel, std::string message) override {
    const auto p = peers_.find(node);
    if (all_.ports_[node_] != this || p == peers_.end() || !p->second.state.up) return false;
    if (all_.writing_.emplace(node_, p->second.node).second) ++all_.writes_;
    const auto delay = all_.delays_.find({node_, p->second.node});
    all_.wires_.send({node_, p->second.node, std::move(message), channel}, all_.now_ + (delay == all_.delays_.end() ? 0 : delay->second));
    return true;
  }
  void send_file(const std::string& node, const std::filesystem::path& file, const std::string& name,
                 std::function<void(const std::string& error)> done) override try {
    const storage::segment_file source(file, storage::segment_file::use::read);
    const auto due = all_.now_ + static_cast<std::uint64_t>(all_.file_time / moment);
    all_.transfers_.push_back({node_, node_of(node), due, name, source.read(0, source.size()), done});
  } catch (const storage::storage_error& e) { done(e.what()); }

  std::vector<cluster::peer_status> state() const override {
    std::vector<cluster::peer_status> all;
    for (const auto& [name, p] : peers_) all.emplace_back(p.state).since = moment * (all_.now_ - p.changed_at);
    return all;
  }

  void run_briefly() {
    for (auto& d : std::exchange(inbox, {})) events.message(all_.names_[d.from], d.channel, std::move(d.payload));
    for (auto& [name, p] : peers_) watch(p);
  }

  const std::filesystem::path directory;
  const cluster::transport_events events;
  const std::function<bool()> is_paused;
  std::vector<testing::simulated_network::delivery> inbox;

 private:
  struct peer {
    std::size_t node = 0;
    std::uint64_t changed_at = 0, heard_at = 0, dials_at = 0, life = 0;
    cluster::peer_status state = {};
  };

  cluster::name_guard::time time() const { return cluster::name_guard::time(moment * static_cast<std::int64_t>(all_.now_)); }

  std::string_view rejection_reason(const std::string& name, std::uint64_t life) {
    std::optional<std::uint64_t> holder;
    if (const auto p = peers_.find(name); p != peers_.end() && p->second.state.up) holder = p->second.life;
    return guard_.rejection_reason(name, life, name == all_.names_[node_] ? life_ : holder, time());
  }

  void watch(peer& p) {
    static const auto silence_max = static_cast<std::uint64_t>(cluster::transport_settings().silence_max / moment);
    constexpr std::uint64_t redial_min = 5, redial_max = 100;
    auto* const other = all_.ports_[p.node];
    const auto now = all_.now_;
    const bool is_cut = all_.is_cut(node_, p.node), answers = other != nullptr && !is_cut && !other->is_paused();
    if (answers) p.heard_at = now;
    if (p.state.up) {
      if (now - p.heard_at < silence_max && (is_cut || (other != nullptr && other->life_ == p.life))) return;
      p.state.up = false;
      p.changed_at = now;
      return events.unreachable(p.state.node);
    }
    if (now < p.dials_at) return;
    p.dials_at = now + all_.random_.below(std::clamp(now - p.changed_at, redial_min, redial_max));
    if (!answers || (cluster_ != 0 && other->cluster_ != 0 && cluster_ != other->cluster_)) return;
    p.state.last_error = other->rejection_reason(all_.names_[node_], life_);
    if (!p.state.last_error.empty()) return;
    p.state.up = true;
    p.state.reported_name = all_.names_[p.node];
    p.state.cluster_id = other->cluster_;
    p.life = other->life_;
    p.changed_at = now;
  }

  network& all_;
  const std::size_t node_;
  const std::uint64_t life_;
  std::uint64_t cluster_ = 0;
  std::map<std::string, peer> peers_;
  cluster::name_guard guard_{cluster::transport_settings().silence_max};
};

std::unique_ptr<cluster::peer_transport> network::attach(std::size_t node, const cluster::local_peer& owner,
                                                         cluster::transport_events events, std::function<bool()> is_paused) {
  auto made = std::make_unique<port>(*this, node, owner.directory, std::move(events), std::move(is_paused));
  names_[node] = owner.node;
  ports_[node] = made.get();
  return made;
}

void network::detach(std::size_t node) {
  ports_[node] = nullptr;
  transfers_.remove_if([node](const transfer& t) { return t.from == node; });
}

void network::run_briefly() {
  writing_.clear();
  for (auto& d : wires_.arrivals(++now_))
    if (auto* const to = ports_[d.to]) to->inbox.push_back(std::move(d));
  transfers_.remove_if([this](const transfer& t) {
    if (t.due <= now_) t.done(deliver(t));
    return t.due <= now_;
  });
  for (auto* const p : ports_)
    if (p != nullptr && !p->is_paused()) p->run_briefly();
}

std::string network::deliver(const transfer& t) try {
  const auto* const to = ports_[t.to];
  if (to == nullptr || to->is_paused() || is_cut(t.from, t.to) || (!is_reliable_ && random_.one_in(4))) return "the connection broke";
  storage::make_private_directories(to->directory);
  storage::replace_file(to->directory / t.name, t.bytes);
  to->events.file(names_[t.from], to->directory / t.name);
  return {};
} catch (const std::runtime_error& e) { return e.what(); }

void network::isolate(std::size_t node) {
  for (std::size_t other = 0; other < ports_.size(); ++other)
    if (other != node) {
      cut(node, other);
      cut(other, node);
    }
}

void network::repair() {
  wires_.heal_partitions();
  delays_.clear();
}

void network::make_reliable() {
  wires_.heal();
  is_reliable_ = true;
}

}  // namespace crema::sim
