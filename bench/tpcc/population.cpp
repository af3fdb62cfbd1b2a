#include "bench/tpcc/population.hpp"

#include <cstdio>
#include <stdexcept>
#include <vector>

#include "bench/tpcc/dice.hpp"
#include "bench/tpcc/row.hpp"

namespace tpcc {
namespace {

std::uint64_t seed(int n) { return static_cast<std::uint64_t>(n); }

int oldest_new_order(const scale& size) { return size.customers * 7 / 10 + 1; }

void address(row& r, dice& d) {
  r("street_1", d.letters(10, 20))("street_2", d.letters(10, 20))("city", d.letters(10, 20));
  r("region", d.letters(2, 2))("zip", d.digits(4) + "11111");
}

/// A customer, and also the order with that number.
struct position {
  position(int n, const scale& size) : w(n / size.customers / 10 + 1), d(n / size.customers % 10 + 1), id(n % size.customers + 1) {}
  int w, d, id;
};

std::string warehouse(row r, int n, const scale&) {
  dice d(1'000'000'000 + seed(n));
  r("w_id", n + 1)("name", d.letters(6, 10));
  address(r, d);
  return r("tax", d.between(0, 2000))("ytd", 30'000'000).end();
}

std::string district(row r, int n, const scale& size) {
  dice d(2'000'000'000 + seed(n));
  r("w_id", n / 10 + 1)("d_id", n % 10 + 1)("name", d.letters(6, 10));
  address(r, d);
  r("tax", d.between(0, 2000))("ytd", 3'000'000)("next_o_id", size.customers + 1);
  return r.end();
}

std::string item(row r, int n, const scale&) {
  dice d(3'000'000'000 + seed(n));
  if (!r.is_json) r("i_id", n + 1);  // in Crema, it is the id of the line
  r("i_im_id", d.between(1, 10'000))("i_name", d.letters(14, 24))("i_price", d.between(100, 10'000));
  return r("i_data", d.brand()).end();
}

std::string stock(row r, int n, const scale& size) {
  dice d(4'000'000'000 + seed(n));
  r("w_id", n / size.items + 1)("i_id", n % size.items + 1)("s_quantity", d.between(10, 100))("s_ytd", 0)("s_order_cnt", 0)("s_remote_cnt",
                                                                                                                            0);
  r.open("s_dist", "[");
  for (int i = 0; i < 10; ++i) r("", d.letters(24, 24));
  return r.close("]")("s_data", d.brand()).end();
}

std::string customer(row r, int n, const scale& size) {
  dice d(5'000'000'000 + seed(n));
  const position at(n, size);
  r("w_id", at.w)("d_id", at.d)("c_id", at.id)("c_first", d.letters(8, 16))("c_middle", "OE");
  r("c_last", at.id <= 1000 ? dice::last_name(at.id - 1) : d.last_name(size, 157));
  address(r, d);
  r("c_phone", d.digits(16));
  r("c_credit", d.percent(10) ? "BC" : "GC")("c_credit_lim", 5'000'000)("c_discount", d.between(0, 5000));
  return r("c_balance", -1000)("c_ytd_payment", 1000)("c_payment_cnt", 1)("c_delivery_cnt", 0)("c_data", d.letters(300, 500)).end();
}

std::string history(row r, int n, const scale& size) {
  dice d(6'000'000'000 + seed(n));
  const position at(n, size);
  return r("w_id", at.w)("d_id", at.d)("c_w_id", at.w)("c_d_id", at.d)("c_id", at.id)("amount", 1000)("h_data", d.letters(12, 24)).end();
}

struct old_order : position {
  old_order(int n, const scale& size) : position(n, size), roll(7'000'000'000 + seed(n)), items(size.items) {
    customer = (id * 1103 + d * 331) % size.customers + 1;  // a permutation, because 1103 is prime
    carrier = id < oldest_new_order(size) ? roll.between(1, 10) : 0;
    lines = roll.between(5, 15);
  }
  row& head(row& r) const { return carrier != 0 ? r("o_id", id)("carrier_id", carrier) : r("o_id", id).null("carrier_id"); }
  row& next_line(row& r) {
    r("i_id", roll.between(1, items))("supply_w_id", w)("quantity", 5)("amount", carrier != 0 ? 0 : roll.between(1, 999'999));
    return r("dist_info", roll.letters(24, 24));
  }
  dice roll;
  int items, customer, carrier, lines;
};

std::string order(row r, int n, const scale& size) {
  old_order o(n, size);
  o.head(r("w_id", o.w)("d_id", o.d)("c_id", o.customer));
  if (!r.is_json) return r("", o.lines).end();
  r.open("lines", "[");
  for (int i = 0; i < o.lines; ++i) o.next_line(r.open("", "{")).close("}");
  return r.close("]").end();
}
std::string order_lines(row, int n, const scale& size) {
  old_order o(n, size);
  std::string all;
  for (int i = 1; i <= o.lines; ++i) {
    row r(false);
    o.next_line(r("", o.w)("", o.d)("", o.id)("", i));
    if (i > 1) all += '\n';
    all += (o.carrier != 0 ? r("", "now") : r.null("")).end();
  }
  return all;
}
std::string new_order(row r, int n, const scale& size) {
  const position at(n, size);
  return at.id < oldest_new_order(size) ? "" : r("", at.w)("", at.d)("", at.id).end();
}

struct table {
  std::string sql_name;
  const char* command;  // null: Crema derives these rows from those of another table
  int rows;
  std::string (*make)(row, int, const scale&);
};

std::vector<table> tables(const scale& size) {
  const int customers = size.warehouses * 10 * size.customers;
  return {{"warehouse", "import_warehouse", size.warehouses, warehouse},
          {"district", "import_district", size.warehouses * 10, district},
          {"item", "import_item", size.items, item},
          {"stock", "import_stock", size.warehouses * size.items, stock},
          {"customer", "import_customer", customers, customer},
          {"history", "import_payment", customers, history},
          {"orders", "import_order", customers, order},
          {"order_line", nullptr, customers, order_lines},
          {"new_order", nullptr, customers, new_order}};
}

}  // namespace

void print_import_lines(const scale& size) {
  for (const auto& t : tables(size))
    for (int n = 0; t.command != nullptr && n < t.rows; ++n) {
      const auto id = t.make == item ? "\"id\":" + std::to_string(n + 1) + ',' : "";
      std::printf("{\"command\":\"%s\",%s\"fields\":%s}\n", t.command, id.c_str(), t.make(row(), n, size).c_str());
    }
}

void print_copy_lines(const std::string& name, const scale& size) {
  for (const auto& t : tables(size)) {
    if (t.sql_name != name) continue;
    for (int n = 0; n < t.rows; ++n)
      if (const auto lines = t.make(row(false), n, size); !lines.empty()) std::puts(lines.c_str());
    return;
  }
  throw std::runtime_error("there is no table " + name);
}

}  // namespace tpcc
