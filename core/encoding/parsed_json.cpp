// A parser of RFC 8259. nlohmann/json appends each byte to two buffers, which made it the largest cost of an import (docs/adr/0171). This
// parser copies the input once, and its nodes view that copy. The tests and the fuzzer compare the two parsers.
#include "core/encoding/parsed_json.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>
#include <utility>

#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/plain_ascii.hpp"

namespace crema {

namespace {

bool is_json_digit(char c) { return c >= '0' && c <= '9'; }

template <class Integer>
bool fits_in(std::string_view digits) {
  Integer ignored = 0;
  return std::from_chars(digits.data(), digits.data() + digits.size(), ignored).ec == std::errc();
}

// Of a valid number. std::from_chars reports a number that is too near to zero as out of range, too.
bool exceeds_double(std::string_view number) {
  double ignored = 0;
  if (std::from_chars(number.data(), number.data() + number.size(), ignored).ec != std::errc::result_out_of_range) return false;
  const auto digits = number.substr(0, number.find_first_of("eE"));
  const auto point = static_cast<std::int64_t>(std::min(digits.find('.'), digits.size()));
  const auto magnitude = point - static_cast<std::int64_t>(digits.find_first_of("123456789"));
  std::int64_t exponent = 0;
  for (const char c : number.substr(digits.size()))
    if (is_json_digit(c)) exponent = std::min(10 * exponent + (c - '0'), std::int64_t{1} << 40U);
  return magnitude + (number.find('-', 1) == std::string_view::npos ? exponent : -exponent) > 0;
}

// Returns the end of what it has written.
char* put_utf8(char* out, char32_t c) {
  const unsigned trailing = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
  *out++ = static_cast<char>(trailing == 0 ? c : (0xFF80U >> trailing | c >> (6 * trailing)));
  for (auto left = trailing; left > 0; --left) *out++ = static_cast<char>(0x80U | (c >> (6 * (left - 1)) & 0x3FU));
  return out;
}

// A function that returns false has set `fault_`. The copy ends with a zero byte. No rule accepts that byte, so no rule reads past it.
class json_parser {
 public:
  json_parser(std::string_view input, std::size_t depth_max)
      : texts_(std::make_unique_for_overwrite<char[]>(input.size() + 1)),
        at_(texts_.get()),
        end_(at_ + input.size()),
        depth_max_(depth_max) {
    at_[input.copy(at_, input.size())] = '\0';
  }

  result<parsed_json> parse() && {
    nodes_.reserve(16);
    skip("\xEF\xBB\xBF");  // a byte order mark
    if (!read_value({}, 0) || !read_end()) return std::move(fault_);
    return parsed_json{std::move(nodes_.front()), std::move(texts_)};
  }

 private:
  std::string_view rest() const { return {at_, end_}; }
  bool skip(std::string_view word) {
    if (!rest().starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  bool skip(char c) {
    if (*at_ != c) return false;
    ++at_;
    return true;
  }
  bool skip_digits() {
    const char* const first = at_;
    while (is_json_digit(*at_)) ++at_;
    return at_ != first;
  }
  char next_token() {
    while (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r') ++at_;
    return *at_;
  }
  bool skip_token(char c) { return next_token() == c && skip(c); }

  bool read_end() {
    next_token();
    return at_ == end_ || syntax_error();
  }

  bool add(json_kind kind, std::string_view name, std::string_view text) {
    nodes_.push_back({kind, name, text});
    return true;
  }

  // Appends one node to `nodes_`.
  bool read_value(std::string_view name, std::size_t depth) {
    switch (next_token()) {
      case '{': return read_container(json_kind::object, name, depth + 1);
      case '[': return read_container(json_kind::array, name, depth + 1);
      case '"': {
        std::string_view text;
        return read_string(text) && add(json_kind::string, name, text);
      }
      case 't': return skip("true") ? add(json_kind::boolean, name, "true") : syntax_error();
      case 'f': return skip("false") ? add(json_kind::boolean, name, "false") : syntax_error();
      case 'n': return skip("null") ? add(json_kind::null, name, {}) : syntax_error();
      default: return read_number(name);
    }
  }

  // The items gather at the end of `nodes_`, so that their own vector is allocated once.
  bool read_container(json_kind kind, std::string_view name, std::size_t depth) {
    if (depth > depth_max_) return stop("The body is nested more than " + std::to_string(depth_max_) + " deep.");
    const bool is_object = kind == json_kind::object;
    const char closing = is_object ? '}' : ']';
    const auto first = std::ssize(nodes_);
    ++at_;
    if (!skip_token(closing)) {
      do {
        std::string_view member;
        if (is_object && !read_name(member)) return false;
        if (!read_value(member, depth)) return false;
      } while (skip_token(','));
      if (!skip(closing)) return syntax_error();
    }
    std::vector<json_node> items(std::make_move_iterator(nodes_.begin() + first), std::make_move_iterator(nodes_.end()));
    nodes_.erase(nodes_.begin() + first, nodes_.end());
    if (is_object && !sort_members(items)) return false;
    nodes_.push_back({kind, name, {}, std::move(items)});
    return true;
  }

  bool sort_members(std::vector<json_node>& members) {
    std::ranges::sort(members, {}, &json_node::name);
    const auto twice = std::ranges::adjacent_find(members, {}, &json_node::name);
    return twice == members.end() || stop("The body names " + in_quotes(twice->name) + " twice; send it once.", twice->name);
  }

  bool read_name(std::string_view& name) {
    if (next_token() != '"') return syntax_error();
    return read_string(name) && (skip_token(':') || syntax_error());
  }

  // Replaces escapes in place: no character is longer than its escape.
  bool read_string(std::string_view& text) {
    char* const first = ++at_;
    for (char* out = first;;) {
      const char* const plain = at_;
      at_ += plain_ascii_prefix<'"', '\\'>(rest());
      if (static_cast<unsigned char>(*at_) >= 0x80) {
        std::size_t length = 0;
        if (take_character(rest(), length) == no_character) return syntax_error();
        at_ += length;
      }
      const bool has_advanced = at_ != plain;
      out = out == plain ? at_ : std::copy(plain, static_cast<const char*>(at_), out);
      if (skip('"')) {
        text = {first, out};
        return true;
      }
      if (skip('\\') ? !read_escape(out) : !has_advanced) return syntax_error();
    }
  }

  bool read_escape(char*& out) {
    constexpr std::string_view escapes = "\"\\/bfnrt", meanings = "\"\\/\b\f\n\r\t";
    if (const auto simple = escapes.find(*at_); simple != std::string_view::npos) {
      ++at_;
      *out++ = meanings[simple];
      return true;
    }
    char32_t c = 0;
    if (!read_code_unit(c) || (c >= 0xDC00 && c <= 0xDFFF)) return false;
    if (c >= 0xD800 && c <= 0xDBFF) {
      char32_t low = 0;
      if (!skip('\\') || !read_code_unit(low) || low < 0xDC00 || low > 0xDFFF) return false;
      c = 0x10000 + ((c - 0xD800) << 10U) + (low - 0xDC00);
    }
    out = put_utf8(out, c);
    return true;
  }

  bool read_code_unit(char32_t& unit) {
    std::uint16_t read = 0;
    if (!skip('u') || rest().size() < 4 || std::from_chars(at_, at_ + 4, read, 16).ptr != at_ + 4) return false;
    at_ += 4;
    unit = read;
    return true;
  }

  bool read_number(std::string_view name) {
    const char* const first = at_;
    const bool is_negative = skip('-');
    if (!skip('0') && !skip_digits()) return syntax_error();
    const char* const whole_end = at_;
    if (skip('.') && !skip_digits()) return syntax_error();
    if (skip('e') || skip('E')) {
      if (!skip('+')) skip('-');
      if (!skip_digits()) return syntax_error();
    }
    const std::string_view text(first, static_cast<const char*>(at_));
    constexpr std::size_t always_fits = 18;  // characters
    if (at_ == whole_end && (text.size() <= always_fits || (is_negative ? fits_in<std::int64_t>(text) : fits_in<std::uint64_t>(text))))
      return add(json_kind::integer, name, text == "-0" ? "0" : text);
    return exceeds_double(text) ? stop("The body holds a number that is out of range.") : add(json_kind::number, name, text);
  }

  // Bytes count from 1.
  [[gnu::cold]] bool syntax_error() {
    return stop("The body is not JSON in UTF-8: error at byte " + std::to_string(at_ - texts_.get() + 1) + ".");
  }
  [[gnu::cold]] bool stop(std::string why, std::string_view field = {}) {
    fault_ = {rejection_kind::malformed, std::move(why), std::string(field)};
    return false;
  }

  std::unique_ptr<char[]> texts_;
  char *at_, *const end_;
  const std::size_t depth_max_;  // it also bounds the recursion
  std::vector<json_node> nodes_;
  rejection fault_;
};

}  // namespace

const json_node* json_node::find(std::string_view member) const noexcept {
  const auto at = std::ranges::find(items, member, &json_node::name);
  return kind != json_kind::object || at == items.end() ? nullptr : &*at;
}

result<parsed_json> parse_json(std::string_view text, std::size_t depth_max) { return json_parser(text, depth_max).parse(); }

}  // namespace crema
