#include "storage/maintenance/log_loss.hpp"

#include <algorithm>

#include "core/encoding/codec.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/write_set.hpp"

namespace crema::storage {

namespace {

// The offset of the last event before the end of this commit; 0: it recorded nothing.
std::uint64_t last_event_of(const log_entry& e) {
  std::uint64_t next = 0;
  visit_changes(e.payload, [&](const change& c) {
    if (c.where == table::meta && c.key == next_sequence_key() && c.value) next = tail_number(*c.value);
  });
  return next > 0 ? next - 1 : 0;
}

// Entries that follow the state's last one without a gap.
void visit_missing(const std::filesystem::path& log_directory, std::uint64_t last, const log_visitor& visit) {
  visit_after_applied(log_directory, {{private_stream, last}}, [&, next = last + 1](const log_entry& e) mutable {
    if (e.stream != private_stream || e.index != next) return;
    ++next;
    visit(e);
  });
}

// Returns the last one's index.
std::uint64_t take_missing(transaction& into, const std::filesystem::path& log_directory) {
  auto last = read_state_position(into)->index;
  visit_missing(log_directory, last, [&](const log_entry& e) {
    visit_changes(e.payload, [&](const change& c) { apply_change(into, c); });
    last = e.index;
  });
  return last;
}

// It needs no log from then on.
void close_at(transaction& state, std::uint64_t index) {
  put_state_position(state, {0, index, true});
  state.commit();
}

}  // namespace

std::optional<log_loss> find_loss(const store& state, const std::filesystem::path& log_directory) {
  const auto now = state.read();
  const auto place = read_state_position(*now);
  if (!place || place->closed) return std::nullopt;
  log_loss loss;
  loss.last_event_kept = read_number(*now, table::meta, next_sequence_key()).value_or(1) - 1;
  std::uint64_t kept = 0;
  const auto take_kept = [&](const log_entry& e) {
    if (e.stream != private_stream) return;
    kept = e.index;
    loss.last_event_kept = std::max(loss.last_event_kept, last_event_of(e));
  };
  const auto take_lost = [&](const log_entry& e) {
    if (e.stream != private_stream || e.index <= place->index) return;
    ++loss.entries_lost;
    loss.last_event_lost = std::max(loss.last_event_lost, last_event_of(e));
  };
  loss.damage = find_damage(log_directory, {{private_stream, place->index}}, take_kept, take_lost);
  loss.state_is_ahead = kept < place->index;
  if (!loss.damage.what.empty() && loss.state_is_ahead)
    visit_missing(log_directory, place->index, [&](const log_entry& e) {
      --loss.entries_lost;
      loss.last_event_kept = std::max(loss.last_event_kept, last_event_of(e));
    });
  if (loss.damage.what.empty()) {
    if (kept == 0 || !loss.state_is_ahead) return std::nullopt;
    loss.damage.what = "The log in " + log_directory.string() + " ends before the data file does: its last entries are damaged.";
  }
  return loss;
}

void accept_loss(store& state, const std::filesystem::path& log_directory, const log_loss& loss, const std::filesystem::path& aside) {
  auto tx = loss.state_is_ahead ? state.write() : nullptr;  // where that is refused, nothing was done
  quarantine_segments(log_directory, loss.damage, aside);
  // Durable before the log is cut: from then on the state needs none.
  if (tx) close_at(*tx, take_missing(*tx, log_directory));
  truncate_log(log_directory, loss.damage);
  if (tx || id_of_log(log_directory)) return;
  tx = state.write();
  close_at(*tx, read_state_position(*tx)->index);
}

std::string to_text(const log_loss& loss) {
  auto text = loss.damage.what + "\n";
  text += loss.last_event_kept > 0 ? "A repair keeps everything up to event " + std::to_string(loss.last_event_kept) + ".\n"
                                   : "A repair keeps no event.\n";
  if (loss.state_is_ahead && loss.entries_lost == 0) return text + "It loses nothing that can still be read.\n";
  text += "It loses the damaged commit";
  if (loss.entries_lost > 0)
    text += " and " + std::to_string(loss.entries_lost) + " later commits, which can be read but not applied without it";
  if (loss.last_event_lost > loss.last_event_kept) text += " (events up to " + std::to_string(loss.last_event_lost) + ")";
  return text + ".\n";
}

}  // namespace crema::storage
