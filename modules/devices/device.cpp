#include "modules/devices/device.hpp"

#include <algorithm>
#include <charconv>

#include <crema/devices.hpp>
#include <crema/external/signature.hpp>

namespace crema::devices {

namespace {

constexpr char roles_setting[] = "devices.roles", idle_setting[] = "devices.idleExpiryMs", expiry_timer[] = "expiry";

bool is_invited(const device& s, const given& g) { return g.exists && s.status == device_status::invited; }

outcome revoked(const device& s) {
  return record_event<device_revoked>(s, status{device_status::revoked}, key_digest{}).cancelling_timer(expiry_timer);
}

// Returns the id of the device that has caused the command, or 0 if no device has.
std::int64_t acting_device(const given& g) {
  std::int64_t id = 0;
  if (const auto text = g.principal.id(); g.principal.kind() == principal_kind::device) std::from_chars(text.begin(), text.end(), id);
  return id;
}

// The ask locks the issuer. So its revocation is either seen by the asking rule, or commits later and then finds the asking device. A
// lookup would not do that, because a change of a device does not wait for the copies in other shards.
ask_builder<true> ask_issuer(std::int64_t id) { return ask(check_issuer{}).at(id); }

rejection revoked_issuer() { return rejection::conflict("This device has been revoked, so it cannot make a link."); }

// `checked` has the answer of the acting device, and then the answer of each of its issuers.
result<issuers> issuers_of_new_link(std::int64_t acting, const std::vector<issuer_checked>& checked) {
  if (acting == 0) return issuers{};
  if (!checked.front().exists) return revoked_issuer();
  const auto& earlier = checked.front().issuers;
  std::vector<std::int64_t> chain;
  for (std::size_t n = 0; n < earlier.size(); ++n)
    if (checked.at(n + 1).exists) chain.push_back(earlier[n]);
  if (chain.size() >= issuers::count_max)
    return rejection::conflict("This device was added through too many other devices. Make the link on an older device.");
  chain.push_back(acting);
  return issuers{std::move(chain)};
}

std::int64_t idle_ms_max(const system_settings& settings) { return std::get<std::int64_t>(settings.find(idle_setting)->second); }

outcome with_idle_timer(outcome o, timestamp last_seen, const given& g) {
  const std::chrono::milliseconds left(last_seen.ms + idle_ms_max(*g.settings) - g.now.ms);
  return std::move(o).then_after(expiry_timer, left, check_idle_device{});
}

}  // namespace

bool has_session(const device& s, timestamp now, const system_settings& settings) {
  return s.status == device_status::active && s.last_seen_at && now.ms - s.last_seen_at->ms < idle_ms_max(settings);
}

bool is_last_seen_stale(const device& s, timestamp now, const system_settings& settings) {
  return has_session(s, now, settings) && now.ms - s.last_seen_at->ms >= idle_ms_max(settings) / 100;
}

std::optional<std::string> digest_of_key(std::string_view key) {
  if (key.size() < 32 || key.size() > 64 || key.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) return std::nullopt;
  return hmac_sha256_hex("device", key);
}

std::vector<std::string> roles_in(const system_settings& settings) {
  const auto& text = std::get<std::string>(settings.at(roles_setting));
  std::vector<std::string> roles;
  for (auto at = text.find_first_not_of(", "); at != std::string::npos;) {
    const auto end = text.find_first_of(", ", at);
    roles.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(", ", end);
  }
  return roles;
}

result<outcome> decide(const device&, const invite_device& c, const given& g) {
  if (g.exists) return rejection::already("device", "invited");
  // The command has no timeline if sign-in with devices is disabled. Without this check, anybody could create a sign-in link while the node
  // requires no sign-in, and use the link after sign-in has been enabled.
  if (c.timeline.empty()) return rejection::conflict("Sign-in with devices is disabled. Start the node with security.devices=true.");
  if (!c.is_owner_link && std::ranges::count(roles_in(*g.settings), c.role) == 0)
    return rejection::invalid("role", "Field 'role' must be one of " + g.setting<std::string>(roles_setting) + " (devices.roles).");
  if (const auto example = link_key::fields().front().example; c.link_digest == digest_of_key(example.substr(1, example.size() - 2)))
    return rejection::invalid("key", "Field 'key' is the published example; send random digits.");
  const auto acting = acting_device(g);
  const auto checked = g.replies_of<issuer_checked>();
  // The new device does not exist yet, and an aggregate cannot ask itself.
  if (acting != 0 && acting == g.id) return revoked_issuer();
  if (acting != 0 && checked.empty()) return ask_issuer(acting);
  if (checked.size() == 1 && !checked.front().issuers.empty()) return ask_each(checked.front().issuers, ask_issuer);
  const auto issued_by = issuers_of_new_link(acting, checked);
  if (!issued_by) return issued_by.why();
  const auto expiry_ms = g.setting<std::int64_t>(expiry_setting);
  return record_event<device_invited>(c, status{device_status::invited}, link_times{{g.now.ms + expiry_ms}}, last_seen_at{},
                                      key_digest{c.link_digest}, *issued_by)
      .then_after(expiry_timer, std::chrono::milliseconds(expiry_ms), expire_device_link{});
}

result<outcome> decide(const device& s, const sign_in_device& c, const given& g) {
  const bool is_open = is_invited(s, g) && g.now.ms < s.link_expires_at.ms && s.timeline == c.timeline;
  if (!is_open || !equal_in_constant_time(s.key_digest, c.link_digest)) return rejection::no_such("link");
  if (!s.issuers.empty()) {
    if (!g.reply<issuer_checked>()) return ask_issuer(s.issuers.back());
    if (!g.require_reply<issuer_checked>().exists) return rejection::no_such("link");
  }
  auto signed_in = record_event<device_signed_in>(s, status{device_status::active}, link_times{s.link_expires_at, g.now},
                                                  last_seen_at{g.now}, key_digest{c.key_digest});
  return with_idle_timer(std::move(signed_in), g.now, g);
}

result<outcome> decide(const device& s, const note_device_use&, const given& g) {
  return is_last_seen_stale(s, g.now, *g.settings) ? record_event<device_seen>(s, last_seen_at{g.now}) : nothing();
}

// The device seems to have been idle for too long. A revocation is final, so the device is checked a second time after a delay. Otherwise a
// clock that briefly jumps far ahead would revoke every device.
result<outcome> decide(const device& s, const check_idle_device&, const given& g) {
  if (s.status != device_status::active) return nothing();
  return nothing().then_after(expiry_timer, std::chrono::milliseconds(idle_ms_max(*g.settings) / 100), expire_idle_device{});
}

result<outcome> decide(const device& s, const expire_idle_device&, const given& g) {
  if (s.status != device_status::active) return nothing();
  return has_session(s, g.now, *g.settings) ? with_idle_timer(nothing(), *s.last_seen_at, g) : revoked(s);
}

result<outcome> decide(const device& s, const revoke_device&, const given& g) {
  if (!g.exists) return rejection::no_such("device");
  return revoked(s);
}

// A link ends with the device that made it. A signed-in device ends only if its issuer was revoked by somebody else, because the issuer may
// then have been in the wrong hands. The revoking device keeps its access, and so does whatever that device has issued.
result<outcome> decide(const device& s, const revoke_issued_device& c, const given& g) {
  const auto issuer = std::ranges::find(s.issuers, c.ended_issuer);
  if (!g.exists || issuer == s.issuers.end()) return nothing();
  if (is_invited(s, g) && c.ended_issuer == s.issuers.back()) return revoked(s);
  const bool has_expired = g.principal.kind() == principal_kind::timer;
  const auto revoker = acting_device(g);
  const bool is_vouched_for = std::cmp_equal(revoker, g.id) || std::find(issuer, s.issuers.end(), revoker) != s.issuers.end();
  return has_expired || is_vouched_for ? nothing() : revoked(s);
}

result<outcome> decide(const device& s, const expire_device_link&, const given& g) { return is_invited(s, g) ? revoked(s) : nothing(); }

result<outcome> decide(const device& s, const revoke_owner_link&, const given& g) {
  return is_invited(s, g) && s.is_owner_link ? revoked(s) : nothing();
}

result<outcome> decide(const device& s, const revoke_restored_device& c, const given& g) {
  return g.exists && s.timeline != c.timeline ? revoked(s) : nothing();
}

result<outcome> decide(const device& s, const check_issuer&, const given& g) {
  return nothing().answering<issuer_checked>(device_exists{g.exists}, g.exists ? issuers{s.issuers} : issuers{});
}

void declare(system_builder& system, const std::vector<std::string>& roles) {
  system.needs_module("devices");
  std::string listed;
  for (const auto& role : roles) listed += (listed.empty() ? "" : ", ") + role;
  system.setting({roles_setting, listed, "Comma-separated roles that a manager can assign to a device.", 1, 1000});
  system.setting({expiry_setting, std::int64_t{3'600'000}, "How long the one-time link of a device can be used.", 1000, 604'800'000});
  system.setting({idle_setting, std::int64_t{7'776'000'000},
                  "A device that is not used for this long is signed out. The default is 90 days.", 1000, 34'560'000'000});

  system.context<device>("device", "device", "devices")
      .handles<invite_device, sign_in_device, revoke_device, expire_device_link, revoke_owner_link, revoke_restored_device>()
      .handles<note_device_use, check_idle_device, expire_idle_device, revoke_issued_device, check_issuer>()
      .asks<check_issuer>()
      .records<device_invited, device_signed_in, device_seen, device_revoked>()
      // Every microservice gets a copy of the devices, so it can check a session while the devices' own microservice is down.
      .is_reference_data()
      .without_lookups()  // so that a revocation needs no other shard
      .on_create<invite_device>()
      .on_remove<revoke_device>()
      .finder_among(status_finder, &device::status, {"Invited", "Active"})
      .used_when([](const system_settings& settings) { return settings.contains("security.devices"); });

  // Every device learns of the end of a signed-in device, and decides whether its own access ends too. The command keeps the principal of
  // the revocation.
  const auto issuer_has_ended = [](const device_revoked&, const event_meta& m) {
    return compose<revoke_issued_device>(ended_issuer{static_cast<std::int64_t>(m.id)});
  };
  system.whenever<device_revoked>()
      .when([](const auto& e) { return e.signed_in_at.has_value(); })
      .tell_all<revoke_issued_device>(issuer_has_ended, status_finder, "Invited")
      .tell_all<revoke_issued_device>(issuer_has_ended, status_finder, "Active");

  // At startup, a node may print a sign-in link for the owner (the first manager), so several such links can exist. When the owner signs in
  // with one link, the unused links are revoked. Devices from before a restore are revoked at the same time: they can no longer sign in,
  // and revoking removes them from the list of devices.
  system.whenever<device_signed_in>()
      .when([](const auto& e) { return e.is_owner_link; })
      .tell_all<revoke_owner_link>(status_finder, "Invited")
      .tell_all<revoke_restored_device>(status_finder, "Active");
}

}  // namespace crema::devices
