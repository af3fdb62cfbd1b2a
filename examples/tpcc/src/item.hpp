// ITEM. It is reference data, so a rule in any shard reads it without an ask. The id of its aggregate is its i_id.
#pragma once

#include "fields.hpp"

namespace domain {

struct i_offer {
  std::string i_name;
  std::int64_t i_price = 0;
  static field_list fields() {
    return {field<&i_offer::i_name>("i_name").length(0, 24), field<&i_offer::i_price>("i_price").at_least(0).at_most(10'000)};
  }
};
struct i_details {
  std::int64_t i_im_id = 0;
  std::string i_data;
  static field_list fields() { return {field<&i_details::i_im_id>("i_im_id"), field<&i_details::i_data>("i_data").length(0, 50)}; }
};
using item_row = facts<i_offer, i_details>;

struct item_imported : event<"ItemImported", item_row> {};

struct item : state<"item", item_row> {};

struct import_item : command<"import_item", item_row> {};

inline result<outcome> decide(const item&, const import_item& c, const given& g) {
  if (g.exists) return rejection::already("item", "imported");
  return record_event<item_imported>(c);
}

inline rejection unknown_item() { return rejection::invalid("wanted", "Item number is not valid."); }

/// An order line counts as a brand item if the data of both its item and its stock contain "ORIGINAL".
inline bool is_original(const std::string& data) { return data.find("ORIGINAL") != std::string::npos; }

}  // namespace domain
