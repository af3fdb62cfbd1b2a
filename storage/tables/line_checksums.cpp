#include "storage/tables/line_checksums.hpp"

#include <vector>

#include "storage/journal/stored_journal.hpp"
#include "storage/layout/imported_lines.hpp"

namespace crema::storage {

namespace {

// Returns the lines of the next records, from the sequence `from` on. Moves `from` past those records, or sets it to 0 at the end.
std::vector<idempotency_key> next_imported_lines(const snapshot& now, const type_catalog& types, std::uint64_t& from) {
  constexpr std::size_t records_max = 65'536;
  std::vector<idempotency_key> lines;
  journal_reader reader(now, from);
  for (std::size_t records = 0; records < records_max; ++records) try {
      const auto raw = reader.next();
      if (!raw) {
        from = 0;
        break;
      }
      if (raw->sequence < from) continue;
      from = raw->sequence + 1;
      const auto key = decode_body(raw->sequence, raw->partition, raw->body, types).idempotency;
      if (key && key->is_of_import) lines.push_back(*key);
    } catch (const decode_error&) {  // `crema verify` reports the damage
    } catch (const storage_error& e) {
      if (e.code() != storage_errc::corrupt) throw;
    }
  return lines;
}

}  // namespace

void derive_line_checksums(store& s, const type_catalog& types) {
  const auto all = imported_lines::count(*s.read());
  for (std::uint64_t from = 1, found = 0; from != 0 && found < all;) {
    auto lines = next_imported_lines(*s.read(), types, from);
    found += lines.size();
    const auto tx = s.write();
    imported_lines::add(*tx, lines);
    tx->commit();
  }
}

}  // namespace crema::storage
