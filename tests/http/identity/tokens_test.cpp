// Token validation.
#include "http/identity/tokens.hpp"

#include <catch2/catch.hpp>
#include <fstream>

#include "http/identity/development_tokens.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::identity::tokens_test {

using Catch::Contains;

namespace {

constexpr std::int64_t now_s = 1'800'000'000;

struct issuer {
  std::string issue(std::vector<std::pair<std::string, std::string>> more = {}, std::int64_t until_s = now_s + 100) const {
    return make_development_token(directory.path, {{"barista"}, std::move(more), now_s, until_s});
  }
  token_settings settings() const {
    token_settings s;
    s.keys_file = directory.path / "tokens.json";
    return s;
  }
  const tests::temporary_directory directory;
};

}  // namespace

TEST_CASE("tokens: a valid token identifies its sender, also on repeated use") {
  const issuer ours;
  const auto token = ours.issue({{"sub", "kim"}, {"phoneNumber", "010"}});
  const token_verifier jwt_verifier(ours.settings());
  for (int i = 0; i < 2; ++i) {
    const auto v = jwt_verifier.verify_credential(token, now_s);
    REQUIRE(v.requester);
    CHECK(v.requester->subject == "kim");
    CHECK(v.requester->has("barista"));
    CHECK_FALSE(v.requester->has("manager"));
    CHECK(v.requester->claims.at("phoneNumber") == "010");
  }
}

TEST_CASE("tokens: given clocks that differ, then a token counts until its end and the leeway have passed") {
  const issuer ours;
  const auto token = ours.issue({}, now_s + 100);
  const token_verifier jwt_verifier(ours.settings());
  CHECK(jwt_verifier.verify_credential(token, now_s + 159).requester);
  CHECK(jwt_verifier.verify_credential(token, now_s + 160).rejected == "The token has expired.");  // though it was seen before
}

TEST_CASE("tokens: reloading other keys invalidates the old tokens, and an invalid file changes nothing") {
  const issuer ours, next;
  const auto old = ours.issue(), fresh = next.issue();
  token_verifier jwt_verifier(ours.settings());
  REQUIRE(jwt_verifier.verify_credential(old, now_s).requester);
  CHECK_THAT(jwt_verifier.verify_credential(fresh, now_s).rejected, Contains("not signed by a known key"));

  std::ofstream(ours.settings().keys_file) << "{";
  CHECK_THROWS_WITH(jwt_verifier.reload(), Contains("security.keysFile: ") && Contains("is not JSON: parse error at line 1"));
  CHECK(jwt_verifier.verify_credential(old, now_s).requester);

  std::filesystem::copy_file(next.settings().keys_file, ours.settings().keys_file, std::filesystem::copy_options::overwrite_existing);
  jwt_verifier.reload();
  CHECK(jwt_verifier.verify_credential(fresh, now_s).requester);
  CHECK_FALSE(jwt_verifier.verify_credential(old, now_s).requester);
}

TEST_CASE("tokens: given a secret among the keys, then nothing is checked with it") {
  const issuer ours;
  (void)ours.issue();
  std::ofstream(ours.settings().keys_file) << R"({"keys": [{"kty": "oct", "k": "c2VjcmV0"}]})";
  CHECK_THROWS_WITH(token_verifier(ours.settings()), Contains("no public key for signatures"));
}

TEST_CASE("tokens: given another issuer or audience, or roles elsewhere, then the settings decide") {
  const issuer ours;
  const auto token = ours.issue({{"iss", "https://login.example"}, {"aud", "shop"}, {"role", "manager"}});
  auto s = ours.settings();
  CHECK(token_verifier(s).verify_credential(token, now_s).rejected == "The token is from another issuer.");
  s.issuer = "https://login.example";
  CHECK(token_verifier(s).verify_credential(token, now_s).rejected == "The token is for another audience.");
  s.audience = "shop";
  s.roles_claim = "role";
  const auto v = token_verifier(s).verify_credential(token, now_s);
  REQUIRE(v.requester);
  CHECK(v.requester->roles == std::vector<std::string>{"manager"});
  s.roles_claim = "realm_access.roles";
  CHECK(token_verifier(s).verify_credential(token, now_s).requester->roles.empty());
  s.roles_claim = "https://login.example/roles";
  const auto of_auth0 = ours.issue({{"iss", "https://login.example"}, {"aud", "shop"}, {s.roles_claim, "manager"}});
  CHECK(token_verifier(s).verify_credential(of_auth0, now_s).requester->roles == std::vector<std::string>{"manager"});
}

TEST_CASE("tokens: invalid base64url in a token or key is rejected without a crash") {
  const issuer ours;
  const auto token = ours.issue();
  const token_verifier jwt_verifier(ours.settings());
  const auto first = token.find('.'), last = token.rfind('.');
  for (const auto at : {std::size_t{1}, first + 1, last + 1})
    for (const char other : {'=', '+', '/', ' ', '\0', '\x80'}) {
      auto wrong = token;
      wrong[at] = other;
      CHECK_FALSE(jwt_verifier.verify_credential(wrong, now_s).rejected.empty());
    }
  for (const auto* const x : {"A=AA", "=", "A", "A==A"}) {
    const auto key = [&](const std::string& members) { return R"({"keys":[{)" + members + "}]}"; };
    CHECK_FALSE(has_keys(key(R"("kty":"OKP","crv":"Ed25519","x":")" + std::string(x) + '"')));
    CHECK_FALSE(has_keys(key(R"("kty":"EC","crv":"P-256","x":")" + std::string(x) + R"(","y":"AAAA")")));
    CHECK_FALSE(has_keys(key(R"("kty":"RSA","e":"AQAB","n":")" + std::string(x) + '"')));
  }
}

TEST_CASE("tokens: signing out revokes the token in all its encodings, and no other token") {
  const issuer ours;
  const auto token = ours.issue({{"sub", "kim"}}), other = ours.issue({{"sub", "kim"}});
  token_verifier jwt_verifier(ours.settings());
  // The last character of a signature has unused bits, so it has several encodings.
  auto spelling = token;
  const std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  spelling.back() = letters[letters.find(token.back()) ^ 1U];
  REQUIRE(jwt_verifier.verify_credential(token, now_s).requester);
  REQUIRE(jwt_verifier.verify_credential(spelling, now_s).requester);
  jwt_verifier.revoke(token, now_s);
  for (const auto& again : {token, spelling})
    CHECK(jwt_verifier.verify_credential(again, now_s).rejected == "The token was revoked when its user signed out.");
  CHECK(jwt_verifier.verify_credential(other, now_s).requester);
  jwt_verifier.reload();
  CHECK_FALSE(jwt_verifier.verify_credential(token, now_s).requester);
}

TEST_CASE("tokens: an ID token is valid only for the requesting client, with its nonce, until it expires") {
  const issuer ours;
  const auto token = ours.issue({{"aud", "the node"}, {"nonce", "n"}});
  const token_verifier jwt_verifier(ours.settings());
  CHECK(jwt_verifier.verify_id_token(token, "the node", "n", now_s).requester);
  CHECK(jwt_verifier.verify_id_token(token, "the node", "m", now_s).rejected == "The token belongs to another sign-in.");
  CHECK(jwt_verifier.verify_id_token(token, "another", "n", now_s).rejected == "The token is for another audience.");
  CHECK(jwt_verifier.verify_id_token(token, "the node", "n", now_s + 1000).rejected == "The token has expired.");
  CHECK_FALSE(jwt_verifier.verify_credential(token, now_s).requester);
}

}  // namespace crema::identity::tokens_test
