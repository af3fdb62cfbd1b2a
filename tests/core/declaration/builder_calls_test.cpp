// No call of a builder is lost. In generated sequences, either each call has its effect, or build() names each mistake.
#include <crema/system_builder.hpp>

#include <catch2/catch.hpp>
#include <random>
#include <set>
#include <stdexcept>

namespace crema::builder_calls_test {

using Catch::Contains;
using std::chrono::milliseconds;

struct amount {
  std::int64_t amount = 0;
  static field_list fields() { return {field<&amount::amount>("amount")}; }
};
struct no_part {
  std::int64_t unlisted = 0;
};
struct order : state<"order", amount>, no_part {};

}  // namespace crema::builder_calls_test

// Hides the unlisted member from the check of fields(), so that the builder's own check is reached.
template <>
inline constexpr crema::detail::struct_info crema::detail::info_of<crema::builder_calls_test::order>{&typeid(builder_calls_test::order)};

namespace crema::builder_calls_test {

struct wallet : state<"wallet", amount> {};
struct page : row<"page", amount> {};
struct placed : event<"Placed", amount> {};
struct place : command<"place", amount> {};
struct amend : command<"amend", amount> {};
struct open_wallet : command<"open_wallet", amount> {};
struct credit : command<"credit", amount> {};
struct debit : command<"debit", amount> {};
struct expire : command<"expire", amount> {};  // has no key
struct diary : state<"diary", amount> {};
struct remind : command<"remind", amount> {};
struct ship : call<"ship", amount> {};
struct track : call<"track", amount> {};
struct recall : call<"recall", amount> {};

result<outcome> decide(const amount&, const amount&, const given&) { return nothing(); }

template <class T>
auto always(T constant) {
  return [constant](const auto&...) { return constant; };
}
const auto no_request = always(http_request{});
const auto no_result = always(call_result{});
std::string name(int n) { return "n" + std::to_string(n); }

// A valid system. Its builders are kept while more parts are declared.
struct draft {
  system_builder s{"generated"};
  context_builder<order> orders =
      s.context<order>("order", "order", "orders").handles<place, amend>().records<placed>().finder("find", &order::amount);
  context_builder<wallet> wallets =
      s.context<wallet>("wallet", "wallet", "wallets").handles<open_wallet, credit, debit, expire>().keyed_by<open_wallet>(always("own"));
  service_builder carrier = s.external("carrier");
  call_builder<ship> shipping = carrier.call<ship>(no_request, no_result);
  view_builder<page> pages = s.view<page>("order", "page", "pages").per_aggregate();
  context_builder<diary> diaries = s.context<diary>("diary", "diary", "diaries").handles<remind>();
  schedule_builder nightly = s.schedule<remind>("nightly", "", always(remind{}));
  receiver_builder<placed, placed> told = s.whenever<placed>().tell<amend>();
  invariant_builder<detail::unit_amount> invariant = s.invariant("invariant", "").left("left", adds<placed>).right("right", adds<placed>);
};

struct built {
  const system_declaration s;
  const context_declaration &orders = s.contexts[0], &wallets = s.contexts[1];
  const service_declaration& carrier = *s.contexts[2].service;
  const call_declaration& shipping = carrier.calls[0];
  const placed event{};
  const ship parcel{};
  const order state{};

  bool sends(std::string_view operation, int n) const {
    const auto& verbs = orders.resource->verbs;
    const auto v = std::ranges::find_if(verbs, [&](const auto& one) { return name_of(one) == operation; });
    return v != verbs.end() && v->command == (n == 1 ? &type_of<place>() : &type_of<amend>());
  }
};

template <class Part>
bool has(const std::vector<Part>& parts, const std::string& wanted) {
  return std::ranges::count(parts, wanted, &Part::name) == 1;
}

// A method is called with n = 1, n = 2, or both. The two calls have different arguments.
struct method {
  std::string mistake;  // empty: its calls add up
  void (*call)(draft&, int n);
  bool (*has_effect)(const built&, int n) = nullptr;  // null: any call is the mistake; else only a second one
};

#define CALL(...) [](draft& d, [[maybe_unused]] int n) { (void)(__VA_ARGS__); }
#define EFFECT(...) [](const built& b, [[maybe_unused]] int n) -> bool { return __VA_ARGS__; }

// clang-format off
const std::vector<method> methods{
    {"", CALL(n == 1 ? d.wallets.keyed_by<credit>(always(name(n))) : d.wallets.keyed_by<debit>(always(name(n)))),
     EFFECT(b.wallets.key_of(n == 1 ? value::of(credit{}) : value::of(debit{})) == name(n))},
    {"", CALL(d.orders.finder(name(n), &order::amount)), EFFECT(has(b.orders.resource->finders, name(n)))},
    {"", CALL(d.pages.sum_all(name(n))), EFFECT(has(b.s.views[0].resource.finders, name(n)))},
    {"", CALL(d.orders.permits(name(n), {"read"})),
     EFFECT(std::ranges::count(b.orders.resource->grants, name(n), &grant_declaration::role) == 1)},
    {"", CALL(n == 1 ? d.orders.on_action<place>(name(n)) : d.orders.on_action<amend>(name(n))), EFFECT(b.sends(name(n), n))},
    {"", CALL(d.s.context(name(n))), EFFECT(has(b.s.contexts, name(n)))},
    {"", CALL(d.s.after_restore<remind>(name(n), always(remind{}))), EFFECT(has(b.s.schedules, name(n)))},
    {"", CALL(n == 1 ? (void)d.carrier.call<track>(no_request, no_result) : (void)d.carrier.call<recall>(no_request, no_result)),
     EFFECT(b.carrier.call_of(n == 1 ? type_of<track>() : type_of<recall>()) != nullptr)},
    {"", CALL(d.s.whenever<placed>().tell_each<place>(always(std::vector{place{n}})).at(&place::amount)),
     EFFECT(std::ranges::any_of(b.s.policies, [&](const auto& p) {
       return p.command == &type_of<place>() && p.commands_for(&b.event, {})[0].to == std::uint64_t(n);
     }))},
    {"", CALL(n == 1 ? d.wallets.overlaps<credit>() : d.wallets.overlaps<debit>()),
     EFFECT(b.wallets.may_overlap(n == 1 ? type_of<credit>() : type_of<debit>()) && !b.wallets.may_overlap(type_of<expire>()))},
    {"", CALL(d.shipping.fails_fast().only_reads()), EFFECT(b.shipping.fails_fast && b.shipping.only_reads)},
    {"", CALL(d.nightly.also_after_restore()), EFFECT(b.s.schedules[0].fires_after_restore)},

    {"on_patch twice", CALL(n == 1 ? d.orders.on_patch<place>() : d.orders.on_patch<amend>()), EFFECT(b.sends("change", n))},
    {"on_replace twice", CALL(n == 1 ? d.orders.on_replace<place>() : d.orders.on_replace<amend>()), EFFECT(b.sends("replace", n))},
    {"on_remove twice", CALL(n == 1 ? d.orders.on_remove<place>() : d.orders.on_remove<amend>()), EFFECT(b.sends("remove", n))},
    {"on_status(\"A\") twice", CALL(n == 1 ? d.orders.on_status<place>("A") : d.orders.on_status<amend>("A")), EFFECT(b.sends("A", n))},
    {"placed_by or colocated_with twice", CALL(n == 1 ? d.orders.colocated_with<place>(always(1)) : d.orders.placed_by<amend>(always(2))),
     EFFECT(b.orders.placement_hash(value::of(b.state)) == (n == 1 ? 1 : placement_hash(2)))},
    {"pending_while twice", CALL(d.orders.pending_while(always(n == 1))), EFFECT(b.orders.is_pending(&b.state) == (n == 1))},
    {"'order' has used_when twice", CALL(d.orders.used_when(always(n == 1))), EFFECT(b.orders.is_used({}) == (n == 1))},
    {"guarded_by twice", CALL(d.orders.guarded_by(name(n))), EFFECT(b.orders.bulkhead == name(n))},
    {"stored_as twice", CALL(d.orders.stored_as(name(n + 2))), EFFECT(b.orders.stored_name == name(n + 2))},
    {"and on every row", CALL(n == 1 ? d.pages.permits("clerk", {"read"}) : d.pages.permits_own("clerk", &page::amount, {"read"})),
     EFFECT(b.s.views[0].resource.grants[0].own.has_value() == (n == 2))},
    {"version twice", CALL(d.pages.version(std::uint32_t(n))), EFFECT(int(b.s.views[0].version) == n)},
    {"selects_from twice", CALL(d.pages.selects_from(n == 1 ? "order" : "wallet")), EFFECT(b.s.views[0].source == n - 1)},
    {"projects 'Placed' twice", CALL(d.pages.on<placed>(always(n))), EFFECT(b.s.views[0].projections.size() == 1)},
    {"'Placed' has .at() twice", CALL(d.told.at(always(n))), EFFECT(b.s.policies[0].commands_for(&b.event, {})[0].to == std::uint64_t(n))},
    {"'nightly' has at twice", CALL(d.nightly.at(std::uint64_t(n))), EFFECT(int(b.s.schedules[0].to) == n)},
    {"skips_missed twice", CALL(n == 1 ? d.nightly.skips_missed() : d.nightly.catches_up(5)),
     EFFECT(b.s.schedules[0].catches_up == (n == 1 ? 0U : 5U))},
    {"repeatable_for twice", CALL(d.shipping.repeatable_for(milliseconds(n))), EFFECT(b.shipping.repeatable_for.count() == n)},
    {"takes_up_to twice", CALL(d.shipping.takes_up_to(milliseconds(n))), EFFECT(b.shipping.takes_up_to.count() == n)},
    {"looked_up_by twice", CALL(d.shipping.looked_up_by(always(http_request{"GET", name(n)}), no_result)),
     EFFECT(b.shipping.make_lookup(&b.parcel, {}).target == name(n))},
    {"if_unknown twice", CALL(d.shipping.if_unknown<expire>(always(expire{n}))),
     EFFECT(b.shipping.make_unknown(&b.parcel).as<expire>()->amount == n)},
    {"two secrets", CALL(n == 1 ? d.carrier.secret("key", "") : d.carrier.webhook_secret("key", "")),
     EFFECT(b.carrier.secrets[0].is_for_calls == (n == 1))},
    {"two webhooks", CALL(d.carrier.webhook("/webhooks/a", always(webhook_result{}))), EFFECT(b.carrier.webhooks.size() == 1)},
    {"authorized_by twice", CALL(d.carrier.authorized_by(always(std::vector<http_header>(std::size_t(n))))),
     EFFECT(std::ssize(b.carrier.authorize({})) == n)},
    {"rate_limit twice", CALL(d.carrier.rate_limit(std::uint32_t(n))), EFFECT(int(b.carrier.rate_per_second) == n)},
    {"'carrier' has used_when twice", CALL(d.carrier.used_when(always(n == 1))), EFFECT(b.carrier.is_used({}) == (n == 1))},
    {"checks_settings twice", CALL(d.carrier.checks_settings(always(name(n)))), EFFECT(b.carrier.check_settings({}) == name(n))},
    {"checks_secrets twice", CALL(d.carrier.checks_secrets(always(name(n)))), EFFECT(b.carrier.check_secrets({service_secrets(), system_settings(), false}) == name(n))},
    {"resumes_on twice", CALL(d.carrier.resumes_on<placed>(always(n == 1))), EFFECT(b.carrier.resumes(&b.event, {}) == (n == 1))},
    {"two settings", CALL(d.s.setting({"limit", true, name(n)})), EFFECT(b.s.settings.back().meaning == name(n))},
    {"two event attributes", CALL(d.s.add_event_attribute("me", n == 1)), EFFECT(b.s.event_attributes[0].second == (n == 1))},

    {"'amend' is declared twice", CALL(d.orders.handles<amend>())},
    {"'open_wallet' in keyed_by twice", CALL(d.wallets.keyed_by<open_wallet>(always("other")))},
    {"'place' in keyed_by, but does not handle it", CALL(d.wallets.keyed_by<place>(always("other")))},
    {"'wallet' lets 'place' overlap, but does not handle it", CALL(d.wallets.overlaps<place>())},
    {"'wallet' is declared without_lookups(); add is_reference_data()", CALL(d.wallets.without_lookups())},
    {"no key for 'expire', which a policy sends on", CALL(d.s.whenever<placed>().tell<expire>())},
    {"no key for 'expire', which 'order' asks for", CALL(d.orders.asks<expire>())},
    {"no key for 'expire', which on_create sends", CALL(d.wallets.on_create<expire>())},
    {"no key for 'expire', which the schedule", CALL(d.s.after_restore<expire>("expiry", always(expire{})))},
    {"does not place 'open_wallet'", CALL(d.wallets.placed_by<credit>(&amount::amount))},
    {"remove .at() from 'open_wallet'", CALL(d.s.whenever<placed>().tell<open_wallet>().at(always(n)))},
    {"restrict 'create' by 'amount' too",
     CALL(d.wallets.on_create<open_wallet>().permits("user", {"create"}).permits_own("user", &wallet::amount, {"read"}))},
    {"has no effect", CALL(d.s.whenever<placed>().when(always(true)))},
    {"no context called 'nowhere'", CALL(d.s.whenever<placed>().notify("nowhere", always(notification{})))},
    {"needs a finder 'lost'", CALL(d.s.whenever<placed>().tell_all<amend>("lost"))},
    {"'broken' of 'orders' names a member",
     CALL(d.orders.finder_among("broken", &order::unlisted, {"A"}), d.s.whenever<placed>().tell_all<amend>("broken", n))},
    {"an index of 'orders' names a member", CALL(d.orders.index(&order::unlisted))},
    {"'grouped' of 'orders' names a member", CALL(d.orders.sum_all("grouped", &order::unlisted))},
    {"declare a finder with that name", CALL(d.orders.sum("early", "late"))},
    {"has an empty list of values", CALL(d.orders.finder_among("none", &order::amount, {}))},
    {"has no field to search by", CALL(d.orders.finder("all"))},
    {"the name of a permission", CALL(d.orders.on_status<amend>("read"))},
    {"without a status", CALL(d.orders.on_status<amend>(""))},
    {"ids begin with 1", CALL(d.s.after_restore<amend>("zero", always(amend{})).at(0))},
    {"has no due times", CALL(d.s.after_restore<amend>("timeless", always(amend{})).skips_missed())},
    {"two placements", CALL(d.pages.append_only())},
    {"sets_time_zone twice", CALL(d.diaries.sets_time_zone(&diary::amount).sets_time_zone(&diary::amount))},
    {"left twice", CALL(d.invariant.left("again"))},
    {"right twice", CALL(d.invariant.right("again"))},
    {"sums does not apply", CALL(d.invariant.sums(&amount::amount))},
};
// clang-format on

#undef CALL
#undef EFFECT

using sequence = std::vector<std::pair<const method*, int>>;

// Returns whether it was built.
bool check_sequence(const sequence& calls) {
  draft d;
  std::set<const method*> called, wrong;
  std::string shown;
  for (const auto& [m, n] : calls) {
    m->call(d, n);
    if (!m->mistake.empty() && (m->has_effect == nullptr || !called.insert(m).second)) wrong.insert(m);
    shown += "methods[" + std::to_string(m - methods.data()) + "](" + std::to_string(n) + ") ";
  }
  CAPTURE(shown);
  std::optional<system_declaration> system;
  std::string error;
  try {
    system = std::move(d.s).build();
  } catch (const std::logic_error& e) { error = e.what(); }
  for (const auto* const m : wrong) REQUIRE_THAT(error, Contains(m->mistake));
  if (!wrong.empty()) return false;
  REQUIRE(error == "");
  const built b{std::move(*system)};
  for (const auto& [m, n] : calls) REQUIRE(m->has_effect(b, n));
  return true;
}

TEST_CASE("builder calls: given any sequence, then each call has its effect, or build() names every mistake") {
  sequence all, valid_alone;
  for (const auto& m : methods) {
    check_sequence({{&m, 1}});
    check_sequence({{&m, 1}, {&m, 2}});
    check_sequence({{&m, 2}, {&m, 1}});
    all.insert(all.end(), {{&m, 1}, {&m, 2}});
    if (m.has_effect != nullptr) valid_alone.insert(valid_alone.end(), {{&m, 1}, {&m, 2}});
  }
  check_sequence(all);

  std::mt19937 random(1);
  int accepted = 0;
  for (int round = 0; round < 1000; ++round) {
    auto& pool = round % 2 == 0 ? all : valid_alone;
    std::ranges::shuffle(pool, random);
    accepted += check_sequence({pool.begin(), pool.begin() + 2 + round % 23});
  }
  CHECK(accepted > 100);
}

TEST_CASE("builder calls: given any chain of when and unless, then each reaction needs exactly the conditions before it") {
  constexpr int length = 3, combinations = 1 << length;
  for (int wanted = 0; wanted < combinations; ++wanted) {
    draft d;
    auto chain = d.s.whenever<placed>();
    for (int bit = 0; bit < length; ++bit) {
      const auto has_bit = [bit](const placed& e) { return (e.amount >> bit & 1) != 0; };
      chain = has_bit(placed{wanted}) ? chain.when(has_bit) : chain.unless(has_bit);
      chain.tell<amend>().at(always(1)).tell_all<amend>("find", 1).notify("order", always(notification{}));
    }
    const auto system = std::move(d.s).build();
    for (placed e{}; e.amount < combinations; ++e.amount)
      for (std::size_t bit = 0; bit < length; ++bit) {
        const bool passes = (e.amount ^ wanted) % (2 << bit) == 0;
        CAPTURE(wanted, e.amount, bit);
        CHECK(system.policies.at(bit + 1).commands_for(&e, {}).empty() != passes);
        CHECK(static_cast<bool>(system.fan_outs.at(bit).make(&e, {})) == passes);
        CHECK(system.notifications.at(bit).make(&e, {}).has_value() == passes);
      }
  }
}

template <class Builder>
std::string options_after(Builder b) {
  std::string all;
  if constexpr (requires { b.when(always(true)); }) all += "when";
  if constexpr (requires { b.at(always(1)); }) all += "at";
  return all;
}

TEST_CASE("builder calls: a condition after a reaction, and at() without its tell, do not compile") {
  draft d;
  auto whenever = d.s.whenever<placed>();
  CHECK(options_after(whenever) == "when");
  CHECK(options_after(whenever.unless(always(true))) == "when");
  CHECK(options_after(d.told) == "at");
  CHECK(options_after(d.told.at(always(1))).empty());
  CHECK(options_after(d.told.tell_all<amend>("find", 1)).empty());
  CHECK(options_after(d.told.notify("order", always(notification{}))).empty());
}

TEST_CASE("builder calls: an invariant whose sums is in another expression than its sides is rejected") {
  draft d;
  auto invariant = d.s.invariant("amounts", "");
  invariant.sums(&amount::amount);
  invariant.left("left", adds<placed>).right("right", adds<placed>);
  CHECK_THROWS_WITH(std::move(d.s).build(), Contains("has a mistake:\n  the invariant 'amounts' has a side to which sums does not apply"));
}

enum class tint : std::uint8_t { red, blue };
constexpr auto texts(tint) { return one_of(literal("Red").was_default(), literal("Blue").was_default()); }

struct careless {
  std::int8_t small = 0;
  std::string text;
  bool flag = false;

  static field_list fields() {
    auto n = field<&careless::small>("small").length(1, 2).omitted_if_null(), t = field<&careless::text>("text").at_least(1).alias("flag");
    for (int twice = 0; twice < 2; ++twice) {
      std::move(n).at_least(2).at_most(1).with_example("1").described_as("A.").stored_as("tiny").formerly_defaulted_to(1);
      std::move(t).length(0, 1).with_format(text_format::currency).sanitized_by(nullptr, "", "");
    }
    return {n, t, field<&careless::flag>("flag").mandatory().allow_omitted()};
  }
};
struct form : state<"form", careless, status<tint>> {};

TEST_CASE("builder calls: build() reports each repeated or misplaced option of a field") {
  system_builder s("forms");
  s.context<form>("form", "form", "forms");
  const auto mistake =
      GENERATE(as<std::string>(), "at_least twice", "at_most twice", "with_example twice", "described_as twice", "stored_as twice",
               "formerly_defaulted_to twice", "length twice", "with_format twice", "sanitized_by twice", "was_default twice",
               "'small' is not a text; remove length", "'text' is not a number; remove at_least", "'small' accepts no value",
               "remove omitted_if_null", "remove allow_omitted", "mandatory and allow_omitted", "alias 'flag' twice");
  CHECK_THROWS_WITH(std::move(s).build(), Contains(mistake));
}

TEST_CASE("builder calls: a limit does not admit values that the member would truncate") {
  const auto f = field<&careless::small>("small").at_least(-1000).at_most(1000);
  CHECK(f.min == -128);
  CHECK(f.max == 127);
}

}  // namespace crema::builder_calls_test
