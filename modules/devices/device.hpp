// The aggregate "device": a browser that may use the system in one role. A device is Invited while its one-time sign-in link is unused, and
// Active once the browser has signed in. Keys are never stored, only their digests.
//
// These are pure functions, which the device's entity calls for one message at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/decider.hpp>

namespace crema::devices {

inline constexpr char status_finder[] = "findByStatus", expiry_setting[] = "devices.linkExpiryMs";

/// Returns the digest that is stored in place of a link's or a session's key. Returns nullopt unless the key has 32 to 64 hexadecimal
/// digits.
std::optional<std::string> digest_of_key(std::string_view key);
/// The roles that a manager can give to a device.
std::vector<std::string> roles_in(const system_settings& settings);

enum class device_status : std::uint8_t { invited, active, revoked };
constexpr auto texts(device_status) { return one_of("Invited", "Active", "Revoked"); }

struct name_and_role {
  std::string name{}, role{};
  static field_list fields() {
    return {field<&name_and_role::name>("name").mandatory().length(1, 60).with_example(R"("Tablet")"),
            field<&name_and_role::role>("role")
                .mandatory()
                .length(1, 60)
                .described_as("One of the roles that the setting devices.roles lists.")
                .with_example(R"("manager")")};
  }
};

/// The id of the current timeline (the history of the data since the last restore), which the HTTP API fills in. A device is valid only in
/// the timeline in which it was invited, because a restore may have undone the device's revocation.
struct data_timeline {
  static constexpr std::string_view field_name = "timeline";

  std::string timeline{};  ///< empty if the setting security.devices is off
  static field_list fields() { return {field<&data_timeline::timeline>(field_name).hide()}; }
};

struct link_key {
  std::string link_digest{};
  static field_list fields() {
    return {field<&link_key::link_digest>("key")
                .mandatory()
                .sanitized_by(digest_of_key, "be 32 to 64 random hexadecimal digits", "^[0-9a-fA-F]{32,64}$")
                .described_as("A random secret. The link is /ui/join#ID.KEY. Only its digest is stored.")
                .with_example(R"("5f0c1d7e9a3b48c6b2e4d8f17a690c35")")};
  }
};

/// The digest of the link's key while the device is Invited, and of the session's key while it is Active.
struct key_digest {
  std::string key_digest{};
  static field_list fields() { return {field<&key_digest::key_digest>("keyDigest").hide()}; }
};

/// Whether a node created the sign-in link at startup, for the first manager. Managers create all other links.
struct is_owner_link {
  bool is_owner_link = false;
  static field_list fields() { return {field<&is_owner_link::is_owner_link>("isOwnerLink").hide()}; }
};

struct link_times {
  timestamp link_expires_at{};
  std::optional<timestamp> signed_in_at{};
  static field_list fields() {
    return {field<&link_times::link_expires_at>("linkExpiresAt"), field<&link_times::signed_in_at>("signedInAt")};
  }
};

struct last_seen_at {
  std::optional<timestamp> last_seen_at{};
  static field_list fields() {
    return {field<&last_seen_at::last_seen_at>("lastSeenAt")
                .described_as("When the device was last used. The time may lag by up to a hundredth of devices.idleExpiryMs.")};
  }
};

/// The ids of the devices through which this device got its access. The last device made its link, the one before that made the last
/// device's link, and so on. Devices that had ended before the link was made are left out. Empty if no device made the link.
struct issuers {
  static constexpr std::size_t count_max = 100;

  std::vector<std::int64_t> issuers{};
  static field_list fields() { return {field<&issuers::issuers>("issuers").items(0, count_max).hide()}; }
};

struct ended_issuer {
  std::int64_t ended_issuer = 0;  ///< the id of a device that was revoked, has signed out, or has expired
  static field_list fields() { return {field<&ended_issuer::ended_issuer>("endedIssuer")}; }
};

struct device_exists {
  bool exists = false;  ///< false if the device was never invited, or has ended
  static field_list fields() { return {field<&device_exists::exists>("exists")}; }
};

using device_facts =
    facts<name_and_role, status<device_status>, link_times, last_seen_at, key_digest, data_timeline, is_owner_link, issuers>;

struct device_invited : event<"DeviceInvited", device_facts> {};
struct device_signed_in : event<"DeviceSignedIn", device_facts> {};
struct device_seen : event<"DeviceSeen", device_facts> {};
struct device_revoked : event<"DeviceRevoked", device_facts> {};

/// The answer to check_issuer. It is never recorded.
struct issuer_checked : event<"IssuerChecked", device_exists, issuers> {};

struct device : state<"device", device_facts> {};

inline bool archived(const device& s) { return s.status == device_status::revoked; }
/// Whether the device has signed in, and was used within devices.idleExpiryMs. An idle session is invalid at once, even if the timer that
/// revokes the device has not fired yet.
bool has_session(const device& s, timestamp now, const system_settings& settings);
/// Whether `last_seen_at` is old enough that the current request should update it. Most requests do not update it, so that read requests
/// cause hardly any writes.
bool is_last_seen_stale(const device& s, timestamp now, const system_settings& settings);

struct invite_device : command<"invite_device", name_and_role, link_key, data_timeline, is_owner_link> {};
struct sign_in_device : command<"sign_in_device", link_key, key_digest, data_timeline> {};
struct revoke_device : command<"revoke_device"> {};
struct revoke_issued_device : command<"revoke_issued_device", ended_issuer> {};
struct expire_device_link : command<"expire_device_link"> {};
struct note_device_use : command<"note_device_use"> {};
struct check_idle_device : command<"check_idle_device"> {};
struct expire_idle_device : command<"expire_idle_device"> {};
struct revoke_owner_link : command<"revoke_owner_link"> {};
struct revoke_restored_device : command<"revoke_restored_device", data_timeline> {};
/// Asks a device whether the links that depend on it are still valid. It only reads.
struct check_issuer : command<"check_issuer"> {};

result<outcome> decide(const device&, const invite_device&, const given&);
result<outcome> decide(const device&, const sign_in_device&, const given&);  // every rejection is not_found
result<outcome> decide(const device&, const revoke_device&, const given&);
result<outcome> decide(const device&, const revoke_issued_device&, const given&);
result<outcome> decide(const device&, const expire_device_link&, const given&);
result<outcome> decide(const device&, const note_device_use&, const given&);
result<outcome> decide(const device&, const check_idle_device&, const given&);
result<outcome> decide(const device&, const expire_idle_device&, const given&);
result<outcome> decide(const device&, const revoke_owner_link&, const given&);
result<outcome> decide(const device&, const revoke_restored_device&, const given&);
result<outcome> decide(const device&, const check_issuer&, const given&);

}  // namespace crema::devices
