// With security.devices, the first manager signs in by a one-time link that the node prints at startup.
#pragma once

#include <string>
#include <thread>

#include "core/ports/system_facade.hpp"

namespace crema::devices {

/// Starts a thread that waits until all shards are available, and then prints a sign-in link that begins with `base_url`. The link is
/// printed only if `always` is set or no manager has a device. It is a credential, so it goes to standard output and never to a log file.
/// `facade` and `settings` must outlive the thread.
std::jthread start_printing_owner_link(system_facade& facade, const system_settings& settings, std::string base_url, bool always);

}  // namespace crema::devices
