// The rules of a warehouse. Its replies have no total, so payments may overlap.
#include "warehouse.hpp"

namespace domain {

result<outcome> decide(const warehouse&, const import_warehouse& c, const given& g) {
  if (g.exists) return rejection::already("warehouse", "imported");
  return record_event<warehouse_imported>(c);
}

result<outcome> decide(const warehouse& s, const read_warehouse&, const given& g) {
  if (!g.exists) return rejection::no_such("warehouse");
  return nothing().answering<warehouse_reply>(s);
}

result<outcome> decide(const warehouse& s, const pay_warehouse& c, const given& g) {
  if (!g.exists) return rejection::no_such("warehouse");
  return record_event<warehouse_paid>(c, ytd{s.ytd + c.amount}).answering<warehouse_reply>(s);
}

}  // namespace domain
