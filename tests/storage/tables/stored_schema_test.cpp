// Schema errors that random edits (schema_edits_test.cpp) do not reach, and the erasure of personal data in a removed field.
#include "storage/tables/stored_schema.hpp"

#include <catch2/catch.hpp>

#include "core/declaration/derived_definition.hpp"
#include "core/declaration/schema.hpp"
#include "core/reports/invariant_sums.hpp"
#include "recovery/restore/restore.hpp"
#include "tests/storage/small_system.hpp"
#include "tests/support/forget_offline.hpp"

namespace small::stored_schema_test {

namespace {

using Catch::Contains;

enum class step { draft, ordered };
constexpr auto texts(step) { return one_of("Draft", literal("Ordered").was_default()); }

std::string startup_error(const system_declaration& before, const system_declaration& after) {
  std::string all;
  for (const auto& reason : incompatibilities(schema_of(before), after)) all += reason + '\n';
  return all;
}

// A system whose only state is a cup with these fields.
system_declaration with_fields(field_list fields, std::uint16_t version = 1) {
  static std::vector<std::unique_ptr<record_type>> types;
  record_traits traits = type_of<cup>();
  traits.version = version;
  system_builder b("one");
  b.context<cup>("cup", "cup", "cups");
  auto system = std::move(b).build();
  system.contexts[0].state = types.emplace_back(std::make_unique<record_type>(traits, std::move(fields))).get();
  system.check();
  return system;
}

template <class T>
field_spec qty_as() {
  auto f = detail::describe_with_default("qty", T{});
  f.offset = field<&cup::qty>("qty").offset;
  return f;
}

}  // namespace

TEST_CASE("schema: an integer may grow, and may not shrink or stop being optional") {
  CHECK(startup_error(with_fields({qty_as<std::uint16_t>()}), with_fields({qty_as<std::int32_t>()})).empty());
  CHECK_THAT(startup_error(with_fields({qty_as<std::int32_t>()}), with_fields({qty_as<std::int16_t>()})),
             Contains("upcast_from<std::int32_t>"));
  CHECK_THAT(startup_error(with_fields({qty_as<std::uint32_t>()}), with_fields({qty_as<std::int32_t>()})), Contains("from<std::uint32_t>"));
  CHECK_THAT(startup_error(with_fields({field<&cup::discount>("qty")}), with_fields({field<&cup::qty>("qty")})),
             Contains("upcast_from<std::optional<std::int64_t>>"));
}

TEST_CASE("schema: stored text gets the format of a module only by an upcaster") {
  static constexpr text_format of_module{"code", "A1", "codes"};
  const auto text = [] { return field<&cup::phone>("code"); };
  const auto plain = with_fields({text()}), formatted = with_fields({text().with_format(of_module)});
  CHECK_THAT(startup_error(plain, formatted), Contains("upcast_from<std::string>"));
  CHECK(startup_error(plain, with_fields({text().with_format(of_module).upcast_from<std::string>([](std::string old) { return old; })}))
            .empty());
  CHECK(startup_error(formatted, plain).empty());
}

TEST_CASE("schema: a line that was declared cannot be dropped, nor a removed name used again, nor a version lowered") {
  const auto plain = with_fields({field<&cup::qty>("qty")});
  const auto doubled = with_fields({field<&cup::qty>("qty").upcast_from<std::int64_t>([](std::int64_t n) { return 2 * n; })});
  CHECK(startup_error(plain, doubled).empty());
  CHECK_THAT(startup_error(doubled, plain), Contains("was stored with a newer type"));
  const auto without = with_fields({removed_field("qty")});
  CHECK_THAT(startup_error(without, with_fields({})), Contains("removed_fields<\"qty\">"));
  CHECK_THAT(startup_error(without, plain), Contains("cannot be used again") && Contains(".stored_as(\"qty2\")"));
  CHECK(startup_error(without, with_fields({removed_field("qty"), field<&cup::qty>("qty").stored_as("qty2")})).empty());
  CHECK_THAT(startup_error(with_fields({}, 2), with_fields({})), Contains("version = 2;"));
}

TEST_CASE("schema: two names with one id, and an upcaster or a default of another type, are mistakes of the declaration") {
  REQUIRE(stored_id_of("field12761") == stored_id_of("qty"));
  CHECK_THROWS_WITH(with_fields({field<&cup::qty>("qty"), field<&cup::phone>("field12761")}), Contains(".stored_as(\"field127612\")"));
  CHECK_NOTHROW(with_fields({field<&cup::qty>("qty"), field<&cup::phone>("field12761").stored_as("field127612")}));
  CHECK_THROWS_WITH(with_fields({field<&cup::qty>("qty").upcast_from<bool>([](bool) { return std::string(); })}),
                    Contains("the type of the member"));
  CHECK_THROWS_WITH(with_fields({field<&cup::qty>("qty").formerly_defaulted_to("many")}), Contains("a value of the member"));
}

TEST_CASE("schema: two finders with colliding ids get distinct ids, in any order of declaration") {
  auto system = make_system();
  auto& finders = system.contexts[cups].resource->finders;
  finders[0].name = "qty";
  finders[1].name = "field12761";
  system.identify();
  const auto ids = std::pair(finders[0].id, finders[1].id);
  CHECK(ids.first != ids.second);
  std::swap(finders[0], finders[1]);
  system.identify();
  CHECK(std::pair(finders[1].id, finders[0].id) == ids);
}

TEST_CASE("schema: a context cannot gain a key, lose its archive, or take over an event") {
  auto changed = make_system();
  changed.contexts[tallies].key_of = [](const value&) { return std::string(); };
  changed.contexts[cups].archived = nullptr;
  changed.contexts[tallies].events.push_back(changed.contexts[cups].events.back());
  changed.contexts[cups].events.pop_back();
  CHECK_THAT(startup_error(the_system(), changed),
             Contains("keyed_by") && Contains("Keep the function archived()") && Contains("'CupBroken' was recorded by context 'cup'"));
}

TEST_CASE("schema: given a context that gains a placement, then several shards reject it, and a restore moves its aggregates") {
  const auto one = make_memory_store();
  hand writer(*one);
  for (std::uint64_t id = 1; id <= 6; ++id) writer.write(hand::step(cups, id, {made("010", 1)}));
  const auto in_three = [](const data_source& from, const system_declaration& system) {
    std::vector<std::unique_ptr<store>> three;
    while (three.size() < 3) three.push_back(make_memory_store());
    recovery::restore(from, data_target(three), system, 2, {});
    return three;
  };
  const auto spread = in_three(*one, the_system());
  auto placed = make_system();
  placed.contexts[cups].placement_hash = [](const value&) { return std::optional<std::uint64_t>(2); };
  CHECK_NOTHROW(check_schema(*one->read(), placed));
  CHECK_THROWS_WITH(check_schema(*spread[0]->read(), placed), Contains("'cup' has gained or lost placed_by"));
  const auto moved = in_three(data_source(spread), placed);
  CHECK(read_number(*moved[2]->read(), table::meta, row_count_key(of_context(cups))) == 6U);
  CHECK_NOTHROW(check_schema(*moved[0]->read(), placed));
}

TEST_CASE("schema: a view is built again when one of its events gets an upcaster, and not when it gets a field") {
  const auto definition_with = [](field_list fields) {
    const record_type event(type_of<cup_made>(), std::move(fields));
    auto view = the_system().views[lines];
    view.projections.front().event = &event;
    return definition_of(view);
  };
  const auto qty = [] { return field<&cup_made::qty>("qty"); };
  CHECK(definition_with({qty()}) == definition_with({field<&cup_made::phone>("phone"), qty()}));
  CHECK(definition_with({qty()}) != definition_with({qty().upcast_from<std::int64_t>([](std::int64_t n) { return 100 * n; })}));
}

TEST_CASE("schema: an invariant is counted again when a sign or a member changes") {
  const auto with_invariant = [](auto left, auto member) {
    system_builder b("one");
    b.context<cup>("cup", "cup", "cups").records<cup_made, cup_filled>();
    b.invariant("invariant", "It agrees.").left("made", left).right("filled", adds<cup_filled>(member));
    return std::move(b).build();
  };
  const auto first = with_invariant(adds<cup_made>, &cup_filled::qty);
  const auto goes_on = [&](const system_declaration& next) { return invariant_sums(next, 9).decode(invariant_sums(first, 9).encode()); };
  CHECK(goes_on(with_invariant(adds<cup_made>, &cup_filled::qty)));
  CHECK_FALSE(goes_on(with_invariant(subtracts<cup_made>, &cup_filled::qty)));
  CHECK_FALSE(goes_on(with_invariant(adds<cup_made>, [](const cup_filled& e) { return e.discount.value_or(0); })));
}

TEST_CASE("schema: a new field must declare its default if its enumeration's first value has changed") {
  const auto review = [] {
    auto f = detail::describe_with_default("review", step::draft);
    f.offset = field<&cup::qty>("qty").offset;
    return f;
  };
  CHECK_THAT(startup_error(with_fields({}), with_fields({review()})), Contains(".formerly_defaulted_to(\"Draft\")"));
  CHECK(startup_error(with_fields({}), with_fields({review().formerly_defaulted_to("Draft")})).empty());
  CHECK(startup_error(with_fields({review()}), with_fields({review()})).empty());
}

TEST_CASE("schema: a new policy makes another version") {
  auto changed = make_system();
  changed.policies.push_back({&type_of<tallied>(), &type_of<fill_cup>(), cups});
  CHECK(declaration_digest(changed) != declaration_digest(the_system()));
  CHECK(declaration_digest(make_system()) == declaration_digest(the_system()));
}

TEST_CASE("schema: given a message, a timer or an intent that waits, then its command cannot be removed yet") {
  auto changed = make_system();
  changed.contexts[cups].commands.clear();
  system_builder names("names");
  names.removed_types({"fillCup"});
  changed.removed_types = std::move(names).build().removed_types;

  const auto disk = make_memory_store();
  hand writer(*disk);
  auto r = hand::step(cups, 1, {made("010", 1)});
  r.messages = {message_to(1, 1), message_to(1, 1, 5000)};
  const auto put = writer.write(r);
  r = intent_of(1, {filled(1)});
  r.intent->effects = {message_to(1, 1, 6000)};
  const auto pending = writer.write(r);
  CHECK_THROWS_WITH(check_schema(*disk->read(), changed), Contains("3 of 'fillCup' for 'cup'"));

  r = hand::step(cups, 1, {});
  r.consumed = {put->messages[0].ref, pending->open_ref()};
  r.fired = {{5000, put->messages[1].ref.id}};
  writer.write(r);
  prepare(*disk, changed, partitions, the_timeline);
  CHECK(verify(*disk, changed).faults == std::vector<std::string>());
}

TEST_CASE("schema: given an intent, then its event cannot be removed until its transaction has ended") {
  auto changed = make_system();
  changed.contexts[tallies].events.clear();
  system_builder names("names");
  names.removed_types({"Tallied"});
  changed.removed_types = std::move(names).build().removed_types;

  const auto disk = make_memory_store();
  hand writer(*disk);
  auto r = intent_of(1, {value::of(tallied{"may", 1})});
  r.subject.context = tallies;
  const auto pending = writer.write(r);
  CHECK_THROWS_WITH(check_schema(*disk->read(), changed), Contains("1 of the intent 'Tallied' of 'tally'"));
  writer.write(ending(*pending, std::nullopt));
  CHECK_NOTHROW(check_schema(*disk->read(), changed));
}

TEST_CASE("schema: given a personal field that was removed, when a person is forgotten, then the journal no longer has it") {
  const auto disk = make_memory_store();
  hand writer(*disk);
  writer.write(hand::step(cups, 1, {made("a secret", 1)}));
  const record_type without(type_of<cup_made>(), {removed_field("phone"), field<&cup_made::qty>("qty")});
  auto changed = make_system();
  changed.contexts[cups].events.front().type = &without;
  changed.views.clear();

  const auto restored = make_memory_store();
  recovery::restore(*disk, *restored, changed, 2, {}, progress_to_stderr);
  crema::testing::forget_offline(*restored, changed, {"cup/1"});
  for (const auto& [key, bytes] : by_record(*restored)) CHECK_THAT(bytes, !Contains("a secret"));
}

}  // namespace small::stored_schema_test
