// What a node needs of the issuer of its tokens (OpenID Connect): a connection, and its keys.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "app/outbound/client.hpp"
#include "http/access/issuer.hpp"

namespace crema::commands {

// The way to the issuer of tokens for people who sign in there by a browser: the network behind http's port (http/access/issuer.hpp).
class issuer_connection {
 public:
  /// Throws std::invalid_argument for a URL that cannot be believed.
  explicit issuer_connection(const std::string& issuer);

  /// Does not outlive this.
  http::issuer_link link();

 private:
  std::shared_ptr<const outbound::trust> trusted_;  // null: only a server on this machine is believed
  outbound::client client_;                         // of its own: a thousand tries to sign in keep no notification from being sent
};

// The public keys of the issuer of tokens, fetched from security.keysUrl into a file, again and again. While it is away, the last ones
// stay.
class issuer_keys {
 public:
  /// Fetches them once. Throws std::invalid_argument for a URL that cannot be believed, std::runtime_error where there are none, and there
  /// were none before.
  issuer_keys(std::string url, std::filesystem::path file);

  const std::filesystem::path& file() const noexcept { return file_; }
  /// Fetches them every so often on a thread of its own, which lives as long as what is returned. `on_change`: they are others now.
  [[nodiscard]] std::jthread keep_fresh(std::chrono::seconds every, std::function<void()> on_change) const;

 private:
  /// Why there are no new ones; empty: they are in the file. `changed`: and they are others.
  std::string fetch(bool& changed) const;

  const std::string url_;
  const std::filesystem::path file_;
  std::shared_ptr<const outbound::trust> trusted_;
};

}  // namespace crema::commands
