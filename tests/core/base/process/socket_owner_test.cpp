// The user at the other end of a loopback connection. tests/contract/test_own_user.py connects as another user.
#include "core/base/process/socket_owner.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace crema::process::socket_owner_test {

TEST_CASE("socket owner: a peer belongs to its user while it is open, and to nobody once it is closed") {
  const auto find_owner = GENERATE(&owner_of_peer, &owner_of_peer_in_proc);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0), client = ::socket(AF_INET, SOCK_STREAM, 0);
  REQUIRE((::bind(listener, name, size) == 0 && ::listen(listener, 1) == 0 && ::getsockname(listener, name, &size) == 0));
  REQUIRE(::connect(client, name, size) == 0);
  const int accepted = ::accept(listener, nullptr, nullptr);

  CHECK(find_owner(accepted) == ::geteuid());
  CHECK(find_owner(client) == ::geteuid());
  CHECK_FALSE(find_owner(listener));
  ::shutdown(client, SHUT_WR);
  CHECK(find_owner(accepted) == ::geteuid());
  ::close(client);
  CHECK_FALSE(find_owner(accepted));
  CHECK_FALSE(peer_is_own_user_or_root(accepted));

  ::close(accepted);
  ::close(listener);
}

}  // namespace crema::process::socket_owner_test
