#include "cluster/facade/cut_finder.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include "cluster/facade/gather.hpp"
#include "core/base/process/assertion.hpp"
#include "core/declaration/microservices.hpp"
#include "core/queries/read_sources.hpp"
#include "core/reads/unknown_outcome.hpp"
#include "storage/tables/projection.hpp"

namespace crema::cluster {

namespace {

// NOLINTBEGIN(misc-no-recursion): a round starts the next one, and there are at most `rounds_max`
class cut_finder : public std::enable_shared_from_this<cut_finder> {
 public:
  cut_finder(cut_ports ports, state_request wanted, std::function<void(result<shard_pins>)> done)
      : ports_(std::move(ports)), wanted_(std::move(wanted)), done_(std::move(done)), pins_(ports_.readers.size()) {}

  void pin() {
    std::map<shard_id, storage::cut_scope> scopes;
    for (const auto of : wanted_.collections) add_scopes(of, scopes);
    for (const auto& [shard, scope] : scopes) {
      pins_[shard] = std::make_shared<shard_pin>(*ports_.readers[shard]);
      shards_.push_back(shard);
    }
    gather<storage::cut_start>(
        shards_.size(), [&](std::size_t i, auto done) { pins_[shards_[i]]->open(scopes.at(shards_[i]), std::move(done)); },
        then(&cut_finder::on_pinned));
  }

 private:
  // Once the watermarks have risen, only the transactions in flight can add steps. So this many rounds mean that something is wrong.
  static constexpr int rounds_max = 200;

  const system_declaration& system() const noexcept { return ports_.facade.system(); }
  shard_id total() const noexcept { return static_cast<shard_id>(pins_.size()); }

  template <class T>
  std::function<void(result<T>)> then(void (cut_finder::*next)(T)) {
    return [self = shared_from_this(), next](result<T> outcome) {
      outcome ? (*self.*next)(std::move(*outcome)) : self->done_(std::move(outcome.why()));
    };
  }

  void add_scopes(collection_ref of, std::map<shard_id, storage::cut_scope>& scopes) {
    const auto* const view = stored_view(system(), of);
    const auto own = shards_in(mask_of(shards_of(system(), of, total())) & ~wanted_.missing);
    for (const auto shard : own) scopes.try_emplace(shard);
    if (wanted_.is_local || (view != nullptr && wanted_.is_stale)) return;
    // A view that follows one journal shows a state of that journal, so it needs a cut only to agree with another collection.
    if (view != nullptr && wanted_.collections.size() == 1 && source_shards(system(), of, total()).count() <= 1) return;
    for (const auto shard : own)
      if (view != nullptr) scopes[shard].views.push_back(view->resource.id.id);
    for (const auto index : source_contexts(system(), of)) {
      const auto& context = system().contexts[index];
      sources_.insert(index);
      for (const auto shard : shards_in(mask_of(context.microservice.shards(total())) & ~wanted_.missing)) {
        scopes[shard].sources.push_back(context.id);
        if (view == nullptr) scopes[shard].states.push_back(context.id);
      }
    }
  }

  void on_pinned(std::vector<storage::cut_start> starts) {
    starts_ = std::move(starts);
    progress_.resize(shards_.size());
    for (const auto& start : starts_) cut_ = std::max(cut_, start.least_cut);
    if (sources_.empty()) return done_(std::move(pins_));
    shards_.size() > 1 ? begin_round() : fetch_records();
  }

  void begin_round() {
    if (++rounds_ > rounds_max)
      return done_(rejection::overloaded("The shards did not agree on one state of the data in time. Try again."));
    if (rounds_ == 3) ports_.raise_watermarks({shards_.front(), shards_.back() - shards_.front() + 1});
    gather<storage::cut_progress>(
        shards_.size(), [this](std::size_t i, auto done) { pins_[shards_[i]]->advance(cut_, std::move(done)); },
        then(&cut_finder::on_advanced));
  }

  void on_advanced(std::vector<storage::cut_progress> now) {
    bool is_stable = std::ranges::equal(now, progress_, {}, &storage::cut_progress::steps, &storage::cut_progress::steps);
    if (const auto least = std::ranges::max(now, {}, &storage::cut_progress::least_cut).least_cut; least > cut_) {
      cut_ = least;
      is_stable = false;
    }
    progress_ = std::move(now);
    const bool has_intents = !wanted_.is_stale && std::ranges::any_of(progress_, &storage::cut_progress::has_intents);
    const bool has_awaited_steps = std::exchange(was_stable_, is_stable);
    if (is_stable && (!has_intents || has_awaited_steps)) return fetch_records();
    if (!has_intents) return begin_round();
    const std::vector contexts(sources_.begin(), sources_.end());
    const auto await_steps = [&](std::size_t i, auto done) {
      ports_.facade.await_committed_steps({collection_ref{false, contexts[i]}}, wanted_.missing, std::move(done));
    };
    gather<shard_mask>(contexts.size(), await_steps, then(&cut_finder::on_steps_recorded));
  }

  // NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of then()
  void on_steps_recorded(std::vector<shard_mask> of_contexts) {
    shard_mask silent;
    for (const auto some : of_contexts) silent |= some;
    silent.any() ? done_(unknown_transaction_outcome(ports_.facade, silent)) : begin_round();
  }

  // Fetches the records that the views over all shards lack. They are the same for each such view, apart from where they begin.
  void fetch_records() {
    std::vector<std::pair<shard_id, std::uint64_t>> lacking;
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      auto from = std::numeric_limits<std::uint64_t>::max();
      for (const auto& start : starts_)
        if (start.view_positions.size() == total()) from = std::min(from, start.view_positions[shards_[i]]);
      const bool is_read = from != std::numeric_limits<std::uint64_t>::max();
      if (is_read && (from < starts_[i].end || progress_[i].steps > 0)) lacking.emplace_back(shards_[i], from);
    }
    const auto fetch = [&](std::size_t i, auto done) { pins_[lacking[i].first]->records_from(lacking[i].second, std::move(done)); };
    gather<std::string>(lacking.size(), fetch, then(&cut_finder::project));
  }

  // NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of then()
  void project(std::vector<std::string> of_sources) {
    std::string records;
    for (const auto& some : of_sources) records += some;
    std::vector<std::size_t> lagging;
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      const auto& start = starts_[i];
      if (start.has_lagging_view || (start.has_view && progress_[i].steps > 0) || (!start.view_positions.empty() && !records.empty()))
        lagging.push_back(i);
    }
    const auto start = [&](std::size_t n, auto done) {
      const auto i = lagging[n];
      pins_[shards_[i]]->project(starts_[i].view_positions.empty() ? std::string_view() : records, std::move(done));
    };
    gather<std::string>(lagging.size(), start, [self = shared_from_this()](const result<std::vector<std::string>>& projected) {
      projected ? self->done_(std::move(self->pins_)) : self->done_(projected.why());
    });
  }

  const cut_ports ports_;
  const state_request wanted_;
  const std::function<void(result<shard_pins>)> done_;
  shard_pins pins_;
  std::set<std::uint16_t> sources_;  // the contexts whose steps must be cut consistently
  std::vector<shard_id> shards_;     // those with a pin. The next two members are in the same order
  std::vector<storage::cut_start> starts_;
  std::vector<storage::cut_progress> progress_;
  std::uint64_t cut_ = 0;
  int rounds_ = 0;
  bool was_stable_ = false;  // the previous round added nothing. It then met intents, and the committed ones have been awaited
};
// NOLINTEND(misc-no-recursion)

}  // namespace

void find_cut(cut_ports ports, state_request wanted, std::function<void(result<shard_pins>)> done) {
  assert_that(!ports.readers.empty(), "a system has at least one shard");
  std::make_shared<cut_finder>(std::move(ports), std::move(wanted), std::move(done))->pin();
}

}  // namespace crema::cluster
