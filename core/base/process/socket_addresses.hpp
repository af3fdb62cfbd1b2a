#pragma once

#include <netdb.h>
#include <sys/socket.h>

#include <memory>
#include <string>

#include "core/base/process/c_deleter.hpp"

namespace crema::process {

/// Owns the result of getaddrinfo(): a list that is linked by `ai_next`.
using socket_addresses = std::unique_ptr<addrinfo, c_deleter<::freeaddrinfo>>;

/// The TCP addresses of "HOST:PORT" or "[IPV6]:PORT". Null if the host is unknown. It may block while it looks up a name.
inline socket_addresses resolve(const std::string& address) {
  const auto colon = address.rfind(':');
  auto host = address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  addrinfo wanted{}, *found = nullptr;
  wanted.ai_socktype = SOCK_STREAM;
  return socket_addresses(::getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &wanted, &found) == 0 ? found : nullptr);
}

}  // namespace crema::process
