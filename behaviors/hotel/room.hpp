// The room that a host offers.
//
// Pure; called by the room's entity, one message at a time.
#pragma once

#include <string>

#include <crema/decider.hpp>
#include <crema/not_blank.hpp>
#include "fields.hpp"

namespace crema::hotel {

enum class room_status : std::uint8_t { registered, removed };
constexpr auto texts(room_status) { return one_of("Registered", "Removed"); }

struct room_name {
  std::optional<std::string> name{};
  static field_list fields() { return {not_blank(field<&room_name::name>("name").length(0, 100))}; }
};

/// If true, the room must be registered even if hotel.requireRoom is off. A guest's booking sets it, because that booking takes its price
/// from the room.
struct must_be_registered {
  bool must_be_registered = false;
  static field_list fields() { return {field<&must_be_registered::must_be_registered>("mustBeRegistered")}; }
};

using room_facts = facts<price, host_id, room_name, status<room_status>>;

struct room_registered : event<"RoomRegistered", room_facts> {};
struct room_removed : event<"RoomRemoved", room_facts> {};

struct room : state<"room", room_facts> {};

struct register_room : command<"register_room", price, host_id, room_name> {};
struct remove_room : command<"remove_room"> {};
/// A booking sends this ask to check that the room can be booked, and to get the room's host and price. It changes nothing.
struct check_room : command<"check_room", must_be_registered> {};

// Records room_registered for a new room.
result<outcome> decide(const room&, const register_room&, const given&);
// Records room_removed, unless the room is already removed.
result<outcome> decide(const room&, const remove_room&, const given&);
// Replies with the room's details as a room_registered, without recording it. Rejects the ask if the room cannot be booked.
result<outcome> decide(const room&, const check_room&, const given&);

}  // namespace crema::hotel
