#include "app/import/item_index.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <iterator>

#include "app/import/csv_options.hpp"
#include "core/encoding/wire.hpp"

namespace crema::csv {

namespace {

constexpr std::size_t entry_bytes_max = std::size_t{64} << 10U;

template <class T>
std::string_view bytes_of(const T& object) {
  return {reinterpret_cast<const char*>(&object), sizeof object};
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

// /tmp is often held in memory.
std::fstream open_temporary_file(bool is_buffered) {
  const char* const named = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  const std::string directory = named != nullptr && *named != '\0' ? named : "/var/tmp";
  auto name = directory + "/crema-import-XXXXXX";
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) throw file_error("No temporary file can be created in " + directory + "; set TMPDIR to a writable directory.");
  std::fstream file;
  if (!is_buffered) file.rdbuf()->pubsetbuf(nullptr, 0);
  file.open(name, std::ios::in | std::ios::out | std::ios::binary);
  ::unlink(name.c_str());
  ::close(descriptor);
  file.exceptions(std::ios::badbit | std::ios::failbit);
  return file;
}

// The buckets are a hole in the file, which reads as zeros.
item_index::item_index(std::uint64_t expected_rows)
    : file_(open_temporary_file(false)), buckets_(expected_rows + 1), end_(buckets_ * sizeof(std::uint64_t)) {
  write_at(end_ - 1, std::string(1, '\0'));
}

std::uint64_t item_index::bucket_of(std::string_view key) const {
  return std::hash<std::string_view>()(key) % buckets_ * sizeof(std::uint64_t);
}

std::string item_index::read_at(std::uint64_t position, std::uint64_t bytes) {
  std::string read(bytes, '\0');
  file_.seekg(static_cast<std::streamoff>(position)).read(read.data(), std::ssize(read));
  return read;
}

template <class T>
T item_index::read_at(std::uint64_t position) {
  T object{};
  std::memcpy(&object, read_at(position, sizeof object).data(), sizeof object);
  return object;
}

void item_index::write_at(std::uint64_t position, std::string_view bytes) {
  file_.seekp(static_cast<std::streamoff>(position)).write(bytes.data(), std::ssize(bytes));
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
  const entry_header header{read_at<std::uint64_t>(bucket), 0, open_key_.size(), open_rows_.size()};
  const auto entry = std::string(bytes_of(header)) + open_key_ + open_rows_;
  write_at(end_, entry);
  write_at(bucket, bytes_of(end_));
  end_ += entry.size();
  ++untaken_;
  open_rows_.clear();
}

item_index::found_items item_index::take(std::string_view key, std::uint64_t user, std::size_t rows_max) {
  write_open_entry();
  found_items found;
  for (auto position = read_at<std::uint64_t>(bucket_of(key)); position != 0 && found.rows.size() <= rows_max;) {
    auto header = read_at<entry_header>(position);
    const auto body = read_at(position + sizeof header, header.key_bytes + header.row_bytes);
    if (std::string_view(body).substr(0, header.key_bytes) == key) {
      std::ranges::move(decode_rows(std::string_view(body).substr(header.key_bytes)), std::back_inserter(found.rows));
      if (header.user != 0 && header.user != user) found.other_user = header.user;
      if (header.user == 0) {
        header.user = user;
        write_at(position, bytes_of(header));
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
    const auto header = read_at<entry_header>(position);
    position += sizeof header + header.key_bytes;
    if (header.user == 0) return decode_rows(read_at(position, header.row_bytes)).front();
    position += header.row_bytes;
  }
  return std::nullopt;
}

}  // namespace crema::csv
