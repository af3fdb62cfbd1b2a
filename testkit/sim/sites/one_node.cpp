#include <utility>

#include "testkit/sim/sites/disk.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"

namespace crema::sim {

namespace {

using std::chrono::milliseconds;

class one_node final : public site {
 public:
  one_node(const site_plan& plan, std::unique_ptr<simulated_disk> disk, testing::chance& schedule)
      : plan_(plan), schedule_(schedule), disk_(std::move(disk)), node_(plan.declare(), plan.actors, nullptr) {
    start();
  }

  void restart() override {
    die();
    start();
  }
  std::int64_t now_ms() override { return node_.clock().steady_ms(); }
  void pass_time(milliseconds d) override { node_.pass_time(d); }
  void take_step(milliseconds pause) override {
    if (!node_.up()) {
      node_.pass_time(milliseconds(1));
      if (now_ms() >= born_again_at_ms_) start();
      return;
    }
    if (schedule_.one_in(plan_.commit_one_in) || !run_somebody(node_, schedule_)) commit_or_wait(pause);
    if (!node_.failed_with.empty() || !disk_->is_usable()) die();
  }

  std::vector<transport*> doors() override { return transport_ ? std::vector{transport_.get()} : std::vector<transport*>(); }
  testing::virtual_node* acting() override { return node_.up() ? &node_ : nullptr; }

  bool strike(const fault& f) override {
    using storage::failed_commit, storage::storage_errc, storage::write_operation;
    if (!node_.up()) return false;
    const auto fail_commit = [&](failed_commit what) { disk_->plan().fail_nth(write_operation::commit, 1, storage_errc::io, what); };
    switch (f.kind) {
      case fault_kind::crash: die(); return true;
      case fault_kind::commit_lost: fail_commit(failed_commit::lost); return true;
      case fault_kind::commit_kept: fail_commit(failed_commit::kept); return true;
      case fault_kind::disk_full: disk_->fill_up(f.pick); return true;
      case fault_kind::disk_slow: disk_ready_at_ms_ = now_ms() + 1 + static_cast<std::int64_t>(f.pick % 400); return true;
      case fault_kind::clock_forward:
      case fault_kind::clock_back: node_.clock().jump(clock_jump(f)); return true;
      default: break;
    }
    if (!disk_->strike(f)) return false;
    if (f.kind == fault_kind::flip_bit) die();
    return true;
  }
  void mend() override {
    disk_->mend();
    does_not_start_.clear();
  }

  std::string does_not_start() const override { return does_not_start_; }
  bool works() override { return !node_.up() || has_work(node_); }
  std::string rest_lacks() override {
    if (!node_.up()) return "it does not start: " + does_not_start_;
    return has_work(node_) ? "somebody still works" : sim::rest_lacks(node_);
  }
  std::uint64_t lives() const override { return lives_; }

 private:
  // A process starts, and may find that its disk is still broken, or breaks.
  void start() {
    try {
      ++lives_;
      node_.crash_onto(disk_->mount());
    } catch (const storage::storage_error& e) {
      does_not_start_ = e.what();
      die();
      return;
    }
    does_not_start_.clear();
    transport_ = std::make_unique<transport>(node_.node(), node_.clock(), plan_.transport_seed + lives_);
  }
  void die() {
    transport_.reset();
    disk_->begin_crash();
    node_.die();
    disk_->end_crash();
    born_again_at_ms_ = now_ms() + 5;
  }
  void commit_or_wait(milliseconds pause) {
    if (now_ms() >= disk_ready_at_ms_ && node_.commit()) return;
    if (node_.coordinator().jobs.empty()) node_.pass_time(pause);
  }

  const site_plan plan_;
  testing::chance& schedule_;
  const std::unique_ptr<simulated_disk> disk_;
  testing::virtual_node node_;
  std::unique_ptr<transport> transport_;
  std::uint64_t lives_ = 0;
  std::int64_t born_again_at_ms_ = 0, disk_ready_at_ms_ = 0;
  std::string does_not_start_;  // why, the last time; empty: it did
};

}  // namespace

std::unique_ptr<site> make_one_node(const site_plan& plan, bool on_files, testing::chance& schedule, findings& found) {
  auto disk = on_files ? make_disk_of_files(plan.disk_seed, plan.broken, found) : make_disk_in_memory(plan.disk_seed, plan.broken);
  return std::make_unique<one_node>(plan, std::move(disk), schedule);
}

}  // namespace crema::sim
