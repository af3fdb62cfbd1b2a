// Notifications as e-mails, for those who gave an address; the others go to another sink. Each try has the same Message-ID.
//
// The replies 550 to 554 are final: no such mailbox, or the like. All else is tried again, also a password that is refused.
// Made by app/commands/served_system.cpp, called by the notifiers (any thread).
#pragma once

#include <memory>
#include <string>

#include "app/outbound/client.hpp"
#include "behaviors/core/notification_sink.hpp"

namespace crema::outbound {

struct smtp_settings {
  std::string url, from;
  std::string user, password;
  std::string ca_file;          ///< CAs beside the system's (app/outbound/trust.hpp)
  milliseconds timeout{10000};  ///< of a whole try
};

class smtp_sink final : public notification_sink {
 public:
  /// Throws std::invalid_argument with one sentence where the URL or the CA file cannot be used.
  smtp_sink(std::shared_ptr<client> by, smtp_settings s, std::shared_ptr<notification_sink> without_address);

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;

 private:
  const std::shared_ptr<client> client_;
  const smtp_settings settings_;
  const std::shared_ptr<const reloadable_trust> trust_;
  const std::shared_ptr<notification_sink> without_address_;
};

}  // namespace crema::outbound
