// Compares the settings that affect responses between two nodes (run-a-cluster.md, "Settings that must agree"). The functions are pure.
//
// A node sends only the settings that differ from their defaults, and stops only because of settings that it knows itself. So program
// versions with different sets of settings or grants can run in one cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/byte_layout.hpp"
#include "cluster/settings.hpp"

namespace crema::cluster {

void layout(auto& io, is<shared_setting> auto& s) { io(s.name, s.detail, s.value, s.default_value, s.access); }

/// The settings that a node sends in a handshake. FROZEN: docs/internals/formats/peer-protocol.md.
struct announced_settings {
  std::uint64_t up_ms = 0;  ///< the time since the node started
  std::vector<shared_setting> changed;
};
void layout(auto& io, is<announced_settings> auto& a) { io(a.up_ms, a.changed); }

std::vector<shared_setting> without_defaults(std::vector<shared_setting> all);

/// Returns one sentence for each setting that differs. `here` and `there` name the two sides in these sentences, for example "on n1".
std::vector<std::string> differences(const std::vector<shared_setting>& own, std::string_view here,
                                     const std::vector<shared_setting>& changed_there, std::string_view there);

/// Checks whether this node's settings allow more access than the settings in `changed_there`, in a way that cluster.allowOpen does not
/// permit. If so, returns the message with which the node must stop. Otherwise returns nullopt.
std::optional<std::string> check_openness(const transport_settings& own, const std::vector<shared_setting>& changed_there,
                                          std::string_view there);

}  // namespace crema::cluster
