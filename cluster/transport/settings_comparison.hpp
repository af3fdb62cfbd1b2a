// Compares the settings that decide an answer between two nodes (docs/cluster.md, "Settings that must agree"). Pure.
//
// A node sends only what differs from the defaults, and judges only what it knows. So versions with other settings or grants can be mixed.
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

/// What a node says of its settings in a handshake. FROZEN: docs/formats/peer-protocol.md.
struct announced_settings {
  std::uint64_t up_ms = 0;  ///< since the node's start
  std::vector<shared_setting> changed;
};
void layout(auto& io, is<announced_settings> auto& a) { io(a.up_ms, a.changed); }

std::vector<shared_setting> without_defaults(std::vector<shared_setting> all);

/// A sentence for each difference. `here` and `there` name the two sides: "on n1".
std::vector<std::string> differences(const std::vector<shared_setting>& own, std::string_view here,
                                     const std::vector<shared_setting>& changed_there, std::string_view there);

/// Why a node with these settings must stop, if it is more open than the other side, and cluster.allowOpen does not allow that.
std::optional<std::string> objection_to_opening(const transport_settings& own, const std::vector<shared_setting>& changed_there,
                                                std::string_view there);

}  // namespace crema::cluster
