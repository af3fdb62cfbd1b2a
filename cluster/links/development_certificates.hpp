// Certificates for development, where there is no authority yet: an authority, and one for each door or node.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace crema::cluster {

/// Writes NAME.pem and NAME-key.pem for each name, in place of what was there: a host's, an address, or a node's of a cluster. They are
/// signed by authority.pem and authority-key.pem in the same directory, which are made where they are missing. Valid for ten years. Throws
/// std::runtime_error, storage::storage_error.
void make_development_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names);

}  // namespace crema::cluster
