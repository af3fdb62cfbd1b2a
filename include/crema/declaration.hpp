// A system as a declaration: contexts, who tells whom, what must agree, views and notifications. Everything that serves a system (actors,
// HTTP, docs, the console) is made from this and knows no domain word of its own.
//
// Built once at start (system_builder.hpp), checked by `check()`, immutable afterwards: any thread may read it.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/decider.hpp>
#include <crema/external/service_declaration.hpp>
#include <crema/placement.hpp>
#include <crema/record.hpp>
#include <crema/result.hpp>
#include <crema/schedule.hpp>

namespace crema {

/// Texts that people spell in several ways are stored in one, the canonical spelling: "+82 10-1234-5678" is "01012345678". The rules are
/// pure and know neither numbering plans nor time zones, so config/ supplies that knowledge.
struct text_formats {
  std::string country;  ///< of phone numbers without a country code: "KR". Empty: they stay as they are sent
  /// The canonical spelling. The detail of a refusal goes on after "must ". Empty: every text stays as it is.
  std::function<result<std::string>(text_format, std::string_view)> parse;

  /// Nothing: the value is canonical already, or cannot be parsed.
  std::optional<std::string> respelled(const field_spec& f, const scalar& s) const;
  /// Equal, or two spellings of one text.
  bool same(const field_spec& f, const scalar& a, const scalar& b) const;
  /// The command with each text in its canonical spelling. Invalid, with the field, where one cannot be parsed.
  result<value> canonical(value command) const;
};

/// Where an event comes from, for policies and views.
struct event_meta {
  std::uint64_t id = 0;      ///< number of the aggregate that recorded it
  std::uint64_t offset = 0;  ///< its place in the node's event stream
  timestamp at;

  std::int64_t number() const noexcept { return static_cast<std::int64_t>(id); }  ///< the id, as fields have it
};

struct command_handler {
  const record_type* type = nullptr;
  result<outcome> (*decide)(const void* state, const void* command, const given&) = nullptr;
};

struct event_handler {
  const record_type* type = nullptr;
  void (*evolve)(void* state, const void* event) = nullptr;
  /// Of an event that tells a running total: the same event, had it followed this state. A restore that merges two aggregates needs it.
  value (*restated)(const void* state, const void* event) = nullptr;
};

/// A search over one collection: equality on all of `fields`, in order; with `up_to` the last one is an upper bound (inclusive).
struct finder_declaration {
  std::string name;                 ///< "findByPhoneNumber"
  std::vector<std::size_t> fields;  ///< positions in the row's field list
  bool up_to = false;
  bool plain_array = false;  ///< answer a JSON array of rows with an id, oldest first, not HAL
  /// Positions of the literals of the one field that can be looked for; empty: any. Rows with others are not in the index: what is open is
  /// found at the price of what is open, however much has ended.
  std::vector<std::int64_t> among{};
  /// Set: it has no index, and answers sums (stored.hpp) of what the finder at this position finds; without `fields`, of all rows …
  std::optional<std::size_t> sum_of{};
  std::vector<std::size_t> group_by{};  ///< … one for each combination of these fields

  /// Empty, or one for each of `fields`: the way on through records, as positions among their fields. It passes through lists.
  std::vector<std::vector<std::size_t>> inner{};

  stored_id id{};         ///< of its index entries; set by system_declaration::identify()
  bool is_index = false;  ///< declared by index(): it serves filters and sorting, and has no path of its own

  bool finds(const scalar& first) const noexcept;
  /// What argument `i` is compared with; its name is that of the query parameter. Of a list, it is the item.
  const field_spec& parameter(const record_type& row, std::size_t i) const noexcept;
  /// The names on the way to it: "lines.productName".
  std::string path(const record_type& row, std::size_t i) const;
  /// The same with the stored keys of the fields.
  std::string stored_path(const record_type& row, std::size_t i) const;
  /// Whether it looks into a record or a list.
  bool looks_inside(const record_type& row) const noexcept;
  /// The distinct arguments that find the row, sorted: one set for each distinct item of a list. They are views of `row`.
  std::vector<std::vector<scalar>> arguments_of(const value& row) const;
};

enum class verb : std::uint8_t { create, patch, replace, remove, action };

/// Which command a verb stands for. `status` narrows a PATCH to a body with that "status".
struct verb_declaration {
  verb on = verb::create;
  std::string status;
  const record_type* command = nullptr;
  std::string action{};                                  ///< of verb::action: the end of its path, "refund"
  std::function<bool(const void* state)> is_possible{};  ///< of verb::action; empty: always
  std::string member{};                                  ///< of verb::create: it is for bodies that have this member; empty: for all others
};

/// What a role may do to the rows of a collection. What no grant says, only a manager may. docs/access.md.
struct grant_declaration {
  std::string role;                ///< "barista"
  std::optional<std::size_t> own;  ///< position of a field that has to be the person's own; absent: every row
  std::vector<std::string> may;    ///< "read", and as name_of has it
};
/// "create", "replace", "change", "remove"; of a PATCH that brings a status, this status; of an action, its name.
std::string_view name_of(const verb_declaration& v) noexcept;

/// A collection as it is stored.
struct collection_id {
  bool view = false;
  stored_id id{};  ///< of the context or the view
  friend auto operator<=>(const collection_id&, const collection_id&) = default;
};

/// A collection as HTTP shows it: of an aggregate or of a view.
struct resource_declaration {
  std::string collection;  ///< "orders"
  std::string singular;    ///< "order"
  const record_type* row = nullptr;
  std::vector<verb_declaration> verbs{};  ///< empty: read only
  std::vector<finder_declaration> finders{};
  std::vector<grant_declaration> grants{};
  collection_id id{};  ///< set by system_declaration::identify()
};

/// A command that the deciders of a context ask others for.
struct ask_declaration {
  const record_type* command = nullptr;
  bool only_reads = false;  ///< the partner records nothing
};

struct context_declaration {
  std::string name;                              ///< "order"; unique in the system
  std::uint16_t index = 0;                       ///< position in the system; never stored
  std::optional<resource_declaration> resource;  ///< absent for a context that only carries views (customercenter)
  const record_type* state = nullptr;            ///< null likewise
  std::vector<command_handler> commands;
  std::vector<event_handler> events;
  std::function<std::string(const value& command)> key_of;  ///< set: aggregates are found by this text, not by the sender's number
  /// Of a command that makes an aggregate, or finds it by its key, and of its state: where it lives (placement.hpp). Nothing: anywhere.
  std::function<std::optional<std::uint64_t>(const value& command)> home_of;
  std::vector<ask_declaration> asks;
  std::function<bool(const void* state)> archived;  ///< set: such a state is 404 and leaves the collection
  std::string bulkhead;                             ///< the name under which its bulkhead is configured; by default the context's name
  bool is_reference_data = false;
  std::string stored_name;                                ///< the name under which it was first stored
  stored_id id{};                                         ///< of stored_name; set by system_declaration::identify()
  bool is_removed = false;                                ///< it is only known so that the journal can be read
  std::optional<service_declaration> service;             ///< set: it stands for an external service, and has no aggregates
  std::function<bool(const void* state)> is_pending;      ///< set: a client can wait until this is false (Prefer: wait)
  std::function<bool(const system_settings&)> used_when;  ///< empty: always

  /// By `used_when`; of an external service, by its own declaration.
  bool is_used(const system_settings& settings) const;
  const command_handler* handler_of(const record_type& command) const noexcept;
  const event_handler* evolver_of(const record_type& event) const noexcept;
  /// nullptr: its deciders do not say that they ask for this.
  const ask_declaration* ask_of(const record_type& command) const noexcept;
  /// The action that offers this command, if it is not possible in this state; else nullptr.
  const verb_declaration* impossible_action(const record_type& command, const void* present) const;
  /// Where the receiver of a command lives that is sent to this number; 0: to a new one, or to one that the command's key finds. Nothing:
  /// a new one may live anywhere.
  std::optional<shard_id> shard_for(std::uint64_t id, const value& command, shard_id shards) const;
};

/// A command that a policy sends.
struct told_command {
  value command;
  std::optional<std::uint64_t> to{};  ///< nothing: to the sender's number, or by the receiver's key
};

/// whenever<Event>().tell<Command>(…), or .tell_each<Command>(…)
struct policy_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  std::uint16_t receiver = 0;  ///< index of the context that handles `command`
  std::function<std::vector<told_command>(const void* event, const event_meta&)> make;
  /// The receiver's number. Empty: the sender's number, or the receiver's key.
  std::function<std::uint64_t(const void* event, const void* command)> to;

  /// What an event of type `event` causes, in order: none, one or several commands.
  std::vector<told_command> commands_for(const void* recorded, const event_meta& meta) const;
};

/// whenever<Event>().tell_all<Command>(finder, arguments…): a message to every shard. resumes_on() is one, too: its `command` is the
/// event, and it has no finder.
struct sweep_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  std::function<value(const void* event, const event_meta&)> make;  ///< an empty value: nothing is sent
  std::string finder;                                               ///< of the context that handles `command`
  /// One for each parameter of the finder. A time is its milliseconds, a day yyyymmdd, and a literal its name or position.
  std::vector<std::function<setting_value(const void* command)>> arguments;
  std::uint16_t receiver = 0;  ///< index of the context; set by system_builder::build()
};

/// A message to a person. Delivered at least once, with a stable id.
struct notification {
  static constexpr std::string_view type_name = "notification";
  std::string to;  ///< whom: a phone number, "guest 10"
  std::string text;
  // The same for programs, as far as it is known:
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
  std::uint16_t context = 0;  ///< whose stop makes it wait
  std::function<std::optional<notification>(const void* event, const event_meta&)> make;
};

/// The rows of one view while it takes in one event. Row ids are positive.
class row_store {
 public:
  virtual ~row_store() = default;
  virtual value get(std::uint64_t id) = 0;  ///< empty if there is none
  virtual void put(std::uint64_t id, value row) = 0;
  virtual void erase(std::uint64_t id) = 0;
  virtual std::uint64_t next_id() = 0;  ///< 1, 2, 3 …
  /// The row with the highest number that the finder would answer; empty if there is none.
  virtual value last(std::string_view finder, const std::vector<scalar>& arguments) = 0;
};

/// The rows of a view as its projection sees them.
template <record Row>
class rows {
 public:
  explicit rows(row_store& store) : store_(&store) {}
  std::optional<Row> get(std::integral auto id) const { return row_in(store_->get(number(id))); }
  void put(std::integral auto id, Row row) { store_->put(number(id), value::of(std::move(row))); }
  /// A number that no row has had.
  std::int64_t next_id() { return static_cast<std::int64_t>(store_->next_id()); }
  void append(Row row) { put(next_id(), std::move(row)); }
  void erase(std::integral auto id) { store_->erase(number(id)); }
  std::optional<Row> last(std::string_view finder, const std::vector<scalar>& arguments) const {
    return row_in(store_->last(finder, arguments));
  }
  /// Changes the row, or a new one with its fields' defaults: for rows to which several contexts contribute, in whatever order.
  template <std::invocable<Row&> Change>
  void upsert(std::integral auto id, Change change) {
    auto row = get(id).value_or(Row{});
    change(row);
    put(id, std::move(row));
  }
  /// Changes the row if it is there. `change` gets a Row&.
  template <std::invocable<Row&> Change>
  void update(std::integral auto id, Change change) {
    if (auto row = get(id)) {
      change(*row);
      put(id, std::move(*row));
    }
  }

 private:
  static std::uint64_t number(std::integral auto id) noexcept { return static_cast<std::uint64_t>(id); }
  static std::optional<Row> row_in(const value& found) { return found ? std::optional<Row>(*found.template as<Row>()) : std::nullopt; }

  row_store* store_;
};

struct projection_declaration {
  const record_type* event = nullptr;
  std::function<void(row_store&, const void* event, const event_meta&)> apply;
};

struct view_declaration {
  std::string name;           ///< "mypage"; unique in the system
  std::uint16_t index = 0;    ///< position in the system; never stored
  std::uint16_t context = 0;  ///< whose projector builds it
  resource_declaration resource;
  std::vector<projection_declaration> projections;
  std::uint32_t version = 1;              ///< of the projections' logic: see view_builder::version
  std::optional<std::uint16_t> source{};  ///< set: it stores no rows, and reads those of this context (view_builder::selects_from)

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

/// What one type of event does to one side.
struct book_entry {
  const record_type* event = nullptr;
  book_side side = book_side::left;
  std::function<std::int64_t(const void* event)> amount{};   ///< below zero: taken away
  std::function<std::uint64_t(const void* event)> number{};  ///< empty: that of the aggregate which recorded the event
};

/// What must agree in a system, in double entry. Events add amounts to its left and to its right side, or take them away, under the number
/// of an aggregate. Where every saga has ended, both sides are equal for each number. Every event counts as it is recorded, also that of a
/// step which is undone later: what undoes it takes the amount away again.
struct book_declaration {
  std::string name;             ///< "payments"; unique in the system
  std::string says;             ///< what must hold, in one sentence
  std::string left{}, right{};  ///< what is on each side: "orders"
  std::uint16_t context = 0;    ///< whose numbers it goes by: that which records the events of the left side
  std::vector<book_entry> entries{};
};

/// The reference aggregate that names the shop's currency and time zone. What it leaves out is as the settings say.
struct locale_declaration {
  std::uint16_t context = 0;
  std::size_t currency = 0, time_zone = 0;  ///< positions in the state's field list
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
  std::optional<locale_declaration> locale;
  std::vector<std::pair<std::string, bool>> event_marks;  ///< members that every object of the event feed carries besides
  text_formats formats;                                   ///< set by the command that serves or restores the system

  std::vector<std::shared_ptr<const record_type>> removed_types;  ///< stand-ins without fields, so that the journal can be read

  /// Sets the ids of contexts, views and finders from their names. system_builder::build() calls it.
  void identify();

  const context_declaration* find_context(std::string_view context_name) const noexcept;
  /// Throws std::logic_error where there is none: a mistake in the declaration.
  const context_declaration& context_named(std::string_view context_name) const;
  /// The context that handles the command, or nullptr.
  const context_declaration* receiver_of(const record_type& command) const noexcept;
  /// The context that records the event, or nullptr.
  const context_declaration* recorder_of(const record_type& event) const noexcept;
  /// The external service that a decision calls. Throws std::logic_error where none declares the call, or several do and it names none.
  const context_declaration& service_for(const call_request& request) const;
  /// The first sweep that brings this to that context, or nullptr.
  const sweep_declaration* sweep_of(const context_declaration& receiver, const record_type& command) const noexcept;
  /// Commands, events, states, rows, calls and removed types by their stored names, and the ids of the contexts.
  type_catalog catalog() const;
  /// Every record type that can reach the disk, each once.
  std::vector<const record_type*> all_types() const;
  /// Throws std::logic_error naming the mistake: a command nobody handles, an event nobody can fold, two contexts of one name …
  void check() const;
  /// A policy or a schedule may lead from one shard to an aggregate of this context in another.
  bool may_be_told_from_afar(const context_declaration& receiver) const noexcept;
  /// Why the system cannot live in several shards, with the line that would mend it. Empty: it can.
  std::string why_not_in_shards() const;
};

}  // namespace crema
