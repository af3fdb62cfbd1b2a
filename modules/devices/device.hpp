// A browser that may use the system in one role. It is Invited while its link is unused, and Active once it has a session.
// Only digests of keys are stored. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/decider.hpp>

namespace crema::devices {

inline constexpr char status_finder[] = "findByStatus", expiry_setting[] = "devices.linkExpiryMs";

/// Returns nullopt unless the key has 32 to 64 hexadecimal digits.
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
                .described_as("One of the setting devices.roles.")
                .with_example(R"("manager")")};
  }
};

/// The data's history id, which the HTTP API fills in. A restore begins another one, and may have undone a revocation.
struct data_history {
  static constexpr std::string_view field_name = "history";

  std::string history{};  ///< empty: security.devices is off
  static field_list fields() { return {field<&data_history::history>(field_name).hide()}; }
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

/// A node made the link when it started.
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
    return {field<&last_seen_at::last_seen_at>("lastSeenAt").described_as("It may be behind by a hundredth of devices.idleExpiryMs.")};
  }
};

using device_facts = facts<name_and_role, status<device_status>, link_times, last_seen_at, key_digest, data_history, is_owner_link>;

struct device_invited : event<"DeviceInvited", device_facts> {};
struct device_signed_in : event<"DeviceSignedIn", device_facts> {};
struct device_seen : event<"DeviceSeen", device_facts> {};
struct device_revoked : event<"DeviceRevoked", device_facts> {};

struct device : state<"device", device_facts> {};

inline bool archived(const device& s) { return s.status == device_status::revoked; }
/// Whether it has signed in, and has not been unused for too long since. This does not wait for the timer that revokes it.
bool has_session(const device& s, timestamp now, const system_settings& settings);
/// Whether a use should be recorded. Most are not, so that reading causes hardly any writes.
bool is_last_seen_stale(const device& s, timestamp now, const system_settings& settings);

struct invite_device : command<"invite_device", name_and_role, link_key, data_history, is_owner_link> {};
struct sign_in_device : command<"sign_in_device", link_key, key_digest, data_history> {};
struct revoke_device : command<"revoke_device"> {};
struct expire_device_link : command<"expire_device_link"> {};
struct note_device_use : command<"note_device_use"> {};
struct check_idle_device : command<"check_idle_device"> {};
struct expire_idle_device : command<"expire_idle_device"> {};
struct revoke_owner_link : command<"revoke_owner_link"> {};
struct revoke_restored_device : command<"revoke_restored_device", data_history> {};

result<outcome> decide(const device&, const invite_device&, const given&);
result<outcome> decide(const device&, const sign_in_device&, const given&);  // every refusal is not_found
result<outcome> decide(const device&, const revoke_device&, const given&);
result<outcome> decide(const device&, const expire_device_link&, const given&);
result<outcome> decide(const device&, const note_device_use&, const given&);
result<outcome> decide(const device&, const check_idle_device&, const given&);
result<outcome> decide(const device&, const expire_idle_device&, const given&);
result<outcome> decide(const device&, const revoke_owner_link&, const given&);
result<outcome> decide(const device&, const revoke_restored_device&, const given&);

}  // namespace crema::devices
