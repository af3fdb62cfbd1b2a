#include "core/encoding/parsed_json.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include <crema/text.hpp>

namespace crema {

namespace {

// Implements the callbacks of nlohmann/json's SAX interface. A callback stops the parser by setting `fault_` and returning false.
class document_builder {
 public:
  // The strings are copied into one buffer of the input's size, which is enough because unescaping never makes a string longer.
  document_builder(std::size_t input_bytes, std::size_t depth_max)
      : made_{{}, std::make_unique_for_overwrite<char[]>(input_bytes)},
        free_(made_.texts.get()),
        end_(free_ + input_bytes),
        depth_max_(depth_max) {}

  bool null() { return add(json_kind::null, {}); }
  bool boolean(bool v) { return add(json_kind::boolean, v ? "true" : "false"); }
  bool number_integer(std::int64_t v) { return add_integer(v); }
  bool number_unsigned(std::uint64_t v) { return add_integer(v); }
  bool number_float(double, const std::string& text) { return add(json_kind::number, keep(text)); }
  bool string(const std::string& text) { return add(json_kind::string, keep(text)); }
  static bool binary(const nlohmann::json::binary_t&) { return false; }  // never called for JSON

  bool start_array(std::size_t) { return open(json_kind::array); }
  bool start_object(std::size_t) { return open(json_kind::object); }
  bool key(const std::string& name) {
    name_ = keep(name);
    return true;
  }
  bool end_array() {
    open_.pop_back();
    return true;
  }
  bool end_object() {
    auto& members = open_.back()->items;
    open_.pop_back();
    std::ranges::sort(members, {}, &json_node::name);
    const auto twice = std::ranges::adjacent_find(members, {}, &json_node::name);
    return twice == members.end() || stop("The body names " + in_quotes(twice->name) + " twice; send it once.", twice->name);
  }
  bool parse_error(std::size_t at, const std::string&, const nlohmann::json::exception& e) {
    if (dynamic_cast<const nlohmann::json::out_of_range*>(&e) != nullptr) return stop("The body holds a number that is out of range.");
    return stop("The body is not JSON in UTF-8: error at byte " + std::to_string(at) + ".");
  }

  parsed_json& document() { return made_; }
  rejection& fault() { return fault_; }

 private:
  std::string_view keep(std::string_view text) { return {std::exchange(free_, free_ + text.copy(free_, text.size())), text.size()}; }
  bool add_integer(auto v) {
    const char* const first = std::exchange(free_, std::to_chars(free_, end_, v).ptr);
    return add(json_kind::integer, {first, free_});
  }
  // Adds a node to the innermost open container. Pointers to open nodes stay valid, because a container grows only while none of its items
  // is open.
  json_node& place(json_kind kind, std::string_view text) {
    auto& node = open_.empty() ? made_.root : open_.back()->items.emplace_back();
    node.kind = kind;
    node.name = std::exchange(name_, {});
    node.text = text;
    return node;
  }
  bool add(json_kind kind, std::string_view text) {
    place(kind, text);
    return true;
  }
  bool open(json_kind kind) {
    if (open_.size() >= depth_max_) return stop("The body is nested more than " + std::to_string(depth_max_) + " deep.");
    open_.push_back(&place(kind, {}));
    return true;
  }
  bool stop(std::string why, std::string_view field = {}) {
    fault_ = {rejection_kind::malformed, std::move(why), std::string(field)};
    return false;
  }

  parsed_json made_;
  char *free_, *const end_;
  const std::size_t depth_max_;
  std::vector<json_node*> open_;
  std::string_view name_;  // the member name of the next value
  rejection fault_;
};

}  // namespace

const json_node* json_node::find(std::string_view member) const noexcept {
  const auto at = std::ranges::find(items, member, &json_node::name);
  return kind != json_kind::object || at == items.end() ? nullptr : &*at;
}

result<parsed_json> parse_json(std::string_view text, std::size_t depth_max) {
  document_builder builder(text.size(), depth_max);
  // The unusual iterator type gives this file its own instantiation of the lexer. Otherwise the linker could choose a less optimized copy
  // from another file.
  const auto* const first = reinterpret_cast<const unsigned char*>(text.data());
  if (!nlohmann::json::sax_parse(first, first + text.size(), &builder)) return std::move(builder.fault());
  if (const auto zero = text.find('\0'); zero != std::string_view::npos)  // nlohmann/json treats a NUL as the end of the input
    return rejection{rejection_kind::malformed, "The body is not JSON in UTF-8: error at byte " + std::to_string(zero + 1) + ".", {}};
  return std::move(builder.document());
}

}  // namespace crema
