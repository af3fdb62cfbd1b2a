// The TCP listener that serves the event feed to Kafka clients (docs/reference/kafka.md). Start here.
//
// One thread serves the sockets and blocks on nothing else. Each request runs on the feed's thread (requests.hpp). As in Kafka, a
// connection handles one request at a time. The certificate, authentication and timeouts are the HTTP server's.
#pragma once

#include <memory>

#include "core/feed/event_feed.hpp"
#include "http/server.hpp"
#include "modules/kafka/settings.hpp"

namespace crema::kafka {

class listener {
 public:
  /// Binds the address, or throws std::runtime_error. The arguments must outlive the listener.
  listener(const listener_settings& settings, feed::event_feed& events, const http::server& beside, telemetry::metrics& metrics);
  /// Also stops the event feed, because tasks in the feed's queue refer to the listener.
  ~listener();
  listener(const listener&) = delete;
  listener& operator=(const listener&) = delete;

  /// Begins to accept connections. Call it after the systems have started.
  void start();
  /// Closes all connections: their clients go to another node, or reconnect. Safe to call twice.
  void stop();

 private:
  std::shared_ptr<struct sockets> sockets_;
};

}  // namespace crema::kafka
