// The command `payments check`. Everything else that the module adds to a node comes from declare().
#include <iomanip>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "app/module/node_module.hpp"

namespace crema::payments {

namespace {

using nlohmann::json;

void print_findings(std::ostream& out, const json& account) {
  constexpr std::pair<const char*, const char*> parts[] = {
      {"session", "session"}, {"keyMode", "mode"}, {"publicAddress", "public address"}, {"webhook", "webhook"}};
  out << account.value("provider", "") << (account.at("mode") == "Live" ? ", live mode\n" : ", test mode: no real money moves\n");
  for (const auto& [key, label] : parts) {
    const auto detail = account.at(key).value("detail", "");
    out << "  " << std::left << std::setw(16) << label << account.at(key).value("result", "") << (detail.empty() ? "" : ": ") << detail
        << '\n';
  }
}

// A node cannot tell whether its public address leads to it, so this command opens that address as a customer would.
int check(const module_command::context& x) {
  const auto& currency = x.values.at(0);
  const auto amount = json::parse(x.values.at(1), nullptr, false);  // the node validates both
  auto body = json::object();
  if (!currency.empty()) body["price"] = {{"amount", amount.is_number() ? amount : json(x.values.at(1))}, {"currency", currency}};
  auto account = json::parse(x.ask_node({"POST", "/paymentAccounts", {}, body.dump()}));
  const std::string self = account.at("_links").at("self").at("href"), probe_url = account.at("probeUrl");
  const auto visited = x.visit(probe_url);
  do {
    account = json::parse(x.ask_node({"GET", self.substr(self.rfind("/paymentAccounts/")), {{"Prefer", "wait=10"}}}));
  } while (account.at("check") == "Pending");
  if (account.at("publicAddress").at("result") != "Passed") {
    const auto why = probe_url.substr(0, probe_url.find('?')) + " does not lead to this system (" + visited + "). Check payment.publicUrl.";
    account.update({{"check", "Failed"}, {"publicAddress", {{"result", "Failed"}, {"detail", why}}}});
  }
  if (x.prints_json)
    x.out << account.dump(2) << '\n';
  else
    print_findings(x.out, account);
  return account.at("check") == "Passed" ? 0 : 1;
}

class payments_module final : public node_module {
 public:
  std::vector<module_command> commands() const override {
    return {{"payments",
             "check",
             "Check the payment provider's key, the public address and the webhook",
             "The node creates a real session at the provider, and expires it. No money moves.\n"
             "The exit code is 1 if any part of the check has failed.\n"
             "Examples:\n  crema payments check\n  crema payments check --currency EUR --amount 250",
             {{"--currency", "Currency of the session; default: USD at Stripe, KRW at Toss Payments", ""},
              {"--amount", "Price of the session, in minor units; used only with --currency", "1000"}},
             check}};
  }
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<payments_module>(); }

}  // namespace crema::payments
