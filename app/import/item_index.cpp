#include "app/import/item_index.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <iterator>

#include "core/encoding/wire.hpp"

namespace crema::csv {

namespace {

constexpr std::size_t entry_bytes_max = std::size_t{64} << 10U;

template <class T>
std::string_view bytes_of(const T& object) {
  return {reinterpret_cast<const char*>(&object), sizeof object};
}

template <class T>
T object_in(std::string_view bytes) {
  T object{};
  std::memcpy(&object, bytes.data(), sizeof object);
  return object;
}

std::vector<row> decode_rows(std::string_view bytes) {
  std::vector<row> rows;
  for (wire::reader in(bytes); !in.done();) {
    auto& r = rows.emplace_back(row{in.varint(), {}});
    for (auto cells = in.varint(); cells > 0; --cells) r.cells.emplace_back(in.bytes());
  }
  return rows;
}

}  // namespace

item_index::item_index(std::uint64_t expected_rows) : buckets_(expected_rows + 1), end_(buckets_ * sizeof(std::uint64_t)) {}

std::uint64_t item_index::bucket_of(std::string_view key) const {
  return std::hash<std::string_view>()(key) % buckets_ * sizeof(std::uint64_t);
}

// Returns the header, and the key followed by the rows.
std::pair<item_index::entry_header, std::string> item_index::entry_at(std::uint64_t position) const {
  constexpr std::size_t usual_bytes_max = 512;
  auto bytes = file_.read(position, usual_bytes_max);
  const auto header = object_in<entry_header>(bytes);
  const auto size = sizeof header + header.key_bytes + header.row_bytes;
  if (size > bytes.size()) bytes = file_.read(position, size);
  return {header, bytes.substr(sizeof header, size - sizeof header)};
}

void item_index::add(std::string_view key, const row& item) {
  if (key != open_key_ || open_rows_.size() > entry_bytes_max) write_open_entry();
  open_key_ = key;
  wire::put_varint(open_rows_, item.line);
  wire::put_varint(open_rows_, item.cells.size());
  for (const auto& cell : item.cells) wire::put_bytes(open_rows_, cell);
}

void item_index::write_open_entry() {
  if (open_rows_.empty()) return;
  const auto bucket = bucket_of(open_key_);
  const entry_header header{object_in<std::uint64_t>(file_.read(bucket, sizeof end_)), 0, open_key_.size(), open_rows_.size()};
  const auto entry = std::string(bytes_of(header)) + open_key_ + open_rows_;
  file_.write(end_, entry);
  file_.write(bucket, bytes_of(end_));
  end_ += entry.size();
  ++untaken_;
  open_rows_.clear();
}

item_index::found_items item_index::take(std::string_view key, std::uint64_t user, std::size_t rows_max) {
  write_open_entry();
  found_items found;
  for (auto position = object_in<std::uint64_t>(file_.read(bucket_of(key), sizeof end_)); position != 0 && found.rows.size() <= rows_max;) {
    auto [header, body] = entry_at(position);
    if (std::string_view(body).substr(0, header.key_bytes) == key) {
      std::ranges::move(decode_rows(std::string_view(body).substr(header.key_bytes)), std::back_inserter(found.rows));
      if (header.user != 0 && header.user != user) found.other_user = header.user;
      if (header.user == 0) {
        header.user = user;
        file_.write(position, bytes_of(header));
        --untaken_;
      }
    }
    position = header.previous;
  }
  std::ranges::sort(found.rows, {}, &row::line);
  return found;
}

std::optional<row> item_index::first_orphan() {
  write_open_entry();
  for (auto position = buckets_ * sizeof(std::uint64_t); untaken_ > 0 && position < end_;) {
    const auto [header, body] = entry_at(position);
    if (header.user == 0) return decode_rows(std::string_view(body).substr(header.key_bytes)).front();
    position += sizeof header + body.size();
  }
  return std::nullopt;
}

}  // namespace crema::csv
