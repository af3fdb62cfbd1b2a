// A file on its way to another node, on a connection of its own. What has arrived is kept beside, as NAME.part, and the next attempt goes
// on behind it, once both sides found the same digest of it.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "cluster/links/connection.hpp"

namespace crema::cluster {

/// Opens the file at once, or throws storage_error. `name` and `done`: as of link_port::send_file(). Any thread.
std::shared_ptr<connection_user> make_file_sender(engine& e, const std::filesystem::path& file, std::string name,
                                                  std::function<void(const std::string& error)> done);
std::shared_ptr<connection_user> make_file_receiver(engine& e, std::string node);

}  // namespace crema::cluster
