#include "storage/kv/log/log_recovery.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/text/program_name.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

struct stored_entry {
  entry_head head;
  std::string_view payload;

  log_entry entry() const { return {head.stream, head.term, head.index, payload, head.kind, head.is_copy}; }
};

// Reads the entries of one segment through a buffer of a few megabytes.
class segment_bytes {
 public:
  explicit segment_bytes(const fs::path& path) : file(path, segment_file::use::read), size(file.size()) {}

  /// Returns nullopt unless a complete entry starts at this offset. The payload is valid until the next call.
  std::optional<stored_entry> whole_entry(const segment_head& in, std::uint64_t at) {
    const auto head = decode_entry_head(bytes_at(at, entry_head_bytes), in, at);
    if (!head || at + entry_head_bytes + head->payload_bytes > size) return std::nullopt;
    const auto stored = bytes_at(at + entry_head_bytes, head->payload_bytes);
    if (payload_check_of(stored) != head->payload_check) return std::nullopt;
    return stored_entry{*head, stored};
  }

  const segment_file file;
  const std::uint64_t size;

 private:
  // Returns fewer bytes than requested only at the end of the file.
  std::string_view bytes_at(std::uint64_t offset, std::uint64_t bytes) {
    constexpr std::uint64_t window_bytes = 4ULL << 20U;
    if (offset < from_ || offset + bytes > from_ + window_.size()) {
      window_ = file.read(offset, std::min(std::max(bytes, window_bytes), size - std::min(offset, size)));
      from_ = offset;
    }
    return std::string_view(window_).substr(static_cast<std::size_t>(offset - from_), static_cast<std::size_t>(bytes));
  }

  std::uint64_t from_ = 0;
  std::string window_;
};

// Returns the headers of a segment's first entries: the notes (each replica's local state) with which every segment begins, and one entry
// after them. These entries were written only after all entries in earlier segments were durable.
//
// If the file cannot be read, the result is empty. The error is reported later, when the whole segment is read.
std::vector<entry_head> first_entries_of(const found_segment& segment) try {
  const segment_file file(segment.path, segment_file::use::read);
  const auto in = decode_segment_head(file.read(0, segment_head_bytes));
  std::vector<entry_head> found;
  for (std::uint64_t at = segment_head_bytes; in && in->number == segment.number; at += entry_bytes(found.back().payload_bytes)) {
    const auto head = decode_entry_head(file.read(at, entry_head_bytes), *in, at);
    if (!head || payload_check_of(file.read(at + entry_head_bytes, head->payload_bytes)) != head->payload_check) break;
    if (found.emplace_back(*head).kind != entry_kind::note) break;
  }
  return found;
} catch (const storage_error&) { return {}; }

// Returns the position in `segments` of the first segment that is needed to read all entries after `upto`, or 0 if that is unknown.
std::size_t first_segment_after(const std::vector<found_segment>& segments, last_indexes upto) {
  for (auto n = segments.size(); n-- > 0;) {
    for (const auto& first : first_entries_of(segments[n]))
      if (const auto last = upto.find(first.stream);
          last != upto.end() && first.kind != entry_kind::end && !first.is_copy && first.index <= last->second + 1)
        upto.erase(last);
    if (upto.empty()) return n;
  }
  return 0;
}

// Returns the position in `segments` of the oldest segment that any stream still needs, or 0 if that is unknown. Each segment begins with
// one entry of kind `note` for each stream, and that entry names the oldest segment that the stream needs. A crash may have left only some
// of a segment's notes, so the notes are trusted only if an entry of another kind follows them.
std::size_t first_needed_segment(const std::vector<found_segment>& segments) {
  for (auto n = segments.size(); n-- > 0;) {
    auto notes = first_entries_of(segments[n]);
    if (notes.size() < 2 || notes.back().kind == entry_kind::note) continue;
    notes.pop_back();
    const auto needed = std::ranges::min(notes, {}, &entry_head::term).term;
    while (n > 0 && segments[n].number > needed) --n;
    return n;
  }
  return 0;
}

// Thrown by open_log for corruption before the end of the log. It carries the location of the damage.
struct log_damaged : storage_error {
  explicit log_damaged(const log_damage& found) : storage_error(storage_errc::corrupt, found.what + recovery_advice()), damage(found) {}
  log_damage damage;
};

[[noreturn]] void damaged(const fs::path& path, const log_position& at, const std::string& why) {
  throw log_damaged({"The log is damaged: segment " + path.string() + " at offset " + std::to_string(at.offset) + ", " + why, at});
}

// Reads a log segment by segment, while nothing writes to it. Where the entries stop, it decides whether the log ends there or is corrupt.
class recovery {
 public:
  recovery(const fs::path& directory, const last_indexes& applied, const log_visitor& visit)
      : found_(list_segments(directory)), applied_(applied), visit_(visit) {
    if (found_.empty())
      throw storage_error(storage_errc::corrupt, "The log in " + directory.string() + " has no segment" + recovery_advice());
    const auto kept = found_.begin() +
                      static_cast<std::ptrdiff_t>(applied_.empty() ? first_needed_segment(found_) : first_segment_after(found_, applied_));
    for (const auto& [stream, index] : applied_) log_.live.release(stream, index);
    kept_.assign(found_.begin(), kept);
    found_.erase(found_.begin(), kept);
  }

  recovered_log run() {
    for (const auto& found : found_) {
      const auto expected = log_.segments.empty() ? found.number : log_.segments.back().number + 1;
      if (found.number != expected)
        damaged(found.path.parent_path() / segment_name(expected), {expected, 0}, "which is missing, although the next segment exists");
      read_segment(found);
    }
    if (const auto& first = found_.front(); !has_entries_ && first.number > 1)
      damaged(first.path, {first.number, 0}, "which has no entry, while the required previous segment is missing");
    std::vector<recovered_segment> kept;
    std::error_code error;
    for (const auto& k : kept_)
      if (const auto bytes = fs::file_size(k.path, error); !error) kept.push_back({k.number, bytes, {}});
    log_.segments.insert(log_.segments.begin(), kept.begin(), kept.end());
    return std::move(log_);
  }

 private:
  void read_segment(const found_segment& found) {
    segment_bytes bytes(found.path);
    const auto head = head_or_damage(bytes.file, found);
    if (log_.segments.empty()) {
      log_.id = head.log_id;
      log_.end = {found.number, segment_head_bytes};
    }
    if (head.log_id != log_.id) damaged(found.path, {found.number, 0}, "which belongs to a different log than the segment before it");
    log_.segments.push_back({found.number, segment_head_bytes, {}});
    std::uint64_t at = segment_head_bytes;
    while (replay_next_entry(found, bytes, head, at)) {}
    for (; at + entry_head_bytes <= bytes.size; at += entry_alignment)
      if (const auto stray = bytes.whole_entry(head, at)) check_stray_entry(stray->head);
  }

  static segment_head head_or_damage(const segment_file& file, const found_segment& found) try {
    return head_of(file, found.number);
  } catch (const storage_error& e) {
    if (e.code() != storage_errc::corrupt) throw;
    damaged(found.path, {found.number, 0}, "whose header is damaged, or it is another file");
  }

  // Visits the next entry of the log. Returns false if no complete entry is at this offset.
  //
  // Each entry's header records the position up to which the log was durable when the entry was written. In the first entry of a segment,
  // that position must be exactly the end that recovery has found in the previous segment. Otherwise the segment is not accepted as part of
  // the log.
  bool replay_next_entry(const found_segment& found, segment_bytes& bytes, const segment_head& in, std::uint64_t& at) {
    if (found.number != log_.end.segment && (log_.stale_after_end || at != segment_head_bytes)) return false;
    const auto next = bytes.whole_entry(in, at);
    if (!next) return false;
    const auto& head = next->head;
    if (found.number != log_.end.segment && head.synced != log_.end) return false;
    const auto entry = next->entry();
    if (head.kind != entry_kind::end && !head.is_copy) check_index(found, at, head);
    if (head.kind == entry_kind::note) last_index_[head.stream] = head.index - 1;
    if (entry.is_original()) log_.segments.back().last[head.stream] = last_index_[head.stream] = head.index;
    has_entries_ = true;
    remember(log_.notes, entry);
    log_.live.add(head, {found.number, at});
    visit_(entry);
    at += entry_bytes(head.payload_bytes);
    log_.end = {found.number, at};
    log_.known_durable = head.synced;
    log_.segments.back().end = at;
    return true;
  }

  void check_index(const found_segment& found, std::uint64_t at, const entry_head& head) const {
    const auto there = last_index_.find(head.stream);
    const bool is_first = there == last_index_.end();
    if (const auto has = applied_.find(head.stream); is_first && has != applied_.end() && head.index > has->second + 1)
      damaged(found.path, {found.number, at},
              "where the log begins with entry " + std::to_string(head.index) + ", but the data file has only the entries up to " +
                  std::to_string(has->second));
    if (is_first || head.kind == entry_kind::note) return;
    const bool replaces = head.index <= there->second && log_.notes.contains(head.stream);
    if (head.index != there->second + 1 && !replaces)
      damaged(found.path, {found.number, at},
              "where entry " + std::to_string(head.index) + " follows entry " + std::to_string(there->second));
  }

  // Checks a valid entry that lies beyond the first gap in the log. Normally it was being written during a power failure, and is ignored.
  // But if its header says that the log had been synced beyond the gap, durable data are lost and the log is corrupt.
  void check_stray_entry(const entry_head& head) {
    if (head.synced > log_.end)
      damaged(path_of(log_.end.segment), log_.end,
              "where an entry is missing that was durable before entry " + std::to_string(head.index) + " was written");
    log_.stale_after_end = true;
  }

  const fs::path& path_of(std::uint64_t segment) const { return found_[static_cast<std::size_t>(segment - found_.front().number)].path; }

  std::vector<found_segment> kept_, found_;
  const last_indexes& applied_;
  const log_visitor& visit_;
  recovered_log log_;
  last_indexes last_index_;
  bool has_entries_ = false;
};

// Reads entries sequentially from a log that is being written.
//
// A segment may be recycled while it is read; pinning it would let a slow reader fill the disk. Each entry's checksum covers its position,
// and a segment's first entry records where the previous segment ended. So overwritten data are detected and never returned.
class entry_reader {
 public:
  /// Reads from the beginning of the first segment up to `end`, a position up to which the log is durable.
  entry_reader(std::vector<found_segment> segments, const log_position& end) : segments_(std::move(segments)), end_(end) {}

  /// The payload is valid until the next call. Returns nullopt at the end. Throws storage_error (corrupt, io).
  std::optional<log_entry> next() {
    const auto found = find_next();
    if (!found) return std::nullopt;
    at_.offset += entry_bytes(found->head.payload_bytes);
    return found->entry();
  }
  /// The segment that next() is reading. After next() has thrown, this is the damaged segment.
  std::uint64_t segment() const noexcept { return at_.segment; }

 private:
  // When a segment has no further entry, the first entry of the next segment shows whether the segment really ended there or is damaged.
  std::optional<stored_entry> find_next() {
    if (!bytes_ && !open_next()) return std::nullopt;
    if (at_ >= end_) return std::nullopt;
    if (const auto found = bytes_->whole_entry(head_, at_.offset)) return found;
    const auto ended = at_;
    if (ended.segment == end_.segment || !open_next()) reject();
    const auto first = bytes_->whole_entry(head_, at_.offset);
    if (first && first->head.synced == ended) return first;
    at_ = ended;
    reject();
  }

  bool open_next() {
    if (opened_ == segments_.size()) return false;
    const auto& next = segments_[opened_++];
    at_ = {next.number, segment_head_bytes};
    bytes_.emplace(next.path);
    head_ = head_of(bytes_->file, next.number);
    return true;
  }

  [[noreturn]] void reject() const {
    throw storage_error(
        storage_errc::corrupt,
        "The log is damaged: segment " + (segments_.front().path.parent_path() / segment_name(at_.segment)).string() + " at offset " +
            std::to_string(at_.offset) +
            with_program_name(
                ", where a durable entry is missing; later entries cannot be read, so take a full copy (a new 'crema backup')."));
  }

  const std::vector<found_segment> segments_;
  const log_position end_;
  std::size_t opened_ = 0;  // how many of the segments have been opened
  log_position at_;
  segment_head head_;
  std::optional<segment_bytes> bytes_;
};

// Visits all complete entries from position `from` on, and skips the damaged bytes between them.
void visit_whole_entries(const fs::path& directory, const log_position& from, const log_visitor& visit) {
  for (const auto& found : list_segments(directory)) {
    if (found.number < from.segment) continue;
    segment_bytes bytes(found.path);
    const auto head = decode_segment_head(bytes.file.read(0, segment_head_bytes));
    if (!head) continue;
    auto at = found.number == from.segment ? std::max<std::uint64_t>(from.offset, segment_head_bytes) : segment_head_bytes;
    while (at + entry_head_bytes <= bytes.size) {
      const auto stored = bytes.whole_entry(*head, at);
      if (stored) visit(stored->entry());
      at += stored ? entry_bytes(stored->head.payload_bytes) : entry_alignment;
    }
  }
}

}  // namespace

recovered_log recover_log(const fs::path& directory, const last_indexes& applied, const log_visitor& visit) {
  return recovery(directory, applied, visit).run();
}

std::optional<std::uint64_t> read_stream(std::vector<found_segment> segments, const log_position& end, std::uint16_t stream,
                                         std::uint64_t from, std::uint64_t segments_max,
                                         const std::function<bool(std::uint64_t segment)>& is_there, const log_visitor& visit) {
  segments.erase(segments.begin(), segments.begin() + static_cast<std::ptrdiff_t>(first_segment_after(segments, {{stream, from - 1}})));
  const auto last_segment = segments.empty() ? 0 : segments.front().number + segments_max;
  entry_reader in(std::move(segments), end);
  for (auto last = from - 1;;) {
    std::optional<log_entry> entry;
    try {
      entry = in.next();
    } catch (const storage_error&) {
      if (is_there(in.segment())) throw;
      return std::nullopt;
    }
    if (!entry) return last;
    if (in.segment() > last_segment) return std::nullopt;
    if (entry->stream != stream || entry->index < from || entry->is_copy) continue;
    if (entry->index > last + 1) return std::nullopt;
    if (!entry->is_original()) continue;
    last = entry->index;
    visit(*entry);
  }
}

log_damage find_damage(const fs::path& directory, const last_indexes& applied, const log_visitor& kept, const log_visitor& lost) {
  try {
    (void)recover_log(directory, applied, kept);
    return {};
  } catch (const log_damaged& e) {
    visit_whole_entries(directory, e.damage.at, lost);
    return e.damage;
  }
}

}  // namespace crema::storage
