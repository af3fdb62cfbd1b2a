// A download is produced independently of its client.
#include "http/connection/spool.hpp"

#include <catch2/catch.hpp>
#include <memory>
#include <string>

#include "testkit/disk/temporary_directory.hpp"

namespace crema::http::spool_test {

namespace {

constexpr int chunks = 40;
std::string chunk(int number) { return std::string(100'000, static_cast<char>('a' + number % 26)); }

}  // namespace

TEST_CASE("spool: the source is released before the client has to read, unless the disk has no room") {
  const tests::temporary_directory directory;
  const bool has_disk = GENERATE(true, false);
  auto snapshot = std::make_shared<int>(0);
  const std::weak_ptr held = snapshot;
  const auto next = spooled(
      [made = std::move(snapshot)](std::string& body) -> result<bool> {
        body += chunk((*made)++);
        return *made < chunks;
      },
      has_disk ? directory.path : directory.path / "missing");
  CHECK(std::filesystem::is_empty(directory.path));

  std::string received, expected;
  std::size_t received_while_held = 0;
  while (*next(received))
    if (!held.expired()) received_while_held = received.size();
  for (int number = 0; number < chunks; ++number) expected += chunk(number);
  CHECK((received == expected));
  CHECK((received_while_held < chunk(0).size()) == has_disk);
}

TEST_CASE("spool: a rejection of the source ends the download") {
  const tests::temporary_directory directory;
  const auto next = spooled([](std::string&) -> result<bool> { return rejection::overloaded("The snapshot is gone."); }, directory.path);
  std::string body;
  CHECK(next(body).why().detail == "The snapshot is gone.");
}

}  // namespace crema::http::spool_test
