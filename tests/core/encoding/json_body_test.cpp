#include <crema/external/json_body.hpp>

#include <catch2/catch.hpp>

#include <crema/money.hpp>

namespace crema::json_body_test {

using Catch::Contains;

struct parcel {
  std::string id, note = "none", secret;
  timestamp at;
  std::vector<money> fees;
  static field_list fields() {
    return {field<&parcel::id>("id").mandatory().length(1, 4), field<&parcel::note>("note"), field<&parcel::secret>("secret").hide(),
            field<&parcel::at>("at"), field<&parcel::fees>("fees").items(0, 2)};
  }
};

TEST_CASE("JSON body: it has the visible fields, and times in RFC 3339") {
  CHECK(write_json(parcel{"a\"b", "", "s", {1}, {{5, "EUR"}}}) ==
        R"({"id":"a\"b","note":"","at":"1970-01-01T00:00:00.001Z","fees":[{"amount":5,"currency":"EUR"}]})");
}

TEST_CASE("JSON body: undeclared members are skipped at any depth, and absent ones keep their defaults") {
  const auto p = read_json<parcel>(R"({"new":{"a":[1]},"id":"p1","secret":"s","fees":[{"amount":5,"currency":"EUR","kind":"toll"}]})");
  CHECK((p.id == "p1" && p.note == "none" && p.secret.empty() && p.fees == std::vector<money>{{5, "EUR"}}));
}

TEST_CASE("JSON body: an error names its field") {
  CHECK_THROWS_WITH(read_json<parcel>(R"({"id":null})"), Contains("'body.id' is required"));
  CHECK_THROWS_WITH(read_json<parcel>(R"({"id":"12345"})"), Contains("'body.id' must have"));
  CHECK_THROWS_WITH(read_json<parcel>(R"({"id":"1","fees":[{"amount":true}]})"), Contains("'body.fees[0].amount'"));
  for (const auto* const text : {"", "<html>", "[]", "null"}) CHECK_THROWS_AS(read_json<parcel>(text), std::invalid_argument);
}

}  // namespace crema::json_body_test
