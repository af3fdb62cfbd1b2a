// The wire format of peer connections: frames, the handshake, and message framing. Format: docs/formats/peer-protocol.md.
//
// Input comes from a peer, and before the handshake from anyone. Frame lengths are bounded, and a received length never drives an
// allocation. Malformed input throws decode_error, which closes the connection.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/byte_layout.hpp"
#include "core/encoding/codec.hpp"

namespace crema::cluster {

inline constexpr std::uint32_t peer_protocol_version = 6;
inline constexpr std::size_t frame_head_bytes = 20, frame_payload_max = 64U << 10U;

/// Determines the meaning of a frame's number and payload. FROZEN
enum class frame_kind : std::uint32_t {
  hello = 1,    ///< payload: a hello; the first frame of the node that dials
  welcome = 2,  ///< number: the version that is spoken from here on; payload: a welcome; the first frame of the other node
  refused = 3,  ///< payload: why, in words; the last frame
  ping = 4,     ///< number: comes back with the pong
  pong = 5,
  message_part = 6,  ///< number: channel; as long as a payload may be, and more of the message follows
  message_end = 7,   ///< number: channel; the last of a message, or all of it
  file_offer = 8,    ///< payload: fixed64 bytes of the file, and its name
  file_have = 9,     ///< number: whole pieces that the receiver has; payload: fixed64 digest of them
  file_chunk = 10,   ///< number: of the pieces before it: as many as there are, or 0, for all anew
  file_end = 11,     ///< number: of all pieces; payload: fixed64 digest of them
  file_arrived = 12  ///< it is on the receiver's disk
};

struct frame {
  frame_kind kind{};
  std::uint32_t number = 0;
  std::string_view payload;
};

/// Throws decode_error for an unexpected frame.
[[noreturn]] void throw_bad_frame(const frame& f);

/// Appends a frame. Its payload has at most frame_payload_max bytes.
void put_frame(std::string& out, const frame& f);

/// Splits a byte stream into frames.
class frame_reader {
 public:
  frame_reader() : buffer_(2 * (frame_head_bytes + frame_payload_max), '\0') {}

  /// Where the next bytes go, once next() has found no more frame.
  std::span<char> room() noexcept;
  void filled(std::size_t bytes) noexcept { end_ += bytes; }
  /// Valid until room() is called. Nothing: more has to be read. Throws decode_error.
  std::optional<frame> next();

 private:
  std::string buffer_;
  std::size_t begin_ = 0, end_ = 0;  // what was read and not taken yet
};

enum class connection_purpose : std::uint64_t { messages, file };  // FROZEN. This wide, it is read as a varint

struct hello {
  std::uint32_t version = peer_protocol_version;
  std::string cluster, system, node;  ///< of the node that dials
  std::string to;                     ///< the node that it means to reach
  connection_purpose purpose = connection_purpose::messages;
  std::uint32_t silence_ms_max = 0;  ///< it is heard of at least so often
  std::uint64_t cluster_id = 0;      ///< of the node that dials; 0: it has none yet
  std::string fixed_settings{};      ///< as in local_peer
  std::uint64_t incarnation = 0;     ///< name_guard.hpp
  std::string settings{};            ///< announced_settings; empty: the node compares none
};
void layout(auto& io, is<hello> auto& h) {
  io(h.version, h.cluster, h.system, h.node, h.to, h.purpose);
  io.require(h.version != 0 && h.purpose <= connection_purpose::file, "the handshake is invalid");
  io(h.silence_ms_max);
  io.fixed64(h.cluster_id);
  io(h.fixed_settings, h.incarnation);
  io.rest(h.settings);
}

/// Of the node that was dialled.
struct welcome {
  std::string node;
  std::uint64_t cluster_id = 0, incarnation = 0;
  std::string settings{};  ///< as in hello
};
void layout(auto& io, is<welcome> auto& w) {
  io(w.node);
  io.fixed64(w.cluster_id);
  io(w.incarnation);
  io.rest(w.settings);
}

/// The limit on unsent message bytes per peer, which also bounds partly received messages. FROZEN: a node with a lower limit would close
/// its peers' connections.
inline constexpr std::size_t unsent_bytes_max = 64U << 20U;

/// The send queue for one peer. Messages are ordered within a channel. Channels are served round-robin, one frame at a time, so a long
/// message or a burst delays another channel by only one frame.
class message_queue {
 public:
  /// False: it does not fit.
  [[nodiscard]] bool push(std::uint32_t channel, std::string message);
  /// The next frames, some 64 KiB of them. Empty: nothing waits.
  std::string take();

 private:
  struct line {
    std::deque<std::string> messages;
    std::size_t taken = 0;  // bytes of the first one
  };

  std::size_t bytes_ = 0;
  std::map<std::uint32_t, line> lines_;  // by channel
  std::deque<std::uint32_t> turns_;      // each channel that has messages, once
};

/// Reassembles messages from frames.
class message_joiner {
 public:
  /// The message, where the frame was the last of it. Throws decode_error.
  std::optional<std::string> add(const frame& f);

 private:
  std::size_t bytes_ = 0;
  std::map<std::uint32_t, std::string> begun_;  // by channel
};

}  // namespace crema::cluster
