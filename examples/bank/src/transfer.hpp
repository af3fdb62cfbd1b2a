// A transfer between two accounts: its fields, event, state and command.
#pragma once

#include "account.hpp"

namespace domain {

inline constexpr const char* fee_account = "bank";

struct parties {
  std::string payer, payee;
  static field_list fields() {
    return {field<&parties::payer>("payer").mandatory().length(1, 32), field<&parties::payee>("payee").mandatory().length(1, 32)};
  }
};
struct is_express {
  bool is_express = false;
  static field_list fields() { return {field<&is_express::is_express>("express").described_as("The payer also pays a fee of 1.")}; }
};
inline std::int64_t fee_of(const is_express& t) { return t.is_express ? 1 : 0; }
using transfer_details = facts<parties, amount, is_express>;

struct transferred : event<"Transferred", transfer_details> {};
struct transfer : state<"transfer", transfer_details> {};
struct make_transfer : command<"make_transfer", transfer_details> {};

result<outcome> decide(const transfer&, const make_transfer&, const given&);

}  // namespace domain
