#include "cluster/transport/frame.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include "core/encoding/codec.hpp"

namespace crema::cluster {

namespace {

constexpr std::size_t check_bytes = 8;  // the size of the checksum at the end of the frame header

std::uint64_t check_of(const char* head, std::string_view payload) noexcept {
  const auto of_head = XXH3_64bits(head, frame_head_bytes - check_bytes);
  return XXH3_64bits_withSeed(payload.data(), payload.size(), of_head);
}

// The queue space that a message uses. It includes a frame header, so that empty messages also count towards the limit.
std::size_t room_of(const std::string& message) noexcept { return message.size() + frame_head_bytes; }

}  // namespace

void throw_bad_frame(const frame& f) {
  throw decode_error("a frame of kind " + std::to_string(static_cast<std::uint32_t>(f.kind)) +
                     " is unexpected at this point of the connection between two nodes");
}

// The header is little-endian. It is copied without conversion, because all supported machines are little-endian.
void put_frame(std::string& out, const frame& f) {
  const std::array<std::uint32_t, 3> words{static_cast<std::uint32_t>(f.payload.size()), static_cast<std::uint32_t>(f.kind), f.number};
  std::array<char, frame_head_bytes> head{};
  std::memcpy(head.data(), words.data(), sizeof words);
  const auto check = check_of(head.data(), f.payload);
  std::memcpy(head.data() + sizeof words, &check, sizeof check);
  out.append(head.data(), head.size()).append(f.payload);
}

std::span<char> frame_reader::room() noexcept {
  // The remaining bytes are less than one frame. Move them to the front if a frame of the maximum size would not fit otherwise.
  if (begin_ == end_ || buffer_.size() - begin_ < frame_head_bytes + frame_payload_max) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  return {buffer_.data() + end_, buffer_.size() - end_};
}

std::optional<frame> frame_reader::next() {
  if (end_ - begin_ < frame_head_bytes) return std::nullopt;
  const char* const head = buffer_.data() + begin_;
  std::array<std::uint32_t, 3> words{};
  std::uint64_t check = 0;
  std::memcpy(words.data(), head, sizeof words);
  std::memcpy(&check, head + sizeof words, sizeof check);
  const auto [length, kind, number] = words;
  if (length > frame_payload_max) throw decode_error("a frame exceeds the size limit: the peer is not a node, or runs another version");
  if (end_ - begin_ < frame_head_bytes + length) return std::nullopt;
  const std::string_view payload(head + frame_head_bytes, length);
  if (check != check_of(head, payload)) throw decode_error("a frame from another node does not match its checksum");
  begin_ += frame_head_bytes + length;
  return frame{static_cast<frame_kind>(kind), number, payload};
}

bool message_queue::push(std::uint32_t channel, std::string message) {
  if (room_of(message) > unsent_bytes_max - bytes_) return false;
  bytes_ += room_of(message);
  auto& waiting = queues_[channel];
  if (waiting.messages.empty()) turns_.push_back(channel);
  waiting.messages.push_back(std::move(message));
  return true;
}

std::string message_queue::take() {
  std::string frames;
  frames.reserve(std::min(bytes_ + frame_head_bytes, 2 * (frame_head_bytes + frame_payload_max)));
  while (!turns_.empty() && frames.size() < frame_payload_max) {
    const auto channel = turns_.front();
    turns_.pop_front();
    auto& [messages, taken] = queues_[channel];
    const auto payload = std::string_view(messages.front()).substr(taken, frame_payload_max);
    taken += payload.size();
    const bool ends = taken == messages.front().size();
    put_frame(frames, {ends ? frame_kind::message_end : frame_kind::message_part, channel, payload});
    if (ends) {
      bytes_ -= room_of(messages.front());
      taken = 0;
      messages.pop_front();
    }
    if (!messages.empty()) turns_.push_back(channel);
  }
  return frames;
}

std::optional<std::string> message_joiner::add(const frame& f) {
  const bool ends = f.kind == frame_kind::message_end;
  const auto begun = begun_.find(f.number);
  if (ends && begun == begun_.end()) return std::string(f.payload);
  // Every frame of a message except the last must have the maximum size. Otherwise a peer could send tiny frames to start many incomplete
  // messages, each of which takes an entry in `begun_`.
  if (!ends && f.payload.size() != frame_payload_max)
    throw decode_error("another node sent a short frame in the middle of a message; only a message's last frame may be short");
  if (f.payload.size() > unsent_bytes_max - bytes_) throw decode_error("the peer has too many incomplete messages in flight");
  bytes_ += f.payload.size();
  if (!ends) {
    begun_[f.number].append(f.payload);
    return std::nullopt;
  }
  auto message = std::move(begun->second.append(f.payload));
  begun_.erase(begun);
  bytes_ -= message.size();
  return message;
}

}  // namespace crema::cluster
