#include "modules/kafka/record_batch.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/base/text/text.hpp"
#include "core/encoding/codec.hpp"
#include "http/message/representation.hpp"
#include "http/resources/feed.hpp"
#include "modules/kafka/codec/crema_kafka.h"

namespace crema::kafka {

namespace {

constexpr std::size_t batch_header_bytes = 61, counted_from = 12, checksum_at = 17, checked_from = 21;

class decimal_digits {
 public:
  explicit decimal_digits(std::uint64_t n) : end_(std::to_chars(room_.begin(), room_.end(), n).ptr) {}
  std::string_view text() const noexcept { return {room_.data(), std::min(static_cast<std::size_t>(end_ - room_.data()), room_.size())}; }

 private:
  std::array<char, 20> room_;
  const char* end_;
};

void set_position(std::string& place, std::string_view timeline, std::uint64_t offset) {
  place.assign(timeline).append(1, '-').append(decimal_digits(offset).text());
}

// A record is preceded by its size. So each record is encoded twice: first with size_counter, and then with byte_writer.
struct size_counter {
  std::size_t size = 0;
  void number(std::int64_t n) noexcept {
    ++size;
    for (auto rest = wire::zigzag(n); rest >= 0x80; rest >>= 7U) ++size;
  }
  void raw(std::string_view bytes) noexcept { size += bytes.size(); }
};
struct byte_writer {
  char* at;
  void number(std::int64_t n) noexcept {
    auto rest = wire::zigzag(n);
    for (; rest >= 0x80; rest >>= 7U) *at++ = static_cast<char>(rest | 0x80U);
    *at++ = static_cast<char>(rest);
  }
  [[gnu::always_inline]] void raw(std::string_view bytes) noexcept {
    copy_short(at, bytes);
    at += bytes.size();
  }
  void fixed(unsigned bytes, std::int64_t n) noexcept {
    while (bytes-- > 0) *at++ = static_cast<char>(n >> (8 * bytes));
  }
};

}  // namespace

std::size_t record_batch::add(const system_declaration& system, const feed::partition_event& e, std::string_view timeline,
                              bool shows_principal) {
  const auto before = bytes_.size();
  const auto& stored = e.stored;
  if (count_ == 0) {
    first_offset_ = e.offset;
    first_ms_ = stored.at.ms;
  }
  value_.clear();
  http::append_event(value_, system, stored, shows_principal);
  const decimal_digits key(stored.id);
  set_position(position_, timeline, stored.offset);
  set_position(causation_, timeline, e.causation);
  const traceparent_text traceparent(stored.trace);
  const auto write = [&](auto& out) {
    const auto pair = [&](std::string_view name, std::string_view text) {
      out.number(std::ssize(name));
      out.raw(name);
      out.number(std::ssize(text));
      out.raw(text);
    };
    out.number(0);  // attributes
    out.number(stored.at.ms - first_ms_);
    out.number(count_);
    pair(key.text(), value_);
    out.number(e.causation != 0 ? 4 : 3);
    pair("type", stored.event.type().name);
    pair("position", position_);
    pair("traceparent", traceparent.whole());
    if (e.causation != 0) pair("causation", causation_);
  };
  size_counter counted;
  write(counted);
  const auto length = static_cast<std::int64_t>(counted.size);
  counted.number(length);
  const auto start = std::max(before, batch_header_bytes);
  bytes_.resize(start + counted.size);
  byte_writer out{&bytes_[start]};
  out.number(length);
  write(out);
  ++count_;
  newest_ms_ = std::max(newest_ms_, stored.at.ms);
  return bytes_.size() - before;
}

std::string record_batch::finish(compression by) && {
  if (count_ == 0) return {};
  if (by != compression::none) {
    const auto as = by == compression::gzip ? http::coding::gzip : http::coding::zstd;
    bytes_.replace(batch_header_bytes, std::string::npos, http::compress(as, std::string_view(bytes_).substr(batch_header_bytes)));
  }
  byte_writer out{bytes_.data()};
  out.fixed(8, static_cast<std::int64_t>(first_offset_));
  out.fixed(4, static_cast<std::int64_t>(bytes_.size() - counted_from));
  out.fixed(4, -1);  // no leader epoch
  out.fixed(1, 2);   // the format's version
  out.fixed(4, 0);   // a placeholder for the checksum, which is written below
  out.fixed(2, static_cast<std::int64_t>(by));
  out.fixed(4, count_ - 1);
  out.fixed(8, first_ms_);
  out.fixed(8, newest_ms_);
  for (const auto bytes : {8U, 2U, 4U}) out.fixed(bytes, -1);  // no producer id, producer epoch or sequence
  out.fixed(4, count_);
  byte_writer{&bytes_[checksum_at]}.fixed(4, crema_kafka_crc32c({&bytes_[checked_from], bytes_.size() - checked_from}));
  return std::move(bytes_);
}

}  // namespace crema::kafka
