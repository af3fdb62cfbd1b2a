// The HTTP server for one or several systems: listener, sessions and router behind one handle. Start here.
//
// The listener accepts connections. A session (http/connection/session.hpp) serves one connection on its assigned thread. The router
// (http/handlers/router.hpp) turns a request into a response, a stream, or an ask (a message to the system whose reply becomes the
// response). I/O threads never block.
//
// Thread-safety: call start(), drain() and stop() from the thread that owns the server. drain() may also be called from a signal-handling
// thread. The system facades and the metrics must stay alive until stop() returns. Results that arrive after stop() are dropped safely.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/telemetry/metrics.hpp"
#include "core/ports/system_facade.hpp"
#include "http/access/issuer.hpp"
#include "http/handlers/router.hpp"
#include "http/settings.hpp"

namespace crema::http {

class server {
 public:
  /// Throws std::invalid_argument for an invalid setting or prefix, or an unreadable certificate. `to_issuer` is the connection to the
  /// token issuer (the OpenID Connect provider), and must outlive the server. Without that connection, browsers cannot sign in through the
  /// issuer.
  server(server_settings settings, const std::vector<mounted>& systems, telemetry::metrics& metrics, issuer_transport to_issuer = {});
  ~server();  ///< calls stop()
  server(const server&) = delete;
  server& operator=(const server&) = delete;

  /// Starts listening, and starts the I/O threads. `inherited_socket` is a listening socket from the parent process (socket activation);
  /// the server takes ownership of it. Throws std::runtime_error if the address cannot be bound, and std::invalid_argument for an invalid
  /// setting.
  void start(std::optional<int> inherited_socket = {});

  /// Starts the server without an HTTP port. It then serves only the requests that other nodes forward.
  void start_without_listener();

  /// Returns the port on which the server listens, which is useful if the settings ask for port 0. Returns 0 before start().
  std::uint16_t port() const noexcept;

  /// Sets readiness to DOWN, and closes each connection after its next response. New connections are still served.
  void announce_shutdown();

  /// Replaces the management token. Thread-safe.
  void set_management_token(const std::string& token);

  /// Reloads certificates and token keys. If a file is invalid, its old contents stay in use, and this throws a std::invalid_argument that
  /// names the file's setting. Thread-safe.
  void reload_files();

  /// Reloads the token signing keys and the list of machine clients, but not the TLS certificates. Throws std::invalid_argument if a file
  /// is invalid; its old contents stay in use.
  void reload_keys();

  /// Passes a sample of the metrics to each system's condition_monitor. Thread-safe.
  void sample_conditions(const std::vector<telemetry::reading>& readings) const;

  /// Shuts down gracefully. Readiness goes DOWN and the listener closes at once. Requests in flight get their responses, and each
  /// connection closes after its next response. `done` is called once, on an I/O thread, when no connection is left or drain_limit_ms has
  /// passed. `done` must not call stop().
  void drain(std::function<void()> done);

  /// Closes the remaining connections, and joins the threads. Must not be called on an I/O thread. It is safe to call it twice.
  void stop();

  /// Returns the engine, for another listener, such as Kafka's, that shares this server's authentication and certificate.
  const class engine& shared() const noexcept { return *engine_; }

 private:
  std::shared_ptr<class engine> engine_;
};

}  // namespace crema::http
