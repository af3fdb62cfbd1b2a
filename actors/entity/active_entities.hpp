// The aggregates of one partition that are in memory: which actor each one is, which of them nobody needs any more, and what waits for
// one that is restarted. An actor whose aggregate was passivated is pooled, to become the next one.
//
// Owned by the partition supervisor, whose thread runs all of this.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "actors/entity/entity.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

class active_entities {
 public:
  active_entities(base_actor& owner, services& shared, const context_declaration& context, fence guard)
      : owner_(owner), shared_(shared), context_(context), guard_(guard) {}

  /// The number of the aggregate that `to` names; a new one where nobody has its key. Throws where the index cannot be read.
  std::uint64_t id_of(const storage::address& to);
  bool contains(std::uint64_t id) const { return slots_.contains(id); }
  /// To the aggregate with the number `d->to.id`, which is activated where it is not in memory.
  void deliver(delivery_ptr d);

  /// Whether the actor that says so is still the aggregate with this number.
  bool is_current(std::uint64_t id, std::uint64_t incarnation) const;
  /// The delivery at which its handler failed is the first that it gets after its restart.
  void deliver_first_after_restart(std::uint64_t id, delivery_ptr d);
  /// Its actor has ended. Says how often it failed lately; restart() brings it back.
  std::uint32_t mark_failed(std::uint64_t id);
  void restart(std::uint64_t id);
  /// The aggregate that an actor was when it ended; nothing where that is none of these.
  std::optional<std::uint64_t> ended(const entity_ended& m);

  /// Passivates those that were not used for long.
  void sweep();
  void kill_all();

 private:
  enum class slot_state : std::uint8_t { active, restarting };
  struct worker {
    caf::actor handle;
    std::uint64_t incarnation = 0;
    std::shared_ptr<entity_gauge> gauge;
    std::uint64_t sent = 0;        // deliveries, in its whole life
    bool knows_aggregate = false;  // which it has become; it is told with the first delivery
  };
  // Bytes count here: there is one for each active aggregate, and with its links in the list it fills 128.
  struct slot {
    std::uint64_t id = 0;
    worker by;
    slot_state state = slot_state::active;
    std::uint32_t failures = 0;
    std::string key;
    std::int64_t used_ms = 0;
    std::unique_ptr<std::list<delivery_ptr>> waiting;  // while it is not active

    std::list<delivery_ptr>& waiting_list() {
      if (!waiting) waiting = std::make_unique<std::list<delivery_ptr>>();
      return *waiting;
    }
  };
  using place = std::list<slot>::iterator;
  using id_map = boost::unordered_flat_map<std::string, std::uint64_t, std::hash<std::string>>;

  place activate(std::uint64_t id, const std::string& key);
  void start(slot& s);
  void hand_over(slot& s, delivery_ptr d);
  void touch(place p);
  void to_the_back(place p) { by_use_.splice(by_use_.end(), by_use_, p); }
  void count_active();
  template <class Map>
  bool make_room_in(Map& cache) const;
  bool too_many_active() const;
  bool is_idle(const slot& s) const;
  void passivate_or_requeue(place p);
  void make_room();

  base_actor& owner_;
  services& shared_;
  const context_declaration& context_;
  const fence guard_;
  std::list<slot> by_use_;                                            // least recently used first
  boost::unordered_flat_map<std::uint64_t, place> slots_;             // by number
  id_map ids_by_key_;                                                 // of active ones whose key may not be in the index yet
  id_map stored_ids_;                                                 // as the index had them; a key keeps its number
  boost::unordered_flat_map<std::uint64_t, aggregate_state> cached_;  // of passivated ones; never of one that has a slot
  std::int64_t counted_ = 0;                                          // slots, as the node's figures have them
  std::vector<worker> pooled_;
  std::uint64_t incarnations_ = 0;
};

}  // namespace crema::actors
