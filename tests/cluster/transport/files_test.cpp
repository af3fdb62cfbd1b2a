// File transfer between nodes.
#include <atomic>
#include <fstream>
#include <iterator>

#include "core/encoding/codec.hpp"
#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::files_test {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t piece_bytes = frame_payload_max;

std::string text_of(std::size_t bytes, char first = 'a') {
  std::string text(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) text[i] = static_cast<char>(first + static_cast<char>((i / 100 + i) % 20));
  return text;
}

void write(const fs::path& file, const std::string& text) {
  fs::create_directories(file.parent_path());
  std::ofstream(file, std::ios::binary) << text;
}

std::string read(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

std::string offer_of(std::uint64_t bytes, const std::string& name) {
  std::string payload;
  wire::put_fixed64(payload, bytes);
  return payload + name;
}

// n1 sends to n2.
struct two_nodes {
  explicit two_nodes(const transport_settings& s = in_plain_text()) : n1("n1", s) { n1.dial("n2", n2.on.address()); }

  std::string send(const std::string& text, const std::string& name = "state") {
    const auto file = directory.path / "file";
    write(file, text);
    return n1.send_file("n2", file, name);
  }

  scratch_directory directory;
  connected_node n1, n2{"n2"};
};

}  // namespace

TEST_CASE("transport: files of any length arrive intact, and both sides are notified") {
  two_nodes nodes;
  for (const std::size_t bytes : {std::size_t{0}, std::size_t{1}, piece_bytes, 20 * piece_bytes + 17}) {
    const auto text = text_of(bytes);
    CHECK(nodes.send(text).empty());
    const auto arrived = nodes.n2.file();
    REQUIRE(arrived == nodes.n2.owner.directory / "state");
    CHECK((read(*arrived) == text));
    CHECK_FALSE(fs::exists(arrived->string() + ".part"));
  }
}

TEST_CASE("transport: given the beginning of a file from an earlier attempt, then only the rest is asked for") {
  two_nodes nodes;
  const auto text = text_of(40 * piece_bytes + 5);
  write(nodes.n2.owner.directory / "state.part", text.substr(0, 30 * piece_bytes + 1000));
  raw_connection sender(nodes.n2.on.address());
  REQUIRE(sender.greet("n2", connection_purpose::file));
  REQUIRE(sender.send({frame_kind::file_offer, 0, offer_of(text.size(), "state")}));
  const auto have = sender.next();
  REQUIRE(have);
  CHECK((have->kind == frame_kind::file_have && have->number == 30));

  // The sender computes the same digest, and resumes from there.
  const std::string digest(have->payload);
  const raw_listener receiver;
  nodes.n1.dial("n3", receiver.address);
  const auto messages = receiver.welcome();
  write(nodes.directory.path / "file", text);
  nodes.n1.on.send_file("n3", nodes.directory.path / "file", "state", [](const std::string&) {});
  const auto c = receiver.welcome();
  REQUIRE(c->next()->kind == frame_kind::file_offer);
  REQUIRE(c->send({frame_kind::file_have, 30, digest}));
  const auto piece = c->next();
  REQUIRE(piece);
  CHECK((piece->kind == frame_kind::file_chunk && piece->number == 30 && piece->payload == text.substr(30 * piece_bytes, piece_bytes)));
}

TEST_CASE("transport: given the beginning of another file under the same name, then the new one arrives whole") {
  const auto text = text_of(20 * piece_bytes + 5);
  for (const std::size_t bytes : {std::size_t{0}, 3 * piece_bytes, text.size()}) {
    two_nodes nodes;
    write(nodes.n2.owner.directory / "state.part", text_of(10 * piece_bytes, 'A'));
    CHECK(nodes.send(text.substr(0, bytes)).empty());
    CHECK((read(nodes.n2.file().value()) == text.substr(0, bytes)));
  }
}

TEST_CASE(
    "transport: given a file in transit, when it is resent, then the first attempt ends, and the second resumes after the received bytes") {
  auto slow = in_plain_text();
  slow.file_bytes_per_s = 1U << 20U;
  std::atomic<bool> ended = false;
  two_nodes nodes(slow);
  write(nodes.directory.path / "file", text_of(20U << 20U));
  nodes.n1.on.send_file("n2", nodes.directory.path / "file", "state", [&](const std::string& error) { ended = !error.empty(); });
  const auto part = nodes.n2.owner.directory / "state.part";
  REQUIRE(eventually([&] { return fs::exists(part) && fs::file_size(part) >= 2 * piece_bytes; }));
  raw_connection again(nodes.n2.on.address());
  REQUIRE(again.greet("n2", connection_purpose::file));
  REQUIRE(again.send({frame_kind::file_offer, 0, offer_of(20U << 20U, "state")}));
  const auto have = again.next();
  REQUIRE(have);
  CHECK((have->kind == frame_kind::file_have && have->number >= 2));
  CHECK(eventually([&] { return ended.load(); }));
}

TEST_CASE("transport: given a file that is removed once it is on its way, then it arrives anyway") {
  two_nodes nodes;
  const auto text = text_of(3 * piece_bytes), file = (nodes.directory.path / "file").string();
  write(file, text);
  nodes.n1.on.send_file("n2", file, "state", [](const std::string&) {});
  fs::remove(file);
  CHECK((read(nodes.n2.file().value()) == text));
}

TEST_CASE("transport: a file transfer respects the rate limit") {
  auto slow = in_plain_text();
  slow.file_bytes_per_s = 4U << 20U;
  two_nodes nodes(slow);
  const auto began = std::chrono::steady_clock::now();
  CHECK(nodes.send(text_of(2U << 20U)).empty());
  CHECK(std::chrono::steady_clock::now() - began > 400ms);
}

TEST_CASE("transport: given a name outside the directory, a full disk or a missing file, then the sender gets the reason") {
  two_nodes nodes;
  for (const char* name : {"../state", "", ".hidden", "a/b"}) CHECK_FALSE(nodes.send("text", name).empty());
  CHECK(nodes.n1.send_file("n2", nodes.directory.path / "nothing", "state").find("Cannot open") == 0);
  CHECK(nodes.n1.send_file("n9", nodes.directory.path / "file", "state") == "this node has no address for node n9");

  raw_connection sender(nodes.n2.on.address());
  REQUIRE(sender.greet("n2", connection_purpose::file));
  REQUIRE(sender.send({frame_kind::file_offer, 0, offer_of(std::uint64_t{1} << 60U, "state")}));
  const auto answer = sender.next();
  REQUIRE(answer);
  CHECK(answer->kind == frame_kind::rejected);
  CHECK(answer->payload.find("There is no space") == 0);
}

TEST_CASE("transport: given chunks that do not match the offer, then the file is rejected and deleted") {
  connected_node n2("n2");
  raw_connection sender(n2.on.address());
  REQUIRE(sender.greet("n2", connection_purpose::file));
  REQUIRE(sender.send({frame_kind::file_offer, 0, offer_of(4, "state")}));
  REQUIRE(sender.next()->kind == frame_kind::file_have);
  REQUIRE(sender.send({frame_kind::file_chunk, 0, "text"}));
  REQUIRE(sender.send({frame_kind::file_end, 1, offer_of(12345, "")}));
  const auto answer = sender.next();
  REQUIRE(answer);
  CHECK(answer->kind == frame_kind::rejected);
  CHECK(fs::is_empty(n2.owner.directory));
}

}  // namespace crema::cluster::files_test
