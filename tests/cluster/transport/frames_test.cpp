// Frames and messages without a network.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "cluster/transport/frame.hpp"
#include "core/encoding/codec.hpp"

namespace crema::cluster::frames_test {

namespace {

const std::string long_text = [] {
  std::string text;
  for (int i = 0; text.size() < 3 * frame_payload_max; ++i) text += std::to_string(i);
  return text;
}();

// Feeds the input in chunks of `step` bytes.
std::vector<std::string> payloads_of(std::string_view bytes, std::size_t step) {
  frame_reader frames;
  std::vector<std::string> found;
  while (!bytes.empty()) {
    const auto room = frames.room();
    const auto n = std::min({step, room.size(), bytes.size()});
    std::copy_n(bytes.data(), n, room.data());
    frames.filled(n);
    bytes.remove_prefix(n);
    while (const auto f = frames.next()) found.emplace_back(f->payload);
  }
  return found;
}

struct joined {
  std::uint32_t channel = 0;
  std::string text;
  friend bool operator==(const joined&, const joined&) = default;
};

// Drains the queue, and returns the messages as a peer receives them.
std::vector<joined> all_of(message_queue& queue) {
  frame_reader frames;
  message_joiner messages;
  std::vector<joined> all;
  for (auto bytes = queue.take(); !bytes.empty(); bytes = queue.take()) {
    const auto room = frames.room();
    REQUIRE(bytes.size() <= room.size());
    std::copy(bytes.begin(), bytes.end(), room.data());
    frames.filled(bytes.size());
    while (const auto f = frames.next())
      if (auto text = messages.add(*f)) all.push_back({f->number, std::move(*text)});
  }
  return all;
}

}  // namespace

TEST_CASE("transport: frames are reassembled from chunks of any size") {
  const std::vector<std::string> payloads{"", "a", std::string(frame_payload_max, 'x'), "b", std::string(frame_payload_max, 'y'), ""};
  std::string bytes;
  for (const auto& p : payloads) put_frame(bytes, {frame_kind::message_end, 7, p});
  for (const std::size_t step : {1U, 19U, 20U, 4096U, 1U << 20U}) CHECK(payloads_of(bytes, step) == payloads);
}

TEST_CASE("transport: a frame with any changed byte is rejected or stays incomplete") {
  std::string bytes;
  put_frame(bytes, {frame_kind::message_end, 7, "some text"});
  for (auto& byte : bytes) {
    byte = static_cast<char>(byte ^ 1);
    std::vector<std::string> found;
    try {
      found = payloads_of(bytes, bytes.size());
    } catch (const decode_error&) {}
    CHECK(found.empty());
    byte = static_cast<char>(byte ^ 1);
  }
  CHECK(payloads_of(bytes, bytes.size()) == std::vector<std::string>{"some text"});
}

TEST_CASE("transport: a length beyond the limit is rejected before the payload arrives") {
  std::string bytes;
  put_frame(bytes, {frame_kind::message_end, 7, {}});
  bytes[3] = 1;  // 16 MiB
  CHECK_THROWS_AS(payloads_of(bytes, bytes.size()), decode_error);
}

TEST_CASE("transport: a handshake survives a round trip, and fields from a later version are ignored") {
  const hello h{3, "ours", "hotel", "n1", "n2", connection_purpose::file, 2000};
  const auto back = decode<hello>(encode(h) + "more");
  CHECK((back.version == 3 && back.cluster == "ours" && back.system == "hotel" && back.node == "n1" && back.to == "n2"));
  CHECK((back.purpose == connection_purpose::file && back.silence_ms_max == 2000));
  CHECK_THROWS_AS(decode<hello>("GET / HTTP/1.1"), decode_error);
}

TEST_CASE("transport: a short message overtakes a long one on another channel, but not on the same channel") {
  message_queue queue;
  REQUIRE(queue.push(1, long_text));
  REQUIRE(queue.push(1, "behind"));
  REQUIRE(queue.push(2, "heartbeat"));
  REQUIRE(queue.push(3, ""));
  CHECK(all_of(queue) == std::vector<joined>{{2, "heartbeat"}, {3, ""}, {1, long_text}, {1, "behind"}});
  CHECK(queue.take().empty());
}

TEST_CASE("transport: given a queue that is full, then no more fits until something was taken") {
  message_queue queue;
  std::size_t fitted = 0;
  while (queue.push(1, std::string(1U << 20U, 'x'))) ++fitted;
  CHECK(fitted == 63);  // each frame's header counts too
  while (queue.push(2, "")) ++fitted;
  CHECK(fitted < unsent_bytes_max / frame_head_bytes);
  CHECK(all_of(queue).size() == fitted);
  CHECK(queue.push(1, std::string(1U << 20U, 'x')));
  queue = {};
  CHECK(queue.take().empty());
}

TEST_CASE("transport: a peer is rejected if it begins too many messages concurrently, or sends nearly empty parts") {
  const std::string full(frame_payload_max, 'x');
  message_joiner messages;
  for (std::uint32_t channel = 0; channel < unsent_bytes_max / frame_payload_max; ++channel)
    REQUIRE_FALSE(messages.add({frame_kind::message_part, channel, full}));
  CHECK_THROWS_AS(messages.add({frame_kind::message_part, 1, full}), decode_error);
  CHECK(messages.add({frame_kind::message_end, 5, {}}) == full);
  CHECK_FALSE(messages.add({frame_kind::message_part, 1, full}));
  CHECK_THROWS_AS(message_joiner().add({frame_kind::message_part, 1, "x"}), decode_error);
}

}  // namespace crema::cluster::frames_test
