#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace crema {

/// FROZEN: the numbers are on disk.
enum class principal_kind : std::uint8_t {
  unknown = 0,        ///< a client of a node without sign-in
  user = 1,           ///< id: the token's subject
  device = 2,         ///< id: its number; it also has a name
  key = 3,            ///< id: the name of the API key or client certificate
  guest = 4,          ///< no id
  timer = 5,          ///< id: the name of the timer or schedule, if it has one
  webhook = 6,        ///< id: the service, if the request was authenticated
  node_operator = 7,  ///< no id; the audit log has the name
};
inline constexpr std::array<std::string_view, 8> principal_kind_names{"unknown", "user",  "device",  "key",
                                                                      "guest",   "timer", "webhook", "operator"};
constexpr std::string_view name_of(principal_kind kind) noexcept { return principal_kind_names[static_cast<std::size_t>(kind)]; }

/// Who made a change. Each record stores it, and the asks, messages and calls that a record causes inherit it. A timer acts in its
/// own name. It grants nothing: see sender.hpp for roles. Immutable, and cheap to copy.
class principal {
 public:
  principal() = default;
  explicit principal(principal_kind kind, std::string_view id = {}, std::string_view name = {});

  principal_kind kind() const noexcept { return kind_; }
  bool is_known() const noexcept { return kind_ != principal_kind::unknown; }
  std::string_view id() const noexcept { return texts_ ? texts_->id : std::string_view(); }
  std::string_view name() const noexcept { return texts_ ? texts_->name : std::string_view(); }
  /// For people and for text fields: "device 3 (Front till)", "user kim", "guest".
  std::string text() const;

  friend bool operator==(const principal& a, const principal& b) noexcept {
    return a.kind_ == b.kind_ && (a.texts_ == b.texts_ || (a.id() == b.id() && a.name() == b.name()));
  }

 private:
  struct id_and_name {
    std::string id, name;
  };
  std::shared_ptr<const id_and_name> texts_;  // null: both are empty
  principal_kind kind_ = principal_kind::unknown;
};

}  // namespace crema
