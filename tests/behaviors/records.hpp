// Record helpers for the five systems' tests that the test kit lacks: reading and writing JSON.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/encoding/json.hpp"

namespace crema::testing {

template <class T>
bool invalid(const result<T>& r, std::string_view field) {
  return !r.ok() && r.why().kind == rejection_kind::invalid && r.why().field == field && r.why().detail.size() > 20;
}

/// A state or an event that carries the same facts as another, field by field and by name.
template <record A, record B>
bool same_facts(const A& a, const B& b) {
  const auto &one = type_of<A>().fields, &other = type_of<B>().fields;
  return one.size() == other.size() && std::equal(one.begin(), one.end(), other.begin(),
                                                  [&](const auto& f, const auto& g) { return f.name == g.name && f.get(&a) == g.get(&b); });
}

/// The JSON of an HTTP response, without braces.
template <record T>
std::string answered(const T& object) {
  std::string text;
  append_json_fields(text, type_of<T>(), &object);
  return text;
}

}  // namespace crema::testing
