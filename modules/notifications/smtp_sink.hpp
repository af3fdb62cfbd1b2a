#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "app/outbound/client.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::notifications {

struct smtp_settings {
  std::string url, from;
  std::string user, password;
  std::string ca_file;
  std::chrono::milliseconds timeout{10000};  ///< the time limit for connecting and sending, without the confirmation
};

/// Sends notifications by e-mail if the recipient has an address, and otherwise to another sink. Every attempt has the same Message-ID.
///
/// Replies 550 to 554, such as an unknown mailbox, are final. Other failures are retried, including a rejected password.
class smtp_sink final : public notification_sink {
 public:
  /// Throws std::invalid_argument if the URL or the CA file cannot be used. `without_address` gets the notifications that have no e-mail
  /// address.
  smtp_sink(std::shared_ptr<outbound::client> by, smtp_settings s, std::shared_ptr<notification_sink> without_address);

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;

 private:
  const std::shared_ptr<outbound::client> client_;
  const smtp_settings settings_;
  const std::shared_ptr<const outbound::reloadable_trust> trust_;
  const std::shared_ptr<notification_sink> without_address_;
};

}  // namespace crema::notifications
