#include "core/encoding/parsed_json.hpp"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"

namespace crema {

namespace {

using boost::json::error_code;
using piece = boost::json::string_view;

// The handler of Boost.JSON's parser. A callback stops the parser by setting `fault_` and returning false.
class document_builder {
 public:
  // The input's size limits all of these.
  static constexpr std::size_t max_object_size = std::numeric_limits<std::size_t>::max(), max_array_size = max_object_size,
                               max_key_size = max_object_size, max_string_size = max_object_size;

  // The strings are copied into one buffer of the input's size, which is enough because unescaping never makes a string longer.
  document_builder(std::size_t input_bytes, std::size_t depth_max)
      : made_{{}, std::make_unique_for_overwrite<char[]>(input_bytes)},
        free_(made_.texts.get()),
        end_(free_ + input_bytes),
        depth_max_(depth_max) {}

  bool on_null(error_code&) { return add(json_kind::null, {}); }
  bool on_bool(bool v, error_code&) { return add(json_kind::boolean, v ? "true" : "false"); }
  bool on_int64(std::int64_t v, piece, error_code&) { return add_integer(v); }
  bool on_uint64(std::uint64_t v, piece, error_code&) { return add_integer(v); }
  bool on_double(double v, piece text, error_code& error) {
    return std::isinf(v) ? stop(error, "The body holds a number that is out of range.") : add(json_kind::number, keep(text, text.size()));
  }
  // A text with escapes arrives in parts, and `size` counts all its parts so far.
  bool on_string_part(piece text, std::size_t size, error_code&) {
    keep(text, size);
    return true;
  }
  bool on_key_part(piece text, std::size_t size, error_code& error) { return on_string_part(text, size, error); }
  bool on_string(piece text, std::size_t size, error_code&) { return add(json_kind::string, keep(text, size)); }
  bool on_key(piece text, std::size_t size, error_code&) {
    name_ = keep(text, size);
    return true;
  }

  bool on_array_begin(error_code& error) { return open(json_kind::array, error); }
  bool on_object_begin(error_code& error) { return open(json_kind::object, error); }
  bool on_array_end(std::size_t, error_code&) {
    open_.pop_back();
    return true;
  }
  bool on_object_end(std::size_t, error_code& error) {
    auto& members = open_.back()->items;
    open_.pop_back();
    std::ranges::sort(members, {}, &json_node::name);
    const auto twice = std::ranges::adjacent_find(members, {}, &json_node::name);
    return twice == members.end() || stop(error, "The body names " + in_quotes(twice->name) + " twice; send it once.", twice->name);
  }

  // The input is parsed at once, so no number has parts. Comments are not allowed.
  static bool on_number_part(piece, error_code&) { return true; }
  static bool on_comment_part(piece, error_code&) { return true; }
  static bool on_comment(piece, error_code&) { return true; }
  static bool on_document_begin(error_code&) { return true; }
  static bool on_document_end(error_code&) { return true; }

  parsed_json& document() { return made_; }
  std::optional<rejection>& fault() { return fault_; }

 private:
  // Returns the last `size` bytes that have been kept.
  std::string_view keep(piece text, std::size_t size) {
    free_ = std::copy(text.begin(), text.end(), free_);
    return {free_ - size, size};
  }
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
  bool open(json_kind kind, error_code& error) {
    if (open_.size() >= depth_max_) return stop(error, "The body is nested more than " + std::to_string(depth_max_) + " deep.");
    open_.push_back(&place(kind, {}));
    return true;
  }
  bool stop(error_code& error, std::string why, std::string_view field = {}) {
    error = boost::json::error::exception;
    fault_ = rejection{rejection_kind::malformed, std::move(why), std::string(field)};
    return false;
  }

  parsed_json made_;
  char *free_, *const end_;
  const std::size_t depth_max_;
  std::vector<json_node*> open_;
  std::string_view name_;  // the member name of the next value
  std::optional<rejection> fault_;
};

}  // namespace

const json_node* json_node::find(std::string_view member) const noexcept {
  const auto at = std::ranges::find(items, member, &json_node::name);
  return kind != json_kind::object || at == items.end() ? nullptr : &*at;
}

result<parsed_json> parse_json(std::string_view text, std::size_t depth_max) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  boost::json::parse_options strict;
  strict.max_depth = depth_max + 1;  // the builder reports that limit
  boost::json::basic_parser<document_builder> parser(strict, text.size(), depth_max);
  error_code error;
  auto parsed = text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0;
  parsed += parser.write_some(false, text.data() + parsed, text.size() - parsed, error);
  if (auto& fault = parser.handler().fault()) return std::move(*fault);
  if (error || parsed < text.size()) {
    const auto* const why = !is_utf8(text)                            ? "The body is not JSON in UTF-8: error at byte "
                            : error == boost::json::error::incomplete ? "The body is not JSON: it ends too early, at byte "
                                                                      : "The body is not JSON: syntax error at byte ";
    return rejection{rejection_kind::malformed, why + std::to_string(parsed + 1) + ".", {}};
  }
  return std::move(parser.handler().document());
}

}  // namespace crema
