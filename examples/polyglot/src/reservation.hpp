// The reservation of an order's ingredients at the inventory, which is a Python service. It has the same id as its order.
//
// Pure; called by the reservation's entity, one message at a time.
#pragma once

#include <cstdint>
#include <string>

#include <crema/decider.hpp>
#include "behaviors/cafeteria/fields.hpp"

namespace polyglot {

using crema::cafeteria::product_name;
using crema::cafeteria::qty;

enum class reservation_status : std::uint8_t { requested, reserved, refused, released };
constexpr auto texts(reservation_status) { return crema::one_of("Requested", "Reserved", "Refused", "Released"); }

/// Identifies the reservation at the inventory. The order's id would not do, because a restore can reuse it.
struct reference {
  std::string reference{};
  static crema::field_list fields() { return {crema::field<&reference::reference>("reference")}; }
};

using reservation_facts = crema::facts<reference, product_name, qty, crema::status<reservation_status>>;

struct stock_requested : crema::event<"StockRequested", reservation_facts> {};
struct stock_reserved : crema::event<"StockReserved", reservation_facts> {};
struct stock_refused : crema::event<"StockRefused", reservation_facts> {};
struct stock_released : crema::event<"StockReleased", reservation_facts> {};

struct reservation : crema::state<"reservation", reservation_facts> {};

struct request_stock : crema::command<"request_stock", product_name, qty> {};
struct release_stock : crema::command<"release_stock", product_name, qty> {};
struct note_reserved : crema::command<"note_reserved"> {};
struct note_refused : crema::command<"note_refused"> {};

struct put_reservation : crema::call<"put_reservation", reference, product_name, qty> {};
struct delete_reservation : crema::call<"delete_reservation", reference> {};

crema::result<crema::outcome> decide(const reservation&, const request_stock&, const crema::given&);
crema::result<crema::outcome> decide(const reservation&, const release_stock&, const crema::given&);
crema::result<crema::outcome> decide(const reservation&, const note_reserved&, const crema::given&);
crema::result<crema::outcome> decide(const reservation&, const note_refused&, const crema::given&);

}  // namespace polyglot
