#include "modules/payments/testing/fake_manager.hpp"

#include <chrono>
#include <vector>

namespace crema::sim {

using nlohmann::json;

void fake_manager::refund(const std::string& checkout_path, std::int64_t amount) {
  post(checkout_path + "/refund", {{"amount", amount}}, [this] { world_.count("manager's refund"); });
}

void fake_manager::resolve_one_item(const std::string& provider_id) {
  read_items([this, provider_id](const json& items) {
    std::vector<json> own;
    for (const auto& item : items)
      if (item.at("providerId") == provider_id) own.push_back(item);
    if (!own.empty()) resolve(own[world_.below(own.size())]);
  });
}

void fake_manager::resolve_all_items(int rounds_left) {
  read_items([this, rounds_left](const json& items) {
    if (items.empty() || rounds_left == 0) return;  // the checks at the end of the simulation report items that are still open
    for (const auto& item : items) world_.after(std::chrono::milliseconds(world_.below(20)), [this, item] { resolve(item); });
    world_.after(std::chrono::minutes(1), [this, rounds_left] { resolve_all_items(rounds_left - 1); });
  });
}

void fake_manager::read_items(std::function<void(const json&)> then) {
  world_.visit({"GET", "/openItems?size=1000"}, [then = std::move(then)](const std::optional<http_response>& r) {
    if (r && r->status == 200) then(json::parse(r->body).at("_embedded").at("openItems"));
  });
}

void fake_manager::resolve(const json& item) {
  const auto& offered = item.at("resolutions");
  const std::string resolution = offered.at(world_.below(offered.size())), collection = item.at("collection"), kind = item.at("kind"),
                    provider_id = item.at("providerId");
  const std::int64_t amount = item.at("amount").at("amount");
  chosen_.emplace(provider_id, resolution);
  post("/" + collection + "/" + item.at("aggregateId").dump() + "/resolve",
       {{"kind", kind}, {"amount", item.at("amount")}, {"resolution", resolution}}, [=, this] {
         world_.count(kind + ": " + resolution);
         if (resolution == "Waive") on_cash_paid_(provider_id, amount);
       });
}

void fake_manager::post(const std::string& path, const json& body, std::function<void()> on_success) {
  world_.visit({"POST", path, {{"Content-Type", "application/json"}}, body.dump()},
               [on_success = std::move(on_success)](const std::optional<http_response>& r) {
                 if (r && r->status == 200) on_success();
               });
}

}  // namespace crema::sim
