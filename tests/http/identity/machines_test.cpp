// Authentication by API key or client certificate, and error messages for invalid lists.
#include "http/identity/machines.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <iterator>

#include "testkit/disk/temporary_directory.hpp"

namespace crema::identity::machines_test {

using Catch::Contains;

namespace {

constexpr std::int64_t now_s = 1'800'000'000;

struct list_file {
  const tests::temporary_directory directory;
  const std::filesystem::path path = directory.path / "machines.json";

  void write(const std::string& text) const { std::ofstream(path) << text; }
  std::string read() const {
    std::ifstream in(path);
    return {std::istreambuf_iterator<char>(in), {}};
  }
};

}  // namespace

TEST_CASE("machines: an API key identifies its principal, and the file does not reveal the key") {
  const list_file file;
  const auto key = add_machine(file.path, {"till-3", {"barista"}, {{"branch", "7"}}, {}, now_s + 10});
  CHECK(is_api_key(key));
  CHECK(file.read().find(key.substr(6)) == std::string::npos);
  const machine_list all(file.path);
  const auto v = all.verify_api_key(key, now_s);
  REQUIRE(v.requester);
  CHECK(v.requester->subject == "till-3");
  CHECK(v.requester->has("barista"));
  CHECK(v.requester->claims.at("branch") == "7");
  CHECK(all.verify_api_key(key, now_s + 10).rejected == "The machine's API key or certificate registration has expired.");
  CHECK(all.verify_api_key(key + "0", now_s).rejected == "The API key is unknown.");
  CHECK_FALSE(all.verify_client_certificate("till-3", now_s).requester);
}

TEST_CASE("machines: a certificate's name identifies its principal, and a digest in the list never matches as a name") {
  const list_file file;
  CHECK(add_machine(file.path, {"books", {"manager"}, {}, "books.example", 0}).empty());
  const auto key = add_machine(file.path, {"till-3", {"barista"}, {}, {}, 0});
  const machine_list all(file.path);
  CHECK(all.verify_client_certificate("books.example", now_s).requester->subject == "books");
  CHECK_FALSE(all.verify_client_certificate("books", now_s).requester);
  CHECK(all.verify_api_key(key, now_s).requester->subject == "till-3");
}

TEST_CASE("machines: adding a machine with the same name invalidates the former key") {
  const list_file file;
  const auto first = add_machine(file.path, {"till", {"barista"}, {}, {}, 0});
  machine_list all(file.path);
  const auto second = add_machine(file.path, {"till", {"barista"}, {}, {}, 0});
  CHECK(all.verify_api_key(first, now_s).requester);
  all.reload();
  CHECK_FALSE(all.verify_api_key(first, now_s).requester);
  CHECK(all.verify_api_key(second, now_s).requester);
}

TEST_CASE("machines: an entry that a node would reject is not written") {
  const list_file file;
  (void)add_machine(file.path, {"books", {"manager"}, {}, "books.example", 0});
  const auto before = file.read();
  CHECK_THROWS_WITH(add_machine(file.path, {"", {"barista"}, {}, {}, 0}), Contains("has no name"));
  CHECK_THROWS_WITH(add_machine(file.path, {"other", {"manager"}, {}, "books.example", 0}), Contains("has the same"));
  CHECK(file.read() == before);
}

TEST_CASE("machines: given an invalid list, then the error names the entry and the expected form, and the old list stays") {
  const list_file file;
  const auto key = add_machine(file.path, {"till", {"barista"}, {}, {}, 0});
  machine_list all(file.path, {"barista", "manager"});
  const std::pair<const char*, const char*> wrong[] = {
      {"[]", "is not a list of machines"},
      {"{\n\"machines\": [],\n}", "is not JSON: parse error at line 3"},
      {R"({"machines": [{"sub": "a", "certificate": "a", "roles": ["Barista"]}]})",
       "unknown role 'Barista'; the roles are barista, manager"},
      {R"({"machines": [{"roles": ["barista"]}]})", "machine 1 of "},
      {R"({"machines": [{"sub": "a"}]})", "needs either a key or a certificate"},
      {R"({"machines": [{"sub": "a", "key": "secret"}]})", "a key that is not a digest"},
      {R"({"machines": [{"sub": "a", "certificate": "a", "exp": "tomorrow"}]})", "not a number of seconds since 1970"},
      {R"({"machines": [{"sub": "a", "certificate": "a"}, {"sub": "b", "certificate": "a"}]})", "machine 2 of "},
  };
  for (const auto& [text, why] : wrong) {
    CAPTURE(text);
    file.write(text);
    CHECK_THROWS_WITH(all.reload(), Contains("security.machinesFile: ") && Contains(why));
    CHECK(all.verify_api_key(key, now_s).requester);
  }
  CHECK_THROWS_AS(machine_list(file.directory.path / "nowhere"), std::invalid_argument);
}

}  // namespace crema::identity::machines_test
