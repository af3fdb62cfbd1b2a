// SHA-256, base64 and random secrets, by OpenSSL.
#pragma once

#include <string>
#include <string_view>

namespace crema::identity {

/// As lower-case hexadecimal digits.
std::string digest_of(std::string_view text);
std::string digest_bytes_of(std::string_view text);
std::string to_base64(std::string_view bytes);
/// 32 random bytes, as 64 hexadecimal digits. Throws std::runtime_error, whose text ends with `purpose`.
std::string random_secret(const std::string& purpose);

}  // namespace crema::identity
