#include "http/access/quota_report.hpp"

#include "core/base/telemetry/log.hpp"
#include "core/reports/health_report.hpp"

namespace crema::http {

namespace {

constexpr std::array<const char*, quota_count + 1> names{"processor",   "writesPerMinute", "auditLines",    "connections",
                                                         "memoryBytes", "failures",        "trustedProxies"};

}  // namespace

quota_report::quota_report(telemetry::metrics& metrics) {
  for (const auto b : {quota::processor_ms, quota::writes, quota::connections, quota::memory_bytes, quota::failures})
    entries_[static_cast<std::size_t>(b)].count =
        metrics.make_counter("crema_http_quota_exceeded_total",
                             "Requests that were rejected and connections that were closed because a quota was exceeded, by quota",
                             {{"quota", names[static_cast<std::size_t>(b)]}});
}

// Makes the entry appear in the node's health. Returns true if this client has not been logged recently, so the caller should log it.
bool quota_report::show(entry& e, std::string_view address, std::int64_t now_ms, std::string_view client) {
  e.address = address;
  e.shown_until_ms = now_ms + shown_ms;
  if (now_ms >= e.next_log_ms) {
    e.next_log_ms = now_ms + shown_ms;
    e.logged_clients.clear();
  }
  return e.logged_clients.size() < logged_clients_max && !e.logged_clients.contains(client) && e.logged_clients.emplace(client).second;
}

void quota_report::note(quota exceeded, std::string_view address, std::int64_t now_ms, std::string_view client) {
  const lock_guard lock(mutex_);
  auto& e = entries_[static_cast<std::size_t>(exceeded)];
  e.count.add();
  if (show(e, address, now_ms, client))
    telemetry::log(telemetry::level::warn,
                   "a quota is used up, so the node is rejecting the client that uses most of it; see docs/reference/quotas.md",
                   {{"quota", names[static_cast<std::size_t>(exceeded)]},
                    {"client", std::string(client.empty() ? address : client)},
                    {"address", e.address}});
}

void quota_report::note_untrusted_proxy(std::string_view address, std::int64_t now_ms) {
  const lock_guard lock(mutex_);
  if (show(entries_.back(), address, now_ms))
    telemetry::log(telemetry::level::warn,
                   "requests arrive through an untrusted proxy, so all its clients share one quota; if the proxy is yours, add its address "
                   "to http.trustedProxies",
                   {{"address", std::string(address)}});
}

void quota_report::add_health(health_report& to, std::int64_t now_ms) const {
  const lock_guard lock(mutex_);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (now_ms >= entries_[i].shown_until_ms) continue;
    const auto& address = entries_[i].address;
    to.change<reports::quotas_health>([&](auto& shown) { shown.details[std::string(names[i])] = address; });
    const bool is_proxy = i + 1 == names.size();
    to.conditions.push_back({is_proxy ? condition_type::untrusted_proxy : condition_type::quota_exceeded, is_proxy ? "" : names[i],
                             "The most recent request of this kind came from the address " + entries_[i].address + "."});
  }
}

}  // namespace crema::http
