// What a record causes has the record's principal, also if it is read from the disk.
#include <crema/system_builder.hpp>

#include "tests/actors/stepped_node.hpp"

namespace crema::testing::principal_test {

struct signature {
  std::string text;
  static field_list fields() { return {field<&signature::text>("text")}; }
};
struct form : state<"form", signature> {};
struct stamp : state<"stamp", signature> {};
struct folder : state<"folder", signature> {};
struct entry : row<"entry", signature> {};
struct submitted : event<"Submitted", signature> {};
struct lapsed : event<"Lapsed", signature> {};
struct stamped : event<"Stamped", signature> {};
struct filed : event<"Filed", signature> {};
struct submit : command<"submit"> {};
struct lapse : command<"lapse"> {};
struct add_stamp : command<"add_stamp"> {};
struct file_form : command<"file_form"> {};

signature of(const given& g) { return {g.principal.text()}; }

result<outcome> decide(const form&, const submit&, const given& g) {
  if (!g.reply<stamped>()) return ask(add_stamp{});
  return record_event<submitted>(of(g)).then_after("deadline", std::chrono::seconds(5), lapse{});
}
result<outcome> decide(const form&, const lapse&, const given& g) { return record_event<lapsed>(of(g)); }
result<outcome> decide(const stamp&, const add_stamp&, const given& g) { return record_event<stamped>(of(g)); }
result<outcome> decide(const folder&, const file_form&, const given& g) { return record_event<filed>(of(g)); }

void apply(rows<entry>& all, const filed&, const event_meta& m) { all.put(m.id, compose<entry>(signature{m.principal.text()})); }

system_declaration declare_office() {
  system_builder s("office");
  s.context<form>("form", "form", "forms").handles<submit, lapse>().records<submitted, lapsed>().asks<add_stamp>();
  s.context<stamp>("stamp", "stamp", "stamps").handles<add_stamp>().records<stamped>();
  s.context<folder>("folder", "folder", "folders").handles<file_form>().records<filed>();
  s.view<entry>("folder", "entry", "entries").per_aggregate().projects<filed>();
  s.whenever<stamped>().tell<file_form>();
  s.whenever<lapsed>().tell<file_form>();
  return std::move(s).build();
}

const principal tablet(principal_kind::device, "3", "Tablet");

std::vector<std::string> principals_of_events(stepped_node& n) {
  std::vector<std::string> all;
  for (const auto& e : n.node().events({}).events) all.push_back(e.principal.text());
  return all;
}

TEST_CASE("principal: asks and messages inherit it, whenever the node crashes") {
  for (int steps = 0, left = 1; left > 0; ++steps) {
    CAPTURE(steps);
    stepped_node n(declare_office());
    n.run_until_idle();
    n.send({.id = {}, .command = value::of(submit{}), .principal = tablet});
    for (int i = 0; i < steps && left > 0; ++i) left = n.step() ? 1 : 0;
    n.crash();
    n.run_until_idle();
    const auto all = principals_of_events(n);
    CHECK(all == std::vector<std::string>(all.size(), "device 3 (Tablet)"));
    if (left == 0) CHECK(all.size() == 3);
  }
}

TEST_CASE("principal: deciders and views read it, and a timer acts in its own name") {
  stepped_node n(declare_office());
  n.run_until_idle();
  n.switch_context("folder", false);  // so that its message waits in the outbox
  n.send({.id = {}, .command = value::of(submit{}), .principal = tablet});
  n.run_until_idle();
  n.switch_context("folder", true);
  n.advance(std::chrono::seconds(1));
  CHECK(n.row<stamp>("stamp", 1).value().text == "device 3 (Tablet)");
  CHECK(n.row<folder>("folder", 1).value().text == "device 3 (Tablet)");
  CHECK(n.view_row<entry>(0, 1).value().text == "device 3 (Tablet)");
  n.advance(std::chrono::seconds(5));
  CHECK(n.row<form>("form", 1).value().text == "timer deadline");
  CHECK(n.view_row<entry>(0, 1).value().text == "timer deadline");
}

}  // namespace crema::testing::principal_test
