#include "cluster/facade/reopening_state.hpp"

#include <memory>
#include <utility>

#include "cluster/facade/pin_table.hpp"

namespace crema::cluster {

namespace {

struct state_opener {
  // Each loss takes a change of a node, so a third one within one read is not worth waiting for.
  static constexpr int attempts_max = 3;

  cut_ports ports;
  state_request wanted;
  std::function<state_ptr(shard_pins)> port_of;
  int attempts = 0;

  bool may_reopen_after(const rejection& why) const { return is_lost_snapshot(why) && attempts < attempts_max; }
};

// NOLINTNEXTLINE(misc-no-recursion): at most `attempts_max` times
void open_by(const std::shared_ptr<state_opener>& opener, state_handler done) {
  ++opener->attempts;
  find_cut(opener->ports, opener->wanted, [opener, done = std::move(done)](result<shard_pins> pins) {
    if (pins) return done(opener->port_of(std::move(*pins)));
    opener->may_reopen_after(pins.why()) ? open_by(opener, done) : done(std::move(pins.why()));
  });
}

class reopening_state final : public query_port {
 public:
  reopening_state(std::shared_ptr<state_opener> opener, state_ptr state) : opener_(std::move(opener)), state_(std::move(state)) {}

  const system_declaration& system() const noexcept override { return state_->system(); }
  std::string_view timeline() const noexcept override { return state_->timeline(); }
  bool queries_wait(const query_scope& /*reads*/) const noexcept override { return true; }
  std::optional<stored_row> get(collection_ref from, std::uint64_t id) const override {
    return run<std::optional<stored_row>>([&] { return state_->get(from, id); });
  }
  result<page> list(collection_ref from, const page_request& request) const override {
    return run<result<page>>([&] { return state_->list(from, request); });
  }
  result<page> find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                    const page_request& request) const override {
    return run<result<page>>([&] { return state_->find(from, finder, arguments, request); });
  }

 private:
  template <class Found>
  Found run(const auto& query) const {
    for (;; reopen()) try {
        auto found = query();
        has_answered_ = true;
        return found;
      } catch (const query_rejected& e) {
        if (has_answered_ || !opener_->may_reopen_after(e.why())) throw;
      }
  }

  void reopen() const {
    const auto& reader = *opener_->ports.readers.front();
    auto again =
        wait_for_value<result<state_ptr>>(reader.env(), reader.silence_max(), [&](auto done) { open_by(opener_, std::move(done)); });
    if (!again || !*again) throw query_rejected(again ? again->why() : snapshot_is_lost());
    state_ = std::move(**again);
  }

  const std::shared_ptr<state_opener> opener_;
  mutable state_ptr state_;
  mutable bool has_answered_ = false;
};

}  // namespace

void open_reopening_state(cut_ports ports, state_request wanted, std::function<state_ptr(shard_pins)> port_of, state_handler done) {
  const auto opener = std::make_shared<state_opener>(state_opener{std::move(ports), std::move(wanted), std::move(port_of)});
  open_by(opener, [opener, done = std::move(done)](result<state_ptr> state) {
    // A state on this node may be read on an I/O thread, which must not wait.
    const bool is_remote = state && (*state)->queries_wait({});
    is_remote ? done(state_ptr(std::make_shared<reopening_state>(opener, std::move(*state)))) : done(std::move(state));
  });
}

}  // namespace crema::cluster
