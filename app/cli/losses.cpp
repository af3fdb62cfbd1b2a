// Lists and settles the open items of a loss.
#include <nlohmann/json.hpp>
#include <ostream>

#include "app/cli/remote.hpp"
#include "core/base/text/program_name.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

using nlohmann::json;

int show_losses(const remote& node) {
  return node.print(node.fetch("/actuator/losses"), [&](const json& document) {
    auto open = json::array(), settled = json::array();
    for (const auto& item : array_at(document, "open")) {
      std::string aggregates;
      for (const auto& name : array_at(item, "aggregates")) aggregates += (aggregates.empty() ? "" : ", ") + name.get<std::string>();
      open.push_back({{"id", item.at("id")}, {"at", item.at("at")}, {"lost by", item.at("lostBy")}, {"still recorded in", aggregates}});
    }
    for (const auto& item : array_at(document, "settled")) settled.emplace_back(item.at("settlement"))["id"] = item.at("id");
    print_table(node.out, open, {"id", "at", "lost by", "still recorded in"}, "There are no open items.");
    if (member_at(document, "complete") == false) node.out << "… and more, which are listed once these are settled\n";
    if (!open.empty())
      node.out << with_program_name(
          "\nCorrect an item through the API, and run: crema losses resolve ID\n"
          "Or accept it as it is: crema losses write-off ID --reason TEXT\n");
    if (!settled.empty()) print_table(node.out << "\nSettled:\n", settled, {"id", "at", "how", "by", "reason"}, {});
  });
}

int settle_losses(const remote& node, const std::string& action, const settlement_options& o) {
  if (o.id.empty() && !o.all) throw usage_error("choose what to write off: the id of an item, or --all");
  auto wanted = o.all ? json{{"all", true}} : json{{"id", o.id}};
  if (!o.reason.empty()) wanted["reason"] = o.reason;
  json all{{"settled", json::array()}, {"complete", false}};
  while (all["complete"] == false) {
    const auto request = node.request("POST", "/actuator/losses/" + action, dump_json(wanted), std::chrono::seconds(150));
    const auto outcome = node.document_of(node.send(request));
    for (const auto& id : array_at(outcome, "settled")) all["settled"].push_back(id);
    all["complete"] = member_at(outcome, "complete");
  }
  return node.print(all, [&](const json&) {
    const auto count = all["settled"].size();
    node.out << count << (count == 1 ? " item " : " items ") << (action == "resolve" ? "resolved.\n" : "written off.\n");
  });
}

}  // namespace crema::cli
