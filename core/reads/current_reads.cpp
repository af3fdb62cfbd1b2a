#include "core/reads/current_reads.hpp"

#include <utility>

#include "core/reads/unknown_outcome.hpp"

namespace crema {

void await_acknowledged(system_facade& facade, const query_scope& reads, read_tolerance tolerates,
                        std::function<void(result<read_gaps>)> go) {
  auto with_shards = [&facade, reads, tolerates, go = std::move(go)](const result<shard_mask>& missing) {
    if (!missing) return go(missing.why());
    if (reads.collection && reads.collection->view)
      return facade.await_view(reads, *missing, tolerates.accepts_older_data, [go, missing = *missing](const result<shard_mask>& stale) {
        stale ? go(read_gaps{.missing = missing, .stale = *stale}) : go(stale.why());
      });
    if (!tolerates.awaits_steps) return go(read_gaps{*missing});
    facade.await_committed_steps(reads, *missing, [go, missing = *missing](shard_mask pending) { go(read_gaps{missing, pending}); });
  };
  if (tolerates.skips_unavailable_shards) return facade.await_available_shards(reads, std::move(with_shards));
  facade.await_linearizable_of(
      reads, [next = std::move(with_shards)](const std::optional<rejection>& why) { why ? next(*why) : next(shard_mask()); });
}

// NOLINTNEXTLINE(misc-no-recursion): once for each collection
void open_current_state(system_facade& facade, state_request wanted, std::size_t awaited, state_handler done) {
  if (wanted.is_local || awaited >= wanted.collections.size()) return facade.open_state(std::move(wanted), std::move(done));
  const query_scope next{wanted.collections[awaited]};
  await_acknowledged(facade, next, {},
                     [&facade, wanted = std::move(wanted), awaited, done = std::move(done)](const result<read_gaps>& gaps) {
                       if (!gaps) return done(gaps.why());
                       if (const auto silent = gaps->pending | gaps->stale; silent.any())
                         return done(unknown_transaction_outcome(facade, silent));
                       open_current_state(facade, wanted, awaited + 1, done);
                     });
}

}  // namespace crema
