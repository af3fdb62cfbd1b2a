// A system that has only payments, and the statements and calls that its tests share.
#pragma once

#include <string>
#include <vector>

#include <crema/system_builder.hpp>
#include <crema/testing/given_when_then.hpp>
#include "modules/payments/checkout.hpp"

namespace crema::payments::test {

inline const system_declaration& declared() {
  static const auto all = [] {
    system_builder s("shop");
    declare(s, "/shop?order={id}");
    return std::move(s).build();
  }();
  return all;
}

inline system_settings settings_for(const std::string& provider_name) {
  auto all = testing::defaults_of(declared());
  all["payment.provider"] = provider_name;
  all["payment.publicUrl"] = "https://shop.example/";
  return all;
}

inline const std::string own_reference = "11-" + testing::random_token();
inline const money won_4500{4500, "KRW"};

/// An aggregate that applies its own decisions, and gives each decision different tokens.
template <class State>
struct running : lookups {
  explicit running(const std::string& provider_name = "stripe") : settings(settings_for(provider_name)) {}

  /// The names of the events and then of the calls, or "rejected". Events that only carry totals are left out.
  template <class Command>
  std::string tell(const Command& c) {
    last = decide(s, c, given{now, now, static_cast<std::int64_t>(id), exists, &settings, {}, this});
    if (!last) return "rejected";
    std::string names;
    for (const auto& e : last->events) {
      declared().recorder_of(e.type())->evolver_of(e.type())->evolve(&s, e.data());
      if (const auto name = e.type().name; !name.ends_with("BalanceChanged") && !name.ends_with("ItemChanged") && name != "RefundDueRaised")
        names.append(names.empty() ? "" : " ").append(name);
      events.push_back(e);
      exists = true;
      if constexpr (std::same_as<State, checkout>) exists = !archived(s);
    }
    for (const auto& made : last->calls) {
      declared().service_for(made);  // throws unless this provider declares it
      names.append(names.empty() ? "" : " ").append(made.call.type().name);
    }
    return names;
  }
  template <class Call>
  Call called() const {
    return testing::as<Call>(last->calls.at(0).call);
  }
  /// Left minus right.
  std::int64_t difference(std::string_view invariant_name) const {
    std::int64_t sum = 0;
    for (const auto& invariant : declared().invariants)
      for (const auto& entry : invariant.entries)
        for (const auto& e : events)
          if (invariant.name == invariant_name && entry.event == &e.type())
            sum += entry.amount(e.data()) * (entry.side == invariant_side::left ? 1 : -1);
    return sum;
  }

  reference_rows rows_of(const record_type&) override { return {}; }
  const reference_row* row_with_id(const record_type&, std::uint64_t) override { return nullptr; }
  const reference_row* row_with_key(const record_type&, std::string_view) override { return nullptr; }
  std::span<const reference_row> search(crema::detail::search_request) override { return {}; }
  std::string random_token() override { return testing::random_token(++tokens); }

  system_settings settings;
  std::uint64_t id = 11;
  State s{};
  bool exists = false;
  timestamp now = testing::default_time;
  std::uint64_t tokens = 0;
  testing::decision last{nothing()};
  std::vector<value> events;
};

}  // namespace crema::payments::test
