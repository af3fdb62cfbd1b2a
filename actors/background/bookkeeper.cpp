#include "actors/background/bookkeeper.hpp"

#include "base/telemetry/log.hpp"
#include "core/codec.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t records_per_turn = 2000;
constexpr milliseconds count_every{200};
constexpr milliseconds write_down_every{5000};  // a restart recounts the events since the last checkpoint
constexpr milliseconds read_again_after{1000};

struct read_journal_on {};
struct something_waits {};
struct count_now {};
struct write_down_now {};

class bookkeeper : public base_actor {
 public:
  bookkeeper(caf::actor_config& cfg, const bookkeeper_dependencies& shared)
      : base_actor(cfg), shared_(shared), written_up_to_(shared.books.position()) {}

  caf::behavior make_behavior() override {
    // A weak handle: the listener must not keep a stopped bookkeeper alive.
    const auto self = caf::actor_cast<caf::actor_addr>(this);
    listener_ = shared_.journal.add_listener([self, &books = shared_.books](const committed_batch_ptr& b) {
      if (books.add(b)) send_to(caf::actor_cast<caf::actor>(self), something_waits{});
    });
    send_to(this, read_journal_on{});
    return handle([this](read_journal_on) { read_journal(); }, [this](something_waits) { send_after(this, count_every, count_now{}); },
                  [this](count_now) { count(); }, [this](write_down_now) { write_down(); });
  }

  void on_exit() override {
    shared_.journal.remove_listener(listener_);
    shared_.books.stop();
  }

  const char* name() const override { return "crema.bookkeeper"; }

 private:
  void read_journal() try {
    if (count_from_journal()) return send_to(this, read_journal_on{});
    shared_.books.follow(shared_.time.wall());
    count();
  } catch (const std::exception& e) {
    telemetry::log(telemetry::level::warn, "cannot update the books; retrying", {{"error", e.what()}});
    send_after(this, read_again_after, read_journal_on{});
  }

  // Returns true if more records remain. Corrupt records are skipped, so their amounts stay missing from the books.
  bool count_from_journal() {
    shared_.books.gather();  // before taking the snapshot, so that no commit is missed
    const auto now = shared_.store.read();
    storage::journal_reader log(*now, shared_.books.position());
    std::vector<std::shared_ptr<const storage::journal_record>> some;
    while (some.size() < records_per_turn) try {
        const auto raw = log.next();
        if (!raw) break;
        some.push_back(
            std::make_shared<storage::journal_record>(storage::decode_body(raw->sequence, raw->partition, raw->body, shared_.types)));
      } catch (const storage::storage_error& e) {
        if (e.code() != storage::storage_errc::corrupt) throw;
        telemetry::log(telemetry::level::error, "the books skip unreadable events", {{"error", e.what()}});
      } catch (const decode_error& e) {
        telemetry::log(telemetry::level::error, "the books skip an unreadable event", {{"error", e.what()}});
      }
    shared_.books.count(some);
    return some.size() == records_per_turn;
  }

  void count() {
    if (shared_.books.position() == written_up_to_ || will_write_) return;
    will_write_ = true;
    send_after(this, write_down_every, write_down_now{});
  }

  void write_down() {
    will_write_ = false;
    written_up_to_ = shared_.books.position();
    append_request request{.deferrable = true};
    request.derived.meta.emplace_back(storage::books_key(), shared_.books.checkpoint());
    shared_.journal.append(std::move(request));
  }

  const bookkeeper_dependencies shared_;
  int listener_ = 0;
  std::uint64_t written_up_to_;
  bool will_write_ = false;
};

}  // namespace

caf::actor spawn_bookkeeper(base_actor& parent, const bookkeeper_dependencies& shared) {
  return parent.spawn<bookkeeper, caf::monitored>(shared);
}

}  // namespace crema::actors
