#include "cluster/facade/view_awaiter.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/facade/gather.hpp"
#include "core/declaration/microservices.hpp"
#include "core/queries/read_sources.hpp"
#include "core/reads/unknown_outcome.hpp"

namespace crema::cluster {

namespace {

class view_awaiter : public std::enable_shared_from_this<view_awaiter> {
 public:
  view_awaiter(view_ports ports, view_read read, std::function<void(result<shard_mask>)> go)
      : ports_(std::move(ports)), read_(std::move(read)), go_(std::move(go)) {}

  void await_sources() {
    const auto others = view_.is_global() ? sources_ & ~read_.shards : shard_mask();
    if (others.none()) return await_steps();
    ports_.await_shards(others, [self = shared_from_this()](shard_mask failed, const std::optional<rejection>& why) {
      if (!why || self->go_on_without(failed, *why)) self->await_steps();
    });
  }

 private:
  // Returns whether the read may lack the changes of these shards. If it may not, rejects the read.
  bool go_on_without(shard_mask shards, const rejection& why) {
    stale_ |= shards;
    const auto own = mask_of(view_.microservice.shards(total_));
    const bool are_other_microservices = !system_.microservices.empty() && (shards & own).none();
    if (read_.accepts_older_data || are_other_microservices) return true;
    go_(why);
    return false;
  }

  void await_steps() {
    const auto contexts = source_contexts(system_, *read_.reads.collection);
    // In these views, the row with an aggregate's id depends on that aggregate alone.
    const bool has_ids_of_aggregates = view_.source || (view_.placement && view_.placement->kind == placement_kind::per_aggregate);
    const auto skipped = read_.missing | stale_;
    const auto start = [&](std::size_t i, auto done) {
      const query_scope of_source{collection_ref{false, contexts[i]}, has_ids_of_aggregates ? read_.reads.id : std::nullopt};
      ports_.facade.await_committed_steps(of_source, skipped, std::move(done));
    };
    gather<shard_mask>(contexts.size(), start, [self = shared_from_this()](const result<std::vector<shard_mask>>& of_contexts) {
      shard_mask silent;
      for (const auto some : *of_contexts) silent |= some;
      if (silent.none() || self->go_on_without(silent, unknown_transaction_outcome(self->ports_.facade, silent))) self->read_ends();
    });
  }

  void read_ends() {
    if (view_.source) return go_(stale_);
    if (!view_.is_global()) return await_rows({});
    const auto shards = shards_in(sources_ & ~stale_ & ~read_.missing);
    const auto start = [&](std::size_t i, auto done) {
      ports_.readers[shards[i]]->fetch_end([done](const result<std::uint64_t>& end) { done(end ? *end : std::uint64_t{0}); });
    };
    gather<std::uint64_t>(shards.size(), start, [self = shared_from_this(), shards](const result<std::vector<std::uint64_t>>& found) {
      std::vector<std::uint64_t> ends(self->total_);
      shard_mask silent;
      for (std::size_t i = 0; i < shards.size(); ++i) silent[shards[i]] = (ends[shards[i]] = (*found)[i]) == 0;
      const auto why = [&] {
        return rejection::overloaded(describe_unavailable(self->system_, silent, self->total_) + " Try again later.");
      };
      if (silent.none() || self->go_on_without(silent, why())) self->await_rows(ends);
    });
  }

  // The shards that are down, and that the view reads only for the causes of its events.
  shard_mask lost_causes() const {
    shard_mask down;
    const auto all = ports_.facade.shards();
    for (shard_id shard = 0; shard < total_; ++shard)
      down[shard] = microservice_of(system_, {shard, total_}) && all[shard]->others() != nullptr && all[shard]->others()->is_unavailable();
    return down;
  }

  void await_rows(const std::vector<std::uint64_t>& ends) {
    const auto shards = shards_in(read_.shards);
    const auto down = stale_ | lost_causes();
    const auto start = [&](std::size_t i, auto done) {
      const auto own = shard_mask().set(shards[i]);
      const auto accepts = read_.accepts_older_data;
      ports_.views[shards[i]]->await({view_.index, ends, down.any()}, [done, own, down, accepts](const result<view_freshness>& is) {
        if (is) return done(*is == view_freshness::current ? shard_mask() : down);
        accepts&& is.why().kind == rejection_kind::overloaded ? done(own) : done(is.why());
      });
    };
    gather<shard_mask>(shards.size(), start, [self = shared_from_this()](const result<std::vector<shard_mask>>& of_shards) {
      if (!of_shards) return self->go_(of_shards.why());
      for (const auto some : *of_shards) self->stale_ |= some;
      self->go_(self->stale_);
    });
  }

  const view_ports ports_;
  const view_read read_;
  const std::function<void(result<shard_mask>)> go_;
  const system_declaration& system_ = ports_.facade.system();
  const view_declaration& view_ = system_.views[read_.reads.collection->index];
  const shard_id total_ = static_cast<shard_id>(ports_.readers.size());
  const shard_mask sources_ = source_shards(system_, *read_.reads.collection, total_);
  shard_mask stale_;
};

}  // namespace

void await_current_view(view_ports ports, view_read read, std::function<void(result<shard_mask>)> go) {
  std::make_shared<view_awaiter>(std::move(ports), std::move(read), std::move(go))->await_sources();
}

}  // namespace crema::cluster
