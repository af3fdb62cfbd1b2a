// Generates development certificates: a certificate authority, and one certificate per server or node.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace crema::cluster {

/// Writes or overwrites NAME.pem and NAME-key.pem for each host name, address or cluster node name. Signs them with authority.pem and
/// authority-key.pem in the same directory, which are created if missing. Valid for ten years. Throws std::runtime_error,
/// storage::storage_error.
void make_development_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names);

}  // namespace crema::cluster
