// Tells which user of this machine is at the other end of a TCP connection, as SO_PEERCRED does for a Unix socket. A listener without
// authentication uses it, because every user of the machine can connect to a loopback address. Thread-safe.
#pragma once

#include <sys/types.h>

#include <optional>

namespace crema::process {

/// The user that owns the peer's end of the connected `socket`. Nullopt if that end is not in this network namespace, or if no process has
/// it open anymore. It takes a few microseconds.
std::optional<uid_t> owner_of_peer(int socket);

/// The same for a loopback connection, read from /proc. It takes milliseconds, so owner_of_peer() uses it only if the kernel lacks
/// sock_diag(7), as gVisor does.
std::optional<uid_t> owner_of_peer_in_proc(int socket);

/// Whether the peer is a program of root or of the user that runs this process. These users can also read the process's files.
bool peer_is_own_user_or_root(int socket);

}  // namespace crema::process
