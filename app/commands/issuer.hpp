// Network access to the token issuer (OpenID Connect): sign-in requests and public keys.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "actors/execution/clock.hpp"
#include "app/outbound/client.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "http/access/issuer.hpp"

namespace crema::commands {

// Implements the issuer port (http/access/issuer.hpp) over the network, for browser sign-in.
class issuer_connection {
 public:
  /// Throws std::invalid_argument for an untrustworthy URL.
  explicit issuer_connection(const std::string& issuer);

  /// Returns the transport through which the HTTP server reaches the issuer. The transport must not outlive this object.
  http::issuer_transport to_issuer();

 private:
  std::shared_ptr<const outbound::trust> trusted_;  // null if the issuer runs on this machine without TLS
  outbound::client client_;                         // a separate client, so that a flood of sign-ins cannot block notifications
};

// Periodically fetches the issuer's public keys from security.keysUrl into a file. Keeps the last keys while the issuer is down.
class issuer_keys {
 public:
  /// Any client can trigger refresh_now() by sending a token with an unknown key id. To protect the issuer, refresh_now() fetches nothing
  /// for this long after a fetch that it has triggered.
  static constexpr std::int64_t pause_ms = 5000;

  /// Fetches the keys once. Throws std::invalid_argument for an untrustworthy URL, and std::runtime_error if the fetch fails and there are
  /// no earlier keys.
  issuer_keys(std::string url, std::filesystem::path file, std::chrono::seconds every, const actors::clock& time);

  const std::filesystem::path& file() const noexcept { return file_; }
  /// Refreshes the keys on the returned thread. Calls `on_change` when they have changed.
  [[nodiscard]] std::jthread refresh_periodically(std::function<void()> on_change);
  /// Asks the refresh thread to fetch the keys, and then to call `done`. If refresh_now() has caused a fetch within the last pause_ms,
  /// calls `done` at once without fetching. Thread-safe.
  void refresh_now(std::function<void()> done);
  /// Returns the refresh as a background job for health reports. The job is overdue after two consecutive failed refreshes. Thread-safe.
  telemetry::background_job job() const;

 private:
  /// Returns an error message, or "" if the keys are in the file. Sets `changed` if they differ from before.
  std::string fetch(bool& changed);
  void refresh(const std::function<void()>& on_change);

  const std::string url_;
  const std::filesystem::path file_;
  const std::chrono::seconds every_;
  const actors::clock& time_;
  std::shared_ptr<const outbound::trust> trusted_;
  telemetry::job_progress progress_{time_.steady_ms()};

  mutex mutex_;
  std::condition_variable_any is_wanted_;
  std::vector<std::function<void()>> waiting_ GUARDED_BY(mutex_);
  std::int64_t pauses_until_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace crema::commands
