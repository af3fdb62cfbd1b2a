// A system for tests of merge patches. Its rule is the obvious one: it copies the fields of the command.
#pragma once

#include <crema/money.hpp>
#include <crema/system_builder.hpp>

namespace crema::customers {

struct address {
  std::string city;
  std::optional<std::string> region{};
  static field_list fields() { return {field<&address::city>("city"), field<&address::region>("region")}; }
};

struct details {
  std::string phone;
  std::optional<std::string> fax{};
  std::int64_t discount = 0;
  std::optional<address> office{};
  money credit{};
  std::vector<std::string> tags{};
  static field_list fields() {
    return {field<&details::phone>("phone"),   field<&details::fax>("fax"),       field<&details::discount>("discount"),
            field<&details::office>("office"), field<&details::credit>("credit"), field<&details::tags>("tags").items(0, 3)};
  }
};

struct customer : state<"customer", details> {};
struct details_set : event<"DetailsSet", details> {};
struct register_customer : command<"register_customer", details> {};
struct change_customer : command<"change_customer", details> {};

inline result<outcome> decide(const customer&, const register_customer& c, const given&) { return record_event<details_set>(c); }
inline result<outcome> decide(const customer&, const change_customer& c, const given&) { return record_event<details_set>(c); }

inline system_declaration declaration() {
  system_builder s("customers");
  s.context<customer>("customer", "customer", "customers")
      .handles<register_customer, change_customer>()
      .records<details_set>()
      .on_create<register_customer>()
      .on_patch<change_customer>();
  return std::move(s).build();
}

}  // namespace crema::customers
