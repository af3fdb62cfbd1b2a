// A shard whose records are a list. The test controls when its notes become durable.
#pragma once

#include <map>

#include "core/ports/feed_source.hpp"

namespace crema::testing {

struct listed_source final : feed_source {
  std::vector<record_head> records;
  std::map<std::string, std::string> durable;
  std::vector<std::pair<notes, std::function<void(bool)>>> pending;
  std::uint64_t present_term = 1;
  bool is_full = false;
  value event;  ///< used for all events
  mutable std::uint64_t visited = 0;
  mutable std::vector<std::string> decoded;

  bool scan(std::uint64_t from, const std::function<bool(const record_head&)>& visit) const override {
    for (const auto& r : records)
      if (r.sequence >= from) {
        ++visited;
        if (!visit(r)) return false;
      }
    return true;
  }
  std::uint64_t revision() const override { return 0; }
  value decode(std::string_view& encoded) const override {
    decoded.emplace_back(encoded);
    return event;
  }
  notes read_notes(std::string_view prefix) const override {
    notes found;
    for (const auto& [key, bytes] : durable)
      if (key.starts_with(prefix)) found.emplace_back(key.substr(prefix.size()), bytes);
    return found;
  }
  std::uint64_t term() const override { return present_term; }
  bool write_notes(std::uint64_t in_term, notes changed, std::function<void(bool)> done) override {
    if (in_term != present_term || is_full) return false;
    pending.emplace_back(std::move(changed), std::move(done));
    return true;
  }

  void commit() {
    for (const auto& [changed, done] : std::exchange(pending, {})) {
      for (const auto& [key, bytes] : changed) bytes.empty() ? void(durable.erase(key)) : void(durable[key] = bytes);
      done(true);
    }
  }
  /// Discards uncommitted changes.
  void begin_term(std::uint64_t next) {
    present_term = next;
    for (const auto& lost : std::exchange(pending, {})) lost.second(false);
  }
};

}  // namespace crema::testing
