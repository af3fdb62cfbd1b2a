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
#include "cluster/router/merged_events.hpp"
#include "cluster/router/merged_groups.hpp"
#include "cluster/router/merged_page.hpp"
#include "cluster/router/merged_status.hpp"
#include "core/base/process/mutex.hpp"
#include "core/base/process/step.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/queries/read_sources.hpp"
#include "core/queries/row_matcher.hpp"
#include "core/queries/row_order.hpp"
#include "core/reads/row_lookup.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "core/reports/health_report.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/maintenance/shard_set.hpp"
#include "storage/tables/reference_part.hpp"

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

bool is_unavailable(const shard_facade& shard) { return shard.others() != nullptr && shard.others()->is_unavailable(); }

rejection has_no_leader() {
  return rejection::overloaded(
      "No leader is known, because this node has not reached a majority of the shard's replicas. Try again later.");
}
rejection has_too_few_nodes() { return rejection::overloaded("Too few of the nodes that store the data can be reached. Try again later."); }

// Whether the finder (a declared query) would return this row for the arguments. It is used for rows of another shard that are read from a
// local copy, which has no index.
bool is_found(const value& row, const finder_declaration& finder, const std::vector<scalar>& arguments, const text_formats& formats) {
  return std::ranges::any_of(finder.arguments_of(row), [&](const std::vector<scalar>& own) {
    for (std::size_t i = 0; i < own.size(); ++i) {
      if (finder.up_to && i + 1 == own.size()) return own[i] != scalar() && ordered_key(own[i]) <= ordered_key(arguments[i]);
      if (!formats.same(finder.parameter(row.type(), i), own[i], arguments[i])) return false;
    }
    return true;
  });
}

}  // namespace

rejection shard_router::with_missing_shards(shard_mask missing, rejection why) const {
  why.detail = describe_unavailable(system(), missing, count()) + " " + why.detail;
  return why;
}

rejection shard_router::unavailable(shard_id shard) const { return with_missing_shards(shard_mask().set(shard), has_too_few_nodes()); }

void shard_router::ask_in(shard_id shard, command_request request, response_handler on_answer) {
  if (!is_down(shard)) return shards_[shard]->ask(std::move(request), std::move(on_answer));
  const auto cause = capitalized(describe_shard(system(), {shard, count()})) + " is unavailable";
  on_answer({without_leader(cause, progress_before(request)), {}, false});
}

// If a command creates an aggregate and no placement rule chooses its shard, any shard of the bounded context will do. If the request has
// an idempotency key, the key selects the shard, so that a retry finds the stored response.
result<shard_id> shard_router::shard_for(const command_request& request) {
  if (is_starting()) return still_starting(progress_before(request));
  const auto& context = system().contexts[request.context];
  if (request.id) return shard_of_aggregate(context.index, *request.id);
  std::optional<shard_id> placed;
  try {
    placed = process::run_step(
        {request.command.type().name, context.name, 0, actors::identity_of_request(request.idempotency, request.trace), request.sender},
        [&] { return context.shard_for(0, request.command, count()); });
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::error,
                   "computing the shard for a command threw an exception, so the request fails; check the context's placement",
                   {{"context", context.name}, {"error", e.what()}});
    const auto why = "The context '" + context.name + "' failed to handle the request.";
    return progress_before(request) == completion::unknown ? rejection::internal(why) : rejection::failed(why);
  }
  const auto own = context.microservice.shards(count());
  const auto by_key = [&](const idempotency_key& k) {
    return parts_.shard_map != nullptr ? parts_.shard_map->of_request(context.index, k) : storage::shard_of_key(k, own);
  };
  if (placed) return *placed;
  return request.idempotency ? by_key(*request.idempotency) : own.of(random_.next());
}

void shard_router::ask(command_request request, response_handler on_answer) {
  const auto shard = shard_for(request);
  shard ? ask_in(*shard, std::move(request), std::move(on_answer)) : on_answer({shard.why(), {}, false});
}

bool shard_router::is_old(std::uint64_t id) const {
  const auto& all = system().contexts;
  return parts_.shard_map != nullptr &&
         std::any_of(all.begin(), all.end(), [&](const auto& c) { return parts_.shard_map->is_old(c.index, id); });
}

shard_range shard_router::shards_for(const query_scope& reads) const {
  if (!reads.collection) return {0, count()};
  const auto from = *reads.collection;
  const auto all = shards_of(system(), from, count());
  const bool is_anywhere = !reads.id || (from.view && system().views[from.index].chooses_ids()) || is_old(*reads.id);
  return is_anywhere ? all : shard_range{all.of(*reads.id), 1};
}

class shard_router::pinned_state final : public query_port {
 public:
  pinned_state(const shard_router& router, shard_pins pins) : router_(router), pins_(std::move(pins)) {}

  const system_declaration& system() const noexcept override { return router_.system(); }
  std::string_view timeline() const noexcept override { return router_.timeline(); }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override { return router_.get_in(pins_, from, id); }
  result<page> list(collection_ref from, const page_request& request) const override { return router_.list_in(pins_, from, request); }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return router_.find_in(pins_, from, finder, arguments, request);
  }
  bool queries_wait(const query_scope& reads) const noexcept override {
    return router_.queries_wait(reads) || std::ranges::any_of(pins_, [](const auto& pin) { return pin && pin->queries_wait({}); });
  }

 private:
  const shard_router& router_;
  const shard_pins pins_;
};

const query_port& shard_router::rows_of(shard_id shard, pin_list pins) const {
  if (shard < pins.size() && pins[shard]) return *pins[shard];
  return *shards_[shard];
}

bool shard_router::spans_shards(const query_scope& reads) const noexcept {
  const auto from = *reads.collection;
  if (is_global(from)) return source_shards(system(), from, count()).count() > 1;
  return shards_of(system(), from, count()).count > 1 && (!reads.id || adds_up(from));
}

void shard_router::open_state(state_request wanted, state_handler done) {
  if (parts_.readers.empty()) return system_facade::open_state(std::move(wanted), std::move(done));
  const auto raise = [this](shard_range of) { parts_.advancer->raise_watermarks(of, [] {}); };
  const auto port_of = [this](shard_pins pins) { return std::make_shared<pinned_state>(*this, std::move(pins)); };
  open_reopening_state({*this, parts_.readers, raise}, std::move(wanted), port_of, std::move(done));
}

void shard_router::await_view(const query_scope& reads, shard_mask missing, bool accepts_older_data,
                              std::function<void(result<shard_mask>)> resume) {
  if (parts_.views.empty()) return resume(shard_mask());
  const auto await_sources = [this](shard_mask wanted, auto done) { await_shards(wanted, {}, std::move(done)); };
  await_current_view({*this, parts_.readers, parts_.views, await_sources},
                     {reads, mask_of(shards_for(reads)) & ~missing, missing, accepts_older_data}, std::move(resume));
}

std::optional<stored_row> shard_router::get_in(pin_list pins, collection_ref from, std::uint64_t id) const {
  const auto read = [&](shard_id shard) {
    if (is_down(shard)) throw query_rejected(unavailable(shard));
    return rows_of(shard, pins).get(from, id);
  };
  const auto all = shards_for({from, id});
  std::optional<stored_row> row;
  if (adds_up(from)) {
    for (auto shard = all.first; shard < all.end(); ++shard) add_part(system().views[from.index], row, read(shard));
    return row;
  }
  const auto likely = all.of(id);
  row = read(likely);
  for (auto shard = all.first; !row && shard < all.end(); ++shard)
    if (shard != likely) row = read(shard);
  return row;
}

void shard_router::fetch(collection_ref from, std::uint64_t id, row_handler done) {
  if (is_starting()) return done(still_starting(), {});
  const auto all = from.view ? shards_for({from, id}) : shard_range{shard_of_aggregate(from.index, id), 1};
  if (all.count > 1) return fetch_parts(all, from, id, std::move(done));
  if (is_down(all.first)) return done(unavailable(all.first), {});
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
  await_committed_steps({from, id}, {}, [this, &home = facade_of(from.index, id), from, id, done = std::move(done)](shard_mask silent) {
    if (silent.any()) return done(unknown_transaction_outcome(*this, silent), silent);
    try {
      home.fetch(from, id, [done](result<std::optional<stored_row>> row, shard_mask) { done(std::move(row), {}); });
    } catch (const query_rejected& e) { done(e.why(), {}); } catch (const std::exception& e) {
      done(rejection::internal(e.what()), {});
    }
  });
}

void shard_router::await_committed_steps(const query_scope& reads, shard_mask missing, std::function<void(shard_mask)> resume) {
  if (parts_.intents == nullptr || (reads.collection && reads.collection->view)) return resume({});
  const auto all = shards_for(reads);
  shard_mask among;
  for (auto shard = all.first; shard < all.end(); ++shard) among[shard] = !missing[shard];
  // A read of an event stream must also wait until the shards' watermarks have risen. A shard's watermark is the lowest sequence at which
  // it may still append a record. The merged stream ends at the lowest watermark, so it would not yet show committed changes above that.
  if (reads.is_stream && all.count > 1 && parts_.advancer != nullptr && missing.none())
    resume = [this, all, next = std::move(resume)](shard_mask pending) {
      parts_.advancer->raise_watermarks(all, [next, pending] { next(pending); });
    };
  if (!reads.collection) return parts_.intents->await_steps({.all_intents = true}, among, missing, std::move(resume));
  parts_.intents->await_steps({resource_of(system(), *reads.collection).id.id, reads.id.value_or(0), reads.key}, among, missing,
                              std::move(resume));
}

// Asks all shards concurrently for a row of a view. If the view's rows are sums over the shards, the partial rows from all shards are
// added. Otherwise the first shard that has the row provides the response, so the other shards need not be available.
void shard_router::fetch_parts(shard_range parts, collection_ref from, std::uint64_t id, row_handler done) {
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
  const auto all = std::make_shared<result_collector>(parts.count, answer);
  for (auto shard = parts.first; shard < parts.end(); ++shard)
    is_down(shard) ? all->add(unavailable(shard))
                   : shards_[shard]->fetch(from, id, [=, this](result<std::optional<stored_row>> part, shard_mask) {
                       if (!part) return all->add(part.why());
                       const bool is_whole = *part && !adds_up(from);
                       try {
                         const lock_guard lock(found->mutex);
                         if (!is_whole || !found->row) add_part(system().views[from.index], found->row, std::move(*part));
                       } catch (const query_rejected& e) { return all->add(e.why()); }
                       is_whole ? answer(std::nullopt) : all->add(std::nullopt);
                     });
}

// Whether requests must be rejected because `shard_map`, which tells the shard of an aggregate's id, is not loaded yet. Until the map is
// loaded, each lookup has to read the shards. For a remote shard, that read would block the caller's thread.
bool shard_router::is_starting() const noexcept {
  if (parts_.shard_map == nullptr || parts_.shard_map->has_loaded()) return false;
  return parts_.loads_shard_map || std::any_of(shards_.begin(), shards_.end(), [](const auto* s) { return s->queries_wait({}); });
}

bool shard_router::queries_wait(const query_scope& reads) const noexcept try {
  if (is_starting()) return true;
  const auto all = shards_for(reads);
  return std::any_of(shards_.begin() + all.first, shards_.begin() + all.end(), [](const auto* s) { return s->queries_wait({}); });
} catch (const std::exception&) { return true; }  // the query itself will report the error

// A read that needs only one shard waits for that shard's next leader, unless the shard is down. The read waits even if an earlier request
// has timed out and has marked the shard as unavailable.
void shard_router::await_linearizable_of(const query_scope& reads, std::function<void(std::optional<rejection>)> resume) {
  if (is_starting()) return resume(still_starting());
  const auto all = shards_for(reads);
  if (reads.is_stream && all.count > 1 && parts_.advancer != nullptr)
    resume = [this, all, next = std::move(resume)](std::optional<rejection> why) {
      why ? next(std::move(why)) : parts_.advancer->raise_watermarks(all, [next] { next(std::nullopt); });
    };
  if (all.count == 1 && !is_down(all.first)) return shards_[all.first]->await_linearizable(std::move(resume));
  await_shards(mask_of(all), {}, [resume = std::move(resume)](shard_mask, std::optional<rejection> why) { resume(std::move(why)); });
}

shard_mask shard_router::leaderless_shards_in(shard_range of) const {
  shard_mask found;
  for (auto shard = of.first; shard < of.end(); ++shard)
    if (const auto* const others = shards_[shard]->others()) found[shard] = others->is_down() || !others->has_leader();
  return found;
}

void shard_router::await_shards(shard_mask wanted, shard_mask skipped, std::function<void(shard_mask, std::optional<rejection>)> resume) {
  const auto missing = std::make_shared<std::atomic<std::uint64_t>>(0);
  const auto all =
      std::make_shared<result_collector>(wanted.count(), [this, missing, resume = std::move(resume)](std::optional<rejection> why) {
        const shard_mask shards(missing->load());
        resume(shards, why ? std::optional(with_missing_shards(shards, std::move(*why))) : std::nullopt);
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
    skipped[shard] || is_unavailable(*shards_[shard]) ? on_shard_result(is_down(shard) ? has_too_few_nodes() : has_no_leader())
                                                      : shards_[shard]->await_linearizable(std::move(on_shard_result));
  }
}

// A read of reference data (shared lookup data, such as a menu) succeeds while any shard is available, because every shard has a copy of
// these data.
void shard_router::await_available_shards(const query_scope& reads, std::function<void(result<shard_mask>)> resume) {
  if (is_starting()) return resume(still_starting());
  const bool has_copies = reads.collection && !reads.collection->view && system().contexts[reads.collection->index].is_reference_data;
  const auto wanted = shards_for(reads.is_stream ? reads : query_scope{has_copies ? std::nullopt : reads.collection});
  const auto skipped = reads.is_stream ? leaderless_shards_in(wanted) : shard_mask();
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

// Returns the rows of the unavailable shard `owner`, from the newest copy that an available shard has (ADR 105). Only reference data
// (shared lookup data) are copied to other shards, so the result is empty for other collections.
std::vector<stored_row> shard_router::copied_rows(collection_ref from, std::size_t owner, shard_mask missing) const {
  if (from.view || !system().contexts[from.index].is_reference_data) return {};
  const auto of = static_cast<shard_id>(owner);
  const storage::store* newest = nullptr;
  std::uint64_t highest = 0;
  for (shard_id shard = 0; shard < count(); ++shard) {
    if (missing[shard]) continue;
    const auto& state = parts_.shard_map->state_of(shard);
    const auto number = storage::reference_part::read_version_number(*state.read(), of);
    if (newest == nullptr || number > highest) newest = &state;
    highest = std::max(highest, number);
  }
  if (newest == nullptr) throw query_rejected(with_missing_shards(missing, has_no_leader()));
  return storage::reference_part::read_rows(*newest->read(), of, system().contexts[from.index]);
}

result<page> shard_router::merged(pin_list pins, collection_ref from, const finder_declaration* finder,
                                  const std::vector<scalar>& arguments, const page_request& request) const {
  const auto& row = *resource_of(system(), from).row;
  const auto in_canonical_form = [&](page_request wanted) {
    for (auto& filter : wanted.filters) filter = canonical_filter(std::move(filter), row, system().formats);
    return wanted;
  };
  const auto copied_page = [&](std::size_t shard, const page_request& asked) -> result<page> {
    const auto wanted = in_canonical_form(asked);
    if (!wanted.after.empty() && !order_in_shard(wanted).fits(wanted.after.front(), row)) return cursor_mismatch();
    auto copy = copied_rows(from, shard, request.without_shards);
    const row_matcher matcher(row, wanted.filters);
    std::erase_if(copy, [&](const stored_row& r) {
      return (finder != nullptr && !is_found(r.row, *finder, arguments, system().formats)) || !matcher.matches(r);
    });
    return select_page(std::move(copy), wanted);
  };
  const auto all = shards_for({from});
  const auto part_of = [&](std::size_t position, const page_request& wanted) -> pending_page {
    const auto shard = all.first + position;
    if (request.without_shards[shard]) return [&copied_page, shard, wanted] { return copied_page(shard, wanted); };
    const auto& facade = *shards_[shard];
    const auto& rows = rows_of(static_cast<shard_id>(shard), pins);
    if (!rows.queries_wait({})) return rows.request_page(from, finder, arguments, wanted);
    return [this, &facade, shard, asked = is_unavailable(facade) ? pending_page() : rows.request_page(from, finder, arguments, wanted)] {
      auto part = asked ? asked() : result<page>(has_no_leader());
      if (part || part.why().kind != rejection_kind::overloaded) return part;
      if (auto* const others = facade.others()) others->mark_unavailable();
      return result<page>(with_missing_shards(shard_mask().set(shard), part.why()));
    };
  };
  const auto missing = request.without_shards & mask_of(all);
  if (missing.any() && (is_global(from) || adds_up(from))) return with_missing_shards(missing, has_no_leader());
  if (all.count == 1 && missing.none()) return part_of(0, request)();  // a shortcut: one shard needs no merge
  if (!adds_up(from))
    return request.totals ? merged_groups(request, all.count, part_of) : merged_page(request, all.count, parts_.rows_max, part_of);
  const auto wanted = in_canonical_form(request);
  added_source source{part_of, [matcher = row_matcher(row, wanted.filters)](const stored_row& r) { return matcher.matches(r); }};
  if (finder != nullptr)
    source.get = [&](std::size_t position, std::uint64_t id) {
      return rows_of(all.first + static_cast<shard_id>(position), pins).get(from, id);
    };
  const auto read_rows = [&](const page_request& r) {
    return added_page(system().views[from.index], r, all.count, parts_.rows_max, source);
  };
  return wanted.totals ? grouped_rows(row, wanted, read_rows) : read_rows(wanted);
}

result<page> shard_router::list_in(pin_list pins, collection_ref from, const page_request& request) const {
  if (request.key.empty()) return merged(pins, from, nullptr, {}, request);
  const auto all = shards_for(scope_of_key(system(), from, request.key));
  for (auto shard = all.first; shard < all.end(); ++shard) {
    if (is_down(shard)) return unavailable(shard);
    if (auto found = rows_of(shard, pins).list(from, request); !found || !found->end.empty()) return found;
  }
  return page();
}

result<page> shard_router::find_in(pin_list pins, collection_ref from, const finder_declaration& finder,
                                   const std::vector<scalar>& arguments, const page_request& request) const {
  auto ordered = request;
  if (ordered.sort.empty() && finder.up_to) ordered.sort = {{finder.fields.back(), false}};
  return merged(pins, from, &finder, arguments, ordered);
}

shard_range shard_router::source_shards_of(const event_query& query) const {
  if (!query.context) return {0, count()};
  return query.id ? shard_range{shard_of_aggregate(*query.context, *query.id), 1}
                  : system().contexts[*query.context].microservice.shards(count());
}

std::uint64_t shard_router::watermark(shard_id of) const {
  return parts_.advancer != nullptr ? parts_.advancer->watermark(of) : shards_[of]->next_offset();
}

// Reads one shard's events. The query and the result use system-wide offsets, which are converted to and from the shard's sequences.
event_page shard_router::events_of(shard_id shard, event_query query) const {
  query.from = query.from <= shard ? 0 : (query.from - shard + count() - 1) / count();
  const auto complete_before = watermark(shard);
  auto part = shards_[shard]->events(query);
  // `next` is where the following read begins. If this read has reached the end of the shard's events, `next` is adjusted to the shard's
  // watermark, below which the shard will append no more records:
  // - If the read has advanced, `next` is raised to the watermark, but never lowered.
  // - If the read has not advanced, `next` is set to the watermark even if that is lower. The caller's offset may be ahead of this shard.
  //
  // A read that continues from a saved cursor (`trail`) keeps its `next`. Such a cursor ends at the record that was newest when the first
  // page was read, so later records may exist.
  if (part.at_end && !query.trail) part.next = part.next > query.from ? std::max(part.next, complete_before) : complete_before;
  for (auto& e : part.events) e.offset = e.offset * count() + shard;
  part.next = part.next * count() + shard;
  return part;
}

event_page shard_router::events(const event_query& query) const {
  const auto sources = source_shards_of(query);
  const auto missing = query.may_be_partial ? leaderless_shards_in(sources) : shard_mask();
  if (missing.count() == sources.count) return {.at_end = true, .missing = missing};
  if (query.context && query.id) {
    auto own = query;
    own.begin_at({query.position().from_in(sources.first)});
    auto part = events_of(sources.first, own);
    // Never move the position backwards. On a node without a replica, the caller may already have read events beyond the last sequence that
    // the leader has reported.
    part.next = std::max(part.next, own.from);
    return part;
  }
  const auto is_remote = [this](shard_id shard) { return shards_[shard]->queries_wait({}); };
  auto all = merged_events(query, sources, {std::bind_front(&shard_router::events_of, this), is_remote, missing});
  if (all.waits && parts_.advancer != nullptr) parts_.advancer->raise_watermarks(sources);
  return all;
}

std::uint64_t shard_router::furthest_end(shard_range of) const {
  std::uint64_t end = 0;
  for (auto shard = of.first; shard < of.end(); ++shard) end = std::max(end, shards_[shard]->next_offset() * count() + shard);
  return end;
}

// Returns the position at which a new subscriber starts. Normally, that is the lowest watermark of the shards that record the selected
// events. Other shards are ignored: a shard of another microservice may have been down for a long time, and would move the start far back.
//
// A stream that may skip unavailable shards (`may_be_partial`) starts at each shard's own watermark, so that a shard that is down does not
// move the start back in the other shards.
event_position shard_router::stream_end(const event_query& of) const {
  const auto sources = source_shards_of(of);
  event_position end{furthest_end(sources)};
  for (auto shard = sources.first; shard < sources.end(); ++shard) {
    const auto own = watermark(shard) * count() + shard;
    if (own >= end.from) continue;
    if (!of.may_be_partial)
      end.from = own;
    else
      end.lagging[shard] = own;
  }
  return end;
}

std::unique_ptr<subscription> shard_router::subscribe(std::function<void()> wake) {
  struct of_all final : subscription {
    std::vector<std::unique_ptr<subscription>> each;
  };
  auto all = std::make_unique<of_all>();
  for (auto* const s : shards_) all->each.push_back(s->subscribe(wake));
  if (parts_.advancer != nullptr) all->each.push_back(parts_.advancer->subscribe(wake));
  return all;
}

bool shard_router::ready() const noexcept {
  return !is_starting() && parts_.has_joined() && std::ranges::any_of(shards_, &shard_facade::ready);
}

bool shard_router::live() const noexcept {
  return std::all_of(shards_.begin(), shards_.end(), [](const auto* s) { return s->live(); });
}

health_report shard_router::health() const {
  health_report all;
  for (std::size_t shard = 0; shard < count(); ++shard) all.add_shard(shard, shards_[shard]->health());
  return all;
}

nlohmann::json shard_router::cluster_status() const {
  std::vector<reports::cluster_shard> of_each;
  shard_mask down;
  for (shard_id shard = 0; shard < count(); ++shard) {
    const auto status = shards_[shard]->cluster_status();
    if (status.is_null()) return nullptr;  // the node runs standalone
    of_each.push_back(reports::read<reports::cluster_shard>(status));
    down[shard] = is_down(shard);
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
    const auto all = std::make_shared<result_collector>(count(), done);
    for (auto* const s : shards_) s->backup(wanted, [all](std::optional<rejection> failed) { all->add(std::move(failed)); });
  });
}

}  // namespace crema::cluster
