#include "cluster/facade/view_requests.hpp"

#include <algorithm>
#include <utility>

#include "cluster/facade/shard_query.hpp"
#include "storage/tables/projection.hpp"
#include "storage/tables/view_progress.hpp"

namespace crema::cluster {

namespace {

// Its response has one byte, the view_freshness.
struct view_request {
  static constexpr auto kind = actors::message_kind::hurry_view;
  using response = shard_answer;

  stored_id view{};
  std::vector<std::uint64_t> ends;
  bool accepts_lacking_causes = false;

  std::string encode() const { return cluster::encode(view, ends, accepts_lacking_causes); }
  static view_request decode(std::string_view bytes) {
    wire::reader in(bytes);
    view_request r;
    decoder{in}(r.view, r.ends, r.accepts_lacking_causes);
    return r;
  }
};

}  // namespace

view_requests::view_requests(parts p) : parts_(std::move(p)), endpoint_(parts_.layer, parts_.place.shard) {
  endpoint_.handle<view_request>([this](shard_id, const view_request& r, const actors::responder<shard_answer>& respond) {
    const auto leader = parts_.leader();
    if (!leader) return respond.decline();
    const auto& views = parts_.facade.system().views;
    const auto view = std::ranges::find(views, r.view, [](const view_declaration& v) { return v.resource.id.id; });
    const bool spans_shards = view != views.end() && storage::spans_shards(*view, parts_.place);
    if (view == views.end() || view->source || (spans_shards ? r.ends.size() != parts_.place.shards : r.ends.size() > 1))
      return respond({storage::declaration_mismatch()});
    try {
      leader->hurry_view({view->index, r.ends, r.accepts_lacking_causes}, parts_.time_limit,
                         [respond](const result<view_freshness>& is) { is ? respond({encode(*is)}) : respond({is.why()}); });
    } catch (const std::exception& e) { respond({rejection::failed(e.what())}); }
  });
}

void view_requests::await(view_goal goal, const freshness_handler& done) const {
  const auto& view = parts_.facade.system().views[goal.view];
  const auto check_replica = [&](const storage::snapshot& now) -> std::optional<result<view_freshness>> {
    if (auto why = parts_.queries.derived().rejection_for(now, view.resource.id)) return std::move(*why);
    if (goal.ends.empty()) goal.ends = {storage::next_sequence(now)};
    return storage::view_progress::read(now, view, parts_.place, parts_.queries.types()).freshness_for(goal);
  };
  std::optional<result<view_freshness>> known;
  try {
    if (!parts_.facade.queries_wait({})) known = parts_.queries.query(check_replica);
  } catch (const query_rejected& e) { known = e.why(); } catch (const std::exception& e) {
    known = rejection::failed(e.what());
  }
  if (known) return done(std::move(*known));
  const auto on_response = [this, &view, done](const actors::request_result<shard_answer>& r) {
    if (r.response == nullptr) return done(storage::view_is_behind(view, "it has not applied their events in time"));
    auto is = decoded<view_freshness>(r.response->is, [](std::string_view bytes) { return decode<view_freshness>(bytes); });
    if (!is || parts_.facade.queries_wait({})) return done(std::move(is));
    // The leader has the rows, but this node's replica may not have them yet.
    parts_.facade.await_linearizable([is, done](std::optional<rejection> why) { why ? done(std::move(*why)) : done(is); });
  };
  endpoint_.call(parts_.place.shard, view_request{view.resource.id.id, std::move(goal.ends), goal.accepts_lacking_causes},
                 {.time_limit = parts_.time_limit, .follows_availability = true}, on_response);
}

}  // namespace crema::cluster
