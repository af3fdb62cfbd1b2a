#include "actors/background/bookkeeper.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "actors/background/cover_position.hpp"
#include "actors/background/duty_names.hpp"
#include "actors/network/shard_requests.hpp"
#include "core/base/telemetry/log.hpp"
#include "recovery/tables/open_items.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

constexpr milliseconds count_every{200};
// A restart recounts the records since the last checkpoint. A few are not worth a commit each time.
constexpr milliseconds write_down_every{5000};
constexpr std::uint64_t changes_worth_a_checkpoint = 10'000;
constexpr int checkpoints_skipped_max = 11;
constexpr milliseconds read_again_after{1000};
constexpr int settlement_attempts_max = 50;  // one in each count_every
constexpr auto books_reader = "The bookkeeper";

struct read_journal_on {};
struct something_waits {};
struct count_now {};
struct write_down_now {};
struct waiting_settlement {
  settle_numbers asked;
  std::vector<std::uint64_t> owed = {};
  int attempts = 0;
};
struct amounts_source {
  std::optional<incoming<amounts_notice>> notice;  // it is not answered yet
  bool is_announced = false;                       // that notice has arrived since the last request
  bool is_unreadable = false;                      // this version cannot read its last piece, so it is only polled
};

class bookkeeper : public base_actor {
 public:
  bookkeeper(caf::actor_config& cfg, const bookkeeper_dependencies& shared)
      : base_actor(cfg), shared_(shared), written_changes_(shared.books.changes()) {}

  caf::behavior make_behavior() override {
    // A weak handle: the listener must not keep a stopped bookkeeper alive.
    const auto self = caf::actor_cast<caf::actor_addr>(this);
    listener_ = shared_.journal.add_listener([self, &books = shared_.books](const committed_batch_ptr& b) {
      if (books.add(b)) send_to(caf::actor_cast<caf::actor>(self), something_waits{});
    });
    shared_.books.resume();
    send_to(this, read_journal_on{});
    return handle([this](read_journal_on) { read_journal(); }, [this](something_waits) { count_later(); },
                  [this](count_now) {
                    will_count_ = false;
                    is_reading_ ? void(shared_.books.changes()) : read_journal();
                  },
                  [this](const response_to<journal_request>& piece) {
                    if (requests_.accept(piece)) receive(piece.from, piece.what);
                  },
                  [this](const incoming<amounts_notice>& notice) {
                    if (notice.from >= shared_.books.peers()) return;
                    sources_[notice.from].notice = notice;
                    sources_[notice.from].is_announced = true;
                    fetch_as_needed();
                  },
                  [this](const response_to<amounts_notice>& counted) {
                    if (!notices_.accept(counted)) return;
                    shared_.books.confirm(counted.from, counted.what.position);
                    if (shared_.books.next_exchange(counted.from).notice) count_later();
                  },
                  [this](write_down_now) {
                    will_write_ = false;
                    const bool is_worth_it = shared_.books.changes() >= written_changes_ + changes_worth_a_checkpoint;
                    is_worth_it || ++skipped_ > checkpoints_skipped_max ? write_down() : write_down_later();
                  },
                  [this](const settle_numbers& s) { settle({s}); }, [this](const waiting_settlement& w) { settle(w); });
  }

  void on_exit() override {
    shared_.journal.remove_listener(listener_);
    requests_.cancel_all();
    notices_.cancel_all();
  }

  const char* name() const override { return "crema.bookkeeper"; }

 private:
  void read_journal() try {
    is_reading_ = true;
    if (shared_.books.read_journal(shared_.time.wall())) return send_to(this, read_journal_on{});
    is_reading_ = false;
    write_down_later();
    announce_amounts();
    fetch_as_needed();
  } catch (const std::exception& e) {
    shared_.duties.fail(duty_names::books, e.what());
    telemetry::log(telemetry::level::warn, "cannot update the books; retrying", {{"error", e.what()}});
    send_after(this, read_again_after, read_journal_on{});
  }

  void count_later() {
    if (!std::exchange(will_count_, true)) send_after(this, count_every, count_now{});
  }

  void announce_amounts() {
    for (shard_id to = 0; to < shared_.books.peers(); ++to)
      if (const auto notice = shared_.books.next_exchange(to).notice; notice && !notices_.is_open(to))
        notices_.send(to, *notice, duty_names::books);
  }

  // A notice is answered once its amounts are counted.
  void fetch_as_needed() {
    for (shard_id from = 0; from < shared_.books.peers(); ++from) {
      const auto next = shared_.books.next_exchange(from);
      auto& source = sources_[from];
      if (source.notice && source.notice->what.before <= next.request.position) {
        std::exchange(source.notice, std::nullopt)->respond({next.request.position});
        source.is_announced = false;
      }
      const bool has_amounts = next.has_more || source.is_announced;
      if (has_amounts && !source.is_unreadable) {
        if (requests_.is_open(from) && !requests_.is_poll(from)) continue;
        source.is_announced = false;
        requests_.send(from, next.request, duty_names::books);
      } else if (has_amounts || source.notice || next.is_in_doubt) {
        if (!requests_.is_open(from)) requests_.poll(from, next.request, duty_names::books);
      } else {
        requests_.cancel(from);
      }
    }
  }

  void receive(shard_id from, const journal_piece& piece) {
    try {
      shared_.books.receive(from, piece);
      if (std::exchange(sources_[from].is_unreadable, false) || !piece.records.empty()) shared_.unreadable.clear(books_reader, from);
    } catch (const decode_error& e) {
      sources_[from].is_unreadable = true;
      shared_.unreadable.report(books_reader, from, e.what());
    }
    if (piece.reports_loss()) {
      write_down();
      if (!is_reading_) read_journal();
    }
    if (!piece.records.empty()) write_down_later();
    fetch_as_needed();
  }

  void settle(waiting_settlement w) {
    if (shared_.books.has_caught_up(w.owed)) {
      if (const auto differing = shared_.books.compare(w.asked.numbers, w.asked.writes_off))
        return w.asked.writes_off ? write_off(*differing, w.asked) : w.asked.done(refusal_to_resolve(*differing));
      if (!is_reading_) read_journal();
    }
    if (++w.attempts < settlement_attempts_max) return send_after(this, count_every, std::move(w));
    w.asked.done(rejection::overloaded("The books are not up to date yet; try again."));
  }

  std::optional<rejection> refusal_to_resolve(const std::vector<book_sums::number_difference>& differing) const {
    for (const auto& d : differing) {
      if (d.amount == 0) continue;
      const auto& book = shared_.system.books[d.book];
      return rejection::conflict("The book '" + book.name + "' does not balance: for " + shared_.system.contexts[book.context].name + "/" +
                                 std::to_string(d.number) + ", " + book.left + " minus " + book.right + " is " + std::to_string(d.amount) +
                                 ". Write the item off. You can still correct the difference afterwards.");
    }
    return std::nullopt;
  }

  void write_off(const std::vector<book_sums::number_difference>& accepted, const settle_numbers& asked) {
    if (!accepted.empty()) write_down();  // an older checkpoint may have these numbers in groups
    append_request request{.on_durable = {[done = asked.done] { done({}); }}};
    for (const auto& d : accepted)
      request.derived.meta.push_back(storage::accepted_difference_entry(shared_.system, d, shared_.time.wall()));
    shared_.journal.append(std::move(request));
  }

  void write_down_later() {
    if (shared_.books.changes() == written_changes_ || std::exchange(will_write_, true)) return;
    send_after(this, write_down_every, write_down_now{});
  }

  void write_down() {
    skipped_ = 0;
    written_changes_ = shared_.books.changes();
    const auto books = shared_.books.checkpoint();
    append_request request{.deferrable = true};
    request.derived.meta.emplace_back(storage::books_key(), books.encode());
    for (const auto& peer : books.peers) cover_position(request, peer.position, shared_.journal, shared_.records);
    shared_.journal.append(std::move(request));
  }

  const bookkeeper_dependencies shared_;
  int listener_ = 0, skipped_ = 0;
  std::uint64_t written_changes_;
  bool is_reading_ = true, will_write_ = false, will_count_ = false;
  shard_requests<journal_request> requests_{shared_.network, address()};
  shard_requests<amounts_notice> notices_{shared_.network, address()};
  std::vector<amounts_source> sources_ = std::vector<amounts_source>(shared_.books.peers());  // by shard
};

}  // namespace

caf::actor spawn_bookkeeper(base_actor& parent, const bookkeeper_dependencies& shared) {
  return parent.spawn<bookkeeper, caf::monitored>(shared);
}

}  // namespace crema::actors
