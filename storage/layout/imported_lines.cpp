#include "storage/layout/imported_lines.hpp"

#include <algorithm>
#include <utility>

#include "core/import/line_id.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view line_bits_prefix = "import/lines/", line_checksums_prefix = "import/checksums/";  // FROZEN

// Identifies a block: the import's id, and the number of the block's first line.
using line_block = std::pair<std::uint64_t, std::uint64_t>;

std::uint64_t position_in_block(const idempotency_key& line) { return (line_id::of(line).number - 1) % imported_lines::per_block; }

line_block block_of_line(const idempotency_key& line) {
  const auto id = line_id::of(line);
  return {id.import_id, id.number - position_in_block(line)};
}

std::string line_block_key(std::string_view prefix, line_block block) {
  return std::string(prefix) + number_key(block.first) + number_key(block.second);
}

}  // namespace

bool imported_lines::contains(const snapshot& now, const idempotency_key& line) {
  const auto stored = now.get(table::meta, line_block_key(line_bits_prefix, block_of_line(line))).value_or("");
  const auto at = position_in_block(line);
  return at / 8 < stored.size() && (static_cast<unsigned char>(stored[at / 8]) >> (at % 8) & 1U) != 0;
}

void imported_lines::add(write_transaction& tx, std::span<idempotency_key> lines) {
  // Lines commit almost in the order of their file, so the lines of a block are nearly always adjacent.
  if (!std::ranges::is_sorted(lines, {}, block_of_line)) std::ranges::sort(lines, {}, block_of_line);
  for (auto line = lines.begin(); line != lines.end();) {
    const auto block = block_of_line(*line);
    const auto bits_key = line_block_key(line_bits_prefix, block), sum_key = line_block_key(line_checksums_prefix, block);
    std::string stored(tx.get(table::meta, bits_key).value_or(""));
    const auto sum_before = read_number(tx, table::meta, sum_key);
    auto sum = sum_before.value_or(0);
    bool is_erased = !stored.empty() && !sum_before;
    stored.resize(per_block / 8);
    for (; line != lines.end() && block_of_line(*line) == block; ++line) {
      const auto at = position_in_block(*line);
      stored[at / 8] = static_cast<char>(static_cast<unsigned char>(stored[at / 8]) | 1U << (at % 8));
      sum += line->fingerprint;
      is_erased = is_erased || line->fingerprint == 0;
    }
    tx.put(table::meta, bits_key, stored);
    if (is_erased)
      tx.erase(table::meta, sum_key);
    else
      tx.put(table::meta, sum_key, number_key(sum));
  }
}

std::string imported_lines::checksum_key(const idempotency_key& line) { return line_block_key(line_checksums_prefix, block_of_line(line)); }

std::vector<imported_lines> imported_lines::of_import(const snapshot& now, std::uint64_t import_id) {
  std::vector<imported_lines> all;
  const auto prefix = std::string(line_bits_prefix) + number_key(import_id);
  const auto at = now.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) {
    auto& block = all.emplace_back(imported_lines{tail_number(at->key()), std::string(at->value()), std::nullopt});
    block.checksum = read_number(now, table::meta, line_block_key(line_checksums_prefix, {import_id, block.first}));
  }
  return all;
}

}  // namespace crema::storage
