// A small system for the tests of the test kit, with bugs that a test can plant. It uses only the public headers.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/money.hpp>

namespace crema::box_office {

inline constexpr std::chrono::days hold_time{30};

enum class order_status : std::uint8_t { held, confirmed, expired };
constexpr auto texts(order_status) { return one_of("Held", "Confirmed", "Expired"); }

struct seat {
  std::int64_t number = 0;
  money price;
  static field_list fields() {
    return {field<&seat::number>("number").mandatory().at_least(1).at_most(50),
            field<&seat::price>("price").mandatory().at_least(1).at_most(9000)};
  }
};
struct booking {
  std::vector<seat> seats;
  std::string buyer;
  static field_list fields() {
    return {field<&booking::seats>("seats").mandatory().items(1, 4), field<&booking::buyer>("buyer").mandatory().length(2, 20)};
  }
};
struct total {
  std::int64_t total = 0;
  static field_list fields() { return {field<&total::total>("total")}; }
};

struct place : command<"place", booking> {};
struct confirm : command<"confirm"> {};
struct expire : command<"expire"> {};
struct placed : event<"Placed", booking, total, status<order_status>> {};
struct confirmed : event<"Confirmed", status<order_status>> {};
struct expired : event<"Expired", total, status<order_status>> {};
struct order : state<"order", booking, total, status<order_status>> {};

struct charge : command<"charge", total> {};
struct refund : command<"refund"> {};
struct is_refunded {
  bool is_refunded = false;
  static field_list fields() { return {field<&is_refunded::is_refunded>("isRefunded").hide()}; }
};
struct charged : event<"Charged", total> {};
struct refunded : event<"Refunded", total, is_refunded> {};
struct payment : state<"payment", total, is_refunded> {};
inline bool archived(const payment& s) { return s.is_refunded; }

struct till {
  std::int64_t till = 0;
  static field_list fields() { return {field<&till::till>("till")}; }
};
struct takings : row<"takings", till, total> {};

result<outcome> decide(const order&, const place&, const given&);
result<outcome> decide(const order&, const confirm&, const given&);
result<outcome> decide(const order&, const expire&, const given&);

enum class bug : std::uint8_t {
  none,
  no_refund,            ///< an order that expires keeps its payment
  impure_notification,  ///< the text of a notification counts in a variable
  impure,               ///< a rule counts in a variable
  needs_password,       ///< only the buyer "sesame" may order
  endless_timer,        ///< a confirmed order sets its timer again and again
  late_confirm,         ///< an order that has expired can be confirmed
};

system_declaration declare(bug planted = bug::none, bool with_view = true);

}  // namespace crema::box_office
