// A scalar that owns its text. It cannot hold a record or a list.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <crema/record.hpp>

namespace crema {

class owned_scalar {
 public:
  explicit owned_scalar(const scalar& s) : value_(s) {
    if (auto* const text = std::get_if<std::string_view>(&value_)) text_ = std::exchange(*text, {});
  }
  /// The value. If it is a text, the view is valid until this object is moved or destroyed.
  scalar view() const { return std::holds_alternative<std::string_view>(value_) ? scalar(std::string_view(text_)) : value_; }

 private:
  scalar value_;
  std::string text_;
};

}  // namespace crema
