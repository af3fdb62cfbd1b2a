// WAREHOUSE, found by its w_id.
#pragma once

#include "fields.hpp"

namespace domain {

using warehouse_row = facts<w_id, place, tax, ytd>;

struct warehouse_imported : event<"WarehouseImported", warehouse_row> {};
struct warehouse_paid : event<"WarehousePaid", amount, payment_no, ytd> {};

struct warehouse : state<"warehouse", warehouse_row> {};

struct import_warehouse : command<"import_warehouse", warehouse_row> {};
struct read_warehouse : command<"read_warehouse", w_id> {};
struct pay_warehouse : command<"pay_warehouse", w_id, amount, payment_no> {};

struct warehouse_reply : named<"warehouse_reply", place, tax> {};

result<outcome> decide(const warehouse&, const import_warehouse&, const given&);
result<outcome> decide(const warehouse&, const read_warehouse&, const given&);
result<outcome> decide(const warehouse&, const pay_warehouse&, const given&);

}  // namespace domain
