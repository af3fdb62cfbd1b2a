#include <crema/testing/expect.hpp>

#include <iostream>

#include "core/encoding/json.hpp"
#include "testkit/rules/differences.hpp"

namespace crema::testing {

failure::failure(const std::string& message, call_site where)
    : std::runtime_error(std::string(where.file) + ":" + std::to_string(where.line) + ": " + message) {}

std::string to_string(const any_record& object) {
  if (!object) return "nothing";
  std::string members;
  for (const auto& f : object.type().fields) {
    append_json_text(members.append(members.empty() ? "" : ","), f.name);
    members.append(":").append(field_as_json(f, object.data()));
  }
  return std::string(object.type().name) + " {" + members + "}";
}

std::string to_string(const rejection& why) {
  return std::string(name_of(why.kind)) + (why.field.empty() ? "" : " (" + why.field + ")") + ": " + why.detail;
}

bool same(const any_record& a, const any_record& b) { return a && b && &a.type() == &b.type() && differences(a, b).empty(); }

void expect(bool holds, std::string_view message, call_site where) {
  if (!holds) throw failure(std::string(message), where);
}

void expect_equal(const any_record& actual, const any_record& expected, call_site where) {
  if (!same(actual, expected))
    throw failure("expected " + to_string(expected) + "\n  but got " + to_string(actual) + differences(actual, expected), where);
}

void expect_equal(std::int64_t actual, std::int64_t expected, call_site where) {
  if (actual != expected) throw failure("expected " + std::to_string(expected) + ", but got " + std::to_string(actual), where);
}

void expect_equal(std::string_view actual, std::string_view expected, call_site where) {
  if (actual != expected) throw failure("expected \"" + std::string(expected) + "\", but got \"" + std::string(actual) + "\"", where);
}

const void* detail::data_as(const value& v, const record_type& expected, call_site where) {
  if (!v || &v.type() != &expected) throw failure("expected " + std::string(expected.name) + ", but got " + to_string(v), where);
  return v.data();
}

int run_tests(int argc, const char* const* argv, std::initializer_list<test_case> tests) {
  const std::string_view wanted = argc > 1 ? argv[1] : "";
  int passed = 0, failed = 0;
  for (const auto& test : tests) {
    if (test.name.find(wanted) == std::string_view::npos) continue;
    try {
      test.run();
      ++passed;
      std::cout << "ok      " << test.name << std::endl;
    } catch (const std::exception& e) {
      ++failed;
      std::cout << "FAILED  " << test.name << '\n' << e.what() << std::endl;
    }
  }
  if (passed + failed == 0) std::cout << "No test has '" << wanted << "' in its name.\n";
  std::cout << passed << " passed, " << failed << " failed" << std::endl;
  return passed > 0 && failed == 0 ? 0 : 1;
}

}  // namespace crema::testing
