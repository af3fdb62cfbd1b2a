#include "actors/reference/reference_copier.hpp"

#include <algorithm>
#include <list>
#include <utility>

#include "actors/reference/reference_message.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"

namespace crema::actors {

namespace {

// Polls each shard until it has answered the latest round and lacks no part. Then the copier is silent. A version is sent only once it is
// durable here.
class reference_copier : public base_actor {
 public:
  reference_copier(caf::actor_config& cfg, const reference_copier_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.slot.set(caf::actor_cast<caf::actor>(this));  // before the barrier, so that no request is left without a wake-up
    shared_.journal.after_durable(this, may_load{});      // a predecessor may have appended parts
    return handle([this](const message_batch& b) { receive(b); }, [this](reference_data::wake_copier) { accept_requests(); },
                  [this](const durable_answer& a) { shared_.send_to_shard(a.batch); },
                  [this](part_is_durable) {
                    --parts_unwritten_;
                    proceed();
                  },
                  [this](tick) {
                    has_timer_ = false;
                    proceed();
                  },
                  [this](may_load) { load(); });
  }

  void on_exit() override {
    for (auto& w : std::exchange(waiting_, {})) shared_.references.add_request(std::move(w.request));
  }

  const char* name() const override { return "crema.references"; }

 private:
  using part = storage::reference_part;
  using versions = std::vector<part::version_type>;
  using goal = sync_goal;

  static constexpr milliseconds tick_interval{50};             // also between questions while a request waits
  static constexpr milliseconds resend_interval{250};          // while none waits
  static constexpr milliseconds majority_suffices_after{200};  // to catch up

  struct may_load {};
  struct part_is_durable {};
  struct tick {};
  struct durable_answer {
    message_batch batch;
  };
  struct peer {
    shard_id shard = 0;
    versions has;                           // as it last reported
    std::uint64_t asked = 0, answered = 0;  // rounds
    std::int64_t asked_ms = 0;
    bool was_heard = false;  // since the last question. Otherwise it gets no rows: it may be down for long
    bool got_rows = false;   // with the last question
    bool is_unreadable = false;
  };
  struct waiter {
    reference_data::sync_request request;
    std::uint64_t round = 0;
    part::version_type own;  // that the others have to store
  };

  void load() {
    for (shard_id shard = 0; shard < shards_; ++shard) {
      parts_.push_back(part::read(*shared_.store.read(), shard));
      if (shard != own_) peers_.push_back({shard, versions(shards_)});
    }
    loaded_ms_ = shared_.time.steady_ms();
    if (!shared_.references.has_caught_up()) ++round_;
    accept_requests();
  }

  void accept_requests() {
    if (parts_.empty()) return;
    auto requests = shared_.references.take_requests();  // first: the rows that are read next have their changes
    update_own_part({});
    if (std::ranges::count(requests, goal::all_shards, &reference_data::sync_request::goal) > 0) ++round_;
    for (auto& r : requests) waiting_.push_back({std::move(r), round_, parts_[own_].version});
    proceed();
  }

  // `seen` is the version that another shard has. It is higher only if this shard has lost commits, or if this leader is deposed and
  // commits no more.
  void update_own_part(part::version_type seen) {
    auto rows = storage::read_reference_rows(*shared_.store.read(), shared_.system);
    const auto before = parts_[own_].version;
    if (rows == parts_[own_].rows && seen <= before) return;
    write(own_, part::of(std::max(seen, before).number + 1, std::move(rows)));
    ++round_;
    if (seen <= before) return;
    for (auto& w : waiting_) w.own = parts_[own_].version;  // `seen` would pass for a confirmation
  }

  // Decisions may use it at once: its owner has committed it, and their records follow it in the log.
  void write(shard_id owner, part p) {
    append_request request;
    request.derived.meta.emplace_back(part::key(owner), p.encode());
    ++parts_unwritten_;
    shared_.journal.append_and_notify(std::move(request), this, part_is_durable{});
    if (owner != own_) shared_.references.set_copy(owner, p.rows);
    parts_[owner] = std::move(p);
  }

  void receive(const message_batch& b) {
    const auto from = std::ranges::find(peers_, b.from, &peer::shard);
    auto m = from == peers_.end() ? std::nullopt : decode(*from, b.messages);
    if (!m) return;
    update_own_part(m->versions[own_]);
    for (auto& [owner, rows] : m->rows)
      if (m->versions[owner] > parts_[owner].version) write(owner, {m->versions[owner], std::move(rows)});
    from->has = m->versions;
    from->was_heard = true;
    if (!m->is_answer) {
      answer(*from, *m);
    } else if (m->session == session_ && m->round > from->answered) {
      from->answered = m->round;
    }
    proceed();
  }

  // Rows of a newer version are not stored: every decision would fail on them.
  std::optional<reference_message> decode(peer& from, std::string_view bytes) const try {
    auto m = reference_message::decode(bytes, shards_);
    storage::reference_tables decoded;
    for (const auto& [owner, rows] : m.rows) storage::add_reference_rows(decoded, rows, shared_.system);
    return m;
  } catch (const decode_error& e) {
    if (!std::exchange(from.is_unreadable, true))
      telemetry::log(telemetry::level::error, "reference data from another shard cannot be read; run the same version on all nodes",
                     {{"shard", std::to_string(from.shard)}, {"why", e.what()}});
    return std::nullopt;
  }

  // The barrier also confirms the leadership, so a former leader does not answer for its shard.
  void answer(const peer& to, const reference_message& question) {
    shared_.journal.after_durable(this, durable_answer{batch_for(to, {true, question.session, question.round})});
  }

  message_batch batch_for(const peer& to, reference_message m) const {
    for (shard_id owner = 0; owner < shards_; ++owner) {
      m.versions.push_back(parts_[owner].version);
      if (to.was_heard && to.has[owner] < parts_[owner].version) m.rows.emplace(owner, parts_[owner].rows);
    }
    return {own_, to.shard, reference_message::context, {}, m.encode()};
  }

  bool lacks_part(const peer& p) const { return !std::ranges::equal(p.has, parts_, std::greater_equal(), {}, &part::version); }
  bool is_behind(const peer& p) const { return p.answered < round_ || lacks_part(p); }

  void proceed() {
    if (!shared_.references.has_caught_up() && has_heard_enough()) shared_.references.set_caught_up();
    std::erase_if(waiting_, [this](const waiter& w) { return try_complete(w); });
    if (parts_unwritten_ == 0) ask_peers();
    if (std::ranges::any_of(peers_, [this](const peer& p) { return is_behind(p); }) && !std::exchange(has_timer_, true))
      send_after(this, tick_interval, tick{});
  }

  // Two majorities have a shard in common, and each shard passes on the parts of all.
  bool has_heard_enough() const {
    const auto heard = 1 + static_cast<shard_id>(std::ranges::count_if(peers_, [](const peer& p) { return p.answered > 0; }));
    const milliseconds waited(shared_.time.steady_ms() - loaded_ms_);
    const auto is_awaited = [this](const peer& p) { return p.answered == 0 && shared_.references.is_owner(p.shard); };
    return std::ranges::none_of(peers_, is_awaited) ||
           waited >= (2 * heard > shards_ ? majority_suffices_after : reference_data::sync_time_limit);
  }

  bool try_complete(const waiter& w) const {
    sync_result found{w.request.goal};
    if (found.goal == goal::catch_up) {
      if (!shared_.references.has_caught_up()) return false;
    } else {
      for (const auto& p : peers_)
        if (p.answered < w.round || p.has[own_] < w.own) found.missing.push_back(p.shard);
      if (!found.missing.empty() && shared_.time.steady_ms() < w.request.deadline_ms) return false;
    }
    w.request.done(found);
    return true;
  }

  void ask_peers() {
    const auto now_ms = shared_.time.steady_ms();
    const auto pause = waiting_.empty() && shared_.references.has_caught_up() ? resend_interval : tick_interval;
    for (auto& p : peers_) {
      const bool gets_rows = p.was_heard && lacks_part(p);
      const bool has_updates = p.asked < round_ || (gets_rows && !p.got_rows);
      if (!is_behind(p) || (!has_updates && now_ms - p.asked_ms < pause.count())) continue;
      shared_.send_to_shard(batch_for(p, {false, session_, round_}));
      p.asked = round_;
      p.asked_ms = now_ms;
      p.was_heard = false;
      p.got_rows = gets_rows;
    }
  }

  const reference_copier_dependencies shared_;
  const shard_id own_ = shared_.settings.place.shard, shards_ = shared_.settings.place.shards;
  // An answer to a predecessor's question proves nothing about the present.
  const std::uint64_t session_ = random_source(shared_.settings.seed).next() + static_cast<std::uint64_t>(shared_.time.steady_us());
  std::vector<part> parts_;  // by owner, as they were appended. Empty until load(), like the next member
  std::vector<peer> peers_;
  std::list<waiter> waiting_;
  std::uint64_t round_ = 0;
  std::size_t parts_unwritten_ = 0;
  std::int64_t loaded_ms_ = 0;
  bool has_timer_ = false;
};

}  // namespace

caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared) {
  return parent.spawn<reference_copier, caf::monitored>(shared);
}

}  // namespace crema::actors
