// The program of test_list_append.py: Jepsen's list-append workload. The client chooses the asks of each transaction, and the coordinator
// records what they have read. A read records nothing in its list.
#include <string>
#include <vector>

#include <crema/serve.hpp>
#include <crema/system_builder.hpp>

namespace crema::lists {

struct operation {
  std::string kind;  ///< "append", "read" or "reject"
  std::int64_t key = 0;
  std::int64_t value = 0;  ///< unique; it also identifies a read
  static field_list fields() { return {field<&operation::kind>("kind"), field<&operation::key>("key"), field<&operation::value>("value")}; }
};
/// The list of the first operation asks for the remaining operations, and then carries out its own.
struct nested_operations {
  std::vector<operation> operations;
  static field_list fields() { return {field<&nested_operations::operations>("operations").mandatory().items(1, 3)}; }
};
struct parallel_asks {
  std::vector<nested_operations> asks;
  static field_list fields() { return {field<&parallel_asks::asks>("asks").mandatory().items(1, 4)}; }
};
struct plan {
  std::vector<parallel_asks> rounds;
  static field_list fields() { return {field<&plan::rounds>("rounds").mandatory().items(1, 3)}; }
};

struct contents {
  std::int64_t key = 0;
  std::vector<std::int64_t> values;
  static field_list fields() { return {field<&contents::key>("key"), field<&contents::values>("values").items(0, 100)}; }
};
struct read {
  std::int64_t read_id = 0;
  std::vector<std::int64_t> values;
  static field_list fields() { return {field<&read::read_id>("readId"), field<&read::values>("values").items(0, 100)}; }
};
struct observations {
  std::vector<read> reads;
  static field_list fields() { return {field<&observations::reads>("reads").items(0, 36)}; }
};

struct appended : event<"Appended", contents> {};
struct observed : event<"Observed", observations> {};
struct list : state<"list", contents> {};
struct perform : command<"perform", nested_operations> {};

struct committed : event<"Committed", observations> {};
struct transaction : state<"transaction", observations> {};
struct run : command<"run", plan> {};

observations observations_of(const given& g) {
  observations all;
  for (const auto& reply : g.replies_of<observed>()) all.reads.insert(all.reads.end(), reply.reads.begin(), reply.reads.end());
  return all;
}

result<outcome> decide(const list& s, const perform& c, const given& g) {
  if (c.operations.size() > 1 && g.replies.empty()) return ask<perform>(nested_operations{{c.operations.begin() + 1, c.operations.end()}});
  const auto& own = c.operations.front();
  if (own.kind == "reject") return rejection::conflict("The client has asked for a rejection.");
  auto seen = observations_of(g);
  if (own.kind == "read") {
    seen.reads.push_back({own.value, s.values});
    return nothing().answering<observed>(seen);
  }
  contents longer{own.key, s.values};
  longer.values.push_back(own.value);
  return record_event<appended>(longer).answering<observed>(seen);
}

result<outcome> decide(const transaction&, const run& c, const given& g) {
  std::size_t asked = 0;
  for (const auto& round : c.rounds) {
    if (asked == g.replies.size()) return ask_each(round.asks, [](const nested_operations& o) { return ask<perform>(o); });
    asked += round.asks.size();
  }
  return record_event<committed>(observations_of(g));
}

system_declaration declare() {
  system_builder s("lists");
  s.context<transaction>("transaction", "transaction", "transactions").handles<run>().records<committed>().asks<perform>().on_create<run>();
  s.context<list>("list", "list", "lists")
      .handles<perform>()
      .records<appended>()
      .asks<perform>()
      .keyed_by<perform>([](const auto& c) { return std::to_string(c.operations.front().key); })
      .on_action<perform>("perform");
  return std::move(s).build();
}

}  // namespace crema::lists

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "lists", .systems = {crema::lists::declare}}); }
