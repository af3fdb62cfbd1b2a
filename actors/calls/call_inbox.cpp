#include "actors/calls/call_inbox.hpp"

#include <memory>
#include <utility>

#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

constexpr std::size_t calls_chunk = 1000;
// If more calls than this are waiting, they are dropped from memory and read from the outbox later.
constexpr std::size_t waiting_max = 10000;

}  // namespace

void call_inbox::open() {
  inbox_.open();
  pass_barrier();
}

bool call_inbox::receive(const stored_message_ptr& m) {
  if (inbox_.state() == inbox::phase::live && waiting_.size() >= waiting_max) {  // too far behind: read from the outbox again
    waiting_.clear();
    inbox_.open_again();
    pass_barrier();
  }
  switch (inbox_.classify(m->ref)) {
    case inbox::timing::now: waiting_.push_back(m); break;
    case inbox::timing::never: return false;
    case inbox::timing::later:
      stash_.push_back(m);
      if (stash_.size() > waiting_max) {
        inbox_.overflow();
        stash_.clear();
      }
      return false;
  }
  return true;
}

void call_inbox::resume_reading(const call_queue& known) {
  while (inbox_.state() == inbox::phase::reading && waiting_.size() < calls_chunk) {
    auto messages = inbox_.read(*shard_.store.read(), shard_.types, calls_chunk);
    for (auto& m : messages)
      if (!known.has_entered(m.ref)) waiting_.push_back(std::make_shared<storage::stored_message>(std::move(m)));
    if (!messages.empty()) return;
    if (inbox_.state() == inbox::phase::needs_barrier) {
      pass_barrier();
    } else {
      for (auto& m : stash_)
        if (!inbox_.was_read(m->ref)) waiting_.push_back(m);
      stash_.clear();
    }
  }
}

stored_message_ptr call_inbox::take() {
  if (waiting_.empty()) return nullptr;
  if (const auto& next = *waiting_.front(); next.ref.id.sequence >= shard_.journal.durable()) {
    wait_for_disk(next.ref.id.sequence);
    return nullptr;
  }
  auto taken = std::move(waiting_.front());
  waiting_.pop_front();
  return taken;
}

void call_inbox::wait_for_disk(std::uint64_t sequence) {
  if (std::exchange(waits_for_disk_, true)) return;
  if (is_urgent_) return shard_.journal.after_durable(owner_, record_durable{}, guard_);
  shard_.journal.when_durable(sequence, [self = caf::actor_cast<caf::actor>(owner_)] { send_to(self, record_durable{}); });
}

stored_message_ptr call_inbox::read_again(const storage::outbox_ref& ref) const {
  const auto now = shard_.store.read();
  const auto bytes = now->get(storage::table::outbox, storage::outbox_key(ref, shard_.types));
  if (!bytes) return nullptr;
  auto m = decode_waiting(*bytes, shard_.types);
  m.ref = ref;
  return std::make_shared<storage::stored_message>(std::move(m));
}

void call_inbox::clear() {
  stash_.clear();
  waiting_.clear();
}

}  // namespace crema::actors
