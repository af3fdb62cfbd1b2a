// A system as a declaration: contexts, who tells whom, what must agree, views and notifications. Everything that serves a system (actors,
// HTTP, docs, the console) is made from this and knows no domain word of its own.
//
// Start here: behaviors/cafeteria/cafeteria.cpp, which reads like the sticky notes of an event storming.
//
// Built once at start, checked by `check()`, immutable afterwards: any thread may read it.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "behaviors/core/book_declaration.hpp"
#include "behaviors/core/codec.hpp"
#include "behaviors/core/decider.hpp"
#include "behaviors/core/placement.hpp"
#include "behaviors/core/text_formats.hpp"
#include "behaviors/core/value.hpp"

namespace crema {

/// Where an event comes from, for policies and views.
struct event_meta {
  std::uint64_t id = 0;      ///< number of the aggregate that recorded it
  std::uint64_t offset = 0;  ///< its place in the node's event stream
  timestamp at;

  std::int64_t number() const noexcept { return static_cast<std::int64_t>(id); }  ///< the id, as fields have it
};

// ---- type-erased parts, as the runtime uses them ---------------------------------------------------------------------------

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
  std::vector<std::size_t> fields;  ///< positions in the row's field list; the query parameter is the field's name
  bool up_to = false;
  bool plain_array = false;  ///< answer a JSON array of rows with an id, oldest first, not HAL
  /// Positions of the literals of the one field that can be looked for; empty: any. Rows with others are not in the index: what is open is
  /// found at the price of what is open, however much has ended.
  std::vector<std::int64_t> among{};
  /// Set: it has no index, and answers sums of what the finder at this position finds (sums.hpp) …
  std::optional<std::size_t> sum_of{};
  std::vector<std::size_t> group_by{};  ///< … one for each combination of these fields

  bool finds(const scalar& first) const noexcept;
};

enum class verb : std::uint8_t { create, patch, replace, remove };

/// Which command a verb stands for. `status` narrows a PATCH to a body with that "status".
struct verb_declaration {
  verb on = verb::create;
  std::string status;
  const record_type* command = nullptr;
};

/// What a role may do to the rows of a collection. What no grant says, only a manager may. docs/access.md.
struct grant_declaration {
  std::string role;                ///< "barista"
  std::optional<std::size_t> own;  ///< position of a field that has to be the person's own; absent: every row
  std::vector<std::string> may;    ///< "read", and as name_of has it
};
/// "create", "replace", "change", "remove"; of a PATCH that brings a status, this status.
std::string_view name_of(const verb_declaration& v) noexcept;

/// A collection as HTTP shows it: of an aggregate or of a view.
struct resource_declaration {
  std::string collection;  ///< "orders"
  std::string singular;    ///< "order"
  const record_type* row = nullptr;
  std::vector<verb_declaration> verbs;  ///< empty: read only
  std::vector<finder_declaration> finders;
  std::vector<grant_declaration> grants;
};

/// Empty: each grant is of something that can be done there.
std::string mistake_in_grants(const resource_declaration& r);

/// A command that the deciders of a context ask others for.
struct ask_declaration {
  const record_type* command = nullptr;
  bool only_reads = false;  ///< whom it asks records nothing
};

struct context_declaration {
  std::string name;                              ///< "order"; unique in the system
  std::uint16_t index = 0;                       ///< position in the system: part of keys on disk, FROZEN, append only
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

  const command_handler* handler_of(const record_type& command) const noexcept;
  const event_handler* evolver_of(const record_type& event) const noexcept;
  /// nullptr: its deciders do not say that they ask for this.
  const ask_declaration* ask_of(const record_type& command) const noexcept;
  /// Where the receiver of a command lives that is sent to this number; 0: to a new one, or to one that the command's key finds. Nothing:
  /// a new one may live anywhere.
  std::optional<shard_id> shard_for(std::uint64_t id, const value& command, shard_id shards) const;
};

/// whenever<Event>().tell<Command>(…)
struct policy_declaration {
  const record_type* event = nullptr;
  const record_type* command = nullptr;
  std::uint16_t receiver = 0;                                       ///< index of the context that handles `command`
  std::function<value(const void* event, const event_meta&)> make;  ///< an empty value: nothing to tell
  std::function<std::optional<std::uint64_t>(const void* event, const event_meta&)>
      to;  ///< by default the sender's number, or the receiver's key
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
  static std::vector<field_spec> fields() {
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
  std::uint16_t index = 0;    ///< position in the system: part of keys on disk, FROZEN, append only
  std::uint16_t context = 0;  ///< whose projector builds it
  resource_declaration resource;
  std::vector<projection_declaration> projections;

  const projection_declaration* projection_of(const record_type& event) const noexcept;
};

struct setting_declaration {
  std::string name;  ///< "autoShip", for operators "breakfast.autoShip"; or of a context: "alarm.prefix"
  setting_value default_value;
  std::string meaning;
  std::int64_t min = 0, max = 0;  ///< bounds of an integer, lengths of a text
};

class system_declaration {
 public:
  std::string name;
  std::vector<context_declaration> contexts;
  std::vector<policy_declaration> policies;
  std::vector<notification_declaration> notifications;
  std::vector<view_declaration> views;
  std::vector<setting_declaration> settings;
  std::vector<book_declaration> books;
  std::vector<std::pair<std::string, bool>> event_marks;  ///< members that every object of the event feed carries besides
  text_formats formats;                                   ///< set by who serves or restores the system

  const context_declaration* find_context(std::string_view context_name) const noexcept;
  /// Throws std::logic_error where there is none: a mistake in the declaration.
  const context_declaration& context_named(std::string_view context_name) const;
  /// The context that handles the command, or nullptr.
  const context_declaration* receiver_of(const record_type& command) const noexcept;
  /// The context that records the event, or nullptr.
  const context_declaration* recorder_of(const record_type& event) const noexcept;
  /// Commands, events, states and rows by their persisted names.
  type_catalog catalog() const;
  /// Every record type that can reach the disk, each once.
  std::vector<const record_type*> all_types() const;
  /// Throws std::logic_error naming the mistake: a command nobody handles, an event nobody can fold, two contexts of one name …
  void check() const;
  /// A policy may lead from one shard to an aggregate of this context in another.
  bool may_be_told_from_afar(const context_declaration& receiver) const noexcept;
  /// Why the system cannot live in several shards, with the line that would mend it. Empty: it can.
  std::string why_not_in_shards() const;

 private:
  void check_books() const;
};

// ---- the vocabulary in which a system is written ---------------------------------------------------------------------------

class system_builder;

namespace detail {
std::size_t position_at(const record_type& row, std::size_t offset);  // check() reports one that is not there
template <record Row, class T, class Facts>
requires std::derived_from<Row, Facts> std::size_t position_of(T Facts::*member) {
  const Row probe{};
  return position_at(type_of<Row>(), offset_in(&probe, &(probe.*member)));
}
inline std::int64_t position_of_literal(const field_spec& f, std::string_view literal) {
  return std::find(f.literals.begin(), f.literals.end(), literal) - f.literals.begin();  // likewise
}
finder_declaration sum_of(const resource_declaration& r, std::string name, std::string_view finder, std::vector<std::size_t> group_by);
}  // namespace detail

/// Adds finders and grants to a collection.
template <record Row, class Self>
class resource_builder {
 public:
  /// Equality on the given members; the query parameters carry the fields' names.
  template <class... Member>
  Self& finder(std::string finder_name, Member... members) {
    return add({std::move(finder_name), {detail::position_of<Row>(members)...}, false, false});
  }
  /// As `finder`, answered as a plain JSON array of rows with their ids.
  template <class... Member>
  Self& plain_finder(std::string finder_name, Member... members) {
    return add({std::move(finder_name), {detail::position_of<Row>(members)...}, false, true});
  }
  /// Rows whose member is at most the parameter.
  template <class Member>
  Self& finder_up_to(std::string finder_name, Member member) {
    return add({std::move(finder_name), {detail::position_of<Row>(member)}, true, false});
  }
  /// Equality on a status that is one of these: "the open ones".
  template <class Member>
  Self& finder_among(std::string finder_name, Member member, std::initializer_list<std::string_view> literals) {
    finder_declaration f{std::move(finder_name), {detail::position_of<Row>(member)}, false, false};
    for (const auto literal : literals) f.among.push_back(detail::position_of_literal(type_of<Row>().fields.at(f.fields.front()), literal));
    return add(std::move(f));
  }
  /// Adds up the integers of the rows that another finder finds: one sum for each combination of the members, as SQL's GROUP BY.
  template <class... Member>
  Self& sum(std::string sum_name, std::string_view of_finder, Member... group_by) {
    return add(
        detail::sum_of(static_cast<Self&>(*this).resource(), std::move(sum_name), of_finder, {detail::position_of<Row>(group_by)...}));
  }
  /// Whoever has the role may do this to every row.
  Self& lets(std::string role, std::vector<std::string> may) { return grant({std::move(role), std::nullopt, std::move(may)}); }
  /// … to rows whose member is the person's own.
  template <class Member>
  Self& lets_own(std::string role, Member own, std::vector<std::string> may) {
    return grant({std::move(role), detail::position_of<Row>(own), std::move(may)});
  }

 private:
  Self& add(finder_declaration f) {
    auto& self = static_cast<Self&>(*this);
    self.resource().finders.push_back(std::move(f));
    return self;
  }
  Self& grant(grant_declaration g) {
    auto& self = static_cast<Self&>(*this);
    self.resource().grants.push_back(std::move(g));
    return self;
  }
};

template <record State>
class context_builder : public resource_builder<State, context_builder<State>> {
 public:
  context_builder(system_declaration& system, std::size_t at) : system_(&system), at_(at) {}

  /// Commands that decide(const State&, const Command&, const given&) takes.
  template <record... Command>
  context_builder& handles() {
    (self().commands.push_back({&type_of<Command>(),
                                [](const void* s, const void* c, const given& g) -> result<outcome> {
                                  return decide(*static_cast<const State*>(s), *static_cast<const Command*>(c), g);
                                }}),
     ...);
    return *this;
  }
  /// Events that evolve(State&, const Event&) folds.
  template <record... Event>
  context_builder& records() {
    static_assert(!(evolves_by_a_part<State, Event> || ...), "an evolve takes what several events share: write it for each event itself");
    (self().events.push_back(handler_of<Event>()), ...);
    return *this;
  }
  template <record Command>
  context_builder& on_create() {
    return on(verb::create, {}, type_of<Command>());
  }
  template <record Command>
  context_builder& on_status(std::string status) {
    return on(verb::patch, std::move(status), type_of<Command>());
  }
  template <record Command>
  context_builder& on_patch() {
    return on(verb::patch, {}, type_of<Command>());
  }
  template <record Command>
  context_builder& on_replace() {
    return on(verb::replace, {}, type_of<Command>());
  }
  template <record Command>
  context_builder& on_remove() {
    return on(verb::remove, {}, type_of<Command>());
  }

  /// Aggregates are found by a text made of the command (a sale: phone and month), not by the sender's number.
  template <record... Command, class Key>
  context_builder& keyed_by(Key key) {
    self().key_of = [key](const value& c) {
      std::string text;
      (void)((c.as<Command>() != nullptr ? (text = key(*c.as<Command>()), true) : false) || ...);
      return text;
    };
    return *this;
  }
  /// Where a new aggregate lives, or one that is found by a key: those with an equal member live together. `Command`: what makes or finds
  /// it.
  template <record... Command, class Member>
  context_builder& placed_by(Member member) {
    return at_home<Member, Command...>([member](const auto& c) { return home_of(std::invoke(member, c)); });
  }
  /// … with the aggregate that has this number.
  template <record... Command, class Member>
  context_builder& lives_with(Member number) {
    return at_home<Member, Command...>([number](const auto& c) { return static_cast<std::uint64_t>(std::invoke(number, c)); });
  }
  /// What the deciders of this context ask others for. They live in one shard, so that their steps stand or fall together.
  template <record... Command>
  context_builder& asks() {
    (self().asks.push_back({&type_of<Command>(), false}), ...);
    return *this;
  }
  /// … where nothing is recorded for it: these may live anywhere.
  template <record... Command>
  context_builder& only_reads() {
    (self().asks.push_back({&type_of<Command>(), true}), ...);
    return *this;
  }
  /// Its aggregates are few, and seldom change: every decider may read them all (given::all), without a message, in any shard.
  context_builder& is_reference_data() {
    self().is_reference_data = true;
    return *this;
  }
  context_builder& guarded_by(std::string bulkhead) {
    self().bulkhead = std::move(bulkhead);
    return *this;
  }

  resource_declaration& resource() { return *self().resource; }

 private:
  context_declaration& self() { return system_->contexts[at_]; }
  template <record Event>
  static event_handler handler_of() {
    event_handler h{&type_of<Event>(), [](void* s, const void* e) { evolve(*static_cast<State*>(s), *static_cast<const Event*>(e)); }};
    if constexpr (requires(const State& s, const Event& e) { restated(s, e); })
      h.restated = [](const void* s, const void* e) {
        return value::of(restated(*static_cast<const State*>(s), *static_cast<const Event*>(e)));
      };
    return h;
  }
  // The state has the member, too: so it is known where an aggregate belongs that is there already.
  template <class Member, record... Command, class Home>
  context_builder& at_home(Home home) {
    self().home_of = [home](const value& c) {
      std::optional<std::uint64_t> found;
      (void)((c.as<Command>() != nullptr ? (found = home(*c.as<Command>()), true) : false) || ...);
      if constexpr (std::invocable<const Member&, const State&>)
        if (const auto* s = c.as<State>()) found = home(*s);
      return found;
    };
    return *this;
  }
  context_builder& on(verb v, std::string status, const record_type& command) {
    resource().verbs.push_back({v, std::move(status), &command});
    return *this;
  }
  system_declaration* system_;
  std::size_t at_;
};

template <record Row>
class view_builder : public resource_builder<Row, view_builder<Row>> {
 public:
  view_builder(system_declaration& system, std::size_t at) : system_(&system), at_(at) {}

  /// Events that apply(rows<Row>&, const Event&, const event_meta&) takes in.
  template <record... Event>
  view_builder& takes() {
    (on<Event>([](rows<Row>& all, const Event& e, const event_meta& m) { apply(all, e, m); }), ...);
    return *this;
  }
  /// As above, by any function.
  template <record Event, class Apply>
  view_builder& on(Apply apply) {
    self().projections.push_back({&type_of<Event>(), [apply](row_store& store, const void* e, const event_meta& m) {
                                    rows<Row> all(store);
                                    apply(all, *static_cast<const Event*>(e), m);
                                  }});
    return *this;
  }
  resource_declaration& resource() { return self().resource; }

 private:
  view_declaration& self() { return system_->views[at_]; }
  system_declaration* system_;
  std::size_t at_;
};

/// In a policy: the number of the aggregate that recorded the event is this field of the command.
template <class Field>
struct number_as_field {};
template <class Field>
inline constexpr number_as_field<Field> number_as{};

/// What comes of an event elsewhere. Tests and receivers are members of the event, or functions of it.
template <record Event>
class policy_builder {
 public:
  explicit policy_builder(system_declaration& system) : system_(&system) {}

  /// What follows in this line is for such events only.
  template <class Test>
  policy_builder& when(Test test) {
    applies_ = [test](const Event& e) -> bool { return std::invoke(test, e); };
    return *this;
  }
  template <class Test>
  policy_builder& unless(Test test) {
    return when(std::not_fn(test));
  }

  /// Tells the command that is composed of the event.
  template <record Command>
  policy_builder& tell() {
    return tell<Command>([](const Event& e) { return compose<Command>(e); });
  }
  template <record Command, class Field>
  policy_builder& tell(number_as_field<Field>) {
    return tell<Command>([](const Event& e, const event_meta& m) { return compose<Command>(e, Field{m.number()}); });
  }
  /// make(const Event&) or make(const Event&, const event_meta&) → Command or std::optional<Command>
  template <record Command, class Make>
  policy_builder& tell(Make make) {
    policy_declaration p;
    p.event = &type_of<Event>();
    p.command = &type_of<Command>();
    p.make = [make = only_where_it_applies<Command>(std::move(make))](const void* e, const event_meta& m) {
      auto c = make(e, m);
      return c ? value::of(std::move(*c)) : value{};
    };
    system_->policies.push_back(std::move(p));  // the receiver is resolved by system_builder::build
    return *this;
  }
  /// The command just told goes to the aggregate of this number; by default to the sender's own, or the one that its key finds.
  template <class To>
  policy_builder& at(To to) {
    system_->policies.back().to = [to](const void* e, const event_meta&) {
      return std::optional(static_cast<std::uint64_t>(std::invoke(to, *static_cast<const Event*>(e))));
    };
    return *this;
  }
  /// make(const Event&[, const event_meta&]) → notification or std::optional<notification>; it waits while `context` is stopped.
  template <class Make>
  policy_builder& notify(std::string_view context, Make make) {
    notification_declaration n;
    n.event = &type_of<Event>();
    n.context = system_->context_named(context).index;
    n.make = only_where_it_applies<notification>(std::move(make));
    system_->notifications.push_back(std::move(n));
    return *this;
  }

 private:
  template <class Made, class Make>
  auto only_where_it_applies(Make make) const {
    return [make = std::move(make), applies = applies_](const void* event, const event_meta& m) -> std::optional<Made> {
      const auto& e = *static_cast<const Event*>(event);
      if (applies && !applies(e)) return std::nullopt;
      if constexpr (std::invocable<const Make&, const Event&, const event_meta&>)
        return make(e, m);
      else
        return make(e);
    };
  }

  system_declaration* system_;
  std::function<bool(const Event&)> applies_;  ///< empty: always
};

/// Collects a system. Contexts and views are numbered in the order of their declaration, which is FROZEN: append only.
class system_builder {
 public:
  explicit system_builder(std::string name) { system_.name = std::move(name); }

  template <record State>
  context_builder<State> context(std::string name, std::string singular, std::string collection) {
    auto& c = add_context(std::move(name));
    c.state = &type_of<State>();
    if constexpr (requires(const State& s) { archived(s); })
      c.archived = [](const void* s) { return archived(*static_cast<const State*>(s)); };
    c.resource = resource_declaration{std::move(collection), std::move(singular), c.state, {}, {}, {}};
    return {system_, system_.contexts.size() - 1};
  }
  /// A context that owns views and notifications only.
  void context(std::string name) { add_context(std::move(name)); }

  template <record Row>
  view_builder<Row> view(std::string_view context, std::string singular, std::string collection) {
    view_declaration v;
    v.name = singular;
    v.index = static_cast<std::uint16_t>(system_.views.size());
    v.context = system_.context_named(context).index;
    v.resource = resource_declaration{std::move(collection), std::move(singular), &type_of<Row>(), {}, {}, {}};
    system_.views.push_back(std::move(v));
    return {system_, system_.views.size() - 1};
  }
  template <record Event>
  policy_builder<Event> whenever() {
    return policy_builder<Event>(system_);
  }

  /// What must agree (book_declaration.hpp). `says` is for people: one sentence, true whenever nothing is under way.
  book_builder<detail::each_is_one> book(std::string name, std::string says) {
    book_declaration b;
    b.name = std::move(name);
    b.says = std::move(says);
    system_.books.push_back(std::move(b));
    return {system_.books, system_.books.size() - 1, {}};
  }

  void setting(setting_declaration s) { system_.settings.push_back(std::move(s)); }
  /// Every object of the event feed carries this member, for readers that look for it.
  void every_event_says(std::string member, bool is) { system_.event_marks.emplace_back(std::move(member), is); }

  /// Resolves receivers and checks the whole. Throws std::logic_error naming the mistake.
  system_declaration build() &&;

 private:
  context_declaration& add_context(std::string name);
  system_declaration system_;
};

}  // namespace crema
