#include "storage/layout/imported_lines.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/import/line_id.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view line_bits_prefix = "import/lines/", line_checksums_prefix = "import/texts/";  // FROZEN
// Format 11 stored one sum for each block. It goes when the block is next written, because an erasure must not leave it behind.
constexpr std::string_view line_sums_prefix = "import/checksums/";
// A commit rewrites the whole entry of each line that it adds, so an entry of checksums has fewer lines than a block of bits.
constexpr std::uint64_t checksums_per_entry = 64, line_checksum_bytes = 4;  // FROZEN

// The lines of one entry: the import's id, and the number of the first line.
using line_group = std::pair<std::uint64_t, std::uint64_t>;

line_group group_of(line_id line, std::uint64_t size) { return {line.import_id, line.number - (line.number - 1) % size}; }

std::string line_group_key(std::string_view prefix, line_group group) {
  return std::string(prefix) + number_key(group.first) + number_key(group.second);
}

bool has_line_bit(std::string_view bits, std::uint64_t at) {
  return at / 8 < bits.size() && (static_cast<unsigned char>(bits[at / 8]) >> (at % 8) & 1U) != 0;
}

std::uint64_t line_checksum_at(std::string_view entry, std::uint64_t at) {
  std::uint64_t checksum = 0;
  for (const char byte : entry.substr(std::min(at * line_checksum_bytes, entry.size()), line_checksum_bytes))
    checksum = checksum << 8U | static_cast<unsigned char>(byte);
  return checksum;
}

// Calls `edit` for each line, with the entry that holds it, and the line's position there. Reads and writes each entry once.
void edit_line_entries(write_transaction& tx, std::string_view prefix, std::uint64_t size, std::span<const idempotency_key> lines,
                       const auto& edit) {
  for (auto line = lines.begin(); line != lines.end();) {
    const auto group = group_of(line_id::of(*line), size);
    const auto key = line_group_key(prefix, group);
    std::string entry(tx.get(table::meta, key).value_or(""));
    for (; line != lines.end() && group_of(line_id::of(*line), size) == group; ++line)
      edit(entry, line_id::of(*line).number - group.second, *line);
    tx.put(table::meta, key, entry);
    if (const auto sum = line_group_key(line_sums_prefix, group); tx.get(table::meta, sum)) tx.erase(table::meta, sum);
  }
}

}  // namespace

std::optional<std::uint64_t> imported_lines::checksum_of(const snapshot& now, const idempotency_key& line) {
  const auto id = line_id::of(line);
  const auto found = within(now, {id.import_id, id.number, id.number});
  return found.empty() ? std::nullopt : std::optional(found.front().checksum);
}

std::vector<line_checksum> imported_lines::within(const snapshot& now, const line_range& lines) {
  std::vector<line_checksum> all;
  for (line_id line{lines.import_id, lines.first}; line.number <= lines.last;) {
    const auto block = group_of(line, per_block), entry = group_of(line, checksums_per_entry);
    const std::string bits(now.get(table::meta, line_group_key(line_bits_prefix, block)).value_or(""));
    const auto checksums = bits.empty() ? "" : now.get(table::meta, line_group_key(line_checksums_prefix, entry)).value_or("");
    const auto end = std::min(lines.last + 1, bits.empty() ? block.second + per_block : entry.second + checksums_per_entry);
    for (; line.number < end; ++line.number)
      if (has_line_bit(bits, line.number - block.second))
        all.push_back({line.number, line_checksum_at(checksums, line.number - entry.second)});
  }
  return all;
}

void imported_lines::add(write_transaction& tx, std::span<idempotency_key> lines) {
  const auto place = [](const idempotency_key& line) { return group_of(line_id::of(line), 1); };
  if (!std::ranges::is_sorted(lines, {}, place)) std::ranges::sort(lines, {}, place);
  edit_line_entries(tx, line_bits_prefix, per_block, lines, [](std::string& bits, std::uint64_t at, const idempotency_key&) {
    bits.resize(per_block / 8);
    bits[at / 8] = static_cast<char>(static_cast<unsigned char>(bits[at / 8]) | 1U << (at % 8));
  });
  edit_line_entries(tx, line_checksums_prefix, checksums_per_entry, lines, [](std::string& entry, std::uint64_t at, const auto& line) {
    entry.resize(std::max(entry.size(), (at + 1) * line_checksum_bytes));
    entry.replace(at * line_checksum_bytes, line_checksum_bytes, number_key(line.fingerprint).substr(8 - line_checksum_bytes));
  });
}

std::vector<imported_lines> imported_lines::of_import(const snapshot& now, std::uint64_t import_id) {
  std::vector<imported_lines> all;
  const auto prefix = std::string(line_bits_prefix) + number_key(import_id);
  const auto at = now.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) {
    auto& block = all.emplace_back(imported_lines{tail_number(at->key()), std::string(at->value()), 0});
    for (const auto& line : within(now, {import_id, block.first, block.first + per_block - 1}))
      block.checksum = block.checksum && line.checksum != 0 ? std::optional(*block.checksum + line.checksum) : std::nullopt;
  }
  return all;
}

std::uint64_t imported_lines::count(const snapshot& now) {
  std::uint64_t lines = 0;
  const auto at = now.open(table::meta);
  for (bool there = at->seek(line_bits_prefix); there && at->key().starts_with(line_bits_prefix); there = at->next())
    for (const char byte : at->value()) lines += static_cast<std::uint64_t>(std::popcount(static_cast<unsigned char>(byte)));
  return lines;
}

}  // namespace crema::storage
