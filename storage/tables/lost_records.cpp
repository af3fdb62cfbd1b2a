#include "storage/tables/lost_records.hpp"

#include <limits>

#include "storage/kv/directory/not_current.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view lost_records_prefix = "lost.records/";

}  // namespace

std::vector<sequence_range> read_lost_records(const snapshot& s) {
  std::vector<sequence_range> all;
  const auto at = s.open(table::meta);
  for (bool there = at->seek(lost_records_prefix); there && at->key().starts_with(lost_records_prefix); there = at->next())
    all.push_back({tail_number(at->value()), tail_number(at->key())});
  if (const auto pending = pending_recovery::read(s); pending && pending->forks.empty())
    all.push_back({pending->first_lost, std::numeric_limits<std::uint64_t>::max()});
  return all;
}

void put_lost_records(write_transaction& tx, std::uint64_t first, std::uint64_t resumes_at) {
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

void reject_if_gone_back(const snapshot& s) {
  if (const auto cause = s.get(table::meta, gone_back_key)) throw not_current(*cause);
}

std::string pending_recovery::encode() const {
  std::string out;
  wire::put_varint(out, first_lost);
  for (const auto fork : forks) wire::put_varint(out, fork);
  return out;
}

std::optional<pending_recovery> pending_recovery::read(const snapshot& s) {
  const auto bytes = s.get(table::meta, key);
  if (!bytes) return std::nullopt;
  wire::reader in(*bytes);
  pending_recovery found{in.varint()};
  while (!in.done()) found.forks.push_back(in.varint());
  return found;
}

}  // namespace crema::storage
