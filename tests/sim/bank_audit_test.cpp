#include <catch2/catch.hpp>

#include "tests/sim/bank_audit.hpp"

namespace crema::sim::bank_audit_test {

using nlohmann::json;

// Ann has opened her account with 100, and Bob with nothing. Key 35 moves 70 from her to him.
struct audited_bank {
  audited_bank() {
    data.events = {{{"eventType", "Opened"}, {"id", 1}, {"owner", "ann"}, {"balance", 100}},
                   {{"eventType", "Opened"}, {"id", 2}, {"owner", "bob"}, {"balance", 0}}};
  }

  void record(int transfer, int amount = 70) {
    data.events.push_back(
        {{"eventType", "Transferred"}, {"id", transfer}, {"payer", "ann"}, {"payee", "bob"}, {"amount", amount}, {"express", false}});
  }
  void post(int transfer, const std::string& owner, int amount) {
    data.events.push_back(
        {{"eventType", amount < 0 ? "Debited" : "Credited"}, {"owner", owner}, {"amount", std::abs(amount)}, {"transferId", transfer}});
    data.balances[owner] += amount;
  }
  void pay(int transfer, int amount = 70) {
    record(transfer, amount);
    post(transfer, "ann", -amount);
    post(transfer, "bob", amount);
  }
  void open_item(const std::string& id, const std::vector<std::string>& aggregates) {
    data.open_items.push_back({{"id", id}, {"aggregates", aggregates}});
  }
  std::string faults() const {
    violations found;
    audit.check(data, keys, found);
    std::string all;
    for (const auto& text : found.all()) all += text + "\n";
    return all;
  }

  bank_data data{{}, {{"ann", 100}, {"bob", 0}}, json::array()};
  std::map<std::size_t, key_outcome> keys{{35, {.attempts_not_rejected = 1}}, {5, {.attempts_not_rejected = 1}}};
  bank_audit audit;
};

TEST_CASE_METHOD(audited_bank, "audit: half a transfer is a fault, until its own item fences the account or is written off") {
  record(1);
  post(1, "bob", 70);
  CHECK_THAT(faults(), Catch::Contains("Not fenced: ann. The accounts were opened with 100, and hold 170"));
  open_item("transfer/2", {"account/1"});
  CHECK_THAT(faults(), Catch::Contains("Not fenced: ann"));
  open_item("transfer/1", {"account/1"});
  CHECK(faults() == "");
  audit.write_off(data);
  data.open_items.clear();
  CHECK(faults() == "");
}

TEST_CASE_METHOD(audited_bank, "audit: a key that has paid under two transfers is a fault, also if the first is fenced") {
  post(1, "ann", -10);
  post(1, "bob", 10);
  open_item("transfer/1", {"account/1", "account/2"});
  pay(2, 10);
  CHECK(faults() == "key 5 has paid twice: by transfer/1 and by transfer/2\n");
}

TEST_CASE_METHOD(audited_bank, "audit: an account that has lost a posting must not take another") {
  record(1);
  open_item("transfer/1", {"account/1", "account/2"});
  pay(2, 10);
  CHECK(faults() == "");
  keys[5].follows_loss_of_accounts = true;
  CHECK_THAT(faults(), Catch::Contains("ann has lost its posting of transfer/1, and has then taken one of transfer/2"));
}

TEST_CASE_METHOD(audited_bank, "audit: the data must agree with the answers, and the balances with the events") {
  pay(1);
  CHECK(faults() == "");
  keys[5].transfer = 2;
  keys[35].attempts_not_rejected = 0;
  ++data.balances["bob"];
  CHECK_THAT(faults(), Catch::Contains("transfer/2 was acknowledged") && Catch::Contains("key 35 was always rejected") &&
                           Catch::Contains("their events add up to ann +30, bob +70"));
}

}  // namespace crema::sim::bank_audit_test
