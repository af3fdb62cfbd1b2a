// Fills a data directory with complete orders: order, payment, sale, drink, their rows in three views, and a notification each.
//
//   bulk_load DIRECTORY ORDERS
//
// DIRECTORY is the argument of `crema serve --data`. Existing orders count towards ORDERS. Progress goes to stderr.
//
// The loader runs a real node in this process and calls its system facade, without HTTP. The data is therefore exactly what a node writes,
// including checksums, outbox and checkpoints; generated records would have to be kept in sync by hand. Many orders are in flight at once,
// and each commit waits briefly for more, so that it contains thousands of records.
// Phone numbers are scattered, like those of real customers.
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "actors/shard.hpp"
#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "core/base/text/text.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/node_store.hpp"
#include "storage/queries/queries.hpp"

namespace {

using namespace crema;
using namespace std::chrono_literals;

constexpr std::uint64_t under_way_max = 8000;

class silent_sink final : public notification_sink {
 public:
  void deliver(outgoing_notification, std::function<void(delivery_report)> done) override { done({call_result::kind::succeeded}); }
};

std::string phone_of(std::uint64_t customer) {
  constexpr std::uint64_t step = 61803399, numbers = 100000000;  // coprime: no number repeats until all were used
  char text[16];
  std::snprintf(text, sizeof text, "010%08llu", static_cast<unsigned long long>(customer * step % numbers));
  return text;
}

command_request request_of(cafeteria::place_order order, std::uint16_t context) {
  command_request r;
  r.context = context;
  r.command = value::of(std::move(order));
  r.trace.sampled = false;
  r.time_limit = 60s;
  return r;
}

actors::runtime_settings settings_for_bulk() {
  actors::runtime_settings s;
  s.batch_wait = 2ms;
  s.batch_items_max = 100000;
  s.active_max = 4 * under_way_max;
  s.in_flight_max = 2 * under_way_max;
  s.ask_time_limit = 60s;
  s.notify_concurrent_max = 1000;
  for (const char* asked : {"payment", "sale"}) {
    auto& bulkhead_limits = s.contexts[asked].bulkhead;
    bulkhead_limits.concurrent_max = 2 * under_way_max;
    bulkhead_limits.call_timeout = 60s;
  }
  return s;
}

class loader {
 public:
  explicit loader(const std::filesystem::path& directory)
      : disk_(storage::open_node_store(directory / storage::name_of_shard(0), {})), node_(parts(), settings_for_bulk()) {
    node_.start();
  }
  ~loader() { node_.stop(); }
  loader(const loader&) = delete;
  loader& operator=(const loader&) = delete;

  /// Places orders until there are `count`, and waits until all are complete. Returns false if one was rejected; the reason is on stderr.
  bool load(std::uint64_t count) {
    const auto context = system_.context_named("order").index;
    wait_until([this] { return node_.ready(); });
    first_ = rows({false, context});
    for (std::uint64_t n = first_; n < count; ++n) {
      if (!place(request_of(cafeteria::place_order{phone_of(n), "coffee", 2, 1000}, context))) break;
      if (n % 1000 == 0) show(n, count);
    }
    wait_until([this] { return under_way_ == 0; });
    if (!rejected_.empty()) {
      std::fprintf(stderr, "\nbulk_load: an order was rejected: %s\n", rejected_.c_str());
      return false;
    }
    wait_until([&] { return complete(count); });  // drinks, views and notifications follow the response
    show(count, count);
    std::fputc('\n', stderr);
    return true;
  }

 private:
  actors::shard_environment parts() {
    actors::shard_environment p;
    p.system = &system_;
    p.store = disk_.get();
    p.time = &time_;
    p.metrics = &metrics_;
    p.traces = &traces_;
    p.sink = std::make_shared<silent_sink>();
    p.on_failure = [](const std::string& why) {
      std::fprintf(stderr, "\nbulk_load: the node stops: %s\n", why.c_str());
      std::_Exit(1);
    };
    return p;
  }

  // Blocks while too many orders are in flight. Returns false if an earlier order was rejected.
  bool place(command_request order) {
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return under_way_ < under_way_max; });
      if (!rejected_.empty()) return false;
      ++under_way_;
    }
    node_.ask(std::move(order), [this](const command_response& a) {
      const std::lock_guard lock(mutex_);
      if (a.rejected) rejected_ = a.rejected->detail;
      --under_way_;
      changed_.notify_one();
    });
    return true;
  }

  // Polls a condition for which the node has no notification.
  template <class Condition>
  void wait_until(Condition condition) {
    std::unique_lock lock(mutex_);
    while (!condition()) changed_.wait_for(lock, 20ms);
  }

  std::uint64_t rows(collection_ref of) const {
    page_request one;
    one.limit = 1;
    return node_.list(of, one)->total;
  }

  bool complete(std::uint64_t count) {
    constexpr std::uint16_t views_of_each_order = 3;  // mypages, orderinfos and salePages
    for (std::uint16_t view = 0; view < views_of_each_order; ++view)
      if (rows({true, view}) < count) return false;
    const auto& contexts = node_.shared().contexts;
    return std::all_of(contexts.begin(), contexts.end(), [](const auto& c) { return c.outbox.load() == 0; });
  }

  void show(std::uint64_t n, std::uint64_t count) {
    const auto now = std::chrono::steady_clock::now();
    if (n < count && now - shown_ < 1s) return;
    shown_ = now;
    const double seconds = std::chrono::duration<double>(now - begun_).count();
    std::fprintf(stderr, "\r%llu of %llu orders, %.0f s, %.0f per second   ", static_cast<unsigned long long>(n),
                 static_cast<unsigned long long>(count), seconds, static_cast<double>(n - std::min(n, first_)) / std::max(seconds, 0.001));
  }

  const system_declaration system_ = cafeteria::cafeteria();
  std::unique_ptr<storage::store> disk_;
  actors::system_clock time_;
  telemetry::metrics metrics_;
  telemetry::trace_ring traces_{telemetry::trace_settings{}};
  actors::shard node_;

  std::mutex mutex_;  // guards the three below
  std::condition_variable changed_;
  std::uint64_t under_way_ = 0;
  std::string rejected_;

  std::uint64_t first_ = 0;  // number of existing orders
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point shown_ = begun_;
};

}  // namespace

int main(int argc, char** argv) try {
  const auto orders = argc == 3 ? crema::number_from<std::uint64_t>(argv[2]) : std::nullopt;
  if (!orders || *orders == 0) {
    std::fputs("usage: bulk_load DIRECTORY ORDERS\n", stderr);
    return 2;
  }
  return loader(argv[1]).load(*orders) ? 0 : 1;
} catch (const std::exception& e) {
  std::fprintf(stderr, "bulk_load: %s\n", e.what());
  return 1;
}
