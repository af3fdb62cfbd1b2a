#include "storage/maintenance/intact_log.hpp"

#include <algorithm>
#include <map>

#include "storage/kv/log/log_recovery.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

bool may_be_log(const std::filesystem::path& directory, std::uint64_t id) try {
  return id_of_log(directory) == id;
} catch (const storage_error& e) {
  if (e.code() != storage_errc::corrupt) throw;
  return true;
}

// Collects the log entries of one stream after a position. As in Raft, an entry that repeats an index replaces the entries from that index
// on.
class surviving_entries {
 public:
  explicit surviving_entries(const state_position& place) : place_(place) {}

  void handle(bool follows_damage, const log_entry& e) {
    if (e.stream != place_.stream) return;
    if (e.kind == entry_kind::end) return found_.clear();
    if (!e.is_copy) found_.erase(found_.lower_bound(e.index), found_.end());
    if (e.kind != entry_kind::note && e.index > place_.index)
      found_.try_emplace(e.index, remain{{{e.stream, e.term, e.index, {}, e.kind}, std::string(e.payload)}, follows_damage});
  }

  // Moves the usable entries to `log`, and counts the other entries as lost. An entry that is now unreadable may have come from a new
  // leader, and may have replaced earlier entries. So an entry that follows the damage is used only if it has the same term as the last
  // usable entry before it.
  void move_to(intact_log& log) {
    for (auto& [index, r] : found_) {
      const bool is_known = !r.follows_damage || log.entries.empty() || log.entries.back().head.term == r.entry.head.term;
      if (is_known && index == place_.index + log.entries.size() + 1) {
        log.entries.push_back(std::move(r.entry));
        continue;
      }
      ++log.entries_lost;
      if (r.entry.head.kind == entry_kind::changes) log.last_lost = std::max(log.last_lost, last_sequence_in(r.entry.payload));
    }
  }

 private:
  struct remain {
    owned_entry entry;
    bool follows_damage;
  };
  const state_position place_;
  std::map<std::uint64_t, remain> found_;
};

}  // namespace

std::uint64_t last_sequence_in(std::string_view commit) {
  std::uint64_t next = 1;
  visit_changes(commit, [&](const change& c) {
    if (c.where == table::meta && c.key == next_sequence_key() && c.value) next = tail_number(*c.value);
  });
  return next - 1;
}

intact_log read_intact_log(const state_position& place, const std::filesystem::path& data) {
  intact_log log;
  const auto directory = find_log_directory(data);
  if (may_be_log(directory, place.log_id)) {
    surviving_entries remains(place);
    log.damage = find_damage(directory, {{place.stream, place.index}}, std::bind_front(&surviving_entries::handle, &remains, false),
                             std::bind_front(&surviving_entries::handle, &remains, true))
                     .what;
    remains.move_to(log);
  } else {
    log.damage = "The log in " + directory.string() +
                 " is missing, or belongs to other data. A shard from another node needs a copy of that "
                 "node's `log` in its directory";
  }
  if (place.closed && log.entries_lost == 0) log.damage.clear();
  return log;
}

}  // namespace crema::storage
