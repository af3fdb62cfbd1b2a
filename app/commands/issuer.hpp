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
#include "core/base/telemetry/duty.hpp"
#include "http/access/issuer.hpp"

namespace crema::commands {

// Implements the issuer port (http/access/issuer.hpp) over the network, for browser sign-in.
class issuer_connection {
 public:
  /// Throws std::invalid_argument for an untrustworthy URL.
  explicit issuer_connection(const std::string& issuer);

  /// The result must not outlive this object.
  http::issuer_transport to_issuer();

 private:
  std::shared_ptr<const outbound::trust> trusted_;  // null: only a server on this machine is trusted
  outbound::client client_;                         // separate, so that a flood of sign-ins cannot block notifications
};

// Periodically fetches the issuer's public keys from security.keysUrl into a file. Keeps the last keys while the issuer is down.
class issuer_keys {
 public:
  /// Anybody can send a token with an unknown key id, so refresh_now() pauses for this long after each fetch.
  static constexpr std::int64_t pause_ms = 5000;

  /// Fetches the keys once. Throws std::invalid_argument for an untrustworthy URL, and std::runtime_error if the fetch fails and there are
  /// no earlier keys.
  issuer_keys(std::string url, std::filesystem::path file, std::chrono::seconds every, const actors::clock& time);

  const std::filesystem::path& file() const noexcept { return file_; }
  /// Refreshes the keys on the returned thread. Calls `on_change` when they have changed.
  [[nodiscard]] std::jthread refresh_periodically(std::function<void()> on_change);
  /// Has that thread refresh the keys, and then call `done`. During the pause, it calls `done` at once. Thread-safe.
  void refresh_now(std::function<void()> done);
  /// It is overdue once two refreshes in a row have failed. Thread-safe.
  telemetry::duty duty() const;

 private:
  /// Returns an error message, or "" if the keys are in the file. Sets `changed` if they differ from before.
  std::string fetch(bool& changed);
  void refresh(const std::function<void()>& on_change);

  const std::string url_;
  const std::filesystem::path file_;
  const std::chrono::seconds every_;
  const actors::clock& time_;
  std::shared_ptr<const outbound::trust> trusted_;
  telemetry::duty_progress progress_{time_.steady_ms()};

  mutex mutex_;
  std::condition_variable_any is_wanted_;
  std::vector<std::function<void()>> waiting_ GUARDED_BY(mutex_);
  std::int64_t pauses_until_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace crema::commands
