// The revenue of the periods that began in one month. The id of a row is that month: /revenues/202701.
#pragma once

#include <crema/declaration.hpp>

#include "invoice.hpp"

namespace domain {

struct takings {
  std::int64_t invoices = 0;
  money net;
  static field_list fields() { return {field<&takings::invoices>("invoices"), field<&takings::net>("net")}; }
};
struct revenue : row<"revenue", takings> {};

inline void apply(rows<revenue>& all, const invoice_paid& e, const event_meta&) {
  all.upsert(e.start.yyyymmdd / 100, [&](revenue& month) {
    month.invoices += 1;
    month.net += e.price;
  });
}

inline void apply(rows<revenue>& all, const invoice_disputed& e, const event_meta&) {
  all.upsert(e.start.yyyymmdd / 100, [&](revenue& month) { month.net -= e.price; });
}

}  // namespace domain
