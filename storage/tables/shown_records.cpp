#include "storage/tables/shown_records.hpp"

#include <algorithm>

#include "storage/journal/journal_reader.hpp"
#include "storage/tables/layout.hpp"

namespace crema::storage {

shown_records::shown_records(std::vector<const view_declaration*> views) : views_(std::move(views)) {
  for (const auto* const v : views_)
    for (const auto& p : v->projections) wanted_.push_back(p.event);
}

bool shown_records::is_wanted(const journal_record& r) const {
  return std::any_of(r.events.begin(), r.events.end(),
                     [&](const value& e) { return std::find(wanted_.begin(), wanted_.end(), &e.type()) != wanted_.end(); });
}

shown_records::records shown_records::take_in(const std::shared_ptr<const journal_record>& record) {
  const auto& r = *record;
  if (r.sequence < position_) return {};
  position_ = r.sequence + r.width();

  records ready;
  const auto resolve = [&](const outbox_ref& hold, bool keep) {
    const auto at = pending_.find(hold);
    if (at == pending_.end()) return;
    if (keep && ready.empty())
      ready = std::move(at->second);
    else if (keep)
      ready.insert(ready.end(), at->second.begin(), at->second.end());
    pending_.erase(at);
    ++changes_;
  };
  for (const auto& ref : r.confirmed) resolve(ref, true);
  for (const auto& ref : r.consumed)
    if (ref.id.index == 0) resolve(ref, false);  // others are messages
  if (!r.compensating && is_wanted(r)) {
    ready.reserve(4);
    ready.push_back(record);
  }
  if (ready.empty()) return {};

  if (r.held) {
    pending_[r.hold_ref()] = std::move(ready);
    ++changes_;
    return {};
  }
  std::sort(ready.begin(), ready.end(), [](const auto& a, const auto& b) { return a->sequence < b->sequence; });
  return ready;
}

std::string shown_records::checkpoint() const {
  std::string out;
  wire::put_varint(out, position_);
  wire::put_varint(out, pending_.size());
  std::vector<outbox_ref> holds;
  for (const auto& p : pending_) holds.push_back(p.first);
  std::sort(holds.begin(), holds.end());
  for (const auto& hold : holds) {
    const auto& waiting = pending_.at(hold);
    out.append(outbox_key(hold));
    wire::put_varint(out, waiting.size());
    for (const auto& r : waiting) wire::put_varint(out, r->sequence);
  }
  return out;
}

void shown_records::resume(std::string_view checkpoint, const snapshot& s, const type_catalog& types) {
  wire::reader in(checkpoint);
  position_ = in.varint();
  pending_.clear();
  for (auto holds = in.varint(); holds > 0; --holds) {
    std::string key;
    for (int i = 0; i < 16; ++i) key.push_back(static_cast<char>(in.byte()));
    auto& waiting = pending_[parse_outbox_key(key)];
    for (auto n = in.varint(); n > 0; --n) {
      const auto sequence = in.varint();
      auto stored = read_record(s, sequence, types);
      if (!stored)
        throw storage_error(storage_errc::corrupt, "a view waits for record " + std::to_string(sequence) +
                                                       ", which is not in the journal; run: crema verify --rebuild-views");
      waiting.push_back(std::move(stored));
    }
  }
}

}  // namespace crema::storage
