// The assertions of the test kit. A failed assertion throws an exception. Catch2, GoogleTest and doctest all print the message of an
// exception that escapes from a test, so the kit needs no adapter for them. A program without a test framework can use run_tests().
#pragma once

#include <concepts>
#include <initializer_list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <crema/record.hpp>
#include <crema/result.hpp>

namespace crema::testing {

/// The file and line from which a test called the kit, for failure messages. Omit parameters of this type: the default argument records the
/// caller. (It replaces std::source_location, which Clang 14 lacks.)
struct call_site {
  explicit call_site(const char* in_file = __builtin_FILE(), int at_line = __builtin_LINE()) noexcept : file(in_file), line(at_line) {}
  const char* file;
  int line;
};

/// The exception that a failed assertion throws. what() says what was expected, and what happened instead.
class failure : public std::runtime_error {
 public:
  explicit failure(const std::string& message) : std::runtime_error(message) {}
  /// Prefixes the message with "file:line: ".
  failure(const std::string& message, call_site where);
};

/// A parameter type that accepts a command, event, state or row of any type.
struct any_record : value {
  template <record T>
  any_record(T object) : value(value::of(std::move(object))) {}  // NOLINT(google-explicit-constructor)
  any_record(value erased) : value(std::move(erased)) {}         // NOLINT(google-explicit-constructor)
};

/// Formats a record as its type name and all its fields, including hidden fields: `Ordered {"qty":2,"status":"Ordered"}`.
std::string to_string(const any_record& object);
/// Formats a rejection as its kind and its message: `conflict: This order has been placed already.`
std::string to_string(const rejection& why);

/// Whether the two records have the same type, and the same value in every field.
bool same(const any_record& a, const any_record& b);

/// Throws a `failure` with this message if `holds` is false.
void expect(bool holds, std::string_view message, call_site where = call_site());
/// If the records differ, throws a `failure` that names each differing field.
void expect_equal(const any_record& actual, const any_record& expected, call_site where = call_site());
/// If the values differ, throws a `failure` that shows both values.
void expect_equal(std::int64_t actual, std::int64_t expected, call_site where = call_site());
void expect_equal(std::string_view actual, std::string_view expected, call_site where = call_site());

namespace detail {
const void* data_as(const value& v, const record_type& expected, call_site where);
}

/// Returns the record in `v`. Throws a `failure` if `v` is empty, or contains a record of another type.
template <record T>
T as(const value& v, call_site where = call_site()) {
  return *static_cast<const T*>(detail::data_as(v, type_of<T>(), where));
}

struct test_case {
  std::string_view name;
  void (*run)();
};

/// Runs the tests whose names contain argv[1], or all tests if there is no argument, and prints one line for each test. Returns the exit
/// code for main(), which is 0 if at least one test ran and no test threw.
///
///   int main(int argc, char** argv) {
///     return run_tests(argc, argv, {{"a paid order cannot be paid again", [] { … }}});
///   }
int run_tests(int argc, const char* const* argv, std::initializer_list<test_case> tests);

}  // namespace crema::testing
