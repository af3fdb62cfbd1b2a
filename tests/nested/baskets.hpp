// A system for tests that has each kind of nested field: lists of scalars, of records and of lists, an optional record, and money.
#pragma once

#include <crema/money.hpp>
#include <crema/phone_numbers.hpp>
#include <crema/system_builder.hpp>

namespace crema::baskets {

enum class basket_status : std::uint8_t { open, extended };
constexpr auto texts(basket_status) { return one_of("Open", "Extended"); }

struct line {
  std::string name;
  std::int64_t qty = 1;
  money price{};
  std::int64_t position = 0;
  static field_list fields() {
    return {field<&line::name>("name").mandatory().length(1, 20).with_example("\"tea\""),
            field<&line::qty>("qty").at_least(0).alias("quantity"), field<&line::price>("price").mandatory().at_least(0),
            field<&line::position>("position").hide()};
  }
};

inline std::optional<std::string> last_four(std::string_view card) {
  return card.size() < 4 ? std::nullopt : std::optional(std::string(card.substr(card.size() - 4)));
}

struct contact {
  std::string phone;
  std::optional<std::string> card{};
  static field_list fields() {
    return {field<&contact::phone>("phone").mandatory().with_format(phone_numbers::format).is_personal(),
            field<&contact::card>("card").sanitized_by(last_four, "have four digits or more", "^[0-9]{4,19}$").is_personal()};
  }
};

struct address {
  std::string city;
  calendar_date day{};
  std::optional<timestamp> at{};
  decimal weight{};
  bool rings = true;
  static field_list fields() {
    return {field<&address::city>("city").is_personal(), field<&address::day>("day"), field<&address::at>("at"),
            field<&address::weight>("weight"), field<&address::rings>("rings")};
  }
};

struct lines {
  std::vector<line> lines{};
  static field_list fields() { return {field<&lines::lines>("lines").mandatory().items(1, 3)}; }
};
struct seats {
  std::vector<std::int64_t> seats{};
  static field_list fields() { return {field<&seats::seats>("seats").items(0, 3).at_least(1)}; }
};
struct extras {
  std::vector<contact> contacts{};
  std::optional<address> delivery{};
  std::optional<std::vector<std::vector<std::optional<std::int64_t>>>> grid{};
  static field_list fields() {
    return {field<&extras::contacts>("contacts").items(0, 2), field<&extras::delivery>("delivery"),
            field<&extras::grid>("grid").items(0, 2).items(0, 3).at_most(9)};
  }
};
struct total {
  money total{};
  static field_list fields() { return {field<&total::total>("total")}; }
};
struct seat {
  std::int64_t seat = 0;
  static field_list fields() { return {field<&seat::seat>("seat").mandatory()}; }
};
struct other_seats {
  std::optional<std::vector<std::int64_t>> seats{};
  static field_list fields() { return {field<&other_seats::seats>("seats").items(0, 3).at_least(1).allow_omitted()}; }
};

using basket_facts = facts<lines, seats, extras, total>;
struct basket : state<"basket", basket_facts, status<basket_status>> {};
struct basket_opened : event<"BasketOpened", basket_facts> {};
struct seats_changed : event<"SeatsChanged", seats> {};
struct open_basket : command<"open_basket", lines, seats, extras> {};
struct change_seats : command<"change_seats", other_seats> {};
struct add_seat : command<"add_seat", seat> {};

inline void evolve(basket& s, const basket_opened& e) { s = compose<basket>(s, e); }
inline void evolve(basket& s, const seats_changed& e) { s.seats = e.seats; }

inline result<outcome> decide(const basket&, const open_basket& c, const given&) {
  auto e = compose<basket_opened>(c, total{});
  std::int64_t position = 0;
  for (auto& l : e.lines) {
    const auto price = multiply(l.price, l.qty);
    const auto sum = price ? add(e.total, *price) : price;
    if (!sum) return sum.why();
    e.total = *sum;
    l.position = ++position;
  }
  return record_event(std::move(e));
}
inline result<outcome> decide(const basket& s, const change_seats& c, const given&) {
  return record_event<seats_changed>(seats{c.seats.value_or(s.seats)});
}
/// Relies on the node to enforce the list's limit.
inline result<outcome> decide(const basket& s, const add_seat& c, const given&) {
  auto more = s.seats;
  more.push_back(c.seat);
  return record_event<seats_changed>(seats{more});
}

struct numbers {
  std::int64_t number = 0;
  std::int64_t before = 0;  ///< the last basket before it that has its first product
  static field_list fields() { return {field<&numbers::number>("number"), field<&numbers::before>("before")}; }
};
struct packing_list : row<"packing_list", basket_facts, numbers> {};

struct counted {
  std::int64_t till = 1;
  std::int64_t count = 1;
  static field_list fields() { return {field<&counted::till>("till"), field<&counted::count>("count")}; }
};
struct taking : row<"taking", counted, total> {};

inline void declare(system_builder& s) {
  s.context<basket>("basket", "basket", "baskets")
      .handles<open_basket, change_seats, add_seat>()
      .records<basket_opened, seats_changed>()
      .on_create<open_basket>()
      .on_patch<change_seats>()
      .on_status<add_seat>("Extended")
      .finder("findBySeat", &basket::seats)
      .finder("findByPhone", inside(&basket::contacts, &contact::phone))
      .finder("findByCityAndCurrency", inside(&basket::delivery, &address::city), inside(&basket::lines, &line::price, &money::currency))
      .sum_all("sum")
      .sum_all("sumByStatus", &basket::status);
  s.view<packing_list>("basket", "packingList", "packingLists")
      .per_aggregate()
      .finder("findByName", inside(&packing_list::lines, &line::name))
      .on<basket_opened>([](rows<packing_list>& all, const basket_opened& e, const event_meta& m) {
        all.put(m.id, compose<packing_list>(e, numbers{m.id}));
      })
      .on<seats_changed>([](rows<packing_list>& all, const seats_changed& e, const event_meta& m) {
        all.update(m.id, [&](packing_list& r) { r.seats = e.seats; });
      });
  s.view<taking>("basket", "taking", "takings")
      .per_aggregate()
      .finder("findByTill", &taking::till)
      .sum("sumByTill", "findByTill")
      .on<basket_opened>(
          [](rows<taking>& all, const basket_opened& e, const event_meta& m) { all.put(m.id, compose<taking>(e, counted{})); });
}

inline system_declaration declaration() {
  system_builder s("baskets");
  declare(s);
  return std::move(s).build();
}

/// Also sets `before`, to test last() with a finder inside a list. For one shard only: no placement allows a search among other baskets.
inline system_declaration declaration_with_search() {
  auto system = declaration();
  system.views.front().projections.front().apply = [](row_store& store, const void* event, const event_meta& m) {
    const auto& e = *static_cast<const basket_opened*>(event);
    rows<packing_list> all(store);
    const auto before = all.last("findByName", {std::string_view(e.lines.front().name)});
    all.put(m.id, compose<packing_list>(e, numbers{m.id, before ? before->number : 0}));
  };
  return system;
}

}  // namespace crema::baskets
