// The builder API for declaring a system. It type-erases the rules and produces a system_declaration.
//
// Start with the example in behaviors/cafeteria/cafeteria.cpp. No call overwrites another: a repeated or misplaced call adds up, does not
// compile, or is refused by build() (docs/library.md).
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <crema/builder_base.hpp>
#include <crema/declaration.hpp>
#include <crema/external/service_builder.hpp>
#include <crema/schedule_builder.hpp>

namespace crema {

namespace detail {
std::size_t position_at(const record_type& row, std::size_t offset);  // check() reports a missing field
template <record Row, class T, class Facts>
requires std::derived_from<Row, Facts> std::size_t position_of(T Facts::*member) {
  const auto& type = type_of<Row>();
  const auto& probe = *static_cast<const Row*>(type.defaults.get());
  return position_at(type, offset_in(&probe, &(probe.*member)));
}
/// Reports an unknown name, and then returns nullopt.
std::optional<std::uint16_t> context_index(system_declaration& system, std::string_view name);

// What needs no template is in the library, where it is compiled once.
using positions = std::initializer_list<std::size_t>;
/// `offsets`: for each field of the finder, the members of inside(…).
void add_finder(resource_declaration& r, std::string_view name, bool plain_array, positions fields,
                std::initializer_list<std::span<const std::size_t>> offsets);
void add_finder_up_to(resource_declaration& r, std::string_view name, std::size_t field);
/// `up_to`: the position of a second field, which has an upper bound.
void add_finder_among(resource_declaration& r, std::string_view name, std::size_t field, std::initializer_list<std::string_view> literals,
                      std::optional<std::size_t> up_to, builder_log& log);
void add_index(resource_declaration& r, positions fields);
void add_sum(resource_declaration& r, std::string_view name, std::string_view finder, positions group_by, builder_log& log);
void add_grant(resource_declaration& r, std::string_view role, std::optional<std::size_t> own, std::vector<std::string>&& operations);
void add_verb(resource_declaration& r, verb on, std::string_view status_or_action, const record_type& command);
void add_handlers(context_declaration& c, std::initializer_list<command_handler> commands, std::initializer_list<event_handler> events);
void add_types(std::vector<const record_type*>& list, std::initializer_list<const record_type*> types);
void add_entry(book_declaration& b, const record_type& event, book_side side, decltype(book_entry::amount)&& amount,
               decltype(book_entry::number)&& number);
void add_projection(view_declaration& v, const record_type& event, decltype(projection_declaration::apply)&& apply);

/// The record type of a member, or of its items.
template <class T>
struct record_in : std::type_identity<T> {};
template <class T>
struct record_in<std::optional<T>> : record_in<T> {};
template <class T>
struct record_in<std::vector<T>> : record_in<T> {};

template <class Object>
void add_offsets(std::vector<std::size_t>&) {}
template <class Object, class T, class Facts, class... More>
void add_offsets(std::vector<std::size_t>& offsets, T Facts::*member, More... more) {
  static_assert(std::derived_from<Object, Facts>, "each member of inside(…) belongs to the record of the member before it");
  const Object probe{};
  offsets.push_back(offset_in(&probe, &(probe.*member)));
  add_offsets<typename record_in<T>::type>(offsets, more...);
}

template <class Member>
struct member_path {
  Member outermost;
  std::vector<std::size_t> offsets;
};
template <record Row, class Member>
std::size_t position_of(const member_path<Member>& path) {
  return position_of<Row>(path.outermost);
}
template <class Member>
std::span<const std::size_t> offsets_inside(const Member&) {
  return {};
}
template <class Member>
std::span<const std::size_t> offsets_inside(const member_path<Member>& path) {
  return path.offsets;
}

template <class T>
setting_value finder_argument(const T& given) {
  if constexpr (std::same_as<T, bool>)
    return given;
  else if constexpr (std::same_as<T, timestamp>)
    return given.ms;
  else if constexpr (std::same_as<T, calendar_date>)
    return std::int64_t{given.yyyymmdd};
  else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>)
    return static_cast<std::int64_t>(given);
  else
    return std::string(given);
}
template <record Command, class Argument>
std::function<setting_value(const void*)> erased_argument(Argument argument) {
  if constexpr (std::invocable<const Argument&, const Command&>)
    return [argument](const void* c) { return finder_argument(std::invoke(argument, *static_cast<const Command*>(c))); };
  else
    return [constant = finder_argument(argument)](const void*) { return constant; };
}
}  // namespace detail

/// For a finder: a field of a nested record, or of each record in a list. `inside(&order::lines, &line::product_name)`.
template <class T, class Facts, class... Member>
detail::member_path<T Facts::*> inside(T Facts::*outermost, Member... members) {
  detail::member_path<T Facts::*> path{outermost, {}};
  detail::add_offsets<typename detail::record_in<T>::type>(path.offsets, members...);
  return path;
}

/// Adds finders and grants to a collection.
template <record Row, class Self>
class resource_builder : protected detail::builder_base {
 public:
  /// Equality on the given members; the query parameters carry the fields' names. A member may be `inside(…)`.
  /// One of them may be in a list: a row is then found, once, if any item is equal.
  template <class... Member>
  Self& finder(std::string_view finder_name, Member... members) {
    detail::add_finder(builder().resource(), finder_name, false, {detail::position_of<Row>(members)...},
                       {detail::offsets_inside(members)...});
    return builder();
  }
  /// As `finder`, answered as a plain JSON array of rows with their ids.
  template <class... Member>
  Self& plain_finder(std::string_view finder_name, Member... members) {
    detail::add_finder(builder().resource(), finder_name, true, {detail::position_of<Row>(members)...},
                       {detail::offsets_inside(members)...});
    return builder();
  }
  /// Rows whose member is at most the parameter.
  template <class Member>
  Self& finder_up_to(std::string_view finder_name, Member member) {
    detail::add_finder_up_to(builder().resource(), finder_name, detail::position_of<Row>(member));
    return builder();
  }
  /// The same among the rows that have this status. Other rows are not indexed.
  template <class Member, class Status>
  Self& finder_up_to(std::string_view finder_name, Member member, Status status_member, std::string_view literal) {
    detail::add_finder_among(builder().resource(), finder_name, detail::position_of<Row>(status_member), {literal},
                             detail::position_of<Row>(member), system_->log);
    return builder();
  }
  /// Equality on a status, restricted to these values, such as the open ones.
  template <class Member>
  Self& finder_among(std::string_view finder_name, Member member, std::initializer_list<std::string_view> literals) {
    detail::add_finder_among(builder().resource(), finder_name, detail::position_of<Row>(member), literals, std::nullopt, system_->log);
    return builder();
  }
  /// Declares an index. With equality filters on the leading members, lists of any length can be sorted and range-filtered by the last.
  template <class... Member>
  requires(sizeof...(Member) > 0) Self& index(Member... members) {
    detail::add_index(builder().resource(), {detail::position_of<Row>(members)...});
    return builder();
  }
  /// Adds up the integers of the rows that another finder finds: one sum for each combination of the members, as SQL's GROUP BY.
  /// Money is added up too, with one sum for each currency. Any other field has no sum, and nor has an optional one: over HTTP it is
  /// null, and in a C++ row it keeps its initial value.
  template <class... Member>
  Self& sum(std::string_view sum_name, std::string_view of_finder, Member... group_by) {
    detail::add_sum(builder().resource(), sum_name, of_finder, {detail::position_of<Row>(group_by)...}, system_->log);
    return builder();
  }
  /// As `sum`, of all rows that the request's filters select.
  template <class... Member>
  Self& sum_all(std::string_view sum_name, Member... group_by) {
    return sum(sum_name, {}, group_by...);
  }
  /// Grants the role these operations on every row.
  Self& permits(std::string_view role, std::vector<std::string> allowed_operations) {
    detail::add_grant(builder().resource(), role, std::nullopt, std::move(allowed_operations));
    return builder();
  }
  /// Grants the role these operations on rows whose member `own` matches the principal, both before and after a command.
  template <class Member>
  Self& permits_own(std::string_view role, Member own, std::vector<std::string> allowed_operations) {
    detail::add_grant(builder().resource(), role, detail::position_of<Row>(own), std::move(allowed_operations));
    return builder();
  }

 protected:
  resource_builder(system_declaration& system, std::size_t at, std::string_view kind, std::string_view name)
      : builder_base(system, at, kind, name) {}

 private:
  Self& builder() { return static_cast<Self&>(*this); }
};

template <record State>
class context_builder : public resource_builder<State, context_builder<State>> {
 public:
  context_builder(system_declaration& system, std::size_t at)
      : resource_builder<State, context_builder>(system, at, "context", system.contexts.at(at).name) {}

  /// Commands that decide(const State&, const Command&, const given&) takes.
  template <record... Command>
  context_builder& handles() {
    detail::add_handlers(self(), {{&type_of<Command>(), &decide_erased<Command>}...}, {});
    return *this;
  }
  /// Events that evolve(State&, const Event&) folds.
  template <record... Event>
  context_builder& records() {
    static_assert(!(evolves_by_a_part<State, Event> || ...), "an evolve takes what several events share: write it for each event itself");
    detail::add_handlers(self(), {}, {handler_of<Event>()...});
    return *this;
  }
  /// If the rule of its receiver rejects a Command that one of these aggregates has told, that aggregate gets an Answer, and there is no
  /// dead letter. make(const Command&, const rejection&) → Answer. The receiver records no event.
  template <record Command, record Answer, class Make>
  context_builder& on_rejected(Make make) {
    self().rejections.push_back({&type_of<Command>(), &type_of<Answer>(), [make](const void* c, const rejection& why) {
                                   return value::of_result<Answer>([&] { return make(*static_cast<const Command*>(c), why); });
                                 }});
    return *this;
  }
  /// An erasure cancels the named timers of a person's aggregates. Exempt those that end a process, such as the expiry of a payment.
  context_builder& keeps_timers_after_erasure() {
    self().keeps_timers_after_erasure = true;
    return *this;
  }
  /// Raise it (from 1) when `evolve` or `archived` changes its logic: the states are then folded again from their events, while the node
  /// serves (docs/schema-evolution.md).
  context_builder& version(std::uint32_t logic_version) {
    this->once("version");
    if (logic_version == 0) this->report("has version 0; versions begin at 1");
    self().version = logic_version;
    return *this;
  }
  template <record Command>
  context_builder& on_create() {
    return on(verb::create, {}, type_of<Command>());
  }
  template <record Command>
  context_builder& on_status(std::string_view status) {
    if (status.empty()) this->report("has on_status without a status; name one, or use on_patch");
    return on(verb::patch, status, type_of<Command>());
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

  /// `POST /orders/7/refund`. The body has the command's fields, and may be empty; the answer is the resource. Each resource has a link of
  /// this name, and grants use the name, too.
  template <record Command>
  context_builder& on_action(std::string_view name) {
    return on(verb::action, name, type_of<Command>());
  }
  /// Declares an action that is available only while is_possible(const State&). Otherwise the link is omitted, and the request is rejected
  /// with the reason from decide(), or else with 409. Policies, asks and timers may send the command in any state.
  template <record Command, std::predicate<const State&> Test>
  context_builder& on_action(std::string_view name, Test is_possible) {
    on_action<Command>(name);
    resource().verbs.back().is_possible = [is_possible](const void* s) -> bool {
      return std::invoke(is_possible, *static_cast<const State*>(s));
    };
    return *this;
  }

  /// Addresses aggregates by a key computed from the command (for a sale: customer and month), instead of the sender's number. List
  /// every command that on_create(), a policy, an ask, a schedule or a webhook sends. Calls add up. A command with an empty key is
  /// rejected. An aggregate then also has the URL /COLLECTION/key/KEY.
  template <record... Command, class Key>
  requires(sizeof...(Command) > 0) context_builder& keyed_by(Key key) {
    detail::add_types(self().keyed_commands, {&type_of<Command>()...});
    self().key_of = [key, earlier = std::move(self().key_of)](const value& c) {
      std::string text;
      const bool is_listed = ((c.as<Command>() != nullptr ? (text = std::invoke(key, *c.as<Command>()), true) : false) || ...);
      if (!is_listed && earlier) text = earlier(c);
      return text;
    };
    return *this;
  }
  /// Places new or keyed aggregates with equal values of this member in the same shard. List the command of on_create(), or all
  /// commands of keyed_by(); the member must then be part of the key. A context has one placed_by() or lives_with().
  template <record... Command, class Member>
  context_builder& placed_by(Member member) {
    return with_placement<Member, Command...>([member](const auto& c) { return placement_hash(std::invoke(member, c)); });
  }
  /// Places an aggregate in the shard of the aggregate with this number.
  template <record... Command, class Member>
  context_builder& lives_with(Member number) {
    return with_placement<Member, Command...>([number](const auto& c) { return static_cast<std::uint64_t>(std::invoke(number, c)); });
  }
  /// Each of these commands creates an aggregate with a new number, in the shard of its parent. Only policies on the events of the context
  /// `parent` send them. `parent_number` is a member of the commands and of the state; the resource has a link to that parent.
  template <record... Command, class Member>
  context_builder& child_of(std::string_view parent, Member parent_number) {
    if (self().placement_hash) this->report("has child_of and another placement; a child lives with its one parent");
    if (const auto index = detail::context_index(*this->system_, parent))
      self().parent = {*index, detail::position_of<State>(parent_number)};
    return lives_with<Command...>(parent_number);
  }
  /// Declares the commands that this context's deciders ask. The partners may live in any shard.
  template <record... Command>
  context_builder& asks() {
    detail::add_types(self().asks, {&type_of<Command>()...});
    return *this;
  }
  /// Lets these commands be handled while other chains have pending steps of them, so that a popular aggregate does not wait for their
  /// slow partners. You promise that these steps commute, that steps which were accepted together are still accepted if some of them are
  /// dropped, and that no asker depends on a running total in their replies. Each may be decided again when it commits. See
  /// docs/transactions.md.
  template <record... Command>
  context_builder& overlaps() {
    detail::add_types(self().overlapping, {&type_of<Command>()...});
    return *this;
  }
  /// Only `crema import` can send these commands, so their rules may accept what no client may claim, such as an order of last year. List
  /// them in handles() too. See docs/import.md.
  template <record... Command>
  context_builder& for_import_only() {
    detail::add_types(self().import_only, {&type_of<Command>()...});
    return *this;
  }
  /// Lets deciders in any shard read these aggregates without a message (given::find, given::all). Each shard keeps them in memory.
  context_builder& is_reference_data() {
    self().is_reference_data = true;
    return *this;
  }
  /// This field of the first aggregate replaces node.timeZone in filters and CSV files, unless it is null. For reference data.
  template <class Member>
  context_builder& sets_time_zone(Member member) {
    this->once("sets_time_zone");
    self().time_zone_field = detail::position_of<State>(member);
    return *this;
  }
  /// While test(const State&) holds, the aggregate waits for a result. A request with `Prefer: wait=5` is answered when that ends.
  template <std::predicate<const State&> Test>
  context_builder& pending_while(Test test) {
    this->once("pending_while");
    self().is_pending = [test](const void* s) -> bool { return std::invoke(test, *static_cast<const State*>(s)); };
    return *this;
  }
  /// While `test` is false and the context has no data, it is omitted from health, management reports and the console. It still runs.
  context_builder& used_when(std::function<bool(const system_settings&)> test) {
    this->once("used_when");
    self().used_when = std::move(test);
    return *this;
  }
  context_builder& guarded_by(std::string bulkhead) {
    this->once("guarded_by");
    self().bulkhead = std::move(bulkhead);
    return *this;
  }
  /// The context was renamed. `first_name` is the name under which it was first stored.
  context_builder& stored_as(std::string first_name) {
    this->once("stored_as");
    self().stored_name = std::move(first_name);
    return *this;
  }

  resource_declaration& resource() { return *self().resource; }

 private:
  context_declaration& self() { return this->system_->contexts.at(this->at_); }
  template <record Command>
  static result<outcome> decide_erased(const void* s, const void* c, const given& g) {
    return decide(*static_cast<const State*>(s), *static_cast<const Command*>(c), g);
  }
  template <record Event>
  event_handler handler_of() {
    if constexpr (requires(State & s, const Event& e) {
                    typename Event::named;
                    { evolve(s, e) } -> std::same_as<detail::fields_copied>;
                  })
      if (detail::has_own_evolve<State, typename Event::named>)
        this->report("would not use the evolve of", type_of<Event>(), "that another file has; declare it in the header of the event");
    if constexpr (requires(const Event& e) { evolve(std::declval<State>(), e); })
      this->report("has an evolve of", type_of<Event>(), "that cannot change the state; take the state as a non-const reference");
    return {&type_of<Event>(), [](void* s, const void* e) { evolve(*static_cast<State*>(s), *static_cast<const Event*>(e)); }};
  }
  // The state has the member too, so the home of an existing aggregate can be computed.
  template <class Member, record... Command, class Home>
  context_builder& with_placement(Home home) {
    static_assert(sizeof...(Command) > 0, "name the commands that create or address the aggregate: placed_by<place_order>(…)");
    this->once("placed_by or lives_with");
    detail::add_types(self().placed_commands, {&type_of<Command>()...});
    self().placement_hash = [home](const value& c) {
      std::optional<std::uint64_t> found;
      (void)((c.as<Command>() != nullptr ? (found = home(*c.as<Command>()), true) : false) || ...);
      if constexpr (std::invocable<const Member&, const State&>)
        if (const auto* s = c.as<State>()) found = home(*s);
      return found;
    };
    return *this;
  }
  context_builder& on(verb v, std::string_view status_or_action, const record_type& command) {
    detail::add_verb(resource(), v, status_or_action, command);
    return *this;
  }
};

template <record Row>
class view_builder : public resource_builder<Row, view_builder<Row>> {
 public:
  view_builder(system_declaration& system, std::size_t at)
      : resource_builder<Row, view_builder>(system, at, "view", system.views.at(at).name) {}

  /// Events that apply(rows<Row>&, const Event&, const event_meta&) handles.
  template <record... Event>
  view_builder& projects() {
    (on<Event>([](rows<Row>& all, const Event& e, const event_meta& m) { apply(all, e, m); }), ...);
    return *this;
  }
  /// Like projects(), with any function as the projection.
  template <record Event, class Apply>
  view_builder& on(Apply apply) {
    detail::add_projection(self(), type_of<Event>(), [apply](row_store& store, const void* e, const event_meta& m) {
      rows<Row> all(store);
      apply(all, *static_cast<const Event*>(e), m);
    });
    return *this;
  }

  /// Gives each row a unique key, which is this text. Projections can then address a row by its key, and it has the URL
  /// /COLLECTION/key/KEY and the finder findByKey. The view has no placement, or placed_by() with the same member.
  template <class Facts>
  view_builder& keyed_by(std::string Facts::*key) {
    this->once("keyed_by");
    self().key_finder = resource().finders.size();
    return this->finder("findByKey", key);
  }

  // Each shard projects its own events. So a view needs one of these six placements, also with one shard (docs/views.md). A projection
  // that breaks its placement throws.

  /// An event uses only the row with the number of its aggregate (event_meta::id).
  view_builder& per_aggregate() { return place({placement_kind::per_aggregate}); }
  /// An event appends rows, and uses no others.
  view_builder& append_only() { return place({placement_kind::append_only}); }
  /// An event appends, finds and changes only rows in which this member is the number of its aggregate.
  template <class Member>
  view_builder& lives_with(Member number) {
    return place({placement_kind::lives_with, {detail::position_of<Row>(number)}});
  }
  /// An event appends, finds and changes only rows in which this member equals the event's field of the same name. The contexts that
  /// record the events must be placed by that field, and never change it.
  template <class Member>
  view_builder& placed_by(Member key) {
    return place({placement_kind::placed_by, {detail::position_of<Row>(key)}});
  }
  /// All events come from the aggregate with this number, and may use any row.
  view_builder& of_one_aggregate(std::uint64_t number) { return place({placement_kind::of_one_aggregate, {}, number}); }
  /// An event adds to these integers or amounts of money, in any row, by rows::upsert(). It gives each other member the same value as all
  /// events of that row do. Reads add up the parts of all shards.
  template <class... Member>
  requires(sizeof...(Member) > 0) view_builder& adds_up(Member... totals) {
    return place({placement_kind::adds_up, {detail::position_of<Row>(totals)...}});
  }

  /// Raise it (from 1) when a projection changes its logic: the view is then rebuilt from the journal. A new view, a change of the row's
  /// fields and a change of the events that it takes need no new version.
  view_builder& version(std::uint32_t logic_version) {
    this->once("version");
    self().version = logic_version;
    return *this;
  }
  /// Declares a virtual view, whose rows only repeat fields of that context's aggregates under the same numbers. The node stores no rows
  /// and reads the aggregates instead. The context must have all of the view's fields and finders. External copies still use the
  /// projections.
  view_builder& selects_from(std::string_view context) {
    this->once("selects_from");
    self().source = detail::context_index(*this->system_, context);
    return *this;
  }
  resource_declaration& resource() { return self().resource; }

 private:
  view_declaration& self() { return this->system_->views.at(this->at_); }
  view_builder& place(placement_declaration placement) {
    if (self().placement) this->report("has two placements; keep one");
    self().placement = std::move(placement);
    return *this;
  }
};

/// In a policy: the number of the aggregate that recorded the event is this field of the command.
template <class Field>
struct number_as_field {};
template <class Field>
inline constexpr number_as_field<Field> number_as{};

template <record Event, record Source>
class receiver_builder;

namespace detail {
/// The part of reaction_builder that does not depend on the event's type. It applies the conditions.
class reaction_base {
 public:
  reaction_base(system_declaration& system, const record_type& event);
  reaction_base(const reaction_base&);
  reaction_base& operator=(const reaction_base&);
  ~reaction_base();

 protected:
  /// Returns its position.
  std::size_t add_policy(const record_type& command, decltype(policy_declaration::make)&& make) const;
  void add_sweep(const record_type& command, decltype(sweep_declaration::make)&& make, std::string_view finder,
                 decltype(sweep_declaration::arguments)&& arguments) const;
  void add_notification(std::string_view context, decltype(notification_declaration::make)&& make) const;
  void set_receiver(std::size_t policy, decltype(policy_declaration::to)&& to) const;
  void add_condition(callback<bool(const void* event)>&& test);
  /// No command if `command` is empty.
  static std::vector<policy_command> as_commands(value&& command);

 private:
  template <class Made>
  callback<Made(const void*, const event_meta&)> with_condition(callback<Made(const void*, const event_meta&)> make) const;

  system_declaration* system_;
  const record_type* event_;
  callback<bool(const void* event)> applies_;  ///< empty: always
  std::size_t unused_condition_ = 0;           ///< the mistake that `applies_` is until something uses it
};
}  // namespace detail

/// Declares the commands and notifications that an event causes.
template <record Event>
class reaction_builder : protected detail::reaction_base {
 public:
  explicit reaction_builder(system_declaration& system) : reaction_base(system, type_of<Event>()) {}

  /// Sends a Command composed from the event.
  template <record Command>
  receiver_builder<Event, Event> tell() {
    return tell<Command>([](const Event& e) { return compose<Command>(e); });
  }
  template <record Command, class Field>
  receiver_builder<Event, Event> tell(number_as_field<Field>) {
    return tell<Command>([](const Event& e, const event_meta& m) { return compose<Command>(e, Field{m.number()}); });
  }
  /// make(const Event&) or make(const Event&, const event_meta&) → Command or std::optional<Command>
  template <record Command, class Make>
  receiver_builder<Event, Event> tell(Make make) {
    return {*this, add_policy(type_of<Command>(), [make = std::move(make)](const void* e, const event_meta& m) {
              return as_commands(make_value<Command>(make, e, m));
            })};
  }
  /// Sends several commands: make(const Event&[, const event_meta&]) → std::vector<Command>. They are recorded with the event, and each is
  /// delivered separately. Those for one aggregate keep their order.
  template <record Command, class Make>
  receiver_builder<Event, Command> tell_each(Make make) {
    return {*this, add_policy(type_of<Command>(), [make = std::move(make)](const void* e, const event_meta& m) {
              std::vector<policy_command> all;
              for (auto& c : call<std::optional<std::vector<Command>>>(make, e, m).value_or(std::vector<Command>()))
                all.push_back({value::of(std::move(c))});
              return all;
            })};
  }
  /// Sends a Command composed from the event to every aggregate that a finder of the receiving context finds, in all shards. Each argument
  /// is a constant (a status by its name), or a member or function of the Command. The aggregates are found page by page, some time after
  /// the event; one whose members in the finder do not change meanwhile gets the command exactly once.
  template <record Command, class... Argument>
  reaction_builder tell_all(std::string finder, Argument... arguments) {
    return tell_all<Command>([](const Event& e) { return compose<Command>(e); }, std::move(finder), arguments...);
  }
  /// make(const Event&[, const event_meta&]) → Command or std::optional<Command>
  template <record Command, class Make, class... Argument>
  requires(!std::convertible_to<Make, std::string>) reaction_builder tell_all(Make make, std::string finder, Argument... arguments) {
    const auto erased = [make = std::move(make)](const void* e, const event_meta& m) { return make_value<Command>(make, e, m); };
    add_sweep(type_of<Command>(), erased, finder, {detail::erased_argument<Command>(arguments)...});
    return *this;
  }
  /// make(const Event&[, const event_meta&]) → notification or std::optional<notification>; it waits while `context` is stopped.
  template <class Make>
  reaction_builder notify(std::string_view context, Make make) {
    add_notification(
        context, [make = std::move(make)](const void* e, const event_meta& m) { return call<std::optional<notification>>(make, e, m); });
    return *this;
  }

 private:
  template <class Make>
  static decltype(auto) call_with_event(const Make& make, const void* event, [[maybe_unused]] const event_meta& m) {
    if constexpr (requires(const Event& e) { make(e, m); })
      return make(*static_cast<const Event*>(event), m);
    else
      return make(*static_cast<const Event*>(event));
  }
  template <class Made, class Make>
  static Made call(const Make& make, const void* e, const event_meta& m) {
    return call_with_event(make, e, m);
  }
  /// Empty if make() returns std::nullopt.
  template <record Command, class Make>
  static value make_value(const Make& make, const void* e, const event_meta& m) {
    if constexpr (std::is_same_v<decltype(call_with_event(make, e, m)), Command>) {
      return value::of_result<Command>([&] { return call_with_event(make, e, m); });
    } else {
      auto c = call<std::optional<Command>>(make, e, m);
      return c ? value::of(std::move(*c)) : value();
    }
  }
};

/// What follows tell() or tell_each().
template <record Event, record Source>
class receiver_builder : public reaction_builder<Event> {
 public:
  receiver_builder(const reaction_builder<Event>& so_far, std::size_t policy) : reaction_builder<Event>(so_far), policy_(policy) {}

  /// Sets the receiver's number: a member or function of the event after tell(), and of each command after tell_each(). By default, a
  /// command goes to the aggregate that its key finds, or to the sender's own number.
  template <class To>
  reaction_builder<Event> at(To to) {
    this->set_receiver(policy_, [to](const void* event, const void* command) {
      return static_cast<std::uint64_t>(std::invoke(to, *static_cast<const Source*>(std::same_as<Source, Event> ? event : command)));
    });
    return *this;
  }

 private:
  std::size_t policy_;
};

/// What follows whenever(): first the conditions, which are members or functions of the event, and then the reactions.
template <record Event>
class policy_builder : public reaction_builder<Event> {
 public:
  using reaction_builder<Event>::reaction_builder;

  /// Restricts the rest of this expression to events that pass the test. All conditions must hold, and they are tested in their order.
  template <class Test>
  [[nodiscard]] policy_builder when(Test test) const {
    auto narrower = *this;
    narrower.add_condition([test](const void* e) { return static_cast<bool>(std::invoke(test, *static_cast<const Event*>(e))); });
    return narrower;
  }
  template <class Test>
  [[nodiscard]] policy_builder unless(Test test) const {
    return when([test](const Event& e) { return !std::invoke(test, e); });
  }
};

namespace detail {

/// Counts each event as 1.
struct unit_amount {
  template <class Event>
  constexpr std::int64_t operator()(const Event&) const noexcept {
    return 1;
  }
};
struct default_amount {};

template <class Amount, record... Event>
struct book_line {
  std::int64_t sign = 1;
  Amount amount{};

  /// Overrides the book's amount for these events. A bool counts as 1 or 0.
  template <class Other>
  requires std::same_as<Amount, default_amount>
  constexpr book_line<Other, Event...> operator()(Other other) const { return {sign, other}; }
};

template <class Member>
struct numbered {
  Member number;
};

}  // namespace detail

/// Events that add to a side of a book.
template <record... Event>
inline constexpr detail::book_line<detail::default_amount, Event...> adds{1, {}};
/// Events that subtract from a side of a book.
template <record... Event>
inline constexpr detail::book_line<detail::default_amount, Event...> subtracts{-1, {}};

/// In a book: the member of the right side's events that holds the number of the left side's aggregate.
template <class Member>
constexpr detail::numbered<Member> numbered_by(Member member) {
  return {member};
}

/// Writes the two sides of a book:
///   s.book("payments", "Each order that stands has its payment.")
///       .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
///       .right("payments", adds<payment_approved>, subtracts<payment_canceled>);
template <class Amount>
class book_builder : detail::builder_base {
 public:
  book_builder(system_declaration& system, std::size_t at, Amount amount)
      : builder_base(system, at, "book", system.books.at(at).name), amount_(amount) {}

  /// Sums this member of the events instead of counting them. Both sides follow it in the same expression.
  template <class Member>
  book_builder<Member> sums(Member member) {
    once("sums");
    if (has_call("left") || has_call("right")) report(sums_misplaced);
    return {*system_, at_, member};
  }
  template <class... Line>
  book_builder& left(std::string name, const Line&... lines) {
    begin_side("left");
    self().left = std::move(name);
    (add(book_side::left, lines, nullptr), ...);
    return *this;
  }
  template <class... Line>
  book_builder& right(std::string name, const Line&... lines) {
    begin_side("right");
    self().right = std::move(name);
    (add(book_side::right, lines, nullptr), ...);
    return *this;
  }
  template <class Member, class... Line>
  book_builder& right(std::string name, detail::numbered<Member> by, const Line&... lines) {
    begin_side("right");
    self().right = std::move(name);
    (add(book_side::right, lines, by.number), ...);
    return *this;
  }
  /// One side comes from outside, through the work of this schedule (schedule_builder::progress_from). The book then says up to when it was
  /// compared, and is not balanced while that work is overdue.
  book_builder& compared_by(std::string schedule) {
    once("compared_by");
    self().compared_by = std::move(schedule);
    return *this;
  }

 private:
  static constexpr std::string_view sums_misplaced = "has a side to which sums does not apply; write .sums(…).left(…).right(…)";

  book_declaration& self() { return system_->books.at(at_); }
  void begin_side(std::string_view side) {
    once(side);
    if (std::same_as<Amount, detail::unit_amount> && has_call("sums")) report(sums_misplaced);
  }

  template <class Number, class Own, record... Event>
  void add(book_side side, const detail::book_line<Own, Event...>& line, Number number) {
    if constexpr (std::is_same_v<Own, detail::default_amount>)
      (add_event<Event>(side, line.sign, amount_, number), ...);
    else
      (add_event<Event>(side, line.sign, line.amount, number), ...);
  }
  template <record Event, class Counted, class Number>
  void add_event(book_side side, std::int64_t sign, Counted amount, Number number) {
    decltype(book_entry::number) number_in;
    if constexpr (!std::is_null_pointer_v<Number>)
      number_in = [=](const void* e) { return static_cast<std::uint64_t>(std::invoke(number, *static_cast<const Event*>(e))); };
    const auto amount_in = [=](const void* e) {
      return sign * static_cast<std::int64_t>(std::invoke(amount, *static_cast<const Event*>(e)));
    };
    detail::add_entry(self(), type_of<Event>(), side, amount_in, std::move(number_in));
  }

  Amount amount_;
};

/// Builds a system_declaration. Contexts, views and finders are stored by name, so they can be declared in any order.
class system_builder {
 public:
  /// It is cold, so that the compiler spends little time on the function that declares a system.
  [[gnu::cold]] explicit system_builder(std::string name);
  system_builder(const system_builder&);
  system_builder(system_builder&&) noexcept;
  ~system_builder();

  template <record State>
  context_builder<State> context(std::string_view name, std::string_view singular, std::string_view collection) {
    auto& c = add_context(name, singular, collection, type_of<State>());
    if constexpr (requires(const State& s) { archived(s); })
      c.archived = [](const void* s) { return archived(*static_cast<const State*>(s)); };
    return {system_, c.index};
  }
  /// A context that owns views and notifications only. One that was renamed also gives the name under which it was first stored.
  void context(std::string name, std::string_view stored_as = {});
  /// An external service, with the default of its URL. It is a context, too: it has an outbox and a bulkhead, and can be stopped.
  service_builder external(std::string name, std::string url = {});
  /// The system had a context with this stored name. Its aggregates are no longer served, and its records stay in the journal.
  void removed_context(std::string stored_name) { add_context(std::move(stored_name)).is_removed = true; }
  /// The system had events or commands with these stored names. They stay in the journal, and read as records without fields.
  /// A replay skips such an event, so keep every event that a state still depends on.
  void removed_types(const std::vector<std::string>& stored_names);

  template <record Row>
  view_builder<Row> view(std::string_view context, std::string_view singular, std::string_view collection) {
    return {system_, add_view(context, singular, collection, type_of<Row>())};
  }
  template <record Event>
  policy_builder<Event> whenever() {
    return policy_builder<Event>(system_);
  }

  /// Sends a command at each due time of a cron expression: minute, hour, day of the month, month and day of the week. `cron` is the
  /// default of the setting NAME.cron; an empty one never fires. `time_zone` is the default of NAME.timeZone; an empty one stands for
  /// node.timeZone. make(const due_time&) → Command or std::optional<Command>
  template <record Command, class Make>
  schedule_builder schedule(std::string name, std::string cron, Make make, std::string time_zone = {}) {
    return add_schedule({std::move(name), &type_of<Command>(), detail::erased_schedule<Command>(std::move(make))}, std::move(cron),
                        std::move(time_zone));
  }
  /// Sends a command once in the cluster when restored data are first served. `make` is as in schedule().
  template <record Command, class Make>
  schedule_builder after_restore(std::string name, Make make) {
    return add_schedule({std::move(name), &type_of<Command>(), detail::erased_schedule<Command>(std::move(make)), false, true}, {}, {});
  }

  /// Declares a consistency check (book_declaration). `invariant_text` states in one sentence what holds whenever no saga is in progress.
  book_builder<detail::unit_amount> book(std::string_view name, std::string_view invariant_text);

  /// These roles are staff, like managers and operators: they have no budget, and an erasure leaves their names. All others are customers.
  void staff_roles(const std::vector<std::string>& roles);
  void setting(setting_declaration s);
  /// A program without this module refuses to serve the system. A module's declare() calls it.
  void needs_module(std::string name);
  /// Adds a constant member to every object of the event feed, for consumers that expect it.
  void add_event_attribute(std::string member, bool is);
  /// Formats HTTP responses as Spring Data REST does, for a system that replaces such a service (docs/http.md).
  void spring_compatible() { system_.is_spring_compatible = true; }

  /// Resolves receivers and checks the whole. Throws std::logic_error with one line for each mistake.
  system_declaration build() &&;

 private:
  context_declaration& add_context(std::string name);
  context_declaration& add_context(std::string_view name, std::string_view singular, std::string_view collection, const record_type& state);
  std::size_t add_view(std::string_view context, std::string_view singular, std::string_view collection, const record_type& row);
  schedule_builder add_schedule(schedule_declaration schedule, std::string cron, std::string time_zone);
  system_declaration system_;
};

}  // namespace crema
