#include "views.hpp"

namespace crema::breakfast {

void apply(rows<my_order>& all, const ordered& e, const event_meta& m) {
  all.put(m.id, compose<my_order>(e, shown_order{m.number()}, shown_catalog{e.catalog_id}, shown_delivery{std::nullopt, e.status}));
}

void apply(rows<my_order>& all, const delivery_facts& e, const event_meta& m) {
  all.update(m.id, [&](my_order& row) {
    row.delivery_id = m.number();
    row.status = e.status;
  });
}

void apply(rows<my_order>& all, const delivery_ordered& e, const event_meta& m) {
  const delivery_facts& reported = e;
  if (e.status == delivery_status::ordered) return apply(all, reported, m);
  all.update(m.id, [&](my_order& row) { row.delivery_id = m.number(); });  // its cancel may still fail
}

// Applies the delta instead of the total, which may include stock taken by a chain that is not confirmed yet.
void apply(rows<catalog_view>& all, const catalog_facts& e, const event_meta& m) {
  all.upsert(m.id,
             [&](catalog_view& row) { row = compose<catalog_view>(e, offered_catalog{m.number()}, stock{row.stock + e.stock_change}); });
}

void apply(rows<catalog_view>& all, const catalog_removed&, const event_meta& m) { all.erase(m.id); }

// Updates only the stock: a step that is confirmed late carries an outdated name and price.
void apply(rows<catalog_view>& all, const stock_changed& e, const event_meta& m) {
  all.update(m.id, [&](catalog_view& row) { row.stock += e.stock_change; });
}

}  // namespace crema::breakfast
