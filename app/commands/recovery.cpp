#include "app/commands/recovery.hpp"

#include <algorithm>
#include <deque>
#include <iterator>

#include "actors/store_readers.hpp"
#include "app/commands/clustered_system.hpp"
#include "base/process/process.hpp"
#include "behaviors/systems.hpp"
#include "http/feed/group.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/history.hpp"
#include "storage/tables/layout.hpp"

namespace crema::commands {

namespace {

// A shard that does not run. It collects the notes that it is to write.
class offline_feed final : public feed_source {
 public:
  offline_feed(const system_declaration& system, const storage::store& from) : stored_(system, from, nullptr) {}

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override { return stored_.scan(from, visit); }
  value decode(std::string_view& encoded) const override { return stored_.decode(encoded); }
  notes read_notes(std::string_view prefix) const override { return stored_.read_notes(prefix); }
  std::uint64_t term() const override { return 1; }
  bool write_notes(std::uint64_t, notes changed, std::function<void(bool)> done) override {
    std::ranges::move(changed, std::back_inserter(written));
    done(true);
    return true;
  }

  notes written;

 private:
  const actors::stored_feed stored_;
};

using store_list = std::vector<std::unique_ptr<storage::store>>;

// The first shard has the offsets of all. A group whose offset is beyond the end of a partition would skip the next events there.
feed_source::notes rewound_offsets(const system_declaration& system, const store_list& stores) {
  const auto shards = static_cast<std::uint32_t>(stores.size());
  std::deque<offline_feed> sources;
  std::deque<feed::shard_index> indexes;
  for (std::uint32_t s = 0; s < shards; ++s)
    indexes.emplace_back(sources.emplace_back(system, *stores[s]), system.contexts.size(), s, shards);
  offline_feed first(system, *stores.front());
  const feed::feed_settings settings;
  feed::coordinator groups(settings, {&first});
  (void)groups.is_active(0);
  for (const auto& [name, g] : groups.all())
    for (const auto offsets = g.offsets.front(); const auto& [at, committed] : offsets) {
      const auto& [key, partition] = at;
      const bool is_alias = key.find('=') != std::string::npos;  // then its key is its definition
      const feed::topic_list topics({{&system, shards}}, is_alias ? std::vector{key} : std::vector<std::string>{});
      const auto* const t = is_alias ? &topics.all().back() : topics.find(key);
      if (t == nullptr || !t->has(partition)) continue;
      auto& index = indexes[t->shard_of(partition)];
      while (!index.count()) {}
      if (const auto end = index.end_of(t->select(partition)); committed.offset > end)
        groups.commit(name, {{t, partition, feed::committed_offset{end, committed.metadata}}}, [](feed::group_error) {});
    }
  return std::move(first.written);
}

struct shard_ends {
  std::vector<std::uint64_t> next_sequences;
  std::size_t contexts = 0;
  feed_source::notes offsets;  // for the first shard, in the order in which they are to be written
};

shard_ends read_ends(const std::vector<std::filesystem::path>& shards, storage::node_store_options options) {
  options.state.read_only = true;
  shard_ends ends;
  store_list stores;
  for (const auto& shard : shards) {
    stores.push_back(cluster::read_replica(replica_parts_of(shard, options)));
    if (!stores.back()) storage::refuse_format("There is no replica of a cluster in " + shard.string() + ".");
    ends.next_sequences.push_back(storage::next_sequence(*stores.back()->read()));
  }
  for (const auto& s : stores)
    if (const std::optional<std::string> name(s->read()->get(storage::table::meta, "system")); name) {
      const auto system = find_system(*name);
      ends.contexts = system.contexts.size();
      ends.offsets = rewound_offsets(system, stores);
      break;
    }
  return ends;
}

}  // namespace

void recover_shards(const std::vector<std::filesystem::path>& shards, const storage::node_store_options& options) {
  auto ends = shards.size() > 1 ? read_ends(shards, options) : shard_ends{};
  for (const auto& shard : shards)
    cluster::make_only_member(replica_parts_of(shard, options), [&](storage::transaction& tx) {
      if (!tx.get(storage::table::meta, "history")) return;  // no leader has begun this shard yet
      storage::begin_history(tx, process::random_number());
      storage::rewind_arrivals(tx, ends.next_sequences, ends.contexts);
      for (const auto& [key, bytes] : std::exchange(ends.offsets, {}))
        tx.put(storage::table::meta, std::string(storage::feed_notes_prefix) + key, bytes);
    });
}

}  // namespace crema::commands
