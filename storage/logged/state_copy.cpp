#include "storage/logged/state_copy.hpp"

#include <memory>
#include <string>

#include "storage/logged/flusher.hpp"
#include "storage/logged/logged_store.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

[[noreturn]] void refuse_copy(const std::string& why, const std::string& and_do = {}) {
  throw storage_error(storage_errc::outdated, why + "; make a whole backup into a new directory" + and_do + ".");
}
[[noreturn]] void refuse_other_past() {
  refuse_copy("This backup has what the node does not have: the node's data were put back to an earlier state since");
}

class copy_update {
 public:
  copy_update(store& copy, std::uint64_t log_id, std::uint64_t step_bytes) : copy_(copy), log_id_(log_id), step_bytes_(step_bytes) {
    const auto place = read_place(*copy_.read());
    if (!place || place->copy_of != log_id_) refuse_copy("This backup was served or changed since it was made, or it is of other data");
    begin_step(last_ = place->index);
  }

  /// The entry that the copy had at first.
  std::uint64_t last() const noexcept { return last_; }

  /// From that one on.
  void take(const log_entry& e) {
    visit_changes(e.payload, [&](const change& c) { step_->insert(c.where, c.key, c.value, e.index); });
    step_->publish(e.index);
    if (e.index == last_)
      compare_last();
    else if (step_->bytes() >= step_bytes_)
      end_step();
  }
  void finish() {
    if (!is_of_this_past_) refuse_other_past();
    end_step();
  }

 private:
  void begin_step(std::uint64_t before) { step_ = std::make_unique<memtable>(before); }
  void end_step() {
    if (step_->empty()) return;
    write_down(copy_, {step_.get(), step_->published()}, place_of_copy(log_id_, step_->published()));
    begin_step(step_->published());
  }

  // Data that were put back to an earlier state have the same log, and went on otherwise. So the last commit of the copy has to be this
  // one: what it left is there as it left it.
  void compare_last() {
    const auto there = copy_.read();
    for (std::size_t i = 0; i < table_count; ++i) {
      const auto t = static_cast<table>(i);
      memtable_walk at(step_->of(t), last_);
      for (at.seek({}); at.there(); at.next())
        if (there->get(t, at.key()) != at.value()) refuse_other_past();
    }
    is_of_this_past_ = true;
    begin_step(last_);
  }

  store& copy_;
  const std::uint64_t log_id_, step_bytes_;
  std::uint64_t last_ = 0;
  bool is_of_this_past_ = false;
  std::unique_ptr<memtable> step_;
};

}  // namespace

// A flush takes a memtable as a whole, so the copy has all of one or nothing.
void complete_copy(store& copy, const layers& over, std::uint64_t log_id) {
  const auto there = read_place(*copy.read());
  auto index = there ? there->index : 0;
  for (auto l = over.rbegin(); l != over.rend(); ++l) {
    if (l->number <= index) continue;
    index = l->number;
    write_down(copy, *l, place_of_copy(log_id, index));
  }
  const auto tx = copy.write();
  put_place(*tx, place_of_copy(log_id, index));
  tx->commit();
}

void update_copy(store& copy, const write_ahead_log& log, std::uint64_t log_id, std::uint64_t step_bytes, const std::stop_token& stop) {
  copy_update update(copy, log_id, step_bytes);
  const bool all = log.read(the_shard, update.last(), [&](const log_entry& e) {
    if (stop.stop_requested())
      throw storage_error(storage_errc::stopped, "The backup was stopped; what is there is whole, as of an earlier moment.");
    update.take(e);
  });
  if (!all)
    refuse_copy("The log does not reach back to the last commit in this backup",
                ", and raise data.logKeptBytes, so that it does the next time");
  update.finish();
}

}  // namespace crema::storage
