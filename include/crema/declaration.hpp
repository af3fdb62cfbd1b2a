// The declaration of a system: contexts, policies, invariants, views and notifications. The actors, the HTTP API, its documentation and the
// console are derived from it, and contain no domain code.
//
// A declaration is built once at startup (see system_builder.hpp) and validated by check(). It is immutable afterwards, so any thread may
// read it. The author of a system mainly needs `rows`, `event_meta` and `notification` from this header; the builder fills in the rest.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/builder_log.hpp>
#include <crema/callback.hpp>
#include <crema/decider.hpp>
#include <crema/external/service_declaration.hpp>
#include <crema/placement.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>
#include <crema/schedule.hpp>

namespace crema {

/// The parsers that validate text fields with a format, such as a time zone, and convert them to canonical form. The node
/// and its modules supply the parsers, so that rules stay pure.
struct text_formats {
  /// Returns the canonical form of the text, or a rejection. The rejection's detail is the rest of a sentence after "must ", such as "be a
  /// time zone".
  using parser = std::function<result<std::string>(std::string_view)>;

  std::map<const text_format*, parser> parsers;  ///< text whose format has no parser here is left unchanged
  /// The settings that affect canonical forms, by name. They are stored with the data, and cannot be changed once the journal has records,
  /// because stored texts would no longer match new ones.
  std::map<std::string, std::string> settings{};

  /// Returns the canonical form of a field's value. Returns nullopt if the value is already canonical, or cannot be parsed.
  std::optional<std::string> canonicalized(const field_spec& f, const scalar& s) const;
  /// Whether two values of the field are equal, or are two spellings of the same canonical text.
  bool same(const field_spec& f, const scalar& a, const scalar& b) const;
  /// Returns the command with all text in canonical form, or an `invalid` rejection that names the field.
  result<value> canonical(value command) const;
};

/// The metadata of a recorded event, which policies, notifications and projections receive together with the event.
struct event_meta {
  std::int64_t id = 0;       ///< the id of the aggregate that recorded the event
  std::uint64_t offset = 0;  ///< the event's position in the event stream
  /// The time at which the event was recorded.
  timestamp at;
  /// The user, device or timer that caused the event.
  crema::principal principal{};
};

using state_predicate = detail::callback<bool(const void* state)>;

/// A command type that a context handles, with its type-erased decide().
struct command_handler {
  const record_type* type = nullptr;
  result<outcome> (*decide)(const void* state, const void* command, const given&) = nullptr;
};

/// An event type that a context records, with its type-erased evolve().
struct event_handler {
  const record_type* type = nullptr;
  void (*evolve)(void* state, const void* event) = nullptr;
  bool copies_fields = false;  ///< true for the default evolve()
};

/// Declares what happens when the receiver rejects a command of the type `type`. The function `make` then builds a new command of the type
/// `answer`, and that new command goes to the aggregate that sent the rejected command. See context_builder::on_rejected.
struct rejection_handler {
  const record_type* type = nullptr;
  const record_type* answer = nullptr;
  detail::callback<value(const void* command, const rejection&)> make;
};

/// A finder: a declared query of one collection. It finds the rows whose `fields` equal the query's arguments, in order. If `up_to` is set,
/// the last field must instead be less than or equal to the last argument.
struct finder_declaration {
  std::string name;                 ///< such as "findByCustomerId"
  std::vector<std::size_t> fields;  ///< the positions of the searched fields in the row's field list
  bool up_to = false;
  /// If true, the HTTP response is a plain JSON array of rows with their ids, oldest first, instead of a HAL document.
  bool plain_array = false;
  /// Makes this a partial index, if not empty. The first searched field is then an enumeration, and only rows that have one of these values
  /// (given by position) are indexed. For example, the cost of finding open orders then does not grow with the number of closed orders.
  std::vector<std::int64_t> among{};
  /// If set, this declaration is a query that sums rows, and has no index of its own. `sum_of` is the position of another finder of the
  /// collection, and the sum covers the rows that this other finder returns. If `fields` is empty, the sum covers all rows of the
  /// collection instead.
  std::optional<std::size_t> sum_of{};
  std::vector<std::size_t> group_by{};  ///< a sum has one result for each combination of values of the fields at these positions

  /// For searches in nested records: one path for each of `fields`, which lists the field's position at each level of nesting. A path may
  /// lead through lists. Empty if the finder searches no nested field.
  std::vector<std::vector<std::size_t>> inner{};

  stored_id id{};  ///< the id under which the finder's index entries are stored; set by system_declaration::identify()
  /// True if declared by index(). The index then only serves the filters and sorting of the collection, and has no search URL of its own.
  bool is_index = false;
  /// True for an index that system_builder::build() has added for a constraint. It adds nothing to the HTTP API.
  bool is_for_constraint = false;
  bool ignores_case = false;  ///< true if the index has its texts case-folded. It then serves only its constraint

  /// Returns the path of the field with which argument `i` is compared.
  field_path path_at(std::size_t i) const;
  /// Whether a row is indexed if its first searched field has this value. A partial index leaves some values out (see `among`).
  bool finds(const scalar& first) const noexcept;
  /// Returns the field with which argument `i` is compared; for a list, the description of its items. The query parameter has the name of
  /// that field.
  const field_spec& parameter(const record_type& row, std::size_t i) const noexcept;
  /// Returns the path of the field with which argument `i` is compared, such as "lines.productName".
  std::string path(const record_type& row, std::size_t i) const;
  /// Like path(), but with the keys under which the fields are stored instead of their current names.
  std::string stored_path(const record_type& row, std::size_t i) const;
  /// Whether index() has declared it. It then has exactly one key for each row, also if it names members of records.
  bool is_declared_index() const noexcept { return is_index && !is_for_constraint; }
  /// Whether the finder searches inside a nested record or a list, so that a row has any number of keys. False for a declared index.
  bool has_nested_path(const record_type& row) const noexcept;
  /// Returns each combination of query arguments for which this query would find `row`, sorted and without duplicates. If the query
  /// searches a list, there is one combination for each distinct item of the list. The scalars point into `row`.
  std::vector<std::vector<scalar>> arguments_of(const value& row) const;
};

enum class verb : std::uint8_t { create, patch, replace, remove, action };

/// Maps an HTTP operation to the command that it sends. If `status` is not empty, the mapping applies only to a PATCH whose body has that
/// "status".
struct verb_declaration {
  verb on = verb::create;
  std::string status;
  const record_type* command = nullptr;
  std::string action{};  ///< for verb::action: the last segment of the path, such as "refund"
  /// For verb::action: whether the action is available in a given state. If empty, the action is always available.
  state_predicate is_possible{};
};

/// A role's permissions on the rows of a collection. Operations without a grant are restricted to managers. See reference/permissions.md.
struct grant_declaration {
  std::string role;  ///< such as "barista"
  /// If set, the grant applies only to the user's own rows: those in which the field at this position matches the principal (the signed-in
  /// client). Otherwise the grant applies to every row.
  std::optional<std::size_t> own;
  std::vector<std::string> allowed_operations;  ///< each is "read", or a name that name_of() returns
};
/// Returns the name by which grants refer to the operation: "create", "replace", "change" or "remove"; the status, for a PATCH that sets a
/// status; or the name of an action.
std::string_view name_of(const verb_declaration& v) noexcept;

/// Identifies a collection in storage: the aggregates of a context, or the rows of a view.
struct collection_id {
  bool view = false;
  stored_id id{};  ///< the stored id of the context or the view
  friend auto operator<=>(const collection_id&, const collection_id&) = default;
};

/// A collection of aggregates or view rows, as exposed over HTTP.
struct resource_declaration {
  std::string collection;  ///< the plural name in URLs, such as "orders"
  std::string singular;    ///< the name of one row, such as "order"
  const record_type* row = nullptr;
  std::vector<verb_declaration> verbs{};  ///< if empty, the collection is read-only
  std::vector<finder_declaration> finders{};
  std::vector<grant_declaration> grants{};
  collection_id id{};  ///< set by system_declaration::identify()
};

/// The parent of a context whose aggregates are children of other aggregates. See context_builder::child_of.
struct parent_declaration {
  std::uint16_t context = 0;
  std::size_t field = 0;  ///< position of the parent's id in the child's state
};

/// See context_builder::unique.
struct unique_declaration {
  std::vector<field_path> fields;
  bool ignores_case = false;
};

/// See context_builder::references.
struct reference_declaration {
  field_path field;
  std::string target;         ///< the name of the referenced context
  std::uint16_t context = 0;  ///< the index of that context; set by system_builder::build()
};

/// A bounded context: usually one type of aggregate, with its commands, events and HTTP resource.
struct context_declaration {
  std::string name;                              ///< such as "order"; unique in the system
  std::uint16_t index = 0;                       ///< the position in system_declaration::contexts; never stored
  std::optional<resource_declaration> resource;  ///< absent if the context has no aggregates, for example if it only owns views
  const record_type* state = nullptr;            ///< the type of the aggregates' state; null if the context has no aggregates
  std::vector<command_handler> commands;
  std::vector<event_handler> events;
  /// Computes the key of a command's receiver. If set, commands find their aggregate by this key instead of by an id.
  detail::callback<std::string(const value& command)> key_of;
  /// Computes the number that selects an aggregate's shard (its "home" in placement.hpp). The argument is a command that creates the
  /// aggregate or addresses it by key, or the aggregate's state. If the result is nullopt, any shard may store the aggregate.
  detail::callback<std::optional<std::uint64_t>(const value& command)> placement_hash;
  /// `keyed_commands` are the command types that `key_of` accepts. `placed_commands` are the command types that `placement_hash` accepts.
  std::vector<const record_type*> keyed_commands, placed_commands;
  std::vector<const record_type*> asks;  ///< the command types that this context's rules may send as asks
  /// The commands that may run while other transactions are uncommitted at the aggregate (context_builder::overlaps).
  std::vector<const record_type*> overlapping;
  std::vector<const record_type*> import_only;  ///< the commands that only `crema import` may send
  /// Whether an aggregate in this state is archived. An archived aggregate is not listed in its collection, and a request for it gets 404.
  state_predicate archived;
  std::string bulkhead;  ///< the name of the context's bulkhead in the settings; by default the context's name
  bool is_reference_data = false;
  bool allows_lookups = true;  ///< see context_builder::without_lookups()
  bool keeps_timers_after_erasure = false;
  /// The position of the state's field that sets the time zone (context_builder::sets_time_zone).
  std::optional<std::size_t> time_zone_field;
  std::string stored_name;  ///< the name under which the context was first stored
  stored_id id{};           ///< the hash of stored_name; set by system_declaration::identify()
  /// True if the system no longer has this context. It is declared only so that its records in the journal can still be read.
  bool is_removed = false;
  std::optional<service_declaration> service;  ///< if set, the context represents an external service, and has no aggregates
  /// Whether an aggregate in this state is still waiting for a result (see context_builder::pending_while). A request with `Prefer: wait`
  /// waits until this predicate is false.
  state_predicate is_pending;
  std::function<bool(const system_settings&)> used_when;  ///< see context_builder::used_when; if empty, the context is always used
  std::uint32_t version = 1;                              ///< the version of `evolve` and `archived`; see context_builder::version
  /// Set if the aggregates are children of another context's aggregates; each of `placed_commands` then creates a child.
  std::optional<parent_declaration> parent;
  std::vector<rejection_handler> rejections;
  /// The microservice that runs this context, as set by the deployment. An external service belongs to all microservices.
  microservice_position microservice;
  std::vector<unique_declaration> uniques;
  std::vector<reference_declaration> references;
  // system_builder::build() completes the following members.
  bool is_referenced = false;  ///< whether any context has a reference to this one
  bool is_searched = false;    ///< whether a rule or a constraint may search the aggregates
  /// The position of the state's field from which `placement_hash` is computed. It is set only if a search may name that field.
  std::optional<std::size_t> placement_field;

  /// Whether a step of an aggregate may need a search before it is recorded.
  bool checks_steps() const noexcept {
    return is_searched && (!uniques.empty() || !references.empty() || is_referenced || placement_field);
  }
  bool creates_child(const record_type& command) const noexcept;
  /// Whether the context allocates the ids of new aggregates. If not, an aggregate is addressed by a key, or gets the id to which the
  /// message that creates it was sent.
  bool allocates_ids() const noexcept;
  /// Whether the context is in use with these settings. Evaluates the predicate that was passed to used_when() for the context, or for the
  /// external service that the context represents.
  bool is_used(const system_settings& settings) const;
  const command_handler* handler_of(const record_type& command) const noexcept;
  const event_handler* evolver_of(const record_type& event) const noexcept;
  const rejection_handler* rejection_handler_of(const record_type& command) const noexcept;
  bool may_ask(const record_type& command) const noexcept;
  bool may_overlap(const record_type& command) const noexcept;
  bool is_import_only(const record_type& command) const noexcept;
  /// Whether `crema import` may choose the id of an aggregate that this command creates. Returns false if the context has a key or a
  /// placement rule. The key or the rule then determines the aggregate's shard, and a freely chosen id might belong to another shard.
  bool lets_import_choose_id(const record_type& command) const noexcept;
  /// Returns the HTTP action (such as "refund") that sends this command, if that action is not available in the aggregate's current state
  /// `present`. Otherwise returns nullptr.
  const verb_declaration* impossible_action(const record_type& command, const void* present) const;
  /// Returns the shard of a command's receiver. Pass 0 as `id` for a new or keyed aggregate. Returns nullopt if the command creates an
  /// aggregate that may be stored in any shard.
  std::optional<shard_id> shard_for(std::uint64_t id, const value& command, shard_id shards) const;
};

/// A command that a policy sends.
struct policy_command {
  value command;
  /// The id of the receiver. If it is not set, the receiver has the sender's id, or is found by the command's key.
  std::optional<std::uint64_t> to{};
};

/// A policy, as declared by whenever<Event>().tell<Command>(…) or .tell_each<Command>(…).
struct policy_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  std::uint16_t receiver = 0;  ///< index of the context that handles `command`
  detail::callback<std::vector<policy_command>(const void* event, const event_meta&)> make;
  /// Computes the id of the receiver. If empty, the receiver has the sender's id, or is found by the command's key.
  detail::callback<std::uint64_t(const void* event, const void* command)> to;

  /// Returns the commands that the recorded event causes, in order. The list may be empty.
  std::vector<policy_command> commands_for(const void* recorded, const event_meta& meta) const;
};

/// A fan-out, as declared by whenever<Event>().tell_all<Command>(finder, arguments…). The event causes a message to every shard. Each shard
/// runs the finder (a declared query), and sends the command to each aggregate that it finds.
///
/// service_builder::resumes_on() also declares a fan-out, only to get its event to every shard. In that case, `command` is the event
/// itself, and `finder` is empty.
struct fan_out_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  detail::callback<value(const void* event, const event_meta&)> make;  ///< if it returns an empty value, nothing is sent
  std::string finder;                                                  ///< the name of a finder of the context that handles `command`
  /// One function for each parameter of the finder, which computes the argument from the command. A timestamp is given in milliseconds, a
  /// date as yyyymmdd, and a value of an enumeration by its name or position.
  std::vector<std::function<setting_value(const void* command)>> arguments;
  std::uint16_t receiver = 0;  ///< the index of the context that handles `command`; set by system_builder::build()
};

/// A message to a person. It is delivered at least once, and every delivery has the same id, so that duplicates can be detected.
struct notification {
  static constexpr std::string_view type_name = "notification";
  std::string to;  ///< the recipient's address in the delivery channel, such as an e-mail address
  std::string text;
  // The remaining members are optional details for the program that delivers the notification.
  std::string about{};  ///< the kind of aggregate that the notification is about, such as "order"
  std::int64_t about_id = 0;
  std::string status{};
  std::string language{};  ///< the language of `text`, as a BCP 47 tag
  std::string email{};
  static field_list fields() {
    return {field<&notification::to>("to").is_personal(),
            field<&notification::text>("text").length(0, 4096).is_personal(),
            field<&notification::about>("about").hide(),
            field<&notification::about_id>("aboutId").hide(),
            field<&notification::status>("status").hide(),
            field<&notification::language>("language").hide(),
            field<&notification::email>("email").is_personal().hide()};
  }
};

struct notification_declaration {
  const record_type* event = nullptr;
  std::uint16_t context = 0;  ///< the index of the context that owns the notification; delivery pauses while that context is stopped
  detail::callback<std::optional<notification>(const void* event, const event_meta&)> make;
};

/// Type-erased access to the rows of one view while an event is applied. Projections use the typed wrapper `rows` instead. Row ids are
/// positive.
class row_store {
 public:
  virtual ~row_store() = default;
  virtual value get(std::uint64_t id) = 0;  ///< returns an empty value if there is no such row
  virtual void put(std::uint64_t id, value row) = 0;
  virtual void erase(std::uint64_t id) = 0;
  virtual std::uint64_t next_id() = 0;  ///< allocates a row id that was never used
  /// Runs a finder (a declared query of the view), and returns the matching row with the highest id. If no row matches, the `state` of the
  /// result is empty.
  virtual reference_row last(std::string_view finder, const std::vector<scalar>& arguments) = 0;
  /// Returns the row with this key. If there is no such row, returns the id 0 and a new row, not yet stored, that has the key.
  virtual reference_row with_key(std::string_view key);
  /// Replaces the row with the result of `change`, which receives the stored row, or an empty value if there is none.
  virtual void upsert(std::uint64_t id, const std::function<value(const value&)>& change) { put(id, change(get(id))); }
};

/// The rows of a view, as a projection reads and changes them while it applies one event. If the view declares how its rows are placed in
/// shards (see view_builder), an event may use only certain rows, and using another row throws.
template <record Row>
class rows {
 public:
  explicit rows(row_store& store) : store_(&store) {}
  /// Returns the row with this id, or nullopt if there is none.
  std::optional<Row> get(std::integral auto id) const { return row_in(store_->get(unsigned_id(id))); }
  /// Stores the row under this id, and replaces any existing row. Ids begin at 1.
  void put(std::integral auto id, const Row& row) { store_->put(unsigned_id(id), value::of(row)); }
  void put(std::integral auto id, Row&& row) { store_->put(unsigned_id(id), value::of(std::move(row))); }
  /// Allocates a row id that was never used.
  std::int64_t next_id() { return static_cast<std::int64_t>(store_->next_id()); }
  /// Stores the row under a new id.
  void append(Row row) { put(next_id(), std::move(row)); }
  void erase(std::integral auto id) { store_->erase(unsigned_id(id)); }
  /// Runs a finder (a declared query of the view) with these arguments, and returns the matching row with the highest id, or nullopt if no
  /// row matches.
  std::optional<Row> last(std::string_view finder, const std::vector<scalar>& arguments) const {
    return row_in(store_->last(finder, arguments).state);
  }
  /// Calls `change` on the row and stores the result. If the row does not exist, `change` receives a new row with default values. Use it
  /// for rows to which several contexts contribute in any order.
  ///
  /// In a view that is declared with adds_up(), `change` always receives a new row, which is then added to the stored row.
  template <std::invocable<Row&> Change>
  void upsert(std::integral auto id, Change change) {
    store_->upsert(unsigned_id(id), [&change](const value& found) {
      auto row = row_in(found).value_or(Row{});
      change(row);
      return value::of(std::move(row));
    });
  }
  /// Calls `change` on the row and stores the result. Does nothing if the row does not exist.
  template <std::invocable<Row&> Change>
  void update(std::integral auto id, Change change) {
    if (auto row = get(id)) {
      change(*row);
      put(id, std::move(*row));
    }
  }

  // These overloads address a row by its key, in a view that is declared with keyed_by(). If upsert() creates a row, the row has that key,
  // and gets the next unused id.

  std::optional<Row> get(std::string_view key) const {
    const auto found = store_->with_key(key);
    return found.id == 0 ? std::nullopt : row_in(found.state);
  }
  void erase(std::string_view key) {
    if (const auto found = store_->with_key(key); found.id != 0) erase(found.id);
  }
  template <std::invocable<Row&> Change>
  void upsert(std::string_view key, Change change) {
    const auto found = store_->with_key(key);
    auto row = *found.state.template as<Row>();
    change(row);
    put(found.id != 0 ? found.id : store_->next_id(), std::move(row));
  }
  template <std::invocable<Row&> Change>
  void update(std::string_view key, Change change) {
    if (const auto found = store_->with_key(key); found.id != 0) update(found.id, std::move(change));
  }

 private:
  static std::uint64_t unsigned_id(std::integral auto id) noexcept { return static_cast<std::uint64_t>(id); }
  static std::optional<Row> row_in(const value& found) { return found ? std::optional<Row>(*found.template as<Row>()) : std::nullopt; }

  row_store* store_;
};

struct projection_declaration {
  const record_type* event = nullptr;
  detail::callback<void(row_store&, const void* event, const event_meta&)> apply;
};

/// The ways to distribute a view's rows among shards, named after the methods of view_builder. The numeric values are part of the
/// fingerprint that detects a changed view.
enum class placement_kind : std::uint8_t { per_aggregate, append_only, colocated_with, placed_by, of_one_aggregate, adds_up };

/// How the rows of a view are placed in shards, or merged from them.
struct placement_declaration {
  placement_kind kind = placement_kind::per_aggregate;
  std::vector<std::size_t> fields{};  ///< positions in the row's field list: of the placement's key, or of the totals for adds_up
  std::uint64_t aggregate = 0;        ///< for of_one_aggregate: the id of that aggregate
};

struct view_declaration {
  std::string name;           ///< such as "mypage"; unique in the system
  std::uint16_t index = 0;    ///< the position in system_declaration::views; never stored
  std::uint16_t context = 0;  ///< the context whose projector builds the view
  resource_declaration resource;
  std::vector<projection_declaration> projections;
  std::uint32_t version = 1;  ///< the version of the projections' logic; see view_builder::version
  /// If set, the view stores no rows, and reads the aggregates of the context with this index instead (see view_builder::selects_from).
  std::optional<std::uint16_t> source{};
  std::optional<placement_declaration> placement{};
  microservice_position microservice{};  ///< the microservice that stores the view's rows; set by the deployment
  /// For a view with view_builder::keyed_by: the position, in `resource.finders`, of the query that finds a row by its key.
  std::optional<std::size_t> key_finder{};

  /// Whether each shard stores a subtotal of each row, and reads add up the subtotals.
  bool adds_up() const noexcept { return placement && placement->kind == placement_kind::adds_up; }
  /// Whether the field at this position is one of the totals that reads add up.
  bool adds_up(std::size_t position) const noexcept { return adds_up() && std::ranges::count(placement->fields, position) > 0; }
  /// Whether the view stores rows, but does not declare how to distribute them among shards. The first shard of the view's microservice
  /// then projects the events of all shards, and stores all rows of the view.
  bool is_global() const noexcept { return !placement && !source && !projections.empty(); }
  /// Returns the first shard of the view's microservice, in a system with `all` shards.
  shard_id first_shard(shard_id all) const noexcept { return microservice.shards(all).first; }
  /// Returns the id for the next row that is appended in the shard `in`. `last` is the id of the previous row that this shard appended.
  std::uint64_t next_row_id(std::uint64_t last, shard_position in) const noexcept {
    return is_global() ? last + 1 : next_id_in_shard(last, microservice.within(in));
  }
  /// Whether the view's projections may choose any id for a row. If they may, a row's shard cannot be computed from the row's id.
  bool chooses_ids() const noexcept {
    return is_global() || adds_up() || (placement && placement->kind == placement_kind::of_one_aggregate);
  }
  const projection_declaration* projection_of(const record_type& event) const noexcept;
};

/// A setting that a system declares for itself. Rules read it with given::setting().
struct setting_declaration {
  /// The name that rules use. Operators see it with the system's name as a prefix ("autoShip" becomes "breakfast.autoShip"), unless it
  /// already contains a dot, like "alarm.prefix".
  std::string name;
  setting_value default_value;
  /// The description of the setting for operators.
  std::string meaning;
  std::int64_t min = 0, max = 0;       ///< the limits of an integer's value, or of a text's length
  std::vector<std::string> choices{};  ///< the values that a text may have; if empty, any text is allowed
};

enum class invariant_side : std::uint8_t { left, right };

/// Describes what the events of one type add to, or subtract from, the left or the right side of an invariant (see invariant_declaration).
struct invariant_entry {
  const record_type* event = nullptr;
  invariant_side side = invariant_side::left;
  detail::callback<std::int64_t(const void* event)> amount{};  ///< a negative amount is subtracted
  /// Computes the aggregate id under which the amount is counted. If empty, it is the id of the aggregate that recorded the event.
  detail::callback<std::uint64_t(const void* event)> id{};
};

/// A consistency check in the style of double-entry bookkeeping. Each event adds an amount to the left or the right side, or subtracts it,
/// under the id of an aggregate. Once all sagas have ended, the two sides must be equal for each id.
struct invariant_declaration {
  std::string name;             ///< such as "payments"; unique in the system
  std::string statement;        ///< the condition that must hold, in one sentence
  std::string left{}, right{};  ///< the labels of the two sides, such as "orders" and "payments"
  /// The index of the context that records the left side's events. Amounts are counted under the ids of this context's aggregates.
  std::uint16_t context = 0;
  std::vector<invariant_entry> entries{};
  /// Whether the events come from several microservices; set when the system is split into microservices.
  bool spans_microservices = false;
  /// The schedule that fetches one side's data from an external service, if any (invariant_builder::compared_by).
  std::string compared_by{};

  /// Whether an event may be counted under the id of an aggregate that is stored in another shard.
  bool may_cross_shards() const noexcept {
    return spans_microservices || std::ranges::any_of(entries, [](const invariant_entry& e) { return e.id != nullptr; });
  }
};

/// The complete description of a system. system_builder::build() returns it.
class system_declaration {
 public:
  std::string name;
  std::vector<context_declaration> contexts;
  std::vector<policy_declaration> policies;
  std::vector<fan_out_declaration> fan_outs;
  std::vector<schedule_declaration> schedules;
  std::vector<notification_declaration> notifications;
  std::vector<view_declaration> views;
  std::vector<setting_declaration> settings;
  std::vector<invariant_declaration> invariants;
  /// The roles that count as staff, not as customers (system_builder::staff_roles).
  std::vector<std::string> staff_roles;
  std::vector<std::string> modules;                            ///< the modules that a program must link to serve this system
  std::vector<std::pair<std::string, bool>> event_attributes;  ///< constant members that are added to every event in the event feed
  bool is_spring_compatible = false;                           ///< whether HTTP responses are formatted as by Spring Data REST
  /// The parsers of text formats; set by the CLI command that serves or restores the system.
  text_formats formats;
  /// The indexes of the contexts of each microservice, as set by the CLI command that serves or restores the system. A microservice is
  /// named after its first context. Empty if the system is not split into microservices.
  std::vector<std::vector<std::uint16_t>> microservices;

  /// Placeholders without fields for the types that the system no longer has, so that old records in the journal can still be read.
  std::vector<std::shared_ptr<const record_type>> removed_types;
  detail::builder_log log;

  /// Computes the stored ids of contexts, views and finders from their names. system_builder::build() calls it.
  void identify();

  const context_declaration* find_context(std::string_view context_name) const noexcept;
  /// Throws std::logic_error if there is no such context.
  const context_declaration& context_named(std::string_view context_name) const;
  /// Returns the context that handles the command, or nullptr.
  const context_declaration* receiver_of(const record_type& command) const noexcept;
  /// Returns the context that records the event, or nullptr.
  const context_declaration* recorder_of(const record_type& event) const noexcept;
  /// Returns the external service to which a call goes. Throws std::logic_error if no service declares the call, or if several services
  /// declare it and the request does not name one of them.
  const context_declaration& service_for(const call_request& request) const;
  /// Whether the context sends requests to the outside. That is true of a context that represents an external service, and of a context
  /// that owns notifications (messages to people, such as SMS).
  bool sends_calls(const context_declaration& context) const noexcept;
  /// Returns the first fan-out that sends this command to this context, or nullptr.
  const fan_out_declaration* fan_out_of(const context_declaration& receiver, const record_type& command) const noexcept;
  /// Returns the table that decoders need: all commands, events, states, rows, calls and removed types by their stored names, and the
  /// stored ids of the contexts.
  type_catalog catalog(newer_data newer = newer_data::reject) const;
  /// Returns every record type that can be written to disk, without duplicates.
  std::vector<const record_type*> all_types() const;
  /// Returns the text formats that any field uses, including nested fields, without duplicates.
  std::vector<const text_format*> used_formats() const;
  /// Validates the declaration. Throws std::logic_error with one line for each mistake, such as an unhandled command or a duplicate context
  /// name.
  void check() const;
  /// Whether a policy, a schedule or another microservice may send this context a durable message from another shard.
  bool receives_cross_shard(const context_declaration& receiver) const noexcept;
};

}  // namespace crema
