// Invariants of every built-in system: the declaration is valid, and every record survives encoding and decoding.
#include "tests/support/systems.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"

namespace crema::systems_test {

namespace {

/// Valid values of a field: zero, the limits and a value between them. Strings are views of `texts`.
std::vector<scalar> samples(const field_spec& f, std::set<std::string>& texts) {
  const auto within = [&](std::initializer_list<std::int64_t> all) {
    std::vector<scalar> some;
    for (const auto v : all)
      if (v >= f.min && v <= f.max) some.emplace_back(v);
    return some;
  };
  std::vector<scalar> some;
  switch (f.kind) {
    case field_kind::integer: some = within({0, 1, -1, 42, f.min, f.max}); break;
    case field_kind::time: some = within({0, 1, 1614227304716, last_timestamp_ms}); break;
    case field_kind::date: some = within({0, 20210505, 99991231}); break;
    case field_kind::decimal:
      for (const auto v : {0_dec, 0.1_dec, 1000_dec, -2.5_dec, decimal{f.max}})
        if (v >= decimal{f.min} && v <= decimal{f.max}) some.emplace_back(v);
      break;
    case field_kind::record:
    case field_kind::list: break;
    case field_kind::boolean: some = {false, true}; break;
    case field_kind::literal:
      for (std::size_t i = 0; i < f.literals.size(); ++i) some.emplace_back(static_cast<std::int64_t>(i));
      break;
    case field_kind::text:
      for (const auto length : {std::size_t{0}, std::size_t{1}, std::size_t{3}, f.min_length, f.max_length})
        if (length >= f.min_length && length <= f.max_length)
          some.emplace_back(std::string_view(*texts.insert(std::string(length, 'a')).first));
      break;
  }
  if (f.nullable) some.emplace_back(std::monostate{});
  return some;
}

/// Sets the field to its sample number `n`, or to the last. A list gets `n` items. Returns how many samples there are.
std::size_t set_sample(const field_spec& f, void* object, std::size_t n, std::set<std::string>& texts) {
  if (!f.has_parts()) {
    const auto all = samples(f, texts);
    REQUIRE_FALSE(all.empty());
    const auto& s = all[std::min(n, all.size() - 1)];
    f.set(object, s);
    REQUIRE(f.get(object) == s);
    return all.size();
  }
  void* const parts = f.reset(object);
  std::size_t count = 2;
  if (f.kind == field_kind::record)
    for (const auto& part : f.parts) count = std::max(count, set_sample(part, parts, n, texts));
  for (std::size_t i = 0; f.kind == field_kind::list && i < n; ++i)
    count = std::max(count, 1 + set_sample(f.parts.front(), f.append(parts), i, texts));
  return count;
}

void comes_back(const record_type& type, const void* object, const type_catalog& types) {
  std::string bytes;
  encode_value(value(type, type.copy(object)), bytes);
  wire::reader in(bytes);
  const auto back = decode_value(in, types);
  REQUIRE(in.done());
  REQUIRE(&back.type() == &type);
  for (const auto& f : type.fields) {
    INFO("field " << f.name);
    CHECK(f.get(object) == f.get(back.data()));
  }
  std::string again;
  encode_value(back, again);
  CHECK(again == bytes);
}

/// Checks that the response JSON is well-formed and has the visible fields, in order.
void is_answered(const record_type& type, const void* object) {
  std::string text = "{";
  append_json_fields(text, type, object);
  text += "}";
  const auto parsed = nlohmann::ordered_json::parse(text);
  std::vector<std::string> visible, members;
  for (const auto& f : type.fields)
    if (!f.hidden && !(f.sparse && f.get(object) == scalar())) visible.emplace_back(f.name);
  for (const auto& [name, v] : parsed.items()) members.push_back(name);
  CHECK(members == visible);
}

void check(const record_type& type, const void* object, const type_catalog& types) {
  comes_back(type, object, types);
  is_answered(type, object);
}

}  // namespace

TEST_CASE("systems: each is found by its name, the cafeteria is the default, and there is no other") {
  const auto all = system_names();
  CHECK(all.front() == "cafeteria");
  for (const auto* name : {"rewards", "hotel", "breakfast", "preorder"}) CHECK(std::count(all.begin(), all.end(), name) == 1);
  for (const auto& name : all) CHECK(find_system(name).name == name);
  CHECK_THROWS_AS(find_system("teahouse"), std::out_of_range);
}

TEST_CASE("systems: every declaration is sound, its receivers handle what they are told, its numbers are its places") {
  for (const auto& name : system_names()) {
    INFO(name);
    const auto system = find_system(name);
    REQUIRE_NOTHROW(system.check());
    for (std::size_t i = 0; i < system.contexts.size(); ++i) CHECK(system.contexts[i].index == i);
    for (std::size_t i = 0; i < system.views.size(); ++i) CHECK(system.views[i].index == i);
    for (const auto& p : system.policies) {
      INFO(p.event->name << " tells " << p.command->name);
      CHECK(system.contexts.at(p.receiver).handler_of(*p.command) != nullptr);
    }
    CHECK(system.catalog().by_stored_name.size() == system.all_types().size() + 8);  // built-in types
  }
}

TEST_CASE("systems: every record comes back from its bytes with each value that each of its fields can hold") {
  for (const auto& name : system_names()) {
    const auto system = find_system(name);
    const auto types = system.catalog();
    for (const auto* type : system.all_types()) {
      INFO(name << " " << type->name);
      check(*type, type->make().get(), types);
      std::set<std::string> texts;
      const auto full = type->make();
      for (const auto& f : type->fields) {
        for (std::size_t n = 0, count = 1; n < count; ++n) {
          const auto one = type->make();
          count = set_sample(f, one.get(), n, texts);
          check(*type, one.get(), types);
        }
        set_sample(f, full.get(), 1, texts);
      }
      check(*type, full.get(), types);
    }
  }
}

TEST_CASE("systems: every record has a schema of its visible fields, in which required ones are required") {
  for (const auto& name : system_names()) {
    for (const auto* type : find_system(name).all_types()) {
      INFO(name << " " << type->name);
      const auto schema = json_schema(*type);
      std::set<std::string> visible, properties, must, required;
      for (const auto& f : type->fields) {
        if (f.hidden) continue;
        visible.emplace(f.name);
        if (f.required) must.emplace(f.name);
      }
      for (const auto& [property, described] : schema.at("properties").items()) {
        properties.insert(property);
        CHECK(described.contains("type"));
      }
      if (schema.contains("required"))
        for (const auto& r : schema.at("required")) required.insert(r.get<std::string>());
      CHECK(properties == visible);
      CHECK(required == must);
      CHECK_NOTHROW(schema.dump());
    }
  }
}

TEST_CASE("systems: names of fields and literals are said once in each type") {
  for (const auto& name : system_names()) {
    for (const auto* type : find_system(name).all_types()) {
      INFO(name << " " << type->name);
      std::set<std::string_view> names;
      for (const auto& f : type->fields) {
        INFO(f.name);
        CHECK(names.insert(f.name).second);
        for (const auto alias : f.aliases) CHECK(names.insert(alias).second);
        CHECK(std::set<std::string_view>(f.literals.begin(), f.literals.end()).size() == f.literals.size());
        CHECK_FALSE((f.required && f.omittable));
        CHECK((!f.omittable || f.nullable));
      }
    }
  }
}

}  // namespace crema::systems_test
