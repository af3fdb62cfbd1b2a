// Writes a row as a JSON object, or as a line for PostgreSQL's COPY.
#pragma once

#include <string>
#include <string_view>

namespace tpcc {

/// Texts need no escapes. A line for COPY has no names, and no nesting.
class row {
 public:
  explicit row(bool as_json = true) : is_json(as_json), text_(as_json ? "{" : "") {}
  const bool is_json;

  row& operator()(std::string_view name, long value) { return add(name, std::to_string(value)); }
  row& operator()(std::string_view name, const std::string& value) { return add(name, is_json ? '"' + value + '"' : value); }
  row& null(std::string_view name) { return add(name, is_json ? "null" : "\\N"); }
  row& open(std::string_view name, const char* bracket) { return is_json ? add(name, bracket) : *this; }
  row& close(const char* bracket) {
    if (is_json) text_ += bracket;
    return *this;
  }
  std::string end() const { return is_json ? text_ + '}' : text_; }

 private:
  row& add(std::string_view name, std::string_view value) {
    if (!text_.empty() && text_.back() != '{' && text_.back() != '[') text_ += is_json ? ',' : '\t';
    if (is_json && !name.empty()) text_.append("\"").append(name).append("\":");
    text_ += value;
    return *this;
  }
  std::string text_;
};

}  // namespace tpcc
