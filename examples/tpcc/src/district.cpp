// The rules of a district.
#include "district.hpp"

namespace domain {

result<outcome> decide(const district&, const import_district& c, const given& g) {
  if (g.exists) return rejection::already("district", "imported");
  return record_event<district_imported>(c);
}

result<outcome> decide(const district& s, const read_district&, const given& g) {
  if (!g.exists) return rejection::no_such("district");
  return nothing().answering<district_reply>(s);
}

result<outcome> decide(const district& s, const take_number& c, const given& g) {
  if (!g.exists) return rejection::no_such("district");
  return record_event<number_taken>(c, next_o_id{s.next_o_id + 1}).answering<district_reply>(s);
}

result<outcome> decide(const district& s, const pay_district& c, const given& g) {
  if (!g.exists) return rejection::no_such("district");
  return record_event<district_paid>(c, ytd{s.ytd + c.amount}).answering<district_reply>(s);
}

}  // namespace domain
