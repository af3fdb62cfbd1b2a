#include "app/commands/offline_environment.hpp"

#include <sys/socket.h>

#include "actors/execution/clock.hpp"
#include "app/backup/continuous_backup.hpp"
#include "core/base/process/process.hpp"
#include "core/base/process/socket_addresses.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::commands {

namespace {

bool can_connect_to(const std::string& address) {
  const auto found = process::resolve(address);
  for (const auto* at = found.get(); at != nullptr; at = at->ai_next) {
    const storage::file_descriptor link(socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC, at->ai_protocol));
    const timeval connect_limit{2, 0};
    setsockopt(link.get(), SOL_SOCKET, SO_SNDTIMEO, &connect_limit, sizeof connect_limit);
    if (connect(link.get(), at->ai_addr, at->ai_addrlen) == 0) return true;
  }
  return false;
}

}  // namespace

const offline_environment& real_environment() {
  static const offline_environment real{[] { return actors::system_clock().wall(); }, process::random_number, can_connect_to,
                                        process::available_cores(), offsite::parallel_requests};
  return real;
}

}  // namespace crema::commands
