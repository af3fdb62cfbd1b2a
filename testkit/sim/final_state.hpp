// The input of the checks, once a run is quiescent: rows, views, journal, notifications, and the clients' responses.
#pragma once

#include <limits>
#include <map>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include "core/ports/system_facade.hpp"
#include "storage/layout/record.hpp"
#include "storage/store.hpp"
#include "testkit/sim/request_record.hpp"
#include "testkit/sim/sent_request.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::sim {

struct final_state {
  const system_declaration& system;
  const system_settings& settings;
  const system_facade& facade;
  const storage::store& store;
  /// The records of all shards, merged by sequence. In contrast, `store` and `letters` belong to the first shard only.
  std::vector<storage::journal_record> journal;
  const std::vector<request_record>& requests;
  const std::vector<testing::recording_sink::letter>& letters;
  bool of_cluster = false;
  bool rejection_may_be_one_event = false;  ///< whether a rejected transaction may record exactly one event; copied from the workload
  /// Timers that are due after this wall-clock time need not have fired.
  std::int64_t timers_end_ms = std::numeric_limits<std::int64_t>::max();
  std::vector<testing::virtual_node*> shards = {};
  std::vector<sent_request> sent = {};        ///< the requests that were sent to external services
  std::vector<std::string> of_services = {};  ///< external_world::transcript()
  bool is_restored = false;                   ///< whether the run had a restore, so that the journal may lack records

  template <record Row>
  std::map<std::uint64_t, Row> rows(std::string_view context) const {
    return read<Row>({false, system.context_named(context).index});
  }
  template <record Row>
  std::map<std::uint64_t, Row> view(std::string_view name) const {
    for (const auto& v : system.views)
      if (v.name == name) return read<Row>({true, v.index});
    throw std::logic_error("there is no view '" + std::string(name) + "'");
  }
  /// Every recorded event of a type.
  template <record Event>
  std::vector<std::pair<std::uint64_t, Event>> recorded() const {
    std::vector<std::pair<std::uint64_t, Event>> all;
    for (const auto& r : journal)
      for (const auto& e : r.events)
        if (const auto* found = e.template as<Event>()) all.emplace_back(r.subject.id, *found);
    return all;
  }
  /// The successful (2xx) requests with this HTTP method to the collection or its resources.
  std::vector<const request_record*> granted(http::method verb, std::string_view collection) const {
    std::vector<const request_record*> all;
    for (const auto& a : requests)
      if (a.granted && a.verb == verb && collection_of(a.path) == collection) all.push_back(&a);
    return all;
  }

 private:
  template <record Row>
  std::map<std::uint64_t, Row> read(collection_ref from) const {
    std::map<std::uint64_t, Row> all;
    page_request every;
    every.limit = 100000;
    every.bytes_max = UINT64_MAX;
    const auto page = facade.list(from, every);
    for (const auto& r : page->rows) all.emplace(r.id, *r.row.template as<Row>());
    return all;
  }
};

}  // namespace crema::sim
