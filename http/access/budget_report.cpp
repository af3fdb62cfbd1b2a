#include "http/access/budget_report.hpp"

#include "core/base/telemetry/log.hpp"
#include "core/queries/health_report.hpp"

namespace crema::http {

namespace {

constexpr std::array<const char*, budget_count + 1> names{"processor",   "writesPerMinute", "auditLines",    "connections",
                                                          "memoryBytes", "failures",        "trustedProxies"};

}  // namespace

budget_report::budget_report(telemetry::metrics& metrics) {
  for (const auto b : {budget::processor_ms, budget::writes, budget::connections, budget::memory_bytes, budget::failures})
    entries_[static_cast<std::size_t>(b)].count = metrics.make_counter(
        "crema_http_budget_exceeded_total", "Refusals and closed connections, by budget", {{"budget", names[static_cast<std::size_t>(b)]}});
}

// Returns whether to log it, too.
bool budget_report::show(entry& e, std::string_view address, std::int64_t now_ms, std::string_view client) {
  e.address = address;
  e.shown_until_ms = now_ms + shown_ms;
  if (now_ms >= e.next_log_ms) {
    e.next_log_ms = now_ms + shown_ms;
    e.logged_clients.clear();
  }
  return e.logged_clients.size() < logged_clients_max && !e.logged_clients.contains(client) && e.logged_clients.emplace(client).second;
}

void budget_report::note(budget exceeded, std::string_view address, std::int64_t now_ms, std::string_view client) {
  const lock_guard lock(mutex_);
  auto& e = entries_[static_cast<std::size_t>(exceeded)];
  e.count.add();
  if (show(e, address, now_ms, client))
    telemetry::log(telemetry::level::warn, "a budget is used up, and the client that uses most is refused; see docs/budgets.md",
                   {{"budget", names[static_cast<std::size_t>(exceeded)]},
                    {"client", std::string(client.empty() ? address : client)},
                    {"address", e.address}});
}

void budget_report::note_untrusted_proxy(std::string_view address, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  if (show(entries_.back(), address, now_ms))
    telemetry::log(telemetry::level::warn, "all clients of a proxy count as one; if it is yours, add it to http.trustedProxies",
                   {{"address", std::string(address)}});
}

void budget_report::add_health(health_report& to, std::int64_t now_ms) const {
  const lock_guard lock(mutex_);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (now_ms >= entries_[i].shown_until_ms) continue;
    to.details["budgets"]["details"][names[i]] = entries_[i].address;
    const bool is_proxy = i + 1 == names.size();
    to.conditions.push_back({is_proxy ? condition_type::untrusted_proxy : condition_type::budget_exceeded, is_proxy ? "" : names[i],
                             "Its address is " + entries_[i].address + "."});
  }
}

}  // namespace crema::http
