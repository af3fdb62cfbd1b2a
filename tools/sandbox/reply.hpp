// A response, and how much of it reaches the client.
#pragma once

#include <cstdint>
#include <functional>

#include <crema/external/http_message.hpp>

namespace crema::sim {

struct reply {
  using callback = std::function<void(reply)>;
  enum class loss : std::uint8_t { none, half, all };

  http_response response;
  loss lost = loss::none;
};

}  // namespace crema::sim
