#include "storage/tables/stored_books.hpp"

#include <algorithm>

#include "storage/layout/layout.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

shard_id book_peers(const system_declaration& system, shard_position in) noexcept {
  return in.shards > 1 && std::ranges::any_of(system.books, &book_declaration::may_cross_shards) ? in.shards : 0;
}

std::optional<stored_books> stored_books::read(const snapshot& s, const system_declaration& system) {
  const auto bytes = s.get(table::meta, books_key());
  if (!bytes) return std::nullopt;
  wire::reader in(*bytes);
  stored_books books{in.varint(), {wire::unzigzag(in.varint())}};
  if (in.rest().starts_with('\0')) {  // the sums begin with the length of a text that is not empty
    in.byte();
    for (auto left = in.varint(); left > 0; --left) books.peers.push_back({in.varint(), in.varint()});
  }
  books.sums = in.rest();
  if (books.peers.size() != book_peers(system, read_shard_position(s))) return std::nullopt;
  return books;
}

std::string stored_books::encode() const {
  std::string out;
  wire::put_varint(out, position);
  wire::put_varint(out, wire::zigzag(at.ms));
  if (!peers.empty()) wire::put_varint(out.append(1, '\0'), peers.size());
  for (const auto& p : peers) {
    wire::put_varint(out, p.position);
    wire::put_varint(out, p.owed_before);
  }
  return out.append(sums);
}

}  // namespace crema::storage
