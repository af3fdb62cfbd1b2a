// Shows a receiver that a POST is from this node, and new: https://www.standardwebhooks.com
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace crema::outbound {

/// RFC 4648, with padding, in one line.
std::string to_base64(std::string_view bytes);

/// Signs with each of its keys, so that a receiver can change from one to the other. Any thread.
class webhook_signer {
 public:
  /// `keys`: "whsec_" and Base64, several with commas between; empty: nothing is signed. Throws std::invalid_argument.
  explicit webhook_signer(std::string_view keys);

  /// Header lines for a POST of `body`: webhook-id, webhook-timestamp and webhook-signature.
  std::vector<std::string> lines(std::string_view id, std::chrono::seconds since_1970, std::string_view body) const;

 private:
  std::vector<std::string> keys_;
};

}  // namespace crema::outbound
