// Connects the runs of import lines (import/line_runner.hpp) to their shard.
#include "actors/import/line_runner.hpp"
#include "actors/pending_operation.hpp"
#include "actors/shard.hpp"
#include "actors/supervision/services.hpp"
#include "storage/layout/imported_lines.hpp"

namespace crema::actors {

// Most calls come from the actor of the previous line, so the shard may be stopping.
class shard::imports final : public line_target {
 public:
  explicit imports(shard& of) : of_(of) {}

  result<std::vector<line_checksum>> imported_within(line_range lines) override {
    const auto running = of_.answers_.enter();
    if (!running) return stopping();
    try {
      return storage::imported_lines::within(*of_.given_.store->read(), lines);
    } catch (const storage::storage_error& e) { return rejection::failed(e.what()); }
  }

  result<delivery_ptr> prepare(command_request request) override {
    const auto running = of_.answers_.enter();
    return running ? of_.prepare(std::move(request)) : stopping();
  }

  void send(delivery_ptr line, milliseconds time_limit, response_handler on_answer) override {
    const auto running = of_.answers_.enter();
    if (!running) return on_answer({stopping(), {}, false});
    auto respond = of_.after_copying(line->to.context, std::move(on_answer), time_limit);
    of_.submit(std::move(line), time_limit, std::move(respond));
  }

  // The last supervisor that lets go of the request passes the batch on. That also happens if a supervisor has terminated.
  void send(std::uint16_t context, line_batch_ptr batch) override {
    const auto running = of_.answers_.enter();
    const auto& declared = of_.system().contexts[context];
    if (!running || declared.is_reference_data || declared.checks_steps()) return;  // each line would need its own actor
    batch->leases.resize(of_.settings_.partitions);
    const line_batch_ptr request(batch.get(), [batch](line_batch* leased) mutable {
      const auto granted = std::ranges::find_if(leased->leases, [](const auto& lease) { return lease != nullptr; });
      const auto entity = granted != leased->leases.end() ? (*granted)->entity : caf::actor();
      send_to(entity, std::move(batch));
    });
    for (std::uint16_t partition = 0; partition < of_.settings_.partitions; ++partition)
      send_to(of_.shared_->directory.partition({context, partition}).get(), lease_request{request});
  }

  void after_durable(done_handler done) override {
    const auto pending = std::make_shared<pending_operation>(std::move(done));
    if (const auto running = of_.answers_.enter()) of_.journal_->append({.on_durable = {[pending] { pending->answer({}); }}});
  }

  void add(line_run run, run_handler done) { runner_.add(std::move(run), std::move(done)); }

 private:
  static rejection stopping() { return rejection::stopped("The node is stopping."); }

  shard& of_;
  line_runner runner_{*of_.given_.system, *of_.given_.time, *this};
};

std::shared_ptr<shard::imports> shard::make_imports() { return std::make_shared<imports>(*this); }

void shard::import_lines(line_run run, run_handler done) { imports_->add(std::move(run), std::move(done)); }

void shard::find_imported(line_range lines, checksums_handler done) {
  const auto running = answers_.enter();
  if (!running || !is_confirmed()) return done(rejection::stopped("The shard is starting or stopping."));
  auto found = imports_->imported_within(lines);
  if (!found) return done(std::move(found));
  imports_->after_durable(
      [found = std::move(*found), done = std::move(done)](std::optional<rejection> why) { why ? done(std::move(*why)) : done(found); });
}

}  // namespace crema::actors
