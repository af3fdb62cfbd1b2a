// A shop with real bugs, for test_bugs.py. Each order says which bug it has, and in which function.
//
// An order asks for its payment. Its receipt follows asynchronously. Some receipts go on to the one depot, which may call a carrier.
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include <crema/decider.hpp>
#include <crema/serve.hpp>
#include <crema/system_builder.hpp>

namespace shop {

using namespace crema;
using namespace std::chrono_literals;

// The tests look for the names of these functions in stack traces.
void spin_forever() {
  for (volatile bool again = true; again;) {}
}
void sleep_forever() {
  for (;;) std::this_thread::sleep_for(1h);
}
void write_to_null() {
  volatile int* volatile nowhere = nullptr;
  *nowhere = 1;
}
void give_up() { std::abort(); }
int recurse(int depth) {
  volatile int frame[256] = {depth};
  return depth < 0 ? 0 : recurse(depth + 1) + frame[0];
}

void wait_while_exists(const std::filesystem::path& file) {
  while (std::filesystem::exists(file)) std::this_thread::sleep_for(10ms);
}

// A path is no bug: the function is only slow, for as long as that file exists. The file $BUGS_GATE delays every bug in the same way.
void run_bug(const std::string& bug) {
  if (const char* const gate = std::getenv("BUGS_GATE")) wait_while_exists(gate);
  if (bug == "spin_forever") spin_forever();
  if (bug == "sleep_forever") sleep_forever();
  if (bug == "write_to_null") write_to_null();
  if (bug == "give_up") give_up();
  if (bug == "recurse") recurse(0);
  if (bug == "throw") throw std::runtime_error("a bug");
  if (bug == "sleep") std::this_thread::sleep_for(500ms);
  if (bug.starts_with('/')) wait_while_exists(bug);
}

struct flaw {
  std::string place, bug;
  static field_list fields() { return {field<&flaw::place>("place").length(0, 20), field<&flaw::bug>("bug").length(0, 1000)}; }
};

void reach(std::string_view place, const flaw& f) {
  if (f.place == place) run_bug(f.bug);
}

struct paid : event<"Paid", flaw> {};
struct payment : state<"payment", flaw> {};
struct pay : command<"pay", flaw> {};

result<outcome> decide(const payment&, const pay& c, const given&) {
  reach("payment", c);
  return record_event<paid>(c);
}

struct order_placed : event<"OrderPlaced", flaw> {};
struct order : state<"order", flaw> {};
struct place_order : command<"place_order", flaw> {};

result<outcome> decide(const order&, const place_order& c, const given& g) {
  reach("order", c);
  if (!g.reply<paid>()) return ask<pay>(c);
  return record_event<order_placed>(c);
}

struct receipt_issued : event<"ReceiptIssued", flaw> {};
struct receipt : state<"receipt", flaw> {};
struct issue_receipt : command<"issue_receipt", flaw> {};

void evolve(receipt& s, const receipt_issued& e) {
  reach("evolve", e);
  s.place = e.place;
  s.bug = e.bug;
}

result<outcome> decide(const receipt&, const issue_receipt& c, const given&) {
  reach("receipt", c);
  return record_event<receipt_issued>(c);
}

struct shipped : event<"Shipped", flaw> {};
struct depot : state<"depot", flaw> {};
struct ship : command<"ship", flaw> {};
struct book_parcel : call<"book_parcel", flaw> {};

result<outcome> decide(const depot&, const ship& c, const given&) {
  reach("depot", c);
  if (c.place == "carrier") return record_event<shipped>(c).then_call<book_parcel>(c);
  return record_event<shipped>(c);
}

std::optional<ship> ship_if_needed(const receipt_issued& e) {
  reach("policy", e);
  if (e.place != "depot" && e.place != "carrier") return std::nullopt;
  return compose<ship>(e);
}

http_request make_request(const book_parcel&, const call_context&) { return {"POST", "/parcels"}; }

// The body of a response or a webhook is the name of a bug.
call_result read_response(const book_parcel&, const http_response& r, const call_context&) {
  run_bug(r.body);
  return call_result::succeeded();
}

webhook_result read_webhook(const webhook_context& x) {
  run_bug(x.request.body);
  return webhook_result::ignored("no news");
}

struct summary : row<"summary", flaw> {};

void apply(rows<summary>& all, const order_placed& e, const event_meta& m) {
  reach("projection", e);
  all.put(m.id, compose<summary>(e));
}

system_declaration declare() {
  system_builder s("bugs");
  s.context<order>("order", "order", "orders")
      .handles<place_order>()
      .records<order_placed>()
      .asks<pay>()
      .on_create<place_order>()
      .permits("customer", {"create"});
  s.context<payment>("payment", "payment", "payments").handles<pay>().records<paid>();
  s.context<receipt>("receipt", "receipt", "receipts").handles<issue_receipt>().records<receipt_issued>();
  s.context<depot>("depot", "depot", "depots").handles<ship>().records<shipped>();
  s.context("office");

  s.whenever<order_placed>().tell<issue_receipt>();
  s.whenever<receipt_issued>().tell<ship>(ship_if_needed).at([](const receipt_issued&) { return 1; });
  s.view<summary>("office", "summary", "summaries").per_aggregate().projects<order_placed>();

  auto carrier = s.external("carrier", "https://carrier.example");
  carrier.call<book_parcel>(make_request, read_response).repeatable_for(23h);
  carrier.webhook("/webhooks/carrier", read_webhook);
  return std::move(s).build();
}

}  // namespace shop

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "bugs", .systems = {shop::declare}}); }
