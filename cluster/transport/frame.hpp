// The wire format of peer connections: frames, the handshake, and message framing. Format: docs/internals/formats/peer-protocol.md.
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

inline constexpr std::uint32_t peer_protocol_version = 7;
inline constexpr std::size_t frame_head_bytes = 20, frame_payload_max = 64U << 10U;

/// Determines the meaning of a frame's number and payload. FROZEN
enum class frame_kind : std::uint32_t {
  /// The first frame of the node that dials. The payload is a `hello`.
  hello = 1,
  /// The first frame of the node that accepts. The number is the protocol version to use, and the payload is a `welcome`.
  welcome = 2,
  /// The last frame of a rejected connection. The payload is the reason, as text.
  rejected = 3,
  ping = 4,  ///< the peer replies with a pong that has the same number
  pong = 5,
  /// A part of a message that continues in a later frame. The number is the channel, and the payload has the maximum size.
  message_part = 6,
  /// The last part of a message, or a whole message. The number is the channel.
  message_end = 7,
  /// Starts a file transfer. The payload is the file's size as a fixed64, followed by the file's name.
  file_offer = 8,
  /// The reply to an offer. The number counts the complete pieces that the receiver already has, and the payload is their digest as a
  /// fixed64.
  file_have = 9,
  /// One piece of the file. The number counts the pieces before it, so 0 restarts the transfer from the beginning.
  file_chunk = 10,
  /// Ends a file. The number counts all pieces, and the payload is their digest as a fixed64.
  file_end = 11,
  file_arrived = 12  ///< confirms that the file is durable on the receiver's disk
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

  /// Returns the buffer space into which the caller reads the next bytes. Call it only after next() has returned nullopt.
  std::span<char> room() noexcept;
  void filled(std::size_t bytes) noexcept { end_ += bytes; }
  /// Returns the next frame, or nullopt if more bytes must be read first. The frame is valid until room() is called. Throws decode_error.
  std::optional<frame> next();

 private:
  std::string buffer_;
  std::size_t begin_ = 0, end_ = 0;  // the range of `buffer_` that was read, but not yet returned by next()
};

// FROZEN. The type is 64 bits wide, so that it is encoded as a varint.
enum class connection_purpose : std::uint64_t { messages, file };

/// The first message on a connection, sent by the node that dials.
struct hello {
  std::uint32_t version = peer_protocol_version;
  std::string cluster, system, node;  ///< the names of the sender's cluster, system and node
  std::string to;                     ///< the name of the node that the sender wants to reach; empty if it is unknown
  connection_purpose purpose = connection_purpose::messages;
  /// The sender's idle timeout. The sender sends a frame at least this often.
  std::uint32_t silence_ms_max = 0;
  std::uint64_t cluster_id = 0;   ///< the sender's cluster id; 0 if it has no cluster yet
  std::string fixed_settings{};   ///< see local_peer::fixed_settings
  std::uint64_t incarnation = 0;  ///< the random number that identifies the sender's process; see name_guard.hpp
  std::string settings{};         ///< the encoded announced_settings; empty if the sender compares no settings
};
void layout(auto& io, is<hello> auto& h) {
  io(h.version, h.cluster, h.system, h.node, h.to, h.purpose);
  io.require(h.version != 0 && h.purpose <= connection_purpose::file, "the handshake is invalid");
  io(h.silence_ms_max);
  io.fixed64(h.cluster_id);
  io(h.fixed_settings, h.incarnation);
  io.rest(h.settings);
}

/// The reply to a hello, sent by the node that accepts the connection.
struct welcome {
  std::string node;
  std::uint64_t cluster_id = 0, incarnation = 0;
  std::string settings{};  ///< the encoded announced_settings; empty if the sender compares no settings
};
void layout(auto& io, is<welcome> auto& w) {
  io(w.node);
  io.fixed64(w.cluster_id);
  io(w.incarnation);
  io.rest(w.settings);
}

/// The limit on unsent message bytes per peer. A receiver applies the same limit to the messages that it has only partly received. FROZEN:
/// a node with a lower limit would close its peers' connections.
inline constexpr std::size_t unsent_bytes_max = 64U << 20U;

/// The send queue for one peer. Messages are ordered within a channel. Channels are served round-robin, one frame at a time, so a long
/// message or a burst delays another channel by only one frame.
class message_queue {
 public:
  /// Queues a message. Returns false if the queue would exceed unsent_bytes_max.
  [[nodiscard]] bool push(std::uint32_t channel, std::string message);
  /// Removes and returns the next frames, about 64 KiB in total. Returns an empty string if no message is waiting.
  std::string take();

 private:
  struct channel_queue {
    std::deque<std::string> messages;
    std::size_t taken = 0;  // how many bytes of the first message were already taken
  };

  std::size_t bytes_ = 0;
  std::map<std::uint32_t, channel_queue> queues_;  // keyed by channel
  std::deque<std::uint32_t> turns_;                // the round-robin order of the channels that have messages
};

/// Reassembles messages from frames.
class message_joiner {
 public:
  /// Adds a frame. Returns the complete message if this was its last frame. Throws decode_error.
  std::optional<std::string> add(const frame& f);

 private:
  std::size_t bytes_ = 0;
  std::map<std::uint32_t, std::string> begun_;  // the incomplete message of each channel
};

}  // namespace crema::cluster
