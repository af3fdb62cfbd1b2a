#pragma once

#include <cstdint>
#include <utility>

#include "storage/journal/journal_follower.hpp"

namespace crema::storage {

/// The base class of an erasure's scans. It reads the journal in pieces, and starts again from the beginning until a whole pass finds
/// nothing new. Several passes are needed because a record may show that earlier records concern the person, too.
class journal_scan {
 public:
  virtual ~journal_scan() = default;

  /// Reads the next piece of the journal. Returns true once the scan has covered all of the snapshot `now`. After that, a further call
  /// reads only newer records. If they reveal something new about the person, the scan starts again from the beginning. Throws
  /// storage_error or decode_error.
  bool advance(const snapshot& now, const type_catalog& types) {
    constexpr int records_per_piece = 10'000;
    journal_follower log(types, position_);
    int left = records_per_piece;
    const bool has_ended = log.scan(now, [&](const raw_record& raw) {
      if (left-- == 0) return false;
      visit_record(decode_body(raw.sequence, raw.partition, raw.body, types));
      position_ = raw.sequence + 1;
      return true;
    });
    return has_ended && end_pass();
  }
  /// Reads all records that were added since the last call. Returns false if they reveal something new about the person, so that advance()
  /// must scan the journal again from the beginning.
  bool catch_up(const snapshot& now, const type_catalog& types) {
    while (!advance(now, types))
      if (position_ == 0) return false;
    return true;
  }
  int passes() const noexcept { return passes_; }

 protected:
  virtual void visit_record(const journal_record& r) = 0;
  /// Adds an item to a set or map that affects how earlier records are interpreted. A new item causes another pass.
  void add_finding(auto& known, const auto&... item) { has_new_findings_ = known.emplace(item...).second || has_new_findings_; }
  bool is_first_pass() const noexcept { return passes_ == 1; }

 private:
  bool end_pass() {
    if (!std::exchange(has_new_findings_, false)) return true;
    position_ = 0;
    ++passes_;
    return false;
  }

  std::uint64_t position_ = 0;
  int passes_ = 1;
  bool has_new_findings_ = false;
};

/// A context's index, and an aggregate's id.
using aggregate_ref = std::pair<std::uint16_t, std::uint64_t>;
inline aggregate_ref aggregate_of(const address& a) noexcept { return {a.context, a.id}; }
/// Whether the record creates a companion: an aggregate that takes the id of the aggregate at which the chain of messages began. For
/// example, order 7 creates payment 7. A child aggregate is never a companion, because it has its parent's id only by chance.
inline bool creates_companion(const journal_record& r, const system_declaration& system) noexcept {
  return r.previous == 0 && !r.decided_events().empty() && r.subject.key.empty() && r.subject.id == r.correlation.id &&
         !system.contexts[r.subject.context].parent;
}

/// Visits the record's events. If the record is an intent (a transaction's provisional change), visits the intent's events and command
/// instead.
template <class Record, class Visit>
void for_each_decided(Record& r, Visit visit) {
  for (auto& e : r.intent ? r.intent->events : r.events) visit(e);
  if (r.intent && r.intent->command) visit(r.intent->command);
}

}  // namespace crema::storage
