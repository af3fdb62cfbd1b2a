// Sign-outs between nodes, with a network that answers at once.
#include "http/handlers/revoked_tokens.hpp"

#include <catch2/catch.hpp>

#include "http/access/authenticator.hpp"
#include "http/identity/development_tokens.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::http::revoked_tokens_test {

namespace {

constexpr std::int64_t now_s = 1'800'000'000;

struct one_peer final : other_nodes {
  explicit one_peer(identity::token_verifier& at_peer) : tokens(at_peer) {}
  bool leader_is_local() const override { return false; }
  bool is_unavailable() const override { return true; }
  void mark_unavailable() override {}
  void ask_leader(const node_request&, node_responses) override { FAIL("no leader is needed"); }
  void ask_all(const node_request& asked, std::function<void(std::vector<node_response>)> done) override {
    if (is_silent) return done({});
    last = answer_revoked_tokens(asked, &tokens, now_s).value();
    done({last});
  }
  void set_request_handler(handler) override {}

  identity::token_verifier& tokens;
  node_response last;
  bool is_silent = false;
};

}  // namespace

TEST_CASE("revoked tokens: a sign-out reaches another node at once, and a node that has missed it by anti-entropy") {
  const tests::temporary_directory keys;
  const auto issue = [&](std::string name) {
    return identity::make_development_token(keys.path, {{"barista"}, {{"sub", std::move(name)}}, now_s, now_s + 100});
  };
  const auto token = issue("kim"), other = issue("lee");
  identity::token_settings settings;
  settings.keys_file = keys.path / "tokens.json";
  identity::token_verifier first(settings), second(settings);
  const auto late = std::make_shared<identity::token_verifier>(settings);
  for (const auto* const node : {&second, late.get()}) REQUIRE(node->verify_credential(token, now_s).requester);  // now it is cached

  one_peer to_second(second);
  bool is_sent = false;
  send_revoked_tokens(to_second, first.revoke(token, now_s), [&] { is_sent = true; });
  CHECK(is_sent);
  CHECK_FALSE(second.verify_credential(token, now_s).requester);

  fetch_revoked_tokens(to_second, 1, late, now_s);
  CHECK_FALSE(late->verify_credential(token, now_s).requester);
  CHECK(late->verify_credential(other, now_s).requester);
  fetch_revoked_tokens(to_second, 1, late, now_s);
  CHECK(to_second.last.status == 204);
}

TEST_CASE("revoked tokens: a node that has started admits no token until a node of the cluster has answered") {
  const tests::temporary_directory keys;
  const auto issue = [&](std::string name) {
    return identity::make_development_token(keys.path, {{"barista"}, {{"sub", std::move(name)}}, now_s, now_s + 100});
  };
  const auto token = issue("kim"), other = issue("lee");
  server_settings settings;
  settings.tokens.keys_file = keys.path / "tokens.json";
  identity::token_verifier at_peer(settings.tokens);
  at_peer.revoke(token, now_s);
  one_peer peer(at_peer);
  const authenticator started(settings);
  started.tokens()->set_behind(true);
  const auto status_of = [&](const std::string& shown) {
    const auto admitted = started.admit(shown, {now_s * 1000});
    return std::holds_alternative<problem>(admitted) ? kind_of(std::get<problem>(admitted).code).status : 200U;
  };

  peer.is_silent = true;
  fetch_revoked_tokens(peer, 1, started.tokens(), now_s);
  CHECK(status_of(token) == 503);
  CHECK(status_of("no token") == 401);

  peer.is_silent = false;
  fetch_revoked_tokens(peer, std::nullopt, started.tokens(), now_s);  // both nodes are cut off
  CHECK(status_of(other) == 503);
  fetch_revoked_tokens(peer, 1, started.tokens(), now_s);
  CHECK(status_of(token) == 401);
  CHECK(status_of(other) == 200);
}

TEST_CASE("revoked tokens: a revocation that could not be stored is stored by the next attempt, and holds after a restart") {
  const tests::temporary_directory keys;
  const auto token = identity::make_development_token(keys.path, {{"barista"}, {{"sub", "kim"}}, now_s, now_s + 100});
  identity::token_settings settings;
  settings.keys_file = keys.path / "tokens.json";
  bool is_disk_full = true;
  settings.store_revocations = [&](const std::string& lines) {
    if (is_disk_full) throw std::runtime_error("the disk is full");
    settings.stored_revocations = lines;
  };
  identity::token_verifier node(settings);
  node.revoke(token, now_s);
  CHECK_FALSE(store_revoked_tokens(node, now_s));
  CHECK(node.has_unstored_revocations());
  is_disk_full = false;
  CHECK(store_revoked_tokens(node, now_s));
  CHECK_FALSE(node.has_unstored_revocations());
  CHECK_FALSE(identity::token_verifier(settings).verify_credential(token, now_s).requester);
}

TEST_CASE("revoked tokens: long lists converge and lose nothing, and what has expired does not travel") {
  identity::revocation_list one, other;
  for (int i = 0; i < 20'000; ++i) one.add(std::to_string(i), now_s + 50, now_s);
  other.add("same expiry", now_s + 50, now_s);
  other.add("later", now_s + 60, now_s);
  other.add_lines(one.lines(now_s), now_s);
  CHECK(one.digest(now_s) != other.digest(now_s));
  one.add_lines(other.lines(now_s), now_s);
  CHECK(one.digest(now_s) == other.digest(now_s));
  CHECK(std::ranges::count(one.lines(now_s), '\n') == 20'002);
  CHECK(std::ranges::count(one.lines(now_s + 50), '\n') == 1);
}

}  // namespace crema::http::revoked_tokens_test
