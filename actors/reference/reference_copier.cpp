#include "actors/reference/reference_copier.hpp"

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>

#include "actors/network/shard_requests.hpp"
#include "actors/reference/reference_message.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Asks each shard until it has answered the latest round and lacks no part. Then the copier is silent. A version is sent only once it is
// durable here.
class reference_copier : public base_actor {
 public:
  reference_copier(caf::actor_config& cfg, const reference_copier_dependencies& shared) : base_actor(cfg), shared_(shared) {}

  caf::behavior make_behavior() override {
    shared_.slot.set(caf::actor_cast<caf::actor>(this));  // before the barrier, so that no request is left without a wake-up
    shared_.journal.after_durable(this, may_load{});      // a predecessor may have appended parts
    return handle([this](incoming<reference_message>& question) { answer(std::move(question)); },
                  [this](response_to<reference_message>& answer) { take_answer(answer); },
                  [this](reference_data::wake_copier) { accept_requests(); },
                  [](durable_answer& a) { a.question.respond(std::move(a.content)); },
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
    questions_.cancel_all();
    for (auto& w : std::exchange(waiting_, {})) shared_.references.add_request(std::move(w.request));
  }

  const char* name() const override { return "crema.references"; }

 private:
  using part = storage::reference_part;
  using versions = std::vector<storage::reference_version>;
  using goal = sync_goal;

  static constexpr milliseconds tick_interval{50};             // between two looks at the time limits
  static constexpr milliseconds majority_suffices_after{200};  // to catch up

  struct may_load {};
  struct part_is_durable {};
  struct tick {};
  struct durable_answer {
    incoming<reference_message> question;
    reference_message content;
  };
  struct peer {
    shard_id shard = 0;
    versions has;                           // as it last reported
    std::uint64_t asked = 0, answered = 0;  // rounds
    versions offered{};                     // this shard's versions, when a question last had rows
    std::set<shard_id> diverged{};          // as it last reported
    bool was_heard = false;                 // until then it gets no rows, because `has` is unknown
    bool is_unreadable = false;
  };
  struct waiter {
    reference_data::sync_request request;
    std::uint64_t round = 0;
    storage::reference_version own;  // that the others have to store
  };

  void load() {
    for (shard_id shard = 0; shard < shards_; ++shard) {
      parts_.push_back(part::read(*shared_.store.read(), shard));
      if (shard == own_) continue;
      peers_.push_back({shard, versions(shards_)});
      shared_.references.set_copy(shard, parts_.back().changes_since(0));
    }
    loaded_ms_ = shared_.time.steady_ms();
    if (!shared_.references.has_caught_up()) ++round_;
    accept_requests();
    for (auto& [from, question] : std::exchange(early_questions_, {})) answer(std::move(question));
  }

  void accept_requests() {
    if (parts_.empty()) return;
    auto requests = shared_.references.take_requests();  // first: the rows that are read next have their changes
    update_own_part({});
    if (std::ranges::count(requests, goal::all_shards, &reference_data::sync_request::goal) > 0) ++round_;
    for (auto& r : requests) waiting_.push_back({std::move(r), round_, parts_[own_].version()});
    proceed();
  }

  // `seen` is the version that another shard has. It is higher only if this shard has lost commits, or if this leader is deposed and
  // commits no more.
  void update_own_part(storage::reference_version seen) {
    auto rows = shared_.references.own_changes_since(own_changes_taken_);
    own_changes_taken_ = rows.version.number;
    const auto before = parts_[own_].version();
    const auto changed = parts_[own_].revise(std::move(rows.entries), rows.is_whole(), seen);
    if (!changed) return;
    write(own_, *changed);
    ++round_;
    if (seen <= before) return;
    for (auto& w : waiting_) w.own = parts_[own_].version();  // `seen` would pass for a confirmation
  }

  // A delta fails if the copy has changes that their owner has lost. Only the whole part can undo those.
  void update_copy(shard_id owner, storage::reference_delta delta) {
    auto& copy = parts_[owner];
    if (delta.version <= copy.version() || delta.since > copy.version().number) return;
    const auto changed = copy.accept(std::move(delta));
    if (!changed) return void(diverged_.insert(owner));
    diverged_.erase(owner);
    write(owner, *changed);
    shared_.references.set_copy(owner, *changed);  // at once: its owner has committed it, and the decisions' records follow it in the log
  }

  void write(shard_id owner, const storage::reference_delta& changed) {
    append_request request;
    part::write(request.derived.changes, owner, changed);
    ++parts_unwritten_;
    shared_.journal.append_and_notify(std::move(request), this, part_is_durable{});
  }

  // The barrier also confirms the leadership, so a former leader does not answer for its shard.
  void answer(incoming<reference_message> question) {
    if (parts_.empty()) return void(early_questions_.insert_or_assign(question.from, question));
    const auto from = std::ranges::find(peers_, question.from, &peer::shard);
    if (from == peers_.end()) return;
    // A shard that has only just started may have missed the open question. Decisions may wait for its answer, so a new one replaces it.
    if (!from->was_heard) {
      questions_.cancel(from->shard);
      from->asked = 0;
    }
    if (learn(*from, std::move(question.what))) shared_.journal.after_durable(this, durable_answer{question, message_for(*from)});
    proceed();
  }

  void take_answer(response_to<reference_message>& answer) {
    if (!questions_.accept(answer)) return;
    auto& from = *std::ranges::find(peers_, answer.from, &peer::shard);
    if (learn(from, std::move(answer.what)) && has_all_parts_of(from)) from.answered = from.asked;
    proceed();
  }

  // Returns false if the message cannot be read.
  bool learn(peer& from, reference_message m) {
    if (!is_readable(from, m)) return false;
    update_own_part(m.versions[own_]);
    for (auto& [owner, delta] : m.changes)
      if (owner != own_) update_copy(owner, std::move(delta));
    if (m.diverged != from.diverged) from.offered.clear();
    from.diverged = std::move(m.diverged);
    from.has = std::move(m.versions);
    from.was_heard = true;
    return true;
  }

  // Rows of a newer version are not stored: every decision would fail on them.
  bool is_readable(peer& from, const reference_message& m) const try {
    if (m.versions.size() != shards_) throw decode_error("it is for another number of shards");
    for (const auto& [owner, delta] : m.changes) {
      if (delta.version <= parts_[owner].version()) continue;
      for (const auto& e : delta.entries)
        if (const auto* const context = storage::reference_context(shared_.system, e.context); context != nullptr && !e.row.empty())
          (void)storage::decode_row(*context->state, e.id, e.row);
    }
    return true;
  } catch (const decode_error& e) {
    if (!std::exchange(from.is_unreadable, true))
      telemetry::log(telemetry::level::error, "reference data from another shard cannot be read; run the same version on all nodes",
                     {{"shard", std::to_string(from.shard)}, {"why", e.what()}});
    return false;
  }

  reference_message message_for(const peer& to) const {
    reference_message m{.diverged = diverged_};
    for (shard_id owner = 0; owner < shards_; ++owner) {
      m.versions.push_back(parts_[owner].version());
      if (to.was_heard && owner != to.shard && to.has[owner] < parts_[owner].version())
        m.changes.emplace(owner, parts_[owner].changes_since(to.diverged.contains(owner) ? 0 : to.has[owner].number));
    }
    return m;
  }

  bool lacks_part(const peer& p) const { return !std::ranges::equal(p.has, parts_, std::greater_equal(), {}, &part::version); }
  bool has_all_parts_of(const peer& p) const { return std::ranges::equal(p.has, parts_, std::less_equal(), {}, &part::version); }
  bool is_behind(const peer& p) const { return p.answered < round_ || lacks_part(p); }

  void proceed() {
    if (!shared_.references.has_caught_up() && has_heard_enough()) shared_.references.set_caught_up();
    std::erase_if(waiting_, [this](const waiter& w) { return try_complete(w); });
    if (parts_unwritten_ == 0) ask_peers();
    if ((!waiting_.empty() || !shared_.references.has_caught_up()) && !std::exchange(has_timer_, true))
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

  // An open question is not replaced, or frequent changes would keep any answer from counting. A shard that stays behind although it has
  // answered everything is polled.
  void ask_peers() {
    for (auto& p : peers_) {
      if (!is_behind(p)) {
        questions_.cancel(p.shard);
        continue;
      }
      const bool has_new_rows = p.was_heard && lacks_part(p) && !std::ranges::equal(p.offered, parts_, {}, {}, &part::version);
      const bool has_news = p.asked < round_ || has_new_rows;
      if (questions_.is_open(p.shard) && !(has_news && questions_.is_poll(p.shard))) continue;
      auto question = message_for(p);
      p.asked = round_;
      if (has_new_rows) p.offered = question.versions;
      has_news ? questions_.send(p.shard, std::move(question)) : questions_.poll(p.shard, std::move(question));
    }
  }

  const reference_copier_dependencies shared_;
  const shard_id own_ = shared_.settings.place.shard, shards_ = shared_.settings.place.shards;
  shard_requests<reference_message> questions_{&shared_.network, address()};
  std::map<shard_id, incoming<reference_message>> early_questions_;  // they have come before load()
  std::vector<part> parts_;  // by owner, as they were appended. Empty until load(), like the next member
  std::vector<peer> peers_;
  std::set<shard_id> diverged_;          // owners whose changes do not continue from this shard's copy
  std::uint64_t own_changes_taken_ = 0;  // see reference_data::own_changes_since()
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
