#pragma once

#include "http/extension/anonymous_access.hpp"
#include "http/extension/api_extension.hpp"

namespace crema::guests {

/// Identifies a guest by the key in Crema-Guest-Key, and puts `guest_digest` and `guest_network` into the guest's commands.
class guest_access final : public http::anonymous_access, public http::api_extension {
 public:
  std::string_view header() const noexcept override { return "Crema-Guest-Key"; }
  std::optional<http::problem> identify(http::call& c) const override;

  void describe(nlohmann::json& document) const override;
  void complete_command(const http::site& s, const http::call& c, value& command) const override;
};

}  // namespace crema::guests
