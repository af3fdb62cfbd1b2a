#include "actors/intake/line_intake.hpp"

#include <algorithm>

#include "storage/layout/imported_lines.hpp"

namespace crema::actors {

namespace {

rejection shard_is_stopping() { return rejection::stopped("The node is stopping."); }

}  // namespace

result<std::vector<line_checksum>> line_intake::imported_within(line_range lines) {
  const auto running = requests_.enter();
  if (!running) return shard_is_stopping();
  try {
    return storage::imported_lines::within(*shared_.store.read(), lines);
  } catch (const storage::storage_error& e) { return rejection::failed(e.what()); }
}

result<delivery_ptr> line_intake::prepare(command_request request) {
  const auto running = requests_.enter();
  return running ? requests_.prepare(std::move(request)) : shard_is_stopping();
}

void line_intake::send(delivery_ptr line, milliseconds time_limit, response_handler on_answer) {
  const auto running = requests_.enter();
  if (!running) return on_answer({shard_is_stopping(), {}, false});
  auto respond = requests_.after_copying(line->to.context, std::move(on_answer), time_limit);
  requests_.submit(std::move(line), time_limit, std::move(respond));
}

// The last supervisor that lets go of the request passes the batch on. That also happens if a supervisor has terminated.
void line_intake::send(std::uint16_t context, line_batch_ptr batch) {
  const auto running = requests_.enter();
  const auto& declared = shared_.system.contexts[context];
  if (!running || declared.is_reference_data || declared.checks_steps()) return;  // each line would need its own actor
  batch->leases.resize(shared_.settings.partitions);
  const line_batch_ptr request(batch.get(), [batch](line_batch* leased) mutable {
    const auto granted = std::ranges::find_if(leased->leases, [](const auto& lease) { return lease != nullptr; });
    const auto entity = granted != leased->leases.end() ? (*granted)->entity : caf::actor();
    send_to(entity, std::move(batch));
  });
  for (std::uint16_t partition = 0; partition < shared_.settings.partitions; ++partition)
    send_to(shared_.directory.partition({context, partition}).get(), lease_request{request});
}

void line_intake::after_durable(pending_operation::done_handler done) {
  const auto pending = std::make_shared<pending_operation>(std::move(done));
  if (const auto running = requests_.enter()) shared_.journal.append({.on_durable = {[pending] { pending->answer({}); }}});
}

void line_intake::find_imported(line_range lines, checksums_handler done) {
  const auto running = requests_.enter();
  if (!running || !requests_.is_confirmed()) return done(rejection::stopped("The shard is starting or stopping."));
  auto found = imported_within(lines);
  if (!found) return done(std::move(found));
  after_durable(
      [found = std::move(*found), done = std::move(done)](std::optional<rejection> why) { why ? done(std::move(*why)) : done(found); });
}

}  // namespace crema::actors
