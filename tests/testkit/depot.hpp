// Keyed stocks, and parcels that go through six steps.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::depot {

struct sku {
  std::string sku;
  static field_list fields() { return {field<&sku::sku>("sku").mandatory().length(1, 8)}; }
};
struct qty {
  std::int64_t qty = 1;
  static field_list fields() { return {field<&qty::qty>("qty").at_least(1).at_most(100)}; }
};
struct ref {
  std::int64_t ref = 0;
  static field_list fields() { return {field<&ref::ref>("ref")}; }
};
struct left {
  std::int64_t left = 0;
  static field_list fields() { return {field<&left::left>("left")}; }
};
struct line : facts<sku, qty> {};
struct lines {
  std::vector<line> lines;
  static field_list fields() { return {field<&lines::lines>("lines").mandatory().items(1, 3)}; }
};
struct progress {
  std::int64_t step = 0, notes = 0;
  std::string problem{};
  static field_list fields() {
    return {field<&progress::step>("step"), field<&progress::notes>("notes"), field<&progress::problem>("problem")};
  }
};

struct stock : state<"stock", sku, left> {};
struct received : event<"Received", sku, left, ref> {};
struct moved : event<"Moved", left> {};
struct receive : command<"receive", sku, qty, ref> {};
struct recount : command<"recount", qty> {};
struct take : command<"take", sku, qty> {};
inline result<outcome> decide(const stock& s, const receive& c, const given&) { return record_event<received>(c, left{s.left + c.qty}); }
inline result<outcome> decide(const stock&, const recount& c, const given&) { return record_event<moved>(left{c.qty}); }
inline result<outcome> decide(const stock& s, const take& c, const given&) {
  if (s.left < c.qty) return rejection::conflict("Not enough of " + c.sku + ".");
  return record_event<moved>(left{s.left - c.qty});
}

struct parcel : state<"parcel", lines, progress> {};
struct opened : event<"Opened", lines> {};
struct progressed : event<"Progressed", progress> {};
struct open_parcel : command<"open_parcel", lines> {};
struct note : command<"note", hidden<progress>> {};
struct pick : command<"pick"> {};
struct pack : command<"pack"> {};
struct ship : command<"ship"> {};
struct deliver : command<"deliver"> {};
struct send_back : command<"send_back"> {};
inline result<outcome> decide(const parcel&, const open_parcel& c, const given&) { return record_event<opened>(c); }
inline result<outcome> decide(const parcel& s, const note& c, const given&) {
  return record_event<progressed>(progress{s.step, s.notes + 1, c.problem});
}
template <record Step>
result<outcome> decide(const parcel& s, const Step&, const given&) {
  return record_event<progressed>(progress{s.step + 1, s.notes, s.problem});
}

struct total : row<"total", sku, left> {};

struct options {
  bool places_stocks = false, answers_rejections = true;
  std::uint32_t version = 1;
};

inline system_declaration declare(options o = {}) {
  system_builder s("depot");
  auto stocks = s.context<stock>("stock", "stock", "stocks").handles<receive, recount, take>().records<received, moved>();
  stocks.version(o.version).keyed_by<receive, take>(&sku::sku).on_create<receive>().finder("findByLeft", &stock::left);
  stocks.on_action<recount>("recount").on_action<take>("take").permits_own("supplier", &stock::sku, {"read", "recount"});
  if (o.places_stocks) stocks.placed_by<receive, take>([](const auto& c) { return c.sku.substr(0, 1); });

  const auto at = [](std::int64_t step) { return [step](const parcel& p) { return p.step == step; }; };
  auto parcels = s.context<parcel>("parcel", "parcel", "parcels").handles<open_parcel, note, pick, pack, ship, deliver, send_back>();
  parcels.records<opened, progressed>().on_create<open_parcel>().on_action<pick>("pick", at(0)).on_action<pack>("pack", at(1));
  parcels.on_action<ship>("ship", at(2)).on_action<deliver>("deliver", at(3)).on_action<send_back>("return", at(4));
  if (o.answers_rejections)
    parcels.on_rejected<take, note>([](const take&, const rejection& why) { return compose<note>(progress{0, 0, why.detail}); });

  s.whenever<opened>().tell_each<take>([](const opened& e) {
    std::vector<take> all;
    for (const auto& l : e.lines) all.push_back(compose<take>(l));
    return all;
  });
  s.whenever<received>().when(&received::ref).tell<note>([](const received&) { return note{}; }).at(&received::ref);
  s.view<total>("parcel", "total", "totals").keyed_by(&total::sku).on<opened>([](rows<total>& all, const opened& e, const event_meta&) {
    for (const auto& l : e.lines) all.upsert(l.sku, [&](total& t) { t.left += l.qty; });
  });
  return std::move(s).build();
}

inline receive goods(std::string name, std::int64_t units, std::int64_t for_parcel = 0) {
  return compose<receive>(sku{std::move(name)}, qty{units}, ref{for_parcel});
}
inline open_parcel parcel_of(std::string name, std::int64_t units = 1) {
  return compose<open_parcel>(lines{{line{{sku{std::move(name)}, qty{units}}}}});
}

}  // namespace crema::depot
