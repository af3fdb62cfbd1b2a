// Guests at the router: what their keys allow, and what the commands get.
#include <catch2/catch.hpp>

#include <crema/guests.hpp>
#include <crema/sender.hpp>
#include "http/handlers/router.hpp"
#include "http/identity/digest.hpp"
#include "modules/guests/guest_access.hpp"
#include "tests/http/fake_facade.hpp"

namespace crema::http::guests_test {

struct visit : state<"visit", guest_digest> {};
struct visit_page : state<"visit_page", guest_digest> {};
struct begin_visit : command<"begin_visit", guest_digest, guest_network, sender> {};
struct announce_visit : command<"announce_visit"> {};
inline result<outcome> decide(const visit&, const begin_visit&, const given&) { return nothing(); }
inline result<outcome> decide(const visit&, const announce_visit&, const given&) { return nothing(); }

namespace {

const std::string her_key(32, 'a'), other_key(32, 'b');

template <class Create>
system_declaration visits() {
  system_builder b("visits");
  b.context<visit>("visit", "visit", "visits")
      .template handles<Create>()
      .template on_create<Create>()
      .permits_own(anonymous_role, &visit::guest_digest, {"create", "read"});
  b.view<visit_page>("visit", "page", "pages").permits_own(anonymous_role, &visit_page::guest_digest, {"read"});
  return std::move(b).build();
}

struct setup {
  fake::facade facade;
  server_settings settings;
  authenticator auth{settings};
  std::optional<site> served;
  request r;

  setup() {
    facade.declared = visits<begin_visit>();
    facade.rows[1] = {1, 1, value::of(compose<visit>(guest_digest{identity::digest_of(her_key)}))};
    facade.rows[2] = {2, 1, value::of(visit{})};
    r.host = "localhost";
    r.remote_address = "127.0.0.1";
    r.content_type = "application/json";
  }
  action send(const std::string& key, const std::string& target, const std::string& body = {}) {
    if (!served) {
      const auto access = std::make_shared<guests::guest_access>();
      settings.anonymous = access;
      settings.extensions = {access};
      served.emplace(settings, mounted{"", &facade}, auth);
    }
    r.verb = body.empty() ? method::get : method::post;
    r.all_headers = {{"crema-guest-key", key}};
    r.target = target;
    r.body = body;
    return route(*served, r);
  }
  unsigned status(const std::string& key, const std::string& target, const std::string& body = {}) {
    const auto todo = send(key, target, body);
    return std::holds_alternative<response>(todo.what) ? std::get<response>(todo.what).status : 200;
  }
  command_request create(const std::string& key) { return std::get<ask_plan>(send(key, "/visits", "{}").what).command; }
};

}  // namespace

TEST_CASE("guests: a key shows only its own rows") {
  setup s;
  for (const auto* const path : {"/visits/1", "/visits/1/events", "/pages/1", "/pages/1/events"}) {
    CAPTURE(path);
    CHECK(s.status(her_key, path) == 200);
    CHECK(s.status(other_key, path) == 404);
    CHECK(s.status(identity::digest_of(her_key), path) == 404);
  }
  CHECK(s.status(her_key, "/visits/2") == 404);
  for (const auto* const path : {"/visits", "/events", "/visits/1/trace", "/actuator/invariants"}) CHECK(s.status(her_key, path) == 403);
}

TEST_CASE("guests: a malformed key is rejected only where a grant names guests") {
  setup s, without;
  for (const auto& key : {std::string(), std::string(31, 'a'), std::string(32, 'g'), std::string(129, 'a')})
    CHECK(s.status(key, "/visits/1") == 400);
  s.r.all_headers.assign(2, {"Crema-Guest-Key", her_key});
  CHECK(std::get<response>(route(*s.served, s.r).what).status == 400);
  without.facade.declared.contexts[0].resource->grants.clear();
  without.facade.declared.views[0].resource.grants.clear();
  CHECK(without.status("x", "/visits/2") == 200);
}

TEST_CASE("guests: the hidden parts come from the request and never from its body") {
  setup s;
  s.r.network = {{http::client_id::anonymous, 16, 16, 5, 7}};
  const auto made = *s.create(her_key).command.as<begin_visit>();
  CHECK(made.guest_digest == identity::digest_of(her_key));
  CHECK(made.guest_network == 7);
  CHECK(made.acts_as(anonymous_role));
  CHECK(s.status(her_key, "/visits", R"({"guestNetwork":1})") / 100 == 4);
  CHECK_THROWS_WITH(visits<announce_visit>(), Catch::Contains("add the field 'guestDigest' to 'announce_visit'"));
}

TEST_CASE("guests: a grant allows its own operation, and no other that sends the same command") {
  setup s;
  context_builder<visit>(s.facade.declared, 0)
      .on_action<begin_visit>("renew")
      .on_action<begin_visit>("extend")
      .permits(anonymous_role, {"renew"});
  CHECK(s.status(her_key, "/visits/1/renew", "{}") == 200);
  CHECK(s.status(her_key, "/visits/1/extend", "{}") == 403);
}

TEST_CASE("guests: a command carries the guest's claim to its aggregate, unless a grant covers every row") {
  setup own, every;
  CHECK(own.create(her_key).owners == owner_claims{{stored_id_of(guest_digest::field_name), identity::digest_of(her_key)}});
  every.facade.declared.contexts[0].resource->grants.push_back({anonymous_role, std::nullopt, {"create"}});
  CHECK(every.create(her_key).owners.empty());
}

TEST_CASE("guests: an idempotency key belongs to one guest on any network") {
  setup s;
  s.r.has_idempotency_key = true;
  s.r.idempotency_key = "once";
  const auto first = s.create(her_key).idempotency.value();
  ++s.r.network.groups.back();
  const auto again = s.create(her_key).idempotency.value();
  CHECK((first.key == again.key && first.fingerprint == again.fingerprint));
  CHECK(s.create(other_key).idempotency.value().key != first.key);
}

}  // namespace crema::http::guests_test
