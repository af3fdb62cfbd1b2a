// The lowest o_id that a district has in NEW-ORDER. The specification has no such table: it replaces a search, because a rule cannot use a
// finder.
#pragma once

#include "fields.hpp"

namespace domain {

struct oldest_o_id {
  std::int64_t oldest_o_id = 0;
  static field_list fields() { return {field<&oldest_o_id::oldest_o_id>("oldest_o_id").mandatory().at_least(1)}; }
};

struct backlog_moved : event<"BacklogMoved", district_id, oldest_o_id> {};

struct backlog : state<"backlog", district_id, oldest_o_id> {};

struct open_backlog : command<"open_backlog", district_id, oldest_o_id> {};
struct deliver_oldest : command<"deliver_oldest", district_id, carrier_id> {};

/// The o_id of the delivered order, or 0 if no order of the district was waiting.
struct backlog_reply : named<"backlog_reply", o_id> {};

result<outcome> decide(const backlog&, const open_backlog&, const given&);
result<outcome> decide(const backlog&, const deliver_oldest&, const given&);

}  // namespace domain
