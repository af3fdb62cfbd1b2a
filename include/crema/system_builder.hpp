// The builder API for declaring a system. It type-erases the rules and produces a system_declaration.
//
// Start with the example in behaviors/cafeteria/cafeteria.cpp. A call of a builder never silently overwrites an earlier call: a repeated or
// misplaced call either adds to the earlier one, does not compile, or is reported by build() (docs/reference/declarations.md).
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
#include <crema/schedule_builder.hpp>
#include <crema/service_builder.hpp>

namespace crema {

namespace detail {
/// Returns the index of the context with this name. If there is no such context, reports a mistake and returns nullopt.
std::optional<std::uint16_t> context_index(system_declaration& system, std::string_view name);

// These helpers need no template parameters, so they are defined in the library and compiled only once.
using positions = std::initializer_list<std::size_t>;
/// Adds a finder (a declared query) to the collection. `offsets` has an entry for each searched field: the byte offsets of the nested
/// members that inside(…) names, if any.
void add_finder(resource_declaration& r, std::string_view name, bool plain_array, positions fields,
                std::initializer_list<std::span<const std::size_t>> offsets);
void add_finder_up_to(resource_declaration& r, std::string_view name, std::size_t field);
/// Adds a query that indexes only the rows whose `field` has one of the values `literals`. `up_to` is the position of an optional second
/// field, whose argument is an upper bound.
void add_finder_among(resource_declaration& r, std::string_view name, std::size_t field, std::initializer_list<std::string_view> literals,
                      std::optional<std::size_t> up_to, builder_log& log);
void add_index(resource_declaration& r, std::initializer_list<field_path> paths);
/// Adds a reference for each place in the state at which `member`, the field of a nested record, occurs. Returns false if there is none.
bool add_references(context_declaration& c, const field_spec& member, std::string_view target);
void add_sum(resource_declaration& r, std::string_view name, std::string_view finder, positions group_by, builder_log& log);
void add_grant(resource_declaration& r, std::string_view role, std::optional<std::size_t> own, std::vector<std::string>&& operations);
void add_verb(resource_declaration& r, verb on, std::string_view status_or_action, const record_type& command);
void add_handlers(context_declaration& c, std::initializer_list<command_handler> commands, std::initializer_list<event_handler> events);
void add_types(std::vector<const record_type*>& list, std::initializer_list<const record_type*> types);
void add_entry(invariant_declaration& b, const record_type& event, invariant_side side, decltype(invariant_entry::amount)&& amount,
               decltype(invariant_entry::id)&& id);
void add_projection(view_declaration& v, const record_type& event, decltype(projection_declaration::apply)&& apply);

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

/// The methods that context_builder and view_builder share: they add finders, indexes, sums and grants to a collection.
template <record Row, class Self>
class resource_builder : protected detail::builder_base {
 public:
  /// Declares a search for the rows in which the given members equal the arguments. For example, finder("findByCustomer", &order::customer)
  /// serves GET /orders/search/findByCustomer?customer=Ann. The query parameters have the names of the fields.
  ///
  /// A member may be `inside(…)`. At most one member may be a list, or be inside a list. A row is then found if any item equals the
  /// argument, and is returned only once.
  template <class... Member>
  Self& finder(std::string_view finder_name, Member... members) {
    detail::add_finder(builder().resource(), finder_name, false, {detail::position_of<Row>(members)...},
                       {detail::offsets_inside(members)...});
    return builder();
  }
  /// Declares a search like finder(), whose HTTP response is a plain JSON array of rows with their ids, instead of a HAL document.
  template <class... Member>
  Self& plain_finder(std::string_view finder_name, Member... members) {
    detail::add_finder(builder().resource(), finder_name, true, {detail::position_of<Row>(members)...},
                       {detail::offsets_inside(members)...});
    return builder();
  }
  /// Declares a search for the rows in which `member` is less than or equal to the argument.
  template <class Member>
  Self& finder_up_to(std::string_view finder_name, Member member) {
    detail::add_finder_up_to(builder().resource(), finder_name, detail::position_of<Row>(member));
    return builder();
  }
  /// Declares a search for the rows in which `member` is less than or equal to the argument, and `status_member` has the value `literal`.
  /// Rows with another status are not indexed.
  template <class Member, class Status>
  Self& finder_up_to(std::string_view finder_name, Member member, Status status_member, std::string_view literal) {
    detail::add_finder_among(builder().resource(), finder_name, detail::position_of<Row>(status_member), {literal},
                             detail::position_of<Row>(member), system_->log);
    return builder();
  }
  /// Declares a search by a status member that supports only the listed values, such as the statuses of open orders. Rows with another
  /// status are not indexed.
  template <class Member>
  Self& finder_among(std::string_view finder_name, Member member, std::initializer_list<std::string_view> literals) {
    detail::add_finder_among(builder().resource(), finder_name, detail::position_of<Row>(member), literals, std::nullopt, system_->log);
    return builder();
  }
  /// Declares an index for filtering and sorting the collection. A request that has equality filters on all members but the last can then
  /// sort by the last member, or filter it by a range, however large the collection is. A member may be money, or `inside(…)` a record.
  template <class... Member>
  requires(sizeof...(Member) > 0) Self& index(Member... members) {
    detail::add_index(builder().resource(), {detail::path_of<Row>(members)...});
    return builder();
  }
  /// Declares a sum over the rows that the search named `of_finder` finds. As with SQL's GROUP BY, there is one result for each combination
  /// of values of the `group_by` members. Integer fields are added up, and so are money fields, separately for each currency. Fields of
  /// other types, and optional fields, have no sum: they are null over HTTP, and have their initial value in a C++ row.
  template <class... Member>
  Self& sum(std::string_view sum_name, std::string_view of_finder, Member... group_by) {
    detail::add_sum(builder().resource(), sum_name, of_finder, {detail::position_of<Row>(group_by)...}, system_->log);
    return builder();
  }
  /// Declares a sum like sum(), but over all rows that match the request's filters, instead of the rows of a declared search.
  template <class... Member>
  Self& sum_all(std::string_view sum_name, Member... group_by) {
    return sum(sum_name, {}, group_by...);
  }
  /// Allows the role these operations on every row. An operation is "read", "create", "replace", "change" or "remove", a status of
  /// on_status(), or the name of an action. See docs/reference/permissions.md.
  Self& permits(std::string_view role, std::vector<std::string> allowed_operations) {
    detail::add_grant(builder().resource(), role, std::nullopt, std::move(allowed_operations));
    return builder();
  }
  /// Allows the role these operations (see permits()), but only on the user's own rows: those whose member `own` matches the principal (the
  /// signed-in client). For a command, the member must match both before and after the command.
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

/// Declares the commands, events, HTTP operations and placement of one context. system_builder::context() returns this builder.
template <record State>
class context_builder : public resource_builder<State, context_builder<State>> {
 public:
  context_builder(system_declaration& system, std::size_t at)
      : resource_builder<State, context_builder>(system, at, "context", system.contexts.at(at).name) {}

  /// Lists the commands that the context handles. Each needs an overload decide(const State&, const Command&, const given&).
  template <record... Command>
  context_builder& handles() {
    detail::add_handlers(self(), {{&type_of<Command>(), &decide_erased<Command>}...}, {});
    return *this;
  }
  /// Lists the events that the context records. Each is applied to the state by evolve(State&, const Event&), or by the default evolve().
  template <record... Event>
  context_builder& records() {
    static_assert(
        !(evolves_by_a_part<State, Event> || ...),
        "an evolve() overload takes a group of fields that several events may share; write an overload for each event type instead");
    detail::add_handlers(self(), {}, {handler_of<Event>()...});
    return *this;
  }
  /// Handles the rejection of a Command that an aggregate of this context has sent through a policy. If the receiver's rule rejects the
  /// Command, the sending aggregate receives an Answer command, and no dead letter is created. The receiver records no event. make(const
  /// Command&, const rejection&) returns the Answer.
  template <record Command, record Answer, class Make>
  context_builder& on_rejected(Make make) {
    self().rejections.push_back({&type_of<Command>(), &type_of<Answer>(), [make](const void* c, const rejection& why) {
                                   return value::of_result<Answer>([&] { return make(*static_cast<const Command*>(c), why); });
                                 }});
    return *this;
  }
  /// Keeps this context's named timers when a person's data is erased. By default, an erasure cancels the named timers of that person's
  /// aggregates. Use it for timers that must still end a process, such as the expiry of a payment.
  context_builder& keeps_timers_after_erasure() {
    self().keeps_timers_after_erasure = true;
    return *this;
  }
  /// Sets the version of the context's logic, which is 1 by default. Increase it when you change the logic of `evolve` or `archived`. The
  /// node then rebuilds the states from their events while it serves (docs/how-to/change-a-schema.md).
  context_builder& version(std::uint32_t logic_version) {
    this->once("version");
    if (logic_version == 0) this->report("has version 0; versions begin at 1");
    self().version = logic_version;
    return *this;
  }
  /// Makes `POST /orders` send this command to a new aggregate, or to the aggregate with the command's key if the context is keyed.
  template <record Command>
  context_builder& on_create() {
    return on(verb::create, {}, type_of<Command>());
  }
  /// Makes `PATCH /orders/7` send this command if the body's "status" has this value.
  template <record Command>
  context_builder& on_status(std::string_view status) {
    if (status.empty()) this->report("has on_status without a status; name one, or use on_patch");
    return on(verb::patch, status, type_of<Command>());
  }
  /// Makes `PATCH /orders/7` send this command, with the fields in the body. A field that the body leaves out gets the value of the
  /// state's field of the same name and type (docs/reference/http.md, "Partial updates"). See also on_status().
  template <record Command>
  context_builder& on_patch() {
    return on(verb::patch, {}, type_of<Command>());
  }
  /// Makes `PUT /orders/7` send this command.
  template <record Command>
  context_builder& on_replace() {
    return on(verb::replace, {}, type_of<Command>());
  }
  /// Makes `DELETE /orders/7` send this command.
  template <record Command>
  context_builder& on_remove() {
    return on(verb::remove, {}, type_of<Command>());
  }

  /// Declares an action: on_action<Command>("refund") makes `POST /orders/7/refund` send the command. The request's body has the command's
  /// fields, and may be empty. The response is the resource. Each resource gets a link with the action's name, and grants refer to the
  /// action by that name, too.
  template <record Command>
  context_builder& on_action(std::string_view name) {
    return on(verb::action, name, type_of<Command>());
  }
  /// Declares an HTTP action that is available only while is_possible(const State&) returns true. In other states, the resource has no link
  /// to the action, and a request for the action is rejected. The client then gets the rejection of decide(), or 409 if decide() would have
  /// accepted the command. The restriction applies only to HTTP: policies, asks and timers may send the command in any state.
  template <record Command, std::predicate<const State&> Test>
  context_builder& on_action(std::string_view name, Test is_possible) {
    on_action<Command>(name);
    resource().verbs.back().is_possible = [is_possible](const void* s) -> bool {
      return std::invoke(is_possible, *static_cast<const State*>(s));
    };
    return *this;
  }

  /// Makes commands find their aggregate by a key instead of by an id. `key` is a member or a function of the listed commands that gives a
  /// string, such as the customer and the month of a sale. The first command with a new key creates the aggregate, which also gets the URL
  /// /COLLECTION/key/KEY. A command with an empty key is rejected.
  ///
  /// List every command that on_create(), a policy, an ask, a schedule or a webhook sends. You can call keyed_by() several times for
  /// different commands.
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
  /// Stores aggregates that have the same value in this member in the same shard, such as all orders of one customer. List the command of
  /// on_create(), or all commands of keyed_by(). In a keyed context, the member must be part of the key. A context can have only one call
  /// of placed_by() or colocated_with().
  template <record... Command, class Member>
  context_builder& placed_by(Member member) {
    return with_placement<Member, Command...>(member, [member](const auto& c) { return placement_hash(std::invoke(member, c)); });
  }
  /// Stores each aggregate in the same shard as another aggregate, whose id is in the member `id` of the command. A transaction between the
  /// two then needs only one commit. List the same commands as for placed_by().
  template <record... Command, class Member>
  context_builder& colocated_with(Member id) {
    return with_placement<Member, Command...>(id, [id](const auto& c) { return static_cast<std::uint64_t>(std::invoke(id, c)); });
  }
  /// Declares the aggregates of this context as children of aggregates in the context `parent`. Each listed command creates a child with a
  /// new id, in the shard of its parent. Only policies on the parent's events may send these commands. `parent_id` is the member, of both
  /// the commands and the state, that has the parent's id. The child's resource gets a link to its parent.
  template <record... Command, class Member>
  context_builder& child_of(std::string_view parent, Member parent_id) {
    if (self().placement_hash)
      this->report(
          "has child_of and another placement; remove the other placement, because a child is always stored in the shard of its parent");
    if (const auto index = detail::context_index(*this->system_, parent)) self().parent = {*index, detail::position_of<State>(parent_id)};
    return colocated_with<Command...>(parent_id);
  }
  /// Declares that no two aggregates have the same values in all these members. A command that would cause a duplicate is rejected as a
  /// conflict. An aggregate that is archived, or has null in one of the members, is no duplicate. See docs/reference/searches.md.
  template <class... Member>
  requires(sizeof...(Member) > 0) context_builder& unique(Member... members) {
    self().uniques.push_back({{detail::path_of<State>(members)...}, false});
    return *this;
  }
  /// Like unique(), but texts that differ only in letter case are equal.
  template <class... Member>
  requires(sizeof...(Member) > 0) context_builder& unique_ignoring_case(Member... members) {
    self().uniques.push_back({{detail::path_of<State>(members)...}, true});
    return *this;
  }
  /// Declares that the member refers to an aggregate of the context `target`: an integer by its id, and a text by its key. Null refers to
  /// nothing. A command that would refer to a missing aggregate is rejected as invalid, and a command that would archive a referenced
  /// aggregate as a conflict.
  ///
  /// The member may belong to a nested record, also in a list. Each place at which the state has that field is then a reference; to choose
  /// one place, use `inside(…)`.
  template <class T, class Facts>
  context_builder& references(T Facts::*member, std::string_view target) {
    const Facts probe{};
    const auto fields = Facts::fields();
    const auto found = std::ranges::find(fields, detail::offset_in(&probe, &(probe.*member)), &field_spec::offset);
    if (found == fields.end() || !detail::add_references(self(), *found, target))
      this->report("has a reference whose member is not a field of its state");
    return *this;
  }
  template <class Member, class Innermost>
  context_builder& references(const detail::member_path<Member, Innermost>& member, std::string_view target) {
    self().references.push_back({detail::path_of<State>(member), std::string(target)});
    return *this;
  }
  /// Lists the commands that this context's rules send as asks. The participants may be in any shard.
  template <record... Command>
  context_builder& asks() {
    detail::add_types(self().asks, {&type_of<Command>()...});
    return *this;
  }
  /// Lets several transactions run these commands at one aggregate at the same time, so that a popular aggregate is not blocked by the slow
  /// participants of other transactions.
  ///
  /// A command that a transaction has run but not yet committed is an uncommitted step (an intent). Normally, other commands wait until
  /// that step is committed or aborted. A command that is listed here does not wait for the uncommitted steps of commands that are also
  /// listed here. Its step is decided again before its transaction commits, on the state that precedes it in the serial order.
  ///
  /// This is only a hint about speed, and never changes a result. If the second decision invalidates what the transaction has done, the
  /// transaction runs again without overlap.
  ///
  /// See docs/explanation/transactions.md.
  template <record... Command>
  context_builder& overlaps() {
    detail::add_types(self().overlapping, {&type_of<Command>()...});
    return *this;
  }
  /// Allows only `crema import` to send these commands. Their rules can therefore accept data that clients must not be able to set, such as
  /// an order with last year's date. List the commands in handles(), too. See docs/reference/import.md.
  template <record... Command>
  context_builder& for_import_only() {
    detail::add_types(self().import_only, {&type_of<Command>()...});
    return *this;
  }
  /// Lets rules in any shard read these aggregates without sending a message, with given::find() and given::all(). Each shard keeps all of
  /// them in memory.
  context_builder& is_reference_data() {
    self().is_reference_data = true;
    return *this;
  }
  /// Forbids rules to look up this context's reference data. The copies then serve only reads, and no other shard can block a change.
  context_builder& without_lookups() {
    self().allows_lookups = false;
    return *this;
  }
  /// Makes this member the time zone that is used for filters and CSV files. The context must be declared with is_reference_data(), and the
  /// member is read from its first aggregate. While the member is null, the setting node.timeZone applies.
  template <class Member>
  context_builder& sets_time_zone(Member member) {
    this->once("sets_time_zone");
    self().time_zone_field = detail::position_of<State>(member);
    return *this;
  }
  /// Declares the states in which the aggregate is waiting for a result, such as a payment. While test(const State&) returns true, the
  /// response to a request with `Prefer: wait=5` is delayed, for at most that many seconds.
  template <std::predicate<const State&> Test>
  context_builder& pending_while(Test test) {
    this->once("pending_while");
    self().is_pending = [test](const void* s) -> bool { return std::invoke(test, *static_cast<const State*>(s)); };
    return *this;
  }
  /// Declares with which settings the context is in use. While `test` returns false and the context has no data, the context is hidden from
  /// health, management reports and the console. Its actors still run.
  context_builder& used_when(std::function<bool(const system_settings&)> test) {
    this->once("used_when");
    self().used_when = std::move(test);
    return *this;
  }
  /// Sets the name under which the context's bulkhead is configured. By default, that is the name of the context.
  context_builder& guarded_by(std::string bulkhead) {
    this->once("guarded_by");
    self().bulkhead = std::move(bulkhead);
    return *this;
  }
  /// Declares that the context was renamed. `first_name` is the name under which it was first stored.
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
        this->report("would not use the evolve of", type_of<Event>(),
                     "that is defined in another source file; declare that overload in the event's header");
    if constexpr (requires(const Event& e) { evolve(std::declval<State>(), e); })
      this->report("has an evolve of", type_of<Event>(), "that cannot change the state; take the state as a non-const reference");
    return {&type_of<Event>(), [](void* s, const void* e) { evolve(*static_cast<State*>(s), *static_cast<const Event*>(e)); },
            std::is_same_v<decltype(evolve(std::declval<State&>(), std::declval<const Event&>())), detail::fields_copied>};
  }
  // Stores the function `home`, which computes the number that selects an aggregate's shard from the `Member` of a command. If the state
  // also has that member, `home` is used for the states of existing aggregates, too.
  template <class Member, record... Command, class Home>
  context_builder& with_placement([[maybe_unused]] Member member, Home home) {
    static_assert(sizeof...(Command) > 0,
                  "list the commands that create or address the aggregate as template arguments, as in placed_by<place_order>(…)");
    this->once("placed_by or colocated_with");
    detail::add_types(self().placed_commands, {&type_of<Command>()...});
    if constexpr (std::is_member_object_pointer_v<Member> && std::invocable<const Member&, const State&>)
      self().placement_field = detail::position_of<State>(member);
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

/// Declares the projections, the placement and the finders of one view. system_builder::view() returns this builder.
template <record Row>
class view_builder : public resource_builder<Row, view_builder<Row>> {
 public:
  view_builder(system_declaration& system, std::size_t at)
      : resource_builder<Row, view_builder>(system, at, "view", system.views.at(at).name) {}

  /// Lists the events from which the view is built. Each needs an overload apply(rows<Row>&, const Event&, const event_meta&).
  template <record... Event>
  view_builder& projects() {
    (on<Event>([](rows<Row>& all, const Event& e, const event_meta& m) { apply(all, e, m); }), ...);
    return *this;
  }
  /// Declares the projection of one event type, using any function instead of an apply() overload. The function takes (rows<Row>&, const
  /// Event&, const event_meta&).
  template <record Event, class Apply>
  view_builder& on(Apply apply) {
    detail::add_projection(self(), type_of<Event>(), [apply](row_store& store, const void* e, const event_meta& m) {
      rows<Row> all(store);
      apply(all, *static_cast<const Event*>(e), m);
    });
    return *this;
  }

  /// Makes this text member the unique key of each row. Projections can then address a row by its key. The view also gets the URL
  /// /COLLECTION/key/KEY and the search findByKey. If a keyed view declares how its rows are placed in shards, it must use placed_by() with
  /// this member.
  template <class Facts>
  view_builder& keyed_by(std::string Facts::*key) {
    this->once("keyed_by");
    self().key_finder = resource().finders.size();
    return this->finder("findByKey", key);
  }

  // Each of the next six methods declares a placement: how the view's rows are distributed among shards (views.md). With a placement,
  // each shard projects only its own events, and an event may use only certain rows. A projection that uses another row throws, even in a
  // system with one shard. Without a placement, an event may use any row, and one shard projects the events of all shards.

  /// Stores each row in the shard of its aggregate. An event may use only the row whose id is the id of the event's aggregate
  /// (event_meta::id).
  view_builder& per_aggregate() { return place({placement_kind::per_aggregate}); }
  /// Stores each row in the shard of the event that appends it. An event may only append rows, and cannot read or change existing rows.
  view_builder& append_only() { return place({placement_kind::append_only}); }
  /// Stores each row in the shard of the aggregate whose id is in this member. An event may append, find and change only rows in which this
  /// member is the id of the event's aggregate.
  template <class Member>
  view_builder& colocated_with(Member id) {
    return place({placement_kind::colocated_with, {detail::position_of<Row>(id)}});
  }
  /// Distributes the rows among shards by this member. An event may append, find and change only rows in which this member equals the
  /// event's field of the same name. The contexts that record the events must be placed by that field, and must never change it.
  template <class Member>
  view_builder& placed_by(Member key) {
    return place({placement_kind::placed_by, {detail::position_of<Row>(key)}});
  }
  /// Declares that all events of the view come from the aggregate with this id. The rows are stored in that aggregate's shard, and an event
  /// may use any row.
  view_builder& of_one_aggregate(std::uint64_t id) { return place({placement_kind::of_one_aggregate, {}, id}); }
  /// Makes each shard store its own subtotals of these members, which reads add up. The members are integers or money. An event may add to
  /// them in any row, by calling rows::upsert(). For every other member, all events for one row must set the same value.
  template <class... Member>
  requires(sizeof...(Member) > 0) view_builder& adds_up(Member... totals) {
    return place({placement_kind::adds_up, {detail::position_of<Row>(totals)...}});
  }

  /// Sets the version of the view's logic, which is 1 by default. Increase it when you change the logic of a projection; the view is then
  /// rebuilt from the journal. A new view, a change of the row's fields and a change of the list of events are detected automatically, and
  /// need no new version.
  view_builder& version(std::uint32_t logic_version) {
    this->once("version");
    self().version = logic_version;
    return *this;
  }
  /// Declares a virtual view, whose rows only repeat fields of the aggregates of `context`, under the same ids. The node stores no rows for
  /// the view, and reads those aggregates instead. The context must have all of the view's fields and searches. Declare the view's
  /// projections nevertheless: they are used when the view is exported to an external database.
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

/// The type of id_as.
template <class Field>
struct id_as_field {};
/// An argument for tell(): sets this field of the command to the id of the aggregate that recorded the event, as in
/// tell<cancel_drink>(id_as<order_id>).
template <class Field>
inline constexpr id_as_field<Field> id_as{};

template <record Event, record Source>
class receiver_builder;

namespace detail {
/// The part of reaction_builder that does not depend on the event's type. It also applies the conditions of when() and unless() to each
/// reaction that is added.
class reaction_base {
 public:
  reaction_base(system_declaration& system, const record_type& event);
  reaction_base(const reaction_base&);
  reaction_base& operator=(const reaction_base&);
  ~reaction_base();

 protected:
  /// Adds a policy, and returns its position in system_declaration::policies.
  std::size_t add_policy(const record_type& command, decltype(policy_declaration::make)&& make) const;
  void add_fan_out(const record_type& command, decltype(fan_out_declaration::make)&& make, std::string_view finder,
                   decltype(fan_out_declaration::arguments)&& arguments) const;
  void add_notification(std::string_view context, decltype(notification_declaration::make)&& make) const;
  void set_receiver(std::size_t policy, decltype(policy_declaration::to)&& to) const;
  void add_condition(callback<bool(const void* event)>&& test);
  /// Returns a list that contains `command`, or an empty list if `command` is empty.
  static std::vector<policy_command> as_commands(value&& command);

 private:
  template <class Made>
  callback<Made(const void*, const event_meta&)> with_condition(callback<Made(const void*, const event_meta&)> make) const;

  system_declaration* system_;
  const record_type* event_;
  callback<bool(const void* event)> applies_;  ///< the combined conditions; if empty, the reactions apply to every event
  /// Identifies the error that build() reports if a when() or unless() is not followed by a reaction. The error is withdrawn when a
  /// reaction is added.
  std::size_t unused_condition_ = 0;
};
}  // namespace detail

/// Declares the commands and notifications that an event causes.
template <record Event>
class reaction_builder : protected detail::reaction_base {
 public:
  explicit reaction_builder(system_declaration& system) : reaction_base(system, type_of<Event>()) {}

  /// Declares a policy: the event causes a Command, which is composed from the event's fields. The command is a durable message. It is
  /// stored together with the event, and takes effect exactly once.
  template <record Command>
  receiver_builder<Event, Event> tell() {
    return tell<Command>([](const Event& e) { return compose<Command>(e); });
  }
  /// Declares a policy like tell(), and also sets a field of the command to the id of the aggregate that recorded the event. See id_as.
  template <record Command, class Field>
  receiver_builder<Event, Event> tell(id_as_field<Field>) {
    return tell<Command>([](const Event& e, const event_meta& m) { return compose<Command>(e, Field{m.id}); });
  }
  /// Like tell(), but a function builds the command. `make` takes (const Event&) or (const Event&, const event_meta&), and returns a
  /// Command or a std::optional<Command>. If it returns nullopt, nothing is sent.
  template <record Command, class Make>
  receiver_builder<Event, Event> tell(Make make) {
    return {*this, add_policy(type_of<Command>(), [make = std::move(make)](const void* e, const event_meta& m) {
              return as_commands(make_value<Command>(make, e, m));
            })};
  }
  /// Sends several commands for one event. `make` takes (const Event&) or (const Event&, const event_meta&), and returns a
  /// std::vector<Command>. The commands are stored together with the event, and each is delivered separately. Commands for the same
  /// aggregate arrive in order.
  template <record Command, class Make>
  receiver_builder<Event, Command> tell_each(Make make) {
    return {*this, add_policy(type_of<Command>(), [make = std::move(make)](const void* e, const event_meta& m) {
              std::vector<policy_command> all;
              for (auto& c : call<std::optional<std::vector<Command>>>(make, e, m).value_or(std::vector<Command>()))
                all.push_back({value::of(std::move(c))});
              return all;
            })};
  }
  /// Declares a fan-out: sends a Command, composed from the event, to every aggregate that the search named `finder` finds, in all shards.
  /// That search must be declared in the context that handles Command. Each argument of the search is a constant (for a status, its text),
  /// or a member or function of the Command.
  ///
  /// The search runs page by page, some time after the event. An aggregate receives the command exactly once, provided that its searched
  /// members do not change during the search.
  template <record Command, class... Argument>
  reaction_builder tell_all(std::string finder, Argument... arguments) {
    return tell_all<Command>([](const Event& e) { return compose<Command>(e); }, std::move(finder), arguments...);
  }
  /// Declares a fan-out whose command is built by a function. `make` takes (const Event&) or (const Event&, const event_meta&), and returns
  /// a Command or a std::optional<Command>.
  template <record Command, class Make, class... Argument>
  requires(!std::convertible_to<Make, std::string>) reaction_builder tell_all(Make make, std::string finder, Argument... arguments) {
    const auto erased = [make = std::move(make)](const void* e, const event_meta& m) { return make_value<Command>(make, e, m); };
    add_fan_out(type_of<Command>(), erased, finder, {detail::erased_argument<Command>(arguments)...});
    return *this;
  }
  /// Sends a notification to a person. `make` takes (const Event&) or (const Event&, const event_meta&), and returns a notification or a
  /// std::optional<notification>. The notification belongs to `context`, and its delivery waits while that context is stopped.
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
  /// Calls make() and returns the command as a value. The value is empty if make() returns std::nullopt.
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

/// The builder that tell() and tell_each() return. It adds at(), which sets the receiver of the policy that was just declared.
template <record Event, record Source>
class receiver_builder : public reaction_builder<Event> {
 public:
  receiver_builder(const reaction_builder<Event>& partial, std::size_t policy) : reaction_builder<Event>(partial), policy_(policy) {}

  /// Sets the id of the command's receiver. After tell(), `to` is a member or function of the event; after tell_each(), it is a member or
  /// function of each command. Without at(), a command goes to the aggregate with the command's key, or to the aggregate with the same id
  /// as the sender.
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

/// The builder that system_builder::whenever() returns. Write the conditions first (when, unless), and then the reactions (tell, notify).
template <record Event>
class policy_builder : public reaction_builder<Event> {
 public:
  using reaction_builder<Event>::reaction_builder;

  /// Applies the reactions in the rest of this expression only to events for which `test`, a member or function of the event, is true. If
  /// there are several conditions, all must hold, and they are tested in order.
  template <class Test>
  [[nodiscard]] policy_builder when(Test test) const {
    auto narrower = *this;
    narrower.add_condition([test](const void* e) { return static_cast<bool>(std::invoke(test, *static_cast<const Event*>(e))); });
    return narrower;
  }
  /// The opposite of when(): applies the reactions only to events for which `test` is false.
  template <class Test>
  [[nodiscard]] policy_builder unless(Test test) const {
    return when([test](const Event& e) { return !std::invoke(test, e); });
  }
};

namespace detail {

/// The default amount of an invariant, which counts each event as 1.
struct unit_amount {
  template <class Event>
  constexpr std::int64_t operator()(const Event&) const noexcept {
    return 1;
  }
};
struct default_amount {};

template <class Amount, record... Event>
struct invariant_line {
  std::int64_t sign = 1;
  Amount amount{};

  /// Sets the amount of these events to a member or function of the event, instead of the invariant's amount: adds<paid>(&paid::qty). A
  /// bool counts as 1 or 0.
  template <class Other>
  requires std::same_as<Amount, default_amount>
  constexpr invariant_line<Other, Event...> operator()(Other other) const { return {sign, other}; }
};

template <class Member>
struct id_member {
  Member id;
};

}  // namespace detail

/// Events that add to a side of an invariant.
template <record... Event>
inline constexpr detail::invariant_line<detail::default_amount, Event...> adds{1, {}};
/// Events that subtract from a side of an invariant.
template <record... Event>
inline constexpr detail::invariant_line<detail::default_amount, Event...> subtracts{-1, {}};

/// An argument for invariant_builder::right(). The two sides of an invariant are compared separately for each aggregate id. With
/// matched_by(), an event of the right side is counted under the id in this member of the event. By default, an event is counted under the
/// id of the aggregate that recorded it.
template <class Member>
constexpr detail::id_member<Member> matched_by(Member member) {
  return {member};
}

/// Declares the two sides of an invariant, each with a label and the events that change it:
///   s.invariant("payments", "Each valid order has a payment.")
///       .left("orders", adds<ordered, order_cancel_reverted>, subtracts<order_canceled>)
///       .right("payments", adds<payment_approved>, subtracts<payment_canceled>);
template <class Amount>
class invariant_builder : detail::builder_base {
 public:
  invariant_builder(system_declaration& system, std::size_t at, Amount amount)
      : builder_base(system, at, "invariant", system.invariants.at(at).name), amount_(amount) {}

  /// Adds up this member of the events instead of counting the events. Call left() and right() after sums(), in the same expression.
  template <class Member>
  invariant_builder<Member> sums(Member member) {
    once("sums");
    if (has_call("left") || has_call("right")) report(sums_misplaced);
    return {*system_, at_, member};
  }
  template <class... Line>
  invariant_builder& left(std::string name, const Line&... lines) {
    begin_side("left");
    self().left = std::move(name);
    (add(invariant_side::left, lines, nullptr), ...);
    return *this;
  }
  template <class... Line>
  invariant_builder& right(std::string name, const Line&... lines) {
    begin_side("right");
    self().right = std::move(name);
    (add(invariant_side::right, lines, nullptr), ...);
    return *this;
  }
  template <class Member, class... Line>
  invariant_builder& right(std::string name, detail::id_member<Member> by, const Line&... lines) {
    begin_side("right");
    self().right = std::move(name);
    (add(invariant_side::right, lines, by.id), ...);
    return *this;
  }
  /// Declares that the data of one side comes from an external service, and is fetched by the work of this schedule (see
  /// schedule_builder::progress_from). The invariant's status then shows the time up to which the sides were compared. The invariant is not
  /// satisfied while the schedule's work is overdue.
  invariant_builder& compared_by(std::string schedule) {
    once("compared_by");
    self().compared_by = std::move(schedule);
    return *this;
  }

 private:
  static constexpr std::string_view sums_misplaced = "has a side to which sums does not apply; write .sums(…).left(…).right(…)";

  invariant_declaration& self() { return system_->invariants.at(at_); }
  void begin_side(std::string_view side) {
    once(side);
    if (std::same_as<Amount, detail::unit_amount> && has_call("sums")) report(sums_misplaced);
  }

  template <class Id, class Own, record... Event>
  void add(invariant_side side, const detail::invariant_line<Own, Event...>& line, Id id) {
    if constexpr (std::is_same_v<Own, detail::default_amount>)
      (add_event<Event>(side, line.sign, amount_, id), ...);
    else
      (add_event<Event>(side, line.sign, line.amount, id), ...);
  }
  template <record Event, class Counted, class Id>
  void add_event(invariant_side side, std::int64_t sign, Counted amount, Id id) {
    decltype(invariant_entry::id) id_in;
    if constexpr (!std::is_null_pointer_v<Id>)
      id_in = [=](const void* e) { return static_cast<std::uint64_t>(std::invoke(id, *static_cast<const Event*>(e))); };
    const auto amount_in = [=](const void* e) {
      return sign * static_cast<std::int64_t>(std::invoke(amount, *static_cast<const Event*>(e)));
    };
    detail::add_entry(self(), type_of<Event>(), side, amount_in, std::move(id_in));
  }

  Amount amount_;
};

/// Builds a system_declaration. Contexts, views and finders are stored by name, so they can be declared in any order.
class system_builder {
 public:
  /// `name` is the name of the system. The constructor is marked cold, so that the compiler spends little time optimizing the large
  /// function that declares a system.
  [[gnu::cold]] explicit system_builder(std::string name);
  system_builder(const system_builder&);
  system_builder(system_builder&&) noexcept;
  ~system_builder();

  /// Declares a context whose aggregates have this State. `name` identifies the context in settings, logs and stored data. `singular` and
  /// `collection` are the names in the HTTP API, such as "order" and "orders".
  template <record State>
  context_builder<State> context(std::string_view name, std::string_view singular, std::string_view collection) {
    auto& c = add_context(name, singular, collection, type_of<State>());
    if constexpr (requires(const State& s) { archived(s); })
      c.archived = [](const void* s) { return archived(*static_cast<const State*>(s)); };
    return {system_, c.index};
  }
  /// Declares a context without aggregates, which only owns views and notifications (messages to people). If the context was renamed,
  /// `stored_as` is the name under which it was first stored.
  void context(std::string name, std::string_view stored_as = {});
  /// Declares an external service. `url` is the default of the setting NAME.url. A service is also a context: it has an outbox and a
  /// bulkhead, and an operator can stop it.
  service_builder external(std::string name, std::string url = {});
  /// Declares that the system used to have a context with this stored name. Its aggregates are no longer served, but its records stay in
  /// the journal.
  void removed_context(std::string stored_name) { add_context(std::move(stored_name)).is_removed = true; }
  /// Declares that the system used to have events or commands with these stored names. They stay in the journal, and are read as records
  /// without fields. A replay skips such an event, so do not remove an event on which a state still depends.
  void removed_types(const std::vector<std::string>& stored_names);

  /// Declares a view (a read model) with rows of this type. `context` is the name of the context that owns the view. `singular` and
  /// `collection` are the names in the HTTP API.
  template <record Row>
  view_builder<Row> view(std::string_view context, std::string_view singular, std::string_view collection) {
    return {system_, add_view(context, singular, collection, type_of<Row>())};
  }
  /// Begins the declaration of the reactions to an event, as in whenever<payment_approved>().tell<make_drink>().
  template <record Event>
  policy_builder<Event> whenever() {
    return policy_builder<Event>(system_);
  }

  /// Declares a schedule, which sends a command at each due time of a cron expression (minute, hour, day of the month, month, day of the
  /// week). make(const due_time&) returns a Command or a std::optional<Command>.
  ///
  /// `cron` is the default of the setting NAME.cron; with an empty expression, the schedule never fires. `time_zone` is the default of the
  /// setting NAME.timeZone; an empty zone means node.timeZone.
  template <record Command, class Make>
  schedule_builder schedule(std::string name, std::string cron, Make make, std::string time_zone = {}) {
    return add_schedule({std::move(name), &type_of<Command>(), detail::erased_schedule<Command>(std::move(make))}, std::move(cron),
                        std::move(time_zone));
  }
  /// Sends a command once in the whole cluster when the system first runs on restored data. `make` is the same as for schedule().
  template <record Command, class Make>
  schedule_builder after_restore(std::string name, Make make) {
    return add_schedule({std::move(name), &type_of<Command>(), detail::erased_schedule<Command>(std::move(make)), false, true}, {}, {});
  }

  /// Declares an invariant (see invariant_declaration). `statement` is one sentence that says what must hold whenever no saga is in
  /// progress.
  invariant_builder<detail::unit_amount> invariant(std::string_view name, std::string_view statement);

  /// Declares these roles as staff, like the built-in roles of managers and operators. Staff have no quota, and an erasure does not remove
  /// their names. All other roles count as customers.
  void staff_roles(const std::vector<std::string>& roles);
  /// Declares a setting that operators can configure, and that rules read with given::setting().
  void setting(setting_declaration s);
  /// Declares that the system needs this module, so a program that lacks the module does not serve the system. A module's declare()
  /// function calls this.
  void needs_module(std::string name);
  /// Adds a boolean member with a constant value to every event in the event feed, for existing consumers that expect such a member.
  void add_event_attribute(std::string member, bool is);
  /// Formats HTTP responses as Spring Data REST does, for a system that replaces such a service (docs/reference/http.md).
  void spring_compatible() { system_.is_spring_compatible = true; }

  /// Finds the receiving context of each policy, validates the whole declaration, and returns it. Throws std::logic_error with one line for
  /// each mistake.
  system_declaration build() &&;

 private:
  context_declaration& add_context(std::string name);
  context_declaration& add_context(std::string_view name, std::string_view singular, std::string_view collection, const record_type& state);
  std::size_t add_view(std::string_view context, std::string_view singular, std::string_view collection, const record_type& row);
  schedule_builder add_schedule(schedule_declaration schedule, std::string cron, std::string time_zone);
  system_declaration system_;
};

}  // namespace crema
