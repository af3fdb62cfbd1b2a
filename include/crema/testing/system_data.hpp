// Read access to a running system's stored data, from a test_node or in a final check of a simulation.
//
// The functions find a collection by the type of its rows. If two collections have the same row type, also pass the collection's name, as
// in rows<total>("dailyTotals"). An unknown type, collection or finder throws a `failure` that lists the valid choices.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/system_client.hpp>
#include <crema/testing/expect.hpp>

namespace crema {
class system_facade;
}

namespace crema::testing {

class virtual_node;

/// An event, and the id of the aggregate that recorded it.
template <class Event>
struct recorded_event {
  std::uint64_t id = 0;
  timestamp at;
  Event event;
};

class system_data {
 public:
  virtual ~system_data() = default;

  /// Returns all rows of a collection, by id. If Row is the state of a context, these are the aggregates that are not archived.
  template <record Row>
  std::map<std::uint64_t, Row> rows(std::string_view collection = {}, call_site where = call_site()) const {
    return typed<Row>(list(type_of<Row>(), collection, where));
  }
  /// Returns the aggregate or the view's row with this id. Throws a `failure` if there is none.
  template <record Row>
  Row row(std::uint64_t id, std::string_view collection = {}, call_site where = call_site()) const {
    return as<Row>(get(type_of<Row>(), collection, id, where));
  }
  /// Returns the rows that a declared search (finder) or sum gives, by id: find<order>("findByStatus", {"Paid"}).
  template <record Row>
  std::map<std::uint64_t, Row> find(std::string_view finder, std::initializer_list<finder_argument> arguments,
                                    std::string_view collection = {}, call_site where = call_site()) const {
    return typed<Row>(search(type_of<Row>(), collection, finder, arguments, where));
  }

  /// Returns all events in the event feed, oldest first. events<Event>() returns only the events of one type.
  std::vector<recorded_event<value>> events() const;
  template <record Event>
  std::vector<recorded_event<Event>> events() const {
    std::vector<recorded_event<Event>> found;
    for (const auto& e : events())
      if (const auto* one = e.event.template as<Event>()) found.push_back({e.id, e.at, *one});
    return found;
  }
  /// Returns the notifications (messages to people) that were delivered, oldest first. A notification that was delivered again after a
  /// crash is listed once.
  std::vector<notification> notifications() const;
  /// Returns one sentence for each dead letter, with its command and the reason for the failure.
  std::vector<std::string> dead_letters() const;

 protected:
  virtual const system_facade& facade() const = 0;
  virtual std::vector<virtual_node*> shards() const = 0;

 private:
  std::vector<reference_row> list(const record_type& row, std::string_view collection, call_site where) const;
  value get(const record_type& row, std::string_view collection, std::uint64_t id, call_site where) const;
  std::vector<reference_row> search(const record_type& row, std::string_view collection, std::string_view finder,
                                    std::initializer_list<finder_argument> arguments, call_site where) const;
  template <record Row>
  static std::map<std::uint64_t, Row> typed(const std::vector<reference_row>& all) {
    std::map<std::uint64_t, Row> by_id;
    for (const auto& one : all) by_id.emplace(one.id, *one.state.template as<Row>());
    return by_id;
  }
};

}  // namespace crema::testing
