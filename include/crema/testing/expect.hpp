// How the test kit reports a failure: it throws. Catch2, GoogleTest and doctest print the message of an exception that leaves a test, so
// the kit needs no adapter. run_tests() is for a program that has no framework.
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

/// The line of the test that called the kit. Leave such a parameter out. (Clang 14 has no std::source_location.)
struct call_site {
  explicit call_site(const char* in_file = __builtin_FILE(), int at_line = __builtin_LINE()) noexcept : file(in_file), line(at_line) {}
  const char* file;
  int line;
};

/// An expectation does not hold. what() says what was expected and what happened.
class failure : public std::runtime_error {
 public:
  explicit failure(const std::string& message) : std::runtime_error(message) {}
  /// The message begins with "file:line: ".
  failure(const std::string& message, call_site where);
};

/// A command, event, state or row of any type, as an argument.
struct any_record : value {
  template <record T>
  any_record(T object) : value(value::of(std::move(object))) {}  // NOLINT(google-explicit-constructor)
  any_record(value erased) : value(std::move(erased)) {}         // NOLINT(google-explicit-constructor)
};

/// `Ordered {"qty":2,"status":"Ordered"}`: the type's name and every field, also the hidden ones.
std::string to_string(const any_record& object);
/// `conflict: This order has been placed already.`
std::string to_string(const rejection& why);

/// Whether both have the same type and the same value in every field.
bool same(const any_record& a, const any_record& b);

/// Throws a failure with this message unless `holds`.
void expect(bool holds, std::string_view message, call_site where = call_site());
/// Throws a failure that names each field that differs.
void expect_equal(const any_record& actual, const any_record& expected, call_site where = call_site());
/// Throws a failure with both numbers.
void expect_equal(std::int64_t actual, std::int64_t expected, call_site where = call_site());
void expect_equal(std::string_view actual, std::string_view expected, call_site where = call_site());

namespace detail {
const void* data_as(const value& v, const record_type& expected, call_site where);
}

/// The record that `v` holds. Throws a failure if it is empty or of another type.
template <record T>
T as(const value& v, call_site where = call_site()) {
  return *static_cast<const T*>(detail::data_as(v, type_of<T>(), where));
}

struct test_case {
  std::string_view name;
  void (*run)();
};

/// Runs the tests whose names contain argv[1], or all of them, and prints one line for each. Returns the exit code for main(): 0 if at
/// least one test ran and none threw.
///
///   int main(int argc, char** argv) {
///     return run_tests(argc, argv, {{"a paid order cannot be paid again", [] { … }}});
///   }
int run_tests(int argc, const char* const* argv, std::initializer_list<test_case> tests);

}  // namespace crema::testing
