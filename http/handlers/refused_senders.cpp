// Lists the refused senders, and lifts a refusal (docs/faults.md#senders). Each node refuses by itself, so both go to all nodes.
#include <algorithm>
#include <charconv>
#include <map>
#include <nlohmann/json.hpp>

#include "core/base/process/sender_quarantine.hpp"
#include "http/handlers/handlers.hpp"

namespace crema::http {

namespace {

using nlohmann::json;
using process::sender_quarantine;

constexpr std::size_t sender_id_digits = 16;  // the highest bit of a known sender is set

std::string id_of_sender(std::uint64_t bits) {
  std::string id(sender_id_digits, '0');
  std::to_chars(id.data(), id.data() + id.size(), bits, 16);
  return id;
}

std::optional<process::sender_id> parse_sender(const std::string& id) {
  process::sender_id sender;
  const auto* const end = id.data() + id.size();
  return id.size() == sender_id_digits && std::from_chars(id.data(), end, sender.bits, 16).ptr == end ? std::optional(sender)
                                                                                                      : std::nullopt;
}

json refusals_of_node(const site& s) {
  auto all = json::array();
  if (!s.settings.budget.enabled) return all;  // then this node refuses nobody
  for (const auto& r : sender_quarantine::of_process().refusals(sender_quarantine::steady_ms())) {
    json shown{{"id", id_of_sender(r.sender)}, {"remainingMs", r.left_ms}};
    if (!r.name.empty()) shown["name"] = r.name;
    if (!r.reason.empty()) shown["reason"] = r.reason;
    all.push_back(std::move(shown));
  }
  return all;
}

// One node may know a sender's name, and another the reason.
response show_refusals(const std::map<std::string, json>& reports, const request&) {
  std::map<std::string, json> by_id;
  for (const auto& [node, report] : reports)
    for (const auto& refusal : report) {
      auto& known = by_id.try_emplace(refusal.at("id").get<std::string>(), refusal).first->second;
      const auto remaining_ms = std::max(known.at("remainingMs"), refusal.at("remainingMs"));
      known.update(refusal);
      known["remainingMs"] = remaining_ms;
    }
  auto all = json::array();
  for (auto& [id, refusal] : by_id) all.push_back(std::move(refusal));
  return json_document(all);
}

}  // namespace

action list_refused_senders(const site& s, const call_ptr& c) {
  return gather_from_nodes(
      s, c->r, [&s] { return refusals_of_node(s); }, show_refusals);
}

action lift_refusal(const site& s, const call_ptr& c) {
  const auto sender = parse_sender((*c)[2]);
  if (!sender) return not_found(c->r, "The id of a sender has 16 hexadecimal digits. GET /actuator/senders lists the refused senders.");
  const auto lift = [sender] { return json(sender_quarantine::of_process().lift(*sender, sender_quarantine::steady_ms())); };
  return gather_from_nodes(s, c->r, lift, [](const std::map<std::string, json>& lifted, const request& r) {
    if (std::ranges::any_of(lifted, [](const auto& of_node) { return of_node.second == true; })) return response{204};
    return not_found(r, "This sender is not refused; its refusal may have ended. GET /actuator/senders lists the refused senders.");
  });
}

}  // namespace crema::http
