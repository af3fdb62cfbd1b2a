// The handlers of /actuator/senders. A sender (a client) whose requests keep causing failures is blocked for a while
// (failures.md#senders). These handlers list the blocked senders, and unblock one. Each node keeps its own list, so both requests go to
// all nodes.
#include <algorithm>
#include <charconv>
#include <map>
#include <nlohmann/json.hpp>

#include "core/base/process/sender_quarantine.hpp"
#include "http/handlers/handlers.hpp"
#include "http/resources/node_reports.hpp"

namespace crema::http {

namespace {

using nlohmann::json;
using process::sender_quarantine;

constexpr std::size_t sender_id_digits = 16;  // the highest bit of a sender's id is set, so the id always has 16 digits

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

json rejections_of_node(const site& s) {
  auto all = json::array();
  if (!s.settings.quota.enabled) return all;  // without quotas, this node rejects no sender
  for (const auto& r : sender_quarantine::of_process().rejections(sender_quarantine::steady_ms()))
    all.push_back(reports::write(
        reports::rejected_sender{id_of_sender(r.sender), r.left_ms, reports::unless_empty(r.name), reports::unless_empty(r.reason)}));
  return all;
}

// Merges the nodes' lists of blocked senders (clients). Entries for one sender are combined, because one node may know the sender's name,
// and another node the reason.
response show_rejections(const std::map<std::string, json>& of_nodes, const request&) {
  std::map<std::string, reports::rejected_sender> by_id;
  for (const auto& [node, report] : of_nodes)
    for (const auto& sender : reports::read<std::vector<reports::rejected_sender>>(report))
      reports::by_fields()(by_id.try_emplace(sender.id, sender).first->second, sender);
  auto all = json::array();
  for (const auto& [id, sender] : by_id) all.push_back(reports::write(sender));
  return json_document(all);
}

}  // namespace

action list_rejected_senders(const site& s, const call_ptr& c) {
  return gather_from_nodes(
      s, c->r, [&s] { return rejections_of_node(s); }, show_rejections);
}

action lift_rejection(const site& s, const call_ptr& c) {
  const auto sender = parse_sender((*c)[2]);
  if (!sender) return not_found(c->r, "The id of a sender has 16 hexadecimal digits. GET /actuator/senders lists the rejected senders.");
  const auto lift = [sender] { return json(sender_quarantine::of_process().lift(*sender, sender_quarantine::steady_ms())); };
  return gather_from_nodes(s, c->r, lift, [](const std::map<std::string, json>& lifted, const request& r) {
    if (std::ranges::any_of(lifted, [](const auto& of_node) { return of_node.second == true; })) return response{204};
    return not_found(r, "This sender is not rejected; its rejection may have ended. GET /actuator/senders lists the rejected senders.");
  });
}

}  // namespace crema::http
