// Durable appends through the journal's two threads: one LMDB commit for a batch of 1, 10 or 100 orders with their rows.
// The data goes into a subdirectory of the working directory, so run this on the disk to be measured.
#include <benchmark/benchmark.h>

#include <atomic>
#include <filesystem>
#include <memory>

#include "actors/runtime/journal.hpp"
#include "bench/micro/orders.hpp"
#include "storage/node_store.hpp"
#include "storage/tables/layout.hpp"

namespace {

using namespace crema;
namespace fs = std::filesystem;

class journal_on_disk {
 public:
  journal_on_disk() { log_->start(threads_); }
  ~journal_on_disk() {
    log_.reset();
    disk_.reset();
    std::error_code ignored;
    fs::remove_all(directory_, ignored);
  }
  journal_on_disk(const journal_on_disk&) = delete;
  journal_on_disk& operator=(const journal_on_disk&) = delete;

  /// Appends `orders` new orders, and returns when all are durable.
  void place(std::int64_t orders) {
    std::atomic<std::int64_t> left = orders;
    for (std::int64_t n = 0; n < orders; ++n) {
      log_->append(new_order([&left] {
        if (left.fetch_sub(1) == 1) left.notify_one();
      }));
    }
    for (auto now = left.load(); now > 0; now = left.load()) left.wait(now);
  }

 private:
  actors::append_request new_order(actors::durable_callback when_durable) {
    actors::append_request r;
    const auto id = ++last_id_;
    r.record = std::make_shared<storage::journal_record>(bench::record_of_order(id));
    storage::put_row(r.derived, bench::the_cafeteria().contexts[bench::order_context].resource->id, id, 1, row_);
    r.on_durable.push_back(std::move(when_durable));
    return r;
  }

  const fs::path directory_ = fs::absolute("journal_bench.data");
  std::unique_ptr<storage::store> disk_ = storage::open_node_store(directory_, {});
  const actors::runtime_settings settings_;
  actors::actor_threads threads_{bench::the_cafeteria(), 1};
  const actors::system_clock time_;
  telemetry::metrics metrics_;
  const value row_ = value::of(bench::an_order());
  std::uint64_t last_id_ = 0;
  std::unique_ptr<actors::journal> log_ = std::make_unique<actors::journal>(*disk_, bench::the_cafeteria(), settings_, time_, metrics_);
};

void append_and_commit(benchmark::State& state) {
  journal_on_disk log;
  while (state.KeepRunning()) log.place(state.range(0));
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(append_and_commit)->Arg(1)->Arg(10)->Arg(100)->UseRealTime()->Unit(benchmark::kMicrosecond);

}  // namespace
