// The hotel's fields and their limits. Each is defined once, and composed into records.
//
// A booking's payment and its row in mypages have the same id as the booking. The field `bookId` is different: it is an id that the client
// may choose, and it defaults to the booking's id.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/record.hpp>

namespace crema::hotel {

inline constexpr std::int64_t price_max = 1'000'000'000'000;

template <class Id>
struct book_id_as {
  Id book_id{};
  static field_list fields() {
    return {field<&book_id_as::book_id>("bookId").at_least(1).described_as(
        "The client's id for the booking; by default the booking's own id.")};
  }
};
using book_id = book_id_as<std::int64_t>;
using book_id_if_any = book_id_as<std::optional<std::int64_t>>;

struct room_id {
  std::int64_t room_id = 0;
  static field_list fields() {
    return {field<&room_id::room_id>("roomId").mandatory().at_least(1).described_as("The id of the room.").with_example("1")};
  }
};

struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price").mandatory().at_least(0).at_most(price_max).with_example("1500")}; }
};

struct host_id {
  std::optional<std::int64_t> host_id{};
  static field_list fields() {
    return {field<&host_id::host_id>("hostId").at_least(1).described_as("The host of the room.").with_example("2")};
  }
};

struct guest_id {
  std::optional<std::int64_t> guest_id{};
  static field_list fields() {
    return {field<&guest_id::guest_id>("guestId").at_least(1).identifies_person().described_as("The guest.").with_example("3")};
  }
};

struct start_date {
  calendar_date start_date{};
  static field_list fields() {
    return {field<&start_date::start_date>("startDate").mandatory().described_as("The day of arrival.").with_example("\"2021-05-05\"")};
  }
};

struct end_date {
  calendar_date end_date{};
  static field_list fields() {
    return {field<&end_date::end_date>("endDate")
                .mandatory()
                .described_as("The day of departure: after the day of arrival.")
                .with_example("\"2021-05-08\"")};
  }
};

/// The id of the booking's aggregate, as opposed to `book_id`, which the client may choose.
struct booking {
  std::int64_t booking = 0;
  static field_list fields() { return {field<&booking::booking>("booking")}; }
};

/// The details of the stay that a payment pays for.
using paid_stay = facts<book_id, room_id, guest_id, host_id, price, start_date, end_date>;

}  // namespace crema::hotel
