#include "cluster/router/shard_router.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include <crema/placement.hpp>
#include "actors/dispatch/delivery.hpp"
#include "cluster/facade/command_forwarder.hpp"
#include "cluster/facade/intent_resolver.hpp"
#include "cluster/facade/reopening_state.hpp"
#include "cluster/facade/view_awaiter.hpp"
#include "cluster/facade/watermark_advancer.hpp"
#include "cluster/router/added_page.hpp"
#include "cluster/router/merged_status.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/queries/read_sources.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "core/reports/health_report.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/shard_set.hpp"

namespace crema::cluster {

namespace {

// Collects the results of concurrent operations. `open` is the number of operations. When all of them have completed, the collector calls
// `done` with the first rejection, if any.
class result_collector {
 public:
  result_collector(std::size_t open, std::function<void(std::optional<rejection>)> done) : open_(open), done_(std::move(done)) {}
  void add(std::optional<rejection> why) {
    unique_lock lock(mutex_);
    if (why && !why_) why_ = std::move(why);
    if (--open_ > 0) return;
    auto first = std::move(why_);
    lock.unlock();
    done_(std::move(first));
  }

 private:
  mutex mutex_;
  std::size_t open_ GUARDED_BY(mutex_);
  std::optional<rejection> why_ GUARDED_BY(mutex_);
  const std::function<void(std::optional<rejection>)> done_;
};

rejection still_starting(completion progress = completion::not_done) {
  return without_leader("This node is still starting, and has not reached all shards yet", progress);
}

}  // namespace

void shard_router::ask_in(shard_id shard, command_request request, response_handler on_answer) {
  if (!all_.is_down(shard)) return shards_[shard]->ask(std::move(request), std::move(on_answer));
  const auto cause = capitalized(describe_shard(system(), {shard, all_.count()})) + " is unavailable";
  on_answer({without_leader(cause, progress_before(request)), {}, false});
}

// If a command creates an aggregate and no placement rule chooses its shard, any shard of the bounded context will do. If the request has
// an idempotency key, the key selects the shard, so that a retry finds the stored response.
result<shard_id> shard_router::shard_for(const command_request& request) {
  if (all_.is_starting()) return still_starting(progress_before(request));
  const auto& context = system().contexts[request.context];
  if (request.id) return all_.shard_of_aggregate(context.index, *request.id);
  std::optional<shard_id> placed;
  try {
    placed = process::run_step(
        {request.command.type().name, context.name, 0, actors::identity_of_request(request.idempotency, request.trace), request.sender},
        [&] { return context.shard_for(0, request.command, all_.count()); });
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error,
                   "computing the shard for a command threw an exception, so the request fails; check the context's placement",
                   {{"context", context.name}, {"error", e.what()}});
    const auto why = "The context '" + context.name + "' failed to handle the request.";
    return progress_before(request) == completion::unknown ? rejection::internal(why) : rejection::failed(why);
  }
  const auto own = context.microservice.shards(all_.count());
  const auto by_key = [&](const idempotency_key& k) {
    return all_.given.shard_map != nullptr ? all_.given.shard_map->of_request(context.index, k) : storage::shard_of_key(k, own);
  };
  if (placed) return *placed;
  return request.idempotency ? by_key(*request.idempotency) : own.of(random_.next());
}

void shard_router::ask(command_request request, response_handler on_answer) {
  const auto shard = shard_for(request);
  shard ? ask_in(*shard, std::move(request), std::move(on_answer)) : on_answer({shard.why(), {}, false});
}

bool shard_router::spans_shards(const query_scope& reads) const noexcept {
  const auto from = *reads.collection;
  if (all_.is_global(from)) return source_shards(system(), from, all_.count()).count() > 1;
  return shards_of(system(), from, all_.count()).count > 1 && (!reads.id || all_.adds_up(from));
}

void shard_router::open_state(state_request wanted, state_handler done) {
  if (all_.given.readers.empty()) return system_facade::open_state(std::move(wanted), std::move(done));
  const auto raise = [this](shard_range of) { all_.given.advancer->raise_watermarks(of, [] {}); };
  const auto port_of = [this](shard_pins pins) { return std::make_shared<routed_rows>(all_, std::move(pins)); };
  open_reopening_state({*this, all_.given.readers, raise}, std::move(wanted), port_of, std::move(done));
}

void shard_router::await_view(const query_scope& reads, shard_mask missing, bool accepts_older_data,
                              std::function<void(result<shard_mask>)> resume) {
  if (all_.given.views.empty()) return resume(shard_mask());
  const auto await_sources = [this](shard_mask wanted, auto done) { await_shards(wanted, {}, std::move(done)); };
  await_current_view({*this, all_.given.readers, all_.given.views, await_sources},
                     {reads, mask_of(all_.shards_for(reads)) & ~missing, missing, accepts_older_data}, std::move(resume));
}

void shard_router::fetch(collection_ref from, std::uint64_t id, row_handler done) {
  if (all_.is_starting()) return done(still_starting(), {});
  const auto all = from.view ? all_.shards_for({from, id}) : shard_range{all_.shard_of_aggregate(from.index, id), 1};
  if (all.count > 1) return fetch_parts(all, from, id, std::move(done));
  if (all_.is_down(all.first)) return done(all_.unavailable(all.first), {});
  auto& home = *shards_[all.first];
  if (from.view) return home.fetch(from, id, std::move(done));
  if (!home.may_lag()) return fetch_after_steps(from, id, std::move(done));
  // The shard returns the row together with a flag that says whether the row has an intent. Reading a row without an intent therefore takes
  // only one round trip.
  home.fetch(from, id, [this, from, id, done = std::move(done)](result<std::optional<stored_row>> row, shard_mask pending) mutable {
    pending.any() ? fetch_after_steps(from, id, std::move(done)) : done(std::move(row), {});
  });
}

// If the outcome of an intent stays unknown, `done` receives a rejection, together with the shards that have not answered.
void shard_router::fetch_after_steps(collection_ref from, std::uint64_t id, row_handler done) {
  await_committed_steps({from, id}, {},
                        [this, &home = all_.facade_of(from.index, id), from, id, done = std::move(done)](shard_mask silent) {
                          if (silent.any()) return done(unknown_transaction_outcome(*this, silent), silent);
                          try {
                            home.fetch(from, id, [done](result<std::optional<stored_row>> row, shard_mask) { done(std::move(row), {}); });
                          } catch (const query_rejected& e) { done(e.why(), {}); } catch (const std::exception& e) {
                            done(rejection::internal(e.what()), {});
                          }
                        });
}

void shard_router::await_committed_steps(const query_scope& reads, shard_mask missing, std::function<void(shard_mask)> resume) {
  if (all_.given.intents == nullptr || (reads.collection && reads.collection->view)) return resume({});
  const auto all = all_.shards_for(reads);
  shard_mask among;
  for (auto shard = all.first; shard < all.end(); ++shard) among[shard] = !missing[shard];
  // A read of an event stream must also wait until the shards' watermarks have risen. A shard's watermark is the lowest sequence at which
  // it may still append a record. The merged stream ends at the lowest watermark, so it would not yet show committed changes above that.
  if (reads.is_stream && all.count > 1 && all_.given.advancer != nullptr && missing.none())
    resume = [this, all, next = std::move(resume)](shard_mask pending) {
      all_.given.advancer->raise_watermarks(all, [next, pending] { next(pending); });
    };
  if (!reads.collection) return all_.given.intents->await_steps({.all_intents = true}, among, missing, std::move(resume));
  all_.given.intents->await_steps({resource_of(system(), *reads.collection).id.id, reads.id.value_or(0), reads.key}, among, missing,
                                  std::move(resume));
}

// Asks all shards concurrently for a row of a view. If the view's rows are sums over the shards, the partial rows from all shards are
// added. Otherwise the first shard that has the row provides the response, so the other shards need not be available.
void shard_router::fetch_parts(shard_range of, collection_ref from, std::uint64_t id, row_handler done) {
  struct found_parts {
    explicit found_parts(row_handler callback) : done(std::move(callback)) {}
    crema::mutex mutex;
    std::optional<stored_row> row GUARDED_BY(mutex);
    row_handler done GUARDED_BY(mutex);  // empty after it has been called
  };
  const auto found = std::make_shared<found_parts>(std::move(done));
  const auto answer = [found](std::optional<rejection> why) {
    unique_lock lock(found->mutex);
    const auto callback = std::exchange(found->done, nullptr);
    auto row = std::exchange(found->row, std::nullopt);
    lock.unlock();
    if (callback) why ? callback(std::move(*why), {}) : callback(std::move(row), {});
  };
  const auto all = std::make_shared<result_collector>(of.count, answer);
  for (auto shard = of.first; shard < of.end(); ++shard)
    all_.is_down(shard) ? all->add(all_.unavailable(shard))
                        : shards_[shard]->fetch(from, id, [=, this](result<std::optional<stored_row>> part, shard_mask) {
                            if (!part) return all->add(part.why());
                            const bool is_whole = *part && !all_.adds_up(from);
                            try {
                              const lock_guard lock(found->mutex);
                              if (!is_whole || !found->row) add_part(system().views[from.index], found->row, std::move(*part));
                            } catch (const query_rejected& e) { return all->add(e.why()); }
                            is_whole ? answer(std::nullopt) : all->add(std::nullopt);
                          });
}

// A read that needs only one shard waits for that shard's next leader, unless the shard is down. The read waits even if an earlier request
// has timed out and has marked the shard as unavailable.
void shard_router::await_linearizable_of(const query_scope& reads, std::function<void(std::optional<rejection>)> resume) {
  if (all_.is_starting()) return resume(still_starting());
  const auto all = all_.shards_for(reads);
  if (reads.is_stream && all.count > 1 && all_.given.advancer != nullptr)
    resume = [this, all, next = std::move(resume)](std::optional<rejection> why) {
      why ? next(std::move(why)) : all_.given.advancer->raise_watermarks(all, [next] { next(std::nullopt); });
    };
  if (all.count == 1 && !all_.is_down(all.first)) return shards_[all.first]->await_linearizable(std::move(resume));
  await_shards(mask_of(all), {}, [resume = std::move(resume)](shard_mask, std::optional<rejection> why) { resume(std::move(why)); });
}

void shard_router::await_shards(shard_mask wanted, shard_mask skipped, std::function<void(shard_mask, std::optional<rejection>)> resume) {
  const auto missing = std::make_shared<std::atomic<std::uint64_t>>(0);
  const auto all =
      std::make_shared<result_collector>(wanted.count(), [this, missing, resume = std::move(resume)](std::optional<rejection> why) {
        const shard_mask shards(missing->load());
        resume(shards, why ? std::optional(all_.with_missing_shards(shards, std::move(*why))) : std::nullopt);
      });
  for (const auto shard : shards_in(wanted)) {
    // If the wait for a shard fails, mark the shard as unavailable, so that later requests fail at once. Do not mark a shard that is in
    // `skipped`. No request has timed out on such a shard, so other requests should still wait for the shard's next leader.
    auto on_shard_result = [all, missing, shard,
                            others = skipped[shard] ? nullptr : shards_[shard]->others()](std::optional<rejection> why) {
      if (why) *missing |= std::uint64_t{1} << shard;
      if (why && others != nullptr) others->mark_unavailable();
      all->add(std::move(why));
    };
    skipped[shard] || is_unavailable(*shards_[shard]) ? on_shard_result(all_.is_down(shard) ? has_too_few_nodes() : has_no_leader())
                                                      : shards_[shard]->await_linearizable(std::move(on_shard_result));
  }
}

// A read of reference data (shared lookup data, such as a menu) succeeds while any shard is available, because every shard has a copy of
// these data.
void shard_router::await_available_shards(const query_scope& reads, std::function<void(result<shard_mask>)> resume) {
  if (all_.is_starting()) return resume(still_starting());
  const bool has_copies = reads.collection && !reads.collection->view && system().contexts[reads.collection->index].is_reference_data;
  const auto wanted = all_.shards_for(reads.is_stream ? reads : query_scope{has_copies ? std::nullopt : reads.collection});
  const auto skipped = reads.is_stream ? all_.leaderless_shards_in(wanted) : shard_mask();
  await_shards(mask_of(wanted), skipped.count() < wanted.count ? skipped : shard_mask(),
               [wanted, resume = std::move(resume)](shard_mask missing, std::optional<rejection> why) {
                 missing.count() < wanted.count ? resume(missing) : resume(std::move(*why));
               });
}

std::int64_t shard_router::lag_ms() const noexcept {
  std::int64_t most = 0;
  for (const auto* const s : shards_) most = std::max(most, s->lag_ms());
  return most;
}

std::unique_ptr<subscription> shard_router::subscribe(std::function<void()> wake) {
  struct of_all final : subscription {
    std::vector<std::unique_ptr<subscription>> each;
  };
  auto all = std::make_unique<of_all>();
  for (auto* const s : shards_) all->each.push_back(s->subscribe(wake));
  if (all_.given.advancer != nullptr) all->each.push_back(all_.given.advancer->subscribe(wake));
  return all;
}

bool shard_router::ready() const noexcept {
  return !all_.is_starting() && all_.given.has_joined() && std::ranges::any_of(shards_, &shard_facade::ready);
}

bool shard_router::live() const noexcept {
  return std::all_of(shards_.begin(), shards_.end(), [](const auto* s) { return s->live(); });
}

health_report shard_router::health() const {
  health_report all;
  for (std::size_t shard = 0; shard < all_.count(); ++shard) all.add_shard(shard, shards_[shard]->health());
  return all;
}

nlohmann::json shard_router::cluster_status() const {
  std::vector<reports::cluster_shard> of_each;
  shard_mask down;
  for (shard_id shard = 0; shard < all_.count(); ++shard) {
    const auto status = shards_[shard]->cluster_status();
    if (status.is_null()) return nullptr;  // the node runs standalone
    of_each.push_back(reports::read<reports::cluster_shard>(status));
    down[shard] = all_.is_down(shard);
  }
  auto all = merge_cluster_status(of_each);
  add_microservices(all, system(), down);
  return reports::write(all);
}

// Backs up all shards after a linearizable read of each. The shards' copies therefore include all records that were acknowledged before the
// call, and the records that caused them. A copy may also include a later record whose cause is missing from another shard's copy. A
// restore discards such records.
void shard_router::backup(const backup_request& wanted, std::function<void(std::optional<rejection>)> done) {
  await_linearizable([this, wanted, done = std::move(done)](std::optional<rejection> why) {
    if (why) return done(std::move(why));
    const auto all = std::make_shared<result_collector>(all_.count(), done);
    for (auto* const s : shards_) s->backup(wanted, [all](std::optional<rejection> failed) { all->add(std::move(failed)); });
  });
}

}  // namespace crema::cluster
