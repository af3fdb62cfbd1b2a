// Devices: browsers that sign in by a one-time link, without an OpenID provider. docs/how-to/sign-in.md is the reference.
#pragma once

#include <string>
#include <vector>

#include <crema/system_builder.hpp>

namespace crema::devices {

/// Declares the context "device", its collection /devices and its settings. Nothing changes until an operator sets security.devices.
/// `roles` are the roles that a manager can give to a device. They become the default of the setting devices.roles.
void declare(system_builder& system, const std::vector<std::string>& roles);

}  // namespace crema::devices
