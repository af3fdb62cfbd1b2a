// The HTTP server for one or several systems: listener, sessions and router behind one handle. Start here.
//
// The listener accepts connections. A session (http/connection/session.hpp) serves one connection on its assigned thread. The router
// (http/handlers/router.hpp) turns a request into a response, an ask or a stream. I/O threads never block.
//
// Thread-safety: start, drain and stop are called from the thread that owns the server (drain also from a signal thread). The system
// facades and the metrics outlive stop(); later results are dropped safely.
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
  /// Throws std::invalid_argument for an invalid setting or prefix, or an unreadable certificate.
  /// `to_issuer`: the connection to the issuer, which must outlive the server. Without it, there is no sign-in at the issuer.
  server(server_settings settings, const std::vector<mounted>& systems, telemetry::metrics& metrics, issuer_transport to_issuer = {});
  ~server();  ///< stops
  server(const server&) = delete;
  server& operator=(const server&) = delete;

  /// Listens and runs its own threads. `inherited_socket`: a listening socket handed down (socket activation), owned from here on. Throws
  /// std::runtime_error if the address cannot be bound, std::invalid_argument for an invalid setting.
  void start(std::optional<int> inherited_socket = {});

  /// Serves only the requests that other nodes forward.
  void start_without_listener();

  /// The port in use, also where 0 was asked for. 0 before start().
  std::uint16_t port() const noexcept;

  /// Sets readiness to DOWN, and closes each connection after its next response. New connections are still served.
  void announce_end();

  /// Replaces the management token. Thread-safe.
  void set_management_token(const std::string& token);

  /// Reloads certificates and token keys. Throws std::invalid_argument naming the setting, whose old value stays in use. Thread-safe.
  void reload_files();

  /// Only the keys for tokens. As reload_files.
  void reload_keys();

  /// As condition_monitor::sample. Thread-safe.
  void sample_conditions(const std::vector<telemetry::reading>& readings) const;

  /// Readiness goes DOWN and the listener closes at once; requests in flight are answered, connections end after their next answer.
  /// `done` is called once, on an io thread, when no connection is left or the limit has passed. It must not call stop() itself.
  void drain(std::function<void()> done);

  /// Ends what is left and joins the threads. Not from an io thread. Safe to call twice.
  void stop();

  /// For another listener that shares this server's authentication and certificate.
  const class engine& shared() const noexcept { return *engine_; }

 private:
  std::shared_ptr<class engine> engine_;
};

}  // namespace crema::http
