// The declaration of a system: contexts, policies, books, views and notifications. The actors, the HTTP API, its documentation and the
// console are derived from it, and contain no domain code.
//
// Built once at start (system_builder.hpp), checked by `check()`, immutable afterwards: any thread may read it.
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

/// The parsers of text formats. The node and its modules supply them, so that rules stay pure.
struct text_formats {
  /// Returns the canonical form. A rejection's detail completes a sentence after "must ".
  using parser = std::function<result<std::string>(std::string_view)>;

  std::map<const text_format*, parser> parsers;  ///< text without one is left unchanged
  /// The settings on which canonical forms depend, by name. They are stored with the data, and cannot change once it has records.
  std::map<std::string, std::string> settings{};

  /// Returns nullopt if the value is already canonical or cannot be parsed.
  std::optional<std::string> canonicalized(const field_spec& f, const scalar& s) const;
  /// Equal, or two spellings of one text.
  bool same(const field_spec& f, const scalar& a, const scalar& b) const;
  /// Returns the command with all text in canonical form, or an `invalid` rejection that names the field.
  result<value> canonical(value command) const;
};

/// Where an event comes from, for policies and views.
struct event_meta {
  std::uint64_t id = 0;      ///< number of the aggregate that recorded it
  std::uint64_t offset = 0;  ///< its place in the node's event stream
  timestamp at;
  crema::principal principal{};

  std::int64_t number() const noexcept { return static_cast<std::int64_t>(id); }  ///< `id` as a signed field value
};

using state_predicate = detail::callback<bool(const void* state)>;

struct command_handler {
  const record_type* type = nullptr;
  result<outcome> (*decide)(const void* state, const void* command, const given&) = nullptr;
};

struct event_handler {
  const record_type* type = nullptr;
  void (*evolve)(void* state, const void* event) = nullptr;
};

/// See context_builder::on_rejected.
struct rejection_handler {
  const record_type* type = nullptr;
  const record_type* answer = nullptr;
  detail::callback<value(const void* command, const rejection&)> make;
};

/// A search over one collection: equality on all of `fields`, in order; with `up_to` the last one is an upper bound (inclusive).
struct finder_declaration {
  std::string name;                 ///< "findByCustomerId"
  std::vector<std::size_t> fields;  ///< positions in the row's field list
  bool up_to = false;
  bool plain_array = false;  ///< answer a JSON array of rows with an id, oldest first, not HAL
  /// The positions of the searchable literals of the finder's only field; empty means all. Other rows are not indexed, so the cost of
  /// finding open rows does not grow with the number of closed ones.
  std::vector<std::int64_t> among{};
  /// If set, this finder has no index. It sums (stored.hpp) the rows of the finder at this position, or all rows if `fields` is empty.
  std::optional<std::size_t> sum_of{};
  std::vector<std::size_t> group_by{};  ///< one sum for each combination of these fields

  /// Empty, or one path for each of `fields`: the field positions in nested records. A path passes through lists.
  std::vector<std::vector<std::size_t>> inner{};

  stored_id id{};         ///< of its index entries; set by system_declaration::identify()
  bool is_index = false;  ///< declared by index(): it serves filters and sorting, and has no path of its own

  bool finds(const scalar& first) const noexcept;
  /// The field that argument `i` is compared with, or the item if it is a list. The query parameter has its name.
  const field_spec& parameter(const record_type& row, std::size_t i) const noexcept;
  /// The path of that field: "lines.productName".
  std::string path(const record_type& row, std::size_t i) const;
  /// The same with the stored keys of the fields.
  std::string stored_path(const record_type& row, std::size_t i) const;
  /// Whether it looks into a record or a list.
  bool has_nested_path(const record_type& row) const noexcept;
  /// The distinct arguments that find the row, sorted: one set for each distinct item of a list. They are views of `row`.
  std::vector<std::vector<scalar>> arguments_of(const value& row) const;
};

enum class verb : std::uint8_t { create, patch, replace, remove, action };

/// Which command a verb stands for. `status` narrows a PATCH to a body with that "status".
struct verb_declaration {
  verb on = verb::create;
  std::string status;
  const record_type* command = nullptr;
  std::string action{};           ///< for verb::action: the last path segment, "refund"
  state_predicate is_possible{};  ///< of verb::action; empty: always
};

/// A role's permissions on the rows of a collection. Operations without a grant are restricted to managers. See docs/access.md.
struct grant_declaration {
  std::string role;                             ///< "barista"
  std::optional<std::size_t> own;               ///< position of the field that must match the principal; absent: every row
  std::vector<std::string> allowed_operations;  ///< "read", or names from name_of()
};
/// Returns "create", "replace", "change" or "remove"; the status for a PATCH that sets one; or an action's name.
std::string_view name_of(const verb_declaration& v) noexcept;

/// A collection as it is stored.
struct collection_id {
  bool view = false;
  stored_id id{};  ///< of the context or the view
  friend auto operator<=>(const collection_id&, const collection_id&) = default;
};

/// A collection of aggregates or view rows, as exposed over HTTP.
struct resource_declaration {
  std::string collection;  ///< "orders"
  std::string singular;    ///< "order"
  const record_type* row = nullptr;
  std::vector<verb_declaration> verbs{};  ///< empty: read only
  std::vector<finder_declaration> finders{};
  std::vector<grant_declaration> grants{};
  collection_id id{};  ///< set by system_declaration::identify()
};

/// See context_builder::child_of.
struct parent_declaration {
  std::uint16_t context = 0;
  std::size_t field = 0;  ///< position of the parent's number in the child's state
};

struct context_declaration {
  std::string name;                              ///< "order"; unique in the system
  std::uint16_t index = 0;                       ///< position in the system; never stored
  std::optional<resource_declaration> resource;  ///< absent for a context that only carries views (customercenter)
  const record_type* state = nullptr;            ///< null likewise
  std::vector<command_handler> commands;
  std::vector<event_handler> events;
  detail::callback<std::string(const value& command)> key_of;  ///< set: aggregates are found by this text, not by the sender's number
  /// Compute the home (placement.hpp) from a creating or keyed command, and from the state. nullopt allows any shard.
  detail::callback<std::optional<std::uint64_t>(const value& command)> placement_hash;
  std::vector<const record_type*> keyed_commands, placed_commands;  ///< those that `key_of` and `placement_hash` accept
  std::vector<const record_type*> asks;                             ///< the commands that its deciders may ask
  std::vector<const record_type*> overlapping;                      ///< see context_builder::overlaps
  std::vector<const record_type*> import_only;                      ///< see context_builder::for_import_only
  state_predicate archived;                                         ///< set: such a state is 404 and leaves the collection
  std::string bulkhead;  ///< the name under which its bulkhead is configured; by default the context's name
  bool is_reference_data = false;
  bool keeps_timers_after_erasure = false;
  std::optional<std::size_t> time_zone_field;             ///< see context_builder::sets_time_zone
  std::string stored_name;                                ///< the name under which it was first stored
  stored_id id{};                                         ///< of stored_name; set by system_declaration::identify()
  bool is_removed = false;                                ///< declared only so that the journal can be read
  std::optional<service_declaration> service;             ///< set: it stands for an external service, and has no aggregates
  state_predicate is_pending;                             ///< set: a client can wait until this is false (Prefer: wait)
  std::function<bool(const system_settings&)> used_when;  ///< empty: always
  std::uint32_t version = 1;                              ///< of `evolve` and `archived`: see context_builder::version
  std::optional<parent_declaration> parent;               ///< set: each of `placed_commands` creates a child
  std::vector<rejection_handler> rejections;
  microservice_position microservice;  ///< set by the deployment. An external service belongs to all

  bool creates_child(const record_type& command) const noexcept;
  /// Whether it gives new aggregates their numbers. Otherwise they have a key, or the number that a message names.
  bool allocates_numbers() const noexcept;
  /// Evaluates `used_when`, or the service's own condition for an external service.
  bool is_used(const system_settings& settings) const;
  const command_handler* handler_of(const record_type& command) const noexcept;
  const event_handler* evolver_of(const record_type& event) const noexcept;
  const rejection_handler* rejection_handler_of(const record_type& command) const noexcept;
  bool may_ask(const record_type& command) const noexcept;
  bool may_overlap(const record_type& command) const noexcept;
  bool is_import_only(const record_type& command) const noexcept;
  /// Whether an import may create an aggregate under a number of its choice with this command. A key or a placement chooses the shard, and
  /// so the number.
  bool lets_import_choose_number(const record_type& command) const noexcept;
  /// The action that offers this command, if it is not possible in this state; else nullptr.
  const verb_declaration* impossible_action(const record_type& command, const void* present) const;
  /// The shard of a command's receiver. `id` is 0 for a new or keyed aggregate. Returns nullopt if a new aggregate may be in any shard.
  std::optional<shard_id> shard_for(std::uint64_t id, const value& command, shard_id shards) const;
};

/// A command that a policy sends.
struct policy_command {
  value command;
  std::optional<std::uint64_t> to{};  ///< nullopt: to the sender's number, or by the receiver's key
};

/// whenever<Event>().tell<Command>(…), or .tell_each<Command>(…)
struct policy_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  std::uint16_t receiver = 0;  ///< index of the context that handles `command`
  detail::callback<std::vector<policy_command>(const void* event, const event_meta&)> make;
  /// The receiver's number. Empty: the sender's number, or the receiver's key.
  detail::callback<std::uint64_t(const void* event, const void* command)> to;

  /// The commands that the recorded event causes, in order. There may be none.
  std::vector<policy_command> commands_for(const void* recorded, const event_meta& meta) const;
};

/// whenever<Event>().tell_all<Command>(finder, arguments…): a message to every shard. resumes_on() is one, too: its `command` is the
/// event, and it has no finder.
struct sweep_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  detail::callback<value(const void* event, const event_meta&)> make;  ///< an empty value: nothing is sent
  std::string finder;                                                  ///< of the context that handles `command`
  /// One for each parameter of the finder. A time is its milliseconds, a day yyyymmdd, and a literal its name or position.
  std::vector<std::function<setting_value(const void* command)>> arguments;
  std::uint16_t receiver = 0;  ///< index of the context; set by system_builder::build()
};

/// A message to a person. Delivered at least once, with a stable id.
struct notification {
  static constexpr std::string_view type_name = "notification";
  std::string to;  ///< the recipient, as the delivery channel addresses it
  std::string text;
  // Machine-readable details, where known:
  std::string about{};  ///< "order"
  std::int64_t number = 0;
  std::string status{};
  std::string language{};  ///< of the text (BCP 47)
  std::string email{};
  static field_list fields() {
    return {field<&notification::to>("to").is_personal(),
            field<&notification::text>("text").length(0, 4096).is_personal(),
            field<&notification::about>("about").hide(),
            field<&notification::number>("number").hide(),
            field<&notification::status>("status").hide(),
            field<&notification::language>("language").hide(),
            field<&notification::email>("email").is_personal().hide()};
  }
};

struct notification_declaration {
  const record_type* event = nullptr;
  std::uint16_t context = 0;  ///< delivery pauses while this context is stopped
  detail::callback<std::optional<notification>(const void* event, const event_meta&)> make;
};

/// The rows of one view while an event is applied. Row ids are positive.
class row_store {
 public:
  virtual ~row_store() = default;
  virtual value get(std::uint64_t id) = 0;  ///< empty if there is none
  virtual void put(std::uint64_t id, value row) = 0;
  virtual void erase(std::uint64_t id) = 0;
  virtual std::uint64_t next_id() = 0;  ///< 1, 2, 3 …
  /// The row with the highest number that the finder matches; empty if there is none.
  virtual reference_row last(std::string_view finder, const std::vector<scalar>& arguments) = 0;
  /// The row with this key. If there is none: the number 0, and a new row that has the key.
  virtual reference_row with_key(std::string_view key);
  /// `change` gets the row, or an empty value, and returns the new row.
  virtual void upsert(std::uint64_t id, const std::function<value(const value&)>& change) { put(id, change(get(id))); }
};

/// The rows of a view as its projection sees them. The view's placement (view_builder) says which of them an event may use.
template <record Row>
class rows {
 public:
  explicit rows(row_store& store) : store_(&store) {}
  std::optional<Row> get(std::integral auto id) const { return row_in(store_->get(number(id))); }
  void put(std::integral auto id, const Row& row) { store_->put(number(id), value::of(row)); }
  void put(std::integral auto id, Row&& row) { store_->put(number(id), value::of(std::move(row))); }
  /// Allocates a row number that was never used.
  std::int64_t next_id() { return static_cast<std::int64_t>(store_->next_id()); }
  void append(Row row) { put(next_id(), std::move(row)); }
  void erase(std::integral auto id) { store_->erase(number(id)); }
  std::optional<Row> last(std::string_view finder, const std::vector<scalar>& arguments) const {
    return row_in(store_->last(finder, arguments).state);
  }
  /// Changes the row, or a new one with its fields' defaults: for rows to which several contexts contribute, in whatever order.
  /// In a view that adds up, `change` always gets a new row, which is then added to the stored one.
  template <std::invocable<Row&> Change>
  void upsert(std::integral auto id, Change change) {
    store_->upsert(number(id), [&change](const value& found) {
      auto row = row_in(found).value_or(Row{});
      change(row);
      return value::of(std::move(row));
    });
  }
  /// Changes the row if it is there. `change` gets a Row&.
  template <std::invocable<Row&> Change>
  void update(std::integral auto id, Change change) {
    if (auto row = get(id)) {
      change(*row);
      put(id, std::move(*row));
    }
  }

  // The same by key, in a view with keyed_by(). A new row has its key, and gets the next number.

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
  static std::uint64_t number(std::integral auto id) noexcept { return static_cast<std::uint64_t>(id); }
  static std::optional<Row> row_in(const value& found) { return found ? std::optional<Row>(*found.template as<Row>()) : std::nullopt; }

  row_store* store_;
};

struct projection_declaration {
  const record_type* event = nullptr;
  detail::callback<void(row_store&, const void* event, const event_meta&)> apply;
};

/// Named after the methods of view_builder. The values are part of a view's fingerprint.
enum class placement_kind : std::uint8_t { per_aggregate, append_only, lives_with, placed_by, of_one_aggregate, adds_up };

/// How the rows of a view are placed in shards, or merged from them.
struct placement_declaration {
  placement_kind kind = placement_kind::per_aggregate;
  std::vector<std::size_t> fields{};  ///< positions in the row's field list: the key, or the totals
  std::uint64_t aggregate = 0;        ///< for of_one_aggregate
};

struct view_declaration {
  std::string name;           ///< "mypage"; unique in the system
  std::uint16_t index = 0;    ///< position in the system; never stored
  std::uint16_t context = 0;  ///< the context whose projector builds the view
  resource_declaration resource;
  std::vector<projection_declaration> projections;
  std::uint32_t version = 1;              ///< of the projections' logic: see view_builder::version
  std::optional<std::uint16_t> source{};  ///< set: it stores no rows, and reads those of this context (view_builder::selects_from)
  std::optional<placement_declaration> placement{};
  microservice_position microservice{};     ///< that has its rows; set by the deployment
  std::optional<std::size_t> key_finder{};  ///< the position of the finder whose one field is the key (view_builder::keyed_by)

  /// Whether each shard has a part of each row.
  bool adds_up() const noexcept { return placement && placement->kind == placement_kind::adds_up; }
  /// Whether the field at this position is one of its totals.
  bool adds_up(std::size_t position) const noexcept { return adds_up() && std::ranges::count(placement->fields, position) > 0; }
  /// Whether it stores rows and has no placement. Its first shard then projects the events of all shards, and has all of its rows.
  bool is_global() const noexcept { return !placement && !source && !projections.empty(); }
  /// Of its microservice, with `all` shards in the system.
  shard_id first_shard(shard_id all) const noexcept { return microservice.shards(all).first; }
  /// The number of the row that a shard appends after `last`.
  std::uint64_t next_row_number(std::uint64_t last, shard_position in) const noexcept {
    return is_global() ? last + 1 : next_number(last, microservice.within(in));
  }
  /// Whether the projection chooses the rows' numbers, so that a number does not tell the shard.
  bool chooses_numbers() const noexcept {
    return is_global() || adds_up() || (placement && placement->kind == placement_kind::of_one_aggregate);
  }
  const projection_declaration* projection_of(const record_type& event) const noexcept;
};

struct setting_declaration {
  std::string name;  ///< "autoShip" is "breakfast.autoShip" for operators; a name with a dot stays as it is: "alarm.prefix"
  setting_value default_value;
  std::string meaning;
  std::int64_t min = 0, max = 0;       ///< bounds of an integer, lengths of a text
  std::vector<std::string> choices{};  ///< of a text; empty: any
};

enum class book_side : std::uint8_t { left, right };

/// The effect of one event type on one side of a book.
struct book_entry {
  const record_type* event = nullptr;
  book_side side = book_side::left;
  detail::callback<std::int64_t(const void* event)> amount{};   ///< a negative amount is subtracted
  detail::callback<std::uint64_t(const void* event)> number{};  ///< empty: that of the aggregate which recorded the event
};

/// A double-entry consistency check. Events add amounts to, or subtract them from, the left or right side, under an aggregate's number.
/// Once all sagas have ended, both sides are equal for each number.
struct book_declaration {
  std::string name;             ///< "payments"; unique in the system
  std::string invariant_text;   ///< the invariant, in one sentence
  std::string left{}, right{};  ///< the labels of the sides: "orders"
  std::uint16_t context = 0;    ///< records the left side's events; the book uses its aggregate numbers
  std::vector<book_entry> entries{};
  bool spans_microservices = false;  ///< set by the deployment
  std::string compared_by{};         ///< see book_builder::compared_by

  /// Whether an event may count under the number of an aggregate in another shard.
  bool may_cross_shards() const noexcept {
    return spans_microservices || std::ranges::any_of(entries, [](const book_entry& e) { return e.number != nullptr; });
  }
};

class system_declaration {
 public:
  std::string name;
  std::vector<context_declaration> contexts;
  std::vector<policy_declaration> policies;
  std::vector<sweep_declaration> sweeps;
  std::vector<schedule_declaration> schedules;
  std::vector<notification_declaration> notifications;
  std::vector<view_declaration> views;
  std::vector<setting_declaration> settings;
  std::vector<book_declaration> books;
  std::vector<std::string> staff_roles;                        ///< see system_builder::staff_roles
  std::vector<std::string> modules;                            ///< see system_builder::needs_module
  std::vector<std::pair<std::string, bool>> event_attributes;  ///< extra members of every object in the event feed
  bool is_spring_compatible = false;                           ///< see system_builder::spring_compatible
  text_formats formats;                                        ///< set by the command that serves or restores the system
  /// Likewise: the contexts of each microservice, by index. The first one names it. Empty: the system is not split.
  std::vector<std::vector<std::uint16_t>> microservices;

  std::vector<std::shared_ptr<const record_type>> removed_types;  ///< stand-ins without fields, so that the journal can be read
  detail::builder_log log;

  /// Sets the ids of contexts, views and finders from their names. system_builder::build() calls it.
  void identify();

  const context_declaration* find_context(std::string_view context_name) const noexcept;
  /// Throws std::logic_error if there is no such context.
  const context_declaration& context_named(std::string_view context_name) const;
  /// The context that handles the command, or nullptr.
  const context_declaration* receiver_of(const record_type& command) const noexcept;
  /// The context that records the event, or nullptr.
  const context_declaration* recorder_of(const record_type& event) const noexcept;
  /// The external service that a decision calls. Throws std::logic_error where none declares the call, or several do and it names none.
  const context_declaration& service_for(const call_request& request) const;
  /// Whether the context sends calls: it is an external service, or it owns notifications.
  bool sends_calls(const context_declaration& context) const noexcept;
  /// The first sweep that sends this command to this context, or nullptr.
  const sweep_declaration* sweep_of(const context_declaration& receiver, const record_type& command) const noexcept;
  /// Commands, events, states, rows, calls and removed types by their stored names, and the ids of the contexts.
  type_catalog catalog(newer_data newer = newer_data::refuse) const;
  /// Every record type that can reach the disk, each once.
  std::vector<const record_type*> all_types() const;
  /// The formats of all fields, at any depth, each once.
  std::vector<const text_format*> used_formats() const;
  /// Throws std::logic_error with one line for each mistake, such as an unhandled command or a duplicate context name.
  void check() const;
  /// Whether a policy, a schedule or another microservice may send this context a durable message from another shard.
  bool receives_cross_shard(const context_declaration& receiver) const noexcept;
};

}  // namespace crema
