// Untrusted tokens, and key sets from an issuer. The first byte chooses the kind of input.
#include <cstdint>
#include <string>

#include "http/identity/development_tokens.hpp"
#include "http/identity/tokens.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/fuzz/require.hpp"

using namespace crema;

namespace {

constexpr std::int64_t now_s = 1'800'000'000;

struct issuer {
  const tests::temporary_directory directory;
  const identity::token_verifier jwt_verifier{[this] {
    (void)identity::make_development_token(directory.path, {});  // creates the keys
    identity::token_settings s;
    s.keys_file = directory.path / "tokens.json";
    return s;
  }()};
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const issuer ours;
  if (size == 0) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] % 2 == 0) {
    (void)identity::has_keys(text);
    return 0;
  }
  const auto v = ours.jwt_verifier.verify_credential(text, now_s);
  fuzz::require(!v.requester, "nobody gets in without a signature of the issuer");
  fuzz::require(!v.rejected.empty(), "a rejection says why");
  return 0;
}
