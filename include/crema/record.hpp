// Records: commands, events, states and rows. They are put together from fields, so that each field is written once. The binary codec,
// JSON, JSON Schema and index keys are all made from the fields' descriptions.
//
//   struct qty {                                                     // a field: its member, its name outside and its limits
//     std::int64_t qty = 0;
//     static field_list fields() { return {field<&qty::qty>("qty").mandatory().at_least(1)}; }
//   };
//   struct place_order : command<"place_order", product_name, qty> {};
//   struct ordered : event<"Ordered", product_name, qty, create_time> {};
//
//   compose<ordered>(c, create_time{g.now})                          // product_name and qty of the command c
//
// A member is an integer, decimal, bool, enum, std::string, timestamp or calendar_date; a record, which is any struct with fields(), such
// as facts<…> or money; a std::vector of a member's type; or a std::optional of one of these. A record cannot contain itself.
// fields() lists every member of its struct; otherwise, the record's first use throws std::logic_error, which fails the start.
//
//   struct line : facts<product_name, qty> {};
//   struct lines {
//     std::vector<line> lines;
//     static field_list fields() { return {field<&lines::lines>("lines").mandatory().items(1, 20)}; }
//   };
//
// The runtime carries a record as a `value`: a shared pointer to the immutable struct, and its description, a `record_type`.
// Any thread may read both. Fields are stored by name, in any order; docs/schema-evolution.md says how to change a record that has data.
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

/// A view of a record or a list that is a field's value. It lives as long as the object and the field's description.
/// Part `i` is `field_at(i).get(holder_at(i))`: a field of the record, or an item of the list.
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

/// A field's value, type-erased for encoding and decoding. A string_view lives as long as its source. integer, time (ms), date (yyyymmdd)
/// and literal (index) are held as int64.
using scalar = std::variant<std::monostate, std::int64_t, decimal, bool, std::string_view, nested>;

namespace detail {
struct vector_traits {
  std::size_t (*size)(const void* list);
  const void* (*at)(const void* list, std::size_t i);
  void* (*append)(void* list);
};
}  // namespace detail

/// A value of an enumeration, as it is stored.
struct stored_literal {
  std::string_view name;
  stored_id id{};
  std::int64_t value = 0;  ///< position in field_spec::literals
};

struct former_type;

struct field_spec {
  // Defined in the library, since they would be most of the code of each file that has a record.
  field_spec();
  field_spec(const field_spec&);
  field_spec(field_spec&&) noexcept;
  field_spec& operator=(const field_spec&);
  field_spec& operator=(field_spec&&) noexcept;
  ~field_spec();

  // The members that codecs read come first, so that they share a cache line.
  std::string_view name;
  std::size_t offset = 0;  ///< of the member in the object, in bytes
  scalar (*read)(const field_spec&, const void* member) = nullptr;
  void (*write)(const field_spec&, void* member, const scalar& value) = nullptr;
  /// The value of the field in a stored record that lacks it, and in a state before its first event. It is the member's default, unless
  /// that has changed. A field with this value takes no bytes.
  scalar stored_default;
  stored_id id{};  ///< of stored_key()
  field_kind kind = field_kind::integer;
  bool has_list = false;     ///< it is a list, or contains one at any depth
  bool has_literal = false;  ///< likewise
  const text_format* format = nullptr;
  bool nullable = false;     ///< null is a value (std::optional member)
  bool required = false;     ///< must be sent by the caller
  bool hidden = false;       ///< stored, but omitted from responses
  bool omittable = false;    ///< in a partial update: absent means unchanged, so null is rejected
  bool sparse = false;       ///< omitted from responses while null
  bool personal = false;     ///< personal data, erased by `crema forget`
  bool identifying = false;  ///< see identifies_person()
  bool is_money = false;     ///< a record of the parts "amount" and "currency" (money.hpp)
  std::int64_t min = std::numeric_limits<std::int64_t>::min();
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  std::size_t min_length = 0;              ///< characters (Unicode code points), as a JSON Schema counts
  std::size_t max_length = 255;            ///< characters
  std::vector<std::string_view> literals;  ///< literal: the allowed texts, by index
  std::vector<std::string_view> aliases;   ///< other names accepted as input
  std::string_view meaning;                ///< one sentence for people, shown in schemas

  std::optional<std::string> (*keep)(std::string_view sent) = nullptr;  ///< sanitizes input text; nullopt rejects it
  std::string_view sanitize_rule;                                       ///< the rejection's message is "must " + this
  std::string_view sanitized_pattern;                                   ///< the accepted input, as a JSON Schema pattern
  std::string_view example;                                             ///< JSON text for schemas and example request bodies

  /// record: its fields. list: one, which describes each item; it has the list's name, and its object is the item itself.
  std::vector<field_spec> parts;
  std::size_t min_items = 0;
  std::size_t max_items = 0;  ///< 0: not declared, which system_declaration::check() refuses
  void* (*renew)(void* member) = nullptr;
  const detail::vector_traits* vector = nullptr;

  std::string_view stored_name;                     ///< the name under which it was first stored
  std::vector<stored_literal> stored_literals;      ///< one for each of `literals`, then those that were replaced
  std::vector<former_type> former_types;            ///< oldest first
  std::vector<std::string_view> removed_parts;      ///< record: the stored keys of the fields that it no longer has
  std::int64_t member_min = min, member_max = max;  ///< integer: what the member can hold
  bool has_former_default = false;                  ///< stored_default may differ from the member's default
  bool has_declared_default = false;                ///< by formerly_defaulted_to() or upcast_from()
  bool is_removed = false;                          ///< made by removed_field(); record_type::fields and `parts` have none of these
  std::shared_ptr<const void> default_owner;        ///< owns the data that stored_default refers to
  const detail::struct_info* member_of = nullptr;
  detail::builder_log log;

  /// "price", or "price#2" for the second type that the field has had.
  std::string stored_key() const;
  std::string stored_key(std::size_t types_before) const;

  /// Whether it is a record or a list. Its value is then `nested`, or null.
  bool has_parts() const noexcept { return kind >= field_kind::record; }
  scalar get(const void* object) const { return read(*this, static_cast<const std::byte*>(object) + offset); }
  /// The scalar's alternative matches `kind`; monostate only if nullable. A nested value is copied; it is not a view of `object`.
  void set(void* object, const scalar& value) const { write(*this, static_cast<std::byte*>(object) + offset, value); }
  /// Makes the member a record with its defaults, or an empty list. Returns that record, for set() of the parts, or the list, for append().
  void* reset(void* object) const { return renew(static_cast<std::byte*>(object) + offset); }
  /// Adds an item with its defaults. Returns it, for set() of parts[0]; the pointer is valid until the next item is added.
  void* append(void* list) const { return vector->append(list); }
  /// Sets a flag of this field and of all that it contains. Money is one value: its parts stay as they are.
  void mark(bool field_spec::*flag) noexcept;

  /// The bounds of a list's length; every list needs them. A request outside them is invalid, and a command that would make a list
  /// in the state longer than `most` is a conflict. A view must keep the bounds of its rows itself.
  /// For a list of lists, call it once for each, from the outside in.
  field_spec&& items(std::size_t fewest, std::size_t most) &&;
  // On a list, at_least, at_most, length, with_format and sanitized_by apply to each item. On money, at_least and at_most apply to the
  // amount.
  field_spec&& at_least(std::int64_t v) &&;
  field_spec&& at_most(std::int64_t v) &&;
  field_spec&& length(std::size_t shortest, std::size_t longest) &&;
  field_spec&& mandatory() && { return with(required, true); }
  field_spec&& hide() && { return with_flag(&field_spec::hidden); }
  field_spec&& is_personal() && { return with_flag(&field_spec::personal); }
  /// Aggregates that were created with the same text or number here are one person's, so an erasure follows it from one to the others.
  /// Use it only for a value that the sender has proven, or that staff enter. It erases nothing by itself: see is_personal().
  field_spec&& identifies_person() && { return with(identifying, true); }
  field_spec&& with_format(const text_format& f) &&;
  field_spec&& allow_omitted() && { return with(omittable, true); }
  /// For an optional field that few records have. JSON answers leave it out while it is null.
  field_spec&& omitted_if_null() && { return with(sparse, true); }
  field_spec&& with_example(std::string_view json_text) && { return once("with_example").with(example, json_text); }
  field_spec&& described_as(std::string_view text) && { return once("described_as").with(meaning, text); }
  /// Sanitizes input that must not be stored as sent. For example, a card number is masked before any other code sees it.
  field_spec&& sanitized_by(std::optional<std::string> (*f)(std::string_view), std::string_view rule, std::string_view form) &&;
  field_spec&& alias(std::string_view other) &&;

  // Schema changes of a field with stored data. If one is needed, the node refuses to start and prints it. Keep it permanently.

  /// The field was renamed. `first_name` is the name under which it was first stored. Callers see the new name only; see alias().
  field_spec&& stored_as(std::string_view first_name) &&;
  /// The member had the type Old. `convert(const Old&)` returns its present type; it is pure, and accepts every Old, also Old{}.
  /// Call this once for each former type, the oldest first.
  template <class Old, class Convert>
  field_spec&& upcast_from(Convert convert) &&;
  /// The member had another default. Stored records and new states keep `former`; a request that leaves the field out gets the present
  /// default. `former` is of the member's type, std::nullopt, or the text of a literal.
  template <class T>
  field_spec&& formerly_defaulted_to(T former) &&;

 private:
  void add_former_type(former_type former, const field_spec& converted);
  void set_former_default(const scalar& former, std::shared_ptr<const void> owner);
  field_spec& once(std::string_view method);
  void report(std::string_view predicate);
  /// The part to which a limit applies.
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

/// A type that a field had (field_spec::upcast_from).
struct former_type {
  field_spec field;  ///< describes the old value as a standalone object
  std::function<std::shared_ptr<void>()> make;
  /// Returns the converted value, and what owns it.
  std::function<std::pair<scalar, std::shared_ptr<const void>>(const void* old)> convert;
};

using field_list = std::vector<field_spec>;

/// In a field list: the record had a field with this name, and its stored values are skipped. See also `removed_fields`.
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
/// Sets the stored default from `member`, which has the member's default. Takes its ownership.
void describe_default(field_spec& spec, void* member, void (*release)(void*), std::span<const literal> declared);

template <class T>
[[gnu::cold]] field_spec describe(std::string_view name);

template <class T>
void describe_type(field_spec& spec) {
  if constexpr (is_optional<T>) {
    spec.nullable = true;
    describe_type<typename T::value_type>(spec);
  } else if constexpr (is_vector<T>) {
    static_assert(!std::is_same_v<T, std::vector<bool>>, "std::vector<bool> packs its items: use a list of an enum, or of records");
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
                  "a field is an integer, decimal, bool, enum, std::string, timestamp, calendar_date, a struct with fields(), "
                  "or a std::vector or std::optional of one");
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
  if constexpr (!is_nested<T>)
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

/// The byte offset of a part in its object. offsetof does not support base classes.
inline std::size_t offset_in(const void* object, const void* part) noexcept {
  return static_cast<std::size_t>(static_cast<const std::byte*>(part) - static_cast<const std::byte*>(object));
}

/// A value with its description, which a scalar of it may refer to.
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

/// A member with this default.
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

/// Describes the member `Member`, named `name` in JSON. Limits are added by the chained calls of field_spec.
template <auto Member>
[[gnu::cold]] field_spec field(std::string_view name) {
  return detail::describe_member(name, Member);
}

/// The requirements for a command, event, state or row. A renamed type also declares its original name:
///   static constexpr std::string_view stored_as = "Ordered";
template <class T>
concept record = requires {
  { T::type_name } -> std::convertible_to<std::string_view>;
  { T::fields() } -> std::same_as<field_list>;
};

/// The only code instantiated per record type.
struct record_traits {
  std::string_view name;
  std::uint16_t version = 1;  ///< T::version where it has one; raise it when the meaning of a field changes, and give T an upcast
  field_list (*list_fields)() = nullptr;
  std::size_t size = 0;                                         ///< of the struct, in bytes
  void (*construct)(void* at, const void* original) = nullptr;  ///< without an original: each field at its default
  void (*destroy)(void*) = nullptr;
  void (*upcast)(std::uint16_t from_version, void* object) = nullptr;  ///< static void T::upcast(uint16_t, T&), optional
  std::string_view stored_name{};                                      ///< T::stored_as; record_type sets an empty one to the name
  bool is_removed = false;  ///< it stands for a type that the system no longer has: its stored fields are skipped
  detail::struct_info info{};
};

struct record_type : record_traits {
  [[gnu::cold]] explicit record_type(const record_traits& traits);
  record_type(const record_traits& traits, field_list declared);

  field_list fields;
  std::vector<std::string_view> removed_keys;  ///< of the fields that it no longer has
  object_ptr defaults;                         ///< the prototype for make()
  bool is_flat;                                ///< no field is a record or a list
  bool has_former_default = false;             ///< of any field

  /// Creates a record with the stored defaults: a state before its first event.
  object_ptr make() const { return copy(has_former_default ? defaults.get() : nullptr); }
  /// Creates a record with the members' current defaults: a request without fields.
  object_ptr make_request() const { return copy(nullptr); }
  object_ptr copy(const void* original) const;
  const field_spec* find(std::string_view field_name) const noexcept;
};

template <record T>
const record_type& type_of() {
  static constexpr auto traits = [] {
    static_assert(alignof(T) <= alignof(std::max_align_t), "a record has no extended alignment");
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
  /// The record that make() returns, which is constructed in its final place.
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

  /// The object if it is a T, else nullptr.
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

/// What a reader does with data that only a newer version declares. A reader that stores or passes on what it reads must refuse it.
enum class newer_data : std::uint8_t { refuse, skip_fields, skip_fields_and_types };

/// Translates between stored names and ids and a declaration (system_declaration::catalog).
struct type_catalog {
  std::unordered_map<std::string_view, const record_type*> by_stored_name;
  std::vector<stored_id> contexts{};  ///< by index
  newer_data newer = newer_data::refuse;
};

/// Read-only fields that a client sent back with a command. They must still match the aggregate's state.
struct as_read {
  value row;                        ///< of the aggregate's type; empty where there are none
  std::vector<std::size_t> fields;  ///< their positions
};
/// The first field that differs in `present`, which has the same type, or nullptr. Hidden parts are ignored.
const field_spec* changed_since(const as_read& sent, const void* present);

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
    static_assert(std::derived_from<From, Part>, "a field of the record is in nothing that it is composed of");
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

/// Whether From has a field of Part.
template <class Part, class From>
constexpr bool has_part() {
  if constexpr (requires { typename Part::parts; })
    return Part::parts::template any_in<From>;
  else
    return std::derived_from<From, Part>;
}

}  // namespace detail

/// A group of fields, typically shared by an aggregate's state and its events. Each part is a field or another group.
template <class... Part>
struct facts : Part... {
  using parts = facts;

  template <class... From>
  static void copy_parts([[maybe_unused]] facts& to, [[maybe_unused]] const From&... from) {
    (detail::copy_part<Part>(to, from...), ...);
  }
  /// As compose().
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
inline constexpr detail::struct_info detail::info_of<facts<Part...>>{&typeid(facts<Part...>)};  // saves counting its bases

/// The same field, stored but omitted from responses.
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

/// The same field, which compose() leaves at its default if none of the sources has it.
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

/// Takes the place of a field that was removed, in every record that has it as a part: `using note = removed_fields<"note">;`
template <fixed_string... StoredKey>
struct removed_fields {
  using parts = removed_fields;

  static void copy_parts(const auto&...) {}
  template <class From>
  static constexpr bool any_in = false;

  static field_list fields() { return {removed_field(StoredKey.text)...}; }
};

template <fixed_string Name, class... Part>
struct named : facts<Part...> {
  static constexpr std::string_view type_name{Name.text, sizeof Name.text - 1};
  using evolve_probe = std::integral_constant<void (*)(), &detail::probe_evolve<named>>;
};

// These aliases document a record's role. They all name the same template.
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

/// Builds a record from others. Each field comes from the last source that has it. A missing field is a compile error.
template <record Record, class... From>
Record compose(const From&... from) {
  Record made{};
  Record::parts::copy_parts(made, from...);
  return made;
}

/// The status field of an aggregate.
template <class Enum>
struct status {
  Enum status{};
  static field_list fields() { return {field<&status::status>("status")}; }
};
template <class Enum>
status(Enum) -> status<Enum>;

}  // namespace crema
