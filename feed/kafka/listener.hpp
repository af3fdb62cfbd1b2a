// Kafka's protocol for readers of the event feed: docs/kafka.md. Start here.
//
// One thread serves the sockets, and waits for nothing else. Each request goes to the feed's thread (requests.hpp). A connection has one
// request at a time, as with Kafka. Certificate, people and time-outs are those of the HTTP server.
#pragma once

#include <memory>

#include "feed/event_feed.hpp"
#include "feed/kafka/settings.hpp"
#include "http/server.hpp"

namespace crema::kafka {

class listener {
 public:
  /// Takes the address; throws std::runtime_error where it cannot be had. What it is given outlives it.
  listener(const listener_settings& settings, feed::event_feed& events, const http::server& beside, telemetry::metrics& metrics);
  /// Also stops the feed, whose work refers to it.
  ~listener();
  listener(const listener&) = delete;
  listener& operator=(const listener&) = delete;

  /// Once the systems have started.
  void start();
  /// Closes all connections: their clients go to another node, or come again. Safe to call twice.
  void stop();

 private:
  std::shared_ptr<struct sockets> sockets_;
};

}  // namespace crema::kafka
