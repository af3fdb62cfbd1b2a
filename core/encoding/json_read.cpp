// Parses JSON and text into records, and generates JSON Schemas. The input is untrusted, so every error becomes a rejection that names the
// field and says how to fix it, and never an exception. An unknown name that is longer than nearest_length_max gets no suggestion. Pure and
// thread-safe.
#include <algorithm>
#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <crema/external/json_body.hpp>
#include <crema/text.hpp>
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/values/currency_codes.hpp"
#include "core/values/minor_units.hpp"
#include "core/values/nested.hpp"

namespace crema {

namespace {

using json = nlohmann::json;

constexpr auto lowest = std::numeric_limits<std::int64_t>::min();
constexpr auto highest = std::numeric_limits<std::int64_t>::max();

rejection malformed(std::string why, std::string field = {}) { return {rejection_kind::malformed, std::move(why), std::move(field)}; }

std::string listed(const std::vector<std::string_view>& names) {
  std::string text;
  for (const auto n : names) text += (text.empty() ? "" : ", ") + in_quotes(n);
  return text;
}

// Describes a valid value, for error messages.
std::string expected_text(const field_spec& f) {
  switch (f.kind) {
    case field_kind::integer: return "an integer, such as 2";
    case field_kind::decimal: return "a number, such as 1000.0";
    case field_kind::boolean: return "true or false";
    case field_kind::text: return "a string";
    case field_kind::time: return "a time, such as \"2021-02-25T04:28:24.716Z\"";
    case field_kind::date: return "a date, such as \"2021-05-05\"";
    case field_kind::literal: return "one of " + listed(f.literals);
    case field_kind::record:
      return f.is_money ? R"(an amount in minor units and its currency, such as {"amount":1250,"currency":"EUR"})" : "an object";
    case field_kind::list: return "an array";
  }
  return "a value";
}

std::string must(const field_spec& f, const std::string& rule) { return "Field " + in_quotes(f.name) + " must " + rule; }
rejection wrong_type(const field_spec& f) { return malformed(must(f, "be " + expected_text(f) + "."), std::string(f.name)); }
rejection invalid_field(const field_spec& f, const std::string& rule) {
  return rejection::invalid(std::string(f.name), must(f, rule + "."));
}

std::string limit_text(const field_spec& f, std::int64_t limit) {
  if (f.kind == field_kind::time) return to_iso_text(timestamp{limit});
  if (f.kind == field_kind::date && limit > 0 && limit <= 99991231) {
    auto text = std::to_string(limit + 100000000).substr(1);
    return text.insert(6, "-").insert(4, "-");
  }
  return std::to_string(limit);
}

rejection out_of_range(const field_spec& f) {
  const auto at_least = limit_text(f, f.min), at_most = limit_text(f, f.max);
  if (f.min != lowest && f.max == highest) return invalid_field(f, "be at least " + at_least);
  if (f.min == lowest && f.max != highest) return invalid_field(f, "be at most " + at_most);
  return invalid_field(f, "be between " + at_least + " and " + at_most);
}

rejection wrong_length(const field_spec& f, std::size_t length) {
  const auto is = "; it has " + std::to_string(length);
  if (f.min_length == 0) return invalid_field(f, "have at most " + std::to_string(f.max_length) + " characters" + is);
  return invalid_field(f, "have between " + std::to_string(f.min_length) + " and " + std::to_string(f.max_length) + " characters" + is);
}

rejection unknown_literal(const field_spec& f, std::string_view text) {
  const auto near = nearest(text, f.literals);
  if (near.empty()) return invalid_field(f, "be " + expected_text(f));
  return rejection::invalid(std::string(f.name), must(f, "be " + expected_text(f) + "; did you mean " + in_quotes(near) + "?"));
}

// The rejection for an unknown field. `outer` is the path of the enclosing record followed by a dot, or empty at the top level.
rejection unknown_field(const field_list& fields, const std::string& outer, std::string_view name) {
  std::vector<std::string_view> known, shown;
  for (const auto& f : fields) {
    if (f.hidden) continue;
    known.push_back(f.name);
    known.insert(known.end(), f.aliases.begin(), f.aliases.end());
    shown.push_back(f.name);
  }
  std::string detail = "There is no field " + in_quotes(outer + std::string(name));
  if (const auto near = nearest(name, known); !near.empty())
    detail += "; did you mean " + in_quotes(near) + "?";
  else if (shown.empty())
    detail += "; leave it out.";
  else
    detail += "; the fields are " + listed(shown) + ".";
  return rejection::invalid(name.size() > nearest_length_max ? std::string{} : outer + std::string(name), std::move(detail));
}

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20 && c != '\t' && c != '\n' && c != '\r'; }

result<scalar> read_integer(const field_spec& f, std::string_view text) {
  if (const auto plain = number_from<std::int64_t>(text)) return scalar(*plain);  // the fast path
  std::int64_t v = 0;
  const auto found = parse_integer(text, v);
  if (found == parse_status::ok) return scalar(v);
  return found == parse_status::out_of_range ? out_of_range(f) : wrong_type(f);
}

result<scalar> read_decimal(const field_spec& f, std::string_view text) {
  decimal d;
  switch (parse_decimal(text, d)) {
    case parse_status::ok: return scalar(d);
    case parse_status::out_of_range: return out_of_range(f);
    case parse_status::too_precise: return invalid_field(f, "have at most six decimal places");
    case parse_status::malformed: break;
  }
  return wrong_type(f);
}

// A number with other than 13 digits is more likely a compact date or a count of seconds than milliseconds, unless it is 0.
result<scalar> read_time(const field_spec& f, std::string_view text) {
  constexpr std::int64_t least_ms = 1'000'000'000'000;
  timestamp at;
  if (parse_iso_text(text, at)) return scalar(at.ms);
  const auto ms = number_from<std::int64_t>(text);
  if (!ms) return wrong_type(f);
  if (*ms == 0 || (*ms >= least_ms && *ms < 10 * least_ms)) return scalar(*ms);
  return malformed(must(f, "be " + expected_text(f) + ". A number means milliseconds since 1970, and must have 13 digits."),
                   std::string(f.name));
}

// Accepts 20210505 or 2021-05-05. The date must exist.
result<scalar> read_date(const field_spec& f, std::string_view text) {
  std::string digits(text.substr(0, 11));
  if (digits.size() == 10 && digits[4] == '-' && digits[7] == '-') digits.erase(7, 1).erase(4, 1);
  if (digits.size() != 8 || !std::all_of(digits.begin(), digits.end(), [](char c) { return c >= '0' && c <= '9'; })) return wrong_type(f);
  const auto v = std::stoi(digits);
  const std::chrono::year_month_day day{std::chrono::year(v / 10000), std::chrono::month(static_cast<unsigned>(v / 100 % 100)),
                                        std::chrono::day(static_cast<unsigned>(v % 100))};
  if (!day.ok() || v < 10000) return invalid_field(f, "be a valid date, such as \"2021-05-05\"");
  return scalar(std::int64_t{v});
}

result<scalar> read_literal(const field_spec& f, std::string_view text) {
  const auto at = std::find(f.literals.begin(), f.literals.end(), text);
  if (at == f.literals.end()) return unknown_literal(f, text);
  return scalar(static_cast<std::int64_t>(at - f.literals.begin()));
}

result<scalar> read_text(const field_spec& f, std::string_view text) {
  const auto is_plain_ascii = [](char c) { return c >= 0x20 && c < 0x7F; };  // most text is printable ASCII, which needs no UTF-8 decoding
  if (text.size() <= f.max_length && std::ranges::all_of(text, is_plain_ascii)) return scalar(text);
  if (!is_utf8(text)) return malformed(must(f, "be UTF-8."), std::string(f.name));
  if (const auto length = character_count(text); length > f.max_length) return wrong_length(f, length);
  if (std::ranges::any_of(text, is_control)) return invalid_field(f, "not contain control characters other than tabs and line ends");
  return scalar(text);
}

result<scalar> read_boolean(const field_spec& f, std::string_view text) {
  if (text != "true" && text != "false") return wrong_type(f);
  return scalar(text == "true");
}

// Converts a JSON value to the field's type. If a number is converted to text, the result points into `scratch`.
result<scalar> scalar_of(const field_spec& f, const json_node& j, std::string& scratch) {
  if (j.is(json_kind::string)) return from_text(f, j.text);
  if (j.is(json_kind::boolean) && f.kind == field_kind::boolean) return from_text(f, j.text);
  if (j.is(json_kind::integer) && f.kind != field_kind::boolean && f.kind != field_kind::literal) return from_text(f, j.text);
  if (!j.is(json_kind::number)) return wrong_type(f);
  if (f.kind == field_kind::decimal || f.kind == field_kind::integer) return from_text(f, j.text);
  std::int64_t whole = 0;
  if (f.kind != field_kind::text || parse_integer(j.text, whole) != parse_status::ok) return wrong_type(f);
  scratch = std::to_string(whole);  // 480.0 gives the same text as 480
  return from_text(f, scratch);
}

std::optional<rejection> check_limits(const field_spec& f, const scalar& s) {
  if (const auto* t = std::get_if<std::string_view>(&s)) {
    // A UTF-8 character has one to four bytes, so the byte count often proves that the length is valid. Only otherwise are the characters
    // counted.
    if (t->size() <= f.max_length && (t->size() + 3) / 4 >= f.min_length) return std::nullopt;
    if (const auto length = character_count(*t); length < f.min_length || length > f.max_length) return wrong_length(f, length);
  } else if (const auto* d = std::get_if<decimal>(&s)) {
    if (*d < decimal{f.min} || *d > decimal{f.max}) return out_of_range(f);
  } else if (const auto* i = std::get_if<std::int64_t>(&s); i != nullptr && f.kind != field_kind::literal) {
    if (*i < f.min || *i > f.max) return out_of_range(f);
  }
  return std::nullopt;
}

// The source of a JSON document, which decides how strictly the document is validated.
enum class origin : std::uint8_t {
  request,
  // A read-only field that a client sent back. It is only compared with the current value, so the limits for requests do not apply.
  sent_back,
  stored,   // written by to_stored_json()
  answer,   // a response, written by append_json_fields()
  service,  // an external service, which may add members at any time
};

bool is_validated(origin from) noexcept { return from == origin::request || from == origin::service; }

std::optional<rejection> set_scalar(const field_spec& f, void* object, const json_node& sent, origin from) {
  const bool is_trusted =
      from == origin::stored || from == origin::answer || (from == origin::sent_back && f.format == &text_format::currency);
  if (is_trusted && f.kind == field_kind::text && sent.is(json_kind::string)) {
    f.set(object, sent.text);
    return std::nullopt;
  }
  std::string scratch;
  auto form = scalar_of(f, sent, scratch);
  if (!form) return form.why();
  std::optional<std::string> kept;
  if (f.sanitize != nullptr) {
    kept = f.sanitize(std::get<std::string_view>(*form));
    if (!kept) return invalid_field(f, std::string(f.sanitize_rule));
    *form = scalar(std::string_view(*kept));
  }
  if (auto why = is_validated(from) ? check_limits(f, *form) : std::nullopt) return why;
  f.set(object, *form);
  return std::nullopt;
}

// A copy of a nested field's description, renamed to the field's full path, such as "lines[2].qty". A rejection that is built from this
// copy shows the full path.
class named_by_path {
 public:
  explicit named_by_path(const field_place& at) : path_(at.path()), field_(at.field) { field_.name = path_; }
  named_by_path(const named_by_path&) = delete;
  const field_spec& operator*() const noexcept { return field_; }

 private:
  std::string path_;
  field_spec field_;
};

rejection missing(const field_spec& f) {
  return rejection::invalid(std::string(f.name), "Field " + in_quotes(f.name) + " is required; send " + expected_text(f) + ".");
}
rejection sent_twice(const field_spec& f) { return invalid_field(f, "be sent once, under one of its names"); }
rejection null_rejected(const field_spec& f) { return invalid_field(f, "not be null here; leave it out to keep the current value"); }

rejection wrong_count(const field_spec& f, std::size_t count) {
  const auto range = f.min_items == 0 ? "at most " : "between " + std::to_string(f.min_items) + " and ";
  return invalid_field(f, "have " + range + std::to_string(f.max_items) + " items; it has " + std::to_string(count));
}

std::optional<rejection> set_value(const field_place& at, void* object, const json_node& sent, origin from);

// Sets a field to null, and returns false if the field cannot be null. Crema writes an unset date as null even if the field is not
// optional. So null is also accepted for any date, unless the JSON is a client's request.
bool set_null(const field_spec& f, void* object, origin from) {
  const bool is_unknown_day = from != origin::request && f.kind == field_kind::date;
  if (f.nullable || is_unknown_day) f.set(object, f.nullable ? scalar() : scalar(std::int64_t{0}));
  return f.nullable || is_unknown_day;
}

std::optional<rejection> set_items(const field_place& at, void* list, const json_node& sent, origin from) {
  const auto& f = at.field;
  const auto count = sent.items.size();
  if (is_validated(from) && (count < f.min_items || count > f.max_items)) return wrong_count(*named_by_path(at), count);
  for (std::size_t i = 0; i < count; ++i) {
    void* const item = f.append(list);
    if (sent.items[i].is(json_kind::null) && set_null(f.parts.front(), item, from)) continue;
    if (auto why = set_value({f.parts.front(), &at, i}, item, sent.items[i], from)) return why;
  }
  return std::nullopt;
}

// `outer` is the position of the record within its row, or nullptr for the row itself.
std::optional<rejection> set_members(const field_list& fields, const field_place* outer, void* record, const json_node& sent, origin from) {
  std::vector<bool> is_set(fields.size());
  for (const auto& j : sent.items) {
    const auto* const f = find_field(fields, j.name);
    if (f == nullptr || (f->hidden && from != origin::stored)) {
      if (from == origin::service) continue;
      return unknown_field(fields, outer == nullptr ? "" : outer->path() + ".", j.name);
    }
    const field_place part{*f, outer, static_cast<std::size_t>(f - fields.data())};
    if (j.is(json_kind::null)) {
      if (f->omittable && from == origin::request) return null_rejected(*named_by_path(part));
      set_null(*f, record, from);
      continue;
    }
    if (is_set[part.index]) return sent_twice(*named_by_path(part));
    if (auto why = set_value(part, record, j, from)) return why;
    is_set[part.index] = true;
  }
  for (std::size_t i = 0; i < fields.size() && is_validated(from); ++i)
    if (fields[i].required && !fields[i].hidden && !is_set[i]) return missing(*named_by_path({fields[i], outer, i}));
  for (std::size_t i = 0; i < fields.size() && from == origin::answer; ++i) {
    const auto& f = fields[i];
    if (f.hidden || is_set[i]) continue;
    const bool is_null = f.sparse || sent.find(f.name) != nullptr;
    if (!is_null || !set_null(f, record, from)) return missing(*named_by_path({f, outer, i}));
  }
  return std::nullopt;
}

std::optional<rejection> set_value(const field_place& at, void* object, const json_node& sent, origin from) {
  const auto& f = at.field;
  if (f.kind == field_kind::list && sent.is(json_kind::array)) return set_items(at, f.reset(object), sent, from);
  if (f.kind == field_kind::record && sent.is(json_kind::object)) return set_members(f.parts, &at, f.reset(object), sent, from);
  if (at.outer != nullptr && at.outer->field.is_money && f.kind == field_kind::integer && reject_major_units({}, sent.text))
    return reject_major_units(at.path(), sent.text);
  if (!set_scalar(f, object, sent, from)) return std::nullopt;
  // The value was rejected. Repeat the call with the field's full path, so that the rejection shows the path. Building the path for every
  // value would be too costly.
  return set_scalar(*named_by_path(at), object, sent, from);
}

// Sets the field `f` of `object` to the JSON value `sent`, or returns a rejection. For a record or a list, `parts_from` decides how
// strictly the contents are validated. A scalar is always validated as strictly as in a client's request.
std::optional<rejection> set_field(const field_spec& f, void* object, const json_node& sent, origin parts_from) {
  return f.has_parts() ? set_value({f}, object, sent, parts_from) : set_scalar(f, object, sent, origin::request);
}

void set_or_throw(const field_spec& f, void* object, std::string_view text, origin from) {
  const auto document = parse_json(text);
  const auto why = document ? set_value({f}, object, document->root, from) : document.why();
  if (why) throw std::invalid_argument(why->detail);
}

// Validates a value that already has the field's type, with the same rules as set_scalar().
std::optional<rejection> check_scalar(const field_spec& f, const scalar& s) {
  if (const auto* const text = std::get_if<std::string_view>(&s))
    if (auto form = read_text(f, *text); !form) return form.why();
  if (const auto* const n = std::get_if<std::int64_t>(&s)) {
    if (f.kind == field_kind::literal && (*n < 0 || *n >= std::ssize(f.literals))) return invalid_field(f, "be " + expected_text(f));
    if (f.kind == field_kind::time && (*n < first_timestamp_ms || *n > last_timestamp_ms)) return wrong_type(f);
    if (f.kind == field_kind::date)
      if (auto form = read_date(f, std::to_string(*n)); !form) return form.why();
  }
  return check_limits(f, s);
}

std::optional<rejection> check_value(const field_place& at, const void* holder) {
  const auto& f = at.field;
  const auto s = f.get(holder);
  if (f.hidden || (!f.required && s == f.stored_default)) return std::nullopt;
  if (std::holds_alternative<std::monostate>(s)) return f.required ? std::optional(missing(*named_by_path(at))) : std::nullopt;
  const auto* const parts = std::get_if<nested>(&s);
  if (parts == nullptr) return check_scalar(f, s) ? check_scalar(*named_by_path(at), s) : std::nullopt;
  const auto count = parts->size();
  if (f.kind == field_kind::list && (count < f.min_items || count > f.max_items)) return wrong_count(*named_by_path(at), count);
  for (std::size_t i = 0; i < count; ++i)
    if (auto why = check_value({parts->field_at(i), &at, i}, parts->holder_at(i))) return why;
  return std::nullopt;
}

// Collects the read-only fields that a client sent back.
class sent_back {
 public:
  explicit sent_back(const record_type* shown) : shown_(shown) {}

  /// The field with this name in the row that clients read, or nullptr if that row has no such visible field.
  const field_spec* shown(std::string_view name) const {
    const auto* f = shown_ == nullptr ? nullptr : shown_->find(name);
    return f == nullptr || f->hidden ? nullptr : f;
  }
  std::optional<rejection> add(const field_spec& f, const json_node& sent) {
    if (!row_) row_ = shown_->make();
    if (sent.is(json_kind::null))
      f.set(row_.get(), scalar{});
    else if (f.kind == field_kind::text && sent.is(json_kind::string) &&
             sent.text.empty())  // an empty text is valid in a stored row, even if a request must not send one
      f.set(row_.get(), std::string_view());
    else if (auto why = set_field(f, row_.get(), sent, origin::sent_back))
      return why;
    fields_.push_back(static_cast<std::size_t>(&f - shown_->fields.data()));
    return std::nullopt;
  }
  echoed_fields take() && {
    if (!row_) return {};
    return {value(*shown_, std::move(row_)), std::move(fields_)};
  }

 private:
  const record_type* shown_;
  object_ptr row_;
  std::vector<std::size_t> fields_;
};

result<value> read_fields(const record_type& type, sent_back& back, const json_node& object, std::span<const std::string_view> ignored) {
  if (!object.is(json_kind::object)) return malformed("The body must be a JSON object.");
  auto made = type.make_request();
  std::vector<bool> sent(type.fields.size());
  for (const auto& j : object.items) {
    const auto name = j.name;
    if (std::find(ignored.begin(), ignored.end(), name) != ignored.end()) continue;
    const auto* f = type.find(name);
    if (f == nullptr || f->hidden) {
      const auto* read_only = back.shown(name);
      if (read_only == nullptr) return unknown_field(type.fields, {}, name);
      if (j.is(json_kind::null)) continue;
      if (auto why = back.add(*read_only, j)) return std::move(*why);
    } else if (!j.is(json_kind::null)) {
      const auto at = static_cast<std::size_t>(f - type.fields.data());
      if (sent[at]) return sent_twice(*f);
      if (auto why = set_field(*f, made.get(), j, origin::request)) return std::move(*why);
      sent[at] = true;
    } else if (f->omittable) {
      const auto* read = back.shown(name);
      if (read == nullptr || !read->nullable) return null_rejected(*f);
      (void)back.add(*read, j);
    } else if (f->nullable) {  // for a field that is not nullable, null is treated as if the field was not sent
      f->set(made.get(), scalar{});
    }
  }
  for (std::size_t i = 0; i < sent.size(); ++i)
    if (type.fields[i].required && !sent[i]) return missing(type.fields[i]);
  return value(type, std::move(made));
}

// A list and an amount of money are replaced as a whole. The members of any other record are merged.
void add_kept_fields(const field_list& fields, const field_list& state, const json_node& object, const std::string& outer,
                     kept_fields& kept) {
  for (const auto& f : fields) {
    const auto* const present = replaced_field(f, state);
    if (present == nullptr) continue;
    const auto sent = std::ranges::find_if(object.items, [&](const json_node& j) { return find_field(fields, j.name) == &f; });
    const auto path = outer + std::string(f.stored_name);
    if (sent == object.items.end())
      kept.push_back(path);
    else if (f.kind == field_kind::record && !f.is_money && sent->is(json_kind::object))
      add_kept_fields(f.parts, present->parts, *sent, path + ".", kept);
  }
}

json object_schema(const field_list& fields) {
  json schema{{"type", "object"}};
  auto& properties = schema["properties"] = json::object();
  for (const auto& f : fields) {
    if (f.hidden) continue;
    properties[std::string(f.name)] = json_schema(f);
    if (f.required) schema["required"].push_back(f.name);
  }
  return schema;
}

}  // namespace

json json_or_discarded(std::string_view text) { return json::parse(text.begin(), text.end(), nullptr, false); }
json json_or_throw(std::string_view text) { return json::parse(text.begin(), text.end()); }

std::string dump_json(const json& document, int indent) { return document.dump(indent, ' ', false, json::error_handler_t::replace); }
std::string dump_ascii_json(const json& document) { return document.dump(-1, ' ', true, json::error_handler_t::replace); }

result<value> validated(value command) {
  std::optional<rejection> rejected;
  replace_values(command, [&](const field_place& at, const scalar& s) -> std::optional<replacement> {
    if (at.field.sanitize == nullptr || !std::holds_alternative<std::string_view>(s) ||
        (!at.field.required && s == at.field.stored_default))
      return std::nullopt;
    auto kept = at.field.sanitize(std::get<std::string_view>(s));
    if (!kept && !rejected) rejected = invalid_field(*named_by_path(at), std::string(at.field.sanitize_rule));
    return replacement{std::move(kept).value_or("")};
  });
  for (const auto& f : command.type().fields)
    if (!rejected) rejected = check_value({f}, command.data());
  if (rejected) return std::move(*rejected);
  return command;
}

result<scalar> from_text(const field_spec& f, std::string_view text) {
  switch (f.kind) {
    case field_kind::integer: return read_integer(f, text);
    case field_kind::decimal: return read_decimal(f, text);
    case field_kind::boolean: return read_boolean(f, text);
    case field_kind::text: return read_text(f, text);
    case field_kind::time: return read_time(f, text);
    case field_kind::date: return read_date(f, text);
    case field_kind::literal: return read_literal(f, text);
    case field_kind::record:
    case field_kind::list: break;
  }
  return wrong_type(f);
}

result<value> read_record(const record_type& type, const json& object) {
  const auto document = parse_json(dump_json(object));
  if (!document) return document.why();
  sent_back none(nullptr);
  return read_fields(type, none, document->root, {});
}

result<std::pair<value, echoed_fields>> read_record(const record_type& type, const record_type& shown, const json_node& object,
                                                    std::span<const std::string_view> ignored) {
  sent_back back(&shown);
  auto made = read_fields(type, back, object, ignored);
  if (!made) return made.why();
  return std::pair(std::move(*made), std::move(back).take());
}

kept_fields fields_kept_by(const record_type& command, const record_type& state, const json_node& object) {
  kept_fields kept;
  add_kept_fields(command.fields, state.fields, object, {}, kept);
  std::ranges::sort(kept);  // they are part of the request's fingerprint, which must not depend on the order of the declaration
  return kept;
}

result<value> read_response_row(const record_type& type, const json_node& object) {
  if (!object.is(json_kind::object)) return malformed("A row must be a JSON object.");
  auto made = type.make();
  if (auto why = set_members(type.fields, nullptr, made.get(), object, origin::answer)) return std::move(*why);
  return value(type, std::move(made));
}

void set_from_stored_json(const field_spec& f, void* object, std::string_view text) { set_or_throw(f, object, text, origin::stored); }

void detail::read_json(const field_spec& body, void* object, std::string_view text) { set_or_throw(body, object, text, origin::service); }

json json_schema(const field_spec& f) {
  json schema;
  switch (f.kind) {
    case field_kind::integer: schema = {{"type", "integer"}, {"format", "int64"}}; break;
    case field_kind::decimal: schema = {{"type", "number"}, {"format", "double"}}; break;
    case field_kind::boolean: schema = {{"type", "boolean"}}; break;
    case field_kind::text: schema = {{"type", "string"}, {"maxLength", f.max_length}}; break;
    case field_kind::time: schema = {{"type", "string"}, {"format", "date-time"}}; break;
    case field_kind::date: schema = {{"type", "string"}, {"format", "date"}}; break;
    case field_kind::literal: schema = {{"type", "string"}, {"enum", f.literals}}; break;
    case field_kind::record: schema = object_schema(f.parts); break;
    case field_kind::list: schema = {{"type", "array"}, {"items", json_schema(f.parts.front())}, {"maxItems", f.max_items}}; break;
  }
  const bool is_number = f.kind == field_kind::integer || f.kind == field_kind::decimal;
  if (is_number && f.min != lowest) schema["minimum"] = f.min;
  if (is_number && f.max != highest) schema["maximum"] = f.max;
  if (f.kind == field_kind::text && f.min_length > 0) schema["minLength"] = f.min_length;
  if (f.format != nullptr) schema["x-format"] = f.format->name;
  if (f.is_money) schema["x-money"] = {{"digits0", currencies_with_0_digits}, {"digits3", currencies_with_3_digits}};
  if (f.min_items > 0) schema["minItems"] = f.min_items;
  if (f.nullable && !f.omittable) {  // an omittable field (in a partial update) may be absent, but must not be null
    schema["type"] = json::array({schema["type"], "null"});
    if (f.kind == field_kind::literal) schema["enum"].push_back(nullptr);
  }
  if (!f.meaning.empty()) schema["description"] = f.meaning;
  return schema;
}

json json_schema(const record_type& type) {
  auto schema = object_schema(type.fields);
  schema.update({{"$schema", "https://json-schema.org/draft/2020-12/schema"}, {"title", type.name}});
  return schema;
}

}  // namespace crema
