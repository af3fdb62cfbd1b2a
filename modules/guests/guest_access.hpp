#pragma once

#include <cstddef>
#include <cstdint>

#include "http/access/limits.hpp"
#include "http/extension/anonymous_access.hpp"
#include "http/extension/api_extension.hpp"

namespace crema::guests {

/// For all guests at one address, because a new key costs nothing. 0: no limit.
struct guest_limits {
  std::uint32_t requests_per_s = 200;
  std::size_t open_max = 300;  ///< requests and event streams
};

/// Identifies a guest by the key in Crema-Guest-Key, and puts `guest_digest` and `guest_network` into the guest's commands.
class guest_access final : public http::anonymous_access, public http::api_extension {
 public:
  explicit guest_access(const guest_limits& limits);

  std::string_view header() const noexcept override { return "Crema-Guest-Key"; }
  std::size_t open_max() const noexcept override { return open_max_; }
  std::optional<http::problem> identify(http::call& c) const override;

  void describe(nlohmann::json& document) const override;
  void complete_command(const http::site& s, const http::call& c, value& command) const override;

 private:
  const std::size_t open_max_;
  mutable http::rate_limiter rate_;
};

}  // namespace crema::guests
