// Checks the sessions of devices against their aggregates (devices/device.hpp). Nothing is cached: docs/adr/0108. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/ports/query_port.hpp"
#include "http/identity/principal.hpp"

namespace crema::http {

/// Written as "ID.KEY" in a sign-in link, and as "device.ID.KEY" in a session token.
struct device_key {
  static constexpr std::string_view token_prefix = "device.";

  std::uint64_t id = 0;
  std::string digest;

  static std::optional<device_key> of_link(std::string_view text);
  static std::optional<device_key> of_token(std::string_view text);
};

class device_list {
 public:
  using principal_ptr = std::shared_ptr<const identity::principal>;  ///< null: no device has this session

  /// `facade` must outlive this object. Throws std::invalid_argument if its system declares no devices.
  explicit device_list(query_port& facade);

  collection_ref rows() const noexcept { return rows_; }
  /// As far as this node knows. Blocks and throws as query_port::get does.
  principal_ptr get(const device_key& key) const { return principal_of(key, facade_.get(rows_, key.id)); }
  principal_ptr principal_of(const device_key& key, const std::optional<stored_row>& row) const;

 private:
  query_port& facade_;
  collection_ref rows_;
};

}  // namespace crema::http
