// `crema losses`: lists and settles open items, which are the inconsistencies that remain after a loss of data (how-to/recover-a-shard.md).
#include <nlohmann/json.hpp>
#include <ostream>

#include "app/cli/remote.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

using nlohmann::json;

namespace {

std::string comma_separated(const json& names) {
  std::string text;
  for (const auto& name : names) text += (text.empty() ? "" : ", ") + name.get<std::string>();
  return text;
}

void print_open_item(std::ostream& out, const json& item) {
  out << item.at("id").get<std::string>() << ", at " << item.at("at").get<std::string>() << ": " << item.at("lostBy").get<std::string>()
      << " has lost some of this item's records\n";
  const auto& fenced = array_at(item, "fenced");
  out << "  fenced: " << (fenced.empty() ? "nothing" : comma_separated(fenced)) << '\n';
  for (const auto& event : array_at(item, "events"))
    out << "  surviving event: " << event.at("aggregate").get<std::string>() << ' ' << event.at("type").get<std::string>() << ' '
        << visible(dump_json(event.at("fields"))) << '\n';
}

}  // namespace

int show_losses(const remote& node) {
  return node.print(node.fetch("/actuator/losses"), [&](const json& document) {
    const auto& open = array_at(document, "open");
    for (const auto& item : open) print_open_item(node.out, item);
    if (member_at(document, "complete") == false) node.out << "… and more, which are listed after the items above are settled\n";
    node.out << (open.empty() ? "There are no open items.\n"
                              : with_program_name("\nA fenced aggregate rejects all commands until all of its items are settled.\n"
                                                  "If the invariants hold for an item: crema losses resolve ID\n"
                                                  "To accept an item's difference: crema losses write-off ID --reason TEXT\n"));
    auto settled = json::array();
    for (const auto& item : array_at(document, "settled")) settled.emplace_back(item.at("settlement"))["id"] = item.at("id");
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
