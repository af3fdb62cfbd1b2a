// A small system that lives long: members with points, and their visits as children.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::club {

struct name {
  std::string name;
  static field_list fields() { return {field<&name::name>("name").is_personal()}; }
};
struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct points {
  std::int64_t points = 0;
  static field_list fields() { return {field<&points::points>("points")}; }
};
struct member_id {
  std::int64_t member_id = 0;
  static field_list fields() { return {field<&member_id::member_id>("memberId")}; }
};
struct due {
  timestamp due;
  static field_list fields() { return {field<&due::due>("due")}; }
};

struct member : state<"member", name, points> {};
struct join : command<"join", name, amount> {};
struct spend : command<"spend", amount> {};
struct spend_at : command<"spend_at", due, amount> {};
struct double_points : command<"double_points"> {};
struct check_in : command<"check_in"> {};
struct joined : event<"Joined", name> {};
struct spent : event<"Spent", amount> {};
struct doubled : event<"Doubled", points> {};
struct checked_in : event<"CheckedIn", name> {};

struct visit : state<"visit", member_id, name, points> {};
struct begin_visit : command<"begin_visit", member_id> {};
struct walk_in : command<"walk_in", name, member_id> {};
struct add_guest : command<"add_guest", name> {};
struct sum_points : command<"sum_points"> {};
struct visit_began : event<"VisitBegan", member_id> {};
struct guest_added : event<"GuestAdded", name> {};
struct points_summed : event<"PointsSummed", points> {};

struct turnover : row<"turnover", amount> {};

inline void evolve(member& s, const spent&) { ++s.points; }
inline bool archived(const member& s) { return s.points == 3; }

inline result<outcome> decide(const member&, const join& c, const given&) { return record_event<joined>(c).also<spent>(c); }
inline result<outcome> decide(const member&, const spend& c, const given&) { return record_event<spent>(c); }
inline result<outcome> decide(const member&, const spend_at& c, const given&) { return nothing().then_at(c.due, compose<spend>(c)); }
inline result<outcome> decide(const member& s, const double_points&, const given&) { return record_event<doubled>(points{2 * s.points}); }
inline result<outcome> decide(const member& s, const check_in&, const given&) { return record_event<checked_in>(s); }
inline result<outcome> decide(const visit&, const begin_visit& c, const given&) { return record_event<visit_began>(c); }
inline result<outcome> decide(const visit&, const walk_in& c, const given&) { return record_event<guest_added>(c).also<visit_began>(c); }
inline result<outcome> decide(const visit&, const add_guest& c, const given&) { return record_event<guest_added>(c); }
inline result<outcome> decide(const visit&, const sum_points&, const given& g) {
  points sum;
  for (const auto& m : g.all<member>()) sum.points += m.state.as<member>()->points;
  return record_event<points_summed>(sum);
}

inline constexpr std::int64_t unexpected_amount = 666;

struct edition {
  bool counts_amounts = false;  ///< evolve adds the amount instead of 1, and throws for unexpected_amount
  std::uint32_t version = 1;
  std::int64_t fee = 0;  ///< the projection adds it
  std::uint32_t view_version = 1;
  bool is_reference_data = false;
  std::function<void(system_builder&, context_builder<visit>&)> more{};
};

inline system_declaration declaration(const edition& e = {}) {
  system_builder s("club");
  auto members = s.context<member>("member", "member", "members");
  members.version(e.version).handles<join, spend, spend_at, double_points, check_in>().records<spent, joined, doubled, checked_in>();
  members.on_create<join>().placed_by<join>(&join::name).finder("findByPoints", &member::points);
  if (e.is_reference_data) members.is_reference_data();
  auto visits = s.context<visit>("visit", "visit", "visits");
  visits.child_of<begin_visit>("member", &visit::member_id);
  visits.handles<begin_visit, add_guest, sum_points>().records<visit_began, guest_added, points_summed>();
  s.whenever<checked_in>().tell<begin_visit>(id_as<member_id>);
  auto view = s.view<turnover>("member", "turnover", "turnovers");
  view.version(e.view_version).per_aggregate().on<spent>([fee = e.fee](rows<turnover>& all, const spent& by, const event_meta& m) {
    if (fee < 0) throw std::runtime_error("the fee is negative");
    all.upsert(m.id, [&](turnover& t) { t.amount += by.amount + fee; });
  });
  if (e.more) e.more(s, visits);
  auto system = std::move(s).build();
  if (e.counts_amounts)
    system.contexts[0].events[0].evolve = [](void* state, const void* event) {
      const auto by = static_cast<const spent*>(event)->amount;
      if (by == unexpected_amount) throw std::runtime_error("this amount is not expected");
      static_cast<member*>(state)->points += by;
    };
  return system;
}

}  // namespace crema::club
