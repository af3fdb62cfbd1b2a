#include "storage/layout/lost_records.hpp"

#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view lost_records_prefix = "lost.records/", lost_arrivals_prefix = "lost.arrivals/";

}  // namespace

void put_lost_records(transaction& tx, std::uint64_t first, std::uint64_t resumes_at) {
  tx.put(table::meta, std::string(lost_records_prefix) + number_key(resumes_at), number_key(first));
}

std::uint64_t end_of_lost_records(const snapshot& s) {
  const auto at = s.open(table::meta);
  return at->seek_before(after_prefix(std::string(lost_records_prefix))) && at->key().starts_with(lost_records_prefix)
             ? tail_number(at->key())
             : 0;
}

bool has_read_lost_records(const snapshot& s, std::uint64_t position) {
  const auto at = s.open(table::meta);
  return at->seek(std::string(lost_records_prefix) + number_key(position)) && at->key().starts_with(lost_records_prefix) &&
         tail_number(at->value()) < position;
}

void put_lost_arrivals(transaction& tx, std::uint64_t number, const lost_arrivals& arrivals) {
  wire::writer out;
  out.varint(arrivals.from);
  out.varint(to_number(arrivals.context));
  out.raw(arrivals.messages);
  tx.put(table::meta, std::string(lost_arrivals_prefix) + number_key(number), out.view());
}

std::vector<std::pair<std::string, lost_arrivals>> read_lost_arrivals(const snapshot& s) {
  std::vector<std::pair<std::string, lost_arrivals>> all;
  const auto at = s.open(table::meta);
  for (bool there = at->seek(lost_arrivals_prefix); there && at->key().starts_with(lost_arrivals_prefix); there = at->next()) {
    wire::reader in(at->value());
    all.emplace_back(at->key(),
                     lost_arrivals{static_cast<shard_id>(in.varint()), static_cast<stored_id>(in.varint()), std::string(in.rest())});
  }
  return all;
}

}  // namespace crema::storage
