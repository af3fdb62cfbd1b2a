#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace crema {

/// The kinds of principals. Each comment says what principal::id() contains for that kind. FROZEN: the numeric values are stored on disk.
enum class principal_kind : std::uint8_t {
  unknown = 0,        ///< a client of a node that requires no sign-in
  user = 1,           ///< the id is the subject of the user's token
  device = 2,         ///< the id is the device's id; a device also has a name
  key = 3,            ///< the id is the name of the API key or client certificate
  guest = 4,          ///< a client that has not signed in; has no id
  timer = 5,          ///< the id is the name of the timer or schedule, if it has a name
  webhook = 6,        ///< the id is the name of the external service, if the request was authenticated
  node_operator = 7,  ///< an operator of the node; has no id, but the operator's name is in the audit log
};
inline constexpr std::array<std::string_view, 8> principal_kind_names{"unknown", "user",  "device",  "key",
                                                                      "guest",   "timer", "webhook", "operator"};
constexpr std::string_view name_of(principal_kind kind) noexcept { return principal_kind_names[static_cast<std::size_t>(kind)]; }

/// Identifies who or what made a change. Each journal record stores its principal, and the asks, messages and calls that the record causes
/// inherit it. Timers are the exception: the principal of a timer's command is the timer itself. A principal grants no permissions; see
/// sender.hpp for roles. Immutable, and cheap to copy.
class principal {
 public:
  principal() = default;
  explicit principal(principal_kind kind, std::string_view id = {}, std::string_view name = {});

  principal_kind kind() const noexcept { return kind_; }
  bool is_known() const noexcept { return kind_ != principal_kind::unknown; }
  std::string_view id() const noexcept { return texts_ ? texts_->id : std::string_view(); }
  std::string_view name() const noexcept { return texts_ ? texts_->name : std::string_view(); }
  /// Returns a description for people, which can also be stored in a text field: "device 3 (Front till)", "user kim", "guest".
  std::string text() const;

  friend bool operator==(const principal& a, const principal& b) noexcept {
    return a.kind_ == b.kind_ && (a.texts_ == b.texts_ || (a.id() == b.id() && a.name() == b.name()));
  }

 private:
  struct id_and_name {
    std::string id, name;
  };
  std::shared_ptr<const id_and_name> texts_;  // null if both the id and the name are empty
  principal_kind kind_ = principal_kind::unknown;
};

}  // namespace crema
