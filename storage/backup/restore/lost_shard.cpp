#include "storage/backup/restore/lost_shard.hpp"

#include <algorithm>
#include <map>

#include "storage/backup/restore/replay.hpp"
#include "storage/journal/journal_follower.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/lost_records.hpp"
#include "storage/tables/restore_marks.hpp"

namespace crema::storage {

namespace {

// More than a shard writes between two uploads, or ahead of the others.
constexpr std::uint64_t sequences_skipped = 10'000'000;
constexpr std::uint64_t numbers_skipped = 1000;

// A sender consumes a message at a later sequence than its receiver records it. What has not been consumed is still sent by its sender.
void add_lost_arrivals(transaction& tx, const data_source& from, shard_id lost, const type_catalog& types) {
  std::uint64_t number = 0;
  for (shard_id sender = 0; sender < from.size(); ++sender) {
    if (sender == lost) continue;
    const auto now = from[sender]->read();
    record_ptr sent;
    journal_follower(types, from.cut.ends[lost]).for_each(*now, [&](const record_ptr& r) {
      std::map<std::uint16_t, std::string> by_context;
      for (const auto& c : r->consumed) {
        if (destination_shard(c.where) != lost) continue;
        if (!sent || sent->sequence != c.id.sequence) sent = read_record(*now, c.id.sequence, types);
        if (!sent)
          throw storage_error(storage_errc::corrupt, "record " + std::to_string(r->sequence) + " consumes a message that was never sent");
        encode_message(sent->messages.at(c.id.index - 1), by_context[c.where.context], types);
      }
      for (auto& [context, messages] : by_context) put_lost_arrivals(tx, number++, {sender, types.contexts[context], std::move(messages)});
    });
  }
}

// Records that replace the intents of committed chains. Their roots may have consumed their verdicts, and will not send them again.
std::vector<std::shared_ptr<journal_record>> committed_intents(const data_source& from, shard_id lost, const snapshot& copy,
                                                               const type_catalog& types) {
  auto intents = read_open_records(copy, types);
  std::erase_if(intents, [](const auto& r) { return !r->intent || !r->intent->chain; });
  for (shard_id shard = 0; shard < from.size() && !intents.empty(); ++shard) {
    if (shard == lost) continue;
    journal_follower(types, intents.front()->sequence).for_each(*from[shard]->read(), [&](const record_ptr& root) {
      for (const auto& r : intents)
        if (root->verdict == r->intent->chain) r->root = {shard, root->sequence};
    });
  }
  std::erase_if(intents, [](const auto& r) { return !r->root; });
  std::ranges::stable_sort(intents, {}, [](const auto& r) { return r->root->sequence; });
  for (const auto& r : intents) {
    r->consumed = {r->open_ref()};
    r->intent->chain.reset();
  }
  return intents;
}

}  // namespace

void resume_lost_shard(const data_source& from, shard_id shard, store& copy, const system_declaration& system, timestamp now) {
  const auto types = system.catalog();
  const auto first_lost = from.cut.ends.at(shard);
  const auto filler = std::make_shared<journal_record>();
  filler->sequence = std::ranges::max(from.cut.ends) + sequences_skipped;
  for (merged_log log(from, first_lost - 1); const auto next = log.next();)
    if (next->shard == shard) filler->at = decode_head(next->raw.sequence, next->raw.body, types).at;
  const job_options quietly = [](const std::string&, std::uint64_t) {};
  const auto intents = committed_intents(from, shard, *copy.read(), types);
  replay journal(copy, system, quietly, replay::onto::copy);
  journal.take({filler});
  for (auto sequence = filler->sequence; const auto& r : intents) {
    r->sequence = ++sequence;
    journal.take({r});
  }
  (void)journal.finish();

  const auto tx = copy.write();
  put_lost_records(*tx, first_lost, filler->sequence);
  add_lost_arrivals(*tx, from, shard, types);
  for (const auto& c : system.contexts) {
    const auto named = from.cut.last_numbers.contains(c.index) ? from.cut.last_numbers.at(c.index) : 0;
    if (const auto last = std::max(named, read_number(*tx, table::meta, counter_key(c.id)).value_or(0)); last > 0)
      tx->put(table::meta, counter_key(c.id), number_key(last + numbers_skipped * from.size()));
  }
  record_restore(*tx, {now, filler->at});
  tx->commit();
}

}  // namespace crema::storage
