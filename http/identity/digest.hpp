// SHA-256 and random secrets, by OpenSSL.
#pragma once

#include <string>
#include <string_view>

namespace crema::identity {

/// Returns the SHA-256 digest of `text`, as lower-case hexadecimal digits.
std::string digest_of(std::string_view text);
std::string digest_bytes_of(std::string_view text);
/// Returns 32 random bytes, as 64 hexadecimal digits. On failure, throws std::runtime_error with a message that ends with `purpose`.
std::string random_secret(const std::string& purpose);

}  // namespace crema::identity
