#include "storage/kv/faulty/faulty_store.hpp"

#include <atomic>
#include <numeric>
#include <stdexcept>
#include <thread>
#include <utility>

#include "storage/store.hpp"

namespace crema::storage {

namespace {

[[noreturn]] void fail(storage_errc code, const char* doing) {
  throw storage_error(code, std::string("Cannot ") + doing + ": a failure was injected; end the fault injection.");
}

class faulty_transaction final : public write_transaction {
 public:
  faulty_transaction(std::unique_ptr<write_transaction> inner, std::shared_ptr<fault_plan> plan, std::atomic<bool>& broken)
      : inner_(std::move(inner)), plan_(std::move(plan)), broken_(broken) {}

  std::optional<std::string_view> get(table t, std::string_view key) const override { return live().get(t, key); }
  std::unique_ptr<cursor> open(table t) const override { return live().open(t); }
  std::uint64_t count(table t) const override { return live().count(t); }

  void put(table t, std::string_view key, std::string_view value) override {
    pass(write_operation::put, "write");
    live().put(t, key, value);
  }
  void erase(table t, std::string_view key) override {
    pass(write_operation::erase, "erase");
    live().erase(t, key);
  }
  void commit() override {
    if (reaches_disk()) live().commit();
    end_commit();
  }
  bool try_commit(const waker& wake) override {
    if (reaches_disk() && !live().try_commit(wake)) return false;
    end_commit();
    return true;
  }

 private:
  bool reaches_disk() {
    if (failed_) {
      inner_.reset();
      fail(*failed_, "commit after a failed write");
    }
    if (!of_commit_) of_commit_ = plan_->next(write_operation::commit);
    return !of_commit_->failure || of_commit_->kept;
  }
  void end_commit() {
    if (!of_commit_->failure) return;
    if (*of_commit_->failure == storage_errc::io) broken_ = true;
    inner_.reset();  // releases the writer slot, as a failed commit does
    fail(*of_commit_->failure, "commit");
  }

  write_transaction& live() const {
    if (!inner_) throw std::logic_error("a transaction is used after its end");
    return *inner_;
  }
  void pass(write_operation op, const char* doing) {
    const auto v = plan_->next(op);
    if (!v.failure) return;
    failed_ = v.failure;
    fail(*v.failure, doing);
  }

  std::unique_ptr<write_transaction> inner_;
  std::shared_ptr<fault_plan> plan_;
  std::atomic<bool>& broken_;
  std::optional<storage_errc> failed_;
  std::optional<fault_plan::fault_outcome> of_commit_;
};

class faulty_store final : public wrapping_store {
 public:
  faulty_store(std::shared_ptr<store> below, std::shared_ptr<fault_plan> plan) : wrapping_store(std::move(below)), plan_(std::move(plan)) {}

  std::unique_ptr<write_transaction> write() override {
    if (broken_) fail(storage_errc::io, "begin to write after a failed commit");
    return std::make_unique<faulty_transaction>(below_->write(), plan_, broken_);
  }
  shortage current_shortage() const noexcept override { return plan_->is_space_available() ? below_->current_shortage() : shortage::disk; }

 private:
  std::shared_ptr<fault_plan> plan_;
  std::atomic<bool> broken_ = false;
};

}  // namespace

fault_plan::fault_plan(std::uint64_t seed, sleeper sleep) : random_(seed), sleep_(std::move(sleep)) {
  if (!sleep_) sleep_ = [](std::chrono::milliseconds d) { std::this_thread::sleep_for(d); };
}

void fault_plan::fail_nth(std::optional<write_operation> op, std::uint64_t nth, storage_errc code, failed_commit after) {
  const lock_guard guard(mutex_);
  faults_.push_back({op, nth, code, after});
}

void fault_plan::fail_all(storage_errc code) {
  const lock_guard guard(mutex_);
  all_ = code;
}

void fault_plan::set_commit_hook(commit_fault_hook hook) {
  const lock_guard guard(mutex_);
  hook_ = std::move(hook);
}

void fault_plan::on_torn(std::function<void()> crash) {
  const lock_guard guard(mutex_);
  crash_ = std::move(crash);
}

void fault_plan::clear() {
  const lock_guard guard(mutex_);
  faults_.clear();
  all_.reset();
  room_ = true;
}

std::uint64_t fault_plan::operations() const {
  const lock_guard guard(mutex_);
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

std::uint64_t fault_plan::operations(write_operation op) const {
  const lock_guard guard(mutex_);
  return counts_[static_cast<std::size_t>(op)];
}

fault_plan::fault_outcome fault_plan::next(write_operation op) {
  unique_lock guard(mutex_);
  ++counts_[static_cast<std::size_t>(op)];
  auto v = fire_fault(op);
  if (op != write_operation::commit) return v;
  std::chrono::milliseconds delay{0};
  if (hook_) {
    const auto advice = hook_();
    if (advice.failure) v = {advice.failure, false};
    if (advice.torn) v = {storage_errc::io, crash_ || random_() % 2 == 0};
    if (advice.torn && crash_) crash_();
    delay = advice.delay;
  }
  guard.unlock();  // a delayed commit must not block changes to the plan
  if (delay.count() > 0) sleep_(delay);
  return v;
}

fault_plan::fault_outcome fault_plan::fire_fault(write_operation op) {
  fault_outcome v{all_, false};
  for (auto& f : faults_) {
    if (f.left == 0 || (f.op && *f.op != op) || --f.left > 0) continue;
    v.failure = f.code;
    const bool may_be_kept = op == write_operation::commit && f.code == storage_errc::io;
    v.kept = may_be_kept && (f.after == failed_commit::kept || (f.after == failed_commit::by_seed && random_() % 2 == 0));
  }
  return v;
}

std::unique_ptr<store> make_faulty_store(std::shared_ptr<store> inner, std::shared_ptr<fault_plan> plan) {
  return std::make_unique<faulty_store>(std::move(inner), std::move(plan));
}

}  // namespace crema::storage
