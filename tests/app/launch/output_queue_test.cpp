#include "app/launch/output_queue.hpp"

#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <string>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::launch::output_queue_test {

TEST_CASE("output queue: given nobody reads, then writing does not block, and each line is either written or counted") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const storage::file_descriptor reader(ends[0]), writer(ends[1]);
  output_queue output(writer.get());
  const std::string line(1023, 'x'), notice = "Lines dropped because the output was not read: ";
  constexpr std::size_t lines = 4 * output_queue::bytes_max / 1024;
  for (std::size_t i = 0; i < lines; ++i) output.write_line(line);

  std::size_t written = 0, dropped = 0;
  for (std::string text; written + dropped < lines;) {
    std::array<char, 4096> buffer{};
    const auto size = ::read(reader.get(), buffer.data(), buffer.size());
    REQUIRE(size > 0);
    text.append(buffer.data(), static_cast<std::size_t>(size));
    for (auto end = text.find('\n'); end != std::string::npos; end = text.erase(0, end + 1).find('\n')) {
      if (text.starts_with(notice))
        dropped += std::stoul(text.substr(notice.size()));
      else
        ++written;
    }
  }
  CHECK(written + dropped == lines);
  CHECK(written >= output_queue::bytes_max / 1024);
  CHECK(dropped > 0);
}

}  // namespace crema::launch::output_queue_test
