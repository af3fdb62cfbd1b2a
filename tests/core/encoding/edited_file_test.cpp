// The files that people edit.
#include "core/encoding/edited_file.hpp"

#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

#include "testkit/disk/temporary_directory.hpp"

namespace crema::edited_file_test {

using Catch::Contains;

TEST_CASE("edited file: a byte order mark and the line ends after a secret are not part of it") {
  const tests::temporary_directory directory;
  const auto file = directory.path / "token";
  std::ofstream(file) << GENERATE("s3cret", "s3cret\n", "\xEF\xBB\xBFs3cret\r\n\r\n");
  CHECK(read_secret_file(file) == "s3cret");
}

TEST_CASE("edited file: the limit is exact, and an endless file is not loaded") {
  const tests::temporary_directory directory;
  const auto file = directory.path / "settings";
  std::ofstream(file) << "12345";
  CHECK(read_edited_file(file, 5) == "12345");
  CHECK_THROWS_WITH(read_edited_file(file, 4), "is longer than 4 bytes");
  CHECK_THROWS_WITH(read_edited_file("/dev/zero"), "is longer than 1048576 bytes");
  CHECK_THROWS_WITH(read_edited_file(directory.path / "missing"), Contains("cannot be read (No such file"));
  CHECK_THROWS_WITH(read_edited_file(directory.path), Contains("cannot be read (Is a directory"));
}

TEST_CASE("edited file: a syntax error names its line, and a repeated member is an error") {
  CHECK(parse_edited_json("{\r\n\"a\": [1]\r\n}").at("a").size() == 1);
  CHECK_THROWS_WITH(parse_edited_json("{\n\"a\": [1,\n]}"), Contains("at line 3"));
  CHECK_THROWS_WITH(parse_edited_json(R"({"drinks": [], "drinks": []})"), Contains("drinks"));
}

}  // namespace crema::edited_file_test
