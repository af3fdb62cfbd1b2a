#include "tests/sim/bank_audit.hpp"

#include <algorithm>

#include "examples/bank/src/transfer.hpp"

namespace crema::sim {

namespace {

using amounts_by_owner = std::map<std::string, std::int64_t>;

// What is left of one transfer in both microservices.
struct transfer_remains {
  std::set<std::size_t> keys;  // by the amounts
  amounts_by_owner due;        // by its event in `transfer`; empty: it has none
  amounts_by_owner posted;     // by the events in `account`

  amounts_by_owner differences() const {
    auto all = posted;
    for (const auto& [owner, amount] : due) all[owner] -= amount;
    std::erase_if(all, [](const auto& entry) { return entry.second == 0; });
    return all;
  }
};

struct bank_ledger {
  explicit bank_ledger(const bank_data& data) {
    for (const auto& e : data.events) {
      const std::string type = e.at("eventType");
      if (type == "Opened") {
        accounts[e.at("owner")] = "account/" + e.at("id").dump();
        opened_with += sums[e.at("owner")] = e.at("balance");
        continue;
      }
      const std::int64_t amount = e.at("amount");
      auto& t = transfers[e.at(type == "Transferred" ? "id" : "transferId")];
      if (const auto key = amount / amount_of_key(1); key > 0) t.keys.insert(static_cast<std::size_t>(key));
      if (type == "Transferred") {
        const std::int64_t fee = e.at("express") == true ? 1 : 0;
        t.due = {{e.at("payer"), -amount - fee}, {e.at("payee"), amount}};
        if (fee > 0) t.due[domain::fee_account] += fee;
        continue;
      }
      for (auto* const to : {&t.posted, &sums}) (*to)[e.at("owner")] += type == "Debited" ? -amount : amount;
    }
  }

  std::map<std::string, std::string> accounts;  // their names, by owner
  amounts_by_owner sums;
  std::int64_t opened_with = 0;
  std::map<std::uint64_t, transfer_remains> transfers;
};

std::string name_of_transfer(std::uint64_t id) { return "transfer/" + std::to_string(id); }

std::string describe_amounts(const amounts_by_owner& amounts) {
  std::string text;
  for (const auto& [owner, amount] : amounts)
    text += (text.empty() ? "" : ", ") + owner + (amount > 0 ? " +" : " ") + std::to_string(amount);
  return text.empty() ? "nothing" : text;
}

bool names_aggregate(const nlohmann::json& item, const std::string& name) {
  return std::ranges::count(item.at("aggregates").get<std::vector<std::string>>(), name) > 0;
}

// The item of another transfer would not do: its settlement would lift the fence, and hide this difference. An account that was lost
// entirely cannot be fenced, but its transfers are still open items.
bool is_fenced(const bank_data& data, const bank_ledger& ledger, std::uint64_t transfer, const std::string& owner) {
  const auto account = ledger.accounts.find(owner);
  return std::ranges::any_of(data.open_items, [&](const nlohmann::json& item) {
    return item.at("id") == name_of_transfer(transfer) && (account == ledger.accounts.end() || names_aggregate(item, account->second));
  });
}

void check_balances(const bank_data& data, const bank_ledger& ledger, violations& found) {
  found.expect(data.balances == ledger.sums, "the balances are ", describe_amounts(data.balances), ", and their events add up to ",
               describe_amounts(ledger.sums));
  for (const auto& [owner, balance] : data.balances) found.expect(balance >= 0, owner, " has a balance of ", balance);
}

void check_answers(const bank_ledger& ledger, const std::map<std::size_t, key_outcome>& keys, violations& found) {
  for (const auto& [key, outcome] : keys) {
    if (!outcome.transfer) continue;
    const auto t = ledger.transfers.find(*outcome.transfer);
    found.expect(t != ledger.transfers.end() && !t->second.due.empty() && t->second.keys.contains(key), name_of_transfer(*outcome.transfer),
                 " was acknowledged for key ", key, ", and is gone, although the source of each recovery had it");
  }
  for (const auto& [id, t] : ledger.transfers) {
    found.expect(t.keys.size() <= 1, name_of_transfer(id), " is the id of ", t.keys.size(), " transfers");
    for (const auto key : t.keys)
      found.expect(keys.at(key).attempts_not_rejected > 0, "key ", key, " was always rejected, and has made ", name_of_transfer(id));
  }
}

// `lacking`: by owner, a transfer whose posting the account has lost.
void check_spending(const bank_ledger& ledger, const std::map<std::size_t, key_outcome>& keys,
                    const std::map<std::string, std::uint64_t>& lacking, violations& found) {
  for (const auto& [id, t] : ledger.transfers) {
    if (t.keys.empty() || !keys.at(*t.keys.begin()).follows_loss_of_accounts) continue;
    for (const auto& [owner, amount] : t.posted)
      if (const auto lost = lacking.find(owner); lost != lacking.end())
        found.add(owner, " has lost its posting of ", name_of_transfer(lost->second), ", and has then taken one of ", name_of_transfer(id));
  }
}

}  // namespace

std::set<std::string> bank_data::fenced_owners() const {
  std::set<std::string> owners;
  for (const auto& [owner, account] : bank_ledger(*this).accounts)
    for (const auto& item : open_items)
      if (names_aggregate(item, account)) owners.insert(owner);
  return owners;
}

void bank_audit::check(const bank_data& data, const std::map<std::size_t, key_outcome>& keys, violations& found) const {
  const bank_ledger ledger(data);
  std::int64_t total = 0;
  for (const auto& [owner, balance] : data.balances) total += balance;
  std::map<std::size_t, std::uint64_t> transfer_of_key;
  std::map<std::string, std::uint64_t> lacking;
  for (const auto& [id, t] : ledger.transfers) {
    const auto name = name_of_transfer(id);
    std::string unfenced;
    for (const auto& [owner, difference] : t.differences()) {
      if (const auto known = accepted_.find({id, owner}); known != accepted_.end() && known->second == difference) continue;
      if (!t.posted.contains(owner)) lacking.emplace(owner, id);
      if (!is_fenced(data, ledger, id, owner)) unfenced += " " + owner;
    }
    found.expect(unfenced.empty(), name, " is not whole: `transfer` has ", describe_amounts(t.due), "; `account` has ",
                 describe_amounts(t.posted), ". Not fenced:", unfenced, ". The accounts were opened with ", ledger.opened_with,
                 ", and hold ", total);
    if (settled_.contains(name)) continue;
    for (const auto key : t.keys)
      if (const auto [first, is_new] = transfer_of_key.emplace(key, id); !is_new)
        found.add("key ", key, " has paid twice: by ", name_of_transfer(first->second), " and by ", name);
  }
  check_spending(ledger, keys, lacking, found);
  check_answers(ledger, keys, found);
  check_balances(data, ledger, found);
}

void bank_audit::check_total(const bank_data& data, violations& found) const {
  for (const auto& [id, t] : bank_ledger(data).transfers) {
    std::int64_t sum = 0;
    for (const auto& [owner, amount] : t.posted) sum += amount;
    found.expect(sum == 0 || settled_.contains(name_of_transfer(id)), name_of_transfer(id), " has changed the total by ", sum);
  }
}

void bank_audit::write_off(const bank_data& data) {
  for (const auto& item : data.open_items) settled_.insert(item.at("id").get<std::string>());
  for (const auto& [id, t] : bank_ledger(data).transfers)
    for (const auto& [owner, difference] : t.differences()) accepted_[{id, owner}] = difference;
}

}  // namespace crema::sim
