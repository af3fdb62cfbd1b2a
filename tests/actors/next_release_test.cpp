// A release must not change in silence what stored data mean, and an erasure must reach the data that a release has removed.
#include <nlohmann/json.hpp>

#include <crema/system_builder.hpp>
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/upgrade_report.hpp"
#include "storage/tables/build_state.hpp"
#include "storage/tables/format.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::next_release_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using Catch::Contains;

struct email {
  std::string email;
  static field_list fields() { return {field<&email::email>("email").is_personal().identifies_person()}; }
};
struct phone {
  std::string phone;
  static field_list fields() { return {field<&phone::phone>("phone").is_personal()}; }
};
struct note {
  std::string note;
  static field_list fields() { return {field<&note::note>("note")}; }
};
struct grams {
  std::int64_t grams = 0;
  static field_list fields() { return {field<&grams::grams>("grams")}; }
};
struct sku {
  std::string sku;
  static field_list fields() { return {field<&sku::sku>("sku").mandatory()}; }
};

// Each release has its own state and its own event `Redirected`.
template <class... More>
struct parcel : state<"parcel", email, note, More...> {};
template <class... More>
struct redirected : event<"Redirected", email, More...> {};
struct send_parcel : command<"send_parcel", email, note, grams> {};
struct sent : event<"Sent", email, note, grams> {};
template <class... More>
result<outcome> decide(const parcel<More...>&, const send_parcel& c, const given&) {
  return record_event<sent>(c);
}

struct postage : row<"postage", grams> {};
std::int64_t grams_per_stamp = 10;
// Only an event that finds a row reaches the division.
void apply(rows<postage>& all, const sent& e, const event_meta&) {
  const auto total = all.get(1);
  all.put(1, compose<postage>(grams{total ? total->grams + e.grams / grams_per_stamp : 0}));
}

template <class State = parcel<>, class Redirected = redirected<>>
system_declaration post(std::uint32_t version = 1) {
  system_builder s("post");
  s.context<State>("parcel", "parcel", "parcels").version(version).template handles<send_parcel>().template records<sent, Redirected>();
  s.view<postage>("parcel", "postage", "postages").template projects<sent>();
  return std::move(s).build();
}

void send_parcels(stepped_node& n, int count) {
  n.run_until_idle();
  for (; count > 0; --count) REQUIRE_FALSE(n.ask("parcel", {}, compose<send_parcel>(email{"a@x"}, note{"fragile"}, grams{100})).rejected);
  n.advance(100ms);
}

std::shared_ptr<storage::store> first_release() {
  grams_per_stamp = 10;
  stepped_node n(post());
  send_parcels(n, 3);
  return n.disk();
}

void quiet(const std::string&, std::uint64_t) {}

TEST_CASE("next release: an event cannot gain a field that the default evolve would copy into the state") {
  const auto disk = first_release();
  for (const std::uint32_t version : {1U, 2U})
    CHECK_THROWS_WITH(stepped_node(post<parcel<>, redirected<note>>(version), {}, disk), Contains("Field 'Redirected.note' is new"));
  CHECK_THROWS_WITH(stepped_node(post<parcel<grams>, redirected<grams>>(2), {}, disk), Contains("Field 'Redirected.grams' is new"));
  CHECK_NOTHROW(stepped_node(post<parcel<phone>, redirected<phone>>(), {}, disk));
}

TEST_CASE("next release: a state that gains a field of its stored events is rebuilt, or does not start") {
  const auto disk = first_release();
  CHECK_THROWS_WITH(stepped_node(post<parcel<grams>>(), {}, disk), Contains("'parcel.grams' is new") && Contains(".version(2)"));
  stepped_node n(post<parcel<grams>>(2), {}, disk);
  n.advance(1s);
  CHECK(n.row<parcel<grams>>("parcel", 1).value_or(parcel<grams>{}).grams == 100);
}

TEST_CASE("next release: check-upgrade names a new mandatory field, and no other") {
  const auto text = to_text(storage::check_upgrade(*first_release(), post<parcel<sku, phone>>(), quiet));
  CHECK_THAT(text, Contains("lack the new mandatory field 'sku'") && !Contains("'phone'"));
}

TEST_CASE("next release: a view is rebuilt if its projection has changed, and only then") {
  const auto disk = first_release();
  grams_per_stamp = GENERATE(10, 5);
  storage::prepare(*disk, post(), storage::partitions_of(*disk), 0);
  CHECK(storage::unfinished_builds(*disk->read()).size() == (grams_per_stamp == 10 ? 0 : 1));
  {
    stepped_node n(post(), {}, disk);
    send_parcels(n, 2);
    n.advance(1s);
    CHECK(n.view_row<postage>(0, 1).value_or(postage{}).grams == 400 / grams_per_stamp);
  }
  storage::prepare(*disk, post(), storage::partitions_of(*disk), 0);
  CHECK(storage::unfinished_builds(*disk->read()).empty());
}

TEST_CASE("next release: data of format 11 get the new format at their first start, and a later format is rejected") {
  const auto disk = first_release();
  const auto set_format = [&](std::uint64_t format) {
    const auto tx = disk->write();
    tx->put(storage::table::meta, "format", storage::number_key(format));
    tx->commit();
  };
  set_format(storage::format_version + 1);
  CHECK_THROWS_WITH(stepped_node(post(), {}, disk), Contains("reads the formats 11 to"));
  set_format(11);
  const stepped_node n(post(), {}, disk);
  CHECK(storage::read_number(*disk->read(), storage::table::meta, "format") == storage::format_version);
}

// The second release removes the members' phone numbers, and the subscribers.
template <class Phone>
struct member : state<"member", email, Phone> {};
template <class Phone>
struct join : command<"join", email, Phone> {};
template <class Phone>
struct joined : event<"Joined", email, Phone> {};
template <class Phone>
result<outcome> decide(const member<Phone>&, const join<Phone>& c, const given&) {
  return record_event<joined<Phone>>(c);
}
struct subscriber : state<"subscriber", email> {};
struct subscribe : command<"subscribe", email> {};
struct subscribed : event<"Subscribed", email> {};
result<outcome> decide(const subscriber&, const subscribe& c, const given&) { return record_event<subscribed>(c); }

template <class Phone>
system_declaration club() {
  system_builder s("club");
  s.context<member<Phone>>("member", "member", "members").template handles<join<Phone>>().template records<joined<Phone>>();
  if constexpr (std::is_same_v<Phone, phone>) {
    auto subscribers = s.context<subscriber>("subscriber", "subscriber", "subscribers");
    subscribers.handles<subscribe>().records<subscribed>().keyed_by<subscribe>(&email::email);
  } else {
    s.removed_context("subscriber");
    s.removed_types({"Subscribed", "subscribe"});
  }
  return std::move(s).build();
}

std::string all_bytes(const storage::store& disk) {
  std::string all;
  const auto now = disk.read();
  for (storage::journal_reader log(*now, 0); const auto raw = log.next();) all += raw->body;
  for (std::size_t t = 0; t < storage::table_count; ++t)
    for (const auto at = now->open(static_cast<storage::table>(t)); at->next();) all.append(at->key()).append(at->value());
  return all;
}

TEST_CASE("next release: an erasure deletes the data of removed fields and contexts, whenever the node crashes") {
  using no_phone = removed_fields<"phone">;
  for (int commits = 0, is_complete = 0; is_complete == 0; ++commits) {
    CAPTURE(commits);
    std::shared_ptr<storage::store> disk;
    {
      stepped_node first(club<phone>());
      first.run_until_idle();
      first.ask("member", {}, compose<join<phone>>(email{"waldemar@x"}, phone{"555-0100"}), idempotency_key{{1}, 1});
      first.ask("subscriber", {}, compose<subscribe>(email{"ingeborg@x"}), idempotency_key{{2}, 1});
      disk = first.disk();
    }
    stepped_node n(club<no_phone>(), {}, disk);
    n.run_until_idle();
    REQUIRE_THAT(all_bytes(*disk), Contains("ingeborg") && Contains("555-0100"));
    const auto state = [&] { return n.node().show(operations::list_erasures{})["erasures"][0]["state"]; };
    n.node().run(operations::forget{{"email=ingeborg@x"}, false}, [](const auto&) {});
    for (int left = commits; state() != "complete" && (left > 0 || state().is_null()); left -= n.commit() ? 1 : 0) {
      n.pass_time(10ms);
      n.run_actors();
    }
    is_complete = state() == "complete" ? 1 : 0;
    n.stop();
    CHECK_THAT(storage::verify(*disk, n.system(), quiet).faults, Catch::Equals(std::vector<std::string>{}));
    n.start();
    n.advance(10s);
    REQUIRE(state() == "complete");
    CHECK_THAT(all_bytes(*disk), !Contains("ingeborg") && !Contains("555-0100"));
    CHECK(n.row<member<no_phone>>("member", 1).value_or(member<no_phone>{}).email == "waldemar@x");
    CHECK_THAT(storage::verify(*disk, n.system(), quiet).faults, Catch::Equals(std::vector<std::string>{}));
  }
}

}  // namespace crema::next_release_test
