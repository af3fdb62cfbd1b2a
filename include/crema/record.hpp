// Defines records: the commands, events, states and view rows of a system. A record is composed of fields, so each field is declared only
// once. The binary format, JSON, JSON Schema and index keys are all derived from the descriptions of the fields.
//
//   struct qty {                                                     // a field: its member, its JSON name and its limits
//     std::int64_t qty = 0;
//     static field_list fields() { return {field<&qty::qty>("qty").mandatory().at_least(1)}; }
//   };
//   struct place_order : command<"place_order", product_name, qty> {};
//   struct ordered : event<"Ordered", product_name, qty, create_time> {};
//
//   compose<ordered>(c, create_time{g.now})                          // takes product_name and qty from the command c
//
// A member can be an integer, decimal, bool, enum, std::string, timestamp or calendar_date; a nested record, which is any struct with
// fields(), such as facts<…> or money; or a std::vector or std::optional of any of these. A record cannot contain itself. fields() must
// list every member of its struct. Otherwise the first use of the record throws std::logic_error, and the node does not start.
//
//   struct line : facts<product_name, qty> {};
//   struct lines {
//     std::vector<line> lines;
//     static field_list fields() { return {field<&lines::lines>("lines").mandatory().items(1, 20)}; }
//   };
//
// The runtime passes a record around as a `value`: a shared pointer to the immutable struct, together with its description, a
// `record_type`. Any thread may read both. Fields are stored by name, so their order does not matter. change-a-schema.md explains how
// to change a record after data has been stored.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <crema/builder_log.hpp>
#include <crema/decimal.hpp>
#include <crema/evolve_probe.hpp>
#include <crema/literal.hpp>
#include <crema/object_ptr.hpp>
#include <crema/stored_id.hpp>
#include <crema/struct_info.hpp>
#include <crema/text_format.hpp>
#include <crema/time.hpp>

namespace crema {

enum class field_kind : std::uint8_t { integer, decimal, boolean, text, time, date, literal, record, list };

struct field_spec;
struct money;

/// A non-owning view of a field whose value is a record or a list. It is valid as long as the object and the field's description exist. To
/// read the i-th field of the record, or the i-th item of the list, use `field_at(i).get(holder_at(i))`.
struct nested {
  const field_spec* field = nullptr;
  const void* object = nullptr;  ///< the struct or the std::vector

  std::size_t size() const noexcept;
  const field_spec& field_at(std::size_t i) const noexcept;
  const void* holder_at(std::size_t i) const noexcept;
};
/// Compares the parts lexicographically.
std::strong_ordering operator<=>(const nested& a, const nested& b);
bool operator==(const nested& a, const nested& b);

/// The value of one field, type-erased for encoding and decoding. std::monostate represents null. An int64 represents an integer, a time
/// (in milliseconds), a date (as yyyymmdd) or a value of an enumeration (by index). A string_view or a `nested` points into the object from
/// which it was read.
using scalar = std::variant<std::monostate, std::int64_t, decimal, bool, std::string_view, nested>;

namespace detail {
struct vector_traits {
  std::size_t (*size)(const void* list);
  const void* (*at)(const void* list, std::size_t i);
  void* (*append)(void* list);
};
}  // namespace detail

/// The name and the id under which a value of an enumeration is stored.
struct stored_literal {
  std::string_view name;
  stored_id id{};
  std::int64_t value = 0;  ///< the value's position in field_spec::literals
};

struct former_type;

/// The description of one field: its name, type and limits, and how to read and write its member. Create it with field<&T::member>("name"),
/// and add limits with the chained methods below, such as mandatory() and at_most().
struct field_spec {
  // The special members are defined in the library. If they were inline, they would make up most of the compiled code of each source file
  // that declares a record.
  field_spec();
  field_spec(const field_spec&);
  field_spec(field_spec&&) noexcept;
  field_spec& operator=(const field_spec&);
  field_spec& operator=(field_spec&&) noexcept;
  ~field_spec();

  // The members that codecs read come first, so that they share a cache line.
  std::string_view name;
  std::size_t offset = 0;  ///< the offset of the member in its struct, in bytes
  scalar (*read)(const field_spec&, const void* member) = nullptr;
  void (*write)(const field_spec&, void* member, const scalar& value) = nullptr;
  /// The default for stored data. A field that has this value is not written to disk, and a stored record that lacks the field is read with
  /// this value. An aggregate that has no event yet also starts with this value. It equals the default of the C++ member, unless that
  /// default was changed after data was stored (see formerly_defaulted_to).
  scalar stored_default;
  stored_id id{};  ///< the hash of stored_key()
  field_kind kind = field_kind::integer;
  bool has_list = false;     ///< the field is a list, or contains a list at any depth
  bool has_literal = false;  ///< the field is an enumeration, or contains an enumeration at any depth
  const text_format* format = nullptr;
  bool nullable = false;     ///< the member is a std::optional, so it can be null
  bool required = false;     ///< a request must contain the field
  bool hidden = false;       ///< the field is stored, but omitted from responses
  bool omittable = false;    ///< for partial updates: an absent field means "unchanged", and an explicit null is rejected
  bool sparse = false;       ///< the field is omitted from responses while it is null
  bool personal = false;     ///< the field is personal data, which `crema forget` erases
  bool identifying = false;  ///< equal values in this field identify the same person; see identifies_person()
  bool is_money = false;     ///< the field is a `money`, with the parts "amount" and "currency" (money.hpp)
  std::int64_t min = std::numeric_limits<std::int64_t>::min();
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  std::size_t min_length = 0;              ///< in characters (Unicode code points), as in JSON Schema
  std::size_t max_length = 255;            ///< in characters, like min_length
  std::vector<std::string_view> literals;  ///< for an enumeration: the texts of its values, by index
  std::vector<std::string_view> aliases;   ///< other names under which a request may send the field
  std::string_view meaning;                ///< the field's description in one sentence, shown in schemas

  /// Converts input text to the form that is stored, or returns nullopt to reject the input. See sanitized_by().
  std::optional<std::string> (*sanitize)(std::string_view sent) = nullptr;
  /// If `sanitize` rejects the input, the message is "must " followed by this text.
  std::string_view sanitize_rule;
  std::string_view sanitized_pattern;  ///< the input that `sanitize` accepts, as a JSON Schema pattern
  std::string_view example;            ///< an example value as JSON text, for schemas and example requests

  /// For a record: the descriptions of its fields. For a list: a single description that applies to every item. That description has the
  /// name of the list, and its get() and set() take the item itself as their object.
  std::vector<field_spec> parts;
  std::size_t min_items = 0;
  std::size_t max_items = 0;  ///< 0 means that items() was not called, which system_declaration::check() rejects for a list
  void* (*renew)(void* member) = nullptr;
  const detail::vector_traits* vector = nullptr;

  std::string_view stored_name;                     ///< the name under which the field was first stored
  std::vector<stored_literal> stored_literals;      ///< an entry for each of `literals`, followed by the removed values that they replace
  std::vector<former_type> former_types;            ///< the types that the field had before, oldest first
  std::vector<std::string_view> removed_parts;      ///< for a record: the stored keys of the fields that were removed from it
  std::int64_t member_min = min, member_max = max;  ///< for an integer: the range of the member's C++ type
  /// True if the member's default may have changed since data was stored, so that stored_default differs from it.
  bool has_former_default = false;
  bool has_declared_default = false;  ///< true if formerly_defaulted_to() or upcast_from() has set stored_default
  /// True for a placeholder from removed_field(). Placeholders do not appear in record_type::fields or in `parts`.
  bool is_removed = false;
  std::shared_ptr<const void> default_owner;  ///< owns the data that stored_default refers to
  const detail::struct_info* member_of = nullptr;
  std::size_t member_bytes = 0;  ///< the size of the member
  detail::builder_log log;

  /// Returns the key under which the field is stored: its stored name, such as "price", with a suffix if its type has changed. The second
  /// type of the field has the key "price#2".
  std::string stored_key() const;
  std::string stored_key(std::size_t types_before) const;

  /// Whether the field is a record or a list. Its scalar is then a `nested`, or null.
  bool has_parts() const noexcept { return kind >= field_kind::record; }
  scalar get(const void* object) const { return read(*this, static_cast<const std::byte*>(object) + offset); }
  /// Writes `value` into the field's member of `object`. The alternative of the scalar must match `kind`, and may be std::monostate only if
  /// the field is nullable. A nested value is copied, and must not point into `object`.
  void set(void* object, const scalar& value) const { write(*this, static_cast<std::byte*>(object) + offset, value); }
  /// Resets a nested member to a record with default values, or to an empty list. Returns the record, to pass to set() of its parts, or the
  /// list, to pass to append().
  void* reset(void* object) const { return renew(static_cast<std::byte*>(object) + offset); }
  /// Appends an item with default values to the list. Returns the item, to pass to parts[0].set(). The pointer is valid until the next item
  /// is appended.
  void* append(void* list) const { return vector->append(list); }
  /// Sets a flag, such as `hidden`, on this field and on all fields nested in it. Money counts as a single value, so its amount and
  /// currency are not marked separately.
  void mark(bool field_spec::*flag) noexcept;

  /// Sets the minimum and maximum length of a list. Every list must declare them. A request with a list outside these limits is rejected as
  /// invalid. A command that would make a list in the state longer than `most` is rejected as a conflict. The lists in the rows of a view
  /// are not checked, so the projection must observe the limits itself. For a list of lists, call items() once for each level, beginning
  /// with the outermost list.
  field_spec&& items(std::size_t fewest, std::size_t most) &&;
  // On a list, the methods at_least(), at_most(), length(), with_format() and sanitized_by() apply to each item. On money, at_least() and
  // at_most() apply to the amount. All limits are inclusive, and a request that violates one is rejected as invalid.
  field_spec&& at_least(std::int64_t v) &&;
  field_spec&& at_most(std::int64_t v) &&;
  /// Sets the limits of a text's length, in Unicode code points. The defaults are 0 and 255.
  field_spec&& length(std::size_t shortest, std::size_t longest) &&;
  /// Rejects a request that lacks the field.
  field_spec&& mandatory() && { return with(required, true); }
  /// Omits the field from responses. It is still stored.
  field_spec&& hide() && { return with_flag(&field_spec::hidden); }
  /// Marks the field as personal data, which `crema forget` erases (docs/how-to/forget-a-person.md).
  field_spec&& is_personal() && { return with_flag(&field_spec::personal); }
  /// Declares that the field identifies a person, as an email address does. Aggregates that were created with the same value in an
  /// identifying field belong to the same person, so an erasure that finds one of them also finds the others. Use it only for a value that
  /// the sender has proven to own, or that staff enter. To have the field itself erased, also call is_personal().
  field_spec&& identifies_person() && { return with(identifying, true); }
  /// Validates the text with this format, and stores its canonical form (see text_format.hpp).
  field_spec&& with_format(const text_format& f) &&;
  /// For an optional member in a partial update: a request may omit the field to leave it unchanged, but may not send null.
  field_spec&& allow_omitted() && { return with(omittable, true); }
  /// Omits the field from JSON responses while it is null. Use it for an optional field that few records have.
  field_spec&& omitted_if_null() && { return with(sparse, true); }
  /// Sets an example value for the API documentation, as JSON text: with_example("\"coffee\"").
  field_spec&& with_example(std::string_view json_text) && { return once("with_example").with(example, json_text); }
  /// Sets the field's description for the API documentation, in one sentence.
  field_spec&& described_as(std::string_view text) && { return once("described_as").with(meaning, text); }
  /// Converts input that must not be stored as it was sent. For example, `f` can mask a card number before any other code sees it. If `f`
  /// returns nullopt, the request is rejected with the message "must " followed by `rule`. `form` describes the accepted input as a JSON
  /// Schema pattern.
  field_spec&& sanitized_by(std::optional<std::string> (*f)(std::string_view), std::string_view rule, std::string_view form) &&;
  /// Also accepts the field under this name in requests.
  field_spec&& alias(std::string_view other) &&;

  // The following methods declare schema changes of a field for which data is already stored. If one of them is missing, the node does not
  // start, and prints the call to add. Keep these calls permanently, because old records stay in the journal.

  /// Declares that the field was renamed. `first_name` is the name under which it was first stored. Clients see only the new name; use
  /// alias() to keep accepting the old name in requests.
  field_spec&& stored_as(std::string_view first_name) &&;
  /// Declares that the member used to have the type Old. convert(const Old&) returns the value in the current type. It must be pure, and
  /// must accept every value of Old, including Old{}. Call upcast_from() once for each former type, beginning with the oldest.
  template <class Old, class Convert>
  field_spec&& upcast_from(Convert convert) &&;
  /// Declares that the member used to have the default `former`. The field keeps the former default in stored records that lack the field,
  /// and in an aggregate that has no event yet. A request that omits the field gets the current default. `former` is a value of the
  /// member's type, std::nullopt, or the text of an enumeration's value.
  template <class T>
  field_spec&& formerly_defaulted_to(T former) &&;

 private:
  void add_former_type(former_type former, const field_spec& converted);
  void set_former_default(const scalar& former, std::shared_ptr<const void> owner);
  field_spec& once(std::string_view method);
  void report(std::string_view predicate);
  /// Returns the description on which a limit must be set: the item of a list, the amount of money, or this field itself.
  field_spec& limited(std::string_view method, bool is_for_text);
  field_spec&& with_flag(bool field_spec::*flag) {
    mark(flag);
    return std::move(*this);
  }
  template <class T>
  field_spec&& with(T& member, T v) {
    member = v;
    return std::move(*this);
  }
};

inline std::size_t nested::size() const noexcept { return field->vector != nullptr ? field->vector->size(object) : field->parts.size(); }
inline const field_spec& nested::field_at(std::size_t i) const noexcept { return field->parts[field->vector != nullptr ? 0 : i]; }
inline const void* nested::holder_at(std::size_t i) const noexcept {
  return field->vector != nullptr ? field->vector->at(object, i) : object;
}

/// A type that a field used to have, with the conversion to its current type (see field_spec::upcast_from).
struct former_type {
  field_spec field;  ///< describes the old value as a standalone object
  std::function<std::shared_ptr<void>()> make;
  /// Converts an old value. Returns the new value, and the owner of the memory to which that scalar points.
  std::function<std::pair<scalar, std::shared_ptr<const void>>(const void* old)> convert;
};

using field_list = std::vector<field_spec>;

/// Returns a placeholder for the list in fields(), which declares that the record used to have a field with this key. Stored values of that
/// field are skipped when they are read. If the removed field had its own struct, which records include as a part (like `qty` in
/// event<"Ordered", qty>), replace that struct with `removed_fields` instead.
field_spec removed_field(std::string_view stored_key);

namespace detail {

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <class T>
inline constexpr bool is_vector = false;
template <class T>
inline constexpr bool is_vector<std::vector<T>> = true;

template <class T>
concept has_fields = requires {
  T::fields();
};

template <class T>
inline constexpr bool is_nested = is_vector<T> || has_fields<T>;
template <class T>
inline constexpr bool is_nested<std::optional<T>> = is_nested<T>;

template <class List>
inline constexpr vector_traits traits_of_vector{
    [](const void* list) { return static_cast<const List*>(list)->size(); },
    [](const void* list, std::size_t i) -> const void* { return static_cast<const List*>(list)->data() + i; },
    [](void* list) -> void* { return &static_cast<List*>(list)->emplace_back(); }};

void copy_nested(const field_spec& f, void* member, const nested& from);

void describe_literals(field_spec& spec, std::span<const literal> declared);
void describe_list(field_spec& spec, const vector_traits& traits, field_spec (*describe_item)(std::string_view));
/// Throws std::logic_error if the record contains itself.
void describe_record(field_spec& spec, field_list (*fields)(), const struct_info& of);
/// Sets the field's stored default from `member`, an object that has the member's default value. Takes ownership of `member`, and frees it
/// with `release`.
void describe_default(field_spec& spec, void* member, void (*release)(void*), std::span<const literal> declared);

template <class T>
[[gnu::cold]] field_spec describe(std::string_view name);

template <class T>
void describe_type(field_spec& spec) {
  if constexpr (is_optional<T>) {
    spec.nullable = true;
    describe_type<typename T::value_type>(spec);
  } else if constexpr (is_vector<T>) {
    static_assert(!std::is_same_v<T, std::vector<bool>>,
                  "std::vector<bool> cannot be a field, because its items have no addresses; use a list of an enum or of records");
    describe_list(spec, traits_of_vector<T>, &describe<typename T::value_type>);
  } else if constexpr (has_fields<T>) {
    spec.is_money = std::is_same_v<T, money>;
    describe_record(spec, &T::fields, info_of<T>);
  } else if constexpr (std::is_same_v<T, bool>) {
    spec.kind = field_kind::boolean;
  } else if constexpr (std::is_enum_v<T>) {
    describe_literals(spec, literals_of<T>.declared);
  } else if constexpr (std::is_integral_v<T>) {  // reject values that the member cannot hold, instead of truncating them
    spec.kind = field_kind::integer;
    spec.min = spec.member_min = static_cast<std::int64_t>(std::numeric_limits<T>::lowest());
    if constexpr (std::is_signed_v<T> || sizeof(T) < sizeof(std::int64_t)) spec.max = spec.member_max = std::numeric_limits<T>::max();
  } else if constexpr (std::is_same_v<T, decimal>) {
    spec.kind = field_kind::decimal;
  } else if constexpr (std::is_same_v<T, std::string>) {
    spec.kind = field_kind::text;
  } else if constexpr (std::is_same_v<T, timestamp>) {
    spec.kind = field_kind::time;
  } else {
    static_assert(std::is_same_v<T, calendar_date>,
                  "unsupported field type; use an integer, decimal, bool, enum, std::string, timestamp, calendar_date, a struct with "
                  "fields(), or a std::vector or std::optional of one of these");
    spec.kind = field_kind::date;
  }
}

template <class T>
scalar read_member([[maybe_unused]] const field_spec& f, const void* member) {
  const auto& v = *static_cast<const T*>(member);
  if constexpr (is_optional<T>)
    return v ? read_member<typename T::value_type>(f, &*v) : scalar{};
  else if constexpr (is_nested<T>)
    return nested{&f, member};
  else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, decimal>)
    return v;
  else if constexpr (std::is_same_v<T, std::string>)
    return std::string_view(v);
  else if constexpr (std::is_same_v<T, timestamp>)
    return v.ms;
  else if constexpr (std::is_same_v<T, calendar_date>)
    return std::int64_t{v.yyyymmdd};
  else
    return static_cast<std::int64_t>(v);
}

template <class T>
T from_scalar(const scalar& s) {
  if constexpr (is_optional<T>)
    return std::holds_alternative<std::monostate>(s) ? T() : T(from_scalar<typename T::value_type>(s));
  else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, decimal>)
    return std::get<T>(s);
  else if constexpr (std::is_same_v<T, std::string>)
    return std::string(std::get<std::string_view>(s));
  else if constexpr (std::is_same_v<T, calendar_date>)
    return {static_cast<std::int32_t>(std::get<std::int64_t>(s))};
  else if constexpr (std::is_same_v<T, timestamp>)
    return {std::get<std::int64_t>(s)};
  else
    return static_cast<T>(std::get<std::int64_t>(s));
}

template <class T>
void write_member([[maybe_unused]] const field_spec& f, void* member, const scalar& s) {
  if constexpr (std::is_same_v<T, std::string>)
    static_cast<T*>(member)->assign(std::get<std::string_view>(s));  // a scan reuses the member's memory
  else if constexpr (!is_nested<T>)
    *static_cast<T*>(member) = from_scalar<T>(s);
  else if (const auto* const from = std::get_if<nested>(&s))
    copy_nested(f, member, *from);
  else if constexpr (is_optional<T>)
    static_cast<T*>(member)->reset();
  else
    *static_cast<T*>(member) = T();
}

template <class T>
void* renew_member(void* member) {
  auto& v = *static_cast<T*>(member);
  if constexpr (is_optional<T>)
    return &v.emplace();
  else
    return &(v = T());
}

template <class T>
[[gnu::cold]] field_spec describe(std::string_view name) {
  field_spec spec;
  spec.name = spec.stored_name = name;
  spec.id = stored_id_of(name);
  spec.read = &read_member<T>;
  spec.write = &write_member<T>;
  if constexpr (is_nested<T>) spec.renew = &renew_member<T>;
  describe_type<T>(spec);
  return spec;
}

/// Returns the byte offset of a member or base class in its object. offsetof cannot be used, because it does not support base classes.
inline std::size_t offset_in(const void* object, const void* part) noexcept {
  return static_cast<std::size_t>(static_cast<const std::byte*>(part) - static_cast<const std::byte*>(object));
}

/// Owns a value together with the field_spec that describes it. If the value is a record or a list, the `scalar` that is read from it
/// points to both the value and the field_spec, so both must stay alive.
template <class T>
struct described {
  T member;
  field_spec field = describe<T>({});
};

template <class T>
std::pair<scalar, std::shared_ptr<const void>> owned_scalar(T member) {
  const std::shared_ptr<const described<T>> owner(new described<T>{std::move(member)});
  return {owner->field.get(&owner->member), owner};
}

/// Describes a member of type T whose default value is `initial`.
template <class T>
[[gnu::cold]] field_spec describe_with_default(std::string_view name, const T& initial) {
  auto spec = describe<T>(name);
  std::span<const literal> declared;
  if constexpr (std::is_enum_v<T>) declared = literals_of<T>.declared;
  describe_default(
      spec, new T(initial), [](void* member) { delete static_cast<T*>(member); }, declared);
  return spec;
}
extern template field_spec describe_with_default(std::string_view, const bool&);
extern template field_spec describe_with_default(std::string_view, const std::int64_t&);
extern template field_spec describe_with_default(std::string_view, const std::string&);
extern template field_spec describe_with_default(std::string_view, const timestamp&);

template <class Object, class T>
[[gnu::cold]] field_spec describe_member(std::string_view name, T Object::*member) {
  const Object probe{};
  auto spec = describe_with_default(name, probe.*member);
  spec.offset = offset_in(&probe, &(probe.*member));
  spec.member_of = &info_of<Object>;
  spec.member_bytes = sizeof(T);
  return spec;
}

}  // namespace detail

template <class Old, class Convert>
field_spec&& field_spec::upcast_from(Convert convert) && {
  using converted = std::decay_t<std::invoke_result_t<const Convert&, const Old&>>;
  add_former_type({detail::describe<Old>(name), [] { return std::shared_ptr<void>(new Old()); },
                   [convert](const void* old) { return detail::owned_scalar<converted>(convert(*static_cast<const Old*>(old))); }},
                  detail::describe<converted>(name));
  return std::move(*this);
}

template <class T>
field_spec&& field_spec::formerly_defaulted_to([[maybe_unused]] T former) && {
  once("formerly_defaulted_to");
  if constexpr (std::is_same_v<T, std::nullopt_t>) {
    set_former_default({}, nullptr);
  } else {
    using owned = std::conditional_t<std::is_convertible_v<T, std::string_view>, std::string, T>;
    const auto [s, owner] = detail::owned_scalar(owned(std::move(former)));
    set_former_default(s, owner);
  }
  return std::move(*this);
}

/// Describes the member `Member` as a field that is called `name` in JSON and on disk. Add limits with the chained methods of field_spec:
/// field<&qty::qty>("qty").mandatory().at_least(1).
template <auto Member>
[[gnu::cold]] field_spec field(std::string_view name) {
  return detail::describe_member(name, Member);
}

/// The requirements for a command, event, state or row: a type name and a list of fields. A type that was renamed must also declare the
/// name under which it was first stored:
///   static constexpr std::string_view stored_as = "Ordered";
template <class T>
concept record = requires {
  { T::type_name } -> std::convertible_to<std::string_view>;
  { T::fields() } -> std::same_as<field_list>;
};

/// The properties of a record type that can only be computed from its C++ type. They are kept apart from record_type, so that only this
/// small struct needs template code for each record type.
struct record_traits {
  std::string_view name;
  /// T::version, if T declares it. Increase the version when the meaning of a field changes, and give T an upcast function.
  std::uint16_t version = 1;
  field_list (*list_fields)() = nullptr;
  std::size_t size = 0;                                         ///< the size of the struct, in bytes
  void (*construct)(void* at, const void* original) = nullptr;  ///< copies `original`; if that is null, uses the members' defaults
  void (*destroy)(void*) = nullptr;
  void (*upcast)(std::uint16_t from_version, void* object) = nullptr;  ///< the optional static void T::upcast(uint16_t, T&)
  std::string_view stored_name{};                                      ///< T::stored_as; if it is empty, record_type sets it to `name`
  /// True for a placeholder of a type that the system no longer has. Its stored fields are skipped when they are read.
  bool is_removed = false;
  detail::struct_info info{};
};

/// The runtime description of a record type. type_of<T>() returns the description of T.
struct record_type : record_traits {
  [[gnu::cold]] explicit record_type(const record_traits& traits);
  record_type(const record_traits& traits, field_list declared);

  field_list fields;
  std::vector<std::string_view> removed_keys;  ///< the stored keys of the fields that were removed from the type
  object_ptr defaults;                         ///< an object with the stored defaults, which make() copies
  bool is_flat;                                ///< true if no field is a record or a list
  bool has_former_default = false;             ///< true if any field has field_spec::has_former_default

  /// Creates a record whose fields have their original defaults (see formerly_defaulted_to), like an aggregate before its first event.
  object_ptr make() const { return copy(has_former_default ? defaults.get() : nullptr); }
  /// Creates a record whose fields have the members' current defaults, like a request that sets no field.
  object_ptr make_request() const { return copy(nullptr); }
  object_ptr copy(const void* original) const;
  const field_spec* find(std::string_view field_name) const noexcept;
};

/// Returns the description of T. Each type has exactly one, so descriptions can be compared by address.
template <record T>
const record_type& type_of() {
  static constexpr auto traits = [] {
    static_assert(alignof(T) <= alignof(std::max_align_t), "a record must not be over-aligned");
    record_traits t{T::type_name, 1, &T::fields, sizeof(T)};
    t.info = detail::info_of<T>;
    if constexpr (requires { T::version; }) t.version = T::version;
    if constexpr (requires { T::stored_as; }) t.stored_name = T::stored_as;
    t.construct = [](void* at, const void* p) { p != nullptr ? new (at) T(*static_cast<const T*>(p)) : new (at) T(); };
    t.destroy = [](void* p) { static_cast<T*>(p)->~T(); };
    if constexpr (requires(T & v) { T::upcast(std::uint16_t{}, v); })
      t.upcast = [](std::uint16_t from, void* p) { T::upcast(from, *static_cast<T*>(p)); };
    return t;
  }();
  static const record_type type(traits);
  return type;
}

/// A type-erased, immutable record. Copies share the record, so they are cheap. A default-constructed value is empty.
class value {
 public:
  value() = default;
  value(const record_type& type, object_ptr data) : type_(&type), data_(std::move(data)) {}

  template <record T>
  static value of(const T& object) {
    return of_result<T>([&object] { return object; });
  }
  template <record T>
  requires(!std::is_const_v<T> && !std::is_reference_v<T>) static value of(T&& object) {
    return of_result<T>([&object] { return std::move(object); });  // NOLINT(bugprone-move-forwarding-reference): T is no reference
  }
  /// Returns a value with the record that make() returns. The record is constructed in place, without a copy or a move.
  template <record T, class Make>
  static value of_result(Make make) {
    const auto& type = type_of<T>();
    return {type, object_ptr(
                      sizeof(T), [&make](void* at) { new (at) T(make()); }, type.destroy)};
  }

  static value defaults_of(const record_type& type) { return {type, type.defaults}; }

  explicit operator bool() const noexcept { return static_cast<bool>(data_); }
  const record_type& type() const noexcept { return *type_; }
  const void* data() const noexcept { return data_.get(); }

  /// Returns the record if it is a T, and nullptr otherwise.
  template <record T>
  const T* as() const noexcept {
    return type_ == &type_of<T>() ? static_cast<const T*>(data_.get()) : nullptr;
  }

  /// Returns a copy with one field replaced.
  value with(const field_spec& f, const scalar& s) const {
    auto changed = type_->copy(data());
    f.set(changed.get(), s);
    return {*type_, std::move(changed)};
  }

 private:
  const record_type* type_ = nullptr;
  object_ptr data_;
};

/// How a decoder treats fields and types that only a newer version of the system declares. Code that stores or forwards the decoded data
/// must use `reject`, because skipped data would be lost.
enum class newer_data : std::uint8_t { reject, skip_fields, skip_fields_and_types };

/// Maps the names and ids in stored data to the types and contexts of a declaration. See system_declaration::catalog().
struct type_catalog {
  std::unordered_map<std::string_view, const record_type*> by_stored_name;
  std::vector<stored_id> contexts{};  ///< the stored id of each context, by the context's index
  newer_data newer = newer_data::reject;
};

/// Read-only fields that a client has sent together with a command, typically because it sent back a whole resource that it had read. The
/// command is accepted only if these fields still match the aggregate's state.
struct echoed_fields {
  value row;                        ///< a record of the aggregate's state type with the values that were sent; empty if none were sent
  std::vector<std::size_t> fields;  ///< the positions of the fields that were sent
};
/// Returns the first echoed field whose value differs from the state `present`, or nullptr if all match. `present` must have the same type
/// as `sent.row`. Hidden parts of a field are not compared.
const field_spec* changed_since(const echoed_fields& sent, const void* present);

namespace detail {

struct placed_part {
  field_list (*fields)();
  const struct_info* info;
  std::size_t offset;
};
[[gnu::cold]] field_list fields_of(std::initializer_list<placed_part> parts);

template <class Part, class From, class... More>
const Part& last_with(const From& from, const More&... more) {
  if constexpr ((std::derived_from<More, Part> || ...)) {
    return last_with<Part>(more...);
  } else {
    static_assert(
        std::derived_from<From, Part>,
        "a field of the record is missing from the arguments that it is composed of; pass the field, or declare it with or_default<…>");
    return from;
  }
}

template <class Part, class... From>
void copy_part(Part& to, const From&... from) {
  if constexpr (requires { typename Part::parts; })
    Part::parts::copy_parts(to, from...);
  else
    to = last_with<Part>(from...);
}

/// Whether the type From contains at least one field of Part.
template <class Part, class From>
constexpr bool has_part() {
  if constexpr (requires { typename Part::parts; })
    return Part::parts::template any_in<From>;
  else
    return std::derived_from<From, Part>;
}

}  // namespace detail

/// A group of fields, typically shared by an aggregate's state and its events: facts<product_name, qty>. Each Part is a field or another
/// group.
template <class... Part>
struct facts : Part... {
  using parts = facts;

  template <class... From>
  static void copy_parts([[maybe_unused]] facts& to, [[maybe_unused]] const From&... from) {
    (detail::copy_part<Part>(to, from...), ...);
  }
  /// Builds the group from the fields of the arguments, like compose().
  template <class... From>
  static facts of(const From&... from) {
    facts made{};
    copy_parts(made, from...);
    return made;
  }
  template <class From>
  static constexpr bool any_in = (detail::has_part<Part, From>() || ...);

  static field_list fields() {
    [[maybe_unused]] const facts whole{};
    return detail::fields_of({{&Part::fields, &detail::info_of<Part>, detail::offset_in(&whole, static_cast<const Part*>(&whole))}...});
  }
};

template <class... Part>
inline constexpr detail::struct_info detail::info_of<facts<Part...>>{&typeid(facts<Part...>)};  // avoids counting the bases at compile time

/// Wraps a field so that, in this record, it is stored but omitted from responses: state<"payment", amt, hidden<qty>>.
template <class Field>
struct hidden : Field {
  using parts = hidden;

  template <class... From>
  static void copy_parts(hidden& to, const From&... from) {
    detail::copy_part<Field>(to, from...);
  }
  template <class From>
  static constexpr bool any_in = detail::has_part<Field, From>();

  static field_list fields() {
    auto all = Field::fields();
    for (auto& f : all) f.mark(&field_spec::hidden);
    return all;
  }
};

/// Wraps a field so that compose() leaves it at its default, instead of failing to compile, if none of the arguments has the field.
template <class Field>
struct or_default : Field {
  using parts = or_default;

  template <class... From>
  static void copy_parts(or_default& to, const From&... from) {
    detail::copy_part<Field>(to, to, from...);
  }
  template <class From>
  static constexpr bool any_in = detail::has_part<Field, From>();
};

/// A string usable as a template argument.
template <std::size_t Size>
struct fixed_string {
  char text[Size]{};
  constexpr fixed_string(const char (&literal)[Size]) { std::copy_n(literal, Size, text); }  // NOLINT(google-explicit-constructor)
};

/// Takes the place of the struct of a removed field, so that the stored data of every record that included the field can still be read:
///   using note = removed_fields<"note">;
template <fixed_string... StoredKey>
struct removed_fields {
  using parts = removed_fields;

  static void copy_parts(const auto&...) {}
  template <class From>
  static constexpr bool any_in = false;

  static field_list fields() { return {removed_field(StoredKey.text)...}; }
};

/// The base of a record: a group of fields with a type name. The name appears in the API and on disk.
template <fixed_string Name, class... Part>
struct named : facts<Part...> {
  static constexpr std::string_view type_name{Name.text, sizeof Name.text - 1};
  using evolve_probe = std::integral_constant<void (*)(), &detail::probe_evolve<named>>;
};

// Use these aliases to show the role of a record, as in `struct ordered : event<"Ordered", qty> {};`. Each is an alias of `named`.
template <fixed_string Name, class... Part>
using event = named<Name, Part...>;
template <fixed_string Name, class... Part>
using state = named<Name, Part...>;
template <fixed_string Name, class... Part>
using command = named<Name, Part...>;
template <fixed_string Name, class... Part>
using row = named<Name, Part...>;
template <fixed_string Name, class... Part>
using call = named<Name, Part...>;

/// Builds a record from the fields of the arguments, which may be records or single fields. Each field is copied from the last argument
/// that has it. If no argument has one of the record's fields, the call does not compile.
template <record Record, class... From>
Record compose(const From&... from) {
  Record made{};
  Record::parts::copy_parts(made, from...);
  return made;
}

/// A ready-made field called "status" whose values are those of Enum. Create a value as status{order_status::paid}.
template <class Enum>
struct status {
  Enum status{};
  static field_list fields() { return {field<&status::status>("status")}; }
};
template <class Enum>
status(Enum) -> status<Enum>;

}  // namespace crema
