#include "storage/backup/writer_lease.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/text/text.hpp"
#include "storage/backup/are_apart.hpp"
#include "storage/layout/layout.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view lease_prefix = "writer-";  // FROZEN
constexpr std::size_t lease_bytes = 17;

}  // namespace

writer_lease::writer_lease(object_store& objects, const std::string& system_folder, std::size_t shard, std::uint64_t writer,
                           std::chrono::milliseconds patience)
    : objects_(objects),
      folder_(system_folder),
      key_(system_folder + std::string(lease_prefix) + std::to_string(shard)),
      writer_(writer),
      patience_(patience) {}

// Returns nullopt if the object is missing, or cannot be read, for example because its writer has another encryption key.
std::optional<writer_lease::entry> writer_lease::read() const try {
  const auto text = objects_.get(key_);
  if (text.size() != lease_bytes) return std::nullopt;
  entry stored{static_cast<state>(text.front())};
  std::from_chars(text.data() + 1, text.data() + text.size(), stored.writer, 16);
  return stored;
} catch (const store_rejection&) { return std::nullopt; }

void writer_lease::write(state is) { objects_.put(key_, static_cast<char>(is) + to_hex(number_key(writer_))); }

bool writer_lease::exists() const { return std::ranges::count(objects_.list(folder_, folder_ + std::string(lease_prefix)), key_) > 0; }

writer_lease::status writer_lease::hold(std::uint64_t now_ms) {
  const auto stored = read();
  const bool is_own = stored && stored->writer == writer_;
  if (is_held_ && is_own) return status::kept;
  if (is_held_ && (!stored || stored->is == state::claimed)) {
    write(state::held);
    return status::defended;
  }
  is_held_ = false;
  const bool is_free = stored ? stored->is == state::released || (is_own && stored->is == state::held) : !exists();
  return is_free ? acquire() : claim(stored, now_ms);
}

writer_lease::status writer_lease::claim(const std::optional<entry>& stored, std::uint64_t now_ms) {
  if (stored && stored->writer == writer_) {
    // The wait begins only now, because the write of the claim may have taken long.
    if (!claim_seen_ms_) claim_seen_ms_ = now_ms;
    has_claimed_ = true;
    if (are_apart(*claim_seen_ms_, now_ms, answer_time)) return acquire();
  } else if (std::exchange(has_claimed_, false)) {
    claim_seen_ms_.reset();
    claim_lost_ms_ = now_ms;
    if (!stored || stored->is == state::held) {
      rival_ = stored ? stored->writer : 0;
      // One answer proves nothing, because it may be a delayed write of a process that has ended.
      if (first_answer_ms_ && are_apart(*first_answer_ms_, now_ms, patience_)) {
        first_answer_ms_.reset();
        return status::refused;
      }
      if (!first_answer_ms_) first_answer_ms_ = now_ms;
    }
  } else if (!claim_lost_ms_ || are_apart(*claim_lost_ms_, now_ms, 2 * answer_time)) {
    // After a lost claim, the pause lets the claim of another node stand for long enough. Otherwise neither node would ever win.
    write(state::claimed);
    has_claimed_ = true;
  }
  return first_answer_ms_ ? status::contested : status::awaited;
}

writer_lease::status writer_lease::acquire() {
  write(state::held);
  is_held_ = true;
  has_claimed_ = false;
  claim_seen_ms_ = claim_lost_ms_ = first_answer_ms_ = std::nullopt;
  return status::acquired;
}

void writer_lease::release() {
  if (!std::exchange(is_held_, false)) return;
  if (const auto stored = read(); !stored || stored->writer == writer_ || stored->is == state::claimed) write(state::released);
}

}  // namespace crema::storage
