#include "room.hpp"

namespace crema::hotel {

result<outcome> decide(const room&, const register_room& c, const given& g) {
  if (g.exists) return rejection::already("room", "registered");
  return record_event<room_registered>(c, status{room_status::registered});
}

result<outcome> decide(const room& s, const remove_room&, const given& g) {
  if (!g.exists) return rejection::no_such("room");
  return record_once<room_removed>(s, g, status{room_status::removed});
}

result<outcome> decide(const room& s, const check_room& c, const given& g) {
  const bool bookable = g.exists ? s.status == room_status::registered : !c.must_be_registered && !g.setting<bool>("requireRoom");
  if (!bookable) return rejection::invalid("roomId", "There is no room " + std::to_string(g.id) + " to book; see /rooms.");
  return nothing().answering<room_registered>(s);
}

}  // namespace crema::hotel
