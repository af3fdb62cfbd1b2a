// Rules that are correct only if a transaction includes what it reads. None of them has a final check. It uses only the public headers.
//
// Two people have a wallet each. Clients can send only the commands of one scenario, so that these commands often run at the same time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include <crema/system_builder.hpp>

namespace crema::household {

enum class scenario : std::uint8_t {
  joint_limit,   ///< each withdrawal reads the other wallet, because both together must not be overdrawn
  audit,         ///< an audit reads both wallets, while money moves between them
  statement,     ///< a policy reads the wallet that has just received money
  siblings,      ///< two asks of one transaction take money from one wallet
  unique_name,   ///< a new article looks up the names of all articles
  price,         ///< a purchase looks up a price before and after its payment
  first_member,  ///< the first member becomes the administrator
  peeks,         ///< a transaction reads one wallet, so only real time can contradict its answer
  labels,        ///< a wrong hint: labels are declared to overlap, but the last label wins
};

struct person {
  std::int64_t person = 0;
  static field_list fields() { return {field<&person::person>("person").mandatory().at_least(1).at_most(2)}; }
};
struct sum {
  std::int64_t sum = 0;
  static field_list fields() { return {field<&sum::sum>("sum").mandatory().at_least(1).at_most(9)}; }
};
struct cash {
  std::int64_t cash = 0;
  static field_list fields() { return {field<&cash::cash>("cash")}; }
};
struct flag {
  bool flag = false;
  static field_list fields() { return {field<&flag::flag>("flag")}; }
};
struct title {
  std::int64_t title = 0;
  static field_list fields() { return {field<&title::title>("title").mandatory().at_least(1).at_most(40)}; }
};

inline person spouse_of(const person& p) { return {3 - p.person}; }

struct wallet : state<"wallet", person, cash, flag> {};
struct top_up : command<"top_up", person, sum> {};
struct put_in : command<"put_in", person, sum> {};
struct take_out : command<"take_out", person, sum> {};
struct hand_over : command<"hand_over", person, sum> {};
struct give : command<"give", sum> {};
struct withdraw_jointly : command<"withdraw_jointly", sum> {};
struct set_label : command<"set_label", person, flag> {};
struct count_cash : command<"count_cash", person> {};
struct has_ten : command<"has_ten", person> {};
struct peek : command<"peek"> {};
struct cash_changed : event<"CashChanged", person, cash> {};
struct label_set : event<"LabelSet", person, flag> {};
struct cash_is : event<"CashIs", cash> {};
struct has_ten_is : event<"HasTenIs", flag> {};

inline outcome changed_by(const wallet& s, const person& p, std::int64_t by) { return record_event<cash_changed>(p, cash{s.cash + by}); }
inline rejection lacks_cash() { return rejection::conflict("There is not enough cash."); }

inline result<outcome> decide(const wallet& s, const top_up& c, const given&) { return changed_by(s, c, c.sum); }
inline result<outcome> decide(const wallet& s, const put_in& c, const given&) { return changed_by(s, c, c.sum); }
inline result<outcome> decide(const wallet& s, const take_out& c, const given&) {
  if (s.cash < c.sum) return lacks_cash();
  return changed_by(s, c, -c.sum);
}
inline result<outcome> decide(const wallet& s, const hand_over& c, const given& g) {
  if (!g.replies.empty()) return changed_by(s, c, -c.sum);
  if (s.cash < c.sum) return lacks_cash();
  return ask<put_in>(spouse_of(c), sum{c.sum});
}
inline result<outcome> decide(const wallet& s, const give& c, const given& g) { return decide(s, compose<hand_over>(s, c), g); }
inline result<outcome> decide(const wallet& s, const withdraw_jointly& c, const given& g) {
  if (g.replies.empty()) return ask<count_cash>(spouse_of(s));
  if (s.cash + g.reply<cash_is>()->cash < c.sum) return lacks_cash();
  return changed_by(s, s, -c.sum);
}
inline result<outcome> decide(const wallet&, const set_label& c, const given&) { return record_event<label_set>(c); }
inline result<outcome> decide(const wallet& s, const count_cash&, const given&) { return nothing().answering<cash_is>(s); }
inline result<outcome> decide(const wallet& s, const has_ten&, const given&) { return nothing().answering<has_ten_is>(flag{s.cash >= 10}); }
// Leaves no record.
inline result<outcome> decide(const wallet& s, const peek&, const given& g) {
  if (g.replies.empty()) return ask<count_cash>(spouse_of(s));
  return nothing();
}

// Asks for an overlapping step, and answers with the spouse's cash if `flag` is set.
struct pass_gift : command<"pass_gift", person, flag> {};

inline result<outcome> decide(const wallet&, const pass_gift& c, const given& g) {
  if (g.replies.empty()) return ask<put_in>(spouse_of(c), sum{1});
  return nothing().answering<cash_is>(cash{c.flag ? g.reply<cash_changed>()->cash : 0});
}

struct errand : state<"errand", person, cash> {};
struct move_cash : command<"move_cash", person, sum> {};
struct move_quietly : command<"move_quietly", person, sum> {};
struct donate : command<"donate", sum> {};
struct spend_twice : command<"spend_twice", person, sum> {};
struct run_audit : command<"run_audit"> {};
struct check_savings : command<"check_savings"> {};
struct label_both : command<"label_both", flag> {};
struct send_gift : command<"send_gift", flag> {};
struct cash_moved : event<"CashMoved", person> {};
struct errand_done : event<"ErrandDone", cash> {};

inline auto both_sides(const person& from, const sum& s) { return ask_all(ask<take_out>(from, s), ask<put_in>(spouse_of(from), s)); }

inline result<outcome> decide(const errand&, const move_cash& c, const given& g) {
  if (g.replies.empty()) return both_sides(c, c);
  return record_event<cash_moved>(spouse_of(c));
}
inline result<outcome> decide(const errand&, const move_quietly& c, const given& g) {
  if (g.replies.empty()) return both_sides(c, c);
  return nothing();
}
inline result<outcome> decide(const errand&, const donate& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask<put_in>(person{1}, c), ask<put_in>(person{2}, c));
  return record_event<errand_done>(cash{});
}
inline result<outcome> decide(const errand&, const spend_twice& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask<hand_over>(c), ask<take_out>(c));
  return record_event<errand_done>(cash{});
}
inline result<outcome> decide(const errand&, const run_audit&, const given& g) {
  if (g.replies.empty()) return ask_all(ask<count_cash>(person{1}), ask<count_cash>(person{2}));
  const auto both = g.replies_of<cash_is>();
  return record_event<errand_done>(cash{both.at(0).cash + both.at(1).cash});
}
inline result<outcome> decide(const errand&, const check_savings&, const given& g) {
  if (g.replies.empty()) return ask_all(ask<has_ten>(person{1}), ask<count_cash>(person{2}));
  return record_event<errand_done>(cash{g.reply<has_ten_is>()->flag ? g.reply<cash_is>()->cash : 0});
}
inline result<outcome> decide(const errand&, const label_both& c, const given& g) {
  if (g.replies.empty()) return ask_all(ask<set_label>(person{1}, c), ask<set_label>(person{2}, c));
  return record_event<errand_done>(cash{});
}
inline result<outcome> decide(const errand&, const send_gift& c, const given& g) {
  if (g.replies.empty()) return ask<pass_gift>(person{1}, c);
  return record_event<errand_done>(*g.reply<cash_is>());
}

struct statement : state<"statement", cash> {};
struct write_statement : command<"write_statement", person> {};
struct statement_written : event<"StatementWritten", cash> {};

inline result<outcome> decide(const statement&, const write_statement& c, const given& g) {
  if (g.replies.empty()) return ask<count_cash>(c);
  return record_event<statement_written>(*g.reply<cash_is>());
}

struct article : state<"article", title, sum> {};
struct add_article : command<"add_article", title, sum> {};
struct reprice : command<"reprice", sum> {};
struct article_set : event<"ArticleSet", title, sum> {};

inline result<outcome> decide(const article&, const add_article& c, const given& g) {
  if (std::ranges::any_of(g.all<article>(), [&](const reference_row& r) { return r.state.as<article>()->title == c.title; }))
    return rejection::conflict("This title is taken.");
  return record_event<article_set>(c);
}
inline result<outcome> decide(const article& s, const reprice& c, const given&) { return record_event<article_set>(s, c); }

struct buy_first_article : command<"buy_first_article", person> {};

inline result<outcome> decide(const errand&, const buy_first_article& c, const given& g) {
  if (g.all<article>().empty()) return rejection::conflict("There is no article.");
  const sum price = *g.all<article>().front().state.as<article>();
  if (g.replies.empty()) return ask<take_out>(c, price);
  return record_event<errand_done>(cash{price.sum});
}

struct club : state<"club", title> {};
struct found_club : command<"found_club", title> {};
struct club_founded : event<"ClubFounded", title> {};
struct visit_club : command<"visit_club", title, flag> {};

inline result<outcome> decide(const club&, const found_club& c, const given&) { return record_event<club_founded>(c); }
// Looks the club up by its key if `flag` is set, and otherwise by its id.
inline result<outcome> decide(const errand&, const visit_club& c, const given& g) {
  const auto* const found = c.flag ? g.find<club>(std::to_string(c.title)) : g.find<club>(c.title);
  return record_event<errand_done>(cash{found != nullptr ? 1 : 0});
}

struct member : state<"member", flag> {};
struct join : command<"join"> {};
struct member_joined : event<"MemberJoined", flag> {};

inline result<outcome> decide(const member&, const join&, const given& g) { return record_event<member_joined>(flag{!g.any<member>()}); }

inline system_declaration declare(scenario chosen) {
  system_builder s("household");
  auto wallets = s.context<wallet>("wallet", "wallet", "wallets");
  wallets.handles<top_up, put_in, take_out, hand_over, give, withdraw_jointly, set_label, count_cash, has_ten, peek, pass_gift>()
      .records<cash_changed, label_set>()
      .asks<put_in, count_cash>()
      .overlaps<put_in, set_label>()
      .keyed_by<top_up, put_in, take_out, hand_over, set_label, count_cash, has_ten, pass_gift>(
          [](const auto& c) { return std::to_string(c.person); });
  auto errands = s.context<errand>("errand", "errand", "errands");
  errands.handles<move_cash, move_quietly, donate, spend_twice, run_audit, check_savings, label_both, buy_first_article>()
      .handles<send_gift, visit_club>()
      .records<cash_moved, errand_done>()
      .asks<put_in, take_out, hand_over, set_label, count_cash, has_ten, pass_gift>();
  s.context<statement>("statement", "statement", "statements").handles<write_statement>().records<statement_written>().asks<count_cash>();
  auto articles = s.context<article>("article", "article", "articles");
  articles.handles<add_article, reprice>().records<article_set>().is_reference_data();
  auto clubs = s.context<club>("club", "club", "clubs").handles<found_club>().records<club_founded>().is_reference_data();
  clubs.keyed_by<found_club>([](const found_club& c) { return std::to_string(c.title); });
  auto members = s.context<member>("member", "member", "members");
  members.handles<join>().records<member_joined>();

  switch (chosen) {
    case scenario::joint_limit: wallets.on_create<top_up>().on_action<withdraw_jointly>("withdraw").on_action<peek>("peek"); break;
    case scenario::audit:
      wallets.on_create<top_up>().on_action<give>("give");
      errands.on_create<run_audit>();
      break;
    case scenario::statement:
      wallets.on_create<top_up>();
      errands.on_create<move_cash>();
      s.whenever<cash_moved>().tell<write_statement>();
      break;
    case scenario::siblings:
      wallets.on_create<top_up>();
      errands.on_create<spend_twice>();
      break;
    case scenario::unique_name: articles.on_create<add_article>(); break;
    case scenario::price:
      wallets.on_create<top_up>();
      articles.on_create<add_article>().on_action<reprice>("reprice");
      errands.on_create<buy_first_article>();
      break;
    case scenario::first_member: members.on_create<join>(); break;
    case scenario::peeks: wallets.on_create<top_up>().on_action<peek>("peek"); break;
    case scenario::labels: errands.on_create<label_both>(); break;
  }
  return std::move(s).build();
}

}  // namespace crema::household
