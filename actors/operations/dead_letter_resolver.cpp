#include "actors/operations/dead_letter_resolver.hpp"

#include <utility>

#include "actors/intake/external_facts.hpp"
#include "actors/reports/reports.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

bool dead_letter_resolver::lacks_receiver(const storage::dead_letter& letter) const {
  const bool came_without_receiver = letter.message.correlation == storage::address{letter.message.to.context, 0, {}};
  return letter.message.is_external_fact && came_without_receiver && !has_aggregate(shared_, letter.message.to);
}

std::optional<rejection> dead_letter_resolver::reject_replay(std::uint64_t id, const storage::dead_letter& letter) const {
  if (const auto why = why_not_replayable(shared_, id, letter)) return not_replayable(*why);
  return lacks_receiver(letter) ? std::optional(not_replayable("its receiver does not exist.")) : std::nullopt;
}

// Reads the dead letter again, because an erasure may have changed it since it was selected.
void dead_letter_resolver::resolve(std::uint64_t id, bool replay, done_handler done) {
  std::optional<storage::dead_letter> letter;
  try {
    const auto now = shared_.store.read();  // owns the bytes read below
    if (const auto bytes = now->get(storage::table::deadletters, storage::number_key(id)))
      letter = storage::decode_dead_letter(*bytes, shared_.types);
  } catch (const std::exception& e) { return done(rejection::failed(std::string("The dead letter cannot be read: ") + e.what())); }
  const auto taken = [] { return rejection::not_found("Another request has already replayed or dropped this dead letter."); };
  if (!letter) return done(taken());
  if (auto why = replay ? reject_replay(id, *letter) : std::nullopt) return done(std::move(why));
  {
    const lock_guard lock(mutex_);
    if (!resolved_.insert(id).second) return done(taken());
  }
  auto resolved = [this, id, respond_with = std::move(done)](std::optional<rejection> why) {
    if (why) {
      const lock_guard lock(mutex_);
      resolved_.erase(id);
    }
    respond_with(std::move(why));
  };
  if (replay && letter->was == storage::dead_letter_kind::request)
    requests_.replay(id, *letter, resolved);
  else
    remove(id, *letter, replay, std::move(resolved));
}

// Removes the dead letter. If `replay` is true, the same record also sends the dead letter's message again.
void dead_letter_resolver::remove(std::uint64_t id, const storage::dead_letter& letter, bool replay, done_handler done) {
  const auto r = std::make_shared<storage::journal_record>();
  r->at = shared_.time.wall();
  r->subject = letter.message.to;
  // Calls to external services and fan-outs belong to no partition, so their record gets the partition 0. A replayed call keeps its
  // original id.
  const bool is_call = letter.message.ref.is_call();
  r->partition = is_call || letter.message.fan_out_cursor ? 0 : letter.message.ref.where.partition;
  copy_origin(*r, letter.message);
  r->principal = principal(principal_kind::node_operator);  // the replayed message keeps its original principal
  r->dead_letters_removed.push_back(id);
  if (lacks_receiver(letter)) r->subject.id = r->partition = 0;
  if (replay) {
    r->messages.push_back(letter.message);
    if (is_call) r->messages.back().first_id = letter.message.external_id();
  }
  const auto pending = std::make_shared<pending_operation>(std::move(done));
  const auto written = shared_.journal.append({.record = r, .on_durable = {[pending] { pending->answer({}); }}});
  if (!written) return pending->answer(rejection::stopped("The node is stopping."));
  for (const auto& m : written->messages) shared_.dispatcher.dispatch(m);
}

}  // namespace crema::actors
