#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "actors/network/requests/request_layer.hpp"
#include "tests/support/hand_clock.hpp"

namespace crema::tests {

/// The request layers of several nodes with one shard. The test delivers their messages, and lets their time pass.
struct connected_layers {
  struct sent {
    std::string from, to;
    actors::request_envelope envelope;
  };

  /// Starts the node, or starts it again. The endpoints of its earlier run must be gone.
  actors::request_layer& start(const std::string& name) {
    auto& layer = layers[name] = std::make_unique<actors::request_layer>(actors::request_layer::parts{name, 1, time, ++starts});
    layer->route(0).connect({[this, name](const std::string& to, const actors::request_envelope& e) {
      if (to != cut_off) under_way.push_back({name, to, actors::request_envelope::decode(e.encode())});
      return to != cut_off;
    }});
    layer->route(0).set_leader(leader);
    return *layer;
  }
  actors::shard_route& route(const std::string& of) { return layers.at(of)->route(0); }
  /// Tells all nodes.
  void elect(std::uint64_t term, const std::string& name) {
    leader = {term, name};
    for (const auto& [node, layer] : layers) layer->route(0).set_leader(leader);
  }
  void deliver_one() {
    const auto m = std::move(under_way.front());
    under_way.pop_front();
    route(m.to).receive(m.from, m.envelope);
  }
  void deliver() {
    while (!under_way.empty()) deliver_one();
  }
  void pass(std::int64_t ms) {
    time.ms += ms;
    for (const auto& [node, layer] : layers) layer->route(0).tick();
  }

  hand_clock time;
  std::uint64_t starts = 0;
  actors::shard_leader leader;
  std::string cut_off;  ///< messages to this node cannot be sent
  std::deque<sent> under_way;
  std::map<std::string, std::unique_ptr<actors::request_layer>> layers;
};

}  // namespace crema::tests
