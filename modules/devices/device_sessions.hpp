#pragma once

#include "http/extension/api_extension.hpp"
#include "http/extension/session_store.hpp"

namespace crema::devices {

/// Returns the collection that stores the system's devices. Throws std::invalid_argument if the system has not called devices::declare.
collection_ref devices_of(const system_declaration& system);

struct device;
/// Whether the device has a valid session now. A session from another timeline, as from before a restore, is not valid.
bool is_signed_in(const device& d, const query_port& served, const system_settings& settings);

/// Signs devices in and out, and checks their sessions. A sign-in link ends in "ID.KEY", and a session token is "device.ID.KEY".
class device_sessions final : public http::session_store, public http::api_extension {
 public:
  explicit device_sessions(collection_ref rows) : rows_(rows) {}

  collection_ref rows() const noexcept override { return rows_; }
  std::optional<http::stored_session> parse(std::string_view token) const override;
  std::shared_ptr<const identity::principal> principal_of(const http::site& s, const http::stored_session& session,
                                                          const std::optional<stored_row>& row) const override;
  std::string signed_out_text() const override { return "This device is signed out. Ask a manager for a new link."; }
  std::optional<http::action> handle(const http::site& s, const http::request& r) const override;
  void describe_session(const http::site& s, nlohmann::json& session) const override;

  void describe(nlohmann::json& document) const override;
  void complete_command(const http::site& s, const http::call& c, value& command) const override;

 private:
  http::action sign_in(const http::site& s, const http::request& r, std::string_view link_text) const;

  const collection_ref rows_;
};

}  // namespace crema::devices
