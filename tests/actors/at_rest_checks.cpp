#include "tests/actors/at_rest_checks.hpp"

#include "actors/supervision/services.hpp"
#include "core/encoding/codec.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/queries/queries.hpp"
#include "storage/tables/projection.hpp"

namespace crema::testing {

std::map<std::string, std::string> table_of(const storage::store& s, storage::table t) {
  std::map<std::string, std::string> all;
  const auto now = s.read();
  const auto at = now->open(t);
  for (bool there = at->seek({}); there; there = at->next()) all.emplace(at->key(), at->value());
  return all;
}

std::unique_ptr<storage::store> copy_of(const storage::store& s) {
  auto copy = storage::make_memory_store();
  const auto t = copy->write();
  for (std::size_t i = 0; i < storage::table_count; ++i)
    for (const auto& [key, bytes] : table_of(s, static_cast<storage::table>(i))) t->put(static_cast<storage::table>(i), key, bytes);
  t->commit();
  return copy;
}

std::map<std::pair<std::uint16_t, std::uint64_t>, std::string> view_rows_of(const storage::store& s, const system_declaration& system) {
  std::map<std::pair<std::uint16_t, std::uint64_t>, std::string> all;
  page_request every;
  every.limit = 100000;
  for (const auto& v : system.views) {
    const auto page = storage::list_rows(*s.read(), v.resource, every, 100000);
    for (const auto& r : page->rows) encode_fields(r.row.type(), r.row.data(), all[{v.index, r.id}]);
  }
  return all;
}

void check_disk(stepped_node& n) {
  const auto report = storage::verify(*n.disk(), n.system(), [](const std::string&, std::uint64_t) {});
  CHECK(report.faults == std::vector<std::string>{});
  const auto rebuilt = copy_of(*n.disk());
  storage::rebuild_views(*rebuilt, n.system(), [](const std::string&, std::uint64_t) {});
  CHECK(view_rows_of(*n.disk(), n.system()) == view_rows_of(*rebuilt, n.system()));
}

void check_at_rest(stepped_node& n) {
  CHECK(n.failed_with.empty());
  CHECK(n.rows_in(storage::table::outbox) == 0);
  CHECK(n.rows_in(storage::table::timers) == 0);
  auto& s = n.shared();
  for (std::size_t i = 0; i < s.contexts.size(); ++i) {
    CAPTURE(n.system().contexts[i].name);
    CHECK(s.contexts[i].outbox == 0);
    CHECK(s.contexts[i].timers == 0);
    CHECK(s.contexts[i].mailbox == 0);
    CHECK(s.contexts[i].partitions_closed == 0);
    CHECK(s.contexts[i].bulkhead.in_flight == 0);
    CHECK(s.contexts[i].bulkhead.queued == 0);
  }
  CHECK(s.transactions.held_locks().empty());
  CHECK(s.requests.in_flight == 0);
  CHECK(s.requests.queued == 0);
  CHECK(n.node().ready());
  check_disk(n);
}

}  // namespace crema::testing
