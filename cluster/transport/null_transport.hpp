#pragma once

#include "cluster/transport/peer_transport.hpp"

namespace crema::cluster {

/// The peer transport of a standalone node. It opens no socket, reads no certificate, and reaches no node.
class null_transport final : public peer_transport {
 public:
  std::string address() const override { return {}; }
  void set_cluster(std::uint64_t /*id*/) override {}
  void set_peer(const std::string& /*node*/, const std::string& /*address*/) override {}
  void remove_peer(const std::string& /*node*/) override {}
  void fire_fault(const std::string& /*node*/, const connection_fault& /*fault*/) override {}
  bool send(const std::string& /*node*/, std::uint32_t /*channel*/, std::string /*message*/) override { return false; }
  void send_file(const std::string& /*node*/, const std::filesystem::path& /*file*/, const std::string& /*name*/,
                 std::function<void(const std::string& error)> done) override {
    done("a standalone node has no peers");
  }
  void reload_certificates() override {}
  std::vector<peer_status> state() const override { return {}; }
  rejections rejected() const override { return {}; }
};

}  // namespace crema::cluster
