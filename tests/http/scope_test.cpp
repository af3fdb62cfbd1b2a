// The scope of a principal in a collection.
#include "http/access/scope.hpp"

#include <catch2/catch.hpp>

#include "tests/http/fake_facade.hpp"

namespace crema::http::scope_test {

namespace {

resource_declaration cups() {
  resource_declaration r;
  r.collection = "cups";
  r.row = &type_of<fake::cup>();
  r.grants = {{"customer", 0, {"read", "create"}}, {"barista", std::nullopt, {"read"}}};
  return r;
}

identity::principal somebody(std::vector<std::string> roles, nlohmann::json claims = nlohmann::json::object()) {
  return {"", std::move(roles), std::move(claims), 0};
}

bool reads(const identity::principal& requester, const std::string& phone_number) {
  const fake::cup cup{phone_number, 1, fake::cup_status::ordered};
  const auto r = cups();
  return in_scope(scope_of(requester, r, "read"), requester, *r.row, *r.row, &cup);
}

}  // namespace

TEST_CASE("scope: a role does what it is granted, and a manager everything") {
  CHECK(scope_of(somebody({"barista"}), cups(), "read").all);
  CHECK(scope_of(somebody({"barista"}), cups(), "create").nothing());
  CHECK(scope_of(somebody({"manager"}), cups(), "create").all);
  CHECK(scope_of(somebody({"operator", "undeclared"}), cups(), "read").nothing());
  CHECK(scope_of(somebody({"customer", "barista"}), cups(), "read").all);
}

TEST_CASE("scope: what is somebody's own is told by the claim that is called like the field") {
  CHECK(reads(somebody({"customer"}, {{"phoneNumber", "010"}}), "010"));
  CHECK_FALSE(reads(somebody({"customer"}, {{"phoneNumber", "010"}}), "011"));
  CHECK_FALSE(reads(somebody({"customer"}, {{"phone", "010"}}), "010"));
  CHECK_FALSE(reads(somebody({"customer"}), ""));
  CHECK_FALSE(reads(somebody({"customer"}, {{"phoneNumber", ""}}), ""));
  CHECK_FALSE(reads(somebody({"customer"}, {{"phoneNumber", nullptr}}), ""));
  CHECK_FALSE(reads(somebody({}, {{"phoneNumber", "010"}}), "010"));
}

TEST_CASE("scope: a command's owner comes from the field of the same name, and without that field it has no owner") {
  const auto r = cups();
  const auto requester = somebody({"customer"}, {{"phoneNumber", "010"}});
  const auto within = scope_of(requester, r, "create");
  const fake::place_cup mine{"010", 1}, other{"011", 1};
  CHECK(in_scope(within, requester, *r.row, type_of<fake::place_cup>(), &mine));
  CHECK_FALSE(in_scope(within, requester, *r.row, type_of<fake::place_cup>(), &other));
  const fake::cancel_cup nobodys{};
  CHECK_FALSE(in_scope(within, requester, *r.row, type_of<fake::cancel_cup>(), &nobodys));
}

}  // namespace crema::http::scope_test
