#pragma once

#include <cstdint>
#include <utility>

#include "storage/journal/journal_follower.hpp"

namespace crema::storage {

/// Reads the journal in pieces, and again from its beginning until a whole pass learns nothing: a record may show that earlier ones matter.
class journal_scan {
 public:
  virtual ~journal_scan() = default;

  /// Reads one piece. True: the result covers all of `now`. Further calls read only newer records, unless these teach something. Throws
  /// storage_error or decode_error.
  bool advance(const snapshot& now, const type_catalog& types) {
    constexpr int records_per_piece = 10'000;
    journal_follower log(types, position_);
    int left = records_per_piece;
    const bool has_ended = log.scan(now, [&](const raw_record& raw) {
      if (left-- == 0) return false;
      take(decode_body(raw.sequence, raw.partition, raw.body, types));
      position_ = raw.sequence + 1;
      return true;
    });
    return has_ended && end_pass();
  }
  /// Reads all newer records. False: they have taught something, so advance() must begin another pass.
  bool catch_up(const snapshot& now, const type_catalog& types) {
    while (!advance(now, types))
      if (position_ == 0) return false;
    return true;
  }
  int passes() const noexcept { return passes_; }

 protected:
  virtual void take(const journal_record& r) = 0;
  /// Adds to a set or map on which the meaning of earlier records depends.
  void learn(auto& known, const auto&... item) { has_learned_ = known.emplace(item...).second || has_learned_; }
  bool is_first_pass() const noexcept { return passes_ == 1; }

 private:
  bool end_pass() {
    if (!std::exchange(has_learned_, false)) return true;
    position_ = 0;
    ++passes_;
    return false;
  }

  std::uint64_t position_ = 0;
  int passes_ = 1;
  bool has_learned_ = false;
};

/// A context's index, and a number.
using aggregate_number = std::pair<std::uint16_t, std::uint64_t>;
inline aggregate_number aggregate_of(const address& a) noexcept { return {a.context, a.id}; }
/// Whether the record creates an aggregate under the number of its conversation, as an order creates its payment. A child has
/// its parent's number only by chance.
inline bool creates_companion(const journal_record& r, const system_declaration& system) noexcept {
  return r.previous == 0 && !r.decided_events().empty() && r.subject.key.empty() && r.subject.id == r.correlation.id &&
         !system.contexts[r.subject.context].parent;
}

/// Visits the record's events, or the events and the command of its intent.
template <class Record, class Visit>
void for_each_decided(Record& r, Visit visit) {
  for (auto& e : r.intent ? r.intent->events : r.events) visit(e);
  if (r.intent && r.intent->command) visit(r.intent->command);
}

}  // namespace crema::storage
