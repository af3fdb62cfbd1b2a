#include "views.hpp"

namespace crema::breakfast {

void apply(rows<my_order>& all, const ordered& e, const event_meta& m) {
  all.put(m.id, compose<my_order>(e, shown_order{m.id}, shown_catalog{e.catalog_id}, shown_delivery{std::nullopt, e.status}));
}

void apply(rows<my_order>& all, const delivery_facts& e, const event_meta& m) {
  all.update(m.id, [&](my_order& row) {
    row.delivery_id = m.id;
    row.status = e.status;
  });
}

void apply(rows<delivery_note>& all, const ordered& e, const event_meta& m) {
  all.put(m.id, compose<delivery_note>(e, shown_order{m.id}, shown_catalog{e.catalog_id}));
}

void apply(rows<delivery_note>& all, const delivery_facts&, const event_meta& m) {
  all.update(m.id, [](delivery_note& row) { row.address.reset(); });
}

void apply(rows<catalog_view>& all, const catalog_facts& e, const event_meta& m) {
  all.put(m.id, compose<catalog_view>(e, offered_catalog{m.id}));
}

void apply(rows<catalog_view>& all, const catalog_removed&, const event_meta& m) { all.erase(m.id); }

// Canceling an order returns stock even to a food that was removed. update() ignores a missing row, so the food does not reappear.
void apply(rows<catalog_view>& all, const stock_changed& e, const event_meta& m) {
  all.update(m.id, [&](catalog_view& row) { row.stock = e.stock; });
}

}  // namespace crema::breakfast
