#include "testkit/sim/fault.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "core/base/text/text.hpp"

namespace crema::sim {

namespace {

constexpr std::array fault_names{
    std::pair{fault_kind::crash, std::string_view("crash")},
    std::pair{fault_kind::kill_entity, std::string_view("kill-entity")},
    std::pair{fault_kind::kill_partition, std::string_view("kill-partition")},
    std::pair{fault_kind::kill_bulkhead, std::string_view("kill-bulkhead")},
    std::pair{fault_kind::kill_projector, std::string_view("kill-projector")},
    std::pair{fault_kind::kill_calls, std::string_view("kill-calls")},
    std::pair{fault_kind::kill_timers, std::string_view("kill-timers")},
    std::pair{fault_kind::kill_context, std::string_view("kill-context")},
    std::pair{fault_kind::kill_root, std::string_view("kill-root")},
    std::pair{fault_kind::commit_lost, std::string_view("commit-lost")},
    std::pair{fault_kind::commit_kept, std::string_view("commit-kept")},
    std::pair{fault_kind::disk_full, std::string_view("disk-full")},
    std::pair{fault_kind::disk_slow, std::string_view("disk-slow")},
    std::pair{fault_kind::clock_forward, std::string_view("clock-forward")},
    std::pair{fault_kind::clock_back, std::string_view("clock-back")},
    std::pair{fault_kind::stop_context, std::string_view("stop-context")},
    std::pair{fault_kind::sink_fails, std::string_view("sink-fails")},
    std::pair{fault_kind::inject_crash, std::string_view("inject-crash")},
    std::pair{fault_kind::inject_throw, std::string_view("inject-throw")},
    std::pair{fault_kind::inject_slow, std::string_view("inject-slow")},
    std::pair{fault_kind::inject_hang, std::string_view("inject-hang")},
    std::pair{fault_kind::inject_drop, std::string_view("inject-drop")},
    std::pair{fault_kind::inject_delay, std::string_view("inject-delay")},
    std::pair{fault_kind::inject_repeat, std::string_view("inject-repeat")},
    std::pair{fault_kind::inject_reorder, std::string_view("inject-reorder")},
    std::pair{fault_kind::inject_full, std::string_view("inject-full")},
    std::pair{fault_kind::inject_stall, std::string_view("inject-stall")},
    std::pair{fault_kind::cut_power, std::string_view("cut-power")},
    std::pair{fault_kind::fail_file, std::string_view("fail-file")},
    std::pair{fault_kind::flip_bit, std::string_view("flip-bit")},
    std::pair{fault_kind::cut_node, std::string_view("cut-node")},
    std::pair{fault_kind::cut_connection, std::string_view("cut-connection")},
    std::pair{fault_kind::pause_node, std::string_view("pause-node")},
    std::pair{fault_kind::hand_over, std::string_view("hand-over")},
    std::pair{fault_kind::skip_to_timer, std::string_view("skip-to-timer")},
    std::pair{fault_kind::lose_requests, std::string_view("lose-requests")},
    std::pair{fault_kind::lose_responses, std::string_view("lose-responses")},
    std::pair{fault_kind::slow_service, std::string_view("slow-service")},
    std::pair{fault_kind::store_errors, std::string_view("store-errors")},
    std::pair{fault_kind::lose_webhooks, std::string_view("lose-webhooks")},
    std::pair{fault_kind::shuffle_webhooks, std::string_view("shuffle-webhooks")},
    std::pair{fault_kind::service_outage, std::string_view("service-outage")},
    std::pair{fault_kind::restore, std::string_view("restore")},
};

fault_kind some_kind(testing::rng& random, place where) {
  constexpr std::array of_files{fault_kind::cut_power, fault_kind::fail_file, fault_kind::flip_bit, fault_kind::disk_full};
  constexpr std::array of_clusters{fault_kind::crash,          fault_kind::cut_power,  fault_kind::fail_file, fault_kind::cut_node,
                                   fault_kind::cut_connection, fault_kind::pause_node, fault_kind::hand_over};
  if (where == place::on_files && random.one_in(2)) return of_files[random.below(of_files.size())];
  if (where == place::on_cluster && random.one_in(2)) return of_clusters[random.below(of_clusters.size())];
  return fault_names[random.below(static_cast<std::size_t>(fault_kind::cut_power))].first;
}

std::uint64_t number_in(std::string_view text, std::string_view whole) {
  if (const auto n = number_from<std::uint64_t>(text)) return *n;
  throw std::invalid_argument("'" + std::string(whole) + "' is not a fault: KIND@STEP:PICK is expected, as in crash@120:7");
}

fault parse_fault(std::string_view text) {
  const auto at = text.find('@');
  const auto colon = text.find(':', at == std::string_view::npos ? 0 : at);
  if (at == std::string_view::npos || colon == std::string_view::npos) (void)number_in({}, text);
  const auto found = std::find_if(fault_names.begin(), fault_names.end(), [&](const auto& n) { return n.second == text.substr(0, at); });
  if (found == fault_names.end()) {
    std::string known;
    for (const auto& n : fault_names) known.append(known.empty() ? "" : ", ").append(n.second);
    throw std::invalid_argument("there is no fault '" + std::string(text.substr(0, at)) + "'; there are " + known);
  }
  return {found->first, number_in(text.substr(at + 1, colon - at - 1), text), number_in(text.substr(colon + 1), text)};
}

}  // namespace

std::string_view name_of(fault_kind kind) noexcept { return fault_names[static_cast<std::size_t>(kind)].second; }

std::string_view registry_name_of(fault_kind kind) noexcept {
  constexpr std::string_view prefix = "inject-";
  const auto name = name_of(kind);
  return name.starts_with(prefix) ? name.substr(prefix.size()) : std::string_view();
}

const std::vector<fault_kind>& all_fault_kinds() {
  static const std::vector<fault_kind> all = [] {
    std::vector<fault_kind> kinds;
    kinds.reserve(std::size(fault_names));
    for (const auto& n : fault_names) kinds.push_back(n.first);
    return kinds;
  }();
  return all;
}

std::string to_text(const fault_list& faults) {
  if (faults.empty()) return "none";
  std::string out;
  for (const auto& f : faults) {
    if (!out.empty()) out += ',';
    out.append(name_of(f.kind)).append("@").append(std::to_string(f.step)).append(":").append(std::to_string(f.pick));
  }
  return out;
}

fault_list parse_faults(std::string_view text) {
  fault_list all;
  if (text == "none") return all;
  while (true) {
    const auto comma = text.find(',');
    all.push_back(parse_fault(text.substr(0, comma)));
    if (comma == std::string_view::npos) break;
    text.remove_prefix(comma + 1);
  }
  std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.step < b.step; });
  return all;
}

bool lasts(fault_kind kind) noexcept {
  return kind == fault_kind::disk_full || kind == fault_kind::cut_node || kind == fault_kind::cut_connection;
}

bool is_service_message_fault(fault_kind kind) noexcept {
  return kind >= fault_kind::lose_requests && kind <= fault_kind::shuffle_webhooks;
}

fault_list draw_faults(testing::rng& random, std::uint64_t steps, place where) {
  constexpr std::uint64_t kinds_max = 5, faults_max = 10, pick_max = 10000;
  std::vector<fault_kind> taste;
  for (auto n = 1 + random.below(kinds_max); n > 0; --n) taste.push_back(some_kind(random, where));
  fault_list all;
  for (auto n = random.below(faults_max + 1); n > 0; --n)
    all.push_back({taste[random.below(taste.size())], random.below(steps), random.below(pick_max)});
  std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.step < b.step; });
  return all;
}

}  // namespace crema::sim
