// Untrusted bytes on the cluster port. First they are parsed raw, and are either rejected or valid frames. Then they become frame payloads,
// to reach the code after the checksum: the handshake and multi-frame messages. The first byte sets the read size.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/transport/frame.hpp"
#include "core/encoding/codec.hpp"
#include "tests/fuzz/require.hpp"

using namespace crema;
using namespace crema::cluster;

namespace {

template <class Take>
void read_frames(std::string_view bytes, std::size_t step, Take take) {
  frame_reader frames;
  while (!bytes.empty()) {
    const auto room = frames.room();
    const auto n = std::min({step, room.size(), bytes.size()});
    fuzz::require(n > 0, "there is room for more after all whole frames were taken");
    std::copy_n(bytes.data(), n, room.data());
    frames.filled(n);
    bytes.remove_prefix(n);
    while (const auto f = frames.next()) take(*f);
  }
}

void read_as_it_is(std::string_view bytes, std::size_t step) {
  std::string again;
  read_frames(bytes, step, [&](const frame& f) { put_frame(again, f); });
  fuzz::require(bytes.starts_with(again), "what was read is written as it was");
}

void read_greeting(std::string_view payload) {
  const auto text = encode(decode<hello>(payload));
  fuzz::require(encode(decode<hello>(text)) == text, "a greeting that was understood can be written and read again");
}

// Each byte makes a frame: bits for its kind and its channel, and a payload that is full, or the rest of the input.
void read_as_messages(std::string_view bytes, std::size_t step) {
  static const std::string full(frame_payload_max, 'x');
  std::string frames;
  for (std::size_t i = 0; i < std::min<std::size_t>(bytes.size(), 64); ++i) {
    const auto choice = static_cast<std::uint8_t>(bytes[i]);
    const auto kind = (choice & 1U) != 0 ? frame_kind::message_part : frame_kind::message_end;
    put_frame(frames, {kind, static_cast<std::uint32_t>(choice >> 6U), (choice & 6U) != 0 ? std::string_view(full) : bytes.substr(i)});
  }
  message_joiner messages;
  std::size_t payloads = 0, joined = 0;
  read_frames(frames, step * 1000, [&](const frame& f) {
    payloads += f.payload.size();
    if (const auto message = messages.add(f)) joined += message->size();
    fuzz::require(joined <= payloads, "no message is longer than its parts");
  });
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t step = data[0] + std::size_t{1};
  for (auto* read :
       {+[](std::string_view b, std::size_t s) { read_as_it_is(b, s); }, +[](std::string_view b, std::size_t) { read_greeting(b); },
        +[](std::string_view b, std::size_t s) { read_as_messages(b, s); }}) {
    try {
      read(bytes, step);
    } catch (const decode_error&) {}
  }
  return 0;
}
