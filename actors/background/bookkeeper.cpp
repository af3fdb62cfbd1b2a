#include "actors/background/bookkeeper.hpp"

#include <utility>
#include "actors/background/cover_position.hpp"
#include "actors/background/duty_names.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/layout/layout.hpp"
#include "storage/tables/open_items.hpp"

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
struct exchange_now {};
struct write_down_now {};
struct waiting_settlement {
  settle_numbers asked;
  std::vector<std::uint64_t> owed = {};
  int attempts = 0;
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
    return handle([this](read_journal_on) { read_journal(); }, [this](something_waits) { send_after(this, count_every, count_now{}); },
                  [this](count_now) { is_reading_ ? void(shared_.books.changes()) : read_journal(); },
                  [this](const message_batch& b) { receive(b); },
                  [this](exchange_now) {
                    will_exchange_ = false;
                    exchange();
                  },
                  [this](write_down_now) {
                    will_write_ = false;
                    const bool is_worth_it = shared_.books.changes() >= written_changes_ + changes_worth_a_checkpoint;
                    is_worth_it || ++skipped_ > checkpoints_skipped_max ? write_down() : write_down_later();
                  },
                  [this](const settle_numbers& s) { settle({s}); }, [this](const waiting_settlement& w) { settle(w); });
  }

  void on_exit() override { shared_.journal.remove_listener(listener_); }

  const char* name() const override { return "crema.bookkeeper"; }

 private:
  void read_journal() try {
    is_reading_ = true;
    if (shared_.books.read_journal(shared_.time.wall())) return send_to(this, read_journal_on{});
    is_reading_ = false;
    write_down_later();
    if (!will_exchange_) exchange();
  } catch (const std::exception& e) {
    shared_.duties.fail(duty_names::books, e.what());
    telemetry::log(telemetry::level::warn, "cannot update the books; retrying", {{"error", e.what()}});
    send_after(this, read_again_after, read_journal_on{});
  }

  void exchange() {
    bool has_sent = false;
    for (shard_id with = 0; with < shared_.books.peers(); ++with) {
      const auto next = shared_.books.next_exchange(with);
      if (next.request) send(with, *next.request);
      if (next.has_amounts) send(with, journal_piece{journal_reader_id::books});
      has_sent = has_sent || next.request || next.has_amounts;
    }
    if (has_sent) exchange_later();
  }

  void exchange_later() {
    if (!std::exchange(will_exchange_, true)) send_after(this, count_every, exchange_now{});
  }

  template <class Message>
  void send(shard_id to, const Message& m) const {
    shared_.send_to_shard({shared_.settings.place.shard, to, Message::context, {}, m.encode()});
  }

  void receive(const message_batch& b) try {
    const auto piece = journal_piece::decode(b.messages);
    if (const auto next = shared_.books.receive(b.from, piece)) send(b.from, *next);
    if (piece.reports_loss()) {
      write_down();
      if (!is_reading_) read_journal();
    }
    if (piece.records.empty()) return;
    shared_.unreadable.clear(books_reader, b.from);
    write_down_later();
    exchange_later();
  } catch (const decode_error& e) { shared_.unreadable.report(books_reader, b.from, e.what()); }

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
                                 ". Correct that first, or write the item off.");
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
  bool is_reading_ = true, will_write_ = false, will_exchange_ = false;
};

}  // namespace

caf::actor spawn_bookkeeper(base_actor& parent, const bookkeeper_dependencies& shared) {
  return parent.spawn<bookkeeper, caf::monitored>(shared);
}

}  // namespace crema::actors
