#include "storage/kv/log/live_entries.hpp"

#include <algorithm>

namespace crema::storage {

void live_entries::add(const entry_head& head, const log_position& at) {
  auto& s = streams_[head.stream];
  if (head.kind == entry_kind::end) {
    bytes_ -= s.bytes;
    streams_.erase(head.stream);
    return;
  }
  erase(s, s.entries.lower_bound(head.index), head.is_copy ? s.entries.upper_bound(head.index) : s.entries.end());
  if (head.kind == entry_kind::note || head.index <= s.released) return;
  const auto bytes = entry_bytes(head.payload_bytes);
  s.entries.emplace_hint(s.entries.end(), head.index, location{head.stream, head.index, at, bytes});
  ++s.in_segment[at.segment];
  s.bytes += bytes;
  bytes_ += bytes;
}

void live_entries::release(std::uint16_t stream, std::uint64_t index) {
  auto& s = streams_[stream];
  s.released = std::max(s.released, index);
  erase(s, s.entries.begin(), s.entries.upper_bound(index));
}

void live_entries::erase(of_stream& from, by_index::iterator first, by_index::iterator end) {
  for (; first != end; first = from.entries.erase(first)) {
    const auto& gone = first->second;
    if (--from.in_segment[gone.at.segment] == 0) from.in_segment.erase(gone.at.segment);
    from.bytes -= gone.bytes;
    bytes_ -= gone.bytes;
  }
}

const live_entries::of_stream& live_entries::find(std::uint16_t stream) const {
  static const of_stream none;
  const auto found = streams_.find(stream);
  return found != streams_.end() ? found->second : none;
}

std::uint64_t live_entries::released(std::uint16_t stream) const { return find(stream).released; }
std::uint64_t live_entries::bytes(std::uint16_t stream) const { return find(stream).bytes; }

bool live_entries::contains(const location& entry) const { return find(entry.stream).entries.contains(entry.index); }

std::optional<std::uint64_t> live_entries::oldest_segment(std::uint16_t stream) const {
  const auto& segments = find(stream).in_segment;
  return segments.empty() ? std::nullopt : std::optional(segments.begin()->first);
}

std::optional<std::uint64_t> live_entries::oldest_segment() const {
  std::optional<std::uint64_t> oldest;
  for (const auto& [number, s] : streams_)
    if (!s.in_segment.empty() && (!oldest || s.in_segment.begin()->first < *oldest)) oldest = s.in_segment.begin()->first;
  return oldest;
}

std::vector<std::uint16_t> live_entries::streams() const {
  std::vector<std::uint16_t> all;
  for (const auto& [number, s] : streams_)
    if (!s.entries.empty()) all.push_back(number);
  return all;
}

std::vector<live_entries::location> live_entries::of(std::uint16_t stream) const {
  std::vector<location> all;
  for (const auto& [index, entry] : find(stream).entries) all.push_back(entry);
  return all;
}

std::vector<live_entries::location> live_entries::before(std::uint64_t segment, std::uint64_t bytes_max) const {
  std::vector<location> found;
  std::uint64_t bytes = 0;
  for (const auto& [number, s] : streams_) {
    if (s.in_segment.empty() || s.in_segment.begin()->first >= segment) continue;
    for (auto e = s.entries.begin(); e != s.entries.end() && bytes < bytes_max; ++e)
      if (e->second.at.segment < segment) bytes += found.emplace_back(e->second).bytes;
  }
  return found;
}

}  // namespace crema::storage
