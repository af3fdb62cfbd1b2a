// Sign-in attempts at the issuer, and revoked tokens.
#include <catch2/catch.hpp>

#include <crema/external/signature.hpp>
#include "http/identity/digest.hpp"
#include "http/identity/tokens.hpp"

namespace crema::identity::sign_in_test {

namespace {
constexpr std::int64_t now_s = 1'800'000'000;
}

TEST_CASE("sign-in: the value stored in the browser restores the same attempt, and no other") {
  const auto begun = sign_in_attempt::begin("/ui/orders?a=1.5", now_s), other = sign_in_attempt::begin("/ui/orders?a=1.5", now_s);
  const auto read = sign_in_attempt::read(begun.text(), now_s + 599);
  REQUIRE(read);
  CHECK(read->then() == "/ui/orders?a=1.5");
  CHECK(read->state() == begun.state());
  CHECK(read->nonce() == begun.nonce());
  CHECK(read->verifier() == begun.verifier());
  CHECK(begun.state() != other.state());
  CHECK(begun.state() != begun.nonce());
  CHECK(begun.state() != begun.verifier());
}

TEST_CASE("sign-in: an expired, future or modified attempt is invalid or does not match") {
  const auto begun = sign_in_attempt::begin("/ui/", now_s);
  const auto& text = begun.text();
  CHECK_FALSE(sign_in_attempt::read(text, now_s + 600));
  CHECK_FALSE(sign_in_attempt::read(text, now_s - 1));
  CHECK(sign_in_attempt::read(text + "orders", now_s)->state() != begun.state());
  for (const auto size : {std::size_t{0}, std::size_t{10}, std::size_t{64}, std::size_t{65}, std::size_t{70}, text.rfind('.')})
    CHECK_FALSE(sign_in_attempt::read(text.substr(0, size), now_s));
  CHECK_FALSE(sign_in_attempt::read(text.substr(1), now_s));
}

// RFC 7636, appendix B.
TEST_CASE("sign-in: SHA-256 in base64 matches the test vector") {
  CHECK(crema::base64(digest_bytes_of("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk")) == "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw+cM=");
  const auto challenge = sign_in_attempt::begin("/ui/", now_s).challenge();
  CHECK(challenge.size() == 43);
  CHECK(challenge.find_first_of("+/=") == std::string::npos);
}

TEST_CASE("revoked tokens: a list with a limit evicts the entry that expires first") {
  revocation_list list(100);
  for (std::size_t i = 0; i < 100; ++i) REQUIRE(list.add(std::to_string(i), now_s + 10 + static_cast<std::int64_t>(i), now_s));
  CHECK_FALSE(list.add("5", now_s + 15, now_s));
  CHECK(list.add("one more", now_s + 99'999, now_s));
  CHECK_FALSE(list.has("0"));
  CHECK(list.has("1"));
  CHECK(list.has("one more"));
  CHECK(list.add("later", now_s + 99'999, now_s + 20));  // some entries have expired by now
  CHECK_FALSE(list.has("9"));
  CHECK(list.has("11"));
}

}  // namespace crema::identity::sign_in_test
